//! The sheet of a figure: title, legend, panels with ticks and labels, footnote. Everything is
//! measured before it is drawn, so that nothing is clipped or overlaps.

use super::legend::{self, Entry};
use super::marks::{At, clipped, to_units};
use super::scale::{Axis, Tick};
use super::style::{
    FAMILY, GRID, NOTE, PLOTTERS_FAMILY, TEXT, TITLE, text_style, text_width, wrapped,
};
use super::{Area, Drawn};
use distkv_experiment::figure_spec::Width;
use plotters::drawing::IntoDrawingArea as _;
use plotters::prelude::{PathElement, SVGBackend, Text};
use plotters::style::text_anchor::{HPos, VPos};
use plotters::style::{BLACK, Color as _, FontTransform, WHITE};

/// Margin of the sheet.
const EDGE: i32 = 45;
const PANEL_MIN: i32 = 400;
const TITLE_LINE: i32 = 140;
const NOTE_LINE: i32 = 100;
const TEXT_LINE: i32 = 125;
const SMALLEST: f64 = 0.65 * TEXT;
/// Height of a row of labels above the panel.
pub(super) const LANE: i32 = 105;
/// Space for the label of y, left of the numbers.
const Y_LABEL: i32 = EDGE + TEXT_LINE + 30;

type Body<'a> = Box<dyn Fn(&Area<'_>, &Panel<'_>) -> Drawn + 'a>;

/// One panel with its axes.
pub(super) struct SheetPart<'a> {
    /// Title above the panel; empty if the figure has a single panel.
    pub name: String,
    pub x: Axis,
    pub y: Axis,
    /// Rows of labels above the panel.
    pub lanes: i32,
    body: Body<'a>,
}

/// The whole figure, ready to be drawn.
pub(super) struct Sheet<'a> {
    /// Empty if a caption beside the figure contains the title.
    pub title: String,
    pub legend: Vec<Entry>,
    /// The panels in rows, from left to right.
    pub parts: Vec<SheetPart<'a>>,
    /// Footnote; empty in the same case as the title.
    pub note: String,
    pub format: Format,
}

/// The rectangle that the axes span.
pub(super) struct Panel<'a> {
    pub left: i32,
    pub right: i32,
    pub top: i32,
    pub bottom: i32,
    pub x: &'a Axis,
    pub y: &'a Axis,
}

/// Sizes that depend on where a figure is shown, in units of the sheet.
#[derive(Clone, Copy)]
pub(super) struct Format {
    width: i32,
    /// True if the user has asked for this width, at which text keeps its size.
    is_width_given: bool,
    /// The height of the whole sheet, if that is given.
    height: Option<i32>,
    panel_height: i32,
    /// Largest number of panels side by side.
    columns: usize,
    inches_per_unit: f64,
}

/// A panel with its place on the sheet.
struct Placed<'a> {
    part: &'a SheetPart<'a>,
    panel: Panel<'a>,
    labels: XLabels,
}

/// Layout of the labels on the x axis, so that no two touch.
struct XLabels {
    size: f64,
    /// Labels alternate between so many rows. In the smallest size, each is broken into lines instead.
    rows: i32,
    kept: Vec<(i32, String)>,
}

impl<'a> SheetPart<'a> {
    pub fn new(
        x: Axis,
        y: Axis,
        lanes: i32,
        body: impl Fn(&Area<'_>, &Panel<'_>) -> Drawn + 'a,
    ) -> Self {
        Self { name: String::new(), x, y, lanes, body: Box::new(body) }
    }
}

impl Panel<'_> {
    pub fn x_at(&self, x: f64) -> i32 {
        self.left + to_units(self.x.scale.share(x) * f64::from(self.right - self.left))
    }

    /// The vertical place of `y`, or the edge of the panel if `y` is beyond the axis.
    pub fn y_at(&self, y: f64) -> i32 {
        self.at(0.0, y).1.clamp(self.top, self.bottom)
    }

    /// The place of a value, which is outside the panel if `y` is beyond its axis: lines are drawn
    /// to this place and clipped.
    pub fn at(&self, x: f64, y: f64) -> At {
        let height = f64::from(self.bottom - self.top);
        (self.x_at(x), self.bottom - to_units(self.y.scale.share(y) * height))
    }

    /// A corner of a bar or field, which ends at the edge of the panel.
    pub fn corner(&self, x: f64, y: f64) -> At {
        (self.x_at(x), self.y_at(y))
    }

    /// The place itself, or the nearest one inside the panel.
    pub fn nearest(&self, (x, y): At) -> At {
        (x.clamp(self.left, self.right), y.clamp(self.top, self.bottom))
    }

    pub fn holds(&self, x: f64, y: f64) -> bool {
        self.x.holds(x) && self.y.holds(y)
    }

    /// Draws the pieces of a path that lie inside the panel.
    pub fn line(&self, path: &[At], draw: impl Fn(&[At]) -> Drawn) -> Drawn {
        let pieces = clipped(path, (self.left, self.top), (self.right, self.bottom));
        pieces.iter().try_for_each(|piece| draw(piece))
    }
}

