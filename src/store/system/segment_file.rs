//! One file of the log: its reads, and writes that keep its syncs short.
//!
//! A sync of bytes that the file has never held costs a write of metadata, and a sync of overwritten
//! bytes does not. A reused file has old bytes to overwrite. In a new one, zeroes are written ahead
//! of small batches; large batches gain nothing from that, but may bypass the system's cache.

use super::direct::{Appends, BLOCK_BYTES, DirectWrite, total_bytes};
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
    /// Known only while each write to such a file has begun at the end of the last one.
    appends: Option<Appends>,
    /// The length of such a file.
    reserved_bytes: u64,
}

impl SegmentFile {
    /// A file that may have records anywhere.
    pub(super) fn opened(file: File) -> Self {
        Self { file: Arc::new(file), ahead: None, appends: None, reserved_bytes: 0 }
    }

    /// A file without records, of which `old_bytes` were written before.
    pub(super) fn created(file: File, old_bytes: u64, reserved_bytes: u64) -> Self {
        let (ahead, appends) = (Some(0..old_bytes), Some(Appends::default()));
        Self { file: Arc::new(file), ahead, appends, reserved_bytes }
    }

    /// Keeps `parts` for a direct write at `offset`. False if they must be written the usual way.
    pub(super) fn hold(&mut self, offset: u64, parts: &[Bytes]) -> bool {
        let (Some(appends), Some(ahead)) = (&mut self.appends, &mut self.ahead) else {
            return false;
        };
        let end = offset + total_bytes(parts);
        let blocks_end = end.next_multiple_of(BLOCK_BYTES as u64);
        if offset != appends.end() || blocks_end > self.reserved_bytes {
            return false;
        }
        appends.hold(parts);
        *ahead = end..ahead.end.max(blocks_end);
        true
    }

    /// True if the system has all bytes that were written or held.
    pub(super) fn is_settled(&self) -> bool {
        self.is_settled_below(u64::MAX)
    }

    pub(super) fn is_settled_below(&self, end: u64) -> bool {
        self.appends.as_ref().and_then(Appends::unsettled_from).is_none_or(|from| end <= from)
    }

    /// The write of the held bytes, which must be finished before a sync.
    pub(super) fn take_held(&mut self) -> io::Result<Option<Arc<DirectWrite>>> {
        self.appends.as_mut().map_or(Ok(None), |appends| appends.take(&self.file))
    }

    /// Writes the held bytes now.
    pub(super) fn settle(&mut self) -> io::Result<()> {
        self.take_held()?.map_or(Ok(()), |write| write.finish(&self.file))
    }

    /// Writes `parts` from `offset` on, and `zero_ahead` zeroes behind them if that is worthwhile.
    pub(super) fn write(
        &mut self,
        offset: u64,
        parts: &[Bytes],
        zero_ahead: u64,
    ) -> io::Result<()> {
        self.settle()?;
        self.appends.take_if(|appends| appends.end() != offset);
        let before = self.appends.as_mut().map_or_else(Vec::new, |appends| appends.pass(parts));
        let total = total_bytes(parts);
        let end = offset + total;
        let mut slices = Vec::with_capacity(parts.len() + 2);
        slices.push(IoSlice::new(&before));
        slices.extend(parts.iter().map(|part| IoSlice::new(part)));
        if let Some(ahead) = self.ahead.as_mut().filter(|ahead| ahead.start <= end) {
            ahead.start = end;
            if ahead.end >= end {
                // If a write ends within a page that is not cached, the system reads it first.
                let padding = end.next_multiple_of(BLOCK_BYTES as u64).min(ahead.end) - end;
                slices.push(IoSlice::new(zeroes(padding)));
            } else if zero_ahead > 0 && total <= SMALL_BATCH_BYTES {
                ahead.end = write_zeroes(&self.file, end, zero_ahead)?;
            }
        }
        let (mut left, mut at) = (slices.as_mut_slice(), offset - before.len() as u64);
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
        assert!(self.is_settled(), "a read beside a direct write");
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
        if let length @ Some(_) = NonZeroU64::new(bytes as u64)
            && self.is_settled_below(offset + bytes as u64)
        {
            let _ = fadvise(&self.file, offset, length, Advice::WillNeed);
        }
    }

    /// Cuts the file durably.
    pub(super) fn truncate(&mut self, bytes: u64) -> io::Result<()> {
        self.settle()?;
        (self.ahead, self.appends) = (None, None);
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
