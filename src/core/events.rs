//! Events for an operator's log. The core only queues them; its driver adds the time and writes them.
//!
//! What can happen with every message is reported at its first, second, fourth, eighth time and so
//! on. That needs no clock, and a flood of faults cannot fill a disk with lines.

use std::collections::{BTreeMap, VecDeque};

/// How much an event matters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Level {
    /// Part of normal operation, such as an election.
    Info,
    /// Something is wrong, and the node goes on.
    Warning,
}

/// Something that has happened to a node.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Event {
    /// How much it matters.
    pub level: Level,
    /// What has happened, as a sentence whose subject is the node.
    pub text: String,
}

/// The events that the driver has not taken. A driver may ignore them, so only the newest are kept.
#[derive(Debug, Default)]
pub(crate) struct Events {
    queue: VecDeque<Event>,
    /// How often each kind of fault has happened with each peer.
    counts: BTreeMap<(&'static str, Option<u8>), u64>,
}

impl Events {
    pub(crate) fn push(&mut self, level: Level, text: String) {
        if self.queue.len() == QUEUED_MAX {
            self.queue.pop_front();
        }
        self.queue.push_back(Event { level, text });
    }

    /// Warns that the node does `what`, which may happen very often. Each `peer` is counted apart.
    pub(crate) fn warn_sparingly(
        &mut self,
        what: &'static str,
        peer: Option<u8>,
        details: impl FnOnce() -> String,
    ) {
        let count = self.counts.entry((what, peer)).or_default();
        *count += 1;
        if count.is_power_of_two() {
            let times = if *count > 1 { format!(" ({count} times so far)") } else { String::new() };
            self.push(Level::Warning, format!("{what}: {}{times}", details()));
        }
    }

    pub(crate) fn pop(&mut self) -> Option<Event> {
        self.queue.pop_front()
    }
}

/// The beginning of each warning about a peer that may not take part.
pub(crate) const REFUSES_PEER: &str = "refuses a peer";
const QUEUED_MAX: usize = 256;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flood_is_a_few_lines_and_hides_no_other_peer() {
        let mut events = Events::default();
        for peer in std::iter::repeat_n(1, 1000).chain([2]) {
            events.warn_sparingly("refuses", Some(peer), || format!("n{peer}"));
        }
        let texts: Vec<String> = std::iter::from_fn(|| Some(events.pop()?.text)).collect();
        assert_eq!(texts.len(), 11);
        assert_eq!(texts[9..], ["refuses: n1 (512 times so far)", "refuses: n2"]);
        (0..1000).for_each(|_| events.push(Level::Info, String::new()));
        assert_eq!(events.queue.len(), QUEUED_MAX);
    }
}
