//! Turns a figure into a drawing and into tables.

pub mod plot;
pub mod tables;
