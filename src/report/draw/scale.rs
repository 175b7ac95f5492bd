//! Scales and ticks of the axes. Those of plotters are not used: they clip end labels and drop the
//! lowest label of a logarithmic axis.

use crate::caption::{larger_unit, with_unit};
use crate::metric::Unit;
use distkv_experiment::figure_spec::{AxisSpec, ScaleKind};

/// An axis is logarithmic if its ends differ by at least this factor.
const LOG_FROM: f64 = 30.0;

/// A linear or logarithmic scale. A logarithmic scale that includes 0 has a separate step for 0
/// below its least positive value.
#[derive(Clone, Debug)]
pub(super) struct Scale {
    low: f64,
    high: f64,
    pub log: bool,
    /// Position of 0 on a logarithmic scale that includes 0.
    zero_at: Option<f64>,
}

/// A value on an axis, with its label.
pub(super) type Tick = (f64, String);

/// An axis without its place on the sheet.
#[derive(Clone, Debug)]
pub(super) struct Axis {
    pub scale: Scale,
    pub ticks: Vec<Tick>,
    pub label: String,
    /// True if the ticks are names of categories, not numbers.
    pub is_named: bool,
}

impl Axis {
    /// An axis of amounts in `unit`, or in a larger unit if `most` has many digits.
    pub fn of_amounts(scale: Scale, what: &str, unit: Unit, most: f64) -> Self {
        let (factor, label) = match larger_unit(unit, most) {
            Some((factor, larger)) => (factor, format!("{what} ({larger})")),
            None => (1.0, with_unit(what, unit)),
        };
        let times = if unit == Unit::Times { unit.symbol() } else { "" };
        let text = |value: f64| format!("{}{times}", tick_text(value / factor));
        let ticks = scale.ticks(5).into_iter().map(|(value, _)| (value, text(value))).collect();
        Self { ticks, scale, label, is_named: false }
    }

    /// True if `value` lies on the axis.
    pub fn holds(&self, value: f64) -> bool {
        (-1e-6..=1.0 + 1e-6).contains(&self.scale.share(value))
    }
}

impl Scale {
    /// The scale that the figure sets, otherwise the one that suits the values.
    pub fn adjusted(values: &[f64], from_zero: bool, axis: &AxisSpec) -> Self {
        let Some([from, to]) = axis.range else {
            return match axis.scale {
                None => Self::of(values, from_zero),
                Some(ScaleKind::Linear) => Self::linear(values, from_zero),
                Some(ScaleKind::Log) => {
                    Self::log(values).unwrap_or_else(|| Self::linear(values, from_zero))
                }
            };
        };
        let is_wide = from > 0.0 && to / from >= LOG_FROM;
        match axis.scale.map_or(is_wide, |kind| kind == ScaleKind::Log) {
            true => Self { low: from.log10(), high: to.log10(), log: true, zero_at: None },
            false => Self::between(from, to),
        }
    }

    /// A logarithmic scale if the range spans a decade and a half, otherwise a linear one.
    pub fn of(values: &[f64], from_zero: bool) -> Self {
        let positive = values.iter().copied().filter(|value| *value > 0.0);
        let low = positive.clone().fold(f64::INFINITY, f64::min);
        let high = positive.fold(0.0_f64, f64::max);
        let is_wide = high > 0.0 && high / low >= LOG_FROM;
        let log = if is_wide { Self::log(values) } else { None };
        log.unwrap_or_else(|| Self::linear(values, from_zero))
    }

    /// A logarithmic scale, with a separate step for 0 if there is one; None if no value is
    /// positive.
    fn log(values: &[f64]) -> Option<Self> {
        let positive = values.iter().copied().filter(|value| *value > 0.0);
        let low = positive.clone().reduce(f64::min)?;
        let high = positive.fold(low, f64::max);
        let has_zero = values.iter().any(|value| *value <= 0.0);
        let (low, high) = (low.log10(), high.log10());
        let margin = if high > low { 0.05 * (high - low) } else { 0.5 };
        // The separate step for 0, left of the least positive value.
        let zero_at = has_zero.then_some(low - 0.2 * (high - low));
        Some(Self { low: zero_at.unwrap_or(low) - margin, high: high + margin, log: true, zero_at })
    }

