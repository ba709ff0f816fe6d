//! The ways in which a manifest with a plug-in's table differs from a paper's.

use std::collections::BTreeMap;

use super::Manifest;
use crate::axes::Axes;

/// Where the runs come from.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Origin<'a> {
    /// Compiled code or a worker, which follow the manifest's seeds and checkpoints.
    #[default]
    Cells,
    /// A user's unchanged script.
    Script,
    /// The table of results at this path.
    Imported(&'a str),
}

/// The properties that a plug-in's table gives its manifest. The default describes a paper.
#[derive(Clone, Copy, Debug, Default)]
pub struct Properties<'a> {
    /// Where the runs come from.
    pub origin: Origin<'a>,
    /// The folder of the script or table, relative to the manifest.
    pub folder: Option<&'a str>,
    /// The files and folders that a script's runs use in place, relative to that folder.
    pub shared: &'a [String],
    /// The ascending replicates of each grid point, if a table of results lists them.
    pub listed_runs: Option<&'a BTreeMap<Axes, Vec<u32>>>,
    /// The name of the axis over which claims aggregate, such as datasets.
    pub task_axis: Option<&'a str>,
    /// Whether each claim tunes on the runs that it judges, and not on pilots.
    pub tunes_in_claims: bool,
    /// Whether new seeds may confirm the settings that a claim has tuned.
    pub can_confirm: bool,
    /// Whether the plug-in's own summary shows the claims, their reasons and generated figures.
    pub has_own_summary: bool,
    /// The experiment whose ranking replaces the verdict and its evidence.
    pub leaderboard: Option<&'a str>,
}

impl Manifest {
    /// Returns the properties that its plug-in's table declares, or those of a paper.
    pub fn properties(&self) -> Properties<'_> {
        let table = self.table.as_deref();
        table.map(|table| table.properties()).unwrap_or_default()
    }

    /// Returns whether this is a paper without claims. A plug-in has a page of its own even then.
    pub fn is_draft(&self) -> bool {
        self.claims.is_empty() && self.is_paper()
    }

    /// Returns whether it stands for a publication, with a history, its own datasets and separable experiments.
    pub fn is_paper(&self) -> bool {
        !self.has_leaderboard() && !self.has_external_runs()
    }

    /// Returns whether it has a [`Properties::leaderboard`]. Without that experiment, the others count as a paper.
    pub fn has_leaderboard(&self) -> bool {
        let name = self.properties().leaderboard;
        name.is_some_and(|name| self.experiment(name).is_some())
    }

    /// Returns whether a user's script or table provides the runs, and so chooses their steps and metrics.
    pub fn has_external_runs(&self) -> bool {
        self.properties().origin != Origin::Cells
    }

    /// Returns whether the runs are the rows of a user's table, so that none can be repeated or added.
    pub fn has_imported_runs(&self) -> bool {
        matches!(self.properties().origin, Origin::Imported(_))
    }

    /// Returns whether each cell starts a user's script. Its inputs are observed, and new seeds may follow its grid.
    pub fn runs_script(&self) -> bool {
        self.properties().origin == Origin::Script
    }

    /// Returns whether it has verdicts that other root seeds can test.
    pub fn has_stability_table(&self) -> bool {
        !self.has_leaderboard() && !self.has_imported_runs() && !self.is_draft()
    }

    /// See [`Properties::has_own_summary`].
    pub fn has_own_summary(&self) -> bool {
        self.properties().has_own_summary
    }

    /// Returns whether tests and reasons contain a user's column names, which are not Markdown.
    pub fn quotes_columns(&self) -> bool {
        self.has_external_runs()
    }

    /// See [`Properties::tunes_in_claims`].
    pub fn tunes_in_claims(&self) -> bool {
        self.properties().tunes_in_claims
    }

    /// Returns a grid point's replicates below `count`. An imported table may lack some of them.
    pub fn replicates(&self, point: &Axes, count: u32) -> Vec<u32> {
        let Some(runs) = self.properties().listed_runs else {
            return (0..count).collect();
        };
        let listed = runs.get(point).into_iter().flatten();
        listed.copied().filter(|index| *index < count).collect()
    }
}
