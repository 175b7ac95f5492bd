//! The data of figures: points are selected from their table, grouped into series, and paired with
//! their baselines.
//!
//! A [`Figure`] has one or more [`Panel`]s. All numbers of a panel are its [`Row`]s, and its [`Plot`]
//! says how they are drawn. Rows refer to their series and to positions on axes by index, so no reader
//! matches a name or a label. Invalid trials are left out and counted. Simulated trials form series of
//! their own.

pub mod bounds;
pub mod break_even;
mod build;
pub mod diagnostics;
mod error;
mod figure;
pub mod footnote;
pub mod ids;
mod panel;
mod plot;
pub mod published;
mod replaceable;
mod row;
#[cfg(test)]
pub mod samples;
#[cfg(test)]
mod tests;
pub mod wording;

pub use build::{build_all, build_metric_panels, build_one, fill_placeholders, plotted_estimates};
pub use error::{FigureError, Mixed};
pub use figure::{Extras, Figure, Split};
pub use panel::{
    Axis, AxisValue, Baseline, BaselineSize, Mechanism, Origin, Panel, PanelLabel, Series, Source,
};
pub use plot::{Coordinate, Event, Plot, Points, StackedBars, Surface, Timelines, XKind};
pub use row::{Line, Pairing, Place, Row, SameRoute, Stack, exactly};
