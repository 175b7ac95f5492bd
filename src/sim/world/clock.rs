//! The clock of one machine. It counts nanoseconds from its own start, faster or slower than the
//! world's clock.
//!
//! It never goes backwards and runs through pauses, but may jump ahead. Its rate may change. The
//! two conversions stay inverse: a timer set for a local instant is due at the first world instant
//! that reaches it.

use distkv_core::time::{Duration, Instant};
use serde::{Deserialize, Serialize};

/// How a node's clock differs from the world's.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ClockSetting {
    /// The time that it shows when the world begins.
    pub offset_ms: u64,
    /// Its drift in parts per million; positive if it runs fast.
    pub drift_ppm: i64,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Clock {
    /// An instant on the world's clock, and the same instant on this one.
    world: Instant,
    local: Instant,
    /// Local nanoseconds in a million nanoseconds of the world.
    rate: u128,
}

impl Clock {
    pub(super) fn new(setting: ClockSetting) -> Self {
        let local = Instant::ZERO + Duration::from_millis(setting.offset_ms);
        Self { world: Instant::ZERO, local, rate: rate_of(setting.drift_ppm) }
    }

    /// The time that it shows at the instant `world`.
    pub(crate) fn local(&self, world: Instant) -> Instant {
        if self.rate == MILLION {
            return self.local + world.since(self.world);
        }
        let elapsed = world.since(self.world).as_nanos() * self.rate / MILLION;
        self.local + nanos(elapsed)
    }

    /// The first instant of the world at which it shows at least `local`.
    pub(super) fn world(&self, local: Instant) -> Instant {
        if self.rate == MILLION {
            return self.world + local.since(self.local);
        }
        let elapsed = (local.since(self.local).as_nanos() * MILLION).div_ceil(self.rate);
        self.world + nanos(elapsed)
    }

    /// True if it runs at the rate of the world.
    pub(crate) const fn is_steady(&self) -> bool {
        self.rate == MILLION
    }

    /// The time that a clock would show now which showed `then.1` at `then.0` and has run with
    /// `drift_ppm` since.
    pub(crate) fn undisturbed(then: (Instant, Instant), world: Instant, drift_ppm: i64) -> Instant {
        let clock = Self { world: then.0, local: then.1, rate: rate_of(drift_ppm) };
        clock.local(world)
    }

    pub(crate) fn jump(&mut self, world: Instant, ahead: Duration) {
        self.local = self.local(world) + ahead;
        self.world = world;
    }

    pub(crate) fn set_drift(&mut self, world: Instant, drift_ppm: i64) {
        self.local = self.local(world);
        self.world = world;
        self.rate = rate_of(drift_ppm);
    }
}

fn rate_of(drift_ppm: i64) -> u128 {
    let million = i64::try_from(MILLION).unwrap_or(i64::MAX);
    u128::try_from((million + drift_ppm).max(1)).unwrap_or(1)
}

fn nanos(count: u128) -> Duration {
    Duration::from_nanos(u64::try_from(count).unwrap_or(u64::MAX))
}

const MILLION: u128 = 1_000_000;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_timer_is_due_at_the_first_instant_that_reaches_it() {
        for drift_ppm in [-50_000, -7, 0, 3, 4_999, 150_000] {
            let mut clock = Clock::new(ClockSetting { offset_ms: 77, drift_ppm });
            for step in 0..200_u64 {
                let world = Instant::from_nanos(step * 1_000_003);
                if step == 100 {
                    clock.set_drift(world, -drift_ppm);
                }
                if step == 150 {
                    let before = clock.local(world);
                    clock.jump(world, Duration::from_secs(9));
                    assert_eq!(clock.local(world), before + Duration::from_secs(9));
                }
                let local = clock.local(world);
                let due = clock.world(local);
                assert!(clock.local(due) >= local && due <= world, "{drift_ppm} at {step}");
                let before = Instant::from_nanos(due.as_nanos().saturating_sub(1));
                let is_early = clock.local(before) < local;
                assert!(is_early || due == clock.world, "{drift_ppm} at {step}");
            }
        }
    }
}
