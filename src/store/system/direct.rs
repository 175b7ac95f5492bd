//! Appends that bypass the system's cache (`O_DIRECT`).
//!
//! New pages of the cache and their write-back cost a node much time with large values. A direct
//! write waits for the device, though, so its bytes are held until the next sync, and written by the
//! thread that syncs. It covers whole blocks: it repeats the start of its first block, and ends with
//! zeroes.
//!
//! Invariants: the node reads or writes a file through the cache only when its appends are settled;
//! direct writes happen once and in order; after one has failed, every read and sync fails.

use distkv_core::types::Bytes;
use memmap2::{Advice, MmapMut};
use rustix::fs::{OFlags, fcntl_setfl};
use rustix::io::Errno;
use std::cell::RefCell;
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt as _;
use std::sync::{Arc, Mutex, OnceLock};

/// Decides which writes bypass the cache: large ones, while few of the written bytes are read.
#[derive(Debug)]
pub(super) struct CacheCredit {
    /// So many bytes of large writes still go through the cache.
    bytes: u64,
}

impl CacheCredit {
    pub(super) const FULL: Self = Self { bytes: CREDIT_BYTES_MAX };

    pub(super) fn count_read(&mut self, bytes: u64) {
        self.bytes = (self.bytes + bytes * CREDIT_PER_READ_BYTE).min(CREDIT_BYTES_MAX);
    }

    /// Counts a write. True if it should bypass the cache.
    pub(super) fn count_write(&mut self, bytes: u64) -> bool {
        if bytes < DIRECT_BYTES_MIN {
            return false;
        }
        let left = self.bytes.checked_sub(bytes);
        self.bytes = left.unwrap_or(self.bytes);
        left.is_none()
    }
}

/// The end of a file that has only been appended to, and the bytes that wait to be written there.
#[derive(Debug, Default)]
pub(super) struct Appends {
    end: u64,
    /// The bytes between the start of the last block and `end`.
    tail: Vec<u8>,
    is_tail_uncached: bool,
    /// The bytes between the start of some block and `end`, for the next direct write.
    held: Vec<Bytes>,
    /// The latest direct write, which another thread may be doing.
    latest: Option<Arc<DirectWrite>>,
}

impl Appends {
    pub(super) const fn end(&self) -> u64 {
        self.end
    }

    /// The start of the first block that a direct write has yet to cover.
    pub(super) fn unsettled_from(&self) -> Option<u64> {
        let open = self.latest.as_ref().filter(|write| write.result.get() != Some(&Ok(())));
        open.map(|write| write.offset).or_else(|| self.held_from())
    }

    /// Keeps `parts` for the next direct write.
    pub(super) fn hold(&mut self, parts: &[Bytes]) {
        if self.held.is_empty() {
            self.held.push(Bytes::copy_from_slice(&self.tail));
        }
        self.held.extend_from_slice(parts);
        self.is_tail_uncached = true;
        self.advance(parts);
    }

    /// Notes that `parts` are written through the cache. Returns the bytes to write again before
    /// them, without which the system would read their block from the device.
    pub(super) fn pass(&mut self, parts: &[Bytes]) -> Vec<u8> {
        let is_repeated = std::mem::take(&mut self.is_tail_uncached);
        let before = if is_repeated { self.tail.clone() } else { Vec::new() };
        self.advance(parts);
        before
    }

    /// Waits for the latest write, and turns the held bytes into the next one.
    pub(super) fn take(&mut self, file: &File) -> io::Result<Option<Arc<DirectWrite>>> {
        self.latest.as_ref().map_or(Ok(()), |write| write.finish(file))?;
        self.latest = self.held_from().map(|offset| {
            assert_eq!(offset % BLOCK_BYTES as u64, 0, "a direct write begins within a block");
            let parts = Mutex::new(std::mem::take(&mut self.held));
            Arc::new(DirectWrite { offset, parts, result: OnceLock::new() })
        });
        Ok(self.latest.clone())
    }

    fn held_from(&self) -> Option<u64> {
        (!self.held.is_empty()).then(|| self.end - total_bytes(&self.held))
    }

