//! The searches of a trial: for its number of clients, and for the highest load that holds.

use super::{PlainTrial, round_time};
use crate::measure::capacity::{self, CapacitySearch};
use crate::model::error::TrialError;
use crate::model::quantity;
use crate::model::result::Probe;
use distkv_bench::{
    Measurement, OfferedLoad, Phase, PhaseConfig, nearest_count, value_at_percentile,
};

impl PlainTrial<'_> {
    /// The smallest number of clients that reaches nine tenths of the highest throughput found.
    /// Each is tried for half as long as the run.
    pub(super) fn best_clients(&mut self, load: &Measurement) -> Result<u32, TrialError> {
        let mut trial = self.trial.clone();

        trial.duration_ms /= 2;
        let (mut tried, mut before) = (Vec::new(), None);
        for clients in self.trial.clients_tried() {
            trial.clients = clients;
            let seed = !trial.seed;
            let span =
                trial.window(round_time(&trial, before.as_ref().unwrap_or(load).throughput()));
            let config = PhaseConfig { clients: clients as usize, seed, ..self.config(span) };
            let run = self.phase(Phase::Run, &config, false)?;
            // A run with a number at which the generator is late would be invalid.
            if run.invalid.is_empty() {
                tried.push((clients, run.throughput()));
            }
            before = Some(run);
        }
        let most = tried.iter().map(|(_, throughput)| *throughput).fold(0.0, f64::max);
        let best = tried.into_iter().find(|(_, throughput)| *throughput >= 0.9 * most);
        Ok(best.map_or(self.trial.clients, |(clients, _)| clients))
    }

    /// Searches for the capacity. Returns the measurement of the highest load that held, with the
    /// bracket of the capacity.
    pub(super) fn capacity(&mut self, config: &PhaseConfig) -> Result<Measurement, TrialError> {
        let first = capacity::first_load(self.trial.offered_ops_per_s, self.trial.seed);
        let mut search = CapacitySearch::new(first);
        let mut run = Measurement { phase: Phase::Run, ..Measurement::default() };
        let mut records = self.records;
        // Whether the generator was late at the load above the capacity, and at the one below.
        let mut was_late = [false; 2];
        while let Some(load) = search.next_load() {
            let (probed, did_hold) = self.offer(config, load)?;
            search.take(load, did_hold);
            was_late[usize::from(did_hold)] = !probed.invalid.is_empty();
            if did_hold {
                (run, records) = (probed, self.records);
            }
        }
        // The space at rest is that after this load, without the inserts of later ones.
        self.records = records;
        if was_late.contains(&true) {
            run.numbers.insert(quantity::LATE_SHARE.to_owned(), 1.0);
        }
        match search.bracket() {
            Ok((held, over)) => {
                run.numbers.insert(quantity::CAPACITY_OPS_PER_S.to_owned(), held);
                run.numbers.insert(quantity::CAPACITY_ABOVE_OPS_PER_S.to_owned(), over);
            }
            Err(why) => self.invalid.push(why),
        }
        Ok(run)
    }

    /// Offers a load until it holds once or fails `TRIES_PER_LOAD` times. Returns the last
    /// measurement, and whether it held.
    fn offer(
        &mut self,
        config: &PhaseConfig,
        load: f64,
    ) -> Result<(Measurement, bool), TrialError> {
        let mut tries = 0;
        loop {
            let seed = self.trial.seed.wrapping_add(self.probes.len() as u64 + 1);
            let offered = Some(OfferedLoad::Constant(load));
            let config = PhaseConfig { seed, offered, ..config.clone() };
            let run = self.with_resources(Phase::Run, &config, false)?;
            let p99s = run.wholes(run.user_timing()).map(|(_, all)| value_at_percentile(all, 99.0));
            let p99_us = nearest_count(p99s.max().unwrap_or(0) as f64 / 1e3);
            let why_over = capacity::why_over(&run, load, p99_us, self.trial.p99_objective_ms);
            let (held, reason) = (why_over.is_none(), why_over.unwrap_or_default());
            self.probes.push(Probe { load_ops_per_s: load, held, reason, p99_us });
            tries += 1;
            // One stall of a shared machine must not send the search away from a load that holds.
            if held || tries == TRIES_PER_LOAD {
                return Ok((run, held));
            }
        }
    }
}

/// Failed probes of one load after which the load counts as too high.
const TRIES_PER_LOAD: u32 = 2;
