//! Drawing of one figure as SVG, PNG and PDF.
//!
//! Layout, scales and ticks are our own, on the primitives of plotters. The sheet has 1000 units
//! per inch (440 on a slide), and the view box sets its size in inches. In the SVG, text is
//! outlines, so that the file needs no font; in the PDF, it is text with its font embedded. The
//! same data gives the same bytes.

mod bars;
mod inline_svg;
mod legend;
mod lines;
mod marks;
mod panels;
mod scale;
mod sheet;
mod style;
mod surface;
mod theme;
mod timelines;

pub(crate) use theme::Theme;

use super::caption::{baseline, footnote, panels, what, y_words};
use super::data::{FigureData, Plot};
use super::figure::FigureError;
use legend::Entry;
use panels::Shared;
use plotters::coord::Shift;
use plotters::drawing::{DrawingArea, DrawingAreaErrorKind};
use plotters::prelude::SVGBackend;
use resvg::usvg;
use sheet::{Format, Sheet, SheetPart};
use std::sync::{Arc, OnceLock};
use style::{FAMILY, FONT};

type Area<'a> = DrawingArea<SVGBackend<'a>, Shift>;
type Drawn = Result<(), DrawingAreaErrorKind<std::io::Error>>;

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

pub use crate::old_names::draw::*;

/// Draws the figure in every format.
pub fn draw(data: &FigureData) -> Result<Drawing, FigureError> {
    alone(data).draw(data, data.adjusted.bare)
}

/// The figure as SVG for `report.html`, in the colours of the page and without a fixed size.
pub fn for_page(data: &FigureData) -> Result<String, FigureError> {
    alone(data).for_page(data, data.adjusted.bare)
}

/// Same as [`draw`], without title and footnote, which the caption beside the figure contains.
pub fn draw_bare(data: &FigureData) -> Result<Drawing, FigureError> {
    alone(data).draw(data, true)
}

fn alone(data: &FigureData) -> Theme {
    Theme::of(std::slice::from_ref(data), &[])
}

impl Theme {
    pub fn draw(&self, data: &FigureData, is_bare: bool) -> Result<Drawing, FigureError> {
        let failed = |reason: String| FigureError::Draw { id: data.id.clone(), reason };
        convert(&self.inked(sheet(data, is_bare, self)?)).map_err(failed)
    }

    pub fn for_page(&self, data: &FigureData, is_bare: bool) -> Result<String, FigureError> {
        Ok(inline_svg::inline(&sheet(data, is_bare, self)?))
    }

    /// A line about the letters of `figures` that the font lacks, if there are any.
    pub fn lacking_letters(&self, figures: &[FigureData]) -> Option<String> {
        let each = figures
            .iter()
            .filter_map(|data| Some((&*data.id, style::lacking(&sheet(data, false, self).ok()?))));
        let (ids, letters): (Vec<_>, String) = each.filter(|one| !one.1.is_empty()).unzip();
        let (ids, letters) = (ids.join(", "), style::lacking(&letters));
        (!ids.is_empty()).then(|| {
            format!("{ids}: the font lacks '{letters}', so boxes are drawn; use other letters")
        })
    }
}

/// The figure as SVG with text as text.
fn sheet(data: &FigureData, is_bare: bool, theme: &Theme) -> Result<String, FigureError> {
    let failed = |reason: String| FigureError::Draw { id: data.id.clone(), reason };
    style::load_font().map_err(failed)?;
    let all = panels(data);
    let format = Format::of(data.adjusted.width, theme.size_cm);
    let room = format.room(all.len());
    let shared: Vec<Shared> = all.iter().map(|one| Shared::of(data, one, room, theme)).collect();
    let (mut legend, mut parts) = (Vec::<Entry>::new(), Vec::new());
    for (one, shared) in all.iter().zip(&shared) {
        let (entries, part) = part(one, shared);
        for entry in entries {
            if legend.iter().all(|known| known.name != entry.name) {
                legend.push(entry);
            }
        }
        parts.extend(part);
    }
    let has_one_baseline = all.iter().all(|one| baseline(one) == baseline(data));
    if data.adjusted.ratio && has_one_baseline && parts.iter().any(|part| part.y.holds(1.0)) {
        legend.push(Entry { sample: legend::Sample::Contour, name: baseline(data).to_owned() });
    }
    if let Plot::Facets(facets) = &data.plot {
        for ((part, facet), letter) in parts.iter_mut().zip(facets).zip('a'..) {
            let said = data
                .adjusted
                .facet
                .as_ref()
                .and_then(|key| crate::data::words::condition(key, &facet.value));
            part.name = format!("({letter}) {}", said.as_ref().unwrap_or(&facet.name));
            if data.adjusted.ratio && !has_one_baseline {
                part.name += &format!(", over {}", baseline(&facet.data));
                part.y.label = y_words(data).0;
            }
            if data.has_several_metrics() {
                part.y.label.clear();
                // The one place that all bars of a panel share is part of the set-up.
                if part.x.is_named && part.x.ticks.len() == 1 {
                    (part.x.ticks, part.x.label) = Default::default();
                }
            }
        }
    }
    let said = |text: String| if is_bare { String::new() } else { text };
    let sheet = Sheet {
        title: said(title(data, all[0])),
        legend,
        parts,
        note: said(footnote(data)),
        format,
    };
    sheet.draw().map_err(failed)
}

