//! Draws a canvas with plotters, as an SVG document with text as text. All files are converted from it.

use super::font::{FAMILY, PLOTTERS_FAMILY};
use super::{Canvas, Element, Position, Shape, Text};
use crate::render::plot::PlotError;
use plotters::coord::Shift;
use plotters::drawing::{DrawingArea, IntoDrawingArea as _};
use plotters::element::{Circle, PathElement, Polygon, Rectangle};
use plotters::prelude::SVGBackend;
use plotters::style::text_anchor::Pos;
use plotters::style::{BLACK, FontTransform, IntoFont as _, ShapeStyle};

type Area<'a> = DrawingArea<SVGBackend<'a>, Shift>;

pub(super) fn document(canvas: &Canvas) -> Result<String, PlotError> {
    let mut svg = String::new();
    let size = (canvas.width.unsigned_abs(), canvas.height.unsigned_abs());
    let area = SVGBackend::with_string(&mut svg, size).into_drawing_area();
    for element in &canvas.elements {
        match element {
            Element::Shape(shape, style) => draw_shape(&area, shape, *style)?,
            Element::Text(text) => draw_text(&area, text)?,
            Element::Row(_) | Element::SeriesStart(_) | Element::SeriesEnd => {}
        }
    }
    area.present()?;
    drop(area);
    // plotters knows neither physical sizes nor the real name of the font.
    for (name, units) in [("width", canvas.width), ("height", canvas.height)] {
        let inches = f64::from(units) * canvas.inches_per_unit;
        svg = svg.replacen(&format!("{name}=\"{units}\""), &format!("{name}=\"{inches:.3}in\""), 1);
    }
    let family = |name: &str| format!("font-family=\"{name}\"");
    Ok(svg.replace(&family(PLOTTERS_FAMILY), &family(FAMILY)))
}

fn draw_shape(area: &Area<'_>, shape: &Shape, style: ShapeStyle) -> Result<(), PlotError> {
    let pairs = |path: &[Position]| path.iter().copied().map(pair).collect::<Vec<_>>();
    match shape {
        Shape::Polyline(path) => area.draw(&PathElement::new(pairs(path), style))?,
        Shape::Polygon(outline) => area.draw(&Polygon::new(pairs(outline), style))?,
        Shape::Rectangle(rect) => {
            area.draw(&Rectangle::new([(rect.left, rect.top), (rect.right, rect.bottom)], style))?;
        }
        Shape::Circle { centre, radius } => {
            area.draw(&Circle::new(pair(*centre), *radius, style))?
        }
    }
    Ok(())
}

fn draw_text(area: &Area<'_>, text: &Text) -> Result<(), PlotError> {
    let mut font = (PLOTTERS_FAMILY, text.style.size).into_font();
    if text.style.is_rotated {
        font = font.transform(FontTransform::Rotate270);
    }
    let style = font.color(&BLACK).pos(Pos::new(text.style.horizontal, text.style.vertical));
    Ok(area.draw_text(&text.content, &style, pair(text.position))?)
}

const fn pair(position: Position) -> (i32, i32) {
    (position.x, position.y)
}