    fn advance(&mut self, parts: &[Bytes]) {
        let last_block = (self.end + total_bytes(parts)) / BLOCK_BYTES as u64 * BLOCK_BYTES as u64;
        if last_block > self.end {
            self.tail.clear();
        }
        for part in parts {
            let before = usize::try_from(last_block.saturating_sub(self.end)).unwrap_or(usize::MAX);
            self.tail.extend_from_slice(part.get(before..).unwrap_or_default());
            self.end += part.len() as u64;
        }
    }
}

/// A write that happens once. The first thread that needs it writes, and other threads wait.
#[derive(Debug)]
pub(super) struct DirectWrite {
    offset: u64,
    parts: Mutex<Vec<Bytes>>,
    result: OnceLock<Result<(), Errno>>,
}

impl DirectWrite {
    /// Blocks until the bytes are written. They are durable only after a sync.
    pub(super) fn finish(&self, file: &File) -> io::Result<()> {
        let result = *self.result.get_or_init(|| {
            let parts = std::mem::take(&mut *self.parts.lock().map_err(|_| Errno::IO)?);
            let written = write_uncached(file, |file| write_blocks(file, self.offset, &parts));
            written.map_err(|error| Errno::from_io_error(&error).unwrap_or(Errno::IO))
        });
        Ok(result?)
    }
}

/// Runs `write` without the cache. If the file system has no direct writes, or its device has larger
/// blocks, runs it with the cache.
fn write_uncached(file: &File, write: impl Fn(&File) -> io::Result<()>) -> io::Result<()> {
    let result = fcntl_setfl(file, OFlags::DIRECT).map_err(io::Error::from);
    let result = result.and_then(|()| write(file));
    fcntl_setfl(file, OFlags::empty())?;
    match result {
        Err(error) if error.kind() == io::ErrorKind::InvalidInput => write(file),
        result => result,
    }
}

/// Calls `work` with this thread's buffer, which is aligned as the device needs it. The buffer asks
/// for huge pages: a virtual disk may take twice as long for bytes from many scattered pages.
fn with_buffer<T>(work: impl FnOnce(&mut [u8]) -> io::Result<T>) -> io::Result<T> {
    thread_local! {
        static MEMORY: RefCell<Option<MmapMut>> = const { RefCell::new(None) };
    }
    MEMORY.with_borrow_mut(|memory| {
        let memory = match memory {
            Some(memory) => memory,
            None => {
                let mapped = MmapMut::map_anon(BUFFER_BYTES + HUGE_PAGE_BYTES)?;
                // A system without huge pages refuses the advice.
                let _ = mapped.advise(Advice::HugePage);
                memory.insert(mapped)
            }
        };
        let start = memory.as_ptr().align_offset(HUGE_PAGE_BYTES);
        work(&mut memory[start..][..BUFFER_BYTES])
    })
}

/// Writes `parts` as whole blocks.
fn write_blocks(file: &File, mut offset: u64, parts: &[Bytes]) -> io::Result<()> {
    with_buffer(|buffer| {
        let mut filled = 0;
        for mut rest in parts.iter().map(|part| &part[..]) {
            while !rest.is_empty() {
                filled += io::Read::read(&mut rest, &mut buffer[filled..])?;
                if filled == BUFFER_BYTES {
                    file.write_all_at(buffer, offset)?;
                    (offset, filled) = (offset + BUFFER_BYTES as u64, 0);
                }
            }
        }
        let blocks = &mut buffer[..filled.next_multiple_of(BLOCK_BYTES)];
        blocks[filled..].fill(0);
        file.write_all_at(blocks, offset)
    })
}

pub(super) fn total_bytes(parts: &[Bytes]) -> u64 {
    parts.iter().map(|part| part.len() as u64).sum()
}

/// The block size of usual file systems.
pub(super) const BLOCK_BYTES: usize = 4096;
const HUGE_PAGE_BYTES: usize = 2 << 20;
/// Three of a leader's batches fit with their heads, and take one system call.
const BUFFER_BYTES: usize = 2 * HUGE_PAGE_BYTES;
/// Smaller batches gain at most a tenth, and the first reads of their many values would lose more.
const DIRECT_BYTES_MIN: u64 = 128 << 10;
/// A log of which a quarter is read, by clients, peers or compaction, stays in the cache.
const CREDIT_PER_READ_BYTE: u64 = 4;
/// Shorter bursts of writes stay in the cache.
const CREDIT_BYTES_MAX: u64 = 16 << 20;

#[cfg(test)]
#[path = "direct_tests.rs"]
mod tests;
