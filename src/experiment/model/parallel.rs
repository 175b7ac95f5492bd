//! Spreads independent work over the available cores.
//!
//! No thread outlives a call, so none is left beside the trials of a run. All threads use the
//! caller's catalogue of text.

use crate::language::Catalogue;
use std::cell::Cell;
use std::num::NonZero;
use std::sync::{LazyLock, Mutex, PoisonError};
use std::thread;

/// Applies `work` to each of the `items`, and returns the results in the order of the items.
///
/// The iterator is advanced by one thread at a time, and only when that thread is free. It may
/// therefore produce large items, or take time itself.
pub fn map<T, R: Send>(
    items: impl IntoIterator<Item = T, IntoIter: Send>,
    work: impl Fn(T) -> R + Sync,
) -> Vec<R> {
    if IS_WORKER.get() {
        return items.into_iter().map(work).collect();
    }
    let items = items.into_iter().fuse().enumerate();
    let threads = (*CORES).min(items.size_hint().1.unwrap_or(usize::MAX)).min(THREADS_MAX);
    let queue = Mutex::new(items);
    let next = || queue.lock().unwrap_or_else(PoisonError::into_inner).next();
    let catalogue = Catalogue::current();
    let drain = || -> Vec<(usize, R)> {
        let _scope = catalogue.clone().enter();
        IS_WORKER.set(threads > 1);
        let done = std::iter::from_fn(next).map(|(index, item)| (index, work(item))).collect();
        IS_WORKER.set(false);
        done
    };
    let mut results = thread::scope(|scope| {
        // If the system refuses a thread, the others do its share.
        let helpers: Vec<_> =
            (1..threads).flat_map(|_| thread::Builder::new().spawn_scoped(scope, drain)).collect();
        let mut results = drain();
        for helper in helpers {
            results.extend(helper.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)));
        }
        results
    });
    results.sort_by_key(|(index, _)| *index);
    results.into_iter().map(|(_, result)| result).collect()
}

/// Like [`map`], for work that can fail. Returns the error of the first item that has one.
pub fn try_map<T, R: Send, E: Send>(
    items: impl IntoIterator<Item = T, IntoIter: Send>,
    work: impl Fn(T) -> Result<R, E> + Sync,
) -> Result<Vec<R>, E> {
    map(items, work).into_iter().collect()
}

thread_local! {
    /// True while this thread shares the work of a call, so that a nested call starts no further ones.
    static IS_WORKER: Cell<bool> = const { Cell::new(false) };
}

/// Asking the system reads several files.
static CORES: LazyLock<usize> =
    LazyLock::new(|| thread::available_parallelism().map_or(1, NonZero::get));
/// Each thread may hold an image of some megabytes, and more threads gain little.
const THREADS_MAX: usize = 16;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn results_and_errors_keep_the_order_of_the_items() {
        assert!(map(0..1000, |number| 2 * number).into_iter().eq((0..2000).step_by(2)));
        let checked = try_map(0..1000, |number| if number < 7 { Ok(()) } else { Err(number) });
        assert_eq!(checked, Err(7));
    }
}
