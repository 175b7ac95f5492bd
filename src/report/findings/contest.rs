//! The numbers of any figure as a contest: rivals that are measured at each of some places.
//!
//! A rival is a system, such as a policy with its code. All other parameters that vary are conditions,
//! whether they stand on an axis, over a panel or in the legend.

use crate::data::words::{place_text, system_name};
use crate::data::{FigureData, Plot, Point, Points, SeriesKey, Surface, Timeline, UPPER_BOUND};
use crate::figure_spec::PERCENTILE;
use crate::peak::{LOWER_BOUND, OVER_LOWER_BOUND};
use crate::published::is_published;
use crate::stats::Estimate;
use distkv_experiment::{Parameter, Parameters};
use serde_json::Value;

/// The numbers of a figure, or of one of its panels if each has a metric of its own.
#[derive(Debug)]
pub(crate) struct Contest<'a> {
    pub data: &'a FigureData,
    /// The name of that panel.
    pub panel: Option<&'a str>,
    pub quantity: Quantity,
    pub rivals: Vec<Rival>,
    pub places: Vec<Place>,
    pub entries: Vec<Entry>,
    /// True if the places lie along one numeric axis.
    pub is_ordered: bool,
    /// True if each entry that has a baseline has a ratio.
    pub is_paired: bool,
}

/// What the values of a contest are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Quantity {
    /// The figure's metric. Of a time line, that is its mean between two events.
    Metric,
    /// The ratio of that metric to the baseline's.
    Ratio,
    /// The median of a distribution.
    Median,
    /// The highest offered load up to which all was served.
    ServedLoad,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Rival {
    /// Its name for readers.
    pub name: String,
    pub parameters: Vec<(String, Value)>,
    pub is_simulated: bool,
}

/// The conditions that vary, that on the x axis first.
pub(crate) type Place = Vec<Condition>;

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Condition {
    pub key: String,
    pub value: Value,
    /// The value as an axis shows it.
    pub text: String,
}

/// The key of the condition that is a stretch of a time line. Its value is its number.
pub(crate) const STRETCH: &str = "stretch";

/// One rival at one place, both by their indices.
#[derive(Clone, Debug)]
pub(crate) struct Entry {
    pub rival: usize,
    pub place: usize,
    /// The name of its series, if that tells conditions of the place too.
    pub series: Option<String>,
    pub value: Estimate,
    /// The ratio to its baseline, from paired trials.
    pub ratio: Option<Estimate>,
    /// The reasons for which it is no plain measurement.
    pub flaws: Vec<&'static str>,
    /// True if its value is only a lower bound, and if that of its baseline is.
    pub is_lower_bound: bool,
    pub has_bounded_baseline: bool,
}

impl<'a> Contest<'a> {
    /// The contests of a figure: one, or one for each panel that has its own metric.
    pub fn all(figure: &'a FigureData) -> Vec<Self> {
        let Plot::Facets(facets) = &figure.plot else {
            return vec![Self::of(figure, [(figure, None)])];
        };
        if figure.has_several_metrics() {
            return facets
                .iter()
                .map(|one| Self {
                    panel: Some(&one.name),
                    ..Self::of(&one.data, [(&one.data, None)])
                })
                .collect();
        }
        let key = figure.adjusted.facet.clone().unwrap_or_default();
        let panels = facets.iter().map(|one| {
            let text = place_text(&key, &one.value);
            (&one.data, Some(Condition { key: key.clone(), value: one.value.clone(), text }))
        });
        vec![Self::of(figure, panels)]
    }

