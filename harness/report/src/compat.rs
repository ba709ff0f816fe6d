//! Deprecated names from earlier releases.

use crate::export::RoCrate;

/// Former name of [`RoCrate`].
#[deprecated(note = "renamed to `RoCrate`")]
pub type Crate = RoCrate;

/// The version of `claims.json`.
#[deprecated(note = "read the key `schema` of `claims.json`")]
pub const CLAIMS_SCHEMA: u32 = crate::json::CLAIMS_SCHEMA;

/// Returns the file name of a figure or table, without folder and extension.
#[deprecated(note = "the name is `EXPERIMENT-ID`")]
pub fn file_stem(experiment: &str, id: &str) -> String {
    crate::results::file_stem(experiment, id)
}
