//! Lets commands of one connection wait for earlier ones that share a key, as [`KeyOrder`] decides.

use crate::commands::Keys;
use bytes::Bytes;
use distkv_core::kv::KeyOrder;
use std::collections::HashMap;
use std::future::poll_fn;
use std::hash::{BuildHasher as _, RandomState};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Poll, Waker};

/// The order of one connection's commands.
#[derive(Debug, Default)]
pub struct Order {
    /// Keys are known by their hashes, since a slice of the input would keep the whole buffer in
    /// memory after the end of its command.
    hasher: RandomState,
    commands: Arc<Mutex<Commands>>,
    /// The key of a command that began alone, until it ends or another command begins.
    alone: Option<Bytes>,
    /// The guard of a command that began alone, once another one has begun.
    first: Option<OrderGuard>,
}

#[derive(Debug, Default)]
struct Commands {
    order: KeyOrder,
    /// Wakers of the commands that wait.
    waiting: HashMap<u64, Waker>,
}

/// The place of one command in the order. Dropping it lets later commands run.
#[derive(Debug)]
pub struct OrderGuard {
    command: u64,
    commands: Arc<Mutex<Commands>>,
}

impl Order {
    /// Adds the next command; `keys` tells which of its `arguments` are keys. A command on one key
    /// that `is_alone`, with no other one under way, waits for nothing and gets no guard: the
    /// caller reports its end with [`Self::end_first`].
    pub fn next(&mut self, keys: Keys, arguments: &[Bytes], is_alone: bool) -> Option<OrderGuard> {
        if is_alone && let Keys::Some { first, step: 0 } = keys {
            self.alone = arguments.get(first).cloned();
            return None;
        }
        if let Some(key) = self.alone.take() {
            self.first = Some(self.guard(Keys::Some { first: 0, step: 0 }, &[key]));
        }
        Some(self.guard(keys, arguments))
    }

    /// Tells that the first command under way has ended.
    pub fn end_first(&mut self) {
        (self.alone, self.first) = (None, None);
    }

    fn guard(&self, keys: Keys, arguments: &[Bytes]) -> OrderGuard {
        let hashes = keys.of(arguments).map(|key| self.hasher.hash_one(key));
        let hashes = (keys != Keys::All && arguments.len() <= LISTED_MAX).then_some(hashes);
        let command = lock(&self.commands).order.begin(hashes);
        OrderGuard { command, commands: Arc::clone(&self.commands) }
    }
}

impl OrderGuard {
    /// Waits until the earlier commands have ended.
    pub async fn wait(&self) {
        let ready = poll_fn(|context| {
            let mut commands = lock(&self.commands);
            if commands.order.may_run(self.command) {
                return Poll::Ready(());
            }
            commands.waiting.insert(self.command, context.waker().clone());
            Poll::Pending
        });
        ready.await;
    }
}

impl Drop for OrderGuard {
    fn drop(&mut self) {
        let mut commands = lock(&self.commands);
        for next in commands.order.end(self.command) {
            if let Some(waker) = commands.waiting.remove(&next) {
                waker.wake();
            }
        }
    }
}

/// Locks and ignores poisoning: a panic ends the connection.
fn lock(commands: &Mutex<Commands>) -> MutexGuard<'_, Commands> {
    commands.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A command with more arguments counts as one on all keys. To list them would hold up the other
/// connections of the thread.
const LISTED_MAX: usize = 4096;

#[cfg(test)]
mod tests {
    use super::*;
    use futures_util::FutureExt as _;

    #[test]
    fn later_commands_wait_for_one_that_began_alone_until_it_ends() {
        const KEY: Keys = Keys::Some { first: 0, step: 0 };
        let [a, b] = ["a", "b"].map(|key| [Bytes::from(key)]);
        let mut order = Order::default();
        let may_run = |guard: &OrderGuard| guard.wait().now_or_never().is_some();
        assert!(order.next(KEY, &a, true).is_none());
        let same = order.next(KEY, &a, false).unwrap();
        let other = order.next(KEY, &b, false).unwrap();
        assert!(!may_run(&same) && may_run(&other));
        order.end_first();
        assert!(may_run(&same));
        drop((same, other));
        assert!(order.next(KEY, &a, true).is_none());
        order.end_first();
        assert!(may_run(&order.next(KEY, &a, false).unwrap()));
    }
}