    fn of(
        data: &'a FigureData,
        panels: impl IntoIterator<Item = (&'a FigureData, Option<Condition>)>,
    ) -> Self {
        let mut contest = Self {
            data,
            panel: None,
            quantity: if data.adjusted.ratio { Quantity::Ratio } else { Quantity::Metric },
            rivals: Vec::new(),
            places: Vec::new(),
            entries: Vec::new(),
            is_ordered: false,
            is_paired: false,
        };
        for (panel, condition) in panels {
            Reader { contest: &mut contest, panel, condition }.read();
        }
        contest.drop_common_conditions();
        contest
    }

    /// Removes the conditions that all places share, which are part of the set-up.
    fn drop_common_conditions(&mut self) {
        let mut common = self.places.first().cloned().unwrap_or_default();
        common.retain(|condition| self.places.iter().all(|place| place.contains(condition)));
        for place in &mut self.places {
            place.retain(|condition| !common.contains(condition));
        }
    }

    /// True if a greater value is better; None if neither side is.
    pub fn is_more_better(&self) -> Option<bool> {
        if self.quantity == Quantity::ServedLoad {
            return Some(true);
        }
        self.data.metric.more_is_better()
    }

    /// True if paired trials have given ratios to the baseline.
    pub fn has_ratios(&self) -> bool {
        self.entries.iter().any(|entry| entry.ratio.is_some())
    }

    pub fn entry(&self, rival: usize, place: usize) -> Option<&Entry> {
        self.entries.iter().find(|entry| (entry.rival, entry.place) == (rival, place))
    }

    /// The rival that an experiment file calls `name`: as the legend does, or by its parameters.
    pub fn rival_named(&self, name: &str) -> Option<usize> {
        let written = |rival: &Rival| {
            let parameters = rival.parameters.clone();
            SeriesKey { name: String::new(), simulated: false, parameters }.written()
        };
        self.rivals.iter().position(|rival| rival.name == name || written(rival) == name)
    }

    /// The rival that is the baseline, if one alone is.
    pub fn baseline(&self) -> Option<usize> {
        let name = self.data.baseline.as_deref()?;
        let is_it = |rival: &Rival| {
            rival.name == name
                || rival.parameters.iter().any(|(_, value)| place_text("policy", value) == name)
        };
        let mut all = (0..self.rivals.len()).filter(|index| is_it(&self.rivals[*index]));
        all.next().filter(|_| all.next().is_none())
    }

    /// True if the place has these values, as far as they vary at all.
    pub fn is_at(&self, place: usize, wanted: &[(String, Value)]) -> bool {
        wanted.iter().all(|(key, wanted)| {
            let own = self.places[place].iter().find(|condition| condition.key == *key);
            let common = || self.data.common_value(key);
            let value = own.map(|condition| &condition.value).or_else(common);
            value.is_some_and(|value| crate::data::is_wanted(value, wanted))
        })
    }
}

/// Adds the numbers of one panel to a contest.
struct Reader<'c, 'a> {
    contest: &'c mut Contest<'a>,
    panel: &'a FigureData,
    /// What tells the panel from others.
    condition: Option<Condition>,
}

impl Reader<'_, '_> {
    fn read(&mut self) {
        let panel = self.panel;
        match &panel.plot {
            Plot::Points(points) if is_under_rising_load(panel, points) => self.read_loads(points),
            Plot::Points(points) => self.read_points(points),
            Plot::Surface(surface) => self.read_surface(surface),
            Plot::Timeline(all) => self.read_timelines(all),
            Plot::Stacked(bars) => {
                for stack in &bars.stacks {
                    let x = self.on_axis(0, stack.category);
                    self.add(&bars.bars[stack.bar], Vec::from_iter(x), stack.total);
                }
            }
            Plot::Distributions(all) => {
                self.contest.quantity = Quantity::Median;
                for one in all {
                    self.add(&one.name, Vec::new(), one.median);
                }
            }
            Plot::Facets(_) => {}
        }
    }

    fn read_points(&mut self, points: &Points) {
        let panel = self.panel;
        self.contest.is_ordered = points.categories.is_none() && points.x_key != PERCENTILE;
        self.contest.is_paired = true;
        let axis = &panel.axes[0].values;
        let has_rivals_on_x = names_rivals(panel, points);
        let all =
            points.series.iter().flat_map(|line| line.points.iter().map(move |at| (line, at)));
        let mut all = Vec::from_iter(all);
        all.sort_by(|one, other| one.1.x.total_cmp(&other.1.x));
        for (line, point) in all {
            let index = axis.iter().position(|(text, _)| *text == point.x_text);
            let Some(x) = index.and_then(|index| self.on_axis(0, index)) else { continue };
            if x.key == PERCENTILE && !PERCENTILES.iter().any(|told| x.value == *told) {
                continue;
            }
            let is_here =
                |one: &&crate::data::Ratio| one.series == line.name && one.x_text == point.x_text;
            let ratio = panel.ratios.iter().find(is_here).map(|one| one.ratio);
            let entry = if has_rivals_on_x {
                self.add_as(&line.name, Some(x), Vec::new(), point.y)
            } else {
                self.add(&line.name, vec![x], point.y)
            };
            if let Some(entry) = entry {
                (entry.ratio, entry.flaws) = (ratio, point.flaws());
                entry.is_lower_bound = point.notes.contains(&LOWER_BOUND);
                entry.has_bounded_baseline =
                    [OVER_LOWER_BOUND, UPPER_BOUND].iter().any(|note| point.notes.contains(note));
            }
        }
    }

    fn read_loads(&mut self, points: &Points) {
        self.contest.quantity = Quantity::ServedLoad;
        for line in &points.series {
            let last = line.points.iter().take_while(|point| point.is_served()).last();
            self.add(&line.name, Vec::new(), exactly(last.map_or(0.0, |point: &Point| point.x)));
        }
    }

    fn read_surface(&mut self, surface: &Surface) {
        self.contest.quantity = Quantity::Ratio;
        for cell in &surface.cells {
            let place = self.on_axis(0, cell.x).into_iter().chain(self.on_axis(1, cell.y));
            if let Some(entry) = self.add(&surface.series, place.collect(), cell.ratio) {
                entry.ratio = Some(cell.ratio);
            }
        }
    }