    /// A linear scale with a margin at its ends, but none below a scale that starts at 0.
    pub fn linear(values: &[f64], from_zero: bool) -> Self {
        let low = values.iter().copied().fold(f64::INFINITY, f64::min);
        let high = values.iter().copied().fold(f64::NEG_INFINITY, f64::max);
        let low = if from_zero { low.min(0.0) } else { low };
        let span = if high > low { high - low } else { high.abs().max(1.0) };
        let below = if from_zero { 0.0 } else { 0.06 * span };
        Self { low: low - below, high: high + 0.06 * span, log: false, zero_at: None }
    }

    /// A linear scale from exactly `low` to `high`.
    pub fn between(low: f64, high: f64) -> Self {
        Self { low, high, log: false, zero_at: None }
    }

    /// A scale with a place for each of `count` names.
    pub fn names(count: usize) -> Self {
        Self::between(-0.5, count as f64 - 0.5)
    }

    /// The position of `value` on the scale: 0 at the lower end, 1 at the upper end.
    pub fn share(&self, value: f64) -> f64 {
        let at = match (self.log, self.zero_at) {
            (true, Some(zero)) if value <= 0.0 => zero,
            (true, _) => value.max(1e-12).log10(),
            (false, _) => value,
        };
        // Places far beyond the axis must still fit into the units of the sheet.
        ((at - self.low) / (self.high - self.low)).clamp(-1e4, 1e4)
    }

    /// The value that bars start at.
    pub fn floor(&self) -> f64 {
        if self.log { 10_f64.powf(self.low) } else { self.low.max(0.0) }
    }

    /// Values with a label; on a linear scale about `wanted` of them.
    pub fn ticks(&self, wanted: u32) -> Vec<Tick> {
        let values =
            if self.log { self.log_ticks() } else { linear_ticks(self.low, self.high, wanted) };
        // On a linear scale, 5000 would look odd beside 10k.
        let has_k = !self.log && values.iter().any(|value| value.abs() >= 1e4);
        let text = |value: f64| match value.abs() {
            1e3..1e4 if has_k => format!("{}k", short(value / 1e3)),
            _ => tick_text(value),
        };
        values.into_iter().map(|value| (value, text(value))).collect()
    }

    /// Values with a tick but no label: the multiples 2 to 9 of each power of ten.
    pub fn minor_ticks(&self) -> Vec<f64> {
        if !self.log {
            return Vec::new();
        }
        let least = self.zero_at.map_or(self.low, |zero| zero + 0.15 * (self.high - self.low));
        let mut found = Vec::new();
        let mut exponent = self.low.floor();
        while exponent <= self.high {
            let all = (2..10).map(|digit| f64::from(digit) * 10_f64.powf(exponent));
            found.extend(all.filter(|value| (least..=self.high).contains(&value.log10())));
            exponent += 1.0;
        }
        found
    }

    fn log_ticks(&self) -> Vec<f64> {
        let decades = self.high - self.low;
        let factors: &[f64] = if decades < 0.9 {
            &[1.0, 1.5, 2.0, 3.0, 4.0, 5.0, 7.0]
        } else if decades < 1.7 {
            &[1.0, 2.0, 5.0]
        } else if decades < 2.6 {
            &[1.0, 3.0]
        } else {
            &[1.0]
        };
        let mut ticks: Vec<f64> = self.zero_at.map(|_| 0.0).into_iter().collect();
        let least = self.zero_at.map_or(self.low, |zero| zero + 0.1 * decades);
        let stride = if decades > 6.5 { 2.0 } else { 1.0 };
        // A given end may be a power of ten, whose tick must not be lost to rounding.
        let (least, most) = (least - 1e-9, self.high + 1e-9);
        let mut exponent = self.low.floor();
        while exponent <= most {
            let all = factors.iter().map(|factor| factor * 10_f64.powf(exponent));
            ticks.extend(all.filter(|tick| (least..=most).contains(&tick.log10())));
            exponent += stride;
        }
        ticks
    }
}

