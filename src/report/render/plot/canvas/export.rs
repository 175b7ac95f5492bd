//! Conversion of a canvas to the files of a figure: SVG, PNG and PDF.

use super::font::{FAMILY, FONT_FILE};
use super::{Canvas, svg};
use crate::render::plot::PlotError;
use krilla::SerializeSettings;
use krilla::configure::{ConfigurationBuilder, PdfVersion};
use krilla::page::PageSettings;
use krilla_svg::{SurfaceExt as _, SvgSettings};
use resvg::{tiny_skia, usvg};
use std::sync::{Arc, OnceLock};

/// One figure in every format.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Drawing {
    /// SVG with text as outlines, so that the file needs no font.
    pub svg: String,
    /// PNG with 300 dots per inch.
    pub png: Vec<u8>,
    /// PDF with text as text and its font embedded.
    pub pdf: Vec<u8>,
}

impl Drawing {
    pub(in crate::render::plot) fn from_canvas(canvas: &Canvas) -> Result<Self, PlotError> {
        let tree = to_tree(canvas)?;
        Ok(Self {
            svg: to_outlined_svg(&tree),
            png: to_png(&tree, PNG_DOTS_PER_INCH / PIXELS_PER_INCH)?,
            pdf: to_pdf(&tree)?,
        })
    }

    /// Only the PDF, which takes a fraction of the time.
    pub(in crate::render::plot) fn pdf_from_canvas(canvas: &Canvas) -> Result<Vec<u8>, PlotError> {
        to_pdf(&to_tree(canvas)?)
    }
}

fn to_tree(canvas: &Canvas) -> Result<usvg::Tree, PlotError> {
    let options = usvg::Options {
        font_family: FAMILY.to_owned(),
        fontdb: font_database(),
        dpi: PIXELS_PER_INCH,
        ..usvg::Options::default()
    };
    Ok(usvg::Tree::from_str(&svg::document(canvas)?, &options)?)
}

fn to_outlined_svg(tree: &usvg::Tree) -> String {
    // Coordinates are thousandths of an inch: two digits after the point are plenty.
    tree.to_string(&usvg::WriteOptions {
        coordinates_precision: 2,
        transforms_precision: 5,
        ..usvg::WriteOptions::default()
    })
}

fn to_png(tree: &usvg::Tree, scale: f32) -> Result<Vec<u8>, PlotError> {
    let size = tree.size().to_int_size().scale_by(scale).ok_or(PlotError::NoSize)?;
    let mut pixmap =
        tiny_skia::Pixmap::new(size.width(), size.height()).ok_or(PlotError::NoSize)?;
    resvg::render(tree, tiny_skia::Transform::from_scale(scale, scale), &mut pixmap.as_mut());
    encode_png(pixmap).map_err(|error| PlotError::Png(error.into()))
}

/// Most rows of a figure repeat the one above. The default search for a filter and for long matches
/// would take longer than all the drawing.
fn encode_png(pixmap: tiny_skia::Pixmap) -> Result<Vec<u8>, png::EncodingError> {
    let mut bytes = Vec::new();
    let mut encoder = png::Encoder::new(&mut bytes, pixmap.width(), pixmap.height());
    encoder.set_color(png::ColorType::Rgba);
    encoder.set_filter(png::Filter::Up);
    encoder.set_deflate_compression(png::DeflateCompression::Level(1));
    let mut writer = encoder.write_header()?;
    writer.write_image_data(&pixmap.take_demultiplied())?;
    writer.finish()?;
    Ok(bytes)
}

/// One page of the figure's size, without a date or a random id: the same figure gives the same
/// bytes.
fn to_pdf(tree: &usvg::Tree) -> Result<Vec<u8>, PlotError> {
    let width = tree.size().width() * POINTS_PER_PIXEL;
    let height = tree.size().height() * POINTS_PER_PIXEL;
    let size = krilla::geom::Size::from_wh(width, height).ok_or(PlotError::NoSize)?;
    let settings = PageSettings::from_wh(width, height).ok_or(PlotError::NoSize)?;
    // LaTeX warns of a figure that is newer than its document, and PDF/A-1 is based on 1.4.
    let configuration = ConfigurationBuilder::new().with_version(PdfVersion::Pdf14).finish();
    let configuration = configuration.expect("without a validator, every version is allowed");
    let mut document = krilla::Document::new_with(SerializeSettings {
        configuration,
        ..SerializeSettings::default()
    });
    let mut page = document.start_page_with(settings);
    let mut surface = page.surface();
    surface.draw_svg(tree, size, SvgSettings::default()).ok_or(PlotError::PdfPage)?;
    surface.finish();
    page.finish();
    document.finish().map_err(PlotError::Pdf)
}

fn font_database() -> Arc<usvg::fontdb::Database> {
    static DATABASE: OnceLock<Arc<usvg::fontdb::Database>> = OnceLock::new();
    let database = DATABASE.get_or_init(|| {
        let mut database = usvg::fontdb::Database::new();
        database.load_font_data(FONT_FILE.to_vec());
        Arc::new(database)
    });
    Arc::clone(database)
}

const PNG_DOTS_PER_INCH: f32 = 300.0;
const PIXELS_PER_INCH: f32 = 96.0;
/// An inch has 96 pixels of SVG, and 72 points.
const POINTS_PER_PIXEL: f32 = 0.75;
