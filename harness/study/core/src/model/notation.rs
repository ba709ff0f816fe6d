//! How a script's runs say in which notation they reported a metric. Plain numbers need no such record.

use harness_core::stored_names;

use super::Study;

/// The meaning of the commas in the numbers that one run printed for a metric.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Commas {
    /// They are decimal signs.
    Decimal,
    /// They group thousands.
    Thousands,
    /// They are read as grouping thousands, but nothing in the log rules out decimal signs.
    Ambiguous,
}

impl Commas {
    /// Returns the name of the run's scalar that records this for a metric.
    pub fn scalar(self, metric: &str) -> String {
        let word = match self {
            Self::Decimal => "decimal",
            Self::Thousands => "thousands",
            Self::Ambiguous => "ambiguous",
        };
        format!("{}commas:{metric}:{word}", stored_names::NOTATION)
    }
}

impl Study {
    /// Returns the prefix of the run's scalar whose name goes on with the unit of a metric.
    pub fn unit_prefix(metric: &str) -> String {
        format!("{}unit:{metric}:", stored_names::NOTATION)
    }
}
