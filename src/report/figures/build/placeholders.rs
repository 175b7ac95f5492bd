//! Fills the placeholders in the texts of a figure's block from the parameters of its trials.

use crate::format::alternatives;
use crate::names::{bandwidth_text, parameter_text, value_size_text};
use crate::points::Point;
use distkv_experiment::language::decimal;
use distkv_experiment::quantity::Unit;
use distkv_experiment::text;

/// Replaces each `{name}` in `template` by its values among `points`. The name is a parameter,
/// `bandwidth`, `tolerated` or `rtt`; any other stays as it is.
pub fn fill(template: &str, points: &[&Point<'_>]) -> String {
    let mut pieces = template.split('{');
    let mut text = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let filled =
            piece.split_once('}').and_then(|(name, rest)| Some(values(name, points)? + rest));
        text.push_str(&filled.unwrap_or_else(|| format!("{{{piece}")));
    }
    text
}

fn values(name: &str, points: &[&Point<'_>]) -> Option<String> {
    if name == "rtt" {
        return round_trip_times(points);
    }
    let mut texts: Vec<String> = Vec::new();
    for point in points {
        let text = match name {
            "bandwidth" => bandwidth_text(point.first_trial()),
            "value_bytes" => value_size_text(point.first_trial()),
            // This program may lack the policy of the trials.
            "tolerated" => point.parameters().tolerated().map_or("?".into(), |f| f.to_string()),
            _ => parameter_text(name, point.first_trial().figure_values().get(name)?),
        };
        if !texts.contains(&text) {
            texts.push(text);
        }
    }
    // Of two numbers with the same unit, the shorter is the smaller.
    texts.sort_by(|left, right| (left.len(), left).cmp(&(right.len(), right)));
    (!texts.is_empty()).then(|| alternatives(&texts))
}

/// The range of the round-trip times between nodes, such as `20 ms` or `28 to 71 ms`.
fn round_trip_times(points: &[&Point<'_>]) -> Option<String> {
    let times = points.iter().flat_map(|point| point.parameters().node_round_trips_ms());
    let times: Vec<f64> =
        times.map(|ms| if ms < 10.0 { (ms * 100.0).round() / 100.0 } else { ms.round() }).collect();
    let least = times.iter().copied().reduce(f64::min)?;
    let greatest = times.iter().copied().reduce(f64::max)?;
    let number = if least < greatest {
        text!("range", low = decimal(least), high = decimal(greatest))
    } else {
        decimal(least)
    };
    Some(text!("amount", number = number, unit = Unit::Milliseconds.symbol()))
}
