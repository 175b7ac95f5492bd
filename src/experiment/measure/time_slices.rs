//! Lets the trials of one comparison run side by side, so that all see the same machine.
//!
//! Each trial has a thread and a [`Seat`]. All start their stores and load their records at once.
//! Then they warm up one after the other, run in alternating time slices, and stop together. Every
//! round of slices has a random order of its own. Trials with a peak then take the steps of their load
//! curves in turn, and have a second series of slices.
//!
//! Invariant: from the first warm-up to the end of the last slice, at most one trial does anything.

use distkv_core::rng::Rng;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread;

/// The place of a trial among the interleaved ones. A trial leaves them by dropping it.
///
/// The trials proceed in rounds. In each, every trial has one turn, which it ends with a number. At its
/// next turn, it learns the least number of that round.
pub(crate) struct Seat {
    done: Sender<u32>,
    called: Receiver<u32>,
}

impl Seat {
    /// Waits until all trials have loaded their records and this one may warm up.
    pub(super) fn wait_for_warm_up(&self) {
        self.end_turn(0);
    }

    /// Waits for the first time slice. `most` is the highest number of slices into which this trial's
    /// time can be divided. Returns the number that every trial gets.
    pub(super) fn wait_for_first_slice(&self, most: u32) -> u32 {
        self.end_turn(most).max(1)
    }

    /// Ends a slice, and waits for the next one or, after the last, until all trials have had theirs.
    pub(super) fn end_slice(&self) {
        self.end_turn(0);
    }

    /// Ends a step of the load curve. Returns true if the curves of all trials have ended.
    pub(super) fn end_step(&self, has_ended: bool) -> bool {
        self.end_turn(has_ended.into()) > 0
    }

    /// Waits until the other trials have had all their turns, so that nothing disturbs them.
    pub(super) fn wait_for_the_end(&self) {
        while self.end_turn(FINISHED) != FINISHED {}
    }

    fn end_turn(&self, number: u32) -> u32 {
        let _ = self.done.send(number);
        self.called.recv().unwrap_or(FINISHED)
    }
}

/// The number of a trial that has nothing left to measure.
const FINISHED: u32 = u32::MAX;

/// Runs `count` trials side by side. Each gets its index and its seat.
pub(super) fn side_by_side<T: Send>(
    count: usize,
    seed: u64,
    trial: impl Fn(usize, Seat) -> T + Sync,
) -> Vec<T> {
    thread::scope(|scope| {
        let begin = |index| {
            let ((done, is_done), (call, called), trial) = (channel(), channel(), &trial);
            (scope.spawn(move || trial(index, Seat { done, called })), (call, is_done))
        };
        let (threads, seats): (Vec<_>, Vec<_>) = (0..count).map(begin).unzip();
        interleave(seats, Rng::new(seed));
        let ended = threads.into_iter().map(thread::ScopedJoinHandle::join);
        ended.map(|end| end.unwrap_or_else(|panic| std::panic::resume_unwind(panic))).collect()
    })
}

fn interleave(mut seats: Vec<(Sender<u32>, Receiver<u32>)>, mut order: Rng) {
    seats.retain(|(_, is_done)| is_done.recv().is_ok());
    let mut least = 0;
    while least != FINISHED {
        seats.sort_by_cached_key(|_| order.next_u64());
        let answers = seats.iter().filter_map(|(call, is_done)| {
            call.send(least).ok()?;
            is_done.recv().ok()
        });
        least = answers.min().unwrap_or(FINISHED);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;
    use std::sync::Mutex;

    #[test]
    fn the_ladder_ends_with_its_last_trial_and_all_work_is_alone() {
        let busy = Mutex::new(());
        let alone = || busy.try_lock().map(|_held| thread::yield_now()).unwrap();
        let counts = side_by_side(3, 1, |index, seat| {
            seat.wait_for_warm_up();
            // The first trial has no peak.
            let steps = (1..).take_while(|_| index > 0).find(|step| {
                alone();
                seat.end_step(*step >= 3 * index)
            });
            let slices = (index > 0).then(|| seat.wait_for_first_slice(1 + index as u32));
            for _ in 0..slices.unwrap_or(0) {
                alone();
                seat.end_slice();
            }
            seat.wait_for_the_end();
            (steps, slices)
        });
        assert_eq!(counts, [(None, None), (Some(6), Some(2)), (Some(6), Some(2))]);
    }

    #[test]
    fn trials_get_equally_many_slices_one_at_a_time_and_one_that_fails_holds_up_nobody() {
        let log = Mutex::new(Vec::new());
        let note = |what: &'static str, index: usize| log.lock().unwrap().push((what, index));
        let counts = side_by_side(5, 1, |index, seat| {
            note("load", index);
            if index == 3 {
                return 0;
            }
            seat.wait_for_warm_up();
            note("warm", index);
            let count = seat.wait_for_first_slice(20 + index as u32);
            for _ in 0..if index == 4 { 0 } else { count } {
                note("begin", index);
                thread::yield_now();
                note("end", index);
                seat.end_slice();
            }
            if index != 4 {
                seat.wait_for_the_end();
                note("stop", index);
            }
            count
        });
        assert_eq!(counts, [20, 20, 20, 0, 20]);
        let log = log.into_inner().unwrap();
        let steps: Vec<&str> = log.iter().map(|entry| entry.0).collect();
        let slices = ["begin", "end"].repeat(60);
        assert_eq!(steps, [&["load"; 5][..], &["warm"; 4], &slices, &["stop"; 3]].concat());
        let begun = log.iter().filter(|entry| entry.0 == "begin").map(|entry| entry.1);
        let begun: Vec<usize> = begun.collect();
        let orders: BTreeSet<&[usize]> = begun.chunks(3).collect();
        assert!(orders.iter().all(|order| BTreeSet::from_iter(*order).len() == 3), "{orders:?}");
        assert!(orders.len() > 3, "{orders:?}");
    }
}
