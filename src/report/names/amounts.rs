//! Value sizes and bandwidths that are plain numbers, as those of a model are.

use super::parameter_text;
use distkv_experiment::language::decimal;
use distkv_experiment::text;
use serde_json::Value;

/// `number` as the value of a parameter, which is an integer if it is whole.
pub fn number_value(number: f64) -> Value {
    number.to_string().parse::<u64>().map_or_else(|_| number.into(), Value::from)
}

/// A value size: as the parameter is written if it is one of the `measured`, or else with two
/// significant digits.
pub fn size_text(bytes: f64, measured: &[f64]) -> String {
    if measured.contains(&bytes) {
        return parameter_text("value_bytes", &number_value(bytes));
    }
    match two_digits(bytes) {
        bytes @ 1e6.. => amount(bytes / 1e6, "unit-megabytes"),
        bytes @ 1e3.. => amount(bytes / 1e3, "unit-kilobytes"),
        bytes => amount(bytes, "unit-bytes"),
    }
}

/// A bandwidth, with two significant digits unless it is one of the `measured`.
pub fn rate_text(rate_mbit: f64, measured: &[f64]) -> String {
    let rate_mbit = if measured.contains(&rate_mbit) { rate_mbit } else { two_digits(rate_mbit) };
    if rate_mbit >= 1e3 {
        amount(rate_mbit / 1e3, "unit-gigabits-per-second")
    } else {
        amount(rate_mbit, "unit-megabits-per-second")
    }
}

fn amount(number: f64, unit: &str) -> String {
    text!("amount", number = decimal(number), unit = text!(unit))
}

fn two_digits(number: f64) -> f64 {
    format!("{number:.1e}").parse().unwrap_or(number)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_was_not_measured_is_rounded() {
        let sizes = [123.4, 996.0, 1024.0, 12_345.0, 1.26e6].map(|size| size_text(size, &[1024.0]));
        assert_eq!(sizes, ["120 B", "1 kB", "1 KiB", "12 kB", "1.3 MB"]);
        let rates = [0.256, 0.523, 38.7, 1e4].map(|rate| rate_text(rate, &[0.256]));
        assert_eq!(rates, ["0.256 Mbit/s", "0.52 Mbit/s", "39 Mbit/s", "10 Gbit/s"]);
    }
}