impl Format {
    /// The format for this place, with the sizes in centimetres that are given. Text keeps its size.
    pub fn of(width: Width, size_cm: [Option<f64>; 2]) -> Self {
        let (width, panel_height, columns, inches_per_unit) = match width {
            Width::Column => (3330, 1500, 2, 0.001),
            Width::Text => (7000, 1700, 4, 0.001),
            // Ten inches wide, with text of 17 points.
            Width::Slide => (4400, 1700, 2, 10.0 / 4400.0),
        };
        let [given, height] = size_cm.map(|cm| Some(to_units(cm? / 2.54 / inches_per_unit)));
        let columns = given.map_or(columns, |width| usize::try_from(width / 1600).unwrap_or(1));
        Self {
            width: given.unwrap_or(width),
            is_width_given: given.is_some(),
            height,
            panel_height,
            columns,
            inches_per_unit,
        }
    }

    /// The approximate width of a panel if there are `panels` of them.
    pub fn room(&self, panels: usize) -> i32 {
        self.cells(panels).1 - 580
    }

    /// The number of columns, and the width of each, for this number of panels.
    fn cells(&self, panels: usize) -> (usize, i32) {
        let columns = self.columns.min(panels).max(1);
        (columns, (self.width - Y_LABEL) / count(columns))
    }
}

impl Sheet<'_> {
    /// The sheet as SVG with text, every part drawn inside its panel.
    pub fn draw(&self) -> Result<String, String> {
        let label = self.parts.first().map_or(0, |part| text_width(&part.x.label, TEXT) + Y_LABEL);
        let least = self.legend.iter().map(Entry::width).fold(label, i32::max) + 2 * EDGE;
        if self.format.is_width_given && least > self.format.width {
            let least = (f64::from(least) * self.format.inches_per_unit * 2.54).ceil();
            return Err(format!("its legend or label does not fit; give --width {least}"));
        }
        // Panels side by side are lower, so that each is about as wide as high.
        let is_low = self.format.cells(self.parts.len()).0 > 1;
        self.draw_with(self.format.panel_height * if is_low { 4 } else { 5 } / 5)
    }

    fn draw_with(&self, panel_height: i32) -> Result<String, String> {
        let format = Format { panel_height, ..self.format };
        let title = wrapped(&self.title, TITLE, format.width - 2 * EDGE);
        let note = wrapped(&self.note, NOTE, format.width - 2 * EDGE);
        let legend = legend::arranged(&self.legend, format.width - 2 * EDGE);
        let legend_top = EDGE + TITLE_LINE * count(title.len());
        let placed = self.placed(&format, legend_top + legend::ROW * count(legend.len()));
        let (Some(first), Some(last)) = (placed.first(), placed.last()) else {
            return Err("the figure has no panel".to_owned());
        };
        let rows = placed.iter().map(|one| one.labels.rows).max().unwrap_or(1);
        let under = last.panel.bottom + under(rows);
        let note_top = under + if first.part.x.label.is_empty() { 0 } else { TEXT_LINE + 35 };
        let height = note_top + NOTE_LINE * count(note.len()) + 15;
        let rows = count(placed.len().div_ceil(format.cells(placed.len()).0));
        let fitting = panel_height + format.height.map_or(0, |given| (given - height) / rows);
        if fitting < PANEL_MIN {
            let least = f64::from(height + rows * (PANEL_MIN - panel_height))
                * format.inches_per_unit
                * 2.54;
            return Err(format!(
                "its texts leave no room for the plot; give --height {}",
                least.ceil()
            ));
        } else if fitting != panel_height {
            return self.draw_with(fitting);
        }
        let height = format.height.unwrap_or(height);
        let mut svg = String::new();
        {
            let size = (format.width.unsigned_abs(), height.unsigned_abs());
            let area = SVGBackend::with_string(&mut svg, size).into_drawing_area();
            let right = placed.iter().map(|one| one.panel.right).max().unwrap_or(format.width);
            let draw_all = || -> Drawn {
                area.fill(&WHITE)?;
                draw_lines(&area, &title, TITLE, (format.width / 2, EDGE), TITLE_LINE)?;
                legend::draw(&area, &legend, legend_top, format.width)?;
                for one in &placed {
                    one.draw(&area)?;
                }
                let style = text_style(TEXT, HPos::Center, VPos::Top);
                let at = (i32::midpoint(first.panel.left, right), under);
                area.draw(&Text::new(first.part.x.label.clone(), at, style))?;
                draw_y_label(&area, &first.part.y.label, (first.panel.top, last.panel.bottom))?;
                draw_lines(&area, &note, NOTE, (format.width / 2, note_top), NOTE_LINE)?;
                area.present()
            };
            draw_all().map_err(|error| error.to_string())?;
        }
        Ok(in_inches(&svg, (format.width, height), format.inches_per_unit))
    }

    /// Places all panels from `top` down.
    fn placed(&self, format: &Format, top: i32) -> Vec<Placed<'_>> {
        let (columns, cell) = format.cells(self.parts.len());
        let width = |tick: &Tick| text_width(&tick.1, TEXT);
        let y_labels = self.parts.iter().flat_map(|part| part.y.ticks.iter().map(width)).max();
        let height = format.panel_height;
        let (mut placed, mut top) = (Vec::new(), top);
        for row in self.parts.chunks(columns) {
            let lanes = row.iter().map(|part| part.lanes).max().unwrap_or(0);
            let named = if row.iter().any(|part| !part.name.is_empty()) { TEXT_LINE } else { 0 };
            let panel_top = top + named + LANE * lanes + 45;
            let mut rows = 1;
            for (index, part) in row.iter().enumerate() {
                let from = Y_LABEL + cell * count(index);
                let until = if index + 1 == columns { format.width } else { from + cell };
                let last = part.x.ticks.last().map_or(0, |tick| text_width(&tick.1, TEXT) / 2);
                let beyond = if part.x.is_named { 0 } else { (last - 60).max(30) };
                let panel = Panel {
                    left: from + y_labels.unwrap_or(0) + 40,
                    right: until - EDGE - beyond,
                    top: panel_top,
                    bottom: panel_top + height,
                    x: &part.x,
                    y: &part.y,
                };
                let from = if index == 0 { 0 } else { from };
                let labels = XLabels::of(&panel, (from, until - 5));
                rows = rows.max(labels.rows);
                placed.push(Placed { part, panel, labels });
            }
            top = panel_top + height + under(rows);
        }
        placed
    }
}

