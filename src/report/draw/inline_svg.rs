//! A drawing as part of `report.html`: small, with text as text and in the colours of the page.
//!
//! The drawing code marks each plotted value and each series with a circle of radius 0, which is
//! invisible in every format. This module turns these marks into attributes for the page's script.

use super::style::text_width;
use super::{Area, Drawn};
use plotters::prelude::{Circle, RGBColor};
use plotters::style::Color as _;
use std::fmt::Write as _;

const POINT: &str = "#010000";
const NO_SERIES: &str = "#020000";
/// Start of the colour that marks a series; the index of the series follows.
const SERIES: &str = "#0300";

/// Marks the place of a plotted value. The order of the marks is that of the rows in the figure's
/// table.
pub(super) fn point(area: &Area<'_>, at: (i32, i32)) -> Drawn {
    area.draw(&Circle::new(at, 0, RGBColor(1, 0, 0).filled()))
}

/// Marks the start of the series with this index, or with None the end of a series.
pub(super) fn series(area: &Area<'_>, index: Option<usize>) -> Drawn {
    let colour = match index.and_then(|index| u8::try_from(index).ok()) {
        Some(index) => RGBColor(3, 0, index),
        None => RGBColor(2, 0, 0),
    };
    area.draw(&Circle::new((0, 0), 0, colour.filled()))
}

/// Colours that the page replaces, because they differ on a dark page or are too light for a white
/// one.
const INKS: [(&str, &str); 7] = [
    ("#000000", "var(--ink)"),
    ("#FFFFFF", "var(--paper)"),
    ("#D7D7D7", "var(--line)"),
    ("#5A5A5A", "var(--grey)"),
    ("#6E6E6E", "var(--grey)"),
    ("#56B4E9", "var(--sky)"),
    ("#E69F00", "var(--amber)"),
];

/// Converts the sheet's SVG for the page. `data-at` holds `x,y,series` of every plotted value, and
/// the groups of a series have its index as `data-s`.
pub(super) fn inline(svg: &str) -> String {
    let mut drawing = InlineSvg::default();
    let mut lines = svg.lines();
    let size = lines.next().map_or("", |head| attribute(head, "viewBox"));
    while let Some(line) = lines.next() {
        match line.split([' ', '>']).next().unwrap_or_default() {
            "<circle" if attribute(line, "r") == "0" => drawing.note(line),
            "<polyline" => drawing.path(line),
            "<text" => drawing.text(line, lines.next().unwrap_or_default()),
            "<polygon" => {
                let path = relative(attribute(line, "points"), &mut (0, 0), 'M');
                drawing.shape(line, &format!("path d=\"{path}z\""));
            }
            "<circle" => drawing.shape(line, &kept(line, "circle", &["cx", "cy", "r"])),
            "<rect" => drawing.shape(line, &kept(line, "rect", &["x", "y", "width", "height"])),
            _ => {}
        }
    }
    drawing.end_path();
    let InlineSvg { body, at, .. } = drawing;
    format!("<svg viewBox=\"{size}\" fill=\"none\" data-at=\"{}\">{body}</svg>", at.trim_end())
}

#[derive(Default)]
struct InlineSvg {
    body: String,
    at: String,
    series: Option<u8>,
    /// Style and end point of the path that is open.
    open: Option<(String, (i32, i32))>,
}

impl InlineSvg {
    fn note(&mut self, line: &str) {
        let colour = attribute(line, "fill");
        if colour == POINT {
            let (x, y) = (attribute(line, "cx"), attribute(line, "cy"));
            let series = self.series.map(|index| index.to_string()).unwrap_or_default();
            let _ = write!(self.at, "{x},{y},{series} ");
            return;
        }
        self.end_path();
        if self.series.take().is_some() {
            self.body.push_str("</g>");
        }
        if colour != NO_SERIES {
            let index = colour.strip_prefix(SERIES);
            self.series = index.and_then(|index| u8::from_str_radix(index, 16).ok());
            if let Some(index) = self.series {
                let _ = write!(self.body, "<g data-s=\"{index}\">");
            }
        }
    }

    /// Joins lines of one style into one path, because a dashed line consists of hundreds of lines.
    fn path(&mut self, line: &str) {
        let (ink, width) = (ink(line, "stroke"), attribute(line, "stroke-width"));
        let style = format!("{ink} stroke-width=\"{width}\"");
        let points = attribute(line, "points");
        if let Some((_, end)) = self.open.as_mut().filter(|open| open.0 == style) {
            self.body.push_str(&relative(points, end, 'm'));
            return;
        }
        self.end_path();
        let mut end = (0, 0);
        let path = relative(points, &mut end, 'M');
        let _ = write!(self.body, "<path{style} d=\"{path}");
        self.open = Some((style, end));
    }

    fn end_path(&mut self) {
        if self.open.take().is_some() {
            self.body.push_str("\"/>");
        }
    }

