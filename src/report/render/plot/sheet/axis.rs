//! An axis: a scale with its label and the labels of its ticks.

use super::Scale;
use crate::format::{LargerUnit, fixed_text, with_unit};
use distkv_experiment::quantity::Unit;
use distkv_experiment::text;

/// An axis without its position on the sheet.
#[derive(Clone, Debug)]
pub(in crate::render::plot) struct Axis {
    pub scale: Scale,
    pub ticks: Vec<Tick>,
    pub label: String,
    /// True if the ticks are names of categories, not numbers.
    pub is_categorical: bool,
}

#[derive(Clone, Debug)]
pub(in crate::render::plot) struct Tick {
    pub value: f64,
    pub label: String,
}

impl Axis {
    /// The approximate number of ticks on a linear axis.
    pub const DEFAULT_TICK_COUNT: u32 = 5;

    /// An axis of plain numbers.
    pub fn numeric(scale: Scale, label: String) -> Self {
        Self::with_tick_count(scale, label, Self::DEFAULT_TICK_COUNT)
    }

    /// An axis of plain numbers with about `tick_count` ticks, if it is linear.
    pub fn with_tick_count(scale: Scale, label: String, tick_count: u32) -> Self {
        Self { ticks: ticks(&scale, tick_count, 1.0), scale, label, is_categorical: false }
    }

    /// An axis of a quantity in `unit`, or in a larger unit if `max_value` has many digits.
    pub fn with_unit(scale: Scale, quantity: &str, unit: Unit, max_value: f64) -> Self {
        let (factor, label) = match LargerUnit::for_amount(unit, max_value) {
            Some(larger) => (larger.factor, larger.label(quantity)),
            None => (1.0, with_unit(quantity, unit)),
        };
        let ticks = ticks(&scale, Self::DEFAULT_TICK_COUNT, factor);
        Self { scale, ticks, label, is_categorical: false }
    }

    /// An axis on which each name stands at its index.
    pub fn categorical(names: impl IntoIterator<Item = String>, label: String) -> Self {
        let tick = |(index, label)| Tick { value: index as f64, label };
        let ticks: Vec<Tick> = names.into_iter().enumerate().map(tick).collect();
        let scale = Scale::between(-0.5, ticks.len() as f64 - 0.5);
        Self { scale, ticks, label, is_categorical: true }
    }

    /// Removes the ticks between whole numbers.
    pub fn keep_whole_ticks(&mut self) {
        if self.ticks.iter().any(|tick| tick.value.fract() != 0.0) {
            self.ticks.retain(|tick| tick.value.fract() == 0.0);
            for tick in &mut self.ticks {
                tick.label = tick.value.to_string();
            }
        }
    }

    pub fn contains(&self, value: f64) -> bool {
        (-1e-6..=1.0 + 1e-6).contains(&self.scale.fraction(value))
    }
}

/// The ticks of `scale` in multiples of `unit`. All have the same suffix, and on a linear scale the
/// same number of decimals.
fn ticks(scale: &Scale, count: u32, unit: f64) -> Vec<Tick> {
    let values = scale.major_ticks(count);
    let sizes = values.iter().map(|value| value.abs() / unit).filter(|size| *size > 0.0);
    let greatest = sizes.clone().fold(0.0, f64::max);
    // A suffix must suit the least tick of a logarithmic scale too.
    let deciding = if scale.is_log { sizes.fold(greatest, f64::min) } else { greatest };
    let (divisor, entry) = if deciding >= 1e6 {
        (unit * 1e6, Some("number-millions"))
    } else if deciding >= 1e3 && greatest >= 1e4 {
        (unit * 1e3, Some("number-thousands"))
    } else {
        (unit, None)
    };
    let most_decimals = values.iter().map(|value| decimals(value / divisor)).max().unwrap_or(0);
    let tick = |value: f64| {
        let number = value / divisor;
        let decimals = if scale.is_log { decimals(number) } else { most_decimals };
        let label = match entry {
            _ if value == 0.0 => "0".to_owned(),
            Some(entry) => text!(entry, number = fixed_text(number, decimals)),
            None => fixed_text(number, decimals),
        };
        Tick { value, label }
    };
    values.iter().copied().map(tick).collect()
}

/// The number of decimals that a round number needs.
fn decimals(number: f64) -> usize {
    let text = format!("{number:.8}");
    text.trim_end_matches('0').split_once('.').map_or(0, |(_, fraction)| fraction.len())
}

#[cfg(test)]
mod tests {
    use super::super::ScaleStart;
    use super::*;
    use distkv_experiment::figure::AxisSpec;

    #[test]
    fn long_numbers_get_a_larger_unit() {
        let axis = |unit, max| Axis::with_unit(Scale::between(0.0, max), "sent", unit, max);
        let bytes = axis(Unit::Bytes, 4e7);
        assert_eq!(bytes.label, "sent (MB)");
        assert_eq!(bytes.ticks[1].label, "10");
        assert_eq!(axis(Unit::Microseconds, 900.0).label, "sent (\u{b5}s)");
    }

    #[test]
    fn the_ticks_of_an_axis_have_one_format() {
        let labels = |from, to| {
            let spec = AxisSpec { range: Some([from, to]), ..AxisSpec::default() };
            let scale = Scale::new(&[], ScaleStart::Zero, &spec);
            let ticks = Axis::with_unit(scale, "", Unit::Times, to).ticks;
            ticks.into_iter().map(|tick| tick.label).collect::<Vec<_>>()
        };
        assert_eq!(labels(0.0, 15e3), ["0", "5k", "10k", "15k"]);
        assert_eq!(labels(0.0, 1.5), ["0", "0.5", "1.0", "1.5"]);
        assert_eq!(labels(10.0, 1e4), ["10", "100", "1000", "10000"]);
        assert_eq!(labels(1e3, 1e6), ["1k", "10k", "100k", "1000k"]);
    }
}
