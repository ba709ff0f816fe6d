//! How a run records its final values in the columns that the study does not use. Any of them may say that it failed.

use std::ops::Bound;

use harness_core::Run;
use harness_core::stored_names;

/// The kind of a run's flag, as its reader has classified it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FlagKind {
    /// Nothing.
    Plain,
    /// The value is a usual word for success.
    Success,
    /// The column is a status, and the value has no known meaning.
    UnknownStatus,
    /// The column needs no audit, because it holds measurements or the study declares its meaning.
    Exempt,
}

/// A run's final value in an unused column of words, codes or booleans.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Flag<'a> {
    /// The column's name.
    pub column: &'a str,
    /// The value, or a digest that starts with [`Flag::DIGEST`] if reports must not quote it.
    pub value: &'a str,
    /// Its kind.
    pub kind: FlagKind,
}

impl<'a> Flag<'a> {
    /// The first character of a value that is only a digest.
    pub const DIGEST: char = '#';

    /// Returns the name and the value of the scalar that records it.
    pub fn scalar(self) -> (String, f64) {
        // A value with this separator is a digest.
        let name = format!("{}{}@{}", stored_names::FLAG, self.column, self.value);
        (name, f64::from(self.kind as u8))
    }

    /// Returns the flags that a run has recorded.
    pub(crate) fn all(run: &'a Run) -> impl Iterator<Item = Self> {
        use FlagKind::{Exempt, Plain, Success, UnknownStatus};

        let range = (Bound::Included(stored_names::FLAG), Bound::Unbounded);
        let scalars = run.records.scalars.range::<str, _>(range);
        scalars.map_while(|(name, code)| {
            let (column, value) = name.strip_prefix(stored_names::FLAG)?.rsplit_once('@')?;
            let kind = *[Plain, Success, UnknownStatus, Exempt].get(*code as usize)?;
            Some(Self {
                column,
                value,
                kind,
            })
        })
    }
}
