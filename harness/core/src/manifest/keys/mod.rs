//! Every key of `paper.toml`: the reader, the JSON Schema and `docs/manifest.md` are made from this.

mod form;
#[cfg(test)]
mod guide;
mod schema;
#[cfg(test)]
mod tests;

// Tables with a key in each entry: `rustfmt` would give every field of an entry a line of its own.
#[rustfmt::skip]
mod annotations;
#[rustfmt::skip]
mod answers;
#[rustfmt::skip]
mod claim;
#[rustfmt::skip]
mod common;
#[rustfmt::skip]
mod experiment;
#[rustfmt::skip]
mod file;
#[rustfmt::skip]
mod worker;

pub(super) use self::annotations::{PUBLISHED, REVISION, SCOPE};
pub(super) use self::answers::{ANSWER, ANSWERS, FORMULA};
pub(super) use self::claim::{CLAIM, CONTROL, COVERAGE, DEVIATION, STATISTICS, TEST};
pub(super) use self::common::{AT, CONDITION, METRIC, PROBABILITY, RANGE};
pub(super) use self::experiment::{DATASET, DEFAULTS, EXPERIMENT, FIGURE, LINE, RECORD, TABLE};
pub(super) use self::file::{FILE, PAPER};
pub(super) use self::form::{Form, Need};
#[cfg(test)]
pub(super) use self::guide::NOTATION;
pub use self::schema::schema;
pub(super) use self::worker::WORKER;
