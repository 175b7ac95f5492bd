//! What a panel takes from the rest of its figure: the styles and indices of its series, and the
//! values that decide the range and the unit of its axes.

use super::sheet::{Axis, LegendEntry, Sample, Scale, ScaleStart};
use super::style::SeriesStyle;
use super::system::System;
use super::{Theme, kinds};
use crate::figures::{Figure, Line, Panel, Row};
use distkv_experiment::figure::PERCENTILE;
use distkv_experiment::quantity::Unit;
use distkv_experiment::{Parameter, text};

pub(super) struct PanelContext<'a> {
    pub figure: &'a Figure,
    pub panel: &'a Panel,
    /// The rows of the panel by series.
    pub lines: Vec<Line<'a>>,
    theme: &'a Theme,
    /// One for each line of the plot, or for each part of its bars, in the plot's order.
    pub series: Vec<StyledSeries<'a>>,
    /// For each bound of the plot, its index among those of the figure, which selects its dashes.
    pub bound_indices: Vec<usize>,
    /// The values that the x axis must include, so that panels can be compared.
    pub shared_x_values: Vec<f64>,
    /// The values that the y axis must include.
    pub y_values: Vec<f64>,
    /// The greatest y of all panels, which decides their common unit.
    pub max_y: f64,
    /// The approximate width of the panel, in units of the canvas.
    pub estimated_width: i32,
}

/// A series as the figure draws it. Series of several panels that share an entry of the legend are
/// one series of the figure.
#[derive(Clone, Copy)]
pub(super) struct StyledSeries<'a> {
    /// Its index in the figure's legend, by which the page refers to it.
    pub index: usize,
    pub label: &'a str,
    pub style: SeriesStyle,
}

impl<'a> PanelContext<'a> {
    pub fn for_all_panels(figure: &'a Figure, theme: &'a Theme, estimated_width: i32) -> Vec<Self> {
        let panels = || figure.panels.iter();
        let shared_x_values: Vec<f64> =
            panels().flat_map(|panel| kinds::for_panel(panel).shared_x_values(panel)).collect();
        let all_y_values: Vec<f64> = panels().flat_map(y_values).collect();
        // The titles of panels with several metrics state the units, which must then stay as they
        // are.
        let max_y = if figure.has_metrics_in_titles() {
            0.0
        } else {
            all_y_values.iter().copied().fold(0.0, f64::max)
        };

        let mut figure_bounds = Vec::new();
        let context = |panel: &'a Panel| Self {
            figure,
            panel,
            lines: panel.lines(),
            theme,
            series: styled_series(figure, panel, theme),
            bound_indices: merge_bounds(&mut figure_bounds, panel),
            shared_x_values: shared_x_values.clone(),
            y_values: if figure.style.own_y { y_values(panel) } else { all_y_values.clone() },
            max_y,
            estimated_width,
        };
        panels().map(context).collect()
    }

    pub fn is_only_panel(&self) -> bool {
        self.figure.panels.len() == 1
    }

    /// The text of an `entry` of the catalogue, or what the figure's block replaces it with.
    pub fn fixed_text(&self, entry: &str) -> String {
        self.figure.style.shown(&text!(entry))
    }

    /// The style of a point of the line with this index.
    pub fn point_style(&self, line_index: usize, point: &Row) -> SeriesStyle {
        let style = self.series[line_index].style;
        self.style_on_x(self.panel, point, style).unwrap_or(style)
    }

    /// True if the x axis names a system for every point, and not just its code.
    pub fn has_systems_on_x(&self) -> bool {
        let has_own_style =
            |point| self.style_on_x(self.panel, point, self.series[0].style).is_some();
        self.panel.x_axis.key != "code" && self.panel.rows.iter().all(has_own_style)
    }

    /// The distinct styles that the points of `series` have in all panels.
    pub fn styles_along_x(&self, series: &StyledSeries<'_>) -> Vec<SeriesStyle> {
        let mut styles = Vec::new();
        for panel in &self.figure.panels {
            for point in
                panel.rows.iter().filter(|row| panel.series[row.series].legend == series.label)
            {
                let style = self.style_on_x(panel, point, series.style).unwrap_or(series.style);
                if !styles.contains(&style) {
                    styles.push(style);
                }
            }
        }
        styles
    }

    /// The style of the system at `point`, if the x axis decides which system that is.
    fn style_on_x(
        &self,
        panel: &Panel,
        point: &Row,
        of_series: SeriesStyle,
    ) -> Option<SeriesStyle> {
        let series = &panel.series[point.series];
        let key = panel.x_axis.key.as_str();
        let value = &panel.x_value(point).value;
        if key == "label" && series.parameters.is_empty() {
            let style = self.theme.style_of_label(self.figure, panel, value)?;
            return Some(SeriesStyle::new(style, series.is_simulated()));
        }
        // Along an axis of systems, only the styles of the series can tell routes apart.
        let is_of_system = |own: &str| System::KEYS.contains(&own);
        let has_condition = series.parameters.iter().any(|(own, _)| !is_of_system(own));
        if !is_of_system(key) || has_condition && panel.lines().len() > 1 {
            return None;
        }
        let mut parameters = series.parameters.clone();
        parameters.push(key, value.clone());
        let system = System::in_panel(&parameters, panel);
        if panel.lines().len() > 1 && series.parameters.contains("code") {
            return None;
        }
        match system.style() {
            Some(style) => Some(SeriesStyle::new(style, series.is_simulated())),
            None => Some(SeriesStyle { colour: self.theme.colour_of_store(&system)?, ..of_series }),
        }
    }

    /// The y axis of the panel's metric, or of its ratio to the baseline.
    pub fn metric_axis(&self) -> Axis {
        let quantity = self.panel.y_quantity();
        let scale = Scale::new(&self.y_values, ScaleStart::Zero, &self.panel.style.y);
        let mut axis = Axis::with_unit(scale, &quantity.name, quantity.unit, self.max_y);
        // As on the x axis, a given label with brackets states its own unit.
        if let Some(given) = self.panel.style.y.label.as_ref().filter(|given| given.contains('(')) {
            axis.label.clone_from(given);
        }
        if quantity.unit == Unit::Count && self.y_values.iter().all(|count| count.fract() == 0.0) {
            axis.keep_whole_ticks();
        }
        axis
    }

    /// The x axis with these `positions` of the panel's parameter as categories.
    pub fn category_axis(&self, positions: impl Iterator<Item = usize>) -> Axis {
        let names = positions.map(|position| self.panel.x_tick(position));
        Axis::categorical(names, self.parameter_label())
    }

    /// The label of an x axis that shows the panel's parameter.
    pub fn parameter_label(&self) -> String {
        let axis = &self.panel.x_axis;
        let unit = if axis.key == PERCENTILE {
            Some(Unit::Percent.symbol())
        } else {
            Parameter::named(&axis.key).unit_text()
        };
        self.x_label(&axis.label, unit)
    }

    /// The label of x that the figure's block gives, with `unit` unless it has brackets of its own.
    /// Otherwise `default`.
    pub fn x_label(&self, default: &str, unit: Option<String>) -> String {
        match (&self.panel.style.x.label, unit) {
            (Some(given), Some(unit)) if !given.contains('(') => {
                text!("label-with-unit", label = given, unit = unit)
            }
            (Some(given), _) => given.clone(),
            (None, _) => default.to_owned(),
        }
    }

    /// The label of y that the figure's block gives, or else `default`.
    pub fn y_label(&self, default: &str) -> String {
        self.panel.style.y.label.as_deref().unwrap_or(default).to_owned()
    }
}

