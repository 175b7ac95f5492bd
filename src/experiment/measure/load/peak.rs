//! Finds and measures the peak of a store: the highest throughput that any number of clients gets.
//!
//! Short probes add clients until the throughput stops growing or is near the bound of the links. The
//! peak is then measured anew, because the best of several noisy probes would overstate it.

use super::PlainTrial;
use crate::measure::phase::phase_result;
use crate::measure::time_slices::Seat;
use crate::model::bottleneck::link_use;
use crate::model::error::TrialError;
use crate::model::quantity;
use crate::systems::Rest;
use distkv_bench::{Measurement, Phase, PhaseConfig, nearest_count};
use std::time::Duration;

/// A number of clients, and what they have achieved.
#[derive(Clone, Copy)]
struct Tried {
    clients: u32,
    ops_per_s: f64,
}

impl Tried {
    /// The time for one operation of each of so many `clients`, at this pace.
    fn round(self, clients: u32) -> Duration {
        Duration::try_from_secs_f64(f64::from(clients) / self.ops_per_s).unwrap_or_default()
    }
}

impl PlainTrial<'_> {
    /// Measures the peak, from the trial's `run` on.
    pub(super) fn peak(
        &mut self,
        run: &Measurement,
        seat: Option<&Seat>,
    ) -> Result<Measurement, TrialError> {
        let mut peak = run.clone();
        let mut clients = self.trial.clients;
        if !self.is_at_peak(run) {
            let (best, is_cut) = self.search(Tried { clients, ops_per_s: run.throughput() })?;
            let own = self.trial.clone();
            (self.trial.clients, self.trial.seed) = (best.clients, own.seed ^ SEED_OF_PEAK);
            if self.tested.has_virtual_time() {
                // A simulation costs by the operation, so the peak gets only as many as the run had.
                let as_many = run.seconds * run.throughput() / best.ops_per_s;
                let rounds = best.round(best.clients) * VIRTUAL_ROUNDS;
                let millis = nearest_count(1e3 * as_many.max(rounds.as_secs_f64()));
                self.trial.duration_ms = millis.clamp(1, own.duration_ms);
            }
            peak = self.timed_run(best.ops_per_s, seat)?;
            (clients, self.trial) = (best.clients, own);
            peak.numbers.extend(is_cut.then(|| (quantity::SEARCH_CUT_COUNT.to_owned(), 1.0)));
        }
        peak.numbers.insert(quantity::CLIENTS_COUNT.to_owned(), clients.into());
        Ok(peak)
    }

    /// True if the links leave so little room that no search is needed.
    fn is_at_peak(&self, run: &Measurement) -> bool {
        let run = phase_result(run.clone(), &self.trial, &self.workload, self.records);
        // A policy that adapts may fill a link with further shards, which it saves under more load.
        let used = link_use(&self.trial, &run).filter(|_| !self.trial.adapts_shards());
        self.share_of_bound(run.throughput_ops_per_s) >= NEAR_BOUND
            || used.is_some_and(|(share, _)| share >= FULL_LINK)
    }

    /// Returns the best number of clients, and whether more might have been better still.
    fn search(&mut self, mut best: Tried) -> Result<(Tried, bool), TrialError> {
        let most = self.trial.peak_clients_max();
        let (first, mut tried, mut has_failed) = (best.clients, best.clients, false);
        loop {
            let rate = best.ops_per_s;
            let reached = self.share_of_bound(rate);
            if reached >= NEAR_BOUND || rate <= 0.0 {
                return Ok((best, false));
            }
            if tried >= most {
                let has_grown = best.clients > first;
                return Ok((best, best.clients >= most && (has_grown || reached < NEARING)));
            }
            // Long rounds make a trial long, so the steps are smaller where they would follow.
            let (is_near, round) = (reached >= NEARING, f64::from(tried) / rate);
            let step = match PROBE.as_secs_f64() / round {
                16.0.. => 8,
                ..1.0 if is_near => 2,
                _ => 4,
            };
            let clients = tried.saturating_mul(step).min(most);
            // `GROWTH` is that of a step by four, and a shorter step gains less.
            let wanted = GROWTH.powf((f64::from(clients) / f64::from(tried)).log(4.0).min(1.0));
            tried = clients;
            let span = best.round(clients) * 3 / 2;
            let mut ops_per_s = self.probe(clients, span)?;
            // One stall of a shared machine must not end the search. It spoils only a short probe.
            let least = if is_near { rate } else { rate * wanted };
            if ops_per_s < least && span < 2 * PROBE && !self.tested.has_virtual_time() {
                ops_per_s = ops_per_s.max(self.probe(clients, span)?);
            }
            let growth = ops_per_s / rate;
            if growth >= LEAST_GAIN {
                best = Tried { clients, ops_per_s };
            }
            if growth < wanted.max(LEAST_GAIN) {
                // Clients that choose among several links fill them slowly, by less than a probe's
                // noise.
                let may_go_on = reached >= LINKS_MATTER && best.round(clients) < PROBE;
                if !may_go_on || std::mem::replace(&mut has_failed, true) {
                    return Ok((best, false));
                }
            }
        }
    }

    /// The throughput of `clients` in `span`, or in the shortest time of a probe.
    fn probe(&mut self, clients: u32, span: Duration) -> Result<f64, TrialError> {
        let span = span.max(if self.tested.has_virtual_time() { VIRTUAL_PROBE } else { PROBE });
        let config = PhaseConfig {
            clients: clients as usize,
            seed: !self.trial.seed ^ u64::from(clients) << 32,
            series_interval: span,
            ..self.config(span)
        };
        let measured = self.phase(Phase::Run, &config, false)?;
        if !self.trial.has_unequal_nodes() {
            self.tested.settle(Rest::Level)?;
        }
        // So few rounds understate the rate, either by the last operations, during which most links are
        // idle, or by those that are half done when the time ends. The higher count is the nearer one.
        let in_time = measured.series.first().map_or(0, |first| first.operations);
        Ok(measured.throughput().max(in_time as f64 / span.as_secs_f64()))
    }

    /// The share of what the links allow that `ops_per_s` is; 0 if they have no known bound.
    fn share_of_bound(&self, ops_per_s: f64) -> f64 {
        let bound = self.trial.link_ops_per_s().filter(|_| self.trial.has_bound());
        bound.map_or(0.0, |bound| ops_per_s / bound)
    }
}

/// The bound counts payload alone, and headers leave about 0.93 of it.
const NEAR_BOUND: f64 = 0.88;
/// A link that is so busy, with its headers, leaves less than a tenth to gain.
const FULL_LINK: f64 = 0.92;
/// From this share on, little is left to gain.
const NEARING: f64 = 0.7;
/// The search goes on while a step multiplies the throughput by at least this.
const GROWTH: f64 = 1.1;
/// From this share on, the links are the likely limit, and one step without growth is forgiven.
const LINKS_MATTER: f64 = 0.5;
/// A smaller gain is not worth the longer rounds of more clients.
const LEAST_GAIN: f64 = 1.02;
/// The shortest probe of real processes, and of virtual ones, which have no stalls to average over.
const PROBE: Duration = Duration::from_millis(250);
const VIRTUAL_PROBE: Duration = Duration::from_millis(20);
const VIRTUAL_ROUNDS: u32 = 10;
/// It gives the peak other keys than the run has had.
const SEED_OF_PEAK: u64 = 1 << 48;
