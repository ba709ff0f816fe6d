//! Tracks the files, packages and environment variables that a user's program reads.
//!
//! An [`Observer`] installs a hook in the program's Python processes, and returns what they have [`Observed`].
//! A [`Ledger`] keeps that beside cached results, and finds out later what has changed. The README lists the limits.

mod ending;
pub mod fingerprint;
mod ledger;
mod names;
mod observed;
pub mod observer;
#[cfg_attr(not(target_os = "linux"), path = "no_watch.rs")]
mod watch;

pub use ledger::Ledger;
pub use names::{LEVELS, matches_pattern, name_from, names};
pub use observed::Observed;
pub use observer::Observer;
pub use watch::Watch;
