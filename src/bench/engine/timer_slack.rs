//! Shortens the timer slack of a thread: the delay with which the system may end its timed waits.
//!
//! The default of 50 us causes most of the lag of a generator that waits in this way. Clients with
//! timers of their own, such as the cluster's, are not affected.

use rustix::thread::{current_timer_slack, set_current_timer_slack};
use std::num::NonZeroU64;

/// Keeps the timer slack of its thread short until it is dropped.
pub(super) struct ShortTimerSlack {
    before: Option<NonZeroU64>,
}

impl ShortTimerSlack {
    pub fn new() -> Self {
        let before = current_timer_slack().ok().and_then(NonZeroU64::new);
        set(before.map(|before| before.min(SLACK_NS)));
        Self { before }
    }
}

impl Drop for ShortTimerSlack {
    fn drop(&mut self) {
        set(self.before);
    }
}

/// If the slack cannot be set, waits end later, and the lag shows it.
fn set(nanos: Option<NonZeroU64>) {
    set_current_timer_slack(nanos).ok();
}

/// With no slack at all, a high rate needs a wake-up for each operation, which costs several times
/// as much as the operation.
const SLACK_NS: NonZeroU64 = NonZeroU64::new(20_000).expect("above 0");

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_slack_is_short_while_it_is_wanted_and_then_as_before() {
        let before = current_timer_slack().unwrap();
        {
            let _slack = ShortTimerSlack::new();
            assert_eq!(current_timer_slack().unwrap(), before.min(SLACK_NS.get()));
        }
        assert_eq!(current_timer_slack().unwrap(), before);
    }
}
