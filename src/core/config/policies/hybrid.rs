//! `hybrid`: full copies of short values, where coding costs more than it saves. Longer ones are
//! spread as by `crossword`, but by the measured times of whole quorums. So further shards are sent for
//! far, slow or missing nodes and against loss, as long as the links have room for them.

use super::{Pick, PolicyInput, crossword, replicate};
use crate::time::Duration;

pub(super) fn pick(input: &PolicyInput<'_>, payload_bytes: usize) -> Pick {
    if payload_bytes < input.epoch.hybrid_bytes as usize {
        return replicate::pick(input, payload_bytes);
    }
    // Values come in bursts. If the first of each were spread as on an idle link, they would fill it.
    let in_flight_bytes = input.delays.usual_load_bytes().max(input.in_flight_bytes / 2);
    crossword::least_good(
        &PolicyInput { in_flight_bytes, ..*input },
        payload_bytes,
        |bytes, needed| input.delays.expected_of_quorum(needed.saturating_sub(1), bytes),
        |best| best + SAVING_MIN.saturating_sub(best / 5).max(best / 20),
    )
}

/// Further shards must be written now and dropped later, so they must save more time than healthy local
/// nodes differ by. The least saving shrinks as puts get slower, but never below 5 % of their time.
const SAVING_MIN: Duration = Duration::from_millis(3);
