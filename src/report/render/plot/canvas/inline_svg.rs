//! A canvas as part of `report.html`: small, with text as text and in the colours of the page.
//!
//! The annotations of the canvas become attributes for the page's script: `data-at` holds
//! `x,y,series` of every plotted value, and the groups of a series have its index as `data-s`.

use super::font::{SIZE_PER_EM, text_width};
use super::{Canvas, Element, Position, Rect, Shape, Text};
use crate::format::escape;
use plotters::style::text_anchor::{HPos, VPos};
use plotters::style::{Color as _, RGBAColor, ShapeStyle};

/// A figure as an `<svg>` element without a fixed size.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct InlineSvg {
    /// The whole element, which starts with `<svg ` and has a view box.
    pub markup: String,
    /// The number of plotted values, which are in the order of the rows in the figure's table.
    pub point_count: usize,
    /// True if it has a group of a series, which the page can hide.
    pub has_series: bool,
}

impl InlineSvg {
    pub(in crate::render::plot) fn from_canvas(canvas: &Canvas) -> Self {
        let mut writer = Writer::default();
        for element in &canvas.elements {
            match element {
                Element::Shape(shape, style) => writer.shape(shape, style),
                Element::Text(text) => writer.text(text),
                Element::Row(position) => writer.point(*position),
                Element::SeriesStart(index) => writer.start_series(*index),
                Element::SeriesEnd => writer.end_series(),
            }
        }
        writer.close_path();
        let markup = format!(
            "<svg viewBox=\"0 0 {} {}\" fill=\"none\" data-at=\"{}\">{}</svg>",
            canvas.width,
            canvas.height,
            writer.points.join(" "),
            writer.body,
        );
        Self { markup, point_count: writer.points.len(), has_series: writer.has_series }
    }
}

#[derive(Default)]
struct Writer {
    body: String,
    /// The entries of `data-at`.
    points: Vec<String>,
    current_series: Option<usize>,
    has_series: bool,
    open_path: Option<OpenPath>,
}

/// A `<path>` whose data can be continued.
struct OpenPath {
    attributes: String,
    end: Position,
}

impl Writer {
    fn point(&mut self, position: Position) {
        let series = self.current_series.map(|index| index.to_string()).unwrap_or_default();
        self.points.push(format!("{},{},{series}", position.x, position.y));
    }

    fn start_series(&mut self, index: usize) {
        self.end_series();
        if index < MAX_SERIES_GROUPS {
            self.body.push_str(&format!("<g data-s=\"{index}\">"));
            self.current_series = Some(index);
            self.has_series = true;
        }
    }

    fn end_series(&mut self) {
        self.close_path();
        if self.current_series.take().is_some() {
            self.body.push_str("</g>");
        }
    }

    fn shape(&mut self, shape: &Shape, style: &ShapeStyle) {
        let attributes = paint_attributes(style) + &stroke_width_attribute(shape, style);
        let tag = match shape {
            Shape::Polyline(path) => return self.polyline(path, attributes),
            Shape::Polygon(outline) => {
                format!("path d=\"M{}z\"", relative_steps(outline, &mut Position::default()))
            }
            Shape::Rectangle(rect) => rect_tag(rect),
            Shape::Circle { centre, radius } => circle_tag(*centre, *radius),
        };
        self.close_path();
        self.body.push_str(&format!("<{tag}{attributes}/>"));
    }

    /// Joins lines of one style into one path, because a dashed line consists of hundreds of lines.
    fn polyline(&mut self, path: &[Position], attributes: String) {
        if let Some(open) = &mut self.open_path
            && open.attributes == attributes
        {
            self.body.push('m');
            self.body.push_str(&relative_steps(path, &mut open.end));
            return;
        }
        self.close_path();
        let mut end = Position::default();
        let steps = relative_steps(path, &mut end);
        self.body.push_str(&format!("<path{attributes} d=\"M{steps}"));
        self.open_path = Some(OpenPath { attributes, end });
    }

    fn close_path(&mut self) {
        if self.open_path.take().is_some() {
            self.body.push_str("\"/>");
        }
    }

    /// Adds the first line of a text with its measured width, which it keeps in any font of the
    /// reader.
    fn text(&mut self, text: &Text) {
        self.close_path();
        let line = text.content.lines().next().unwrap_or_default();
        if line.is_empty() {
            return;
        }
        let font_size = text.style.size / SIZE_PER_EM;
        self.body.push_str(&format!(
            "<text {} font-size=\"{font_size:.0}\" textLength=\"{}\" \
             lengthAdjust=\"spacingAndGlyphs\">{}</text>",
            text_placement(text),
            text_width(line, font_size * SIZE_PER_EM),
            escape::html(line).replace('\'', "&apos;"),
        ));
    }
}

