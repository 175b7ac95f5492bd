//! Measures the erasure code alone, in this process on one core (E7).
//!
//! It measures anything with the trait [`Codec`]. Before the measurement, encoding and decoding
//! must return the payload; otherwise the trial fails.

use crate::model::error::{TrialError, failed};
use crate::model::result::{CodecResult, TrialOutcome};
use crate::model::trial::{Parameters, TrialConfig};
use distkv_bench::CancelFlag;
use distkv_core::coding::{Coder, NamedBackend};
use distkv_core::rng::Rng;
use distkv_core::types::{Bytes, Code, Shard};
use std::hint::black_box;
use std::time::{Duration, Instant};

/// One backend with one code.
pub trait Codec {
    /// All n shards of `payload`.
    fn encode(&mut self, payload: &Bytes) -> Vec<Shard>;

    /// The payload of `payload_bytes` from any k distinct shards.
    fn decode(&mut self, payload_bytes: usize, shards: &[Shard]) -> Result<Bytes, String>;
}

impl Codec for Coder {
    fn encode(&mut self, payload: &Bytes) -> Vec<Shard> {
        Self::encode(self, payload)
    }

    fn decode(&mut self, payload_bytes: usize, shards: &[Shard]) -> Result<Bytes, String> {
        Self::decode(self, payload_bytes, shards).map_err(|error| error.to_string())
    }
}

/// Measures `codec` for a trial of kind `codec`: first encoding, then decoding, each for the
/// trial's duration after a warm-up of a tenth of it. `value_bytes` is the size of a shard.
///
/// # Errors
/// [`TrialError::Cancelled`] on request, and [`TrialError::Failed`] for impossible parameters or
/// wrong results.
pub fn measure(
    codec: &mut dyn Codec,
    trial: &TrialConfig,
    cancel: &CancelFlag,
) -> Result<TrialOutcome, TrialError> {
    CodecPlan::of(&trial.typed())?.measure(codec, cancel)
}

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

    /// Measures the backend that the plan names.
    pub(super) fn run(&self, cancel: &CancelFlag) -> Result<TrialOutcome, TrialError> {
        let backend: NamedBackend = self.backend.parse().map_err(failed)?;
        backend.check_processor().map_err(failed)?;
        self.measure(&mut Coder::named(backend, self.code), cancel)
    }

    fn measure(
        &self,
        codec: &mut dyn Codec,
        cancel: &CancelFlag,
    ) -> Result<TrialOutcome, TrialError> {
        let Self { code, shard_bytes, time, seed, .. } = *self;
        let payload_bytes = shard_bytes * usize::from(code.k());
        let mut contents = vec![0; payload_bytes];
        Rng::new(seed).fill(&mut contents);
        let payload = Bytes::from(contents);
        let survivors = survivors(codec.encode(&payload), code);
        let back = codec.decode(payload_bytes, &survivors).map_err(failed)?;
        if back != payload {
            return Err(failed(format!("{} at {code} gives back other bytes", self.backend)));
        }
        let mut encode = || {
            black_box(codec.encode(black_box(&payload)));
            Ok(())
        };
        repeat(time / 10, cancel, &mut encode)?;
        let (encodes, encode_seconds) = repeat(time, cancel, &mut encode)?;
        let mut decode = || {
            let back = codec.decode(payload_bytes, black_box(&survivors));
            black_box(back.map_err(TrialError::Failed)?);
            Ok(())
        };
        repeat(time / 10, cancel, &mut decode)?;
        let (decodes, decode_seconds) = repeat(time, cancel, &mut decode)?;
        let speed = |count: u64, seconds: f64| count as f64 * payload_bytes as f64 / seconds / 1e9;
        let result = CodecResult {
            encode_gb_per_s: speed(encodes, encode_seconds),
            decode_gb_per_s: speed(decodes, decode_seconds),
            encodes,
            decodes,
        };
        Ok(TrialOutcome { codec: Some(result), ..TrialOutcome::default() })
    }
}

/// The k shards that are left after the loss of as many data shards as possible, which is the most
/// expensive case.
fn survivors(mut shards: Vec<Shard>, code: Code) -> Vec<Shard> {
    let lost = usize::from(code.m().min(code.k()));
    shards.sort_by_key(|shard| shard.index);
    shards.into_iter().skip(lost).take(usize::from(code.k())).collect()
}

/// Repeats `work` for `time`, at least once. Returns the number of repetitions and the seconds that
/// they took.
fn repeat(
    time: Duration,
    cancel: &CancelFlag,
    work: &mut dyn FnMut() -> Result<(), TrialError>,
) -> Result<(u64, f64), TrialError> {
    let start = Instant::now();
    let mut count = 0;
    loop {
        if cancel.is_cancelled() {
            return Err(TrialError::Cancelled);
        }
        work()?;
        count += 1;
        let elapsed = start.elapsed();
        if elapsed >= time {
            return Ok((count, elapsed.as_secs_f64().max(1e-9)));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The simplest code: copies, k = 1.
    struct Copies {
        count: u8,
        is_correct: bool,
    }

    impl Codec for Copies {
        fn encode(&mut self, payload: &Bytes) -> Vec<Shard> {
            (0..self.count).map(|index| Shard::new(index, payload.clone())).collect()
        }

        fn decode(&mut self, payload_bytes: usize, shards: &[Shard]) -> Result<Bytes, String> {
            let keep = if self.is_correct { payload_bytes } else { payload_bytes / 2 };
            Ok(shards.first().ok_or("no shard")?.bytes.slice(..keep))
        }
    }

    fn trial() -> TrialConfig {
        TrialConfig { code: "1+2".to_owned(), duration_ms: 2, ..TrialConfig::default() }
    }

    #[test]
    fn a_right_code_is_timed_and_a_wrong_one_fails() {
        let cancel = CancelFlag::default();
        let outcome =
            measure(&mut Copies { count: 3, is_correct: true }, &trial(), &cancel).unwrap();
        let codec = outcome.codec.unwrap();
        assert!(codec.encode_gb_per_s > 0.0 && codec.decodes > 0);
        let wrong = measure(&mut Copies { count: 3, is_correct: false }, &trial(), &cancel);
        assert!(matches!(wrong, Err(TrialError::Failed(_))));
    }

    #[test]
    fn a_cancelled_measurement_stops() {
        let cancel = CancelFlag::default();
        cancel.cancel();
        let stopped = measure(&mut Copies { count: 3, is_correct: true }, &trial(), &cancel);
        assert!(matches!(stopped, Err(TrialError::Cancelled)));
    }
}
