//! Delays new writes briefly, so that the client can send them together.
//!
//! Callers whose writes were answered together often write again at nearly the same time. Writes
//! that the leader receives together share its messages and the nodes' syncs. Reads gain nothing
//! from that and never wait. If fewer than two requests arrive during a delay, the callers
//! evidently pause between their writes, and the next few answers start no delay.

use std::time::{Duration, Instant};

/// The present wait of new writes, if there is one.
#[derive(Debug, Default)]
pub(super) struct Grouping {
    until: Option<Instant>,
    /// How many more times answers start no wait.
    skipped: u32,
}

impl Grouping {
    /// Notes that `writes` were answered together. Returns the number of new writes to wait for.
    pub(super) fn answered(&mut self, now: Instant, writes: usize) -> usize {
        if self.until.is_none() {
            if self.skipped > 0 {
                self.skipped -= 1;
                return 0;
            }
            if writes < 2 {
                return 0;
            }
            self.until = Some(now + LONGEST);
        }
        writes
    }

    /// The end of the present wait.
    pub(super) const fn until(&self) -> Option<Instant> {
        self.until
    }

    /// True if new writes need not wait any longer.
    pub(super) fn is_over(&self, now: Instant) -> bool {
        self.until.is_none_or(|until| now >= until)
    }

    /// Ends the present wait, in which `count` requests have come.
    pub(super) fn end(&mut self, now: Instant, count: usize) {
        if self.until.take().is_some_and(|until| now >= until) && count < 2 {
            self.skipped = SKIPPED;
        }
    }
}

/// Much of the time in which clients behind a load balancer are answered and write again, and little
/// beside that of a write that waits for disks.
const LONGEST: Duration = Duration::from_micros(300);
const SKIPPED: u32 = 16;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn writes_wait_for_those_answered_with_them_but_not_again_after_a_wait_in_vain() {
        let (mut grouping, start) = (Grouping::default(), Instant::now());
        assert_eq!(grouping.answered(start, 1), 0, "nobody else was answered");
        assert!(grouping.is_over(start));
        assert_eq!(grouping.answered(start, 3), 3);
        assert!(!grouping.is_over(start));
        let end = start + LONGEST;
        assert_eq!(grouping.answered(end - LONGEST / 2, 1), 1);
        assert!(grouping.is_over(end), "later answers do not make the wait longer");
        grouping.end(end, 2);
        assert_eq!(grouping.answered(end, 2), 2, "the last wait was worthwhile");
        grouping.end(end + LONGEST, 1);
        for _ in 0..SKIPPED {
            assert_eq!(grouping.answered(end, 2), 0);
        }
        assert_eq!(grouping.answered(end, 2), 2);
        grouping.end(end, 0);
        assert_eq!(grouping.answered(end, 2), 2, "something else ended the wait early");
    }
}