    fn shape(&mut self, line: &str, shape: &str) {
        self.end_path();
        let (fill, stroke) = (ink(line, "fill"), ink(line, "stroke"));
        let width = attribute(line, "stroke-width");
        let _ = match width.is_empty() || stroke.is_empty() {
            true => write!(self.body, "<{shape}{fill}{stroke}/>"),
            false => write!(self.body, "<{shape}{fill}{stroke} stroke-width=\"{width}\"/>"),
        };
    }

    /// Adds a text with its measured width, which it keeps in any font of the reader.
    fn text(&mut self, line: &str, text: &str) {
        self.end_path();
        if text.is_empty() {
            return;
        }
        let size = attribute(line, "font-size").parse::<f64>().unwrap_or(0.0);
        let width = text_width(&plain(text), size * 1.24);
        let head = kept(line, "text", &["x", "y", "dy", "text-anchor", "transform"]);
        let head = head.replace(" text-anchor=\"start\"", "");
        let _ = write!(
            self.body,
            "<{head} font-size=\"{size:.0}\" textLength=\"{width}\" \
             lengthAdjust=\"spacingAndGlyphs\">{text}</text>"
        );
    }
}

/// The attribute `fill` or `stroke` with its opacity; empty if the element has none.
fn ink(line: &str, name: &str) -> String {
    let colour = attribute(line, name);
    if colour.is_empty() || colour == "none" {
        return String::new();
    }
    let known = INKS.iter().find(|known| known.0 == colour);
    let colour = known.map_or(colour, |known| known.1);
    match attribute(line, "opacity") {
        "" | "1" => format!(" {name}=\"{colour}\""),
        part => format!(" {name}=\"{colour}\" opacity=\"{part}\""),
    }
}

/// The element's name with those of `attributes` that the element has.
fn kept(line: &str, name: &str, attributes: &[&str]) -> String {
    let mut text = name.to_owned();
    for key in attributes {
        let value = attribute(line, key);
        if !value.is_empty() {
            let _ = write!(text, " {key}=\"{value}\"");
        }
    }
    text
}

fn attribute<'a>(line: &'a str, name: &str) -> &'a str {
    let start = format!(" {name}=\"");
    let value = line.split_once(start.as_str()).map_or("", |split| split.1);
    value.split('"').next().unwrap_or_default()
}

/// Converts `x,y x,y ...` to relative steps from `end`, and moves `end` to the last point. `start`
/// is the path command of the first step.
fn relative(points: &str, end: &mut (i32, i32), start: char) -> String {
    let mut path = String::new();
    for (index, point) in points.split_whitespace().enumerate() {
        let (x, y) = point.split_once(',').unwrap_or((point, "0"));
        let to = (x.parse().unwrap_or(0), y.parse().unwrap_or(0));
        let (dx, dy) = (to.0 - end.0, to.1 - end.1);
        *end = to;
        match index {
            0 => path.push(start),
            1 => path.push('l'),
            _ if dx >= 0 => path.push(' '),
            _ => {}
        }
        let between = if dy < 0 { "" } else { " " };
        let _ = write!(path, "{dx}{between}{dy}");
    }
    path
}

fn plain(text: &str) -> String {
    let text = text.replace("&lt;", "<").replace("&gt;", ">").replace("&quot;", "\"");
    text.replace("&apos;", "'").replace("&amp;", "&")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_of_one_style_are_one_path_and_series_are_groups() {
        super::super::style::load_font().unwrap();
        let line = |points: &str, colour: &str| {
            format!(
                "<polyline fill=\"none\" opacity=\"1\" stroke=\"{colour}\" stroke-width=\"9\" \
                 points=\"{points} \"/>\n"
            )
        };
        let note = |at: &str, colour: &str| {
            let (x, y) = at.split_once(',').unwrap();
            format!("<circle cx=\"{x}\" cy=\"{y}\" r=\"0\" opacity=\"1\" fill=\"{colour}\"/>\n")
        };
        let svg = [
            "<svg width=\"3.330in\" height=\"2in\" viewBox=\"0 0 3330 2000\">\n".to_owned(),
            note("0,0", "#030001"),
            line("10,20 15,10", "#000000"),
            note("15,10", "#010000"),
            line("20,10 18,12 30,40", "#000000"),
            note("0,0", "#020000"),
            line("1,2 3,4", "#0072B2"),
            "<text x=\"5\" y=\"6\" dy=\"0.5ex\" text-anchor=\"middle\" font-family=\"sans-serif\" \
             font-size=\"104\" opacity=\"1\" fill=\"#000000\">\na &lt; b\n</text>\n</svg>\n"
                .to_owned(),
        ];
        let text = inline(&svg.concat());
        for wanted in [
            "<svg viewBox=\"0 0 3330 2000\" fill=\"none\" data-at=\"15,10,1\">",
            "<g data-s=\"1\"><path stroke=\"var(--ink)\" stroke-width=\"9\" \
             d=\"M10 20l5-10m5 0l-2 2 12 28\"/></g><path stroke=\"#0072B2\"",
            ">a &lt; b</text></svg>",
        ] {
            assert!(text.contains(wanted), "no {wanted}: {text}");
        }
    }
}
