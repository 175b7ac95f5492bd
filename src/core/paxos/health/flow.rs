//! Flow control for one follower that a value does not need to be chosen (rule 29).
//!
//! Nothing else ties the clients to such a follower. If new values reach it late, or it is too far
//! behind to accept them, the leader slows the clients for it. If the follower then turns out to be
//! slower than the others, the leader leaves it out, and it fetches by itself what it can.
//!
//! This steers what is sent, never what counts (rule 8). Invariant: clients wait only for a follower
//! that answers and gets on, and for a slow one only briefly. `stragglers` supplies the facts.

use crate::config::Timeouts;
use crate::paxos::LinkReport;
use crate::time::{Duration, Instant};

/// How new values flow to one follower.
#[derive(Clone, Debug, Default)]
pub(super) struct Flow {
    stage: Stage,
    /// True if it has said that it fetches older values.
    pub(super) is_catching_up: bool,
    pub(super) delay: Delay,
    /// True if it has got nothing for a while, as during a snapshot. Waiting would not help it.
    is_stalled: bool,
    /// True from when clients wait for it until it has caught up. More shards would only fill its link.
    pub(super) is_pressed: bool,
    /// The time for which it has seemed slow while clients waited, less that for which it has not.
    doubt: Duration,
    checked_at: Instant,
    /// The number of times that it was left out.
    left_count: u32,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Stage {
    #[default]
    Free,
    /// Clients wait for it. The bytes that it gets add to its credit, and new values take from it.
    Awaited { credit: i64, moved_at: Instant },
    /// It is sent no values.
    LeftOut { since: Instant },
}

/// How much later than the quorum a follower gets new values, measured in the slack that it has.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Delay {
    #[default]
    Usual,
    /// More than a quarter of the slack.
    Trailing,
    Late,
    /// More than twice the slack. Some of its paths may earn credit while another one stays slow.
    VeryLate,
}

/// What the leader knows of a follower at one check.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Observation {
    pub(super) report: LinkReport,
    pub(super) delay: Delay,
    /// True if it answers, and its disk has room.
    pub(super) is_there: bool,
    /// True if it is too far behind to accept new values.
    pub(super) is_too_far: bool,
    /// True if a value waits for it alone, although the policy would send more shards instead.
    pub(super) holds_up_values: bool,
    /// True if it receives as much as the others, or a change of members needs it.
    pub(super) is_fast: bool,
    /// True if the leader's own link is the limit: it sends as much as ever, or packets queue there.
    pub(super) is_leader_limiting: bool,
    /// True if it is up to date while others catch up. Their fetches then load its link.
    pub(super) is_serving: bool,
    /// True if the other members can choose values.
    pub(super) can_be_spared: bool,
    /// The time that its link may need for the next value.
    pub(super) transfer: Duration,
}

impl Flow {
    pub(super) const fn is_left_out(&self) -> bool {
        matches!(self.stage, Stage::LeftOut { .. })
    }

    pub(super) const fn is_awaited(&self) -> bool {
        matches!(self.stage, Stage::Awaited { .. })
    }

    /// True if nothing is done about it.
    pub(super) fn is_plain(&self) -> bool {
        self.stage == Stage::Free && !self.is_pressed
    }

    /// True if it has lately seemed slower than the others.
    pub(super) const fn is_doubted(&self) -> bool {
        !self.doubt.is_zero()
    }

    /// True if the next value must wait for it.
    pub(super) const fn holds_back(&self) -> bool {
        matches!(self.stage, Stage::Awaited { credit: ..=0, .. }) && !self.is_stalled
    }

    /// Notes that new values of `weight` in all have reached the follower.
    pub(super) fn note_arrived(&mut self, now: Instant, weight: u64) {
        self.earn(now, (weight / 8 * 7) >> u32::from(self.delay == Delay::VeryLate));
    }

    /// Notes that a follower which is too far behind has fetched values of `weight` in all.
    pub(super) fn note_fetched(&mut self, now: Instant, weight: u64) {
        self.earn(now, weight / 3 * 2);
    }

    fn earn(&mut self, now: Instant, earned: u64) {
        if let (Stage::Awaited { credit, moved_at }, 1..) = (&mut self.stage, earned) {
            (*credit, *moved_at) = (credit.saturating_add_unsigned(earned).min(CREDIT_MAX), now);
        }
    }

    /// Notes a new value. Only the last one can leave a debt, so those of a stall are forgiven.
    pub(super) fn note_proposed(&mut self, weight: u64) {
        if let Stage::Awaited { credit, .. } = &mut self.stage {
            *credit = (*credit).max(0).saturating_sub_unsigned(weight);
        }
    }

