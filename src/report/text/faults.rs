//! The faults of a sweep in words: their names, their times, and the outage of each system.

use crate::analysis::configurations::Configurations;
use crate::format::{alternatives, capitalised, listed, number_text};
use crate::names::condition_text;
use crate::points::FaultEffect;
use distkv_experiment::language::{self, decimal};
use distkv_experiment::{Fault, FaultStep, terms, text};

/// The name of a fault as a noun phrase without an article, such as `leader failure`.
pub fn name(step: &FaultStep) -> String {
    let Ok(fault) = step.action.parse() else { return text!("fault-other", action = &step.action) };
    let change = |key, value: serde_json::Value| {
        text!("fault-change", condition = condition_text(key, &value))
    };
    match fault {
        Fault::KillLeader => text!("fault-kill-leader"),
        Fault::KillFollower => text!("fault-kill-follower"),
        Fault::KillDataHolder => text!("fault-kill-data-holder"),
        Fault::KillBalancer => text!("fault-kill-balancer"),
        Fault::Restart => text!("fault-restart"),
        Fault::PauseLeader => text!("fault-pause-leader"),
        Fault::Resume => text!("fault-resume"),
        Fault::PartitionLeader => text!("fault-partition-leader"),
        Fault::PartitionFollowers => text!("fault-partition-followers"),
        Fault::Heal => text!("fault-heal"),
        Fault::Loss(percent) => change("loss_percent", percent.into()),
        Fault::Delay(ms) => change("delay_ms", ms.into()),
        Fault::Rate(mbit) => change("rate_mbit", mbit.into()),
        Fault::Size(bytes) => change("value_bytes", bytes.into()),
        Fault::Policy(policy, code) => {
            let system = terms::coded_system_name(policy.name(), &code.to_string());
            text!("fault-change", condition = system)
        }
    }
}

/// The sentence of a caption, without its full stop; None without `steps`.
pub fn caption(steps: &[FaultStep]) -> Option<String> {
    let faults: Vec<String> = steps.iter().map(timed).collect();
    (!steps.is_empty()).then(|| text!("fault-caption", faults = listed(&faults)))
}

/// A sentence for each fault that causes an outage or did not take place, and one for all others.
pub fn sentences(configurations: &Configurations<'_>) -> Vec<String> {
    let mut sentences = Vec::new();
    let (mut harmless, mut unmeasured) = (Vec::new(), Vec::new());
    for Observed { step, systems } in observed(configurations) {
        let fault = timed(step);
        let effects = || systems.iter().flat_map(|(_, effects)| effects);
        if effects().all(|effect| effect.injected_count == 0) {
            let reason = reason(effects().find_map(|effect| effect.refusal));
            sentences.push(capitalised(&text!("fault-not-done", fault = fault, reason = reason)));
        } else if !effects().any(|effect| effect.is_measured) {
            unmeasured.push(fault);
        } else if effects().all(|effect| effect.injected_count > 0 && effect.outages_ms.is_empty())
        {
            harmless.push(fault);
        } else {
            let clauses: Vec<String> =
                systems.iter().map(|(system, effects)| clause(system, effects)).collect();
            sentences.push(text!("fault-effects", fault = fault, effects = listed(&clauses)));
        }
    }
    if !harmless.is_empty() {
        sentences.push(text!("fault-harmless", faults = alternatives(&harmless)));
    }
    if !unmeasured.is_empty() {
        sentences.push(text!("fault-unmeasured", faults = listed(&unmeasured)));
    }
    sentences
}

/// Why a fault did not take place. Trials store their `refusal` as English words.
fn reason(refusal: Option<&str>) -> String {
    let Some(stored) = refusal else { return text!("fault-reason-the-trials-end-before-it") };
    let id = format!("fault-reason-{}", stored.replace(' ', "-"));
    language::find(&id, &[]).unwrap_or_else(|| stored.to_owned())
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
fn clause(system: &str, effects: &[FaultEffect<'_>]) -> String {
    let injected: usize = effects.iter().map(|effect| effect.injected_count).sum();
    if injected == 0 {
        return text!("fault-no-trial", system = system);
    }
    let medians = || effects.iter().filter_map(FaultEffect::outage_ms);
    let Some((least, most)) = medians().reduce(f64::min).zip(medians().reduce(f64::max)) else {
        return text!("fault-no-outage", system = system);
    };
    let [low, high] = [least, most].map(|ms| number_text(ms / 1e3));
    let affected: usize = effects.iter().map(|effect| effect.outages_ms.len()).sum();
    let is_unended = effects.iter().any(|effect| effect.is_unended);
    text!(
        if is_unended { "fault-unended-outage" } else { "fault-outage" },
        system = system,
        seconds = if low == high { low } else { text!("range", low = low, high = high) },
        affected = affected,
        spared = injected - affected,
        count = injected,
    )
}

fn timed(step: &FaultStep) -> String {
    text!("fault-timed", fault = name(step), seconds = decimal(step.at_ms as f64 / 1e3))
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
