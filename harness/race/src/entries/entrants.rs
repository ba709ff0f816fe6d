//! A user's methods and problem, as a run records them.

use std::collections::BTreeMap;

use kit_race::Entry;
use kit_race::entry::Launch;
use serde::{Deserialize, Serialize};

/// The seconds of one run: a fixed part, and a part for each step.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Cost {
    /// The seconds that do not depend on the steps.
    pub fixed: f64,
    /// The seconds of each step.
    pub per_step: f64,
}

/// A user's methods and problem. They are recorded with the run, so that `export`, `clean --stale` and
/// cluster jobs see the same cells without the files.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Entrants {
    /// The methods, in the order of the command line.
    pub methods: Vec<Entrant>,
    /// The problem that replaces the race's own.
    pub problem: Option<Entrant>,
    /// The command that repeats the race, which its report shows.
    pub command: String,
    /// The baselines that run; `None` for all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub baselines: Option<Vec<String>>,
    /// Whether the runs that only measure speed-ups are left out.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub skips_speedups: bool,
    /// Notes from the preparation of the race, such as a baseline that cannot run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// The digests of the entries' local files at the start, by path.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub files: BTreeMap<String, String>,
    /// The measured costs of runs, by the id of their method or problem.
    #[serde(skip)]
    pub costs: BTreeMap<String, Cost>,
    /// The method of the cells that have no axis `method`.
    #[serde(skip)]
    pub reference: Option<String>,
}

/// One user's method or problem.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Entrant {
    /// The axis value, `NAME+DIGEST`.
    pub id: String,
    /// The name in the leaderboard.
    pub name: String,
    /// How to start it, from any folder.
    pub launch: Launch,
    /// The fingerprint of its behaviour, which the digest covers.
    pub fingerprint: String,
    /// The versions of Python and of the imported packages.
    pub versions: BTreeMap<String, String>,
    /// A problem's own budgets; empty for those of the race.
    pub budgets: Vec<u64>,
    /// Whether it is a PyTorch model that trains in its own process.
    pub is_workload: bool,
    /// A remark for the report; may be empty.
    pub note: String,
    /// Whether a workload defines its current recipe, which becomes the reference.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_recipe: bool,
    /// The name of a workload's own metric.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metric: Option<String>,
}

impl Entrant {
    /// Describes a loaded entry, which has no fingerprint yet.
    pub fn new(entry: &Entry, name: String) -> Self {
        Self {
            id: entry.id().to_owned(),
            name,
            launch: entry.launch().absolute(),
            fingerprint: String::new(),
            versions: entry.declaration().versions.clone(),
            budgets: entry.declaration().budgets.clone(),
            is_workload: entry.traits().is_workload,
            note: entry.traits().note.clone(),
            has_recipe: entry.traits().has_recipe,
            metric: entry.traits().metric.clone(),
        }
    }
}

impl Entrants {
    /// Returns the methods, and then the problem.
    pub fn all(&self) -> impl Iterator<Item = &Entrant> {
        self.methods.iter().chain(&self.problem)
    }
}
