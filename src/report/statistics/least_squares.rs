//! Linear least squares on relative errors, for observations that span orders of magnitude.

use statrs::distribution::{ContinuousCDF as _, StudentsT};
use thiserror::Error;

/// The coefficients that minimise the sum of the squared relative errors.
#[derive(Clone, Debug)]
pub struct Fit {
    pub coefficients: Vec<Coefficient>,
    /// The share of the squared relative errors of the best constant that the fit removes.
    pub r_squared: f64,
    /// The mean size of the relative errors.
    pub error: f64,
    /// The same, if each observation is predicted from all others.
    pub left_out_error: f64,
    /// For each observation, the coefficients of the fit without it.
    pub left_out: Vec<Vec<f64>>,
    /// The number of standard errors that a 95 % interval extends to either side.
    pub student_factor: f64,
}

#[derive(Clone, Copy, Debug)]
pub struct Coefficient {
    pub value: f64,
    /// Half the width of its 95 % confidence interval.
    pub margin: f64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum FitError {
    #[error("the model needs at least {needed} points")]
    TooFewPoints { needed: usize },
    #[error("the points do not determine all terms of the model")]
    RankDeficient,
}

struct Solution {
    coefficients: Vec<f64>,
    /// The variance of each coefficient, per unit of the variance of the errors.
    variances: Vec<f64>,
}

impl Fit {
    /// Fits the `observed` values, which are above 0. `terms` has a row for each of them.
    ///
    /// # Errors
    /// Unless the terms are still overdetermined when any one observation is left out.
    pub fn new(terms: &[Vec<f64>], observed: &[f64]) -> Result<Self, FitError> {
        let count = observed.len();
        let term_count = terms.first().map_or(0, Vec::len);
        let needed = term_count + 2;
        if count < needed {
            return Err(FitError::TooFewPoints { needed });
        }
        // Dividing each equation by its observation makes its residual a relative error.
        let solve_without = |omitted: Option<usize>| {
            let rows = (0..count).filter(|row| Some(*row) != omitted);
            let column = |term: usize| {
                Vec::from_iter(rows.clone().map(|row| terms[row][term] / observed[row]))
            };
            solve(&Vec::from_iter((0..term_count).map(column)))
        };
        let Solution { coefficients, variances } = solve_without(None)?;
        let mut left_out = Vec::new();
        for row in 0..count {
            left_out.push(solve_without(Some(row))?.coefficients);
        }
        let error_at =
            |row: usize, coefficients: &[f64]| dot(&terms[row], coefficients) / observed[row] - 1.0;
        let errors: Vec<f64> = (0..count).map(|row| error_at(row, &coefficients)).collect();
        let left_out_errors: Vec<f64> =
            (0..count).map(|row| error_at(row, &left_out[row])).collect();

        let freedom = (count - term_count) as f64;
        let student = StudentsT::new(0.0, 1.0, freedom).expect("at least two degrees are left");
        let student_factor = student.inverse_cdf(0.975);
        let error_variance = dot(&errors, &errors) / freedom;
        let with_margin = |(value, variance): (f64, f64)| Coefficient {
            value,
            margin: student_factor * (variance * error_variance).sqrt(),
        };
        Ok(Self {
            coefficients: coefficients.into_iter().zip(variances).map(with_margin).collect(),
            r_squared: r_squared(observed, &errors),
            error: mean_size(&errors),
            left_out_error: mean_size(&left_out_errors),
            left_out,
            student_factor,
        })
    }

