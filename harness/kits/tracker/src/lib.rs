//! Tracks the files, packages and environment variables that a user's program reads.
//!
//! An [`Observer`] installs a hook in the program's Python processes, and returns what they have [`Observed`].
//! It also keeps a [`Watch`] on a [`Scope`] of paths that the program builds or [`Mentions`], which shows what compiled code reads there.
//! A [`Ledger`] keeps that beside cached results, and finds out later what has changed. The README lists the limits.

mod ending;
pub mod fingerprint;
mod ledger;
mod mentions;
mod names;
mod observed;
pub mod observer;
mod region;
mod scope;
#[cfg_attr(not(target_os = "linux"), path = "no_watch.rs")]
mod watch;

pub use ledger::Ledger;
pub use mentions::{Mentioned, Mentions};
pub use names::{
    LEVELS, copied_variables, expanded_variables, matches_pattern, name_from, named_variables,
    names,
};
pub use observed::{Accesses, Observed};
pub use observer::Observer;
pub use region::Region;
pub use scope::{Contact, Scope, lock};
pub use watch::Watch;
