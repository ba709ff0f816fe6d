//! The ways in which races and studies differ from papers, as questions for the code that they share.

use super::{ManifestKind, Model};

impl Model<'_> {
    /// Returns whether it stands for a publication, with a history, its own datasets and separable experiments.
    #[doc(hidden)]
    pub const fn is_paper(&self) -> bool {
        matches!(self.kind, ManifestKind::Paper)
    }

    /// Returns whether a leaderboard replaces the verdict and its evidence, as in a race.
    #[doc(hidden)]
    pub const fn has_leaderboard(&self) -> bool {
        matches!(self.kind, ManifestKind::Race(_))
    }

    /// Returns whether the runs are the rows of a user's table, so that none can be repeated or added.
    #[doc(hidden)]
    pub fn has_imported_runs(&self) -> bool {
        matches!(&self.kind, ManifestKind::Study(study) if study.is_imported())
    }

    /// Returns whether each cell starts a user's script. Its inputs are observed, and new seeds may follow its grid.
    #[doc(hidden)]
    pub fn runs_script(&self) -> bool {
        matches!(&self.kind, ManifestKind::Study(study) if !study.is_imported())
    }

    /// Returns whether it has verdicts that other root seeds can test.
    #[doc(hidden)]
    pub fn has_stability_table(&self) -> bool {
        !self.has_leaderboard() && !self.has_imported_runs() && !self.is_draft()
    }

    /// Returns whether a study's own summary shows the claims, their reasons and the figures.
    #[doc(hidden)]
    pub const fn has_own_summary(&self) -> bool {
        matches!(self.kind, ManifestKind::Study(_))
    }

    /// Returns whether tests and reasons contain a user's column names, which are not Markdown.
    #[doc(hidden)]
    pub const fn quotes_columns(&self) -> bool {
        matches!(self.kind, ManifestKind::Study(_))
    }

    /// Returns whether each claim tunes on the runs that it judges, as in a study, and not on pilots.
    #[doc(hidden)]
    pub const fn tunes_in_claims(&self) -> bool {
        matches!(self.kind, ManifestKind::Study(_))
    }
}
