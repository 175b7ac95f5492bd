//! Claims from `claims.toml` and their verdicts, decided from results alone.
//!
//! A claim compares a ratio of one metric at two points (or one number) with a threshold that was
//! committed before the run. A check is decided in the same way but is no finding: it tests that
//! the harness and the code do what arithmetic or their design predicts.
//!
//! Where the number of repeats is fixed, claims and checks are one family, whose p values are
//! corrected by Holm's method. Where the runner chooses it, [`crate::answer`] decides. A claim that
//! the trials do not decide is undecided, with the reason.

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
    /// Decides all claims together, from trials whose number was fixed before they ran.
    pub fn decide(&self, results: &[TrialResult]) -> Vec<Decided> {
        let predictions = decide_fixed(self, &Trial::from_results(results));
        predictions.iter().map(Prediction::to_decided).collect()
    }
}

/// Decided claims as a Markdown table. The caller passes either findings or checks.
pub fn markdown<'a>(decided: impl IntoIterator<Item = &'a Decided>) -> String {
    let predictions: Vec<Prediction> =
        decided.into_iter().cloned().map(Prediction::from_decided).collect();
    table(&predictions)
}
