//! The probability that a code loses data, by the binomial model that Backblaze has published.

use distkv_core::types::Code;
use distkv_experiment::spec::catalogue::DiskFailures;

/// The probability that, in a year, more than m of a code's disks fail within one time of replacement.
pub(crate) fn yearly_loss(code: Code, disks: DiskFailures) -> f64 {
    let periods = 365.0 / disks.replacement_days;
    // The probabilities are so small that 1 - x would lose all their digits.
    let of_disk = -(-disks.failure_rate / periods).exp_m1();
    let n = i32::from(code.n());
    let exactly = |failed: i32| {
        let ways: f64 = (1..=failed).map(|i| f64::from(n + 1 - i) / f64::from(i)).product();
        ways * of_disk.powi(failed) * (1.0 - of_disk).powi(n - failed)
    };
    let of_period: f64 = (i32::from(code.m()) + 1..=n).map(exactly).sum();
    -((-of_period.min(1.0)).ln_1p() * periods).exp_m1()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_published_example_comes_out_and_tiny_probabilities_keep_their_digits() {
        let loss = |code: &str| yearly_loss(code.parse().unwrap(), DiskFailures::default());
        assert_eq!(format!("{:.3e}", loss("17+3")), "7.354e-12");
        assert_eq!(
            ["3+2", "1+2", "1+4"].map(|code| format!("{:.1e}", loss(code))),
            ["2.1e-10", "2.1e-11", "1.1e-19"]
        );
    }
}
