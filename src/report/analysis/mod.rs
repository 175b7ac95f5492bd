//! What follows from the points and figures of a run, as typed values.

pub mod agreement;
pub mod break_even;
pub mod comparison;
pub mod configurations;
pub mod contrast;
pub mod costs;
pub mod dataset;
pub mod environment;
pub mod figure;
pub mod precision;
pub mod predictions;
pub mod published;
pub mod quality;
pub mod quantities;
pub mod recommendation;
pub mod regression;
pub mod reproduction;
#[cfg(test)]
pub mod samples;
pub mod scope;
pub mod selection;
pub mod systems;
