//! The numbers of a break-even figure by name, for a text that quotes them.

use super::table::{coefficient_text, percent_text};
use crate::analysis::break_even;
use crate::figures::break_even::{BreakEven, BreakEvenPanel};
use crate::figures::{Figure, Split};
use crate::format::fixed_text;
use crate::names::{rate_text, size_text};
use crate::statistics::latency_model::{Outcome, Term};
use crate::statistics::least_squares::Fit;
use crate::text::results::slug;
use distkv_experiment::language::in_english;
use distkv_experiment::text;

/// The name and the text of each number, such as `thesis/system/a` and `49 ms`. Empty unless
/// `figure` is a break-even figure.
pub fn named_numbers(figure: &Figure) -> Vec<(String, String)> {
    let mut numbers = Vec::new();
    for panel in BreakEvenPanel::all(figure) {
        let prefix = match (panel.subject.publication(), &figure.split) {
            (Some(publication), _) => format!("{}/", publication.name()),
            (None, Some(Split::Parameter(_))) => {
                format!("{}/", slug(&panel.subject.english_legend()))
            }
            (None, Some(Split::Metric | Split::Source) | None) => String::new(),
        };
        let named = of_plot(panel.plot).into_iter();
        numbers.extend(named.map(|(name, text)| (format!("{prefix}{name}"), text)));
    }
    numbers
}

fn of_plot(plot: &BreakEven) -> Vec<(String, String)> {
    let counts = [
        ("points", Some(plot.points.len())),
        ("system/faster-points", Some(plot.count(Outcome::SubjectFaster))),
        ("baseline/faster-points", Some(plot.count(Outcome::BaselineFaster))),
        ("decided-points", Some(plot.decided_count())),
        ("agreeing-points", plot.agreeing_count()),
    ];
    let mut numbers: Vec<(String, String)> = counts
        .into_iter()
        .filter_map(|(name, count)| Some((name.to_owned(), count?.to_string())))
        .collect();
    if let Ok(model) = &plot.model {
        numbers.extend(of_fit("system", &model.subject));
        numbers.extend(of_fit("baseline", &model.baseline));
    }
    let size = |bytes| size_text(bytes, &plot.sizes());
    let rate = |rate_mbit| rate_text(rate_mbit, &plot.rates());
    for (name, points) in [
        ("faster-from", break_even::thresholds(plot)),
        ("size", break_even::at_rates(plot)),
        ("interpolated-size", plot.measured_crossings()),
    ] {
        for point in points {
            let name = format!("{name}/{}mbit", point.rate_mbit);
            numbers.push((name, size(point.value_bytes)));
        }
    }
    for point in break_even::at_sizes(plot) {
        let size = in_english(|| size(point.value_bytes));
        let name = format!("bandwidth/{}", slug(&size.replace(' ', "")));
        numbers.push((name, rate(point.rate_mbit)));
    }
    numbers
}

fn of_fit(system: &str, fit: &Fit) -> Vec<(String, String)> {
    let mut numbers = Vec::new();
    for (term, coefficient) in Term::ALL.into_iter().zip(&fit.coefficients) {
        let name = format!("{system}/{}", term.symbol());
        numbers.push((format!("{name}-margin"), coefficient_text(term, coefficient.margin)));
        numbers.push((name, coefficient_text(term, coefficient.value)));
    }
    let percent =
        |share| text!("amount", number = percent_text(share), unit = text!("unit-percent"));
    numbers.extend([
        (format!("{system}/r-squared"), fixed_text(fit.r_squared, 3)),
        (format!("{system}/error"), percent(fit.error)),
        (format!("{system}/left-out-error"), percent(fit.left_out_error)),
    ]);
    numbers
}
