//! The four sizes at which every experiment can be run.

use std::fmt;
use std::str::FromStr;

/// The scale of a run. Only the manifest depends on it; a paper's code sees parameters.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Size {
    /// Seconds for all papers together; used by the tests.
    Smoke,
    /// Minutes for all papers together; the default.
    #[default]
    Quick,
    /// The full size: as close to the published experiments as one machine allows.
    Paper,
    /// Larger than the full size; no report of it is committed.
    Large,
}

impl Size {
    /// All sizes, smallest first.
    pub const ALL: [Self; 4] = [Self::Smoke, Self::Quick, Self::Paper, Self::Large];

    /// Returns the name used in manifests, in paths and on the command line.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Smoke => "smoke",
            Self::Quick => "quick",
            Self::Paper => "paper",
            Self::Large => "large",
        }
    }

    /// Returns the name used on pages, which say "full" for [`Self::Paper`]. Commands accept it too.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Paper => "full",
            other => other.name(),
        }
    }
}

impl fmt::Display for Size {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for Size {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        Self::ALL
            .into_iter()
            .find(|size| [size.name(), size.word()].contains(&text))
            .ok_or_else(|| format!("unknown size `{text}`; allowed: smoke, quick, full, large"))
    }
}

/// One value for each size. A size that a manifest leaves out takes the next smaller size's value.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct PerSize<T>([T; 4]);

impl<T: Clone> PerSize<T> {
    /// Uses the same value at every size.
    pub fn same(value: T) -> Self {
        Self([value.clone(), value.clone(), value.clone(), value])
    }

    /// Takes values from smallest to largest, where `None` repeats the previous one. Returns `None` if the
    /// first is missing.
    pub fn filled(values: [Option<T>; 4]) -> Option<Self> {
        let [smoke, quick, paper, large] = values;
        let smoke = smoke?;
        let quick = quick.unwrap_or_else(|| smoke.clone());
        let paper = paper.unwrap_or_else(|| quick.clone());
        let large = large.unwrap_or_else(|| paper.clone());
        Some(Self([smoke, quick, paper, large]))
    }

    /// Returns the value at one size.
    pub fn at(&self, size: Size) -> &T {
        &self.0[size as usize]
    }

    /// Replaces the value at one size.
    pub fn set(&mut self, size: Size, value: T) {
        self.0[size as usize] = value;
    }
}
