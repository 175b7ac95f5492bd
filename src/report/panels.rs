//! A figure with a panel for each of several metrics. Each panel repeats the figure of the experiment's
//! file with its own metric and trials.

use crate::bound::Bound;
use crate::choices::durability;
use crate::data::words::place_text;
use crate::data::{CALCULATED, Facet, FigureData, Plot, Points, Row};
use crate::metric::Metric;
use crate::peak;
use crate::stats::Estimate;
use distkv_core::types::Code;
use distkv_experiment::figure_spec::FigureSpec;
use distkv_experiment::spec::catalogue::DiskFailures;
use distkv_experiment::spec::panel::{Calculated, Content, Panel};
use distkv_experiment::{Experiment, Parameters};

/// What tells such panels apart, in the place of a parameter.
pub(crate) const QUANTITY: &str = "quantity";

/// The figure with these `panels`; None if it has none with data, or if `--set` has given it others.
pub(crate) fn figure(
    experiment: &Experiment,
    (spec, panels): (&FigureSpec, &[Panel]),
    rows: &[Row<'_>],
) -> Option<FigureData> {
    if spec.adjusted.facet.is_some() {
        return None;
    }
    let (mut facets, mut selections) = (Vec::new(), Vec::new());
    for panel in panels {
        let mut own = spec.clone();
        own.only.extend(panel.only.clone());
        let selected = Vec::from_iter(rows.iter().filter(|row| row.is_selected(experiment, &own)));
        let mut name = panel.name.clone();
        if let Content::Measured(metric) = &panel.content {
            own.y = metric.clone();
            if *metric == Metric::Throughput && peak::is_in_all(selected.iter().copied()) {
                (own.y, name) = (peak::metric(), format!("peak {name}"));
            }
        }
        own.adjusted.y.label = Some(name.clone());
        let Ok(Some(mut data)) = FigureData::of(experiment, &own, rows) else { continue };
        if let Content::Calculated(what) = panel.content {
            let Some(()) = calculate(&mut data, what, &selected) else { continue };
        }
        if let Some(code) = panel.spread {
            add_spread_bound(&mut data, code, &selected);
        }
        // The remarks on trials that several panels show count once.
        if selections.contains(&own.only) {
            data.origin.remarks.clear();
        }
        selections.push(own.only);
        facets.push(Facet { value: panel.column.as_str().into(), name, data });
    }
    let mut whole = FigureData::of_facets(spec, facets)?;
    // On a common axis, one panel with a wide range would flatten the others.
    whole.adjusted.own_y = true;
    whole.adjusted.facet = Some(QUANTITY.to_owned());
    Some(whole)
}

/// Adds the puts that the links would allow a store which spreads `code` over the most nodes of `rows`.
fn add_spread_bound(data: &mut FigureData, code: Code, rows: &[&Row<'_>]) {
    let points = rows.iter().map(|row| row.result.trial.parameters());
    let Some(largest) = points.max_by_key(|point| point.nodes) else { return };
    let (Plot::Points(points), Some(rate)) = (&mut data.plot, largest.spread_puts_per_s(code))
    else {
        return;
    };
    let xs = points.series.iter().take(1).flat_map(|line| &line.points);
    let what = place_text("code", &code.to_string().into());
    points.bounds.push(Bound {
        name: format!("bound of {what} spread over {} nodes", largest.nodes),
        points: xs.map(|point| (point.x, rate)).collect(),
    });
}

/// Replaces the measured points of `data` by what follows from the parameters of their trials.
fn calculate(data: &mut FigureData, what: Calculated, rows: &[&Row<'_>]) -> Option<()> {
    let number = |point: Parameters| match what {
        Calculated::AbsentNodes => point.tolerated().map(f64::from),
        Calculated::YearlyNines => Some(
            -durability::yearly_loss(point.parsed_code().ok()?, DiskFailures::default()).log10(),
        ),
    };
    let Plot::Points(Points { series, x_key, bounds, .. }) = &mut data.plot else { return None };
    for line in series {
        let key = data.keys.iter().find(|key| key.name == line.name)?;
        for point in &mut line.points {
            let x = &data.axes[0].values.iter().find(|one| one.0 == point.x_text)?.1;
            let row = rows.iter().find(|row| {
                row.parameter(x_key) == x
                    && key.parameters.iter().all(|(name, value)| row.parameter(name) == value)
            })?;
            let median = number(row.result.trial.parameters())?;
            point.y = Estimate { median, low: None, high: None, ..point.y };
            (point.hollow, point.notes) = (false, vec![CALCULATED]);
        }
    }
    bounds.clear();
    data.metric = metric_of(what);
    data.ratios.clear();
    Some(())
}

/// The metric that stands for a calculated number.
pub(crate) fn metric_of(what: Calculated) -> Metric {
    Metric::Quantity(format!("{}_count", what.name()))
}
