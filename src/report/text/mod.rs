//! The words for what the analysis has found: captions, answers, predictions and warnings.

pub mod answer;
pub mod break_even;
pub mod caption;
pub mod chapter;
pub mod configurations;
pub mod costs;
pub mod environment;
pub mod explanation;
pub mod faults;
pub mod predictions;
pub mod quality;
pub mod ratios;
mod regression;
pub mod reproduction;
pub mod results;
