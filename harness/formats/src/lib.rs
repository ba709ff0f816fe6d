#![doc = include_str!("../README.md")]
//!
//! The tables are polars data frames:
//!
//! | module | table | one row for each |
//! |---|---|---|
//! | [`runs`] | `cells`, `values` | finished cell; number that it recorded |
//! | [`tidy`] | an experiment, for Rust programs | cell and step |
//! | [`outcomes`] | `cells.csv` of a report | cell: how it ended |
//! | [`claims`] | `claims`, `parts` | number measured of a claim; evaluated part of a claim or control |
//! | [`summaries`] | figures and tables | point: median and range over the replicates |
//! | [`bands`] | `bands.csv` of a report | published point: our runs there |
//! | [`trials`] | tuning trials of a race | run and setting, with a column for each trial |

pub mod axes_text;
pub mod bands;
pub mod claims;
pub mod csv;
mod csv_order;
pub mod error;
pub mod escape;
pub mod frame;
pub mod json;
pub mod outcomes;
pub mod parquet;
pub mod parquet_table;
pub mod reduce;
pub mod runs;
pub mod stored;
pub mod summaries;
pub mod tables;
pub mod tidy;
pub mod trials;

use std::collections::BTreeMap;

use polars::prelude::{Column, DataFrame, NamedFrom, Series};

/// Contents by path relative to the report's folder, with `/` between folders.
pub type Files = BTreeMap<String, Vec<u8>>;

/// Builds a column with a value for each row.
pub fn column<T, Kind: ?Sized>(name: &str, values: impl Iterator<Item = T>) -> Column
where
    Series: NamedFrom<Vec<T>, Kind>,
{
    Column::new(name.into(), values.collect::<Vec<T>>())
}

/// Builds a table from columns of equal length.
pub fn table(columns: Vec<Column>) -> DataFrame {
    DataFrame::new_infer_height(columns).expect("columns of one length with names of their own")
}

/// Returns the text for a column; empty for `None`.
fn text(word: Option<&str>) -> &str {
    word.unwrap_or_default()
}
