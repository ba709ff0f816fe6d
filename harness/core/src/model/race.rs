//! The `[race]` table, which makes a manifest a race.

/// The settings of a race, returned by [`Manifest::race`](super::Manifest::race).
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
    /// The optional datasets that a full-size run reads, which the project adds.
    pub optional_datasets: Vec<String>,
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
    /// The experiment with the axes `method`, `problem` and `budget` and the scalar `score`.
    pub const LEADERBOARD: &str = "leaderboard";

    /// The experiment that runs the reference baseline at `factor` times the budget.
    pub const REFERENCE: &str = "reference";
}
