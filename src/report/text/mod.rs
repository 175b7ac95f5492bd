//! The words for what the analysis has found: captions, answers, predictions and warnings.

pub mod caption;
pub mod predictions;
pub mod reproduction;
