//! One file of the log: its reads, and writes that keep its syncs short.
//!
//! A sync of bytes that the file has never held costs a write of metadata, and a sync of overwritten
//! bytes does not. A reused file has old bytes to overwrite. In a new one, zeroes are written ahead
//! of small batches; large batches gain nothing from that.

use distkv_core::types::Bytes;
use rustix::fs::{Advice, fadvise};
use rustix::io::{Errno, ReadWriteFlags, preadv2, pwritev, retry_on_intr};
use std::fs::File;
use std::io::{self, IoSlice, IoSliceMut};
use std::num::NonZeroU64;
use std::ops::Range;
use std::os::unix::fs::FileExt as _;
use std::sync::Arc;

#[derive(Debug)]
pub(super) struct SegmentFile {
    pub(super) file: Arc<File>,
    /// The zeroes or old bytes behind all writes. Known only for files that this process created:
    /// in other files, zeroes could overwrite records.
    ahead: Option<Range<u64>>,
}

impl SegmentFile {
    pub(super) fn new(file: File, ahead: Option<Range<u64>>) -> Self {
        Self { file: Arc::new(file), ahead }
    }

    /// Writes `parts` from `offset` on, and `zero_ahead` zeroes behind them if that is worthwhile.
    pub(super) fn write(
        &mut self,
        offset: u64,
        parts: &[Bytes],
        zero_ahead: u64,
    ) -> io::Result<()> {
        let total: u64 = parts.iter().map(|part| part.len() as u64).sum();
        let end = offset + total;
        let mut slices: Vec<IoSlice<'_>> = parts.iter().map(|part| IoSlice::new(part)).collect();
        if let Some(ahead) = self.ahead.as_mut().filter(|ahead| ahead.start <= end) {
            ahead.start = end;
            if ahead.end >= end {
                // If a write ends within a page that is not cached, the system reads it first.
                let padding = end.next_multiple_of(PAGE_BYTES).min(ahead.end) - end;
                slices.push(IoSlice::new(zeroes(padding)));
            } else if zero_ahead > 0 && total <= SMALL_BATCH_BYTES {
                ahead.end = write_zeroes(&self.file, end, zero_ahead)?;
            }
        }
        let (mut left, mut at) = (slices.as_mut_slice(), offset);
        // Empty slices at the front would look like a write that makes no progress.
        IoSlice::advance_slices(&mut left, 0);
        while !left.is_empty() {
            let some = &left[..left.len().min(SLICES_MAX)];
            let written = retry_on_intr(|| pwritev(&self.file, some, at))?;
            if written == 0 {
                return Err(io::ErrorKind::WriteZero.into());
            }
            IoSlice::advance_slices(&mut left, written);
            at += written as u64;
        }
        Ok(())
    }

    /// Reads `bytes` from `offset` on, or up to the end. True if they were not all in the system's
    /// cache; some file systems do not tell.
    pub(super) fn read(&self, offset: u64, bytes: usize) -> io::Result<(Bytes, bool)> {
        let mut buffer = vec![0; bytes];
        let whole = &mut [IoSliceMut::new(&mut buffer)];
        // The loop below meets a real error again, and reports it.
        let cached = preadv2(&self.file, whole, offset, ReadWriteFlags::NOWAIT);
        let mut filled = cached.unwrap_or(0);
        while filled < bytes {
            match self.file.read_at(&mut buffer[filled..], offset + filled as u64) {
                Ok(0) => break,
                Ok(count) => filled += count,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        buffer.truncate(filled);
        let has_missed = cached.map_or_else(|error| error == Errno::AGAIN, |count| count < filled);
        Ok((Bytes::from(buffer), has_missed))
    }

    /// Lets the system fetch `bytes` from `offset` on into its cache.
    pub(super) fn read_ahead(&self, offset: u64, bytes: usize) {
        // Without a length, the advice would cover the rest of the file.
        if let length @ Some(_) = NonZeroU64::new(bytes as u64) {
            let _ = fadvise(&self.file, offset, length, Advice::WillNeed);
        }
    }

    /// Cuts the file durably.
    pub(super) fn truncate(&mut self, bytes: u64) -> io::Result<()> {
        self.ahead = None;
        self.file.set_len(bytes)?;
        self.file.sync_all()
    }
}

/// Writes zeroes, but never beyond the reserved length, which a write must not change. Returns
/// their end.
fn write_zeroes(file: &File, from: u64, bytes: u64) -> io::Result<u64> {
    let end = (from + bytes).min(file.metadata()?.len()).max(from);
    let mut at = from;
    while at < end {
        let chunk = zeroes(end - at);
        file.write_all_at(chunk, at)?;
        at += chunk.len() as u64;
    }
    Ok(end)
}

/// At most `bytes` zeroes.
fn zeroes(bytes: u64) -> &'static [u8] {
    static ZEROES: [u8; 64 << 10] = [0; 64 << 10];
    &ZEROES[..usize::try_from(bytes).unwrap_or(usize::MAX).min(ZEROES.len())]
}

/// Maximum number of slices that one system call takes.
const SLICES_MAX: usize = 1024;
/// Larger batches reach the end of the zeroes so often that they gain nothing.
const SMALL_BATCH_BYTES: u64 = 16 << 10;
/// The block size of usual file systems.
const PAGE_BYTES: u64 = 4096;