/// Height of the labels of the x axis below a panel.
fn under(rows: i32) -> i32 {
    50 + TEXT_LINE * rows + 15
}

/// Draws the label of y beside the panels, in smaller text if it is longer than they are high.
fn draw_y_label(area: &Area<'_>, label: &str, (top, bottom): (i32, i32)) -> Drawn {
    let longest = f64::from(bottom - top + 250);
    let shrunk = (longest / f64::from(text_width(label, TEXT).max(1))).min(1.0);
    let style = text_style(TEXT * shrunk, HPos::Center, VPos::Top);
    let style = style.transform(FontTransform::Rotate270);
    area.draw(&Text::new(label.to_owned(), (EDGE - 10, i32::midpoint(top, bottom)), style))
}

impl Placed<'_> {
    fn draw(&self, area: &Area<'_>) -> Drawn {
        let panel = &self.panel;
        self.draw_grid(area)?;
        (self.part.body)(area, panel)?;
        self.draw_frame(area)?;
        let fit = f64::from(panel.right - panel.left + 2 * EDGE)
            / f64::from(text_width(&self.part.name, TEXT).max(1));
        let style = text_style(TEXT * fit.min(1.0), HPos::Center, VPos::Bottom);
        let middle = i32::midpoint(panel.left, panel.right);
        let at = (middle, panel.top - LANE * self.part.lanes - 30);
        area.draw(&Text::new(self.part.name.clone(), at, style))
    }

    fn draw_grid(&self, area: &Area<'_>) -> Drawn {
        let Panel { left, right, y: axis, .. } = self.panel;
        if axis.is_named {
            return Ok(());
        }
        for (value, _) in &axis.ticks {
            let y = self.panel.y_at(*value);
            area.draw(&PathElement::new([(left, y), (right, y)], GRID.stroke_width(5)))?;
        }
        Ok(())
    }

    fn draw_frame(&self, area: &Area<'_>) -> Drawn {
        let (panel, labels) = (&self.panel, &self.labels);
        let (left, bottom) = (panel.left, panel.bottom);
        for value in panel.y.scale.minor_ticks() {
            let y = panel.y_at(value);
            area.draw(&PathElement::new([(left, y), (left - 14, y)], BLACK.stroke_width(4)))?;
        }
        for (value, text) in &panel.y.ticks {
            let y = panel.y_at(*value);
            area.draw(&PathElement::new([(left, y), (left - 25, y)], BLACK.stroke_width(6)))?;
            let style = text_style(TEXT, HPos::Right, VPos::Center);
            area.draw(&Text::new(text.clone(), (left - 40, y), style))?;
        }
        for (index, (x, text)) in labels.kept.iter().enumerate() {
            let path = [(*x, bottom), (*x, bottom + 25)];
            area.draw(&PathElement::new(path, BLACK.stroke_width(6)))?;
            let row = if labels.size > SMALLEST { count(index) % labels.rows } else { 0 };
            let lines = Vec::from_iter(text.lines().map(str::to_owned));
            draw_lines(area, &lines, labels.size, (*x, bottom + 50 + TEXT_LINE * row), NOTE_LINE)?;
        }
        let frame = [(left, panel.top), (left, bottom), (panel.right, bottom)];
        area.draw(&PathElement::new(frame, BLACK.stroke_width(8)))
    }
}

