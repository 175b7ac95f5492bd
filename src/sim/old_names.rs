//! Released names that this crate does not use itself.

pub use crate::Absence as Way;
