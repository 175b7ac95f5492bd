//! Keeps the disk and the peers busy while the node blocks on a read of its log.
//!
//! The node reads its log synchronously. So it sends its requests for shards to the peers first,
//! and tells the disk which reads come next. Otherwise the disk would work on one read at a time,
//! the peers would begin after it, and clients would wait for all of them. Nothing here changes
//! what a read returns.

#[cfg(test)]
mod tests;

use crate::replica::{LogReader, Replica};
use crate::time::Instant;
use crate::types::Slot;

impl Replica {
    /// Queues the requests for the shards that new reads lack, and the heartbeat that confirms
    /// these reads. `held_bytes` tells how much of a value the log has. True if there are messages,
    /// which are worth sending before the unanswered read.
    pub(crate) fn ask_ahead(&mut self, now: Instant, held_bytes: impl Fn(Slot) -> usize) -> bool {
        if self.reads.begun.is_empty() {
            return false;
        }
        for (slot, payload_bytes) in self.reads.begun.drain(..) {
            self.paxos.ask_ahead(now, slot, payload_bytes, held_bytes(slot));
        }
        let mut has_messages = false;
        while let Some((to, message)) = self.paxos.poll_message(now) {
            self.send(now, to, message);
            has_messages = true;
        }
        has_messages
    }

    /// The slots that are read after the unanswered read. Announcements slow cached reads by a
    /// tenth, so those of this loop iteration are made only if that read `has_missed_cache`.
    pub(crate) fn reads_to_announce(&self, has_missed_cache: bool) -> Vec<Slot> {
        match self.read_tickets.back() {
            Some((_, _, LogReader::Scrub)) => self.next_scrub_reads(has_missed_cache),
            Some((_, _, LogReader::Client)) if has_missed_cache => {
                self.reads.of_shards.next_slots().collect()
            }
            Some(_) if has_missed_cache => self.paxos.next_reads().collect(),
            Some(_) | None => Vec::new(),
        }
    }
}
