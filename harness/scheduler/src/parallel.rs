//! Helpers for running independent tasks in parallel. Their threads inherit the caller's [`FileScope`].

use std::num::NonZeroUsize;
use std::panic::resume_unwind;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread;

use harness_core::user_file::FileScope;

/// Applies `task` to every item in parallel and returns the results in item order.
///
/// Uses up to one thread per core, or fewer if threads cannot be spawned. Tasks start in item
/// order, and panics propagate.
pub fn par_map<T: Send, R: Send>(
    items: impl IntoIterator<Item = T>,
    task: impl Fn(T) -> R + Sync,
) -> Vec<R> {
    let items: Vec<T> = items.into_iter().collect();
    let cores = thread::available_parallelism().map_or(1, NonZeroUsize::get);
    let threads = cores.min(items.len());

    let rest = Mutex::new(items.into_iter().enumerate());
    // As a closure, this releases the lock before the task runs.
    let next = || lock(&rest).next();
    let by_thread = on_threads(threads, || {
        let mut done = Vec::new();
        while let Some((index, item)) = next() {
            done.push((index, task(item)));
        }
        done
    });

    let mut done: Vec<(usize, R)> = by_thread.into_iter().flatten().collect();
    done.sort_by_key(|(index, _)| *index);
    done.into_iter().map(|(_, result)| result).collect()
}

/// Runs `work` on up to `threads` threads, including the current one. Panics propagate.
pub(crate) fn on_threads<R: Send>(threads: usize, work: impl Fn() -> R + Sync) -> Vec<R> {
    thread::scope(|scope| {
        let handles: Vec<_> = (1..threads)
            .map_while(|_| {
                thread::Builder::new()
                    .spawn_scoped(scope, in_current_scope(&work))
                    .ok()
            })
            .collect();

        let mut results = vec![work()];
        for handle in handles {
            results.push(handle.join().unwrap_or_else(|panic| resume_unwind(panic)));
        }
        results
    })
}

/// Runs two closures in parallel, or sequentially if no thread can be spawned. Panics propagate.
pub fn join<A: Send, B>(first: impl Fn() -> A + Sync, second: impl FnOnce() -> B) -> (A, B) {
    thread::scope(|scope| {
        let handle = thread::Builder::new().spawn_scoped(scope, in_current_scope(&first));
        let second_result = second();
        let first_result = match handle {
            Ok(handle) => handle.join().unwrap_or_else(|panic| resume_unwind(panic)),
            Err(_) => first(),
        };
        (first_result, second_result)
    })
}

/// Wraps a task so that another thread runs it in this thread's scope.
fn in_current_scope<R>(task: impl FnOnce() -> R) -> impl FnOnce() -> R {
    let files = FileScope::current();
    move || {
        let _files = files.as_ref().map(FileScope::enter);
        task()
    }
}

/// Locks a mutex, even if a thread panicked while it held the lock.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn results_keep_the_order_of_the_items() {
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
