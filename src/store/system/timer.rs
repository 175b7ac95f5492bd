//! A timer with nanosecond resolution.
//!
//! Tokio's timer has a resolution of one millisecond, which is longer than a local round trip and
//! would inflate every emulated delay.

use rustix::time::{
    Itimerspec, TimerfdClockId, TimerfdFlags, TimerfdTimerFlags, Timespec, timerfd_create,
    timerfd_settime,
};
use std::io;
use std::os::fd::{AsFd, AsRawFd, OwnedFd};
use std::time::{Duration, Instant};
use tokio::io::Interest;
use tokio::io::unix::{AsyncFd, AsyncFdReadyGuard};

/// A reusable timer.
#[derive(Debug)]
pub struct Timer {
    fd: AsyncFd<OwnedFd>,
    set_for: Option<Instant>,
}

impl Timer {
    /// Creates a disarmed timer. This function must be called within a Tokio runtime.
    ///
    /// # Errors
    /// Fails if the process has run out of file descriptors.
    pub fn new() -> io::Result<Self> {
        Ok(Self { fd: watch(timer_fd()?, Interest::READABLE)?, set_for: None })
    }

    /// Waits until `deadline`, or forever if it is `None`. The wait may end early.
    ///
    /// # Errors
    /// Fails if the timer cannot be armed.
    pub async fn wait(&mut self, deadline: Option<Instant>) -> io::Result<()> {
        let Some(deadline) = deadline else { return std::future::pending().await };
        let now = Instant::now();
        let left = deadline.saturating_duration_since(now);
        if left.is_zero() {
            return Ok(());
        }
        // Most waits end before their deadline. A timer that would end too early is therefore left
        // alone until shortly before that: under load, few waits have to set it.
        let is_set = |at: Instant| at < deadline + SAME && at + SAME > deadline.min(now + TOO_SOON);
        if !self.set_for.is_some_and(is_set) {
            set_timer(&self.fd, left)?;
            self.set_for = Some(deadline);
        }
        readable(&self.fd).await?.clear_ready();
        self.set_for = None;
        Ok(())
    }
}

/// Lets the present runtime wait for `interest` in a descriptor.
#[expect(
    deprecated,
    reason = "its successor is unsafe for types that lie about their fd; those with AsFd do not"
)]
pub(super) fn watch<F: AsFd + AsRawFd>(fd: F, interest: Interest) -> io::Result<AsyncFd<F>> {
    AsyncFd::with_interest(fd, interest)
}

/// Waits until a descriptor is readable, for one task at a time. [`AsyncFd::readable`] serves many,
/// and so enters and leaves a locked list at every wait.
async fn readable<F: AsRawFd>(fd: &AsyncFd<F>) -> io::Result<AsyncFdReadyGuard<'_, F>> {
    std::future::poll_fn(|context| fd.poll_read_ready(context)).await
}

/// Creates a timer file descriptor, for threads without a runtime. It becomes readable when the
/// timer expires.
///
/// # Errors
/// Fails if the process has run out of file descriptors.
pub fn timer_fd() -> io::Result<OwnedFd> {
    let flags = TimerfdFlags::NONBLOCK | TimerfdFlags::CLOEXEC;
    Ok(timerfd_create(TimerfdClockId::Monotonic, flags)?)
}

/// Arms a timer to expire after `left`, discarding any earlier expiry.
///
/// # Errors
/// Fails if the timer cannot be armed.
pub fn set_timer(fd: impl AsFd, left: Duration) -> io::Result<()> {
    let it_value = Timespec {
        tv_sec: i64::try_from(left.as_secs()).unwrap_or(i64::MAX),
        tv_nsec: left.subsec_nanos().max(1).into(),
    };
    let it_interval = Timespec { tv_sec: 0, tv_nsec: 0 };
    let spec = Itimerspec { it_interval, it_value };
    timerfd_settime(fd, TimerfdTimerFlags::empty(), &spec)?;
    Ok(())
}

/// Deadlines that are closer together count as the same: repeated conversions from the node's clock
/// differ slightly.
const SAME: Duration = Duration::from_micros(2);
/// A timer that would end within this time, but before the deadline, is set again.
const TOO_SOON: Duration = Duration::from_micros(500);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waits_end_on_time() {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(async {
            let mut timer = Timer::new().unwrap();
            for micros in [0, 200, 50, 700] {
                let start = Instant::now();
                let span = Duration::from_micros(micros);
                while start.elapsed() < span {
                    timer.wait(Some(start + span)).await.unwrap();
                }
                assert!(start.elapsed() < Duration::from_millis(100), "{:?}", start.elapsed());
            }
        });
    }

    #[test]
    fn only_earlier_deadlines_set_a_timer_that_has_long_to_go() {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(async {
            let (mut timer, start) = (Timer::new().unwrap(), Instant::now());
            for (wanted, set) in [(50, 50), (90, 50), (20, 20), (50, 20)] {
                let [wanted, set] =
                    [wanted, set].map(|seconds| start + Duration::from_secs(seconds));
                // Something else ends the wait.
                let wait = tokio::time::timeout(Duration::ZERO, timer.wait(Some(wanted)));
                assert!(wait.await.is_err());
                assert_eq!(timer.set_for, Some(set));
            }
        });
    }
}
