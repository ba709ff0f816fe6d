//! The commands `race` and `new --race`, and the leaderboard in the terminal.

pub(crate) mod leaderboard;
pub(crate) mod new;
pub(crate) mod race;
pub(crate) mod request;
