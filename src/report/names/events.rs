//! The names of a timeline's events. Trials store an event as words, such as `kill n3` or
//! `loss 2 %`, and this is the only reader of those words.

use super::conditions::condition_text;
use distkv_experiment::{terms, text};

/// What happened at an event.
enum Event {
    /// A failure or a recovery, by its key in the catalogue.
    Incident(&'static str),
    /// A new value of a condition.
    Change(String),
}

/// The event as a label: `node failure` or `2 % packet loss`. An unknown one keeps its words.
pub fn event_name(stored: &str) -> String {
    match parse(stored) {
        Some(Event::Incident(key)) => text!("event-label", event = key),
        Some(Event::Change(condition)) => condition,
        None => stored.to_owned(),
    }
}

/// The event in a sentence: `the node failure` or `the change to 2 % packet loss`.
pub fn event_phrase(stored: &str) -> String {
    match parse(stored) {
        Some(Event::Incident(key)) => text!("event-in-sentence", event = key),
        Some(Event::Change(condition)) => text!("event-change-in-sentence", condition = condition),
        None => text!("event-other-in-sentence", event = stored),
    }
}

fn parse(stored: &str) -> Option<Event> {
    let change = |key: &str, number: &str| {
        Some(Event::Change(condition_text(key, &serde_json::from_str(number).ok()?)))
    };
    // The reason why a fault was not injected must stay.
    if stored.contains(": not done") {
        return None;
    }
    match stored.split(' ').collect::<Vec<_>>().as_slice() {
        ["kill", "balancer", ..] => Some(Event::Incident("balancer-failure")),
        ["kill", ..] => Some(Event::Incident("failure")),
        ["pause", ..] => Some(Event::Incident("pause")),
        ["restart"] => Some(Event::Incident("restart")),
        ["resume"] => Some(Event::Incident("resume")),
        ["heal"] => Some(Event::Incident("heal")),
        ["partition" | "partition:", ..] => Some(Event::Incident("partition")),
        ["loss", percent, "%"] => change("loss_percent", percent),
        ["delay", milliseconds, "ms"] => change("delay_ms", milliseconds),
        [rate, "Mbit/s"] => change("rate_mbit", rate),
        ["size", bytes] => change("value_bytes", bytes),
        ["policy", policy, code] => Some(Event::Change(terms::coded_system_name(policy, code))),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stored_events_are_named_in_standard_terms() {
        assert_eq!(event_name("kill n3"), "node failure");
        assert_eq!(event_name("size 4096"), "4 KiB values");
        assert_eq!(event_phrase("loss 2 %"), "the change to 2 % packet loss");
        let failed = "kill leader: not done, no node leads";
        assert_eq!(event_name(failed), failed);
    }
}
