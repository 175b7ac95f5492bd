//! A canvas that records the shapes of a figure, and the writers of the formats that read it.
//!
//! Besides shapes, the canvas records which series is being drawn and where its points are. Only
//! the page uses these annotations.

mod export;
pub(super) mod font;
mod geometry;
mod inline_svg;
mod svg;

pub(crate) use export::Drawing;
pub(super) use geometry::{Position, Rect, to_units};
pub(crate) use inline_svg::InlineSvg;

use plotters::style::text_anchor::{HPos, VPos};
use plotters::style::{Color as _, RGBAColor, RGBColor, ShapeStyle, WHITE};

/// A drawing as a list of elements, from the back to the front.
pub(super) struct Canvas {
    width: i32,
    height: i32,
    inches_per_unit: f64,
    elements: Vec<Element>,
}

enum Element {
    Shape(Shape, ShapeStyle),
    Text(Text),
    /// The position of a plotted value.
    Row(Position),
    /// The following elements belong to the series with this index. It ends the previous series.
    SeriesStart(usize),
    SeriesEnd,
}

enum Shape {
    Polyline(Vec<Position>),
    Polygon(Vec<Position>),
    Rectangle(Rect),
    Circle { centre: Position, radius: u32 },
}

/// One line of black text.
struct Text {
    content: String,
    position: Position,
    style: TextStyle,
}

/// The size of a text, and how it is aligned with its position.
#[derive(Clone, Copy)]
pub(super) struct TextStyle {
    size: f64,
    horizontal: HPos,
    vertical: VPos,
    /// True if the text runs upwards.
    is_rotated: bool,
}

/// The dash pattern of a line, in units of the canvas.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Dash {
    Solid,
    Dashed { length: u16, gap: u16 },
}

impl Canvas {
    /// A white canvas. Anything that is drawn beyond its edge is moved onto the edge.
    pub fn new(width: i32, height: i32, inches_per_unit: f64) -> Self {
        let mut canvas = Self { width, height, inches_per_unit, elements: Vec::new() };
        canvas.rectangle(Rect { left: 0, top: 0, right: width, bottom: height }, WHITE.filled());
        canvas
    }

    pub fn polyline(&mut self, path: &[Position], style: ShapeStyle) {
        self.push_shape(Shape::Polyline(self.clamp_all(path)), style);
    }

    /// Draws a path with a dash pattern. A single position is not drawn.
    pub fn line(&mut self, path: &[Position], dash: Dash, style: ShapeStyle) {
        if path.len() < 2 {
            return;
        }
        match dash {
            Dash::Solid => self.polyline(path, style),
            Dash::Dashed { length, gap } => {
                for piece in geometry::split_into_dashes(&self.clamp_all(path), length, gap) {
                    self.push_shape(Shape::Polyline(piece), style);
                }
            }
        }
    }

    pub fn fill_polygon(&mut self, outline: &[Position], colour: RGBAColor) {
        self.push_shape(Shape::Polygon(self.clamp_all(outline)), colour.filled());
    }

    /// Draws a rectangle. Its edge is one unit wide, whatever the width in `style`.
    pub fn rectangle(&mut self, rect: Rect, style: ShapeStyle) {
        let top_left = self.clamp(Position::new(rect.left, rect.top));
        let bottom_right = self.clamp(Position::new(rect.right, rect.bottom));
        self.push_shape(Shape::Rectangle(Rect::from_corners(top_left, bottom_right)), style);
    }

    pub fn circle(&mut self, centre: Position, radius: u32, style: ShapeStyle) {
        self.push_shape(Shape::Circle { centre: self.clamp(centre), radius }, style);
    }

    pub fn text(&mut self, content: &str, position: Position, style: TextStyle) {
        let text = Text { content: content.to_owned(), position: self.clamp(position), style };
        self.elements.push(Element::Text(text));
    }

    /// Records the position of a plotted value. The order of the calls must be that of the rows in
    /// the figure's table.
    pub fn annotate_point(&mut self, position: Position) {
        self.elements.push(Element::Row(self.clamp(position)));
    }

    /// Starts the series with this index among all series of the figure.
    pub fn start_series(&mut self, index: usize) {
        self.elements.push(Element::SeriesStart(index));
    }

    pub fn end_series(&mut self) {
        self.elements.push(Element::SeriesEnd);
    }

    /// Replaces each colour by the opaque one that it appears as on white paper, or by the grey of
    /// that brightness. PDF/A-1, in which libraries take theses, forbids transparency.
    pub fn convert_for_print(&mut self, is_greyscale: bool) {
        for element in &mut self.elements {
            if let Element::Shape(_, style) = element {
                let colour = on_white(style.color);
                style.color = if is_greyscale { to_grey(colour) } else { colour }.to_rgba();
            }
        }
    }

    /// The characters of all texts.
    pub fn characters(&self) -> impl Iterator<Item = char> {
        let texts = self.elements.iter().filter_map(|element| match element {
            Element::Text(text) => Some(&text.content),
            Element::Shape(..) | Element::Row(_) => None,
            Element::SeriesStart(_) | Element::SeriesEnd => None,
        });
        texts.flat_map(|content| content.chars())
    }

    fn push_shape(&mut self, shape: Shape, style: ShapeStyle) {
        let is_transparent = style.color.alpha() == 0.0;
        if !is_transparent {
            self.elements.push(Element::Shape(shape, style));
        }
    }

    fn clamp(&self, position: Position) -> Position {
        Position::new(position.x.min(self.width).max(0), position.y.min(self.height).max(0))
    }

    fn clamp_all(&self, path: &[Position]) -> Vec<Position> {
        path.iter().map(|position| self.clamp(*position)).collect()
    }
}

impl TextStyle {
    /// A style of `size`, as [`font::text_width`] takes it, rounded down to a whole unit.
    pub fn new(size: f64, horizontal: HPos, vertical: VPos) -> Self {
        Self { size: size.trunc(), horizontal, vertical, is_rotated: false }
    }

    /// The same style for a text that runs upwards.
    pub fn rotated(self) -> Self {
        Self { is_rotated: true, ..self }
    }
}

#[expect(clippy::cast_possible_truncation, reason = "the result is from 0 to 255")]
fn on_white(RGBAColor(red, green, blue, opacity): RGBAColor) -> RGBColor {
    let blend = |channel: u8| 255 - (opacity * f64::from(255 - channel)).round() as u8;
    RGBColor(blend(red), blend(green), blend(blue))
}

fn to_grey(colour: RGBColor) -> RGBColor {
    let grey = super::style::brightness(colour);
    RGBColor(grey, grey, grey)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_printed_colour_keeps_its_brightness() {
        assert_eq!(on_white(RGBAColor(0, 115, 255, 0.2)), RGBColor(204, 227, 255));
        assert_eq!(to_grey(RGBColor(0, 114, 178)), RGBColor(86, 86, 86));
        assert_eq!(to_grey(WHITE), WHITE);
    }
}
