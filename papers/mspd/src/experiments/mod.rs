//! The experiments behind the paper's page.

pub(crate) mod demo;
pub(crate) mod gain;
pub(crate) mod guarantee;
pub(crate) mod hard_gain;
pub(crate) mod lower_bounds;
pub(crate) mod printed_step;
pub(crate) mod reaching;
pub(crate) mod smoothing;
pub(crate) mod trial;
mod tuned_descent;
pub(crate) mod worst_case_rates;
