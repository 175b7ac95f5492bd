//! Numbers, units and ratios as text, with the decimal mark and the symbols of the catalogue.

use distkv_experiment::language::decimal;
use distkv_experiment::quantity::Unit;
use distkv_experiment::stats::Estimate;
use distkv_experiment::text;

/// Whether a number is exact, or only a bound on the true value.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Bounded {
    #[default]
    Exact,
    AtLeast,
    AtMost,
}

impl Bounded {
    /// A number that is both a lower and an upper bound counts as a lower bound.
    pub const fn new(is_lower: bool, is_upper: bool) -> Self {
        match (is_lower, is_upper) {
            (true, _) => Self::AtLeast,
            (false, true) => Self::AtMost,
            (false, false) => Self::Exact,
        }
    }

    /// The sign that precedes the number.
    pub const fn sign(self) -> &'static str {
        match self {
            Self::Exact => "",
            Self::AtLeast => "\u{2265}",
            Self::AtMost => "\u{2264}",
        }
    }
}

/// A multiple of a unit, in which large amounts have fewer digits.
#[derive(Clone, Copy, Debug)]
pub struct LargerUnit {
    base: Unit,
    pub factor: f64,
    /// The entry of its symbol in the catalogue.
    entry: &'static str,
}

impl LargerUnit {
    /// All multiples of `unit`, from the largest down.
    pub fn all(unit: Unit) -> impl Iterator<Item = Self> {
        LARGER_UNITS.into_iter().filter(move |larger| larger.base == unit)
    }

    /// The largest multiple of `unit` that suits `amount`, if any does.
    pub fn for_amount(unit: Unit, amount: f64) -> Option<Self> {
        Self::all(unit).find(|larger| amount >= 1.5 * larger.factor)
    }

    pub fn symbol(self) -> String {
        text!(self.entry)
    }

    /// Appends the unit to a label.
    pub fn label(self, what: &str) -> String {
        text!("label-with-unit", label = what, unit = self.symbol())
    }
}

const LARGER_UNITS: [LargerUnit; 5] = [
    LargerUnit { base: Unit::Bytes, factor: 1e9, entry: "unit-gigabytes" },
    LargerUnit { base: Unit::Bytes, factor: 1e6, entry: "unit-megabytes" },
    LargerUnit { base: Unit::Bytes, factor: 1e3, entry: "unit-kilobytes" },
    LargerUnit { base: Unit::Microseconds, factor: 1e6, entry: "unit-seconds" },
    LargerUnit { base: Unit::Microseconds, factor: 1e3, entry: "unit-milliseconds" },
];

/// Formats a number with about three significant digits. NaN is formatted as `unknown`.
pub fn number_text(value: f64) -> String {
    let size = value.abs();
    if value.is_nan() {
        return text!("number-unknown");
    }
    decimal(if size >= 100.0 || size == 0.0 {
        format!("{value:.0}")
    } else if size >= 10.0 {
        format!("{value:.1}")
    } else if size >= 1.0 {
        format!("{value:.2}")
    } else if size >= 0.001 {
        format!("{value:.3}")
    } else {
        format!("{value:.2e}")
    })
}

/// The same, but a number that is whole apart from rounding errors has no decimals.
pub fn whole_or_number_text(value: f64) -> String {
    let is_whole = (value - value.round()).abs() < 1e-9;
    if is_whole { value.round().to_string() } else { number_text(value) }
}

/// Formats a number with this many decimals.
pub fn fixed_text(value: f64, decimals: usize) -> String {
    decimal(format!("{value:.decimals$}"))
}

/// The number of decimals for all `values` of one panel: the greatest gets three significant digits,
/// and the least at least two, unless it is smaller by several orders of magnitude.
pub fn common_decimals(values: &[f64]) -> usize {
    if values.iter().all(|value| value.fract() == 0.0) {
        return 0;
    }
    let sizes = values.iter().map(|value| value.abs()).filter(|size| *size > 0.0);
    let decimals = |size: f64, least_digits: f64| {
        (0..MAX_DECIMALS).take_while(|&count| size * 10_f64.powi(count) < least_digits).count()
    };
    let of_greatest = decimals(sizes.clone().fold(0.0, f64::max), 99.95);
    let of_least = decimals(sizes.fold(f64::INFINITY, f64::min), 9.95);
    of_least.clamp(of_greatest, of_greatest + 2)
}

