//! The predictions in `claims.toml` and their verdicts, which depend only on the results.
//!
//! A prediction compares the ratio of a metric at two points, or its value at one point, with a
//! threshold that was fixed before the run. A sanity check is decided in the same way but is not a
//! finding: it verifies that the harness and the implementation behave as their design or an
//! analytical model predicts.
//!
//! When the number of repetitions is fixed, predictions and sanity checks form one family, whose
//! p-values are corrected with Holm's method. When the runner chooses the number adaptively, see
//! [`crate::answer`]. If the trials are inconclusive, the prediction is reported as undecided, with
//! the reason.

pub use crate::analysis::predictions::claims_json::{Decided, Verdict};
pub use crate::analysis::predictions::{
    Claim, Claims, ClaimsFileError, Direction, Wording, Wordings,
};
pub use crate::output::claims::TOO_FEW;

use crate::analysis::predictions::{Prediction, decide_fixed};
use crate::output::claims::table;
use crate::trials::Trial;
use distkv_experiment::result::TrialResult;

impl Claims {
    /// Decides all predictions as one family, from trials whose number was fixed in advance.
    pub fn decide(&self, results: &[TrialResult]) -> Vec<Decided> {
        let predictions = decide_fixed(self, &Trial::from_results(results));
        predictions.iter().map(Prediction::to_decided).collect()
    }
}

/// Formats verdicts as a Markdown table. Pass either predictions or sanity checks, not both.
pub fn markdown<'a>(decided: impl IntoIterator<Item = &'a Decided>) -> String {
    let predictions: Vec<Prediction> =
        decided.into_iter().cloned().map(Prediction::from_decided).collect();
    table(&predictions)
}
