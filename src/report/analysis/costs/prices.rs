//! The prices of resources, which turn a cost into money.

use crate::analysis::predictions::ClaimsFileError;
use crate::points::Cost;
use distkv_experiment::BUILT_IN_PRICES;
use serde::Deserialize;

/// The resource prices in `prices.toml`.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Prices {
    /// Currency of all prices, such as `USD`.
    pub currency: String,
    /// Provider and date of the prices.
    pub source: String,
    /// Price of one core-hour.
    pub cpu_hour: f64,
    /// Price of 10^9 bytes sent by a node.
    pub sent_gb: f64,
    /// Price of 10^9 bytes written to disk.
    pub written_gb: f64,
    /// Price of storing 10^9 bytes on disk for a month.
    pub stored_gb_month: f64,
}

impl Prices {
    /// Their source, in the language of the catalogue if they are the built-in ones.
    pub(crate) fn source_text(&self) -> String {
        distkv_experiment::language::translated("prices-source", &[], &self.source)
    }

    /// Returns the prices that are built into the binary.
    pub fn built_in() -> Result<Self, ClaimsFileError> {
        Self::parse("experiments/claims/prices.toml", BUILT_IN_PRICES)
    }

    /// Parses a price file. `file` identifies it in error messages.
    pub fn parse(file: &str, text: &str) -> Result<Self, ClaimsFileError> {
        let invalid = |reason| ClaimsFileError { file: file.to_owned(), reason };
        let prices: Self = toml::from_str(text).map_err(|error| invalid(error.to_string()))?;
        for (key, price) in [
            ("cpu_hour", prices.cpu_hour),
            ("sent_gb", prices.sent_gb),
            ("written_gb", prices.written_gb),
            ("stored_gb_month", prices.stored_gb_month),
        ] {
            if !price.is_finite() || price < 0.0 {
                return Err(invalid(format!("{key} = {price}: no price")));
            }
        }
        Ok(prices)
    }

    /// Returns the price of one million operations, or `None` if the usage of any resource is
    /// unknown.
    pub fn of_million(&self, cost: &Cost) -> Option<f64> {
        let gigabytes = |bytes: f64| bytes * 1e6 / 1e9;
        let cpu = cost.cpu_us / 3600.0 * self.cpu_hour;
        let sent = gigabytes(cost.sent_bytes?) * self.sent_gb;
        let written = gigabytes(cost.written_bytes) * self.written_gb;
        let price = cpu + sent + written;
        if price.is_nan() { None } else { Some(price) }
    }

    /// Returns the price of storing 10^9 bytes of live user data for a month, or `None` if the
    /// storage overhead is unknown.
    pub fn of_month(&self, cost: &Cost) -> Option<f64> {
        Some(cost.stored_per_byte? * self.stored_gb_month)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_million_operations_cost_what_they_took() {
        let built_in = Prices::built_in().unwrap();
        assert!(built_in.source.contains("20"), "the prices have a date");
        let prices = Prices { cpu_hour: 3.6, sent_gb: 2.0, written_gb: 0.5, ..built_in };
        let cost = Cost {
            cpu_us: 1000.0,
            written_bytes: 4000.0,
            sent_bytes: Some(3000.0),
            stored_per_byte: Some(1.5),
        };
        // They take 1000 CPU seconds, send 3 GB and write 4 GB.
        let price = prices.of_million(&cost).unwrap();
        assert!((price - (1.0 + 6.0 + 2.0)).abs() < 1e-9, "{price}");
        assert_eq!(prices.of_million(&Cost { sent_bytes: None, ..cost }), None);
        assert!((prices.of_month(&cost).unwrap() - 0.12).abs() < 1e-9);
    }

    #[test]
    fn an_error_names_the_file_and_the_key() {
        let negative = BUILT_IN_PRICES.replace("sent_gb = 0.02", "sent_gb = -1");
        let error = Prices::parse("x.toml", &negative).unwrap_err();
        assert_eq!(error.to_string(), "x.toml: sent_gb = -1: no price");

        let misspelt = format!("{BUILT_IN_PRICES}\nsend_gb = 1\n");
        let error = Prices::parse("x.toml", &misspelt).unwrap_err();
        assert_eq!(error.file, "x.toml");
        assert!(error.reason.contains("send_gb"), "{error}");
    }
}
