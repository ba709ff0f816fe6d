//! Deprecated names from earlier releases.

use harness_scheduler::{join, par_map};

/// Former name of [`par_map`].
#[deprecated(note = "renamed to `par_map`")]
pub fn each<T: Send, R: Send>(
    items: impl IntoIterator<Item = T>,
    work: impl Fn(T) -> R + Sync,
) -> Vec<R> {
    par_map(items, work)
}

/// Former name of [`join`].
#[deprecated(note = "renamed to `join`")]
pub fn both<A: Send, B>(beside: impl Fn() -> A + Sync, here: impl FnOnce() -> B) -> (A, B) {
    join(beside, here)
}
