//! The faults of a sweep in words: their names, their times, and the outage of each system.

use crate::analysis::configurations::Configurations;
use crate::format::{listed, number_text};
use crate::names::condition_text;
use crate::points::FaultEffect;
use distkv_experiment::{Fault, FaultStep, terms};

/// The name of a fault as a noun phrase without an article, such as `leader failure`.
pub fn name(step: &FaultStep) -> String {
    let Ok(fault) = step.action.parse() else { return format!("event '{}'", step.action) };
    let change =
        |key, value: serde_json::Value| format!("change to {}", condition_text(key, &value));
    match fault {
        Fault::KillLeader => "leader failure".to_owned(),
        Fault::KillFollower => "follower failure".to_owned(),
        Fault::KillDataHolder => "failure of a follower with a data shard".to_owned(),
        Fault::KillBalancer => "load balancer failure".to_owned(),
        Fault::Restart => "restart".to_owned(),
        Fault::PauseLeader => "pause of the leader".to_owned(),
        Fault::Resume => "end of the pause".to_owned(),
        Fault::PartitionLeader => "partition that isolates the leader".to_owned(),
        Fault::PartitionFollowers => "partition that isolates followers".to_owned(),
        Fault::Heal => "network recovery".to_owned(),
        Fault::Loss(percent) => change("loss_percent", percent.into()),
        Fault::Delay(ms) => change("delay_ms", ms.into()),
        Fault::Rate(mbit) => change("rate_mbit", mbit.into()),
        Fault::Size(bytes) => change("value_bytes", bytes.into()),
        Fault::Policy(policy, code) => {
            format!("change to {}", terms::coded_system_name(policy.name(), &code.to_string()))
        }
    }
}

/// The sentence of a caption, without its full stop; None without `steps`.
pub fn caption(steps: &[FaultStep]) -> Option<String> {
    let phrases: Vec<String> = steps.iter().map(|step| format!("the {}", timed(step))).collect();
    (!steps.is_empty()).then(|| format!("each trial includes {}", listed(&phrases)))
}

/// A sentence for each fault that causes an outage or did not take place, and one for all others.
pub fn sentences(configurations: &Configurations<'_>) -> Vec<String> {
    let mut sentences = Vec::new();
    let (mut harmless, mut unmeasured) = (Vec::new(), Vec::new());
    for Observed { step, systems } in observed(configurations) {
        let fault = timed(step);
        let effects = || systems.iter().flat_map(|(_, effects)| effects);
        if effects().all(|effect| effect.injected_count == 0) {
            let refusal = effects().find_map(|effect| effect.refusal);
            let reason = refusal.unwrap_or("the trials end before it");
            sentences.push(format!("The {fault} did not take place, because {reason}."));
        } else if !effects().any(|effect| effect.is_measured) {
            unmeasured.push(format!("the {fault}"));
        } else if effects().all(|effect| effect.injected_count > 0 && effect.outages_ms.is_empty())
        {
            harmless.push(format!("the {fault}"));
        } else {
            let clause =
                |(name, effects): &(&str, Vec<_>)| format!("{name} {}", predicate(effects));
            let clauses: Vec<String> = systems.iter().map(clause).collect();
            sentences.push(format!("After the {fault}, {}.", joined(&clauses)));
        }
    }
    if !harmless.is_empty() {
        sentences.push(format!("No system has an outage after {}.", harmless.join(" or ")));
    }
    if !unmeasured.is_empty() {
        sentences.push(format!("The outage after {} was not measured.", listed(&unmeasured)));
    }
    sentences
}

/// One fault, with its effect on each system under each set of conditions.
struct Observed<'a> {
    step: &'a FaultStep,
    systems: Vec<(&'a str, Vec<FaultEffect<'a>>)>,
}

fn observed<'a>(configurations: &'a Configurations<'a>) -> Vec<Observed<'a>> {
    let mut all: Vec<Observed<'a>> = Vec::new();
    for row in &configurations.rows {
        for effect in row.point.faults() {
            let index = all.iter().position(|known| known.step == effect.step).unwrap_or(all.len());
            if index == all.len() {
                all.push(Observed { step: effect.step, systems: Vec::new() });
            }
            let systems = &mut all[index].systems;
            match systems.iter_mut().find(|(name, _)| *name == row.name) {
                Some((_, effects)) => effects.push(effect),
                None => systems.push((&row.name, vec![effect])),
            }
        }
    }
    all.sort_by_key(|observed| observed.step.at_ms);
    all
}