impl XLabels {
    /// The first layout that fits within `ends`: one row, smaller text, and for names also two
    /// rows. If numbers do not fit, some are left out.
    fn of(panel: &Panel<'_>, ends: (i32, i32)) -> Self {
        let all: Vec<(i32, String)> =
            panel.x.ticks.iter().map(|tick| (panel.x_at(tick.0), tick.1.clone())).collect();
        for (size, rows) in [(TEXT, 1), (0.85 * TEXT, 1), (0.75 * TEXT, 1), (0.75 * TEXT, 2)] {
            let is_name_or_full = panel.x.is_named || size >= 0.85 * TEXT;
            if is_name_or_full && fits(&all, (size, rows), ends) {
                return Self { size, rows, kept: all };
            }
        }
        if panel.x.is_named {
            let room = (panel.right - panel.left) / count(all.len().max(1)) - 30;
            let kept = Vec::from_iter(all.into_iter().map(|(x, text)| (x, broken(&text, room))));
            let rows = kept.iter().map(|label| count(label.1.lines().count())).max().unwrap_or(1);
            return Self { size: SMALLEST, rows, kept };
        }
        let mut kept: Vec<(i32, String)> = Vec::new();
        for tick in all {
            kept.push(tick);
            if !fits(&kept, (TEXT, 1), ends) {
                kept.pop();
            }
        }
        Self { size: TEXT, rows: 1, kept }
    }
}

/// A name in lines of at most `width`, broken behind its parts, or within those that are too long.
fn broken(name: &str, width: i32) -> String {
    let fits = |text: &str| text_width(text, SMALLEST) <= width;
    let parts = name.split_inclusive([' ', '_', '-', '/']);
    let parts = parts.flat_map(|part| {
        let is_long = !fits(part);
        part.split_inclusive(move |_| is_long)
    });
    parts.fold(String::new(), |text, part| {
        let is_free = text.lines().last().is_none_or(|line| fits(&format!("{line}{part}")));
        text + if is_free { "" } else { "\n" } + part
    })
}

/// True if no label touches the next one in its row, and all labels lie between `from` and `until`.
fn fits(labels: &[(i32, String)], (size, rows): (f64, i32), (from, until): (i32, i32)) -> bool {
    let rows = usize::try_from(rows).unwrap_or(1);
    (0..rows).all(|row| {
        let mut free_from = from;
        labels.iter().skip(row).step_by(rows).all(|(x, text)| {
            let half = text_width(text, size) / 2;
            let is_free = x - half >= free_from && x + half <= until;
            free_from = x + half + 35;
            is_free
        })
    })
}

fn draw_lines(
    area: &Area<'_>,
    lines: &[String],
    size: f64,
    (middle, from): At,
    step: i32,
) -> Drawn {
    for (index, line) in lines.iter().enumerate() {
        let style = text_style(size, HPos::Center, VPos::Top);
        let at = (middle, from + step * count(index));
        area.draw(&Text::new(line.clone(), at, style))?;
    }
    Ok(())
}

fn in_inches(svg: &str, (width, height): (i32, i32), inches_per_unit: f64) -> String {
    let inches = |units: i32| format!("{:.3}in", f64::from(units) * inches_per_unit);
    let sized = |svg: &str, name: &str, units: i32| {
        svg.replacen(&format!("{name}=\"{units}\""), &format!("{name}=\"{}\"", inches(units)), 1)
    };
    let svg = sized(&sized(svg, "width", width), "height", height);
    let family = |name: &str| format!("font-family=\"{name}\"");
    svg.replace(&family(PLOTTERS_FAMILY), &family(FAMILY))
}

fn count(length: usize) -> i32 {
    i32::try_from(length).unwrap_or(i32::MAX / 1000)
}
