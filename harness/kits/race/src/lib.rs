//! The rules that all races share.
//!
//! A method gets a budget, spends it through an oracle that counts, and returns an answer. Each
//! cell tunes one method on one problem and budget, then scores one run on fresh seeds
//! ([`Contest`]). A method is a built-in baseline or a user's [`Entry`], which runs in a child
//! process.

mod contest;
pub mod entry;
mod method;
pub mod names;
mod narrowing;
pub mod problem;
mod scoring;
mod tuning;
pub mod workload;

pub use contest::{Attempt, Contest, MAX_SCORE, Search, Seeds, SharedTuning, Stop, finite, seeded};
pub use entry::Entry;
pub use method::{Baseline, Method};
pub use tuning::{Parameter, Range, Settings};

/// Formats serde's message for an unknown axis value, from which the manifest's errors list the known ones.
pub fn unknown_variant<'a>(found: &str, known: impl Iterator<Item = &'a str>) -> String {
    let known = known.collect::<Vec<_>>().join("`, `");
    format!("unknown variant `{found}`, expected one of `{known}`")
}
