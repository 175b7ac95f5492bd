//! Drawing of bars side by side, and of bars made of parts.

use super::legend::{Entry, Sample};
use super::lines::{
    self, draw_bounds, draw_hint, draw_one, fill_of, hint_lanes, legend, parameter_label, theory,
    x_axis, y_axis,
};
use super::marks::{self, Fill};
use super::panels::{Shared, heights};
use super::scale::{Axis, Scale, Tick};
use super::sheet::{LANE, Panel, SheetPart};
use super::style::{Look, NOTE, colour_of, text_style, text_width};
use super::{Area, Drawn, inline_svg};
use crate::caption::{amount_text, larger_unit, number_text};
use crate::data::{FigureData, Point, Points, Series, Stack, StackedBars};
use crate::metric::Unit;
use crate::sentences::times;
use crate::stats::Estimate;
use distkv_experiment::figure_spec::AxisSpec;
use plotters::prelude::{PathElement, Text};
use plotters::style::text_anchor::{HPos, VPos};
use plotters::style::{BLACK, Color as _, FontTransform, WHITE};

/// Share of a category's width that its bars fill.
const FILLED: f64 = 0.8;

pub(super) fn part<'a>(
    data: &'a FigureData,
    points: &'a Points,
    shared: &'a Shared,
) -> (Vec<Entry>, SheetPart<'a>) {
    let y = y_axis(data, shared);
    // On a logarithmic axis the length of a bar means nothing.
    if y.scale.log {
        return lines::part(data, points, shared);
    }
    // Policies that are named on the axis keep their colours and need no legend.
    let by_place = looks_by_place(data, points);
    let entries = match by_place {
        Some(_) => theory(points, shared),
        None => legend(points, shared, Sample::Bar),
    };
    // The bars at a place are centred on it, whichever series it lacks.
    let count_at = |series: &[Series], at: &Point| {
        let all = series.iter().flat_map(|line| &line.points);
        all.filter(|other| other.x_text == at.x_text).count() as f64
    };
    let all = || points.series.iter().flat_map(|line| &line.points);
    let width = FILLED / all().map(|at| count_at(&points.series, at)).fold(1.0, f64::max);
    let unit = crate::caption::y_words(data).1;
    let factor = larger_unit(unit, shared.most).map_or(1.0, |larger| larger.0);
    let number = move |point: &Point| match point.y.value() / factor {
        whole if whole.fract() == 0.0 => whole.to_string(),
        ratio if data.adjusted.ratio => times(ratio),
        value => number_text(value),
    };
    let value = move |point: &Point| format!("{}{}", point.bound_sign(), number(point));
    // Values above narrow bars stand upright, and so need more room above the highest one.
    let places = points.categories.as_ref().map_or(1, Vec::len).max(1) as f64;
    let bar = marks::to_units(f64::from(shared.room) * width / places);
    let longest = all().map(|point| value(point).chars().count()).fold(4, usize::max);
    let longest = text_width(&"0".repeat(longest), VALUE);
    let is_upright = longest > bar;
    let lanes = if is_upright { (longest + 30) / LANE } else { 0 };
    let body = move |area: &Area<'_>, panel: &Panel<'_>| {
        draw_hint(area, panel, (data, points), lanes)?;
        for (index, line) in points.series.iter().enumerate() {
            let look = shared.look(&line.name);
            inline_svg::series(area, Some(shared.index(&line.name)))?;
            for point in &line.points {
                let before = count_at(&points.series[..index], point);
                let left = point.x + width * (before - count_at(&points.series, point) / 2.0);
                let one = panel.corner(left, panel.y.scale.floor());
                let two = panel.corner(left + width, point.y.value());
                let look =
                    by_place.as_ref().and_then(|all| all.get(place_of(point))).unwrap_or(&look);
                marks::bar(area, one, two, *look, fill_of(point, *look))?;
                mark_clipped(area, panel, (one.0, two.0), point.y.value())?;
                let middle = i32::midpoint(one.0, two.0);
                inline_svg::point(area, (middle, two.1))?;
                let cap = ((two.0 - one.0) / 3).min(28);
                marks::estimate(area, panel, (middle, cap), &point.y, BLACK)?;
                let top = panel.y_at(point.y.high.unwrap_or(point.y.value()));
                draw_value(area, (middle, top), &value(point), is_upright)?;
            }
        }
        inline_svg::series(area, None)?;
        draw_one(area, panel, data)?;
        draw_bounds(area, panel, (points, shared), FILLED / 2.0)
    };
    (
        entries,
        SheetPart::new(x_axis(data, points, shared), y, lanes + hint_lanes(data, points), body),
    )
}

