//! Points as bars side by side, each with its value above it.

use super::{PointPlot, point_fill};
use crate::figures::{Line, Point};
use crate::format::{LargerUnit, factor_text, number_text};
use crate::render::plot::canvas::font::text_width;
use crate::render::plot::canvas::{Canvas, Position, Rect, to_units};
use crate::render::plot::kinds::bar_marks::{self, GROUP_WIDTH, LABEL_SIZE};
use crate::render::plot::marks;
use crate::render::plot::sheet::{Axis, Content, Frame, HEADER_ROW_HEIGHT, Sample, Subplot};
use crate::render::plot::style::{FORM_COUNT, SeriesStyle, StyleIndex, fixed_colour};

pub(super) fn subplot(plot: PointPlot<'_>, y: Axis) -> Subplot<'_> {
    let bars = Bars::new(plot);
    // Policies that are named on the axis keep their colours and need no legend.
    let mut legend = match bars.category_styles {
        Some(_) => Vec::new(),
        None => plot.series_legend(Sample::Bar),
    };
    legend.extend(plot.bounds_legend());
    Subplot {
        title: None,
        x: plot.x_axis(),
        y,
        legend,
        header_rows: bars.label_rows + plot.hint_rows(),
        content: Box::new(bars),
    }
}

struct Bars<'a> {
    plot: PointPlot<'a>,
    /// The width of a bar as a share of a category's width.
    bar_width: f64,
    /// The style of each category, if the bars do not have that of their series.
    category_styles: Option<Vec<SeriesStyle>>,
    are_labels_rotated: bool,
    /// The rows above the frame that the label of the highest bar may need.
    label_rows: i32,
}

impl<'a> Bars<'a> {
    fn new(plot: PointPlot<'a>) -> Self {
        let points = plot.points;
        let group_sizes = points.all().map(|point| bar_count_at(&points.lines, point.position));
        let bar_width = GROUP_WIDTH / group_sizes.fold(1.0, f64::max);

        // Labels above narrow bars are rotated, and so need more room above the highest one.
        let category_count = points.categories().map_or(1, <[usize]>::len).max(1) as f64;
        let bar_units =
            to_units(f64::from(plot.context.estimated_width) * bar_width / category_count);
        let lengths = points.all().map(|point| value_label(plot, point).chars().count());
        let label_width = text_width(&"0".repeat(lengths.fold(4, usize::max)), LABEL_SIZE);
        let are_labels_rotated = label_width > bar_units;
        let label_rows =
            if are_labels_rotated { (label_width + 30) / HEADER_ROW_HEIGHT } else { 0 };

        let category_styles = category_styles(plot);
        Self { plot, bar_width, category_styles, are_labels_rotated, label_rows }
    }

    fn draw_bar(&self, canvas: &mut Canvas, frame: &Frame<'_>, line_index: usize, point: &Point) {
        // The bars of a category are centred on it, whichever series it lacks.
        let lines = &self.plot.points.lines;
        let bars_before = bar_count_at(&lines[..line_index], point.position);
        let left =
            point.x + self.bar_width * (bars_before - bar_count_at(lines, point.position) / 2.0);
        let foot = frame.corner(left, frame.y.scale.floor());
        let head = frame.corner(left + self.bar_width, point.y.value());
        let columns = foot.x..head.x;
        let centre_x = i32::midpoint(foot.x, head.x);

        let style = self.style(line_index, point);
        marks::draw_bar(canvas, Rect::from_corners(foot, head), style, point_fill(point, style));
        bar_marks::draw_breaks(canvas, frame, &columns, point.y.value());
        canvas.annotate_point(Position::new(centre_x, head.y));
        bar_marks::draw_error_bar(canvas, frame, &columns, &point.y);

        let top = Position::new(centre_x, frame.y_at(point.y.high.unwrap_or(point.y.value())));
        let label = value_label(self.plot, point);
        if self.are_labels_rotated {
            bar_marks::draw_rotated_label(canvas, top, &label);
        } else {
            bar_marks::draw_label(canvas, top, &label);
        }
    }

    fn style(&self, line_index: usize, point: &Point) -> SeriesStyle {
        // The x of a bar is the index of its category.
        let category = usize::try_from(to_units(point.x)).unwrap_or(0);
        let category_style = self.category_styles.as_ref().and_then(|styles| styles.get(category));
        *category_style.unwrap_or(&self.plot.context.series[line_index].style)
    }
}

impl Content for Bars<'_> {
    fn draw(&self, canvas: &mut Canvas, frame: &Frame<'_>) {
        self.plot.draw_hint(canvas, frame, self.label_rows);
        for (line_index, line) in self.plot.points.lines.iter().enumerate() {
            canvas.start_series(self.plot.context.series[line_index].index);
            for point in &line.points {
                self.draw_bar(canvas, frame, line_index, point);
            }
        }
        canvas.end_series();
        self.plot.draw_baseline(canvas, frame);
        self.plot.draw_bounds(canvas, frame, GROUP_WIDTH / 2.0);
    }
}

fn bar_count_at(lines: &[Line], position: usize) -> f64 {
    let points = lines.iter().flat_map(|line| &line.points);
    points.filter(|point| point.position == position).count() as f64
}

/// The value of a bar, in the unit of the y axis.
fn value_label(plot: PointPlot<'_>, point: &Point) -> String {
    let panel = plot.context.panel;
    let larger_unit = LargerUnit::for_amount(panel.y_quantity().unit, plot.context.max_y);
    let value = point.y.value() / larger_unit.map_or(1.0, |unit| unit.factor);
    let number = if value.fract() == 0.0 {
        value.to_string()
    } else if panel.style.ratio {
        factor_text(value)
    } else {
        number_text(value)
    };
    format!("{}{number}", point.bounded().sign())
}

/// The style of each category, if there is one series and every category has a fixed colour.
fn category_styles(plot: PointPlot<'_>) -> Option<Vec<SeriesStyle>> {
    let panel = plot.context.panel;
    let [line] = plot.points.lines.as_slice() else { return None };
    let axis = &panel.x_axis;
    if axis.key == "code" {
        return None;
    }
    let mut styles = Vec::new();
    for (index, position) in plot.points.categories()?.iter().enumerate() {
        let parameter = (axis.key.as_str(), axis.values[*position].value.clone());
        let colour = fixed_colour(&std::iter::once(parameter).collect())?;
        let style = StyleIndex { colour, shade: 0, form: index % FORM_COUNT };
        styles.push(SeriesStyle::new(style, panel.series[line.series].is_simulated()));
    }
    Some(styles)
}
