//! What experiment files and the files beside them define: figures, questions, claims and prices.

use super::FolderError;
use crate::claims::{Claim, Claims, ClaimsFileError, Wordings};
use crate::cost::Prices;
use crate::figure;
use crate::page::RunState;
use crate::result::TrialResult;
use distkv_experiment::folder::{USUAL, folder_of, resolved_with};
use distkv_experiment::spec::catalogue::{Catalogue, Entry};
use distkv_experiment::spec::recorded::WorkloadSource;
use distkv_experiment::spec::{BUILT_IN_CLAIMS, BUILT_IN_PRICES, Experiment, kept};
use distkv_experiment::{ClaimPoints, Plan, PlanError, Request};
use distkv_store::system::quoting::file_name_part;
use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::path::Path;

/// The definitions of some experiments.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Definitions {
    /// The experiments, in the order of the catalogue.
    pub experiments: Vec<Experiment>,
    /// Their questions and order.
    pub catalogue: Catalogue,
    /// The claims about them.
    pub claims: Claims,
    /// The names of those claims, and the sentences of their answers.
    pub wordings: Wordings,
    /// The prices of what their operations take.
    pub prices: Prices,
}

impl Definitions {
    /// The experiments at `path`, with the claims and prices beside them or the built-in ones.
    pub fn read(path: &Path) -> Result<Self, FolderError> {
        Self::read_with(path, WorkloadSource::Files)
    }

    /// Like [`Self::read`], with these `workloads`.
    pub(super) fn read_with(
        path: &Path,
        workloads: WorkloadSource<'_>,
    ) -> Result<Self, FolderError> {
        let (experiments, catalogue) = Catalogue::read_with(path, workloads)?;
        let (mut claims, mut wordings) =
            read_beside(path, "claims.toml", BUILT_IN_CLAIMS, Claims::parse_named)?;
        let has_claims = |one: &(_, &Entry)| !one.1.claims.is_empty();
        for (Experiment { file, .. }, entry) in
            experiments.iter().zip(&catalogue.entries).filter(has_claims)
        {
            // Claims about other experiments would only widen the intervals of a user's own.
            claims.claims.retain(|claim| catalogue.get(&claim.experiment).is_some());
            let text = toml::Table::from_iter([("claims".to_owned(), entry.claims.clone().into())]);
            let (own, words) =
                Claims::parse_named(&format!("the claims of {file}"), &text.to_string())?;
            claims.claims.extend(own.claims);
            wordings.extend(words);
        }
        Ok(Self { experiments, catalogue, claims, wordings, prices: Self::prices_at(path)? })
    }

    /// The prices beside the experiments at `path`, or the built-in ones.
    pub fn prices_at(path: &Path) -> Result<Prices, ClaimsFileError> {
        read_beside(path, "prices.toml", BUILT_IN_PRICES, Prices::parse)
    }

    /// Plans `request`, whose `only` may also name claims, by their ids or names.
    pub fn plan(&self, mut request: Request, notice: &dyn Fn(&str)) -> Result<Plan, PlanError> {
        let all = &self.experiments;
        request.only.retain(|given| {
            let given = given.trim();
            let is_it = |claim: &&Claim| {
                let name = self.wordings.get(&claim.id).and_then(|wording| wording.name.as_ref());
                [&claim.id].into_iter().chain(name).any(|own| own.eq_ignore_ascii_case(given))
                    && all.iter().any(|one| one.id == claim.experiment)
            };
            let is_experiment = all.iter().any(|one| one.is_selected(all, given));
            let claim = self.claims.claims.iter().find(is_it).filter(|_| !is_experiment);
            request.claims.extend(claim.map(|claim| ClaimPoints {
                name: given.to_owned(),
                id: claim.id.clone(),
                experiment: claim.experiment.clone(),
                sides: claim.sides(),
            }));
            claim.is_none()
        });
        for entry in &self.catalogue.entries {
            let own = self.wordings.values().filter(|wording| {
                self.claims
                    .claims
                    .iter()
                    .any(|one| one.id == wording.id && one.experiment == entry.id)
            });
            let is_known = |name: &&String| {
                own.clone().any(|one| one.id == **name || one.name.as_ref() == Some(name))
            };
            // A file of claims may be for other experiments altogether.
            let asked = entry.claims_of(&request.profile).filter(|_| own.clone().next().is_some());
            for name in asked.into_iter().flatten().filter(|name| !is_known(name)) {
                notice(&format!(
                    "{}: its profile asks the claim '{name}', which it does not have",
                    entry.id
                ));
            }
        }
        Plan::new(request, |trial| self.claims.need(trial), notice)
    }

    /// Refuses a figure of `plan` that cannot be drawn. `notice` gets a line for each that this run
    /// will not draw whole.
    pub fn check_figures(plan: &Plan, notice: &dyn Fn(&str)) -> Result<(), FolderError> {
        let mut planned = plan.experiments.clone();
        plan.overrides.let_follow(&mut planned);
        plan.efforts.keep_wanted_figures(&mut planned);
        for (planned, file) in planned.iter().zip(&plan.files).filter(|one| one.0.repeats > 0) {
            let in_file = |error| FolderError::Other(format!("{}: {error}", file.file));
            figure::check_plan(planned, file)
                .map_err(in_file)?
                .iter()
                .for_each(|line| notice(line));
        }
        Ok(())
    }

