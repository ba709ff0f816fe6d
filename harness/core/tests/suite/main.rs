//! The core's integration tests, as one binary.

mod cases;
mod claims;
mod claims_baselines;
mod claims_controls;
mod claims_evidence;
mod claims_floor;
mod claims_judge;
mod claims_looks;
mod claims_properties;
mod claims_statistics;
mod figure_rule;
mod keys;
mod manifest;
mod statistics;
mod statistics_coverage;
mod tuning;
