//! The points that the `of`, `over` and `at` of a block select from a dataset, and their comparison.

use super::comparison::{Comparison, Outcome};
use super::dataset::{Condition, Dataset, Observation};
use super::quantities::Facts;
use crate::figures::Place;
use crate::names::plain_value;
use crate::points::Point;
use crate::trials::{ParameterList, matches};
use distkv_core::types::WriteTo;
use distkv_experiment::{BaselineBy, PHASE, Parameters, Wording, language, terms};
use serde_json::Value;
use std::collections::BTreeSet;

/// The parameters that follow from the size of a cluster.
const SIZE: [&str; 5] = ["nodes", "code", "k", "m", "copies"];
/// The further parameters that the name of a system expresses.
const NAMED: [&str; 3] = ["policy", "store", "write_to"];

/// A block, applied to a dataset.
pub struct Selection<'a> {
    pub dataset: &'a Dataset<'a>,
    /// The `at` of the block, with the values that `highest` and `lowest` stand for.
    pub at: ParameterList,
    block: &'a Wording,
    members: Vec<Member<'a>>,
    /// None for the best system.
    subject: Option<Selector<'a>>,
    /// None for the baseline, or for the second best system if there is no baseline.
    reference: Option<Selector<'a>>,
}

/// A comparison, with the points behind its outcomes.
pub struct Selected<'a> {
    pub comparison: Comparison,
    pub facts: Facts<'a>,
}

/// What `of` or `over` names.
enum Selector<'a> {
    /// The system with this index.
    System(usize),
    /// All points that have these values, as in `policy=craft write_to=any`.
    Values(Vec<(&'a str, &'a str)>),
    /// A name that the dataset lacks.
    Unknown,
}

/// An observation with the point that it plots.
#[derive(Clone, Copy)]
struct Member<'a> {
    observation: &'a Observation<'a>,
    point: &'a Point<'a>,
}

impl<'a> Selection<'a> {
    /// `points` are those of the experiment.
    pub fn new(dataset: &'a Dataset<'a>, points: &[&'a Point<'a>], block: &'a Wording) -> Self {
        let member = |observation| Some(Member { observation, point: observation.point(points)? });
        let members: Vec<Member<'_>> = dataset.observations.iter().filter_map(member).collect();
        let selector = |text: &'a String| Selector::parse(text, dataset);
        Self {
            dataset,
            at: wanted_values(block, &members),
            block,
            members,
            subject: block.of.as_ref().map(selector),
            reference: block.over.as_ref().map(selector),
        }
    }