    fn read_timelines(&mut self, all: &[Timeline]) {
        let events = crate::caption::events(all);
        for line in all {
            for stretch in 0..=events.len() {
                let event = stretch.checked_sub(1).map(|index| &events[index]);
                let from = event.map_or(0.0, |event| event.0);
                let until = events.get(stretch).map_or(f64::INFINITY, |event| event.0);
                let within = line.points.iter().filter(|point| {
                    (from..until).contains(&f64::midpoint(point.from_seconds, point.to_seconds))
                });
                let values = Vec::from_iter(within.map(|point| point.y.value()));
                if values.is_empty() {
                    continue;
                }
                let text = event.map(|event| event.1.clone()).unwrap_or_default();
                let place = Condition { key: STRETCH.to_owned(), value: stretch.into(), text };
                let mean = values.iter().sum::<f64>() / values.len() as f64;
                self.add(&line.name, vec![place], exactly(mean));
            }
        }
    }

    fn on_axis(&self, axis: usize, index: usize) -> Option<Condition> {
        let axis = self.panel.axes.get(axis)?;
        let (text, value) = axis.values.get(index)?.clone();
        Some(Condition { key: axis.key.clone(), value, text })
    }

    fn add(&mut self, series: &str, place: Place, value: Estimate) -> Option<&mut Entry> {
        self.add_as(series, None, place, value)
    }

    /// Adds a number of `series`, unless others have measured it. `x` is part of the rival.
    fn add_as(
        &mut self,
        series: &str,
        x: Option<Condition>,
        mut place: Place,
        value: Estimate,
    ) -> Option<&mut Entry> {
        let key = self.panel.key(series).filter(|_| !is_published(self.panel, series))?;
        // Without a system in the legend, names such as those of two transports are the rivals.
        let has_system = key.parameters.iter().any(|(name, _)| is_of_system(name));
        let (mut parameters, conditions): (Vec<_>, Vec<_>) = (key.parameters.iter().cloned())
            .partition(|(name, value)| is_of_system(name) || !has_system && !value.is_number());
        let series = (!conditions.is_empty() && x.is_none()).then(|| key.plain_name().to_owned());
        let is_whole = conditions.is_empty() && x.is_none();
        parameters.extend(x.map(|x| (x.key, x.value)));
        let name = system_name(self.panel, key, (!is_whole).then_some(&parameters));
        place.extend(conditions.into_iter().map(|(key, value)| {
            let text = place_text(&key, &value);
            Condition { key, value, text }
        }));
        place.extend(self.condition.clone());
        let rival = Rival { name, parameters, is_simulated: key.simulated };
        let Contest { rivals, places, entries, .. } = &mut *self.contest;
        let (rival, place) = (index_of(rivals, rival), index_of(places, place));
        entries.push(Entry {
            rival,
            place,
            series,
            value,
            ratio: None,
            flaws: Vec::new(),
            is_lower_bound: false,
            has_bounded_baseline: false,
        });
        entries.last_mut()
    }
}

/// The index of `one` in `all`, to which it is added if it is new.
pub(crate) fn index_of<T: PartialEq>(all: &mut Vec<T>, one: T) -> usize {
    all.iter().position(|known| *known == one).unwrap_or_else(|| {
        all.push(one);
        all.len() - 1
    })
}

/// True if the x axis itself names the rivals, as one of codes or of libraries does.
fn names_rivals(panel: &FigureData, points: &Points) -> bool {
    let mut places = Vec::from_iter(points.series.iter().flat_map(|line| &line.points));
    let count = places.len();
    places.sort_by(|one, other| one.x.total_cmp(&other.x));
    places.dedup_by_key(|point| &point.x_text);
    // In a figure of ratios, a baseline on that axis has no point.
    let has_one_each =
        places.len() == count && (!panel.adjusted.ratio || count < panel.axes[0].values.len());
    Parameters::is_compared(&points.x_key)
        && points.categories.is_some()
        && (points.x_key == "code" || has_one_each)
}

fn is_under_rising_load(panel: &FigureData, points: &Points) -> bool {
    let is_numeric = points.x_key == "offered_ops_per_s" && points.categories.is_none();
    let is_overrun = points.series.iter().flat_map(|line| &line.points).any(|at| !at.is_served());
    let is_known =
        points.series.iter().all(|line| line.points.first().is_some_and(Point::is_served));
    is_numeric
        && is_overrun
        && is_known
        && !panel.adjusted.ratio
        && panel.metric.latency().is_some()
}

fn is_of_system(parameter: &str) -> bool {
    Parameters::is_compared(parameter)
        || ["k", "m", "copies", "label", "store", "front", "target"].contains(&parameter)
        || Parameter::named(parameter).is_own
}

/// A number without an interval.
pub(crate) const fn exactly(median: f64) -> Estimate {
    Estimate { median, low: None, high: None, trials: 1 }
}

/// The percentiles that count, of the many that are drawn.
const PERCENTILES: [f64; 4] = [50.0, 90.0, 99.0, 99.9];