/// The legend entries of one panel, and the panel itself.
fn part<'a>(data: &'a FigureData, shared: &'a Shared) -> (Vec<Entry>, Option<SheetPart<'a>>) {
    let (legend, part) = match &data.plot {
        Plot::Points(points) if points.as_bars => bars::part(data, points, shared),
        Plot::Points(points) => lines::part(data, points, shared),
        Plot::Stacked(stacked) => bars::stacked(data, stacked, shared),
        Plot::Timeline(timelines) => timelines::part(data, timelines, shared),
        Plot::Distributions(all) => timelines::distributions(data, all, shared),
        Plot::Surface(surface) => surface::part(data, surface),
        // A panel has no panels of its own.
        Plot::Facets(_) => return (Vec::new(), None),
    };
    (legend, Some(part))
}

/// The title of the figure. For a ratio over two parameters it names series and baseline, which no
/// axis does.
fn title(data: &FigureData, first: &FigureData) -> String {
    let Plot::Surface(surface) = &first.plot else { return data.title.clone() };
    let (series, baseline) = (&surface.series, &surface.baseline);
    format!("{}: {} of {series}, times that of {baseline}", data.title, what(&data.metric))
}

/// Converts a sheet's SVG: text to outlines, and the whole to PNG and PDF.
fn convert(svg: &str) -> Result<Drawing, String> {
    let options = usvg::Options {
        font_family: FAMILY.to_owned(),
        fontdb: fonts(),
        ..usvg::Options::default()
    };
    let tree = usvg::Tree::from_str(svg, &options).map_err(|error| error.to_string())?;
    let scale = DOTS_PER_INCH / options.dpi;
    let size = tree.size().to_int_size().scale_by(scale).ok_or("the figure has no size")?;
    let mut pixels = resvg::tiny_skia::Pixmap::new(size.width(), size.height())
        .ok_or("the figure has no size")?;
    let to_pixels = resvg::tiny_skia::Transform::from_scale(scale, scale);
    resvg::render(&tree, to_pixels, &mut pixels.as_mut());
    // Coordinates are thousandths of an inch: two digits after the point are plenty.
    let writing = usvg::WriteOptions {
        coordinates_precision: 2,
        transforms_precision: 5,
        ..usvg::WriteOptions::default()
    };
    Ok(Drawing {
        svg: tree.to_string(&writing),
        png: pixels.encode_png().map_err(|error| error.to_string())?,
        pdf: Some(pdf(&tree)?),
    })
}

/// One page of the figure's size, without a date or a random id: the same figure gives the same
/// bytes.
fn pdf(tree: &usvg::Tree) -> Result<Vec<u8>, String> {
    use krilla::geom::Size;
    use krilla_svg::{SurfaceExt as _, SvgSettings};
    // 96 units of SVG are an inch, and so are 72 points.
    let points = |units: f32| units * 0.75;
    let size = Size::from_wh(points(tree.size().width()), points(tree.size().height()));
    let size = size.ok_or("the figure has no size")?;
    let page = krilla::page::PageSettings::from_wh(size.width(), size.height());
    let mut document = krilla::Document::new();
    let mut page = document.start_page_with(page.ok_or("the figure has no size")?);
    let mut surface = page.surface();
    surface.draw_svg(tree, size, SvgSettings::default()).ok_or("the PDF cannot be drawn")?;
    surface.finish();
    page.finish();
    document.finish().map_err(|error| format!("PDF: {error:?}"))
}

fn fonts() -> Arc<usvg::fontdb::Database> {
    static FONTS: OnceLock<Arc<usvg::fontdb::Database>> = OnceLock::new();
    let load = || {
        let mut fonts = usvg::fontdb::Database::new();
        fonts.load_font_data(FONT.to_vec());
        Arc::new(fonts)
    };
    Arc::clone(FONTS.get_or_init(load))
}

const DOTS_PER_INCH: f32 = 300.0;
