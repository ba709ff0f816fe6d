//! A user's methods and problem in a race: their record, their place in its manifest, their cost and their scores.

pub mod cost;
mod entrants;
mod manifest;
mod prose;
mod scores;

pub use self::entrants::{Cost, Entrant, Entrants};
pub use self::manifest::baselines;
pub use self::scores::unify_scores;
