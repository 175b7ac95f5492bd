//! Tests of the fits and their curves. The expected values for the thesis are from SciPy's
//! `curve_fit` and `brentq`, and from NumPy's `lstsq` for the fits without one point.

use super::samples::{GRID, coded_takes, figure, scattered};
use super::*;
use crate::figures::Split;
use crate::figures::published::{thesis, thesis_break_even};

fn of_thesis() -> BreakEven {
    thesis_break_even::plot(&thesis::samples(&"put_mean".parse().unwrap()))
}

fn first_plot(figure: &Figure) -> &BreakEven {
    BreakEvenPanel::all(figure)[0].plot
}

#[track_caller]
fn assert_close(found: &[f64], expected: &[f64]) {
    assert_within(1e-5, found, expected);
}

/// Histograms round the made-up latencies, so their model is found only this closely.
const ROUNDING: f64 = 0.02;

#[track_caller]
fn assert_within(share: f64, found: &[f64], expected: &[f64]) {
    assert_eq!(found.len(), expected.len(), "{found:?}");
    for (found, expected) in found.iter().zip(expected) {
        assert!((found - expected).abs() < share * expected.abs().max(1.0), "{found} {expected}");
    }
}

#[test]
fn the_fits_of_the_thesis_are_those_of_scipy() {
    let plot = of_thesis();
    let expected = [
        ([49.126235, 390.48087, 3.500213], [6.649004, 72.324755, 0.383935]),
        ([2.87473, 20.960615, 6.427391], [0.798131, 6.907103, 0.547395]),
    ];
    let model = plot.model.as_ref().unwrap();
    for (fit, (values, margins)) in model.fits().into_iter().zip(expected) {
        assert_close(&fit.values(), &values);
        let found: Vec<f64> = fit.coefficients.iter().map(|found| found.margin).collect();
        assert_close(&found, &margins);
    }
    let [coded, replicated] =
        model.fits().map(|fit| [fit.r_squared, fit.error, fit.left_out_error]);
    assert_close(&coded, &[0.963012, 0.116241, 0.123863]);
    assert_close(&replicated, &[0.94247, 0.1259, 0.181461]);
    assert_eq!((plot.agreeing_count(), plot.decided_count()), (Some(38), 42));
}

#[test]
fn the_curve_and_the_band_of_the_thesis_are_those_of_scipy() {
    let plot = of_thesis();
    let rates = [2e5, 1e6].map(|size| plot.crossing_at_size(size).unwrap().rate_mbit);
    assert_close(&rates, &[38.978511, 56.322784]);
    let slice = plot.slice(25.0).unwrap();
    assert_close(&slice.baseline_faster.unwrap(), &[1024.0, 63_438.128]);
    assert_close(&slice.subject_faster.unwrap(), &[110_704.49, 1e6]);
    assert_eq!(plot.curve.len(), 1);
    assert_close(&[plot.curve[0].last().unwrap().value_bytes], &[1e6]);
}

#[test]
fn the_curve_of_a_known_model_is_found_within_the_measured_range() {
    // The systems break even where two transfers take 2 ms, at 125 B per Mbit/s.
    let figure = figure(GRID, coded_takes(3.0));
    let plot = first_plot(&figure);
    assert_within(ROUNDING, &plot.model.as_ref().unwrap().subject.values()[..3], &[3.0, 10.0, 3.0]);
    let curve = plot.curve.concat();
    assert!(curve.len() > 100);
    for point in curve {
        assert_within(ROUNDING, &[point.value_bytes], &[125.0 * point.rate_mbit]);
    }
    assert_eq!(plot.crossing_at_rate(5.0), None);
    assert_eq!(plot.crossing_at_size(1_048_576.0), None);
    assert_eq!(plot.agreeing_count(), Some(12));
}

#[test]
fn headers_get_a_term_if_the_latencies_have_them() {
    let figure = figure(GRID, |parameters| 1.0 + 2000.0 * 8e-3 / parameters.rate_mbit);
    let model = first_plot(&figure).model.as_ref().unwrap();
    assert_within(ROUNDING, &model.baseline.values(), &[1.0, 10.0, 5.0, 2.0]);
}

#[test]
fn systems_that_tie_for_small_values_have_no_curve() {
    let figure = figure(GRID, scattered);
    let plot = first_plot(&figure);
    assert!(plot.curve.is_empty());
    assert!(plot.slices.iter().any(|slice| slice.has(Outcome::Indistinguishable)));
    assert!(plot.slices.iter().all(|slice| slice.has(Outcome::SubjectFaster)));
}

#[test]
fn a_grid_that_cannot_determine_the_model_keeps_its_points() {
    let small = "axes.value_bytes = [256, 65536]\naxes.rate_mbit = [10, 100]";
    // Size and bandwidth rise together, so the transfer time is the same everywhere.
    let cases: Vec<String> =
        (1..7).map(|step| format!("{{ value_bytes = {step}000, rate_mbit = {step}0 }}")).collect();
    let diagonal = format!("cases = [{}]", cases.join(", "));
    for (keys, error, count) in
        [(small, FitError::TooFewPoints { needed: 5 }, 4), (&diagonal, FitError::RankDeficient, 6)]
    {
        let figure = figure(keys, coded_takes(3.0));
        let plot = first_plot(&figure);
        assert_eq!((plot.model.as_ref().err(), plot.points.len()), (Some(&error), count));
        assert!(plot.slices.is_empty() && plot.curve.is_empty());
    }
}

#[test]
fn each_code_has_a_panel_and_only_the_setup_of_the_thesis_gets_its_panel() {
    let with = |keys: &str| figure(&format!("{GRID}\n{keys}"), coded_takes(3.0));
    let codes = with("axes.code = ['2+3', '3+2']\nfixed.links = 'shared'");
    let names: Vec<&str> = codes.panels.iter().map(Panel::name).collect();
    assert_eq!(names, ["EC 2+3", "EC 3+2"]);
    assert_eq!(with("fixed.code = '2+3'").split, None);
    assert_eq!(with("fixed.code = '2+3'\nfixed.links = 'shared'").split, Some(Split::Source));
}
