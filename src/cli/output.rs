//! Output of commands. If its reader goes away, the output ends, but the command does not.
//!
//! The macros replace the standard ones, which panic when `head` has read enough or the terminal of
//! a `tee` is closed.
#![allow(unused_macros, reason = "not every command prints as it goes")]

use distkv_store::system::quoting::abridged;
use std::fmt::Display;
use std::io::{self, Write};

/// Writes `text` to standard output. A closed pipe is no error.
///
/// # Errors
/// Any other error, such as a full disk.
pub fn print(text: impl Display) -> io::Result<()> {
    let mut out = io::stdout().lock();
    ignore_closed_pipe(write!(out, "{text}").and_then(|()| out.flush()))
}

/// Writes a message to standard error. It may quote input of any length, so it is abridged.
pub fn note(text: impl Display) {
    // A failure cannot be reported anywhere.
    let _ = writeln!(io::stderr(), "{}", abridged(text));
}

/// [`note`] for the crates below the command line, which give their notices to a function.
pub fn notice(line: &str) {
    note(line);
}

/// Like [`print`], but ends the program with a message if the output is lost.
pub fn print_or_exit(text: impl Display) {
    if let Err(error) = print(text) {
        note(format_args!("error: standard output: {error}"));
        std::process::exit(1);
    }
}

/// The result of a write, in which a closed pipe is no error.
///
/// # Errors
/// Any other error.
pub fn ignore_closed_pipe(written: io::Result<()>) -> io::Result<()> {
    match written {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        written => written,
    }
}

macro_rules! print {
    ($($text:tt)*) => { $crate::cli::output::print_or_exit(format_args!($($text)*)) };
}
macro_rules! println {
    () => { $crate::cli::output::print_or_exit("\n") };
    ($($text:tt)*) => {
        $crate::cli::output::print_or_exit(format_args!("{}\n", format_args!($($text)*)))
    };
}
macro_rules! eprintln {
    () => { $crate::cli::output::note("") };
    ($($text:tt)*) => { $crate::cli::output::note(format_args!($($text)*)) };
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_reader_that_went_away_is_no_error() {
        let ended = |kind: io::ErrorKind| {
            ignore_closed_pipe(Err(kind.into())).map_err(|error| error.kind())
        };
        assert_eq!(ended(io::ErrorKind::BrokenPipe), Ok(()));
        assert_eq!(ended(io::ErrorKind::StorageFull), Err(io::ErrorKind::StorageFull));
    }
}
