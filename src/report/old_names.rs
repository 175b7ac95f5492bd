//! Released names that this crate does not use itself, by the module that offers them.

pub mod draw {
    /// True, because every build draws PDFs.
    pub const fn has_pdf() -> bool {
        true
    }
}
