//! Adjustments that a figure's block in the experiment file makes to its data: a panel for each
//! value of a parameter, and the ratio to the baseline as y.

use super::grid::{Mixed, Row, axis, same};
use super::points::{Point, Points};
use super::words::{panel_text, shown_value};
use super::{FigureData, Origin, Plot, Ratio};
use distkv_experiment::figure_spec::FigureSpec;
use distkv_experiment::spec::Experiment;
use serde_json::Value;

/// One of several panels.
#[derive(Clone, Debug)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub struct Facet {
    pub value: Value,
    pub name: String,
    pub data: FigureData,
}

impl FigureData {
    /// The data that `spec` plots from `rows`; None if no result has any.
    ///
    /// # Errors
    /// Two results have the same point and repeat, but other parameters.
    pub fn of(
        experiment: &Experiment,
        spec: &FigureSpec,
        rows: &[Row<'_>],
    ) -> Result<Option<Self>, Mixed> {
        let Some(key) = &spec.adjusted.facet else {
            let data = Self::whole(experiment, spec, rows)?;
            let data = if spec.adjusted.ratio { data.and_then(Self::over_baseline) } else { data };
            return Ok(data.map(Self::named));
        };
        let selected: Vec<&Row<'_>> =
            rows.iter().filter(|row| row.is_selected(experiment, spec)).collect();
        let mut of_one = spec.clone();
        of_one.adjusted.facet = None;
        let mut facets = Vec::new();
        let values = axis(experiment, key, &selected);
        for value in values.clone() {
            let is_here = |row: &&&Row<'_>| same(row.parameter(key), &value);
            let rows: Vec<Row<'_>> =
                selected.iter().filter(is_here).map(|row| (*row).clone()).collect();
            if let Some(data) = Self::of(experiment, &of_one, &rows)? {
                facets.push(Facet {
                    name: panel_text(key, &shown_value(key, &value, &values)),
                    value,
                    data,
                });
            }
        }
        Ok(Self::of_facets(spec, facets))
    }

    pub(crate) fn of_facets(spec: &FigureSpec, facets: Vec<Facet>) -> Option<Self> {
        let mut whole = facets.first()?.data.clone();
        for Facet { name, data, .. } in &facets[1..] {
            whole.origin = whole.origin.with(&data.origin);
            if whole.baseline != data.baseline {
                whole.baseline = Some("the baseline of each panel".to_owned());
            }
            whole.invalid_count += data.invalid_count;
            whole.absent.extend(data.absent.iter().map(|absent| format!("{absent}, {name}")));
            let is_new = |key: &&super::SeriesKey| whole.keys.iter().all(|k| k.name != key.name);
            let keys: Vec<super::SeriesKey> = data.keys.iter().filter(is_new).cloned().collect();
            whole.keys.extend(keys);
            let mut set_up = whole.axes.split_off(whole.drawn_axes());
            set_up.retain(|own| data.axes.iter().any(|other| other.values == own.values));
            whole.axes.extend(set_up);
        }
        let ratios_of = |facet: &Facet| -> Vec<Ratio> {
            let at = |ratio: &Ratio| format!("{}, {}", ratio.x_text, facet.name);
            let all = facet.data.ratios.iter();
            all.map(|ratio| Ratio { x_text: at(ratio), ..ratio.clone() }).collect()
        };
        whole.ratios = facets.iter().flat_map(ratios_of).collect();
        whole.adjusted = spec.adjusted.clone();
        whole.plot = Plot::Facets(facets);
        Some(whole)
    }

    /// Applies the given names to theoretical lines and parts of bars.
    fn named(mut self) -> Self {
        match &mut self.plot {
            Plot::Points(points) => {
                for bound in &mut points.bounds {
                    bound.name = self.adjusted.shown(&bound.name);
                }
            }
            Plot::Stacked(bars) => {
                for part in &mut bars.parts {
                    part.name = self.adjusted.shown(&part.name);
                }
            }
            Plot::Timeline(_) | Plot::Distributions(_) | Plot::Surface(_) | Plot::Facets(_) => {}
        }
        self
    }

    /// Replaces y by the ratio to the baseline; None if no point has a ratio.
    fn over_baseline(mut self) -> Option<Self> {
        let ratios = &self.ratios;
        let Plot::Points(points) = &mut self.plot else { return Some(self) };
        for line in &mut points.series {
            let as_ratio = |point: &Point| {
                let is_it = |r: &&Ratio| r.series == line.name && r.x_text == point.x_text;
                Some(Point { y: ratios.iter().find(is_it)?.ratio, ..point.clone() })
            };
            line.points = line.points.iter().filter_map(as_ratio).collect();
        }
        points.series.retain(|line| !line.points.is_empty());
        remove_empty_places(points);
        let pairs = || points.series.iter().flat_map(|line| &line.points).map(|p| p.y.trials);
        self.origin.trials_min = pairs().min()?;
        self.origin.trials_max = pairs().max()?;
        Some(self)
    }
}

/// Removes the names on x that have no point, as those of baselines have no ratio.
fn remove_empty_places(Points { categories, series, bounds, .. }: &mut Points) {
    let Some(names) = categories else { return };
    let is_used =
        |name: &String| series.iter().flat_map(|line| &line.points).any(|at| at.x_text == *name);
    let used = names.iter().enumerate().filter(|(_, name)| is_used(name));
    let (places, kept): (Vec<f64>, _) = used.map(|(at, name)| (at as f64, name.clone())).unzip();
    *names = kept;
    let moved = |x: f64| places.iter().position(|old| (old - x).abs() < 0.5).map(|new| new as f64);
    for point in series.iter_mut().flat_map(|line| &mut line.points) {
        point.x = moved(point.x).unwrap_or(point.x);
    }
    for bound in bounds {
        bound.points = bound.points.iter().filter_map(|(x, y)| Some((moved(*x)?, *y))).collect();
    }
}

impl Origin {
    /// The common origin of two panels.
    fn with(&self, other: &Self) -> Self {
        let mut both = self.clone();
        both.trials_min = self.trials_min.min(other.trials_min);
        both.trials_max = self.trials_max.max(other.trials_max);
        both.shared_machine |= other.shared_machine;
        both.simulated |= other.simulated;
        both.builds = self.builds.max(other.builds);
        both.machines.extend(&other.machines);
        both.durability.extend(other.durability.iter().cloned());
        for (remark, count) in &other.remarks {
            *both.remarks.entry(remark).or_default() += count;
        }
        both
    }
}
