//! Notices that this process stood still: after Ctrl-Z, in a frozen container, or on a machine that
//! slept. The nodes or the clock go on meanwhile, so a trial would count the pause as latency.

use rustix::time::{ClockId, clock_gettime};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

/// The beginning of the reason why a suspended trial does not count.
pub(crate) const SUSPENDED: &str = "the run was suspended";

/// Runs `work`. Also returns the reason why its measurement does not count, if it was suspended.
pub(crate) fn watched<T>(work: impl FnOnce() -> T) -> (T, Option<String>) {
    let (working, ended) = channel::<()>();
    let began = now();
    let watch = move || {
        let (mut last, mut longest) = (began, Duration::ZERO);
        loop {
            let is_over = ended.recv_timeout(TICK) != Err(RecvTimeoutError::Timeout);
            let earlier = std::mem::replace(&mut last, now());
            longest = longest.max(last.saturating_sub(earlier));
            if is_over {
                return reason(longest, last.saturating_sub(began));
            }
        }
    };
    let watcher = std::thread::Builder::new().name("distkv-watch".to_owned()).spawn(watch);
    let result = work();
    drop(working);
    (result, watcher.ok().and_then(|watcher| watcher.join().ok()?))
}

/// A clock that stands still with this process, so that a suspension costs no budget.
pub(crate) struct AwakeClock(Arc<Mutex<(Duration, Duration)>>);

impl AwakeClock {
    pub fn start() -> Self {
        let clock = Arc::new(Mutex::new((now(), Duration::ZERO)));
        let watched = Arc::downgrade(&clock);
        std::thread::spawn(move || {
            while let Some(clock) = watched.upgrade() {
                Self(clock).elapsed();
                std::thread::sleep(TICK * 2);
            }
        });
        Self(clock)
    }

    pub fn elapsed(&self) -> Duration {
        let (last, awake) = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let earlier = std::mem::replace(last, now());
        *awake += last.saturating_sub(earlier).min(PAUSE_MIN);
        *awake
    }
}

/// A long trial may have a longer pause, because a busy host of a virtual machine makes some.
fn reason(pause: Duration, whole: Duration) -> Option<String> {
    let is_long = pause > PAUSE_MIN.max(whole / 100);
    is_long.then(|| format!("{SUSPENDED} for {:.1} s", pause.as_secs_f64()))
}

/// The time since the boot. Unlike that of `Instant`, it includes the machine's sleep.
fn now() -> Duration {
    clock_gettime(ClockId::Boottime).try_into().unwrap_or_default()
}

const TICK: Duration = Duration::from_millis(50);
/// A thread that sleeps gets a core much sooner, also on a busy machine.
const PAUSE_MIN: Duration = Duration::from_millis(400);
