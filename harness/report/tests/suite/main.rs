//! Tests of reports on a synthetic paper: their content, exact round trips through files, and recovery from kills
//! and corruption.

mod annotations;
mod claims_json;
mod collected;
mod committed;
mod costs;
mod damage;
mod export;
mod figures;
mod files;
mod pages;
mod parquet;
mod properties;
mod published_points;
mod stability;
mod statements;
mod sweeps;
mod synthetic;
mod tuning_check;
mod tuning_simulation;
mod tuning_targets;