    /// The `of` or `over` of the block, if it selects no point.
    pub fn unknown_system(&self) -> Option<&'a str> {
        let names = self.block.of.iter().chain(&self.block.over).map(String::as_str);
        let selectors = self.subject.iter().chain(&self.reference);
        let mut named = names.zip(selectors);
        named.find(|(_, selector)| self.selected(selector).is_empty()).map(|(name, _)| name)
    }

    /// All that `at` selects, whatever its system.
    pub fn observations(&self) -> impl Iterator<Item = (&'a Observation<'a>, &'a Point<'a>)> {
        let selected = self.members.iter().filter(|member| self.is_wanted(member));
        selected.map(|member| (member.observation, member.point))
    }

    fn is_wanted(&self, member: &Member<'_>) -> bool {
        self.at.iter().all(|(key, wanted)| member.has(key, wanted))
    }

    /// None if the dataset lacks the numbers, or if a system would be compared with itself.
    pub fn comparison(&self) -> Option<Selected<'a>> {
        if self.reference.is_some() {
            return self.best_against(self.reference.as_ref());
        }
        if self.dataset.has_ratios() || self.dataset.baseline.is_some() {
            return self.best_against(self.dataset.baseline.map(Selector::System).as_ref());
        }
        // Against the second best, the best system has the least lead that is not negative.
        let advantage = |found: &Selected<'_>| found.comparison.mean_advantage();
        self.systems()
            .filter_map(|reference| self.best_against(Some(&reference)))
            .filter(|found| self.subject.is_some() || advantage(found) >= 0.0)
            .min_by(|left, right| advantage(left).total_cmp(&advantage(right)))
    }

    fn systems(&self) -> impl Iterator<Item = Selector<'a>> {
        (0..self.dataset.systems.len()).map(Selector::System)
    }

    /// Without a `reference`, each point is compared with its own baseline.
    fn best_against(&self, reference: Option<&Selector<'_>>) -> Option<Selected<'a>> {
        if let Some(subject) = &self.subject {
            return self.between(subject, reference);
        }
        self.systems().filter_map(|subject| self.between(&subject, reference)).reduce(
            |best, next| if next.comparison.rank() > best.comparison.rank() { next } else { best },
        )
    }

    fn between(
        &self,
        subject: &Selector<'_>,
        reference: Option<&Selector<'_>>,
    ) -> Option<Selected<'a>> {
        let mut subjects = self.selected(subject);
        subjects.retain(|member| self.is_wanted(member));
        let pairs = match reference {
            Some(reference) => self.pairs(&subjects, reference),
            None => subjects.iter().map(|member| (*member, None)).collect(),
        };
        let (subjects, references): (Vec<_>, Vec<_>) = pairs.iter().copied().unzip();
        let references: Vec<Member<'_>> = references.into_iter().flatten().collect();
        let names = [self.name(&subjects)?, self.name(&references).or_else(|| self.baseline())?];
        let (mut outcomes, mut facts) = (Vec::new(), Facts::new(self.dataset.metric()));
        for &(member, other) in &pairs {
            let Some(mut outcome) = self.outcome(member, other) else { continue };
            outcome.conditions.extend(self.own_parameters(member, &subjects));
            facts.add(&outcome, member.point, other.map(|other| other.point));
            outcomes.push(outcome);
        }
        let mut are_kept = facts.keep_passing(&self.block.filter).into_iter();
        outcomes.retain(|_| are_kept.next() == Some(true));
        Some(Selected {
            comparison: Comparison::from_outcomes(self.dataset, names, outcomes)?,
            facts,
        })
    }

    /// The members that `selector` selects, without the simulated twins of measured systems.
    fn selected(&self, selector: &Selector<'_>) -> Vec<Member<'a>> {
        let mut selected = self.members.clone();
        selected.retain(|member| selector.selects(member));
        let indices: BTreeSet<usize> =
            selected.iter().map(|member| member.observation.system).collect();
        let systems = &self.dataset.systems;
        selected.retain(|member| {
            let own = member.observation.system;
            indices.range(..own).all(|&other| systems[other].parameters != systems[own].parameters)
        });
        selected
    }

    /// Those `subjects` that have a counterpart among the points of `reference`, each with it. That
    /// has the size of a baseline, unless none has and the block means one particular system.
    fn pairs(
        &self,
        subjects: &[Member<'a>],
        reference: &Selector<'_>,
    ) -> Vec<(Member<'a>, Option<Member<'a>>)> {
        let mut candidates = self.members.clone();
        candidates.retain(|member| reference.selects(member));
        let paired = |size_fits: &dyn Fn(&Member<'_>, &Member<'_>) -> bool| {
            let mut pairs = Vec::new();
            for subject in subjects.iter().filter(|subject| !reference.selects(subject)) {
                let fitting = candidates.iter().filter(|other| {
                    size_fits(subject, other) && self.share_conditions(subject, other, reference)
                });
                if let Some(other) = fitting.min_by_key(|other| subject.distance(other))
                    && !subject.point.parameters().is_equivalent_to(other.point.parameters())
                {
                    pairs.push((*subject, Some(*other)));
                }
            }
            pairs
        };
        let of_same_size = paired(&|subject, other| subject.size_class() == other.size_class());
        if !of_same_size.is_empty() {
            return of_same_size;
        }
        let names_size =
            matches!(reference, Selector::System(_)) || SIZE.iter().any(|key| reference.fixes(key));
        paired(&|subject, other| {
            (names_size || subject.point.parameters().baseline_by != BaselineBy::Tolerance)
                && candidates.iter().all(|rest| rest.size_class() == other.size_class())
        })
    }

    /// True if the scenarios of the two differ at most in their size and in what `reference` fixes.
    fn share_conditions(
        &self,
        subject: &Member<'_>,
        other: &Member<'_>,
        reference: &Selector<'_>,
    ) -> bool {
        let theirs = self.dataset.conditions(other.observation);
        self.dataset.conditions(subject.observation).iter().all(|condition| match condition {
            Condition::Parameter { key, .. } if SIZE.contains(&key.as_str()) => true,
            Condition::Parameter { key, .. } if reference.fixes(key) => true,
            Condition::Parameter { .. } | Condition::Phase { .. } => theirs.contains(condition),
        })
    }

    fn outcome(&self, subject: Member<'_>, other: Option<Member<'_>>) -> Option<Outcome> {
        let dataset = self.dataset;
        // A system that differs from the baseline in a further parameter of a panel has no pairs.
        let has_pairs = dataset.panel.is_none()
            || dataset.of_system(subject.observation.system).any(|own| own.row.ratio.is_some());
        let is_paired = other.is_none_or(|other| {
            has_pairs
                && other.observation.row.pairing.is_baseline
                && other.size_class() == subject.size_class()
                && self.share_conditions(&subject, &other, &Selector::Unknown)
        });
        let other = other.map(|other| other.observation);
        Outcome::between(dataset, subject.observation, other, is_paired)
    }

    /// The parameters that tell the system of `member` from those of the `others`.
    fn own_parameters(&self, member: Member<'_>, others: &[Member<'_>]) -> Vec<Condition> {
        let parameters = self.dataset.systems[member.observation.system].parameters.iter();
        parameters
            .filter(|(key, value)| others.iter().any(|other| !other.has(key, value)))
            .map(|(key, value)| Condition::from_parameter(key, value))
            .collect()
    }

    /// The name that a sentence has for all `members`; None if there are none.
    fn name(&self, members: &[Member<'_>]) -> Option<String> {
        let observation = members.first()?.observation;
        let parameters = &self.dataset.systems[observation.system].parameters;
        let defaults = Parameters::default().by_name();
        let is_in_name = |(key, value): (&str, &Value)| {
            SIZE.contains(&key) || NAMED.contains(&key) || defaults.get(key) == Some(value)
        };
        let tells_systems_apart = parameters.contains("policy") || parameters.contains("code");
        let is_renamed = observation.panel.series[observation.row.series].is_renamed;
        if is_renamed || !tells_systems_apart || !parameters.iter().all(is_in_name) {
            return Some(self.dataset.system_name(observation.system));
        }
        let trials: Vec<&Parameters> =
            members.iter().map(|member| member.point.parameters()).collect();
        systems_in_sentence(&trials)
    }

    /// The name of the baselines that the dataset does not plot, or of which it has several.
    fn baseline(&self) -> Option<String> {
        Some(self.dataset.first_panel().baseline.as_ref()?.in_sentence.clone())
    }
}

impl<'a> Selector<'a> {
    fn parse(text: &'a str, dataset: &Dataset<'_>) -> Self {
        if let Some(index) = dataset.system_named(text) {
            return Self::System(index);
        }
        let pairs: Option<_> = text.split_whitespace().map(|pair| pair.split_once('=')).collect();
        pairs.map_or(Self::Unknown, Self::Values)
    }

    fn selects(&self, member: &Member<'_>) -> bool {
        match self {
            Self::System(index) => member.observation.system == *index,
            Self::Values(pairs) => {
                pairs.iter().all(|(key, wanted)| plain_value(member.value(key)) == *wanted)
            }
            Self::Unknown => false,
        }
    }

    fn fixes(&self, key: &str) -> bool {
        matches!(self, Self::Values(pairs) if pairs.iter().any(|(fixed, _)| *fixed == key))
    }
}

impl<'a> Member<'a> {
    fn value(&self, key: &str) -> &'a Value {
        self.observation.on_axis(key).unwrap_or_else(|| self.point.value(key))
    }

    fn has(&self, key: &str, wanted: &Value) -> bool {
        if key == PHASE
            && let Place::Phase(number) = self.observation.row.place
        {
            return matches(&number.into(), wanted);
        }
        matches(self.value(key), wanted)
    }

    fn size_class(&self) -> u32 {
        self.point.parameters().size_class()
    }

    /// The least is that of its baseline, and otherwise that of the most similar point.
    fn distance(&self, other: &Member<'_>) -> (bool, usize) {
        let differing =
            self.point.values().keys().filter(|key| self.value(key) != other.value(key));
        (!other.observation.row.pairing.is_baseline, differing.count())
    }
}