    pub(super) fn advance(&mut self, now: Instant, observed: &Observation, timeouts: &Timeouts) {
        (self.is_catching_up, self.delay) = (observed.report.is_catching_up, observed.delay);
        let passed =
            now.since(std::mem::replace(&mut self.checked_at, now)).min(timeouts.straggler_stall);
        // The queue must go for good, or adaptive policies would take it for a slow link.
        let least = if self.is_awaited() { Delay::Trailing } else { Delay::Late };
        let needs_wait = observed.is_too_far || observed.delay >= least;
        match self.stage {
            Stage::LeftOut { since } if !self.may_return(now.since(since), observed, timeouts) => {
                return;
            }
            Stage::Awaited { moved_at, .. } if observed.is_there && needs_wait => {
                self.is_stalled =
                    now.since(moved_at) > timeouts.straggler_stall + observed.transfer;
            }
            Stage::Free if observed.is_there && needs_wait => {
                (self.stage, self.is_stalled) =
                    (Stage::Awaited { credit: 0, moved_at: now }, false);
            }
            Stage::Free | Stage::Awaited { .. } | Stage::LeftOut { .. } => self.stage = Stage::Free,
        }
        let is_excused = observed.is_leader_limiting || observed.is_serving;
        let is_slow = !observed.is_fast && (observed.is_too_far || !is_excused);
        if is_slow && (self.is_awaited() || observed.holds_up_values) {
            let most = timeouts.straggler_doubt + timeouts.straggler_stall;
            self.doubt = (self.doubt + passed).min(most);
        } else {
            // A follower that is only a little too slow is awaited with pauses.
            let eased = if self.is_awaited() { passed } else { passed / 2 };
            self.doubt = self.doubt.saturating_sub(eased);
        }
        if self.doubt > timeouts.straggler_doubt && observed.can_be_spared {
            (self.stage, self.doubt) = (Stage::LeftOut { since: now }, Duration::ZERO);
            self.left_count += 1;
        }
        self.is_pressed = observed.is_fast
            && (self.is_awaited() || self.is_pressed && observed.report.is_catching_up);
    }

    /// True if a follower that was left out `since` so long is sent values again.
    fn may_return(&self, since: Duration, observed: &Observation, timeouts: &Timeouts) -> bool {
        // A follower whose own link has room was slow for another reason, which only a trial shows.
        let may_be_well = !observed.report.is_saturated || !observed.report.is_catching_up;
        let rest = timeouts.straggler_rest * (1 << self.left_count.min(REST_DOUBLINGS_MAX));
        let is_fast = observed.is_fast && since >= rest / 8;
        !observed.can_be_spared || is_fast || may_be_well && since >= rest
    }
}

/// What a value costs a link: its payload, and the messages about its slot.
pub(super) const fn weight_of(payload_bytes: usize) -> u64 {
    payload_bytes as u64 + SLOT_BYTES
}

const SLOT_BYTES: u64 = 512;
/// A snapshot covers many slots at once, and must not pay for as many.
const CREDIT_MAX: i64 = 4 << 20;
const REST_DOUBLINGS_MAX: u32 = 5;

#[cfg(test)]
mod tests {
    use super::*;

    const STEP: Duration = Duration::from_millis(10);

    fn late(is_fast: bool) -> Observation {
        let report = LinkReport { is_catching_up: true, is_saturated: true, ..Default::default() };
        let delay = Delay::Late;
        Observation {
            report,
            delay,
            is_fast,
            is_there: true,
            can_be_spared: true,
            ..Observation::default()
        }
    }

    /// The values proposed in ten seconds, in each step of which the follower gets `arrivals`, and
    /// clients offer ten.
    fn proposed(flow: &mut Flow, observed: &Observation, arrivals: u64) -> u64 {
        let mut count = 0;
        for _ in 0..1000 {
            let now = flow.checked_at + STEP;
            flow.advance(now, observed, &Timeouts::of(&Default::default()));
            flow.note_arrived(now, arrivals * weight_of(1024));
            for _ in 0..10 {
                if !flow.holds_back() {
                    flow.note_proposed(weight_of(1024));
                    count += 1;
                }
            }
        }
        count
    }

    #[test]
    fn clients_wait_for_a_fast_follower_only_while_it_answers_and_gets_on() {
        assert_eq!(proposed(&mut Flow::default(), &late(true), 1), 875);
        assert_eq!(
            proposed(&mut Flow::default(), &Observation { is_there: false, ..late(true) }, 1),
            10_000
        );
        assert!(proposed(&mut Flow::default(), &late(true), 0) > 9500);
    }

    #[test]
    fn a_follower_that_fetches_long_values_leaves_room_for_many_short_ones() {
        let proposed_for = |fetched_bytes, proposed_bytes| {
            let (mut flow, observed) =
                (Flow::default(), Observation { is_too_far: true, ..late(true) });
            flow.advance(Instant::ZERO, &observed, &Timeouts::of(&Default::default()));
            flow.note_fetched(Instant::ZERO, 30 * weight_of(fetched_bytes));
            let mut count = 0;
            while !flow.holds_back() {
                flow.note_proposed(weight_of(proposed_bytes));
                count += 1;
            }
            count
        };
        assert_eq!(proposed_for(16_384, 16_384), 20);
        assert_eq!(proposed_for(16_384, 100), 553);
        assert_eq!(proposed_for(100, 16_384), 1);
    }

    #[test]
    fn a_slow_follower_is_left_out_until_it_is_fast_or_needed() {
        for back in [late(true), Observation { can_be_spared: false, ..late(false) }] {
            let mut flow = Flow::default();
            assert!(proposed(&mut flow, &late(false), 1) > 7500 && flow.is_left_out());
            assert_eq!(proposed(&mut flow, &late(false), 1), 10_000, "it is not tried again");
            proposed(&mut flow, &back, 1);
            assert!(flow.is_awaited());
        }
    }

    #[test]
    fn a_follower_is_not_blamed_for_the_leaders_full_link_or_for_the_fetches_of_others() {
        let slow = late(false);
        for observed in [
            Observation { is_leader_limiting: true, ..slow },
            Observation { is_serving: true, ..slow },
        ] {
            let mut flow = Flow::default();
            proposed(&mut flow, &observed, 1);
            assert!(flow.is_awaited());
        }
    }
}
