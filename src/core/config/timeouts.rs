//! Every time that follows from `election_ms` and `resend_ms`, with its name and its reason.
//!
//! None of them decides what is chosen (rule 8). The lease, which does bear on reads, is a setting of
//! its own. The tests check the order between them.

use super::{Policy, Timing};
use crate::time::Duration;

/// Declares [`Timeouts`], with one field for each line.
macro_rules! timeouts {
    (
        |$election:ident, $resend:ident|
        $($(#[doc = $reason:literal])+ $name:ident = $time:expr,)+
    ) => {
        /// The derived times of nodes and clients.
        #[derive(Clone, Debug)]
        pub(crate) struct Timeouts {
            $($(#[doc = $reason])+ pub(crate) $name: Duration,)+
        }

        impl Timeouts {
            pub(crate) fn of(timing: &Timing) -> Self {
                let ($election, $resend) = (timing.election(), timing.resend());
                Self { $($name: $time,)+ }
            }
        }
    };
}

timeouts! { |election, resend|
    /// A follower campaigns after one to two of these without its leader, and grants no vote before.
    /// A leader counts a member as dead after such a silence.
    election = election,
    /// Queues on slow links add at most this grace to the times that wait for an answer.
    grace_max = election * 10,
    /// A follower postpones its campaign in these steps while a value of its leader is arriving.
    election_postponed = election / 8,
    /// If all members fall silent while long messages keep coming, that counts as a queue of up to this
    /// length. A node that is cut off from the members alone notices it later by the resulting grace.
    crowded_out_max = election * 3 / 8,
    /// On slow links, heartbeats come at least this far apart, so that they do not fill the link.
    slow_heartbeat_min = election / 2,
    /// They come at most this far apart, which the grace of such links covers.
    slow_heartbeat_max = election * 2,
    /// A leader or an entry node admits so much that a value queues this long behind earlier ones.
    /// Less would leave the link idle while a slow disk starts a segment.
    admitted_queue = election * 5 / 4,
    /// Only this part of that queue may be at the leader's link. More would stop writes for long after
    /// a drop in bandwidth, because proposed values cannot be taken back.
    admitted_unsent = election * 5 / 8,
    /// The same for a leader that also orders dispersed values. These wait in the log behind its own,
    /// and the next leader would have to recover them all.
    admitted_queue_dispersed = election / 4,
    /// It lets clients send the long values that it can admit in this time. The others stay with
    /// their clients.
    waiting_queue = election * 16,
    /// A leadership transfer is given up after so long without progress. A follower that is not late
    /// has every value by then.
    hand_over = election * 2,
    /// A leader campaigns again if for so long no live peer has the chosen slots that it lacks. A dead
    /// peer is noticed by then.
    lacking_slots = election,
    /// A leader withdraws a put that has lacked room for so long. Every live member has reported its
    /// disk by then.
    withdrawal = election,
    /// A node may speak from a new address when its old one has been silent for so long.
    moved_node = election,
    /// A follower refers a read to the leader if no read index has come in this time and two round
    /// trips.
    read_index = election,

    /// A change is refused if too few members answer its roll call in this time.
    roll_call = election,
    /// Once no value is in flight, clients wait at most this long for a change of members to close.
    /// They are then served for as long.
    quiet_phase = election,
    /// A node keeps up with a change if it has what was chosen one to two of these ago.
    keeping_up = election / 2,
    /// After this time it is enough that a newcomer lacks few slots, since its reports may be slow.
    newcomer_near = election * 16,
    /// A member is lost after so long a silence, which a restart rarely takes. A change that removes
    /// such a member waits for no lost one.
    lost_member = (election * 16).max(Duration::from_secs(10)),

    /// The leader checks so often for followers that hold up a value.
    lateness_check = election / 50,
    /// Under an adaptive policy, others get more shards in place of a follower that is silent for so
    /// long. An error costs only a few shards.
    late_adaptive = election / 20,
    /// The same under other policies for dispersed values, whose further shards take longer.
    late_dispersed = election / 10,
    /// The same for other values. An error costs full copies.
    late_copies = election / 4,
    /// A chain bypasses a follower whose hop takes this much longer than four times the first hop.
    relay_slack = election / 6,
    /// It bypasses its first follower after this time, because no earlier hop is there to compare.
    first_relay = election,
    /// A first bypass lasts this long. Each further one lasts twice as long as the last.
    bypass = resend,
    /// An Accept that is not acknowledged, and not on its way, is sent again after this time. The
    /// transport is reliable, so this is rare.
    accept_resend = resend * 8,
    /// The leader's transport has a value at most this long after its proposal.
    handed_over = resend,

    /// The leader checks so often on followers that lag.
    straggler_check = election / 100,
    /// Clients do not wait for a follower that has been silent for so long.
    straggler_silence = election / 4,
    /// Nor do they wait for one that has got nothing for so long, beside the time of the next value.
    straggler_stall = election,
    /// A follower holds up values if one has waited for it alone for so long, which is less than
    /// `admitted_queue`.
    held_up_value = election / 2,
    /// Others get more shards in place of a follower whose log has stalled for so long. An error costs
    /// more than a slow disk takes to start a segment.
    late_stalled = election * 4,
    /// Dispersed shards count as lost after this time and four round trips, if later ones have come or
    /// their entry node is slow.
    overtaken_shards = election,
    /// Clients are slowed for a follower that gets values this much later than the quorum, beside four
    /// round trips.
    straggler_slack = election * 2,
    /// A follower is left out after it has seemed slow for so long. A congestion window needs about
    /// that time to take up a link.
    straggler_doubt = election * 6,
    /// It is then sent no values for twice this time, and twice as long each further time.
    straggler_rest = election * 10,

    /// A node checks so often on the puts that it disperses or buffers.
    dispersal_check = election / 50,
    /// An entry node asks the leader to decline a put that is not proposed so long after its shards
    /// have arrived.
    dispersal_overdue = election / 2,
    /// It gives the put up after this time, which allows for an election. Members buffer its shards
    /// twice as long.
    dispersal = election * 5,
    /// A leader keeps a write for so long that waits for its predecessor. A client repeats a refused
    /// predecessor sooner.
    parked = election,
    /// A client sends ordered writes one at a time for so long after a node could not read their order.
    client_order_pause = election * 10,
    /// It widens the path to a member whose shards of a chosen value have waited for so long.
    shard_widening = election / 2,
    /// It drops such shards after this time, and the member fetches the value.
    shard_deadline = election * 8,
    /// The members have this time to give recalled shards back.
    recall_from_members = election / 4,
    /// The entry node then has this time to send the whole value, before the leader campaigns.
    recall_from_entry = election,

    /// An unanswered request for shards or for a snapshot is repeated after this time, and later less
    /// often.
    fetch = resend,
    /// No further peer is asked for shards before this time, since disks sync and processors are busy.
    hedge_min = resend / 8,
    /// A request for a slot that is not applied yet is kept for so long. Then its sender has asked
    /// again.
    pending_fetch = resend * 2,
    /// A node keeps its snapshot for so long after a peer has asked for a part, which covers its
    /// repeats.
    snapshot_serving = resend * 6,
    /// A read waits so long for its values, in which time all peers are asked.
    read = resend * 8,
    /// It waits this much longer each time that its shards are seen to be coming.
    read_extension = resend * 2,
    /// A repair is given up after this time. No client waits for it.
    repair = resend * 16,

    /// A new client asks another member if the first one shows no sign of life in this time.
    client_first_answer = election / 16,
    /// A client starts so many reads that they queue this long at the nodes. Writes may queue for an
    /// eighth of their timeout.
    client_read_queue = election * 3,
    /// A client asks who leads when its leader has been silent for so long. Others campaign by then.
    client_silence = election,
    /// It repeats that question so often, because the election may not be over.
    client_doubt = election / 4,
    /// It leaves an entry node that is silent for so long. The entry node replaces silent members
    /// sooner.
    client_entry_check = election / 4,
    /// It sends all puts to the leader for so long after a node could not take one.
    client_entry_pause = election * 2,
    /// It sends a lagging node no puts or reads for so long, since each try waits on that node's link.
    client_entry_behind = election * 10,
    /// It asks a holder last for so long after that one has lacked a shard, and four times as long
    /// each further time, up to `client_entry_behind`.
    client_holder_rest = election / 4,
    /// It lets nodes gather all values for so long after it has met one that does not know direct
    /// reads.
    client_direct_pause = election * 10,
}

impl Timeouts {
    /// The silence after which others are sent more shards in place of a node.
    pub(crate) fn lateness(&self, policy: Policy, is_dispersed: bool) -> Duration {
        if policy.is_adaptive() {
            self.late_adaptive
        } else if is_dispersed {
            self.late_dispersed
        } else {
            self.late_copies
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cheap_remedies_come_before_costly_ones() {
        let timings = [(400, 250), (30, 1000), (60_000, 1)];
        for (election_ms, resend_ms) in timings {
            let t = Timeouts::of(&Timing { election_ms, resend_ms, ..Timing::default() });
            let orders: [(&str, &[Duration]); 8] = [
                (
                    "more shards are sent before a follower counts as dead",
                    &[
                        t.lateness_check,
                        t.late_adaptive,
                        t.late_dispersed,
                        t.late_copies,
                        t.election,
                    ],
                ),
                ("a relay is bypassed before it counts as dead", &[t.relay_slack, t.election]),
                (
                    "clients stop waiting for a silent follower before it counts as dead",
                    &[t.straggler_check, t.straggler_silence, t.election],
                ),
                (
                    "an entry node tries more shards before its client or its leader gives up",
                    &[
                        t.dispersal_check,
                        t.late_dispersed,
                        t.client_entry_check,
                        t.dispersal_overdue,
                    ],
                ),
                (
                    "a recall ends while the entry node still has the value",
                    &[t.recall_from_members + t.recall_from_entry, t.dispersal],
                ),
                (
                    "clients are slowed before shards are dropped, and those while still awaited",
                    &[t.shard_widening, t.straggler_slack * 2, t.shard_deadline, t.dispersal * 2],
                ),
                (
                    "a read asks all peers before it is given up, and a repair waits longer",
                    &[t.hedge_min, t.fetch, t.fetch * 3, t.read, t.repair],
                ),
                (
                    "a member is dead long before it is lost",
                    &[t.slow_heartbeat_min, t.election, t.election + t.grace_max, t.lost_member],
                ),
            ];
            for (order, times) in orders {
                assert!(times.is_sorted_by(|one, next| one < next), "{order}: {times:?}");
            }
        }
    }
}
