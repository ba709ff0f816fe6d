//! The core's integration tests, as one binary.

mod cases;
mod claims;
mod claims_audit;
mod claims_baselines;
mod claims_controls;
mod claims_evidence;
mod claims_floor;
mod claims_judge;
mod claims_logs;
mod claims_looks;
mod claims_one_line;
mod claims_properties;
mod claims_scoring;
mod claims_statistics;
mod claims_targets;
mod claims_tasks;
mod manifest;
mod statistics;
mod statistics_coverage;
mod tuning;
