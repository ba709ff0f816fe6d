//! Audits a study's runs and judges its one-line claims, on one problem or across tasks.

pub(super) mod audit;
pub(super) mod candidates;
pub(super) mod confirm;
mod contrast;
mod folds;
pub(super) mod one_line;
mod score;
pub(super) mod tasks;
