//! Renders a figure as SVG, PNG and PDF. The same data always produces identical files.

use super::data::FigureData;
use crate::figures::{Figure, FigureError};
use crate::output::figure_files;
use crate::render::plot::Theme;

/// One figure in every format.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Drawing {
    /// The SVG, with text converted to outlines.
    pub svg: String,
    /// The PNG, at 300 dpi.
    pub png: Vec<u8>,
    /// The PDF, with its font embedded. It is never `None`.
    pub pdf: Option<Vec<u8>>,
}

/// Draws the figure in every format.
pub fn draw(data: &FigureData) -> Result<Drawing, FigureError> {
    draw_alone(&data.to_figure(), data.adjusted.bare)
}

/// Draws the figure like [`draw`], but omits the title and footnote, which belong in the caption.
pub fn draw_bare(data: &FigureData) -> Result<Drawing, FigureError> {
    draw_alone(&data.to_figure(), true)
}

/// Draws the figure as an SVG for `report.html`, in the colours of the page and without a fixed
/// size.
pub fn for_page(data: &FigureData) -> Result<String, FigureError> {
    let figure = data.to_figure();
    match theme_for(&figure).draw_inline(&figure, data.adjusted.bare) {
        Ok(drawing) => Ok(drawing.markup),
        Err(error) => Err(FigureError::draw(&data.id, error)),
    }
}

/// Always returns true, because every build supports PDF output.
pub const fn has_pdf() -> bool {
    true
}

fn draw_alone(figure: &Figure, is_bare: bool) -> Result<Drawing, FigureError> {
    let drawing = figure_files::draw(&theme_for(figure), figure, is_bare)?;
    Ok(Drawing { svg: drawing.svg, png: drawing.png, pdf: Some(drawing.pdf) })
}

fn theme_for(figure: &Figure) -> Theme {
    Theme::new(std::slice::from_ref(figure), &[])
}
