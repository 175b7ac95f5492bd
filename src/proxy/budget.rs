//! Limits on the memory of clients: one budget for all, and a share of it for each connection.
//!
//! A budget never waits. A caller that gets no memory decides whether to try again later.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

/// A limit on bytes, within the limit of its parent.
#[derive(Debug)]
pub struct Budget {
    used: AtomicUsize,
    max: usize,
    parent: Option<Arc<Self>>,
}

impl Budget {
    /// A budget of `max` bytes.
    #[must_use]
    pub const fn new(max: usize) -> Self {
        Self { used: AtomicUsize::new(0), max, parent: None }
    }

    /// A part of `parent` with at most `max` bytes.
    #[must_use]
    pub const fn within(parent: Arc<Self>, max: usize) -> Self {
        Self { used: AtomicUsize::new(0), max, parent: Some(parent) }
    }

    /// Bytes in use.
    #[must_use]
    pub fn used(&self) -> usize {
        self.used.load(Ordering::Relaxed)
    }

    /// The limit in bytes.
    #[must_use]
    pub const fn max(&self) -> usize {
        self.max
    }

    /// True if neither this budget nor one above it is used up.
    #[must_use]
    pub fn has_room(&self) -> bool {
        self.used() < self.max && self.parent.as_ref().is_none_or(|parent| parent.has_room())
    }

    fn overdraw(&self, bytes: usize) {
        self.used.fetch_add(bytes, Ordering::Relaxed);
        if let Some(parent) = &self.parent {
            parent.overdraw(bytes);
        }
    }

    fn take(&self, bytes: usize) -> bool {
        let used = self.used.fetch_add(bytes, Ordering::Relaxed).saturating_add(bytes);
        let is_taken =
            used <= self.max && self.parent.as_ref().is_none_or(|parent| parent.take(bytes));
        if !is_taken {
            self.used.fetch_sub(bytes, Ordering::Relaxed);
        }
        is_taken
    }

    fn give_back(&self, bytes: usize) {
        self.used.fetch_sub(bytes, Ordering::Relaxed);
        if let Some(parent) = &self.parent {
            parent.give_back(bytes);
        }
    }
}

/// Bytes taken from a budget. Dropping this value gives them back.
#[derive(Debug)]
pub struct Charge {
    budget: Arc<Budget>,
    bytes: AtomicUsize,
}

impl Charge {
    /// A charge of zero bytes.
    #[must_use]
    pub const fn new(budget: Arc<Budget>) -> Self {
        Self { budget, bytes: AtomicUsize::new(0) }
    }

    /// Takes `bytes` more. If the budget does not have them left, takes nothing and returns false.
    #[must_use]
    pub fn add(&self, bytes: usize) -> bool {
        let is_taken = self.budget.take(bytes);
        if is_taken {
            self.bytes.fetch_add(bytes, Ordering::Relaxed);
        }
        is_taken
    }

    /// Changes the charge to `bytes`. If the budget does not allow that, changes nothing and
    /// returns false.
    #[must_use]
    pub fn set(&self, bytes: usize) -> bool {
        let held = self.bytes.load(Ordering::Relaxed);
        if bytes >= held {
            return bytes == held || self.add(bytes - held);
        }
        self.bytes.store(bytes, Ordering::Relaxed);
        self.budget.give_back(held - bytes);
        true
    }

    /// Changes the charge to `bytes` even beyond the limit, for memory that is in use already.
    pub fn force(&self, bytes: usize) {
        if !self.set(bytes) {
            self.budget.overdraw(bytes - self.bytes.swap(bytes, Ordering::Relaxed));
        }
    }
}

impl Drop for Charge {
    fn drop(&mut self) {
        self.budget.give_back(*self.bytes.get_mut());
    }
}

/// Time after which a client that got no memory asks again.
pub const RETRY_INTERVAL: Duration = Duration::from_millis(20);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_share_is_bounded_by_itself_and_by_what_all_have() {
        let all = Arc::new(Budget::new(10));
        let shares = [(); 2].map(|()| Arc::new(Budget::within(Arc::clone(&all), 7)));
        let [one, other] = shares.each_ref().map(|share| Charge::new(Arc::clone(share)));
        assert!(!one.add(8) && one.add(6) && !other.add(5) && other.add(4));
        assert_eq!((all.used(), shares[0].used(), shares[1].used()), (10, 6, 4));
        assert!(!other.set(5) && one.set(1) && other.set(7));
        drop(one);
        assert_eq!((all.used(), shares[0].used(), shares[1].used()), (7, 0, 7));
        other.force(11);
        assert!(all.used() == 11 && !shares[0].has_room());
        drop(other);
        assert_eq!(all.used(), 0);
    }
}
