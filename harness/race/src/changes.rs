//! Changes of the scores between two reports of a race.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::statistics::{mean, mean_interval};
use harness_formats::{column, table};
use harness_report::{Differences, Pair, Report};
use kit_race::names;
use polars::prelude::{NamedFrom, Series};

use super::comparison::corrected;
use super::runs::{Case, Runs, ScoredRun, differences, replicate_scores};
use super::{NAME, RUNS, is_entry_claim};

/// The confidence level of all methods' changes together.
const LEVEL: f64 = 0.95;

/// A smaller change is rounding, however consistent it is.
const TOLERANCE: f64 = 1e-9;

/// The change of one method's score, on the problems, budgets and replicates that both reports have.
#[derive(Clone, Debug, PartialEq)]
pub struct ScoreChange {
    /// The method's name.
    pub method: String,
    /// The earlier mean score.
    pub was: f64,
    /// The later mean score.
    pub is: f64,
    /// The lower end of the change's confidence interval.
    pub low: f64,
    /// The upper end of the change's confidence interval.
    pub high: f64,
    /// The number of paired replicates.
    pub replicates: usize,
}

impl ScoreChange {
    /// Returns whether the score fell significantly.
    pub fn has_fallen(&self) -> bool {
        self.high < -TOLERANCE
    }

    /// Returns whether the score is lower, and the replicates can neither show that nor rule out a fall by half.
    pub fn is_undecided(&self) -> bool {
        !self.has_fallen() && self.is < self.was && self.low < -0.5 * self.was - TOLERANCE
    }
}

/// The changes of the entries' scores, or of the baselines' if the earlier report has no entry.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ScoreChanges {
    /// The methods that could be compared, by name.
    pub changes: Vec<ScoreChange>,
    /// The methods of the earlier report that share fewer than two replicates with the later one.
    pub missing: Vec<String>,
    /// Whether the reports were made under different rules, so that no score was compared.
    pub has_other_rules: bool,
}

impl ScoreChanges {
    /// Compares the reports of a pair; `None` for a paper or an unreadable earlier report.
    pub fn of_pair(pair: &Pair<'_>) -> Option<Self> {
        let unreadable = Report::default();
        let is = pair.is.report.as_ref().unwrap_or(&unreadable);
        Self::new(pair.was.report.as_ref()?, is)
    }

    /// Compares two reports; `None` unless the earlier one is of a race. Entries and users' problems are
    /// matched by name, since every edit changes their digests.
    pub fn new(was: &Report, is: &Report) -> Option<Self> {
        let mut was = Runs::new(was.tables.get(RUNS)?, "method");
        let mut is = is
            .tables
            .get(RUNS)
            .map(|table| Runs::new(table, "method"))
            .unwrap_or_default();
        if have_different_rules(&was, &is) {
            return Some(Self {
                has_other_rules: true,
                ..Self::default()
            });
        }

        // The loss may have become negative on one side only.
        if was.all().chain(is.all()).any(|run| run.has(names::LINEAR)) {
            for run in was.0.values_mut().chain(is.0.values_mut()).flatten() {
                let gain = run.get(names::GAIN).unwrap_or(f64::NAN);
                run.scalars.insert(names::SCORE.to_owned(), gain);
            }
        }
        Some(Self::between(&was, &is))
    }

    /// Compares runs whose scores are on the same scale.
    fn between(was: &Runs, is: &Runs) -> Self {
        let has_entries = was.0.keys().any(|id| names::is_entry(id));
        let watched = was
            .0
            .iter()
            .filter(|(id, _)| names::is_entry(id) == has_entries);
        let level = corrected(LEVEL, watched.clone().count());

        let mut result = Self::default();
        for (id, before) in watched {
            let slug = names::short_name(id);
            let method = stored_name(before).unwrap_or(slug).to_owned();
            let after =
                is.0.keys()
                    .find(|other| {
                        names::is_entry(other) == has_entries && names::short_name(other) == slug
                    })
                    .map_or(&[][..], |id| is.of(id));
            let [before, after] = paired([before, after]);
            if before.len() < 2 {
                result.missing.push(method);
                continue;
            }

            let interval = mean_interval(&differences(&after, &before), level);
            result.changes.push(ScoreChange {
                method,
                was: mean(&before),
                is: mean(&after),
                low: interval.low,
                high: interval.high,
                replicates: before.len(),
            });
        }
        result
    }

    /// Returns whether a race's claim is one about an entry. Such a claim is numbered and not named, so it
    /// may concern different entries in two reports.
    pub fn replaces_claim(id: &str) -> bool {
        is_entry_claim(id)
    }
}

/// Lists the paired changes of the scores; `None` unless a pair is of a race.
pub fn score_differences(pairs: &[Pair<'_>]) -> Option<Differences> {
    let of_race = |pair| Some((pair, ScoreChanges::of_pair(pair)?));
    let races: Vec<_> = pairs.iter().filter_map(of_race).collect();
    if races.is_empty() {
        return None;
    }

    let mut names = Vec::new();
    let mut rows = Vec::new();
    for (pair, scores) in races {
        for change in scores.changes {
            names.push(format!("{} {}", pair.paper, change.method));
            rows.push(change);
        }
    }

    let intervals = rows
        .iter()
        .map(|row| Series::new("".into(), [row.low, row.high]));
    let replicates = rows.iter().map(|row| row.replicates as u64);
    let table = table(vec![
        column("method", names.iter().map(String::as_str)),
        column("was", rows.iter().map(|row| row.was)),
        column("is", rows.iter().map(|row| row.is)),
        column("change", rows.iter().map(|row| row.is - row.was)),
        column("confidence interval", intervals),
        column("shared replicates", replicates),
    ]);
    Some(Differences {
        title: "Scores",
        table,
    })
}

fn have_different_rules(was: &Runs, is: &Runs) -> bool {
    let (Some(was), Some(is)) = (was.all().next(), is.all().next()) else {
        return false;
    };
    was.get(names::RULES) != is.get(names::RULES)
        || was.get(names::FINAL_METRIC).is_some() != is.get(names::FINAL_METRIC).is_some()
}

/// Returns the name of an entry whose id cannot hold it.
fn stored_name(runs: &[ScoredRun]) -> Option<&str> {
    runs.iter()
        .flat_map(|run| run.scalars.keys())
        .find_map(|name| name.strip_prefix(NAME))
}

/// Returns each side's scores over the cases that both have, in the replicates that have all of those.
fn paired(sides: [&[ScoredRun]; 2]) -> [Vec<f64>; 2] {
    let [before, after] = sides.map(|runs| -> BTreeMap<_, _> {
        let keyed = runs.iter().map(|run| {
            let case = Case {
                problem: names::short_name(&run.case.problem).to_owned(),
                ..run.case.clone()
            };
            ((run.replicate, case), run)
        });
        keyed.collect()
    });

    let shared: Vec<_> = before
        .keys()
        .filter(|key| after.contains_key(key))
        .collect();
    let cases: BTreeSet<&Case> = shared.iter().map(|(_, case)| case).collect();
    let replicates = shared.chunk_by(|a, b| a.0 == b.0);
    let complete = replicates.filter(|keys| keys.len() == cases.len());
    [&before, &after].map(|side| replicate_scores(complete.clone().flatten().map(|key| side[key])))
}