/// The system of all `trials` inside a sentence, without its code if they have several.
fn systems_in_sentence(trials: &[&Parameters]) -> Option<String> {
    let first = trials.first()?;
    let name = terms::system_in_sentence(first);
    if trials.iter().all(|trial| terms::system_in_sentence(trial) == name) {
        return Some(name);
    }
    let family = language::find(&format!("answer-family-{}", first.policy), &[])
        .unwrap_or_else(|| terms::policy_name(&first.policy));
    let has_any_node_writes = trials.iter().all(|trial| trial.write_to == WriteTo::Any);
    Some(if has_any_node_writes { terms::with_any_node_writes(&family) } else { family })
}

/// The `at` of `block`. The extremes of values that are no numbers are the ends of the x axis.
fn wanted_values(block: &Wording, members: &[Member<'_>]) -> ParameterList {
    let mut wanted = ParameterList::default();
    for (key, value) in &block.at {
        let rank = |member: &Member<'_>| {
            member.value(key).as_f64().unwrap_or(member.observation.row.position as f64)
        };
        let by_rank = |left: &&Member<'_>, right: &&Member<'_>| rank(left).total_cmp(&rank(right));
        let written = serde_json::to_value(value).unwrap_or_default();
        let extreme = match written.as_str() {
            _ if members.iter().any(|member| member.has(key, &written)) => None,
            Some("highest") => members.iter().max_by(by_rank),
            Some("lowest") => members.iter().min_by(by_rank),
            Some(_) | None => None,
        };
        wanted.push(key, extreme.map_or(written, |member| member.value(key).clone()));
    }
    wanted
}

