//! A run's folder on disk: the files of its results.

pub mod atomic_file;
pub mod effort;
pub(super) mod files;
#[cfg(test)]
mod id_tests;
mod pack_parts;
#[cfg(test)]
mod reference_tests;
#[cfg(test)]
mod tests;
pub mod trials_csv;
