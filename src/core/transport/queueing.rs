//! Estimates the queueing delay on the path to one peer: the round trip minus the shortest one.
//!
//! A queue *stands* if it delayed every packet for a whole round trip, so bursts and a peer's syncs
//! do not count. A path that has become longer looks like a queue that never ends. To tell them
//! apart, the sender lets its own packets drain from the queue. If the delay remains, it becomes
//! the path's new base delay. Drains begin at fixed times of the clock, so that the peers behind
//! one link drain together.
//!
//! Source: the base delay of TCP Vegas, and the probe for the round trip in BBR.

use crate::time::{Duration, Instant};

#[derive(Clone, Debug)]
pub(super) struct Queueing {
    /// The round trip without queues, and the shortest one ever.
    base: Duration,
    least: Duration,
    round: Round,
    /// The shortest round trip of the last round.
    standing: Duration,
    /// The mean round trip of the last round.
    mean: Duration,
    period: Period,
    /// The end of a drain that is not judged yet, and the queue before it.
    drain: Option<(Instant, Duration)>,
    /// True if the last drain found a real queue, so that the next one can wait longer.
    has_drained: bool,
    /// True if a queue delayed every packet of the last period.
    pub has_stood: bool,
    /// The longest recent queue that stood for two rounds, and the time from which it fades.
    lag: (Duration, Instant),
    /// The queue that the latest packet has met, and the time until which that counts.
    latest: (Duration, Instant),
}

/// The round trips that were measured in the present round.
#[derive(Clone, Debug)]
struct Round {
    began_at: Instant,
    min_rtt: Duration,
    rtt_sum: Duration,
    rtt_count: u32,
}

impl Round {
    const fn new(began_at: Instant) -> Self {
        Self { began_at, min_rtt: Duration::MAX, rtt_sum: Duration::ZERO, rtt_count: 0 }
    }
}

/// The present period of the clock. A drain may begin when it ends.
#[derive(Clone, Debug)]
struct Period {
    number: u64,
    min_rtt: Duration,
}

impl Queueing {
    pub const fn new() -> Self {
        Self {
            base: Duration::MAX,
            least: Duration::MAX,
            round: Round::new(Instant::ZERO),
            standing: Duration::ZERO,
            mean: Duration::ZERO,
            has_drained: false,
            has_stood: false,
            period: Period { number: 0, min_rtt: Duration::ZERO },
            drain: None,
            lag: (Duration::ZERO, Instant::ZERO),
            latest: (Duration::ZERO, Instant::ZERO),
        }
    }

    /// Adds the round trip of a packet. Returns true if it ends a round. A drain lasts `longer` than
    /// these round trips suggest.
    pub fn sample(
        &mut self,
        now: Instant,
        sent_at: Instant,
        rtt: Duration,
        longer: Duration,
    ) -> bool {
        (self.base, self.least) = (self.base.min(rtt), self.least.min(rtt));
        self.follow_path(now, sent_at, rtt, longer);
        let queue = rtt - self.least;
        self.latest = (queue, now + queue * 2);
        self.round.min_rtt = self.round.min_rtt.min(rtt);
        self.round.rtt_sum += rtt;
        self.round.rtt_count += 1;
        if sent_at < self.round.began_at {
            return false;
        }
        let lag = self.standing.min(self.round.min_rtt).saturating_sub(self.least);
        if lag >= self.lasting_lag(now) * 3 / 4 {
            self.lag = (lag.max(self.lasting_lag(now)), now + MEMORY);
        }
        self.standing = self.round.min_rtt;
        self.mean = self.round.rtt_sum / self.round.rtt_count;
        self.round = Round::new(now);
        true
    }

    /// The part of a round trip that was spent in queues.
    pub const fn delay_in(&self, rtt: Duration) -> Duration {
        rtt.saturating_sub(self.base)
    }

    /// The round trip without queues.
    pub const fn base_rtt(&self) -> Duration {
        self.base
    }

    /// The shortest round trip ever.
    pub const fn least_rtt(&self) -> Duration {
        self.least
    }

    /// The shortest round trip of the last round.
    pub const fn standing_rtt(&self) -> Duration {
        self.standing
    }

