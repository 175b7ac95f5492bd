//! Draws a figure as SVG, PNG and PDF, and as inline SVG for the page.
//!
//! Each of the [`kinds`] of plot turns a panel into axes, legend entries and content. [`compose`]
//! puts these on a [`sheet`], which lays them out and draws them on a [`canvas`]. All formats are
//! written from that canvas. Layout, scales and ticks are our own; plotters writes the SVG. The
//! same figure gives the same bytes.

mod canvas;
mod compose;
mod context;
mod diagram;
mod error;
mod kinds;
mod marks;
mod sheet;
mod style;
mod system;
mod theme;

pub(crate) use canvas::{Drawing, InlineSvg};
pub(crate) use error::PlotError;
pub(crate) use theme::Theme;

use crate::figures::Figure;
use canvas::{Canvas, font};
use std::collections::BTreeSet;
use std::fmt;

impl Theme {
    /// Draws the figure in every format. A bare figure has no title and no footnote, because the
    /// caption beside it contains them.
    pub fn draw(&self, figure: &Figure, is_bare: bool) -> Result<Drawing, PlotError> {
        Drawing::from_canvas(&self.canvas_for_files(figure, is_bare)?)
    }

    /// Draws the bare figure as PDF only.
    pub fn draw_bare_pdf(&self, figure: &Figure) -> Result<Vec<u8>, PlotError> {
        Drawing::pdf_from_canvas(&self.canvas_for_files(figure, true)?)
    }

    fn canvas_for_files(&self, figure: &Figure, is_bare: bool) -> Result<Canvas, PlotError> {
        let mut canvas = compose::draw(figure, self, is_bare)?;
        canvas.convert_for_print(self.is_greyscale);
        Ok(canvas)
    }

    /// Draws the figure for `report.html`, in the colours of the page and without a fixed size.
    pub fn draw_inline(&self, figure: &Figure, is_bare: bool) -> Result<InlineSvg, PlotError> {
        Ok(InlineSvg::from_canvas(&compose::draw(figure, self, is_bare)?))
    }

    /// The characters of `figures` that the font lacks, if there are any. Figures that cannot be
    /// drawn are skipped.
    pub fn missing_glyphs(&self, figures: &[Figure]) -> Option<MissingGlyphs> {
        let mut missing = MissingGlyphs::default();
        for figure in figures {
            let Ok(canvas) = compose::draw(figure, self, false) else { continue };
            let characters = font::missing_glyphs(canvas.characters());
            if !characters.is_empty() {
                missing.figure_ids.push(figure.id.clone());
                missing.characters.extend(characters);
            }
        }
        if missing.figure_ids.is_empty() { None } else { Some(missing) }
    }
}

/// A warning about characters that are drawn as boxes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct MissingGlyphs {
    pub figure_ids: Vec<String>,
    pub characters: BTreeSet<char>,
}

impl fmt::Display for MissingGlyphs {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ids = self.figure_ids.join(", ");
        let characters: String = self.characters.iter().collect();
        write!(
            formatter,
            "{ids}: the font lacks '{characters}', so boxes are drawn; use other letters"
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::figures::samples::{add_third_repeat, experiment, figure, results};

    #[test]
    fn files_are_opaque_and_suit_an_old_pdf() {
        let mut results = results(&[(1024, 10.0), (1024, 100.0), (4096, 10.0), (4096, 100.0)]);
        add_third_repeat(&mut results);
        for block in [
            "kind = 'surface'\nx = 'value_bytes'\ny_axis = 'rate_mbit'\ny = 'throughput'",
            "kind = 'break_even'\ny = 'put_mean'",
            "kind = 'timeline'\ny = 'throughput'\nonly = { value_bytes = 1024, rate_mbit = 10 }",
        ] {
            let figure = figure(&experiment(block), &results);
            let Drawing { svg, pdf, .. } = Theme::default().draw(&figure, true).unwrap();
            let pdf = String::from_utf8_lossy(&pdf);
            assert!(pdf.starts_with("%PDF-1.4") && !pdf.contains("/Transparency"), "{block}");
            assert!(!svg.contains("opacity"), "{block}");
        }
    }
}