#[cfg(test)]
mod tests {
    use crate::analysis::comparison::Comparison;
    use crate::analysis::samples::{LossSweep, compare};
    use crate::comparisons::Standing;
    use crate::figures::samples;
    use distkv_experiment::Experiment;
    use distkv_experiment::language::Catalogue;
    use distkv_experiment::sample::sample;

    const SIZES: &str = "baseline = 'replicate'\nfixed.baseline_by = 'tolerance'\ncases = [\
        { nodes = 3, policy = 'replicate' }, { nodes = 5, policy = 'replicate' },\
        { nodes = 3, policy = 'chain' }, { nodes = 5, policy = 'chain' },\
        { code = '2+1' }, { code = '4+2' }, { code = '4+2', write_to = 'any' }]";
    const OVER_CODES: &str = "kind = 'bars'\nx = 'code'\nseries = ['policy', 'write_to']";

    /// Coded clusters serve 120 ops/s, and the others 60 ops/s divided by their number of nodes.
    fn selected(points: &str, figure: &str, keys: &str) -> Option<Comparison> {
        let text = format!(
            "id = 'X'\nrepeats = 1\n{points}\n[[figures]]\nid = 'f'\ntitle = 'T'\n\
             y = 'throughput'\n{figure}"
        );
        let experiment = Experiment::parse("x.toml", &text).unwrap();
        let mut results = Vec::new();
        for trial in experiment.trials(1).unwrap() {
            let is_coded = trial.config.policy == "craft";
            let throughput = if is_coded { 120.0 } else { 60.0 / f64::from(trial.config.nodes) };
            let mut result = sample("X", 0, trial.config, 1000);
            result.phases[1].throughput_ops_per_s = throughput;
            results.push(result);
        }
        compare(&samples::figure(&experiment, &results), &results, keys)
    }

