//! Which of two systems is faster, over bandwidth and value size: markers for the measured points,
//! shading for the fitted model, and its break-even curve.

use super::{LegendItem, PlotKind};
use crate::figures::Panel;
use crate::figures::break_even::{BreakEven, BreakEvenPanel, Slice};
use crate::figures::wording::BreakEvenLegend;
use crate::names::size_text;
use crate::render::plot::canvas::{Canvas, Dash, Position};
use crate::render::plot::context::PanelContext;
use crate::render::plot::marks;
use crate::render::plot::sheet::{
    Axis, Content, Frame, LegendEntry, Sample, Scale, ScaleStart, Subplot,
};
use crate::render::plot::style::{BLUE, GREY, Marker, PALETTE, Pattern, SeriesStyle, VERMILION};
use crate::statistics::latency_model::{Conditions, Outcome};
use distkv_experiment::figure::{AxisSpec, ScaleKind};
use distkv_experiment::text;
use plotters::style::{BLACK, Color as _, RGBAColor};

/// A curve that is known at only one bandwidth is drawn as a dash of twice this length.
const DASH_REACH: i32 = 110;

impl PlotKind for BreakEven {
    fn legend_items<'a>(&'a self, _panel: &'a Panel) -> Vec<LegendItem<'a>> {
        Vec::new()
    }

    fn shared_x_values(&self, _panel: &Panel) -> Vec<f64> {
        self.rates()
    }

    fn y_values(&self, _panel: &Panel) -> Vec<f64> {
        self.sizes()
    }

    fn subplot<'a>(&'a self, context: &'a PanelContext<'a>) -> Subplot<'a> {
        let y_label = context.y_label(&context.panel.surface_y_axis().label);
        let mut y = Axis::numeric(log_scale(&context.y_values), y_label);
        for tick in &mut y.ticks {
            tick.label = size_text(tick.value, &[]);
        }
        Subplot {
            title: None,
            x: Axis::numeric(log_scale(&context.shared_x_values), context.parameter_label()),
            y,
            legend: legend(context),
            header_rows: 0,
            content: Box::new(Map(self)),
        }
    }
}

struct Map<'a>(&'a BreakEven);

impl Content for Map<'_> {
    fn draw_background(&self, canvas: &mut Canvas, frame: &Frame<'_>) {
        self.draw_shading(canvas, frame);
    }

    fn draw(&self, canvas: &mut Canvas, frame: &Frame<'_>) {
        let position = |point: &Conditions| frame.position(point.rate_mbit, point.value_bytes);
        for piece in self.0.curve.iter().chain(&self.0.measured_curve()) {
            let mut path: Vec<Position> = piece.iter().map(position).collect();
            if let [point] = path[..] {
                path = vec![point.offset(-DASH_REACH, 0), point.offset(DASH_REACH, 0)];
            }
            canvas.polyline(&path, BLACK.stroke_width(16));
        }
        for point in &self.0.points {
            let centre = position(&point.sample.conditions);
            canvas.annotate_point(centre);
            marks::draw_small_marker(canvas, centre, marker(point.outcome));
        }
    }
}

impl Map<'_> {
    fn draw_shading(&self, canvas: &mut Canvas, frame: &Frame<'_>) {
        let Some(mut band) = self.outlines(frame, |slice| Some(slice.measured)).pop() else {
            return;
        };
        let start = band[0];
        for (outcome, outlines) in [
            (Outcome::SubjectFaster, self.outlines(frame, |slice| slice.subject_faster)),
            (Outcome::BaselineFaster, self.outlines(frame, |slice| slice.baseline_faster)),
        ] {
            for outline in outlines {
                canvas.fill_polygon(&outline, shade(outcome));
                // An outline in the opposite direction cuts a hole into the band.
                band.extend([start, outline[0]]);
                band.extend(outline.iter().rev());
            }
        }
        canvas.fill_polygon(&band, shade(Outcome::Indistinguishable));
    }

    /// The outline of each run of slices that have `sizes`.
    fn outlines(
        &self,
        frame: &Frame<'_>,
        sizes: fn(&Slice) -> Option<[f64; 2]>,
    ) -> Vec<Vec<Position>> {
        let mut outlines = Vec::new();
        for run in self.0.slices.split(|slice| sizes(slice).is_none()) {
            let edge = |end: usize| {
                let corner =
                    move |slice: &Slice| Some(frame.position(slice.rate_mbit, sizes(slice)?[end]));
                run.iter().filter_map(corner)
            };
            if run.len() > 1 {
                outlines.push(edge(0).chain(edge(1).rev()).collect());
            }
        }
        outlines
    }
}

/// The legend of the whole figure, which has only the outcomes that some panel shows.
fn legend(context: &PanelContext<'_>) -> Vec<LegendEntry> {
    let panels = BreakEvenPanel::all(context.figure);
    let plots = || panels.iter().map(|panel| panel.plot);
    let texts = BreakEvenLegend::new(context.figure);
    let entry =
        |sample, text: &str| LegendEntry { sample, label: context.figure.style.shown(text) };
    let mut legend = Vec::new();
    for outcome in Outcome::ALL {
        if plots().any(|plot| plot.count(outcome) > 0) {
            legend.push(entry(Sample::Marker(marker(outcome)), &texts.measured(outcome)));
        }
    }
    for outcome in Outcome::ALL {
        if plots().flat_map(|plot| &plot.slices).any(|slice| slice.has(outcome)) {
            legend.push(entry(Sample::Area(shade(outcome)), &texts.modelled(outcome)));
        }
    }
    if plots().any(|plot| !plot.curve.is_empty() || plot.has_measured_curve()) {
        legend.push(entry(Sample::Contour, &text!("drawn-break-even")));
    }
    legend
}

fn log_scale(values: &[f64]) -> Scale {
    let spec = AxisSpec { scale: Some(ScaleKind::Log), ..AxisSpec::default() };
    Scale::new(values, ScaleStart::LeastValue, &spec)
}

const fn marker(outcome: Outcome) -> SeriesStyle {
    let (colour, marker) = match outcome {
        Outcome::SubjectFaster => (VERMILION, Marker::TriangleUp),
        Outcome::BaselineFaster => (BLUE, Marker::Square),
        Outcome::Indistinguishable => (GREY, Marker::Star),
    };
    SeriesStyle {
        colour: PALETTE[colour],
        dash: Dash::Solid,
        marker,
        pattern: Pattern::Plain,
        is_simulated: false,
        is_published: false,
        open_half: None,
    }
}

/// The three shades differ in brightness, so that they can be told apart in grey.
fn shade(outcome: Outcome) -> RGBAColor {
    let opacity = match outcome {
        Outcome::SubjectFaster => 0.27,
        Outcome::BaselineFaster => 0.42,
        Outcome::Indistinguishable => 0.09,
    };
    marker(outcome).colour.mix(opacity)
}
