//! Figures at the peak. Where trials have measured one, a figure of their throughput is accompanied
//! by one of that peak, which answers the question.

use crate::figures::ids;
use crate::points::Point;
use crate::trials::peak_metric;
use distkv_experiment::figure::{FigureKind, FigureSpec};
use distkv_experiment::metric::Metric;
use distkv_experiment::text;

/// The figure `plain` at the peak; None unless it compares throughputs at one number of clients.
pub fn spec(plain: &FigureSpec) -> Option<FigureSpec> {
    let has_y_metric = matches!(plain.kind, FigureKind::Lines | FigureKind::Bars);
    let compares = has_y_metric || matches!(plain.kind, FigureKind::Surface { .. });
    if !compares || plain.y != Metric::Throughput || plain.parameters().any(|key| key == "clients")
    {
        return None;
    }
    let title = text!("title-at-peak", title = &plain.title);
    Some(FigureSpec { id: ids::peak(&plain.id), title, y: peak_metric(), ..plain.clone() })
}

/// True if every valid trial that has a throughput has a peak too. A figure of peaks would leave the
/// others out.
pub fn is_measured_in_all(points: &[&Point<'_>]) -> bool {
    points.iter().all(|point| {
        let [plain, peak] =
            [Metric::Throughput, peak_metric()].map(|metric| point.measured(&metric));
        plain.values.iter().zip(&peak.values).all(|(plain, peak)| plain.is_none() || peak.is_some())
    })
}
