//! Runs the background load (`busy_clients`) of a failover or repair trial. It is a closed loop on
//! separate keys, in another thread.

use crate::model::error::{TrialError, failed};
use crate::model::trial::Parameters;
use crate::model::trial::workload::workload;
use distkv_bench::targets::ClusterTarget;
use distkv_bench::{
    CancelFlag, HistoryRecorder, Phase, PhaseConfig, RecordedTarget, Workload, measure_phase,
};
use distkv_core::config::ClusterConfig;
use std::sync::Arc;
use std::time::Duration;

/// All that the clients take from the trial's parameters.
#[derive(Debug)]
pub(super) struct Busy {
    workload: Workload,
    config: PhaseConfig,
    timeout: Duration,
    /// The time in which they reach their pace.
    pub warmup: Duration,
}

impl Busy {
    /// None if the trial has no such clients.
    pub fn of(trial: &Parameters) -> Result<Option<Self>, TrialError> {
        let Parameters { busy_clients: clients @ 1.., value_bytes, read_share, seed, .. } = *trial
        else {
            return Ok(None);
        };
        let records = 2 * u64::from(clients);
        let rounds = Duration::from_secs_f64(2.0 * trial.link_seconds(clients.into(), 0.0));
        Ok(Some(Self {
            workload: workload(&Parameters {
                value_bytes,
                read_share,
                records,
                ..Parameters::default()
            })?,
            config: PhaseConfig {
                clients: clients as usize,
                seed,
                operations: Some(u64::MAX),
                ..PhaseConfig::default()
            },
            timeout: trial.operation_timeout(),
            warmup: rounds.max(Duration::from_millis(500)),
        }))
    }

    /// Loads `cluster` while `work` runs. Before the first time, it writes the clients' records.
    pub fn during<T>(
        &mut self,
        cluster: &Arc<ClusterConfig>,
        recorder: &mut HistoryRecorder,
        work: impl FnOnce() -> T,
    ) -> Result<T, TrialError> {
        let (stop, is_first) = (CancelFlag::default(), recorder.is_empty());
        self.config.seed = self.config.seed.wrapping_add(1);
        let mut run = |phase| {
            let mut target =
                ClusterTarget::new(cluster, self.config.clients, self.timeout).map_err(failed)?;
            let mut seen = RecordedTarget { target: &mut target, recorder: Some(recorder) };
            let part = (phase, &self.config);
            measure_phase(&mut seen, &self.workload, part, None, &|| {}, &mut |_| {}, Some(&stop))
                .map_err(failed)?;
            if phase == Phase::Run {
                recorder.read_back(&mut target);
            }
            Ok(())
        };
        if is_first && self.workload.proportions.read > 0.0 {
            run(Phase::Load)?;
        }
        std::thread::scope(|scope| {
            let clients = scope.spawn(|| run(Phase::Run));
            let done = work();
            stop.cancel();
            clients.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)).map(|()| done)
        })
    }
}