    /// The definitions for `results`, which are in `dir`. Each experiment and its claims are from the
    /// path that it was run from. All else is from the first of these paths, whichever was run last:
    /// from the usual one if any experiment was run from there.
    pub(super) fn of_run(
        dir: &Path,
        results: &[TrialResult],
        workloads: WorkloadSource<'_>,
        notice: &dyn Fn(&str),
    ) -> Result<Self, FolderError> {
        let usual = Path::new(USUAL);
        let options = RunState::read(dir)?.options;
        let given = |id: &str| options.get(id)?.iter().find(|option| option.0 == "--experiments");
        let ids = results.iter().map(|result| result.trial.experiment.as_str());
        let known: BTreeMap<&str, &Path> =
            ids.map(|id| (id, given(id).map_or(usual, |option| Path::new(&option.1)))).collect();
        let paths: BTreeSet<(bool, &Path)> =
            known.values().map(|path| (folder_of(path) != usual, *path)).collect();
        let first = paths.first().map_or(usual, |first| first.1);
        let path_of = |id: &str| known.get(id).copied().unwrap_or(first);
        let mut all = Self {
            experiments: Vec::new(),
            catalogue: Catalogue::default(),
            claims: Claims { claims: Vec::new() },
            wordings: Wordings::new(),
            prices: Prices::built_in()?,
        };
        for (_, path) in paths {
            let copy = kept::in_place_of_with(dir, path, workloads).map(|own| dir.join(own));
            let found = copy.as_deref().unwrap_or(path);
            let Some(mut own) = Self::readable(found, workloads, notice) else { continue };
            let is_own = |id: &str| path_of(id) == path;
            all.experiments.extend(own.experiments.into_iter().filter(|one| is_own(&one.id)));
            let entries = own.catalogue.entries.into_iter();
            all.catalogue.entries.extend(entries.filter(|one| is_own(&one.id)));
            for claim in own.claims.claims.into_iter().filter(|one| is_own(&one.experiment)) {
                all.wordings.extend(own.wordings.remove_entry(&claim.id));
                all.claims.claims.push(claim);
            }
            if path == first {
                all.prices = own.prices;
            }
        }
        // Every claim widens the intervals of all, so later ones would undo the verdicts of older runs.
        let is_later = |id: &str| {
            id.strip_prefix('T').and_then(|number| number.parse().ok()) > Some(LAST_WITHOUT_COPIES)
        };
        let was_run = |claim: &Claim| {
            results.iter().any(|result| {
                result.trial.experiment == claim.experiment
                    && claim.sides().iter().any(|side| result.trial.parameters().has(side))
            })
        };
        if !kept::has_copies(dir)
            && !all.claims.claims.iter().any(|claim| is_later(&claim.id) && was_run(claim))
        {
            all.claims.claims.retain(|claim| !is_later(&claim.id));
        }
        // Figures are stored by their ids, which are unique only among the files of one path.
        let mut taken = BTreeSet::new();
        for one in &mut all.experiments {
            for figure in &mut one.figures {
                if !taken.insert(figure.id.to_ascii_lowercase()) {
                    let new = format!("{}-{}", file_name_part(&one.id), figure.id);
                    let old = std::mem::replace(&mut figure.id, new.clone());
                    for entry in all.catalogue.entries.iter_mut().filter(|entry| entry.id == one.id)
                    {
                        let panels = entry.panels.remove(&old);
                        entry.panels.extend(panels.map(|panels| (new.clone(), panels)));
                    }
                }
            }
        }
        Ok(all)
    }

    /// The definitions at `path` or, if it is missing or broken, those at the usual path.
    fn readable(path: &Path, workloads: WorkloadSource<'_>, notice: &dyn Fn(&str)) -> Option<Self> {
        let usual = Path::new(USUAL);
        let found = if path == usual || resolved_with(path, workloads).exists() {
            Self::read_with(path, workloads).map_err(|error| error.to_string())
        } else {
            Err(format!("{}: not found", path.display()))
        };
        let found = found.inspect_err(|problem| notice(problem)).ok();
        if found.is_some() || path == usual {
            found
        } else {
            Self::readable(usual, workloads, notice)
        }
    }
}

/// The number of the last claim of the versions whose runs keep no copy of their claims.
const LAST_WITHOUT_COPIES: u32 = 67;

/// Parses the file `name` in the folder of claims, or `built_in` if there is no such file.
fn read_beside<T>(
    experiments: &Path,
    name: &str,
    built_in: &str,
    parse: fn(&str, &str) -> Result<T, ClaimsFileError>,
) -> Result<T, ClaimsFileError> {
    let path = folder_of(experiments).join("claims").join(name);
    let file = path.display().to_string();
    match distkv_store::system::text::read(&path) {
        Ok(text) => parse(&file, &text),
        Err(error) if error.kind() == ErrorKind::NotFound => parse(name, built_in),
        Err(error) => Err(ClaimsFileError { file, reason: error.to_string() }),
    }
}
