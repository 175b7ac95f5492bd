//! Measures a trial in short time slices that alternate with those of the compared trials, and
//! joins the slices into one phase.

use super::PlainTrial;
use crate::machine::times::MachineTimes;
use crate::measure::time_slices::Seat;
use crate::model::error::{TrialError, failed};
use crate::model::quantity;
use crate::model::trial::Parameters;
use distkv_bench::{Measurement, Phase, PhaseConfig, SeriesPoint, nearest_count};
use distkv_store::system::process::usage;
use std::time::Duration;

/// The shortest time slice. The speed of a shared machine hardly changes within it.
pub(super) const SLICE: Duration = Duration::from_millis(250);
const SLICE_ROUNDS: u32 = 50;

/// The number of slices that the trial's time has room for, by the time of a `round`. A slice does
/// not count the operations that are under way at its end, so it must be long against them.
pub(super) fn most_slices(trial: &Parameters, round: Duration) -> u32 {
    let seconds = Duration::from_millis(trial.duration_ms).as_secs_f64();
    let most = seconds / SLICE.max(round * SLICE_ROUNDS).as_secs_f64();
    u32::try_from(nearest_count(most.floor())).unwrap_or(u32::MAX)
}

impl PlainTrial<'_> {
    /// Measures `count` times the `slice`, of which the first is due now. The store's resources
    /// are those of the whole time, so that work which it puts off until a pause counts.
    pub(super) fn run_interleaved(
        &mut self,
        seat: &Seat,
        slice: &PhaseConfig,
        count: u32,
    ) -> Result<Measurement, TrialError> {
        let before = self.tested.used()?;
        let (mut slices, mut times, mut own_cpu) = (Vec::new(), MachineTimes::default(), 0.0);
        for index in 0..u64::from(count) {
            let config = PhaseConfig {
                seed: slice.seed.wrapping_add(index << 16),
                series_interval: slice.duration.unwrap_or_default()
                    + self.trial.operation_timeout() * 2,
                ..slice.clone()
            };
            let (times_before, cpu_before) = (self.tested.machine_times(), usage(None).cpu_seconds);
            slices.push(self.followed_phase(Phase::Run, &config, false)?);
            times = times.plus(self.tested.machine_times().since(times_before));
            own_cpu += usage(None).cpu_seconds - cpu_before;
            seat.end_slice();
        }
        let mut run = joined(slices)?;
        run.numbers.extend(times.numbers());
        self.add_resources(&before, &mut run)?;
        // This process makes the load of the other trials, too.
        let own = run.processes.iter_mut().find(|one| one.role == quantity::GENERATOR);
        own.into_iter().for_each(|generator| generator.cpu_seconds = own_cpu);
        Ok(run)
    }
}

/// The slices as one run without its pauses. Each is an interval of the time line.
fn joined(mut slices: Vec<Measurement>) -> Result<Measurement, TrialError> {
    let (count, mut seconds) = (slices.len() as f64, 0.0);
    for slice in &mut slices {
        slice.start_unix = seconds;
        seconds += slice.seconds;
        let is_late = !std::mem::take(&mut slice.invalid).is_empty();
        slice.numbers.insert(quantity::LATE_SHARE.to_owned(), f64::from(u8::from(is_late)));
    }
    let mut run = Measurement::sum(&slices).map_err(failed)?;
    (run.series, run.interval_seconds) = (Vec::new(), seconds / count);
    for slice in slices {
        let at_its_time = |point| SeriesPoint { start_seconds: slice.start_unix, ..point };
        run.series.extend(slice.series.into_iter().map(at_its_time));
        for (name, samples) in slice.samples {
            run.samples.entry(name).or_default().extend(samples);
        }
        for (name, number) in slice.numbers {
            *run.numbers.entry(name).or_default() += number / count;
        }
    }
    run.numbers.insert(quantity::TURNS_COUNT.to_owned(), count);
    Ok(run)
}