/// The size of the values above bars.
const VALUE: f64 = 0.9 * NOTE;

/// Writes a text above a bar.
fn draw_value(area: &Area<'_>, (middle, top): marks::At, text: &str, is_upright: bool) -> Drawn {
    let style = text_style(VALUE, HPos::Center, VPos::Center);
    let (style, above) = if is_upright {
        (style.transform(FontTransform::Rotate270), 25 + text_width(text, VALUE) / 2)
    } else {
        (style, 50)
    };
    area.draw(&Text::new(text.to_owned(), (middle, top - above), style))
}

/// Breaks a bar at each end where the axis cuts it off.
fn mark_clipped(
    area: &Area<'_>,
    panel: &Panel<'_>,
    (left, right): (i32, i32),
    value: f64,
) -> Drawn {
    let floor = panel.y.scale.floor();
    let ends = [
        (value > floor && !panel.y.holds(value), panel.top + 90),
        (floor > 0.0, panel.bottom - 60),
    ];
    for (_, y) in ends.into_iter().filter(|end| end.0) {
        let slash = |shift: i32| [(left - 12, y + 22 + shift), (right + 12, y - 22 + shift)];
        area.draw(&PathElement::new(slash(0), WHITE.stroke_width(36)))?;
        for shift in [-20, 20] {
            area.draw(&PathElement::new(slash(shift), BLACK.stroke_width(8)))?;
        }
    }
    Ok(())
}

/// The look of each bar, if there is one series and every name on x has a look of its own.
fn looks_by_place(data: &FigureData, points: &Points) -> Option<Vec<Look>> {
    let ([series], x) = (points.series.as_slice(), &data.axes[0]) else { return None };
    let look = |(index, name): (usize, &String)| {
        let value = &x.values.iter().find(|one| one.0 == *name).filter(|_| x.key != "code")?.1;
        let colour = colour_of(&[(x.key.clone(), value.clone())])?;
        Some(Look::new(colour, 0, index % Look::KINDS, series.simulated))
    };
    points.categories.as_ref()?.iter().enumerate().map(look).collect()
}

/// The index of a bar's name, which is the bar's x.
fn place_of(point: &Point) -> usize {
    usize::try_from(marks::to_units(point.x)).unwrap_or(0)
}

/// Above this factor between the largest and the smallest bar, parts are drawn as shares of their
/// bar.
const FACTOR_MAX: f64 = 8.0;