/// The attribute `fill` or `stroke` and any opacity, each behind a space.
fn paint_attributes(style: &ShapeStyle) -> String {
    let name = if style.filled { "fill" } else { "stroke" };
    let colour = page_colour(style.color);
    let opacity = style.color.alpha();
    if opacity == 1.0 {
        format!(" {name}=\"{colour}\"")
    } else {
        format!(" {name}=\"{colour}\" opacity=\"{opacity}\"")
    }
}

/// The page replaces some colours, because they differ on a dark page or are too light for a white
/// one.
fn page_colour(colour: RGBAColor) -> String {
    let variable = match colour.rgb() {
        (0, 0, 0) => "ink",
        (255, 255, 255) => "paper",
        (215, 215, 215) => "line",
        (90, 90, 90) | (110, 110, 110) => "grey",
        (86, 180, 233) => "sky",
        (250, 190, 45) => "amber",
        (125, 10, 30) => "wine",
        (105, 20, 95) => "plum",
        (15, 35, 95) => "navy",
        _ => return hex_colour(colour),
    };
    format!("var(--{variable})")
}

/// The path data behind a move command: the steps from `end` along `path`. Moves `end` to the last
/// position.
fn relative_steps(path: &[Position], end: &mut Position) -> String {
    let mut steps = String::new();
    for (index, position) in path.iter().enumerate() {
        let dx = position.x - end.x;
        let dy = position.y - end.y;
        *end = *position;
        // A minus sign separates two numbers by itself.
        if index == 1 {
            steps.push('l');
        } else if index > 1 && dx >= 0 {
            steps.push(' ');
        }
        let separator = if dy < 0 { "" } else { " " };
        steps.push_str(&format!("{dx}{separator}{dy}"));
    }
    steps
}

/// Further series are drawn, but have no group.
const MAX_SERIES_GROUPS: usize = 256;

fn rect_tag(rect: &Rect) -> String {
    let Rect { left, top, .. } = rect;
    format!("rect x=\"{left}\" y=\"{top}\" width=\"{}\" height=\"{}\"", rect.width(), rect.height())
}

fn circle_tag(centre: Position, radius: u32) -> String {
    format!("circle cx=\"{}\" cy=\"{}\" r=\"{radius}\"", centre.x, centre.y)
}

/// The attribute `stroke-width` behind a space, or nothing if the shape has the default width.
fn stroke_width_attribute(shape: &Shape, style: &ShapeStyle) -> String {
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
fn text_placement(text: &Text) -> String {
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

fn hex_colour(colour: RGBAColor) -> String {
    let RGBAColor(red, green, blue, _) = colour;
    format!("#{red:02X}{green:02X}{blue:02X}")
}

#[cfg(test)]
mod tests {
    use super::super::{TextStyle, font};
    use super::*;
    use plotters::style::text_anchor::{HPos, VPos};
    use plotters::style::{BLACK, RGBColor};

    #[test]
    fn lines_of_one_style_are_one_path_and_series_are_groups() {
        let at = Position::new;
        let mut canvas = Canvas::new(3330, 2000, 0.001);
        canvas.start_series(1);
        canvas.polyline(&[at(10, 20), at(15, 10)], BLACK.stroke_width(9));
        canvas.annotate_point(at(15, 10));
        canvas.polyline(&[at(20, 10), at(18, 12), at(30, 40)], BLACK.stroke_width(9));
        canvas.end_series();
        canvas.polyline(&[at(1, 2), at(3, 4)], RGBColor(0, 114, 178).stroke_width(9));
        canvas.text("a < b", at(5, 6), TextStyle::new(font::TEXT_SIZE, HPos::Center, VPos::Center));

        let inline = InlineSvg::from_canvas(&canvas);
        assert_eq!(inline.point_count, 1);
        assert!(inline.has_series);
        for expected in [
            "<svg viewBox=\"0 0 3330 2000\" fill=\"none\" data-at=\"15,10,1\">",
            "<g data-s=\"1\"><path stroke=\"var(--ink)\" stroke-width=\"9\" \
             d=\"M10 20l5-10m5 0l-2 2 12 28\"/></g><path stroke=\"#0072B2\"",
            ">a &lt; b</text></svg>",
        ] {
            assert!(inline.markup.contains(expected), "no {expected}: {}", inline.markup);
        }
    }
}
