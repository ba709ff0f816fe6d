//! The `[race]` table, which makes a manifest a race.

use harness_core::Axes;
use harness_core::claims::audit::Audit;
use harness_core::manifest::{Columns, Manifest, PluginTable, Properties};

/// The settings of a race, returned by [`RaceManifest::race`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Race {
    /// The description of the problems, in Markdown; may be empty.
    pub problems: String,
    /// The Python entry that `new --race` writes; may be empty.
    pub template: String,
    /// Other races whose entries run in this one unchanged.
    pub accepts: Vec<String>,
    /// The baseline over which speed-ups are measured, with the experiment [`Race::REFERENCE`].
    pub reference: Option<String>,
    /// Whether the results of its own cells ship with the program.
    pub is_recorded: bool,
    /// The cheaper protocol for a user's problem, if the race has one.
    pub own_problem: Option<Economy>,
    /// The scope of the ranking, in Markdown; may be empty.
    pub scope: String,
    /// The speed-up in per cent that cheap changes gain over the baseline `strong-adam`.
    pub resolution_percent: Option<u32>,
    /// The baselines that the axis value `initialisation = "tuned"` puts at a disadvantage.
    pub handicapped: Vec<String>,
}

/// The runs on a user's problem at size quick, in a race that tunes once for all replicates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Economy {
    /// The number of tuning trials.
    pub trials: u32,
    /// The number of scored runs.
    pub replicates: u32,
}

impl Race {
    /// The key of its table.
    pub const KEY: &str = "race";

    /// The experiment with the axes `method`, `problem` and `budget` and the scalar `score`.
    pub const LEADERBOARD: &str = "leaderboard";

    /// The experiment that runs the reference baseline at `factor` times the budget.
    pub const REFERENCE: &str = "reference";
}

impl Columns for Race {}

impl PluginTable for Race {
    fn key(&self) -> &'static str {
        Self::KEY
    }

    fn properties(&self) -> Properties<'_> {
        Properties {
            leaderboard: Some(Self::LEADERBOARD),
            ..Properties::default()
        }
    }
}

impl Audit for Race {
    /// A user's problem is named `NAME+DIGEST`. Its score is an integer only at the limits for a failure and an exact
    /// solution, which different runs reach alike.
    fn may_ignore_seed(&self, manifest: &Manifest, point: &Axes, scores: &[f64]) -> bool {
        let problem = point.get("problem").and_then(|value| value.as_text());
        manifest.has_leaderboard()
            && problem.is_some_and(|id| id.contains('+'))
            && scores.iter().any(|score| score.fract() != 0.0)
    }
}

/// Access to a manifest's `[race]`.
pub trait RaceManifest {
    /// Returns the settings of a race. Without its leaderboard, the other experiments of a race count as a paper.
    fn race(&self) -> Option<&Race>;

    /// Makes the manifest a race with these settings.
    fn set_race(&mut self, race: Race);
}

impl RaceManifest for Manifest {
    fn race(&self) -> Option<&Race> {
        let race = self.table.as_deref()?.get();
        race.filter(|_| self.has_leaderboard())
    }

    fn set_race(&mut self, race: Race) {
        self.table = Some(Box::new(race));
    }
}
