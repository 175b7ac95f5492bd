//! Drawing of one figure as SVG, PNG and PDF. The same data gives the same bytes.

pub use crate::old_names::draw::*;

use crate::data::FigureData;
use crate::figures::{Figure, FigureError};
use crate::render::plot;
use distkv_experiment::Experiment;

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
    theme_for(data).draw(data, data.adjusted.bare)
}

/// The figure as SVG for `report.html`, in the colours of the page and without a fixed size.
pub fn for_page(data: &FigureData) -> Result<String, FigureError> {
    theme_for(data).for_page(data, data.adjusted.bare)
}

/// Same as [`draw`], without title and footnote, which the caption beside the figure contains.
pub fn draw_bare(data: &FigureData) -> Result<Drawing, FigureError> {
    theme_for(data).draw(data, true)
}

fn theme_for(data: &FigureData) -> Theme {
    Theme::of(std::slice::from_ref(data), &[])
}

/// A [`plot::Theme`] for callers that hold the released [`FigureData`].
pub(crate) struct Theme {
    pub size_cm: [Option<f64>; 2],
    pub is_grey: bool,
    styles: plot::Theme,
}

impl Theme {
    pub fn of(figures: &[FigureData], experiments: &[Experiment]) -> Self {
        let styles = plot::Theme::new(&to_figures(figures), experiments);
        Self { size_cm: [None; 2], is_grey: false, styles }
    }

    pub fn with(mut self, figures: &[FigureData], experiments: &[Experiment]) -> Self {
        self.styles.add_figures(&to_figures(figures), experiments);
        self
    }

    pub fn draw(&self, data: &FigureData, is_bare: bool) -> Result<Drawing, FigureError> {
        match self.to_theme().draw(&data.to_figure(), is_bare) {
            Ok(plot::Drawing { svg, png, pdf }) => Ok(Drawing { svg, png, pdf: Some(pdf) }),
            Err(error) => Err(FigureError::draw(&data.id, error)),
        }
    }

    pub fn for_page(&self, data: &FigureData, is_bare: bool) -> Result<String, FigureError> {
        match self.to_theme().draw_inline(&data.to_figure(), is_bare) {
            Ok(plot::InlineSvg { markup, .. }) => Ok(markup),
            Err(error) => Err(FigureError::draw(&data.id, error)),
        }
    }

    /// A line about the characters of `figures` that the font lacks, if there are any.
    pub fn lacking_letters(&self, figures: &[FigureData]) -> Option<String> {
        Some(self.to_theme().missing_glyphs(&to_figures(figures))?.to_string())
    }

    fn to_theme(&self) -> plot::Theme {
        let mut theme = self.styles.clone();
        theme.width_cm = self.size_cm[0];
        theme.height_cm = self.size_cm[1];
        theme.is_greyscale = self.is_grey;
        theme
    }
}

fn to_figures(figures: &[FigureData]) -> Vec<Figure> {
    figures.iter().map(FigureData::to_figure).collect()
}
