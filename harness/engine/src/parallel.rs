//! Independent pieces of work on all cores.

use std::num::NonZeroUsize;
use std::panic::resume_unwind;
use std::sync::{Mutex, PoisonError};
use std::thread::{self, ScopedJoinHandle};

/// Does the task for every item, on as many threads as there are cores and the system gives, begun
/// in the order of the items; results in the same order. A panic of a task is passed on.
pub fn par_map<T: Send, R: Send>(
    items: impl IntoIterator<Item = T>,
    task: impl Fn(T) -> R + Sync,
) -> Vec<R> {
    let items: Vec<T> = items.into_iter().collect();
    let cores = thread::available_parallelism().map_or(1, NonZeroUsize::get);
    let threads = cores.min(items.len());
    let rest = Mutex::new(items.into_iter().enumerate());
    let next = || rest.lock().unwrap_or_else(PoisonError::into_inner).next();
    let work = || {
        let mut done = Vec::new();
        while let Some((place, item)) = next() {
            done.push((place, task(item)));
        }
        done
    };
    let mut done: Vec<(usize, R)> = on_threads(threads, work).into_iter().flatten().collect();
    done.sort_by_key(|(place, _)| *place);
    done.into_iter().map(|(_, result)| result).collect()
}

/// Does the same work on this thread and on so many in all as the system gives. A panic is passed on.
pub(crate) fn on_threads<R: Send>(threads: usize, work: impl Fn() -> R + Sync) -> Vec<R> {
    thread::scope(|scope| {
        let helpers: Vec<_> = (1..threads)
            .map_while(|_| thread::Builder::new().spawn_scoped(scope, &work).ok())
            .collect();
        let here = work();
        let others = helpers.into_iter().map(ScopedJoinHandle::join);
        let others = others.map(|other| other.unwrap_or_else(|panic| resume_unwind(panic)));
        std::iter::once(here).chain(others).collect()
    })
}

/// Does two things at once, or one after the other where the system gives no thread. A panic is
/// passed on.
pub fn join<A: Send, B>(beside: impl Fn() -> A + Sync, here: impl FnOnce() -> B) -> (A, B) {
    thread::scope(|scope| {
        let helper = thread::Builder::new().spawn_scoped(scope, &beside);
        let here = here();
        let there = match helper {
            Ok(helper) => helper.join().unwrap_or_else(|panic| resume_unwind(panic)),
            Err(_) => beside(),
        };
        (there, here)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn results_stand_in_the_order_of_the_items() {
        let squares: Vec<u64> = (0..100).map(|item| item * item).collect();
        assert_eq!(par_map(0..100, |item: u64| item * item), squares);
        assert!(par_map([0_u64; 0], |item| item).is_empty());
    }

    #[test]
    fn a_panic_is_passed_on() {
        let run = || par_map(0..10, |item| assert!(item < 9, "the ninth"));
        assert!(std::panic::catch_unwind(run).is_err());
    }
}
