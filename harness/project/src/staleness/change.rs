//! The ways in which the inputs of a report can change.

/// One way in which the inputs of a report differ from later ones.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Change {
    /// This experiment has other cells.
    Grid(String),
    /// The manifest gives this experiment other code, checkpoints or seeds.
    Setup(String),
    /// A recomputed cell of this experiment has another result.
    Results(String),
    /// Neither a smoke result nor the stamp vouches for this full-size experiment.
    Unverified(String),
    /// A test, figure or table of this experiment is new, edited or renamed.
    Measurement(String),
    /// This key of `[study]` or `[worker]` has another value.
    Key(String),
    /// This file has other contents, or is a new or deleted source.
    File(String),
    /// The sources are not those with which the report was run or stamped.
    Sources,
    /// Measuring the same runs again gives other numbers in this file of the report.
    Numbers(String),
    /// The cache would repeat some runs, for this reason.
    CachedRuns(String),
    /// Only environment variables or the output of `version` differ, as this text says.
    Environment(String),
    /// The record or the data cannot be read, for this reason.
    Damaged(String),
    /// Something could not be compared.
    Unknown(Unknown),
}

/// An input that could not be compared.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Unknown {
    /// The report has no record of its manifest, like the quick reports of earlier releases.
    Manifest,
    /// The report has no list of the files that its program read.
    Files,
    /// No recomputed cell of this experiment is among those that a quick report records.
    Results(String),
    /// This file was read, and this clone lacks it.
    AbsentFile(String),
    /// This folder was listed or shared.
    Folder(String),
    /// The runs read files that the record omits.
    PrivateFiles,
    /// A program's sources or versions cannot be read.
    Sources,
}

impl Change {
    /// Returns whether the report must be written again. One shell's variables are no part of the project, so they
    /// are no reason to fail or to replace a report.
    pub(crate) const fn makes_stale(&self) -> bool {
        !matches!(self, Self::Environment(_) | Self::Unknown(_))
    }

    /// Returns whether a new run would complete the report's record.
    pub(crate) const fn is_gap_in_record(&self) -> bool {
        matches!(
            self,
            Self::Unknown(Unknown::Manifest | Unknown::Files | Unknown::Results(_))
        )
    }

    /// Returns whether the reported cells themselves may now give other results.
    pub(crate) const fn affects_cells(&self) -> bool {
        self.makes_stale()
            && !matches!(
                self,
                Self::Grid(_) | Self::Measurement(_) | Self::Numbers(_)
            )
    }
}

/// Returns whether a report with these changes is stale.
pub(crate) fn is_stale(changes: &[Change]) -> bool {
    changes.iter().any(Change::makes_stale)
}
