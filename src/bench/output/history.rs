//! Writes client histories as JSON lines, one for each operation on the store, for consistency
//! checkers.
//!
//! The lines are [`distkv_core::history::Line`]s in the order of return; `docs/history.md` has the
//! format. Times come from the machine's monotonic clock, so the files of several processes on one
//! machine form one history. A scan is recorded without its rows.

use super::call::Call;
use distkv_core::history::Line;
use distkv_core::types::ReadMode;
use rustix::time::{ClockId, clock_gettime};
use std::fs::File;
use std::io::{BufWriter, Write};
use std::path::Path;
use std::time::Instant;
use thiserror::Error;

/// An error from writing a history.
#[derive(Debug, Error)]
#[error("history {file}: {source}; check the path and the space left on its disk")]
pub struct HistoryError {
    file: String,
    source: std::io::Error,
}

/// A writer of client histories in JSON Lines format.
pub struct HistoryWriter {
    file: String,
    out: BufWriter<Box<dyn Write + Send>>,
    /// The last line so far, if the first and the last line are to be marked. It is held back until
    /// another line follows, and is empty before the first line.
    held: Option<Vec<u8>>,
    /// The same instant as an [`Instant`] and, in nanoseconds, on the system's monotonic clock.
    origin: (Instant, u64),
    /// The consistency level that the reads request.
    pub read_mode: ReadMode,
}

impl std::fmt::Debug for HistoryWriter {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("HistoryWriter").field("file", &self.file).finish_non_exhaustive()
    }
}

impl HistoryWriter {
    /// Creates a history file at `path`, replacing any existing file.
    pub fn create(path: &Path) -> Result<Self, HistoryError> {
        let file = path.display().to_string();
        match File::create(path) {
            Ok(out) => Ok(Self::of(file, BufWriter::with_capacity(1 << 20, Box::new(out)))),
            Err(source) => Err(HistoryError { file, source }),
        }
    }

    /// Creates a writer that writes to `out`. `name` identifies it in error messages.
    pub fn to_writer(name: &str, out: Box<dyn Write + Send>) -> Self {
        Self::of(name.to_owned(), BufWriter::new(out))
    }

    fn of(file: String, out: BufWriter<Box<dyn Write + Send>>) -> Self {
        let time = clock_gettime(ClockId::Monotonic);
        let nanos = u64::try_from(time.tv_sec).unwrap_or(0) * 1_000_000_000
            + u64::try_from(time.tv_nsec).unwrap_or(0);
        let origin = (Instant::now(), nanos);
        Self { file, out, held: None, origin, read_mode: ReadMode::default() }
    }

    /// Enables markers on the first and last lines, so that a truncated file can be detected.
    ///
    /// Call this before recording the first line, and [`HistoryWriter::finish`] after the last.
    pub fn mark_ends(&mut self) {
        self.held = Some(Vec::new());
    }

    /// Converts `at` to a timestamp of the history, in nanoseconds.
    pub fn nanos(&self, at: Instant) -> u64 {
        let (origin, nanos) = self.origin;
        let since = u64::try_from(at.saturating_duration_since(origin).as_nanos());
        nanos.saturating_add(since.unwrap_or(u64::MAX))
    }

    /// Adds an operation on the store.
    pub(crate) fn record_call(&mut self, call: &Call) -> Result<(), HistoryError> {
        self.record(&call.line(self.read_mode, |at| self.nanos(at)))
    }

    /// Appends a line.
    pub fn record(&mut self, line: &Line) -> Result<(), HistoryError> {
        let text = serde_json::to_vec(line).map_err(std::io::Error::from);
        let written = text.and_then(|mut text| match &mut self.held {
            Some(held) if held.is_empty() => {
                add_field(&mut text, BEGINS);
                *held = text;
                Ok(())
            }
            Some(held) => write_line(&mut self.out, &std::mem::replace(held, text)),
            None => write_line(&mut self.out, &text),
        });
        self.kept(written)
    }

    /// Handles the result of a write. If the reader of a pipe is gone, the run goes on without the
    /// history.
    fn kept(&mut self, written: std::io::Result<()>) -> Result<(), HistoryError> {
        match written {
            Err(error) if error.kind() == std::io::ErrorKind::BrokenPipe => {
                self.out = BufWriter::new(Box::new(std::io::sink()));
                Ok(())
            }
            written => written.map_err(|source| HistoryError { file: self.file.clone(), source }),
        }
    }

    /// Writes the last line, marked as complete if `is_whole` is true and as interrupted otherwise,
    /// and flushes the output.
    pub fn finish(&mut self, is_whole: bool) -> Result<(), HistoryError> {
        if let Some(mut last) = self.held.take().filter(|held| !held.is_empty()) {
            add_field(&mut last, if is_whole { ENDS_WHOLE } else { ENDS_BROKEN_OFF });
            let written = write_line(&mut self.out, &last);
            self.kept(written)?;
        }
        self.flush()
    }

    /// Flushes the buffered lines.
    pub fn flush(&mut self) -> Result<(), HistoryError> {
        let written = self.out.flush();
        self.kept(written)
    }
}

fn write_line(out: &mut impl Write, text: &[u8]) -> std::io::Result<()> {
    out.write_all(text)?;
    out.write_all(b"\n")
}

fn add_field(line: &mut Vec<u8>, field: &[u8]) {
    line.pop();
    line.extend_from_slice(field);
}

const BEGINS: &[u8] = br#","begins":true}"#;
const ENDS_WHOLE: &[u8] = br#","ends":"whole"}"#;
const ENDS_BROKEN_OFF: &[u8] = br#","ends":"broken-off"}"#;
