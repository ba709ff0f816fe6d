//! The integration tests of a study's manifest and audit, as one binary.

mod audit;
mod logs;
mod one_line;
mod scoring;
mod targets;
mod tasks;
