//! What a run needs before its first trial: folders, space and locks. A dry run checks the same.

use super::RunError;
use super::plan::Plan;
use crate::machine::guard::{self, Alone};
use crate::model::trial::TrialTarget;
use crate::results::atomic_file::check_writable;
use std::path::Path;

impl Plan {
    /// Refuses all that the run would refuse of this machine and its folder, and changes nothing.
    pub fn check(&self) -> Result<(), RunError> {
        for name in ["summary.md", "trials/any", "work/any", "figures/any"] {
            let path = self.out.join(name);
            // What does not exist yet must be possible in the last folder that does.
            let new = path.ancestors().take_while(|part| !is_there(part)).last();
            check_writable(new.unwrap_or(&path))?;
        }
        self.overrides_of_folder()?;
        self.check_space()?;
        Ok(guard::check_lock()?)
    }

    pub(super) fn check_space(&self) -> Result<(), RunError> {
        let folder = self.out.ancestors().find(|part| part.exists()).unwrap_or(Path::new("."));
        Ok(guard::check_space(folder, guard::needed_bytes(&self.trials))?)
    }

    /// Takes the locks of the run. Simulated runs share the machine with each other, but no folder.
    pub fn reserve(&self) -> Result<Vec<Alone>, RunError> {
        if self.trials.iter().any(|trial| trial.parameters().target != TrialTarget::Sim) {
            return Ok(vec![guard::alone()?]);
        }
        let machine = guard::among_simulations()?;
        let folder =
            self.request.share.is_none().then(|| guard::alone_in(&self.out)).transpose()?;
        Ok([machine].into_iter().chain(folder).collect())
    }
}

fn is_there(path: &Path) -> bool {
    path.exists() || path.as_os_str().is_empty()
}