    /// The mean round trip of the last round. Unlike the shortest, it shows the queue of a burst.
    pub const fn mean_rtt(&self) -> Duration {
        self.mean
    }

    /// True if a queue stood in the last round, so that a link on the path is full.
    pub fn is_standing(&self) -> bool {
        self.shows_queue(self.standing)
    }

    pub fn is_draining(&self, now: Instant) -> bool {
        self.drain.is_some_and(|(until, _)| now < until)
    }

    /// The queue that time-outs allow for. A new one takes two rounds to count as lasting, which is
    /// too long after a drop in bandwidth. So the latest packet counts too, briefly and by half.
    pub fn lag(&self, now: Instant) -> Duration {
        let (queue, until) = self.latest;
        self.lasting_lag(now).max(if now < until { queue / 2 } else { Duration::ZERO })
    }

    /// The longest queue that stood in the last seconds. A single stall of a process does not count.
    ///
    /// It then halves every second. Time-outs follow it, so a sudden end would leave them too short
    /// for a smaller queue that still stands, or for a heartbeat that was planned before.
    fn lasting_lag(&self, now: Instant) -> Duration {
        let (longest, until) = self.lag;
        if now < until {
            return longest;
        }
        match now.since(until).as_secs() {
            seconds @ ..FADING_SECONDS => longest / (2 << seconds),
            _ => Duration::ZERO,
        }
    }

    /// The time for which an acknowledgement may wait for others, because the link is so slow that
    /// they would take a noticeable part of it.
    pub fn ack_delay(&self, now: Instant) -> Duration {
        let lag = self.lasting_lag(now);
        if lag > SLOW { lag.min(SLOW * 3) } else { Duration::ZERO }
    }

    fn shows_queue(&self, rtt: Duration) -> bool {
        self.delay_in(rtt) > NOISE.max(self.base / 4)
    }

    fn follow_path(&mut self, now: Instant, sent_at: Instant, rtt: Duration, longer: Duration) {
        self.period.min_rtt = self.period.min_rtt.min(rtt);
        let (number, shortest) = (now.as_nanos() / PERIOD_NANOS, self.period.min_rtt);
        if let Some((_, before)) = self.drain.take_if(|(until, _)| sent_at >= *until) {
            self.has_drained = self.delay_in(shortest) <= before * 3 / 4;
            if !self.has_drained {
                self.base = shortest;
            }
        }
        if number != self.period.number && self.drain.is_none() {
            let until = Instant::from_nanos(number * PERIOD_NANOS)
                + shortest.max(self.standing) * 2
                + longer;
            self.has_drained &= !number.is_multiple_of(RESTING_PERIODS);
            self.has_stood = self.shows_queue(shortest);
            let is_due = self.has_stood && !self.has_drained;
            self.drain = is_due.then(|| (until, self.delay_in(shortest)));
            self.period = Period { number, min_rtt: rtt };
        }
    }
}

/// Busy processors cause delays up to this without any full link.
const NOISE: Duration = Duration::from_millis(2);
const PERIOD_NANOS: u64 = 2_000_000_000;
const RESTING_PERIODS: u64 = 8;
const SLOW: Duration = Duration::from_millis(75);
const MEMORY: Duration = Duration::from_secs(10);
const FADING_SECONDS: u64 = 6;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_end_of_a_long_queue_hides_no_shorter_one_that_still_stands() {
        let (mut path, mut now) = (Queueing::new(), Instant::ZERO);
        // Returns the least lag after any of these round trips.
        let mut trips = |count: usize, millis: &[u64]| {
            let each = millis.iter().cycle().take(count).map(|millis| {
                let (sent_at, rtt) = (now, Duration::from_millis(*millis));
                now = now + rtt;
                path.sample(now, sent_at, rtt, Duration::ZERO);
                path.lag(now)
            });
            each.min().unwrap()
        };
        trips(2, &[10]);
        trips(3, &[310]);
        let least = trips(300, &[150, 150, 30, 150]);
        assert!(least >= Duration::from_millis(140), "{least:?}");
        assert_eq!(trips(1700, &[10]), Duration::ZERO);
    }
}
