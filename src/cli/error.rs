//! The error of every command: the text that people read, and the exit code of the process.

use std::fmt::{self, Display};
use std::path::Path;

/// The reason why a command failed. Other errors become one with `?`, which is why this type does
/// not implement `Error` itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CliError {
    text: String,
    exit_code: u8,
}

impl CliError {
    /// An error with exit code 1. The text says what to do.
    pub fn new(text: impl Display) -> Self {
        Self { text: text.to_string(), exit_code: 1 }
    }

    /// A failure that the command has already explained, so that only its exit code remains.
    pub const fn reported(exit_code: u8) -> Self {
        Self { text: String::new(), exit_code }
    }

    /// True if there is nothing more to print.
    pub const fn is_reported(&self) -> bool {
        self.text.is_empty()
    }

    /// For `map_err`: puts the path of a file before its error.
    pub fn in_file<E: Display>(file: &Path) -> impl Fn(E) -> Self {
        move |error| Self::new(format_args!("{}: {error}", file.display()))
    }

    /// The same error with another exit code.
    #[must_use]
    pub fn with_exit_code(self, exit_code: u8) -> Self {
        Self { exit_code, ..self }
    }

    pub const fn exit_code(&self) -> u8 {
        self.exit_code
    }
}

impl Display for CliError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl<E: std::error::Error> From<E> for CliError {
    fn from(error: E) -> Self {
        Self::new(error)
    }
}

/// Returns from a command with a [`CliError`] of this text.
macro_rules! bail {
    ($($text:tt)*) => { return Err($crate::cli::CliError::new(format_args!($($text)*))) };
}
