//! How our measurements compare with those that others have published.

pub mod flexraft;
pub mod thesis;

use crate::figures::Figure;
use crate::figures::published::Publication;

fn has_series_of(figure: &Figure, publication: Publication) -> bool {
    let mut series = figure.panels.iter().flat_map(|panel| &panel.series);
    series.any(|series| series.publication() == Some(publication))
}
