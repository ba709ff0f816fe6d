//! The value of the `method` axis: a baseline, or a user's entry.

use std::fmt;
use std::sync::Arc;

use serde::de::Error as _;
use serde::{Deserialize, Deserializer};

use crate::entry::Entry;
use crate::tuning::Parameter;

/// A built-in method of a race.
pub trait Baseline: Sized + Sync + 'static {
    /// All baselines of the race.
    const ALL: &'static [Self];

    /// Returns the value of the `method` axis.
    fn name(&self) -> &'static str;

    /// Returns the hyperparameters to tune.
    fn parameters(&self) -> &[Parameter];
}

/// A competitor in a race.
pub enum Method<B: 'static> {
    /// A built-in method.
    Baseline(&'static B),
    /// A user's program.
    Entry(Arc<Entry>),
    /// The id of a program that is not loaded. Its cached results can be read, but it cannot run.
    Absent(String),
}

impl<B: Baseline> Method<B> {
    /// Returns the axis value.
    pub fn id(&self) -> &str {
        match self {
            Self::Baseline(baseline) => baseline.name(),
            Self::Entry(entry) => entry.id(),
            Self::Absent(id) => id,
        }
    }

    /// Returns the hyperparameters to tune.
    pub fn parameters(&self) -> &[Parameter] {
        match self {
            Self::Baseline(baseline) => baseline.parameters(),
            Self::Entry(entry) => &entry.declaration().tune,
            Self::Absent(_) => &[],
        }
    }
}

impl<'de, B: Baseline> Deserialize<'de> for Method<B> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let name = String::deserialize(deserializer)?;
        if let Some(baseline) = B::ALL.iter().find(|baseline| baseline.name() == name) {
            return Ok(Self::Baseline(baseline));
        }
        if crate::names::is_entry(&name) {
            return Ok(Entry::find(&name).map_or(Self::Absent(name), Self::Entry));
        }
        let known = B::ALL.iter().map(B::name);
        Err(D::Error::custom(crate::unknown_variant(&name, known)))
    }
}

impl<B: Baseline> fmt::Debug for Method<B> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.id())
    }
}
