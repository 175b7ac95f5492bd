//! Drawing of one figure as SVG, PNG and PDF. The same data gives the same bytes.

use super::data::FigureData;
use crate::figures::{Figure, FigureError};
use crate::output::figure_files;
use crate::render::plot::Theme;

/// One figure in every format.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Drawing {
    /// SVG with text as outlines.
    pub svg: String,
    /// PNG with 300 dots per inch.
    pub png: Vec<u8>,
    /// PDF with its font embedded; never None.
    pub pdf: Option<Vec<u8>>,
}

/// Draws the figure in every format.
pub fn draw(data: &FigureData) -> Result<Drawing, FigureError> {
    draw_alone(&data.to_figure(), data.adjusted.bare)
}

/// Same as [`draw`], without title and footnote, which the caption beside the figure contains.
pub fn draw_bare(data: &FigureData) -> Result<Drawing, FigureError> {
    draw_alone(&data.to_figure(), true)
}

/// The figure as SVG for `report.html`, in the colours of the page and without a fixed size.
pub fn for_page(data: &FigureData) -> Result<String, FigureError> {
    let figure = data.to_figure();
    match theme_for(&figure).draw_inline(&figure, data.adjusted.bare) {
        Ok(drawing) => Ok(drawing.markup),
        Err(error) => Err(FigureError::draw(&data.id, error)),
    }
}

/// True, because every build draws PDFs.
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
