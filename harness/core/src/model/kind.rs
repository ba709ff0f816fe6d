//! Whether a manifest describes a paper, a race or a study, and the ways in which these differ.

use super::{Manifest, Race, Study};
use crate::axes::Axes;

/// The subject of a manifest.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum ManifestKind {
    /// A paper's experiments and claims.
    #[default]
    Paper,
    /// A leaderboard of methods: `[race]`.
    Race(Box<Race>),
    /// A user's script or table: `[study]`.
    Study(Box<Study>),
}

impl Manifest {
    /// Returns the settings of a race. Without its leaderboard, the other experiments of a race count as a paper.
    pub fn race(&self) -> Option<&Race> {
        match &self.kind {
            ManifestKind::Race(race) => self.experiment(Race::LEADERBOARD).and(Some(race)),
            _ => None,
        }
    }

    /// Returns the settings of a study.
    pub fn study(&self) -> Option<&Study> {
        match &self.kind {
            ManifestKind::Study(study) => Some(study),
            _ => None,
        }
    }

    /// Returns whether this is a paper without claims. A study or a race has a page of its own even then.
    pub fn is_draft(&self) -> bool {
        self.claims.is_empty() && self.is_paper()
    }

    /// Returns whether it stands for a publication, with a history, its own datasets and separable experiments.
    pub fn is_paper(&self) -> bool {
        self.race().is_none() && self.study().is_none()
    }

    /// Returns whether a leaderboard replaces the verdict and its evidence, as in a race.
    pub fn has_leaderboard(&self) -> bool {
        self.race().is_some()
    }

    /// Returns whether the runs are the rows of a user's table, so that none can be repeated or added.
    pub fn has_imported_runs(&self) -> bool {
        matches!(&self.kind, ManifestKind::Study(study) if study.is_imported())
    }

    /// Returns whether each cell starts a user's script. Its inputs are observed, and new seeds may follow its grid.
    pub fn runs_script(&self) -> bool {
        matches!(&self.kind, ManifestKind::Study(study) if !study.is_imported())
    }

    /// Returns whether it has verdicts that other root seeds can test.
    pub fn has_stability_table(&self) -> bool {
        !self.has_leaderboard() && !self.has_imported_runs() && !self.is_draft()
    }

    /// Returns whether a study's own summary shows the claims, their reasons and the figures.
    pub const fn has_own_summary(&self) -> bool {
        matches!(self.kind, ManifestKind::Study(_))
    }

    /// Returns whether tests and reasons contain a user's column names, which are not Markdown.
    pub const fn quotes_columns(&self) -> bool {
        matches!(self.kind, ManifestKind::Study(_))
    }

    /// Returns whether each claim tunes on the runs that it judges, as in a study, and not on pilots.
    pub const fn tunes_in_claims(&self) -> bool {
        matches!(self.kind, ManifestKind::Study(_))
    }

    /// Returns whether a claim of a study has `tune`.
    pub fn tunes_one_line(&self) -> bool {
        self.claims
            .iter()
            .any(|claim| !claim.rules.tuned.is_empty())
    }

    /// Returns a grid point's replicates below `count`. A study's table may lack some of them.
    pub(crate) fn replicates(&self, point: &Axes, count: u32) -> Vec<u32> {
        let Some(runs) = self.study().and_then(|study| study.runs.as_ref()) else {
            return (0..count).collect();
        };
        let listed = runs.get(point).into_iter().flatten();
        listed.copied().filter(|index| *index < count).collect()
    }
}
