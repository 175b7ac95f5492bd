//! An axis: a scale with its label and the labels of its ticks.

use super::Scale;
use crate::format::{LargerUnit, with_unit};
use distkv_experiment::metric::Unit;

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
        let values = scale.major_ticks(tick_count);
        // On a linear scale, 5000 would look odd beside 10k.
        let has_thousands = !scale.is_log && values.iter().any(|value| value.abs() >= 1e4);
        let thousands_from = if has_thousands { 1e3 } else { 1e4 };
        let tick = |value| Tick { value, label: tick_label(value, thousands_from) };
        Self { ticks: values.into_iter().map(tick).collect(), scale, label, is_categorical: false }
    }

    /// An axis of a quantity in `unit`, or in a larger unit if `max_value` has many digits.
    pub fn with_unit(scale: Scale, quantity: &str, unit: Unit, max_value: f64) -> Self {
        let (factor, label) = match LargerUnit::for_amount(unit, max_value) {
            Some(LargerUnit { factor, symbol, .. }) => (factor, format!("{quantity} ({symbol})")),
            None => (1.0, with_unit(quantity, unit)),
        };
        let suffix = if unit == Unit::Times { unit.symbol() } else { "" };
        let tick = |value| Tick { value, label: tick_label(value / factor, 1e4) + suffix };
        let ticks = scale.major_ticks(Self::DEFAULT_TICK_COUNT).into_iter().map(tick).collect();
        Self { scale, ticks, label, is_categorical: false }
    }

    /// An axis on which each name stands at its index.
    pub fn categorical(names: impl IntoIterator<Item = String>, label: String) -> Self {
        let tick = |(index, label)| Tick { value: index as f64, label };
        let ticks: Vec<Tick> = names.into_iter().enumerate().map(tick).collect();
        let scale = Scale::between(-0.5, ticks.len() as f64 - 0.5);
        Self { scale, ticks, label, is_categorical: true }
    }

    pub fn contains(&self, value: f64) -> bool {
        (-1e-6..=1.0 + 1e-6).contains(&self.scale.fraction(value))
    }
}

/// A number on an axis: `0.5`, `12k`, `3M`.
fn tick_label(value: f64, thousands_from: f64) -> String {
    if value.abs() >= 1e6 {
        without_trailing_zeros(value / 1e6) + "M"
    } else if value.abs() >= thousands_from {
        without_trailing_zeros(value / 1e3) + "k"
    } else {
        without_trailing_zeros(value)
    }
}

fn without_trailing_zeros(value: f64) -> String {
    let text = format!("{value:.4}");
    let text = text.trim_end_matches('0').trim_end_matches('.');
    if text == "-0" { "0".to_owned() } else { text.to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_numbers_get_a_larger_unit() {
        let axis = |unit, max| Axis::with_unit(Scale::between(0.0, max), "sent", unit, max);
        let bytes = axis(Unit::Bytes, 4e7);
        assert_eq!(bytes.label, "sent (MB)");
        assert_eq!(bytes.ticks[1].label, "10");
        assert_eq!(axis(Unit::Microseconds, 900.0).label, "sent (\u{b5}s)");
        assert_eq!(axis(Unit::Times, 4.0).ticks[1].label, "1x");
    }
}
