//! The features that a run of a paper does not need: races, studies and the user's own data.

pub mod own_data;
pub mod race;
pub(crate) mod study;