    fn ratios(comparison: Option<Comparison>) -> Vec<f64> {
        let outcomes = comparison.map(|found| found.outcomes).unwrap_or_default();
        outcomes.iter().map(|outcome| outcome.ratio.value().round()).collect()
    }

    #[test]
    fn each_point_is_compared_with_the_one_that_tolerates_as_many_failures() {
        for figure in [OVER_CODES, "x = 'nodes'\nseries = ['policy', 'write_to']"] {
            for (of, over, expected) in [
                ("policy=craft write_to=leader", "policy=replicate", &[6.0, 10.0][..]),
                ("policy=craft write_to=leader", "policy=chain", &[6.0, 10.0]),
                ("policy=craft write_to=leader", "policy=chain nodes=5", &[10.0]),
                ("code=4+2 write_to=any read_mode=linearizable", "policy=chain", &[10.0]),
                ("code=4+2 write_to=any", "policy=replicate nodes=3", &[6.0]),
                ("policy=craft write_to=leader", "policy=craft", &[]),
                ("policy=craft", "policy=hybrid", &[]),
            ] {
                let found = selected(SIZES, figure, &format!("of = '{of}'\nover = '{over}'"));
                assert_eq!(ratios(found), expected, "{of} over {over} with {figure}");
            }
        }
    }

    #[test]
    fn systems_have_names_for_a_sentence_in_any_language() {
        let names = |keys: &str| {
            let Comparison { subject, reference, .. } = selected(SIZES, OVER_CODES, keys).unwrap();
            format!("{subject} over {reference}")
        };
        assert_eq!(
            names("of = 'code=4+2 write_to=any'\nover = 'policy=replicate'"),
            "EC 4+2 with any-node writes over five-way replication"
        );
        assert_eq!(
            names("of = 'policy=craft write_to=leader'\nover = 'policy=chain'"),
            "erasure coding over chain replication"
        );
        let source = "system-craft = Kode { $code }\nin-sentence-chain = rantai";
        let _scope = Catalogue::parse("text.ftl", source, &|_| ()).unwrap().enter();
        assert_eq!(names("of = 'EC 2+1'\nover = 'Chain replication (3x)'"), "Kode 2+1 over rantai");
    }

    #[test]
    fn systems_that_differ_only_in_an_ignored_parameter_are_not_compared() {
        for (target, expected) in [("processes", &[1.0][..]), ("sim", &[])] {
            let points = format!(
                "fixed.target = '{target}'\naxes.backend = ['rusty-erasure', 'reed-solomon-simd']"
            );
            let found = selected(&points, "x = 'value_bytes'\nseries = ['backend']", "");
            assert_eq!(ratios(found), expected);
        }
    }

    #[test]
    fn highest_and_lowest_are_the_extreme_values() {
        let sweep = LossSweep::new(&[("craft", &[2.0, 3.0, 4.0])]);
        for (at, expected) in [("'lowest'", 2.0), ("1", 3.0), ("'highest'", 4.0)] {
            let keys = format!("at.loss_percent = {at}");
            assert_eq!(ratios(compare(&sweep.figures()[0], &sweep.results, &keys)), [expected]);
        }
    }

    #[test]
    fn a_policy_that_cannot_serve_has_no_throughput_and_loses() {
        let points = "baseline = 'replicate'\n\
            cases = [{ policy = 'rs-paxos' }, { policy = 'replicate' },\
            { policy = 'replicate', failed_nodes = 2 }]";
        let figure = "kind = 'bars'\nx = 'failed_nodes'\nseries = ['policy']";
        let comparison = selected(points, figure, "of = 'policy=rs-paxos'").unwrap();
        let worst = comparison.worst();
        assert_eq!((worst.standing(), worst.ratio.value()), (Standing::Behind, 0.0));
        assert_eq!(worst.conditions[0].value_of("failed_nodes").unwrap(), 2);

        let keys = "of = 'policy=replicate'\nover = 'policy=rs-paxos'";
        let reverse = selected(points, figure, keys).unwrap();
        assert_eq!(reverse.best().conditions, worst.conditions);
    }
}