    pub fn values(&self) -> Vec<f64> {
        self.coefficients.iter().map(|coefficient| coefficient.value).collect()
    }
}

impl Coefficient {
    /// True if their intervals do not overlap.
    pub fn differs_from(self, other: Self) -> bool {
        (self.value - other.value).abs() > self.margin + other.margin
    }
}

pub fn dot(left: &[f64], right: &[f64]) -> f64 {
    left.iter().zip(right).map(|(left, right)| left * right).sum()
}

/// The coefficients with which the sum of the `columns` comes closest to 1 in every row.
///
/// A coefficient depends only on the part of its column that the other columns cannot explain (the
/// Frisch-Waugh-Lovell theorem).
fn solve(columns: &[Vec<f64>]) -> Result<Solution, FitError> {
    let mut solution = Solution { coefficients: Vec::new(), variances: Vec::new() };
    for (index, column) in columns.iter().enumerate() {
        let mut basis = Vec::new();
        for other in columns[..index].iter().chain(&columns[index + 1..]) {
            basis.push(independent_part(other, &basis)?);
        }
        let own = independent_part(column, &basis)?;
        let target = residual(&vec![1.0; column.len()], &basis);
        let variance = dot(&own, &own).recip();
        solution.coefficients.push(dot(&own, &target) * variance);
        solution.variances.push(variance);
    }
    Ok(solution)
}

/// The residual of `column`. Fails if it is so short that it may consist of rounding errors.
fn independent_part(column: &[f64], basis: &[Vec<f64>]) -> Result<Vec<f64>, FitError> {
    let part = residual(column, basis);
    let share = (dot(&part, &part) / dot(column, column)).sqrt();
    if share >= INDEPENDENT_SHARE_MIN { Ok(part) } else { Err(FitError::RankDeficient) }
}

/// The part of `vector` that is orthogonal to an orthogonal `basis` (modified Gram-Schmidt).
fn residual(vector: &[f64], basis: &[Vec<f64>]) -> Vec<f64> {
    let mut rest = vector.to_vec();
    for direction in basis {
        let factor = dot(&rest, direction) / dot(direction, direction);
        for (value, step) in rest.iter_mut().zip(direction) {
            *value -= factor * step;
        }
    }
    rest
}

fn r_squared(observed: &[f64], relative_errors: &[f64]) -> f64 {
    let inverses: Vec<f64> = observed.iter().map(|value| value.recip()).collect();
    let constant = inverses.iter().sum::<f64>() / dot(&inverses, &inverses);
    let total: f64 = inverses.iter().map(|inverse| (constant * inverse - 1.0).powi(2)).sum();
    // Equal observations leave nothing to explain.
    if total > f64::EPSILON { 1.0 - dot(relative_errors, relative_errors) / total } else { 1.0 }
}

fn mean_size(values: &[f64]) -> f64 {
    values.iter().map(|value| value.abs()).sum::<f64>() / values.len() as f64
}

const INDEPENDENT_SHARE_MIN: f64 = 1e-9;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_has_the_coefficients_and_variances_of_the_normal_equations() {
        // The normal matrix is [[5, 4], [4, 6]], its determinant 14, and the right side [3, 4].
        let solution = solve(&[vec![2.0, 1.0, 0.0], vec![1.0, 2.0, 1.0]]).unwrap();
        let found = solution.coefficients.iter().chain(&solution.variances);
        for (found, expected) in found.zip([2.0, 8.0, 6.0, 5.0]) {
            assert!((found * 14.0 - expected).abs() < 1e-12, "{found} is not {expected}/14");
        }
    }

    #[test]
    fn nearly_parallel_terms_of_very_different_sizes_are_told_apart() {
        let terms = Vec::from_iter((0..6).map(|step| vec![1e-6, 1e9 + f64::from(step) * 1e3]));
        let observed = Vec::from_iter(terms.iter().map(|row| dot(row, &[2e6, 3e-9])));
        let found = Fit::new(&terms, &observed).unwrap().values();
        assert!((found[0] / 2e6 - 1.0).abs() + (found[1] / 3e-9 - 1.0).abs() < 1e-8, "{found:?}");
    }

    #[test]
    fn a_term_that_is_zero_infinite_or_a_multiple_of_another_is_refused() {
        for second in [[0.0; 3], [1.0, f64::INFINITY, 1.0], [0.1, 0.2, 0.3]] {
            let solved = solve(&[vec![1.0, 2.0, 3.0], second.to_vec()]);
            assert_eq!(solved.err(), Some(FitError::RankDeficient), "{second:?}");
        }
    }
}
