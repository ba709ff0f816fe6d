//! Prints a race's leaderboard, and creates an entry for it.

pub(crate) mod leaderboard;
pub(crate) mod new;
