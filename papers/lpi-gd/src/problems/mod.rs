//! Data, losses and their reference solutions.

pub(crate) mod axes;
pub(crate) mod data;
pub mod field;
pub mod logistic;
pub mod points;
pub(crate) mod table;
pub mod tasks;