/// The number of decimals for all `ratios` of one panel: two, unless all are far from 1.
pub fn ratio_decimals(ratios: &[f64]) -> usize {
    let is_near_one = ratios.iter().any(|ratio| (0.1..10.0).contains(ratio));
    if is_near_one { 2 } else { common_decimals(ratios) }
}

const MAX_DECIMALS: i32 = 8;

/// An amount with its unit, or with a larger one.
pub fn amount_text(amount: f64, unit: Unit) -> String {
    let (amount, unit) = match LargerUnit::all(unit).find(|larger| amount >= larger.factor) {
        Some(larger) => (amount / larger.factor, larger.symbol()),
        None if matches!(unit, Unit::Share | Unit::Count) => return number_text(amount),
        None => (amount, unit.symbol()),
    };
    text!("amount", number = number_text(amount), unit = unit)
}

/// The symbol of a unit, unless the name of a metric implies it.
pub fn unit_symbol(unit: Unit) -> Option<String> {
    if matches!(unit, Unit::Count | Unit::PerByte | Unit::Times) {
        return None;
    }
    Some(unit.symbol())
}

/// Appends the unit to a label, in parentheses. The units `B/B` and `x` are omitted, because the
/// label implies them.
pub fn with_unit(what: &str, unit: Unit) -> String {
    match unit_symbol(unit) {
        Some(symbol) => text!("label-with-unit", label = what, unit = symbol),
        None => what.to_owned(),
    }
}

/// A ratio for a table: with two decimals, or below 0.1 as [`number_text`] writes it.
pub fn ratio_number(ratio: f64) -> String {
    if ratio.abs() >= 0.1 { fixed_text(ratio, 2) } else { number_text(ratio) }
}

/// Formats a ratio, for example as `2.10x (1.90-2.30)` or `2.10x (one trial)`.
pub fn ratio_text(ratio: &Estimate) -> String {
    let value = text!("factor", number = ratio_number(ratio.value()));
    match ratio.low.zip(ratio.high) {
        Some((low, high)) => {
            let interval = text!("range-short", low = ratio_number(low), high = ratio_number(high));
            text!("with-interval", value = value, interval = interval)
        }
        None if ratio.trials > 1 => text!("ratio-of-few-pairs", ratio = value),
        None => text!("ratio-of-one-trial", ratio = value),
    }
}

/// A ratio for a sentence: with two significant digits, and three near 1. The entry `factor` adds
/// the `x`.
pub fn factor_text(ratio: f64) -> String {
    match ratio.abs() {
        0.0 => "0".to_owned(),
        f64::INFINITY => text!("number-infinite"),
        0.000_001..0.001 => fixed_text(ratio, common_decimals(&[10.0 * ratio])),
        ..0.1 => number_text(ratio),
        ..1.195 => fixed_text(ratio, 2),
        ..9.95 => fixed_text(ratio, 1),
        _ => fixed_text(ratio, 0),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_values_of_a_panel_share_their_decimals() {
        assert_eq!(common_decimals(&[89.5, 274.2]), 0);
        assert_eq!(common_decimals(&[5.55, 41.5]), 1);
        assert_eq!(common_decimals(&[0.31, 141.5]), 2);
        assert_eq!(common_decimals(&[0.0, 2.0]), 0);
        assert_eq!(ratio_decimals(&[1.52, 2.9, 25.4]), 2);
    }

    #[test]
    fn a_small_factor_has_two_digits_and_no_exponent() {
        assert_eq!(factor_text(5.82e-4), "0.00058");
    }

    #[test]
    fn an_amount_has_the_largest_unit_that_it_reaches() {
        for (amount, unit, text) in [
            (178_442_240.0, Unit::Bytes, "178 MB"),
            (999.0, Unit::Bytes, "999 B"),
            (1400.0, Unit::Bytes, "1.40 kB"),
            (1167.0, Unit::Microseconds, "1.17 ms"),
        ] {
            assert_eq!(amount_text(amount, unit), text);
        }
    }
}
