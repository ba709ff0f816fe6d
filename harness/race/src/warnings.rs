//! A leaderboard's warnings and caveats.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::statistics::mean;
use harness_report::list;
use kit_race::MAX_SCORE;
use kit_race::names::{BARELY_LEARNS, DIVERGED, NUMERICAL_ERRORS, OVERSPENT, Scalar, TRUNCATED};

use super::runs::{ScoredRun, replicate_scores};
use super::{Leaderboard, Standing, short_name};

impl Leaderboard<'_> {
    /// Returns one sentence for each of a method's problems: runs that ended early, and best settings that
    /// lie at the edge of their range in most replicates.
    pub fn warnings(&self, standing: &Standing) -> Vec<String> {
        let method = &standing.method;
        let runs = self.runs.of(&standing.id);

        let mut warnings = Vec::new();
        for (flag, event, consequence) in [
            (DIVERGED, "diverged", ", which score 0"),
            (OVERSPENT, "exceeded the budget", ", which score 0"),
            (
                TRUNCATED,
                "asked for more than its budget",
                "; the last point that it paid for was scored",
            ),
        ] {
            let count: f64 = runs.iter().filter_map(|run| run.get(flag)).sum();
            if count > 0.0 {
                let total: f64 = runs.iter().map(ScoredRun::final_runs).sum();
                warnings.push(format!(
                    "{method} {event} in {count} of {total} runs{consequence}."
                ));
            }
        }

        let errors: f64 = runs
            .iter()
            .filter_map(|run| run.get(NUMERICAL_ERRORS))
            .sum();
        if errors > 0.0 {
            warnings.push(format!(
                "{method} raised a numerical exception in {errors} of its trials and runs, which count as \
                 diverged."
            ));
        }

        if let Some(progress) = runs.iter().find_map(|run| run.get(BARELY_LEARNS)) {
            warnings.push(format!(
                "{method} barely learns: its best trial improves the initial {} by {:.1} %.",
                self.metric().unwrap_or("loss"),
                100.0 * progress
            ));
        }

        warnings.extend(untried_warnings(method, runs));
        warnings.extend(self.edge_warnings(standing));
        warnings
    }

    /// Returns the parameter and its edge, if a run's scalar gives one. A choice among numbers that has no edge of its
    /// own is compared with those that any of the method's trials had.
    fn edge<'s>(&self, method: &str, run: &ScoredRun, scalar: &'s str) -> Option<(&'s str, f64)> {
        match Scalar::parse(scalar)? {
            Scalar::Edge(name) => Some((name, run.get(scalar)?)),
            Scalar::Chosen(name, choice) if run.get(&Scalar::Edge(name).to_string()).is_none() => {
                let [low, high] = *self
                    .tried_choices
                    .get(&(method.to_owned(), name.to_owned()))?;
                let value = choice.parse().unwrap_or(f64::NAN);
                Some((name, f64::from(value >= high) - f64::from(value <= low)))
            }
            _ => None,
        }
    }

    /// Names the parameters whose best value lies at the same edge of their range in most runs on a problem.
    fn edge_warnings(&self, standing: &Standing) -> Vec<String> {
        // An edge is −1 or 1 if the best value is the lowest or the highest one tried.
        let mut edges: BTreeMap<&str, BTreeMap<&str, Vec<f64>>> = BTreeMap::new();
        for run in self.runs.of(&standing.id) {
            for scalar in run.scalars.keys() {
                if let Some((name, edge)) = self.edge(&standing.id, run, scalar) {
                    let problems = edges.entry(name).or_default();
                    problems.entry(&run.case.problem).or_default().push(edge);
                }
            }
        }

        let remedy = if standing.is_entry {
            " Set a wider range with `TUNE` in an entry file."
        } else {
            ""
        };
        let mut warnings = Vec::new();
        for (name, problems) in edges {
            for (side, sign) in [("lower", -1.0), ("upper", 1.0)] {
                let at_edge = problems.iter().filter(|(_, edges)| {
                    2 * edges.iter().filter(|edge| **edge * sign > 0.0).count() > edges.len()
                });
                let problems: Vec<&str> = at_edge
                    .map(|(problem, _)| short_name(self.manifest, problem))
                    .collect();
                if !problems.is_empty() {
                    warnings.push(format!(
                        "{}'s best `{name}` is mostly at the {side} edge of its range on: {}.{remedy}",
                        standing.method,
                        problems.join(", ")
                    ));
                }
            }
        }
        warnings
    }

    /// Returns the sentences that qualify the ranking as a whole.
    pub fn caveats(&self) -> Vec<String> {
        let tuned_once = self.is_tuned_once().then(|| {
            "Each method was tuned once, so the confidence intervals omit the luck of tuning."
                .to_owned()
        });
        let decline = self.reference.as_ref().and_then(|(id, curve)| {
            let [from, to] = curve.first_decline()?;
            Some(format!(
                "{} is no better with {to}× the budget than with {from}×, so speed-ups near that range are \
                 ambiguous.",
                self.name(id)
            ))
        });

        let caveats = [
            self.variance_caveat(),
            self.dependence(),
            self.saturation(),
            decline,
            tuned_once,
        ];
        let caveats = caveats.into_iter().flatten();
        caveats.chain(self.open_edge_caveats()).collect()
    }

    /// Explains the comparisons that are undecided because the losing method still improves at the edge of a range.
    fn open_edge_caveats(&self) -> Vec<String> {
        let with_recipe = self.recipe_comparisons();
        let rows = self.comparisons.iter().chain(&self.entry_comparisons);
        let mut opponents: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
        for row in rows.chain(&with_recipe) {
            if let Some(loser) = &row.open_edge {
                let is_entry = short_name(self.manifest, loser) == row.entry;
                let opponent = if is_entry { &row.baseline } else { &row.entry };
                let names = opponents.entry(loser).or_default();
                names.insert(self.name(opponent));
            }
        }

        let caveats = opponents.into_iter().map(|(loser, opponents)| {
            format!(
                "{}, so a wider range could reverse its loss to {}.{}",
                self.open_edges.fact(self.manifest, loser),
                list(opponents),
                self.open_edges.remedy(loser)
            )
        });
        caveats.collect()
    }

    /// Names the problems without which another method would lead.
    fn dependence(&self) -> Option<String> {
        if self.problems.len() < 2 {
            return None;
        }
        let changes: Vec<String> = self
            .problems
            .iter()
            .filter_map(|problem| self.new_leader_without(problem))
            .collect();
        (!changes.is_empty())
            .then(|| format!("The lead depends on one problem. {}", changes.join(" ")))
    }

    /// Says which method leads without a problem; `None` if the leader stays ahead.
    fn new_leader_without(&self, problem: &str) -> Option<String> {
        let score = |standing: &Standing| {
            let others = self
                .runs
                .of(&standing.id)
                .iter()
                .filter(|run| run.case.problem != problem);
            mean(&replicate_scores(others))
        };

        let leader = self.standings.first()?;
        let leader_score = score(leader);
        let ahead: Vec<_> = self
            .standings
            .iter()
            .map(|other| (score(other), other))
            .filter(|(score, _)| *score > leader_score)
            .collect();
        let (_, best) = ahead.iter().min_by(|a, b| b.0.total_cmp(&a.0))?;

        Some(format!(
            "Without {}, {} leads and {} ranks {} of {}.",
            self.name(problem),
            self.name(&best.id),
            self.name(&leader.id),
            ahead.len() + 1,
            self.standings.len()
        ))
    }

    /// Counts the runs that reach the highest score.
    fn saturation(&self) -> Option<String> {
        let mut counts = Vec::new();
        let mut problems = BTreeSet::new();
        for standing in &self.standings {
            let runs = self.runs.of(&standing.id);
            let saturated = runs.iter().filter(|run| run.score() >= MAX_SCORE);
            problems.extend(saturated.clone().map(|run| self.name(&run.case.problem)));
            let name = self.name(&standing.id);
            let count = saturated.count();
            if count > 0 {
                counts.push(format!("{name} in {count} of {} runs", runs.len()));
            }
        }

        (!counts.is_empty() && !self.is_linear()).then(|| {
            format!(
                "The score saturates at its limit of {MAX_SCORE} on {}: {}. Further progress in these runs \
                 does not count.",
                list(problems),
                list(counts)
            )
        })
    }
}

/// Names the parameters that the trials did not suffice to vary.
fn untried_warnings(method: &str, runs: &[ScoredRun]) -> Vec<String> {
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for scalar in runs.iter().flat_map(|run| run.scalars.keys()) {
        if let Some(Scalar::Untried(name)) = Scalar::parse(scalar) {
            *counts.entry(name).or_default() += 1;
        }
    }

    let total = runs.len();
    let warnings = counts.into_iter().map(|(name, count)| {
        format!(
            "{method}'s `{name}` was never varied for {count} of {total} runs. Tune fewer settings, or raise `--set trials=N`."
        )
    });
    warnings.collect()
}
