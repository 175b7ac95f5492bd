//! A node of a floor: a thread that passes puts on, writes all that have arrived, and answers.

use super::link::Link;
use super::new_files::NewFiles;
use super::raw_file::RawFile;
use distkv_core::resources::NodeResources;
use distkv_core::types::Durability;
use distkv_store::system::process::cpu_seconds;
use procfs::FromRead as _;
use procfs::process::Stat;
use rustix::thread::{Pid, gettid};
use std::io;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};

/// The settings that all nodes of a floor share.
#[derive(Clone, Copy, Debug)]
pub struct NodePlan {
    /// Bytes that a node writes for a put.
    pub share_bytes: usize,
    /// The length of each file, if no file is overwritten.
    pub new_file_bytes: Option<u64>,
    /// Whether a node syncs, writes without a sync, or writes nothing.
    pub durability: Durability,
    /// The niceness of a node's thread.
    pub nice: u8,
}

/// A running node. Dropping this ends it.
pub(super) struct Node {
    state: Arc<Mutex<State>>,
    thread: Option<JoinHandle<()>>,
}

/// What a node's thread and its owner tell each other.
#[derive(Default)]
struct State {
    used: NodeResources,
    thread_id: Option<Pid>,
    failure: Option<String>,
    is_ending: bool,
}

impl Node {
    /// Starts a node, with its files in `dir`.
    pub(super) fn start(
        number: u32,
        link: Link,
        plan: NodePlan,
        dir: &Path,
    ) -> Result<Self, String> {
        let path = dir.join(format!("floor-{number}"));
        let files = Files::create(&path, plan);
        let explain = move |error: io::Error| format!("{}: {error}", path.display());
        let files = files.map_err(&explain)?;
        let used = NodeResources { node: number, ..NodeResources::default() };
        let state = Arc::new(Mutex::new(State { used, ..State::default() }));
        let shared = Arc::clone(&state);
        let run = move || {
            let failure = serve(link, files, plan, &shared).err().map(explain);
            lock(&shared).failure = failure;
        };
        let thread = thread::Builder::new().name("distkv-floor".to_owned()).spawn(run);
        let thread = thread.map_err(|error| format!("cannot start a thread: {error}"))?;
        Ok(Self { state, thread: Some(thread) })
    }

    /// The resources that the node has used since its start, without the CPU of writing back.
    pub(super) fn used(&self) -> NodeResources {
        let state = lock(&self.state);
        let stat = |id: Pid| Stat::from_file(format!("/proc/self/task/{id}/stat")).ok();
        let seconds = state.thread_id.and_then(stat).map(|stat| cpu_seconds(&stat));
        NodeResources { cpu_seconds: seconds.unwrap_or(0.0), ..state.used.clone() }
    }

    /// The reason why the node has ended by itself, if it has.
    pub(super) fn failure(&self) -> Option<String> {
        lock(&self.state).failure.clone()
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        lock(&self.state).is_ending = true;
        // A panic of the thread has been printed.
        let _ = self.thread.take().map(JoinHandle::join);
    }
}

enum Files {
    Reused(RawFile),
    New(Box<NewFiles>),
}

impl Files {
    fn create(path: &Path, plan: NodePlan) -> io::Result<Self> {
        let Some(bytes) = plan.new_file_bytes else {
            return RawFile::create(path, FILE_BYTES).map(Self::Reused);
        };
        let files = NewFiles::create(path, bytes, KEPT_BYTES).map_err(io::Error::other)?;
        Ok(Self::New(Box::new(files)))
    }

    /// Writes `bytes`. True if that began a sync.
    fn write(&mut self, bytes: usize, durability: Durability) -> io::Result<bool> {
        match self {
            Self::Reused(file) if durability == Durability::Os => return file.write_back(bytes),
            Self::Reused(file) => file.write(bytes, true)?,
            Self::New(files) => files.write(bytes).map_err(io::Error::other)?,
        }
        Ok(true)
    }
}

fn lock(state: &Mutex<State>) -> MutexGuard<'_, State> {
    state.lock().unwrap_or_else(PoisonError::into_inner)
}

fn serve(mut link: Link, mut files: Files, plan: NodePlan, state: &Mutex<State>) -> io::Result<()> {
    lock(state).thread_id = Some(gettid());
    // On Linux, each thread has its own niceness.
    rustix::process::nice(plan.nice.into())?;
    let mut written = 0;
    while !lock(state).is_ending {
        link.receive()?;
        link.pass_on(link.received)?;
        link.answer(written)?;
        let puts = usize::try_from(link.received - written).expect("they fit into a buffer");
        let bytes = if plan.durability == Durability::Memory { 0 } else { puts * plan.share_bytes };
        let is_synced = bytes > 0 && files.write(bytes, plan.durability)?;
        written = link.received;
        {
            let used = &mut lock(state).used;
            used.bytes_written += bytes as u64;
            used.syncs += u64::from(is_synced);
            used.bytes_sent = link.bytes_sent;
        }
        link.answer(written)?;
    }
    Ok(())
}

/// A node deletes new files beyond this. Deletions slow a disk, so short trials should need none.
pub const KEPT_BYTES: u64 = 1 << 30;
const FILE_BYTES: usize = 16 << 20;
