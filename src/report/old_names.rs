//! Released names that this crate does not use itself, by the module that offers them.

pub mod draw {
    /// True, because every build draws PDFs.
    pub const fn has_pdf() -> bool {
        true
    }
}

pub mod data {
    pub use crate::data::BarPart as Part;
    pub use crate::data::Timeline as Course;
    pub use crate::data::TimelineEstimate as CoursePoint;
}