pub(super) fn stacked<'a>(
    data: &'a FigureData,
    bars: &'a StackedBars,
    shared: &'a Shared,
) -> (Vec<Entry>, SheetPart<'a>) {
    let looks: Vec<Look> = bars.parts.iter().map(|part| shared.look(&part.name)).collect();
    // A part that is too small to be seen in any bar has no entry in the legend.
    let is_seen = |at: usize| {
        let share =
            |stack: &Stack| heights(stack).nth(at).unwrap_or(0.0) / heights(stack).sum::<f64>();
        bars.stacks.iter().any(|stack| share(stack) > 0.002)
    };
    let entry = |(at, look): (usize, &Look)| Entry {
        sample: Sample::Bar(*look),
        name: bars.parts[at].name.clone(),
    };
    let legend = looks.iter().enumerate().filter(|part| is_seen(part.0)).map(entry).collect();
    let sums = || bars.stacks.iter().map(|stack| heights(stack).sum::<f64>());
    let (least, most) = (sums().fold(f64::INFINITY, f64::min), sums().fold(0.0, f64::max));
    let is_adjusted = data.adjusted.y != AxisSpec::default();
    let as_shares = most > FACTOR_MAX * least && shared.is_alone && !is_adjusted;
    let what = data.adjusted.y.label.as_ref().unwrap_or(&bars.y_what);
    let y = match as_shares {
        true => {
            let label = format!("share of the {what}");
            Axis::of_amounts(Scale::between(0.0, 100.0), &label, Unit::Percent, 100.0)
        }
        false => {
            let scale = match data.adjusted.y.range {
                Some([from, to]) => Scale::between(from, to),
                None => Scale::linear(&shared.ys, true),
            };
            Axis::of_amounts(scale, what, bars.unit_kind(), shared.most)
        }
    };
    // The labels are rotated and stand above the bars.
    let label = move |stack: &Stack| match (as_shares, bars.bars.len()) {
        (true, 1) => amount_text(stack.total.value(), bars.unit_kind()),
        (true, _) => {
            let amount = amount_text(stack.total.value(), bars.unit_kind());
            format!("{} {amount}", bars.bars[stack.bar])
        }
        (false, 1) => String::new(),
        (false, _) => bars.bars[stack.bar].clone(),
    };
    let longest = bars.stacks.iter().map(|stack| text_width(&label(stack), NOTE)).max();
    let name = |(index, name): (usize, &String)| (index as f64, data.axes[0].tick(name));
    let ticks: Vec<Tick> = bars.categories.iter().enumerate().map(name).collect();
    let x = Axis {
        scale: Scale::names(bars.categories.len()),
        label: parameter_label(data, &bars.x_label),
        ticks,
        is_named: true,
    };
    let body = move |area: &Area<'_>, panel: &Panel<'_>| {
        for stack in &bars.stacks {
            let scale = if as_shares { 100.0 / heights(stack).sum::<f64>() } else { 1.0 };
            let width = FILLED / bars.bars.len().max(1) as f64;
            let left = stack.category as f64 - FILLED / 2.0 + width * stack.bar as f64;
            let ends = (left, left + 0.9 * width);
            draw_stack(area, panel, (stack, scale), ends, (&looks, &label(stack)))?;
        }
        Ok(())
    };
    let lanes = longest.filter(|longest| *longest > 0).map_or(0, |longest| longest / LANE + 1);
    (legend, SheetPart::new(x, y, lanes, body))
}

/// Draws one bar from `left` to `right`, its heights multiplied by `scale`, with its label above.
fn draw_stack(
    area: &Area<'_>,
    panel: &Panel<'_>,
    (stack, scale): (&Stack, f64),
    (left, right): (f64, f64),
    (looks, label): (&[Look], &str),
) -> Drawn {
    let mut from = 0.0;
    let middle = i32::midpoint(panel.x_at(left), panel.x_at(right));
    for (index, (height, look)) in heights(stack).zip(looks).enumerate() {
        let to = from + height * scale;
        inline_svg::series(area, Some(index))?;
        if stack.parts[index].is_some() {
            inline_svg::point(area, (middle, panel.y_at(f64::midpoint(from, to))))?;
        }
        if height > 0.0 {
            marks::bar(area, panel.corner(left, from), panel.corner(right, to), *look, Fill::Full)?;
        }
        from = to;
    }
    mark_clipped(area, panel, (panel.x_at(left), panel.x_at(right)), from)?;
    let mut top = panel.y_at(from);
    inline_svg::series(area, None)?;
    inline_svg::point(area, (middle, top))?;
    // The interval is that of the sum, so a bar of shares has none.
    if let (Some(low), Some(high), true) =
        (stack.total.low, stack.total.high, scale.to_bits() == 1.0_f64.to_bits())
    {
        let [low, high] = [low, high].map(|end| from + end - stack.total.value());
        let cap = ((panel.x_at(right) - panel.x_at(left)) / 3).min(28);
        let sum = Estimate { low: Some(low), high: Some(high), ..stack.total };
        marks::estimate(area, panel, (middle, cap), &sum, BLACK)?;
        top = top.min(panel.y_at(high));
    }
    if label.is_empty() { Ok(()) } else { draw_value(area, (middle, top), label, true) }
}
