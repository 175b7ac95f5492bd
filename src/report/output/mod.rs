//! The contents of the files that a report consists of.

pub mod claims;
