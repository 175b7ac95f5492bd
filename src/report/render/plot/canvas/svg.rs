//! A canvas as a standalone SVG document with text as text, from which all files are converted.

use super::font::{FAMILY, SIZE_PER_EM};
use super::{Canvas, Element, Position, Rect, Shape, Text};
use plotters::style::text_anchor::{HPos, VPos};
use plotters::style::{RGBAColor, ShapeStyle};

pub(super) fn document(canvas: &Canvas) -> String {
    let Canvas { width, height, inches_per_unit, elements } = canvas;
    let mut svg = format!(
        "<svg width=\"{:.3}in\" height=\"{:.3}in\" viewBox=\"0 0 {width} {height}\" \
         xmlns=\"http://www.w3.org/2000/svg\">\n",
        f64::from(*width) * inches_per_unit,
        f64::from(*height) * inches_per_unit,
    );
    for element in elements {
        match element {
            Element::Shape(shape, style) => svg.push_str(&shape_element(shape, style)),
            Element::Text(text) => svg.push_str(&text_element(text)),
            Element::Point(_) | Element::SeriesStart(_) | Element::SeriesEnd => {}
        }
    }
    svg + "</svg>\n"
}

fn shape_element(shape: &Shape, style: &ShapeStyle) -> String {
    let geometry = match shape {
        Shape::Polyline(path) => format!("polyline points=\"{}\"", point_list(path)),
        Shape::Polygon(outline) => format!("polygon points=\"{}\"", point_list(outline)),
        Shape::Rectangle(rect) => rect_tag(rect),
        Shape::Circle { centre, radius } => circle_tag(*centre, *radius),
    };
    let RGBAColor(.., opacity) = style.color;
    let colour = hex_colour(style.color);
    let paint = if style.filled {
        format!("fill=\"{colour}\"")
    } else {
        format!("fill=\"none\" stroke=\"{colour}\"{}", stroke_width_attribute(shape, style))
    };
    format!("<{geometry} opacity=\"{opacity}\" {paint}/>\n")
}

fn text_element(text: &Text) -> String {
    format!(
        "<text {} font-family=\"{FAMILY}\" font-size=\"{}\" fill=\"#000000\">\n{}\n</text>\n",
        text_placement(text),
        text.style.size / SIZE_PER_EM,
        escape(&text.content),
    )
}

fn point_list(path: &[Position]) -> String {
    path.iter().map(|Position { x, y }| format!("{x},{y} ")).collect()
}

pub(super) fn rect_tag(rect: &Rect) -> String {
    let Rect { left, top, .. } = rect;
    format!("rect x=\"{left}\" y=\"{top}\" width=\"{}\" height=\"{}\"", rect.width(), rect.height())
}

pub(super) fn circle_tag(centre: Position, radius: u32) -> String {
    format!("circle cx=\"{}\" cy=\"{}\" r=\"{radius}\"", centre.x, centre.y)
}

/// The attribute `stroke-width` behind a space, or nothing if the shape has the default width.
pub(super) fn stroke_width_attribute(shape: &Shape, style: &ShapeStyle) -> String {
    match shape {
        Shape::Polyline(_) | Shape::Circle { .. } if !style.filled => {
            format!(" stroke-width=\"{}\"", style.stroke_width)
        }
        Shape::Polyline(_) | Shape::Circle { .. } | Shape::Polygon(_) | Shape::Rectangle(_) => {
            String::new()
        }
    }
}

/// The attributes that position, align and rotate a text.
pub(super) fn text_placement(text: &Text) -> String {
    let Position { x, y } = text.position;
    let dy = match text.style.vertical {
        VPos::Top => "0.76em",
        VPos::Center => "0.5ex",
        VPos::Bottom => "-0.5ex",
    };
    let anchor = match text.style.horizontal {
        HPos::Left => "",
        HPos::Center => " text-anchor=\"middle\"",
        HPos::Right => " text-anchor=\"end\"",
    };
    let mut attributes = format!("x=\"{x}\" y=\"{y}\" dy=\"{dy}\"{anchor}");
    if text.style.is_rotated {
        attributes.push_str(&format!(" transform=\"rotate(270, {x}, {y})\""));
    }
    attributes
}

pub(super) fn hex_colour(colour: RGBAColor) -> String {
    let RGBAColor(red, green, blue, _) = colour;
    format!("#{red:02X}{green:02X}{blue:02X}")
}

pub(super) fn escape(text: &str) -> String {
    text.replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;")
        .replace('"', "&quot;")
        .replace('\'', "&apos;")
}
