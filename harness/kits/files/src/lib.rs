//! Reads users' tables, texts and networks in the forms in which other programs write them.
//!
//! Equivalent files give the same result. A file that can be read in two ways is refused with the option
//! that decides. [`text`] decodes bytes; [`table`], [`network`] and [`sparse`] parse the text; [`prepare`]
//! turns a table into features and labels; [`texts`] and [`words`] count words. [`records`] leaves a table's
//! cells as text.
//!
//! Use this crate only for users' own files, through [`axis`]: its sources enter the cache key only of
//! cells whose axes name a file.

mod arff;
pub mod axis;
pub mod column;
mod formats;
mod header;
mod label;
mod layout;
pub mod limits;
pub mod memory;
pub mod missing;
mod names;
pub mod network;
pub mod number;
pub mod obstacles;
pub mod options;
mod parsed;
pub mod plain;
pub mod prepare;
pub mod records;
mod row_numbers;
mod rows;
mod separator;
pub mod sparse;
pub mod table;
pub mod text;
pub mod texts;
pub mod words;

pub use options::{DecimalSign, Options, Separator};