impl StyledSeries<'_> {
    pub fn legend_entry(&self, sample: fn(SeriesStyle) -> Sample) -> LegendEntry {
        LegendEntry { sample: sample(self.style), label: self.label.to_owned() }
    }
}

fn y_values(panel: &Panel) -> Vec<f64> {
    kinds::for_panel(panel).y_values(panel)
}

fn styled_series<'a>(figure: &'a Figure, panel: &'a Panel, theme: &Theme) -> Vec<StyledSeries<'a>> {
    let mut panel_series = Vec::new();
    for item in kinds::for_panel(panel).legend_items(panel) {
        // The page refers to a series by its own name, even if it shares an entry of the legend.
        let index = figure.legend().iter().position(|name| *name == item.label()).unwrap_or(0);
        let (item, _) = item.most_general(figure, panel);
        let style = theme.style(figure, item);
        panel_series.push(StyledSeries { index, label: item.label(), style });
    }
    panel_series
}

/// Adds the new bounds of `panel` to `figure_bounds`, and returns the indices of all its bounds.
fn merge_bounds<'a>(figure_bounds: &mut Vec<&'a str>, panel: &'a Panel) -> Vec<usize> {
    let Some(points) = panel.points() else { return Vec::new() };
    for bound in points.bounds.iter().filter(|bound| bound.series.is_none()) {
        if !figure_bounds.contains(&bound.name.as_str()) {
            figure_bounds.push(&bound.name);
        }
    }
    let index = |name: &str| figure_bounds.iter().position(|known| *known == name).unwrap_or(0);
    points.bounds.iter().map(|bound| index(&bound.name)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::figures::samples::figures_of;
    use distkv_experiment::Experiment;
    use distkv_experiment::sample::sample;

    #[test]
    fn a_system_has_one_name_and_style_in_all_panels() {
        let text = "id = 'X'\nrepeats = 1\nfixed.policy = 'hybrid'\n\
            cases = [{ code = '2+1', clients = 1 }, { code = '3+2', clients = 1 }, \
            { code = '3+2', clients = 8 }]\n\
            [[figures]]\nid = 'x'\ntitle = 'x'\nkind = 'bars'\nx = 'code'\ny = 'throughput'\n\
            series = ['policy']\nfacet = 'clients'";
        let experiments = [Experiment::parse("x.toml", text).unwrap()];
        let trials = experiments[0].trials(1).unwrap().into_iter();
        let results: Vec<_> = trials.map(|trial| sample("X", 0, trial.config, 900)).collect();
        let figures = figures_of(&experiments, &results);
        let theme = Theme::new(&figures, &experiments);
        let contexts = PanelContext::for_all_panels(&figures[0], &theme, 3000);
        let [first, second] = [0, 1].map(|panel| contexts[panel].series[0]);
        assert_eq!((first.label, first.style), (second.label, second.style));
    }
}