/// What a fault does to one system. Several `effects` are those under different conditions, whose
/// medians give a range.
fn predicate(effects: &[FaultEffect<'_>]) -> String {
    let injected: usize = effects.iter().map(|effect| effect.injected_count).sum();
    if injected == 0 {
        return "has no trial in which it took place".to_owned();
    }
    let medians = || effects.iter().filter_map(FaultEffect::outage_ms);
    let Some((least, most)) = medians().reduce(f64::min).zip(medians().reduce(f64::max)) else {
        return "has no outage".to_owned();
    };
    let [least, most] = [least, most].map(|ms| number_text(ms / 1e3));
    let range = if least == most { least } else { format!("{least} to {most}") };
    let mut text = format!("has an outage of {range} s");
    if effects.iter().any(|effect| effect.is_unended) {
        text += " or more (until the end of a trial)";
    }
    let affected: usize = effects.iter().map(|effect| effect.outages_ms.len()).sum();
    if affected < injected {
        text += &format!(" in {affected} of {injected} trials");
    }
    text
}

/// Joins independent clauses. Names of systems may have commas themselves.
fn joined(clauses: &[String]) -> String {
    let separator = if clauses.iter().any(|clause| clause.contains(',')) { "; " } else { ", " };
    match clauses {
        [rest @ .., last] if !rest.is_empty() => {
            format!("{}{separator}and {last}", rest.join(separator))
        }
        _ => clauses.concat(),
    }
}

fn timed(step: &FaultStep) -> String {
    format!("{} at {} s", name(step), step.at_ms as f64 / 1e3)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::analysis::costs::Prices;
    use crate::points::PointTable;
    use crate::trials::Trial;
    use distkv_experiment::quantity::{OUTAGE_MS, UNENDED_OUTAGE_MS};
    use distkv_experiment::sample::sample;
    use distkv_experiment::{DiskFailures, Experiment, TimelineEvent};

    #[test]
    fn every_fault_has_a_name_of_its_own() {
        let actions = "kill leader,kill follower,kill data holder,kill balancer,restart,\
            pause leader,resume,partition leader,partition followers,heal,loss 5,loss 0,delay 2.5,\
            rate 50,rate 0,size 4096,policy craft 3+2";
        let step = |action: &str| FaultStep { at_ms: 1500, action: action.to_owned() };
        let captions = actions.split(',').filter_map(|action| caption(&[step(action)]));
        insta::assert_snapshot!(captions.collect::<Vec<_>>().join("\n"));
    }

    #[test]
    fn each_system_gets_its_outage_after_each_fault() {
        let text = "id = 'X'\nrepeats = 3\naxes.policy = ['replicate', 'craft']\nfixed.faults = [\
            { at_ms = 2000, do = 'restart' }, { at_ms = 1000, do = 'kill leader' },\
            { at_ms = 3000, do = 'kill balancer' }, { at_ms = 4000, do = 'kill follower' },\
            { at_ms = 5000, do = 'partition leader' }, { at_ms = 9000, do = 'heal' }]";
        let experiment = Experiment::parse("x.toml", text).unwrap();
        let mut trials = Vec::new();
        for trial in experiment.trials(1).unwrap() {
            let is_coded = trial.config.policy == "craft";
            let failover = if is_coded { 700.0 } else { 500.0 } + 10.0 * f64::from(trial.repeat);
            let stall = if is_coded && trial.repeat == 0 { 150.0 } else { 0.0 };
            let mut result = sample("X", trial.repeat, trial.config, 900);
            let run = &mut result.phases[1];
            let names = ["kill", "restart", "kill: not done, there is no balancer", "kill", "part"];
            run.events = names.map(|name| TimelineEvent { at_ms: 0, name: name.into() }).into();
            run.samples.insert(OUTAGE_MS.to_owned(), vec![failover, 0.0, 0.0, stall, 2000.0]);
            if is_coded {
                run.numbers.insert(UNENDED_OUTAGE_MS.to_owned(), 2000.0);
            }
            trials.push(Trial::new(result));
        }
        let (table, prices) = (PointTable::new(&trials), Prices::built_in().unwrap());
        let rows =
            Configurations::new(&experiment, &table.of("X"), DiskFailures::default(), &prices);
        insta::assert_snapshot!(sentences(&rows.unwrap()).join("\n"));
    }
}