fn linear_ticks(low: f64, high: f64, wanted: u32) -> Vec<f64> {
    let rough = (high - low) / f64::from(wanted);
    let power = 10_f64.powf(rough.log10().floor());
    let step = [1.0, 2.0, 5.0, 10.0].into_iter().map(|f| f * power).find(|step| *step >= rough);
    let step = step.unwrap_or(10.0 * power);
    let mut index = (low / step).ceil();
    let mut ticks = Vec::new();
    while index * step <= high + step * 1e-9 {
        ticks.push(index * step);
        index += 1.0;
    }
    ticks
}

/// A number on an axis: `0.5`, `12k`, `3M`.
pub(super) fn tick_text(value: f64) -> String {
    if value.abs() >= 1e6 {
        return format!("{}M", short(value / 1e6));
    }
    if value.abs() >= 1e4 { format!("{}k", short(value / 1e3)) } else { short(value) }
}

fn short(value: f64) -> String {
    let text = format!("{value:.4}");
    let text = text.trim_end_matches('0').trim_end_matches('.');
    if text == "-0" { "0".to_owned() } else { text.to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn texts(scale: &Scale) -> Vec<String> {
        scale.ticks(5).into_iter().map(|tick| tick.1).collect()
    }

    #[test]
    fn a_range_over_decades_is_logarithmic_and_keeps_its_zero() {
        let scale = Scale::of(&[0.0, 0.1, 20.0], false);
        assert!(scale.log);
        assert_eq!(texts(&scale), ["0", "0.1", "1", "10"]);
        assert!(scale.share(0.0) > 0.0 && scale.share(0.0) < scale.share(0.1));
        assert!(scale.minor_ticks().iter().all(|minor| *minor > 0.1));
    }

    #[test]
    fn a_narrow_range_is_linear_from_zero() {
        let scale = Scale::of(&[900.0, 1500.0], true);
        assert!(!scale.log);
        assert_eq!(texts(&scale), ["0", "500", "1000", "1500"]);
        assert_eq!((scale.floor(), scale.share(0.0)), (0.0, 0.0));
    }

    #[test]
    fn a_person_decides_ends_and_steps() {
        let scale_of = |range, scale| {
            let axis = AxisSpec { range, scale, ..AxisSpec::default() };
            Scale::adjusted(&[900.0, 1500.0], true, &axis)
        };
        assert!(scale_of(None, Some(ScaleKind::Log)).log);
        assert_eq!(texts(&scale_of(Some([0.0, 4.0]), None)), ["0", "1", "2", "3", "4"]);
        let wide = scale_of(Some([10.0, 1000.0]), None);
        assert_eq!((wide.log, texts(&wide).len()), (true, 5));
        assert!(!scale_of(Some([10.0, 1000.0]), Some(ScaleKind::Linear)).log);
        assert!((wide.share(10.0).abs(), wide.share(1000.0)) == (0.0, 1.0));
    }

    #[test]
    fn long_numbers_get_a_larger_unit() {
        let axis = |unit, most| Axis::of_amounts(Scale::between(0.0, most), "sent", unit, most);
        let bytes = axis(Unit::Bytes, 4e7);
        assert_eq!((bytes.label.as_str(), bytes.ticks[1].1.as_str()), ("sent (MB)", "10"));
        assert_eq!(axis(Unit::Microseconds, 900.0).label, "sent (\u{b5}s)");
        assert_eq!(axis(Unit::Times, 4.0).ticks[1].1, "1x");
    }

    #[test]
    fn every_value_lies_inside() {
        for values in [vec![3.0], vec![0.0], vec![1.0, 1e7], vec![-1.0, 2.0], vec![5.0, 5.0]] {
            for from_zero in [false, true] {
                let scale = Scale::of(&values, from_zero);
                for value in &values {
                    assert!((0.0..=1.0).contains(&scale.share(*value)), "{values:?}");
                }
                assert!(!scale.ticks(5).is_empty(), "{values:?}");
            }
        }
    }
}
