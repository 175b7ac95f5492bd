//! A thread that syncs files while the node does other work.

use super::direct::DirectWrite;
use std::fs::File;
use std::io;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, TryRecvError, channel};
use std::time::{Duration, Instant};
use tokio::sync::Notify;

/// The sync of a file.
#[derive(Clone, Debug)]
pub(super) struct FileSync {
    pub(super) file: Arc<File>,
    /// The write that precedes the sync.
    pub(super) write: Option<Arc<DirectWrite>>,
    /// Added to the duration of the sync, for an emulated slow disk.
    pub(super) delay: Duration,
}

impl FileSync {
    /// Blocks until the file is durable and the delay has passed. Closes this handle then, because
    /// the last handle of a deleted file frees its space. Returns the time that it took.
    pub(super) fn run(self) -> io::Result<Duration> {
        let began = Instant::now();
        self.write.map_or(Ok(()), |write| write.finish(&self.file))?;
        self.file.sync_data()?;
        if !self.delay.is_zero() {
            std::thread::sleep(self.delay);
        }
        Ok(began.elapsed())
    }
}

/// A sync that was begun.
#[derive(Debug)]
pub(super) enum Syncing {
    /// The sync runs when its end is waited for.
    Begun(FileSync),
    /// The sync was handed to the thread.
    Elsewhere,
}

/// A handle to the thread, which ends when the handle is dropped.
#[derive(Debug)]
pub(super) struct Syncer {
    syncs: Sender<FileSync>,
    results: Receiver<io::Result<Duration>>,
}

impl Syncer {
    /// Starts the thread, which notifies `ended` after each sync.
    pub(super) fn start(ended: Arc<Notify>) -> io::Result<Self> {
        let (syncs, waiting) = channel::<FileSync>();
        let (done, results) = channel();
        let thread = std::thread::Builder::new().name("distkv-disk".to_owned());
        thread.spawn(move || {
            for sync in waiting {
                if done.send(sync.run()).is_err() {
                    return;
                }
                ended.notify_one();
            }
        })?;
        Ok(Self { syncs, results })
    }

    /// Hands a sync that was begun to the thread.
    pub(super) fn take(&self, syncing: &mut Syncing) {
        if let Syncing::Begun(sync) = syncing
            && self.syncs.send(sync.clone()).is_ok()
        {
            *syncing = Syncing::Elsewhere;
        }
    }

    /// The result of the sync that was handed to the thread; `None` while it runs.
    pub(super) fn poll(&self) -> Option<io::Result<Duration>> {
        match self.results.try_recv() {
            Ok(result) => Some(result),
            Err(TryRecvError::Empty) => None,
            Err(error @ TryRecvError::Disconnected) => Some(Err(io::Error::other(error))),
        }
    }

    /// Waits for the sync that was handed to the thread.
    pub(super) fn wait(&self) -> io::Result<Duration> {
        self.results.recv().unwrap_or_else(|error| Err(io::Error::other(error)))
    }
}
