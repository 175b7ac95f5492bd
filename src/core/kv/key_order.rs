//! The order of one connection's commands: commands that share a key run one after another.
//!
//! All other commands run at the same time. Reads of the same key wait for each other, too: the
//! store could serve the later one first, and the client would see a newer value before an older
//! one. Keys are numbers here, such as hashes: two keys with the same number only wait for each
//! other.
//!
//! Invariant: commands wait for earlier ones only, so the first that has not ended may run.

use std::collections::BTreeMap;

/// A scheduler that runs a connection's commands in order if they share a key. Commands are
/// identified by increasing numbers.
#[derive(Debug, Default)]
pub struct KeyOrder {
    newest: u64,
    /// The last command on each key.
    last: BTreeMap<u64, u64>,
    /// The last command that uses all keys.
    last_of_all: Option<u64>,
    /// The commands that have not ended.
    open: BTreeMap<u64, OpenCommand>,
    /// Number of keys above which the keys of ended commands are removed.
    crowded: usize,
}

#[derive(Debug, Default)]
struct OpenCommand {
    /// Number of earlier commands that it waits for.
    earlier_count: usize,
    /// The later commands that wait for it.
    later: Vec<u64>,
}

impl KeyOrder {
    /// Registers the next command and returns its number. The command accesses `keys`, or all keys
    /// if `keys` is `None`.
    pub fn begin(&mut self, keys: Option<impl IntoIterator<Item = u64>>) -> u64 {
        self.newest += 1;
        let mut command = OpenCommand::default();
        if let Some(keys) = keys {
            let mut keys = keys.into_iter().peekable();
            if keys.peek().is_none() {
                // It waits for nothing, and nothing waits for it.
                return self.newest;
            }
            for key in keys {
                let earlier = self.last.insert(key, self.newest).or(self.last_of_all);
                // The two may share several keys.
                if let Some(earlier) = earlier.and_then(|earlier| self.open.get_mut(&earlier))
                    && earlier.later.last() != Some(&self.newest)
                {
                    earlier.later.push(self.newest);
                    command.earlier_count += 1;
                }
            }
        } else {
            self.last.clear();
            // The last such command waits for all before it.
            let since = self.last_of_all.replace(self.newest).unwrap_or(0);
            for (_, earlier) in self.open.range_mut(since..) {
                earlier.later.push(self.newest);
                command.earlier_count += 1;
            }
        }
        self.open.insert(self.newest, command);
        self.newest
    }

    /// Returns true if all earlier commands on which `command` depends have completed.
    #[must_use]
    pub fn may_run(&self, command: u64) -> bool {
        self.open.get(&command).is_none_or(|command| command.earlier_count == 0)
    }

    /// Marks `command` as completed and returns the commands that this unblocks.
    pub fn end(&mut self, command: u64) -> Vec<u64> {
        let mut later = self.open.remove(&command).unwrap_or_default().later;
        later.retain(|later| {
            let Some(later) = self.open.get_mut(later) else { return false };
            later.earlier_count -= 1;
            later.earlier_count == 0
        });
        if self.open.is_empty() || self.last.len() > self.crowded {
            self.last.retain(|_, last| self.open.contains_key(last));
            self.crowded = CROWDED.max(2 * self.last.len());
        }
        later
    }
}

const CROWDED: usize = 16;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rng::Rng;

    #[test]
    fn commands_wait_for_earlier_ones_that_share_a_key() {
        let mut order = KeyOrder::default();
        let commands: [Option<&[u64]>; 7] =
            [Some(&[1]), Some(&[2]), Some(&[1, 2, 1]), Some(&[]), None, Some(&[3]), Some(&[3, 1])];
        let commands = commands.map(|keys| order.begin(keys.map(|keys| keys.iter().copied())));
        assert_eq!(commands, [1, 2, 3, 4, 5, 6, 7]);
        let may_run: Vec<u64> = (1..=7).filter(|command| order.may_run(*command)).collect();
        assert_eq!(may_run, [1, 2, 4]);
        let next: Vec<Vec<u64>> = (1..=7).map(|command| order.end(command)).collect();
        assert_eq!(next, [vec![], vec![3], vec![5], vec![], vec![6], vec![7], vec![]]);
    }

    /// The commands that may run by definition: no earlier one in `open` shares a key with them.
    /// Each has a bit for each of its keys.
    fn ready(open: &BTreeMap<u64, u64>) -> Vec<u64> {
        let is_free = |command: u64, keys: u64| {
            open.range(..command).all(|(_, earlier)| *earlier & keys == 0)
        };
        let ready = open.iter().filter(|(command, keys)| is_free(**command, **keys));
        ready.map(|(command, _)| *command).collect()
    }

    #[test]
    fn random_commands_wait_as_defined() {
        const ALL: u64 = u64::MAX;
        let mut rng = Rng::new(1);
        let (mut order, mut open) = (KeyOrder::default(), BTreeMap::new());
        for _ in 0..20_000 {
            let before = ready(&open);
            if before.is_empty() || open.len() < 20 && rng.chance(0.55) {
                let keys = if rng.chance(0.1) { ALL } else { rng.below(64) & rng.below(64) };
                let listed = (0..6_u64).filter(|key| keys & (1_u64 << *key) != 0);
                let command = order.begin((keys != ALL).then_some(listed));
                open.insert(command, keys);
            } else {
                let command = before[rng.below(before.len() as u64) as usize];
                open.remove(&command);
                let mut released = ready(&open);
                released.retain(|command| !before.contains(command));
                assert_eq!(order.end(command), released);
            }
            let may_run = open.keys().copied().filter(|command| order.may_run(*command));
            assert_eq!(may_run.collect::<Vec<u64>>(), ready(&open));
        }
    }

    #[test]
    fn commands_on_all_keys_wait_for_the_last_one_alone() {
        let mut order = KeyOrder::default();
        for _ in 0..1000 {
            order.begin(None::<[u64; 0]>);
        }
        let waits: usize = order.open.values().map(|command| command.later.len()).sum();
        assert_eq!(waits, 999);
    }

    #[test]
    fn keys_of_commands_that_have_ended_are_forgotten() {
        let mut order = KeyOrder::default();
        let first = order.begin(Some([0]));
        for key in 1..1000 {
            let command = order.begin(Some([key]));
            order.end(command);
        }
        assert!(order.last.len() <= CROWDED);
        order.end(first);
        assert!(order.last.is_empty());
    }
}
