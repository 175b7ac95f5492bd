//! The datagrams of a session that have arrived: each is accepted once, in any order.
//!
//! Source: RFC 6479, a ring of words that advances by whole words.

use crate::mutant::{Rule, enforced};

/// Number of later datagrams that may overtake one without making it too old. More are in flight
/// only if the network reorders megabytes.
pub(super) const WINDOW_DATAGRAMS: u64 = 4096;
const WORDS: usize = (WINDOW_DATAGRAMS / 64) as usize + 1;

/// The recent counters of one direction.
#[derive(Clone, Debug)]
pub(super) struct Window {
    /// The highest counter received, plus one.
    next: u64,
    words: Box<[u64; WORDS]>,
}

impl Window {
    pub(super) fn new() -> Self {
        Self { next: 0, words: Box::new([0; WORDS]) }
    }

    /// The highest counter accepted, plus one.
    pub(super) const fn next(&self) -> u64 {
        self.next
    }

    /// True if a datagram with this counter may be new.
    pub(super) fn is_new(&self, counter: u64) -> bool {
        let (word, bit) = place(counter);
        let is_new = counter >= self.next
            || self.next - counter <= WINDOW_DATAGRAMS && self.words[word] & bit == 0;
        enforced(Rule::DatagramsCountOnce, is_new)
    }

    /// Records an authentic datagram with this counter.
    pub(super) fn take(&mut self, counter: u64) {
        if counter >= self.next {
            let (last, first) = (counter / 64, self.next.div_ceil(64));
            // Bits above the highest counter within its own word are already clear.
            for word in first..=last.min(first + WORDS as u64) {
                self.words[place(word * 64).0] = 0;
            }
            self.next = counter + 1;
        }
        let (word, bit) = place(counter);
        self.words[word] |= bit;
    }
}

fn place(counter: u64) -> (usize, u64) {
    let word = usize::try_from(counter / 64 % WORDS as u64).unwrap_or(0);
    (word, 1 << (counter % 64))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rng::Rng;
    use std::collections::BTreeSet;

    #[test]
    fn it_agrees_with_its_naive_twin() {
        for seed in 0..40 {
            let mut rng = Rng::new(seed);
            let (mut window, mut taken, mut next) = (Window::new(), BTreeSet::new(), 0);
            let jump = [3, 70, 5000, 20_000][(seed % 4) as usize];
            for _ in 0..4000 {
                let ahead = if rng.chance(0.5) { rng.below(jump) } else { 0 };
                let counter = (next + ahead).saturating_sub(rng.below(jump));
                let is_new = counter >= next
                    || next - counter <= WINDOW_DATAGRAMS && !taken.contains(&counter);
                assert_eq!(window.is_new(counter), is_new, "seed {seed}: {counter} at {next}");
                if is_new {
                    window.take(counter);
                    taken.insert(counter);
                    next = next.max(counter + 1);
                }
            }
        }
    }
}
