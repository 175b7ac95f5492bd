//! Counts slow syncs and slow loop iterations, which show whether the disk or the node delayed a
//! request.

use std::time::Duration;

/// How often one kind of work took long.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Stalls {
    pub over_10_ms: u64,
    pub over_100_ms: u64,
}

impl Stalls {
    pub(crate) fn count(&mut self, took: Duration) {
        self.over_10_ms += u64::from(took > Duration::from_millis(10));
        self.over_100_ms += u64::from(took > Duration::from_millis(100));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wait_counts_for_each_bound_that_it_exceeds() {
        let mut stalls = Stalls::default();
        for millis in [10, 11, 100, 101] {
            stalls.count(Duration::from_millis(millis));
        }
        assert_eq!((stalls.over_10_ms, stalls.over_100_ms), (3, 1));
    }
}
