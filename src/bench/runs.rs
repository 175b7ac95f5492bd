//! Shorter ways to run a phase than [`run_phase_in_detail`].

use super::cancel::CancelFlag;
use super::engine::run_phase_in_detail;
use super::history::HistoryWriter;
use super::phase::{BenchError, PhaseConfig, PhaseEnd, Progress};
use super::plan::Phase;
use super::report::PhaseReport;
use super::target::Target;
use super::workload::Workload;

/// Runs one phase of `workload` against `target`, calling `progress` about once a second.
///
/// # Errors
/// [`BenchError`] when the store or the history's file fails as a whole, or the run has no end.
pub fn run_phase(
    target: &mut dyn Target,
    workload: &Workload,
    phase: Phase,
    config: &PhaseConfig,
    history: Option<&mut HistoryWriter>,
    progress: &mut dyn FnMut(Progress),
) -> Result<PhaseReport, BenchError> {
    let end = run_phase_until(target, workload, phase, config, history, progress, None)?;
    end.finished().map(PhaseReport::from)
}

/// Runs a phase until its end or until `stop` is set. The result has the measurements in either
/// case.
///
/// # Errors
/// [`BenchError`] when the phase cannot begin.
pub fn run_phase_until(
    target: &mut dyn Target,
    workload: &Workload,
    phase: Phase,
    config: &PhaseConfig,
    history: Option<&mut HistoryWriter>,
    progress: &mut dyn FnMut(Progress),
    stop: Option<&CancelFlag>,
) -> Result<PhaseEnd, BenchError> {
    Ok(run_phase_in_detail(target, workload, (phase, config), history, &|| {}, progress, stop)?.0)
}

/// Prepares a phase, and runs it when `wait` returns, so that several generators begin together.
///
/// # Errors
/// [`BenchError`] when the phase cannot begin.
pub fn run_phase_after(
    wait: &dyn Fn(),
    target: &mut dyn Target,
    workload: &Workload,
    phase: Phase,
    config: &PhaseConfig,
    stop: Option<&CancelFlag>,
) -> Result<PhaseEnd, BenchError> {
    Ok(run_phase_in_detail(target, workload, (phase, config), None, wait, &mut |_| {}, stop)?.0)
}
