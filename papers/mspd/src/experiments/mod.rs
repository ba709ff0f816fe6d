//! The experiments behind the paper's page.

pub(crate) mod demo;
pub(crate) mod gain;
pub(crate) mod hard_gain;
pub(crate) mod journal;
pub(crate) mod reaching;
pub(crate) mod smoothing;
pub(crate) mod trial;
mod tuned_descent;
pub(crate) mod worst_case_rates;
