//! Benchmarks an erasure code in this process, on one core and without a cluster.
//!
//! Values are encoded and decoded as a node does, and also by the library on its own. The trial first
//! checks that decoding restores the encoded payload, and fails if it does not.

use super::time_slices::Seat;
use crate::model::error::{TrialError, failed};
use crate::model::median::median;
use crate::model::quantity;
use crate::model::result::{CodecResult, TrialOutcome};
use crate::model::result::{LIBRARY_PHASE, PhaseResult};
use crate::model::trial::Parameters;
use distkv_bench::CancelFlag;
use distkv_bench::coding::CodingLoad;
use distkv_core::coding::NamedBackend;
use distkv_core::types::Code;
use std::time::Duration;

/// All that a trial of kind `codec` takes from its parameters.
#[derive(Debug)]
pub(super) struct CodecPlan {
    backend: String,
    code: Code,
    shard_bytes: usize,
    time: Duration,
    seed: u64,
}

impl CodecPlan {
    pub(super) fn of(trial: &Parameters) -> Result<Self, TrialError> {
        Ok(Self {
            backend: trial.backend.clone(),
            code: trial.parsed_code().map_err(failed)?,
            shard_bytes: usize::try_from(trial.value_bytes).map_err(failed)?,
            time: Duration::from_millis(trial.duration_ms),
            seed: trial.seed,
        })
    }

    /// Measures the backend that the plan names. With a `seat`, it takes turns with other trials.
    pub(super) fn run(
        &self,
        seat: Option<&Seat>,
        cancel: &CancelFlag,
    ) -> Result<TrialOutcome, TrialError> {
        let backend: NamedBackend = self.backend.parse().map_err(failed)?;
        backend.check_processor().map_err(failed)?;
        let Self { code, shard_bytes, seed, .. } = *self;
        let mut load = CodingLoad::new(backend, code, shard_bytes, seed);
        if !load.is_correct() {
            return Err(failed(format!("{backend} at {code} returns incorrect bytes")));
        }
        let timed = self.in_turns(&mut load, seat, cancel).ok_or(TrialError::Cancelled)?;
        let payload_bytes = shard_bytes * usize::from(code.k());
        let speed = |index: usize| timed[index].1 * payload_bytes as f64 / 1e9;
        let result = CodecResult {
            encode_gb_per_s: speed(0),
            decode_gb_per_s: speed(1),
            encodes: timed[0].0,
            decodes: timed[1].0,
        };
        let alone = [quantity::LIBRARY_ENCODE_SPEED, quantity::LIBRARY_DECODE_SPEED];
        let phases = Vec::from_iter((timed.len() > 2).then(|| PhaseResult {
            name: LIBRARY_PHASE.to_owned(),
            numbers: alone.map(str::to_owned).into_iter().zip([speed(2), speed(3)]).collect(),
            ..PhaseResult::default()
        }));
        Ok(TrialOutcome { codec: Some(result), phases, ..TrialOutcome::default() })
    }

    /// Does all kinds of work in turns. Returns how often each was done, and its median rate in a
    /// turn, which a pause of the machine does not change. None after a cancellation.
    fn in_turns(
        &self,
        load: &mut CodingLoad,
        seat: Option<&Seat>,
        cancel: &CancelFlag,
    ) -> Option<Vec<(u64, f64)>> {
        seat.inspect(|seat| seat.wait_for_warm_up());
        for work in load.kinds() {
            load.repeat(*work, self.time / 10, cancel)?;
        }
        let turns = seat.map_or(TURNS, |seat| seat.wait_for_first_slice(TURNS));
        let mut timed = vec![(0, Vec::new()); load.kinds().len()];
        for _ in 0..turns {
            for (work, (done, rates)) in load.kinds().iter().zip(&mut timed) {
                let (times, seconds) = load.repeat(*work, self.time / turns, cancel)?;
                *done += times;
                rates.push(times as f64 / seconds);
            }
            seat.inspect(|seat| seat.end_slice());
        }
        Some(timed.into_iter().map(|(done, rates)| (done, median(&rates).unwrap_or(0.0))).collect())
    }
}

const TURNS: u32 = 9;

#[cfg(test)]
mod tests {
    use super::*;

    fn trial() -> Parameters {
        Parameters { code: "1+2".to_owned(), duration_ms: 2, ..Parameters::default() }
    }

    #[test]
    fn copies_are_timed_without_a_library() {
        let outcome = CodecPlan::of(&trial()).unwrap().run(None, &CancelFlag::default()).unwrap();
        let codec = outcome.codec.unwrap();
        assert!(codec.encode_gb_per_s > 0.0 && codec.decodes > 0 && outcome.phases.is_empty());
    }

    #[test]
    fn libraries_take_turns_and_are_also_timed_alone() {
        let backends = ["rusty-erasure", "reed-solomon-simd"];
        let outcomes = super::super::time_slices::side_by_side(2, 1, |index, seat| {
            let (code, backend) = ("2+3".to_owned(), backends[index].to_owned());
            let trial = Parameters { code, backend, value_bytes: 101, ..trial() };
            CodecPlan::of(&trial)?.run(Some(&seat), &CancelFlag::default())
        });
        for TrialOutcome { codec, phases, .. } in outcomes.into_iter().map(Result::unwrap) {
            assert!(codec.unwrap().encodes >= TURNS.into());
            assert_eq!(phases[0].numbers.values().filter(|speed| **speed > 0.0).count(), 2);
        }
    }

    #[test]
    fn a_cancelled_measurement_stops() {
        let cancel = CancelFlag::default();
        cancel.cancel();
        let stopped = CodecPlan::of(&trial()).unwrap().run(None, &cancel);
        assert!(matches!(stopped, Err(TrialError::Cancelled)));
    }
}
