//! Whether two things agree, such as our link emulator and links that the kernel limits, or the
//! speedups of erasure coding in several stores.

use crate::figures::{Axis, Figure, Line, Panel, Series};
use crate::trials::ParameterList;
use distkv_core::types::Code;
use distkv_experiment::DISTKV;

/// How near to 1 the ratios of one panel are.
#[derive(Debug)]
pub struct PanelAgreement<'a> {
    pub panel: &'a Panel,
    /// The number of ratios.
    pub count: usize,
    /// The number of those that are within the tolerance.
    pub agreeing_count: usize,
    pub least: f64,
    pub greatest: f64,
}

/// The values of one store with replication and with erasure coding, in one panel.
#[derive(Debug)]
pub struct StoreValues<'a> {
    pub panel: &'a Panel,
    pub series: &'a Series,
    pub replicated: Option<f64>,
    pub coded: Option<f64>,
    /// The value with fewer replicas, which are spread over the same nodes.
    pub spread: Option<f64>,
    /// The speedup of erasure coding over those fewer replicas. For a store without erasure coding,
    /// it is that of our code in the same panel.
    pub speedup_over_spread: Option<f64>,
    /// The speedup of our store in the same panel; None if this is our store.
    our_speedup: Option<f64>,
}

/// The speedups of erasure coding in another store and in ours, under the same conditions.
#[derive(Debug)]
pub struct StoreDifference<'a> {
    pub store: &'a Series,
    pub theirs: f64,
    pub ours: f64,
}

/// The positions on an x axis of codes.
struct CodePositions {
    replicated: usize,
    coded: usize,
    spread: Option<usize>,
}

impl StoreValues<'_> {
    /// The speedup of erasure coding over full replication.
    pub fn speedup(&self) -> Option<f64> {
        Some(self.coded? / self.replicated?)
    }

    fn is_ours(&self) -> bool {
        let ours: ParameterList = [("store", DISTKV.into())].into_iter().collect();
        self.series.parameters == ours
    }
}

impl StoreDifference<'_> {
    /// The share by which their speedup differs from ours.
    pub fn share(&self) -> f64 {
        (self.theirs / self.ours - 1.0).abs()
    }
}

impl CodePositions {
    /// None unless `axis` has replication and exactly one erasure code.
    fn new(axis: &Axis) -> Option<Self> {
        let (replicated, coded): (Vec<usize>, Vec<usize>) =
            (0..axis.values.len()).partition(|position| {
                let code = axis.values[*position].value.as_str().map(str::parse::<Code>);
                matches!(code, Some(Ok(code)) if code.k() == 1)
            });
        // The axis has the fewest replicas first.
        let (&replicated, fewer) = replicated.split_last()?;
        let [coded] = coded[..] else { return None };
        Some(Self { replicated, coded, spread: fewer.first().copied() })
    }
}

/// True if `figure` asks whether erasure coding has the same speedup in several stores.
pub fn compares_stores(figure: &Figure) -> bool {
    figure.tolerance.is_some() && !store_values(figure).is_empty()
}

/// Counts the ratios within `tolerance` of 1 in each panel; empty unless it is a figure of ratios
/// that is split into panels.
pub fn panel_agreements(figure: &Figure, tolerance: f64) -> Vec<PanelAgreement<'_>> {
    if figure.split.is_none() || !figure.style.ratio {
        return Vec::new();
    }
    figure.panels.iter().filter_map(|panel| panel_agreement(panel, tolerance)).collect()
}

fn panel_agreement(panel: &Panel, tolerance: f64) -> Option<PanelAgreement<'_>> {
    let ratios: Vec<f64> = panel.rows.iter().filter_map(|row| Some(row.ratio?.value())).collect();
    Some(PanelAgreement {
        panel,
        count: ratios.len(),
        agreeing_count: ratios.iter().filter(|ratio| (*ratio - 1.0).abs() <= tolerance).count(),
        least: ratios.iter().copied().reduce(f64::min)?,
        greatest: ratios.iter().copied().reduce(f64::max)?,
    })
}

/// The values of all stores in those panels that have one code and replication on their x axis.
pub fn store_values(figure: &Figure) -> Vec<StoreValues<'_>> {
    if figure.split.is_none() || figure.style.ratio {
        return Vec::new();
    }
    figure.panels.iter().flat_map(store_values_in).collect()
}

fn store_values_in(panel: &Panel) -> Vec<StoreValues<'_>> {
    if panel.points().is_none() {
        return Vec::new();
    }
    let Some(positions) = CodePositions::new(&panel.x_axis) else { return Vec::new() };
    let mut stores = Vec::new();
    for line in panel.lines() {
        stores.push(StoreValues {
            panel,
            series: &panel.series[line.series],
            replicated: value_at(line, positions.replicated),
            coded: value_at(line, positions.coded),
            spread: positions.spread.and_then(|position| value_at(line, position)),
            speedup_over_spread: None,
            our_speedup: None,
        });
    }
    let ours = stores.iter().find(|store| store.is_ours());
    let our_coded = ours.and_then(|ours| ours.coded);
    let our_speedup = ours.and_then(StoreValues::speedup);
    for store in &mut stores {
        if let Some((coded, spread)) = store.coded.or(our_coded).zip(store.spread) {
            store.speedup_over_spread = Some(coded / spread);
        }
        if !store.is_ours() {
            store.our_speedup = our_speedup;
        }
    }
    stores
}

fn value_at(line: Line<'_>, position: usize) -> Option<f64> {
    Some(line.row_at(position)?.y.value())
}

/// The speedup of another store that is furthest from ours in the same panel.
pub fn greatest_difference<'a>(stores: &[StoreValues<'a>]) -> Option<StoreDifference<'a>> {
    let differences = stores.iter().filter_map(|store| {
        let theirs = store.speedup()?;
        Some(StoreDifference { store: store.series, theirs, ours: store.our_speedup? })
    });
    differences.max_by(|left, right| left.share().total_cmp(&right.share()))
}
