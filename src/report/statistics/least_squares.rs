//! Linear least squares on relative errors, for observations that span orders of magnitude.

use nalgebra::DMatrix;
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
        let design =
            DMatrix::from_fn(count, term_count, |row, column| terms[row][column] / observed[row]);
        let Solution { coefficients, variances } = solve(design.clone())?;
        let mut left_out = Vec::new();
        for row in 0..count {
            left_out.push(solve(design.clone().remove_row(row))?.coefficients);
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

/// The coefficients with which each row of `design` comes closest to 1.
fn solve(mut design: DMatrix<f64>) -> Result<Solution, FitError> {
    // With columns of equal length, the test of the rank does not depend on their units.
    let lengths: Vec<f64> = design.column_iter().map(|column| column.norm()).collect();
    if !lengths.iter().all(|length| length.is_normal()) {
        return Err(FitError::RankDeficient);
    }
    for (mut column, length) in design.column_iter_mut().zip(&lengths) {
        column /= *length;
    }
    let svd = design.svd(true, true);
    if svd.rank(SINGULAR_VALUE_MIN) < lengths.len() {
        return Err(FitError::RankDeficient);
    }
    let inverse = svd.pseudo_inverse(0.0).expect("both factors were computed");
    let mut solution = Solution { coefficients: Vec::new(), variances: Vec::new() };
    for (row, length) in inverse.row_iter().zip(lengths) {
        solution.coefficients.push(row.sum() / length);
        solution.variances.push(row.norm_squared() / length.powi(2));
    }
    Ok(solution)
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

const SINGULAR_VALUE_MIN: f64 = 1e-9;
