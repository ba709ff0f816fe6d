//! Standings and paired comparisons.

use std::collections::BTreeSet;

use harness_core::claims::Verdict;
use harness_core::manifest::Manifest;
use harness_core::run::has_results;
use harness_core::statistics::{mean, mean_interval};
use harness_core::value::Value;
use harness_formats::trials::TRIALS;
use harness_race_core::RaceManifest as _;
use harness_report::Results;
use kit_race::MAX_SCORE;
use kit_race::names::{self, FINAL_METRIC, INITIAL_LOSS, LINEAR, LOSS, METRIC, RECIPE, TUNED_ONCE};

use super::cells::control_points;
use super::comparison::corrected;
use super::edges::OpenEdges;
use super::runs::{Runs, ScoredRun, differences, replicate_scores};
use super::speedup::ReferenceCurve;
use super::tuning::{TriedChoices, tried_choices};
use super::{
    Comparison, EXPERIMENT, ProblemStanding, REFERENCE_RUNS, RUNS, Speedup, Standing, display_name,
    short_name,
};

/// The error rate of all looks together.
const ERROR_RATE: f64 = 0.05;

/// With more methods under test, tables have a column of comparisons for the best one only.
pub(super) const MAX_COLUMNS: usize = 4;

/// A question and its answer.
#[derive(Clone, Debug)]
pub(super) struct Exchange {
    /// Without the question mark.
    pub(super) question: String,
    pub(super) answer: String,
}

impl Exchange {
    pub(super) fn text(&self) -> String {
        format!("{}? {}", self.question, self.answer)
    }
}

/// The results of a race.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Leaderboard<'a> {
    /// The methods, best first. Equal scores are ordered by name.
    pub standings: Vec<Standing>,
    /// The comparisons with the baselines, for each method under test, in the order of the standings.
    pub comparisons: Vec<Comparison>,
    /// The comparisons of each entry with each other entry, in the order of the standings.
    pub entry_comparisons: Vec<Comparison>,
    /// The number of replicates.
    pub replicates: usize,
    /// One question with its answer for each entry, or one about the leader.
    pub answers: Vec<String>,
    /// The same answers, each apart from its question.
    pub(super) exchanges: Vec<Exchange>,
    /// Whether every answer is decided.
    pub is_decided: bool,
    /// Whether an answer is undecided and another look is left.
    pub can_decide: bool,
    /// The problems, budgets and tuning trials in one line.
    pub terms: String,
    pub(super) manifest: &'a Manifest,
    pub(super) runs: Runs,
    pub(super) tried_choices: TriedChoices,
    pub(super) open_edges: OpenEdges,
    /// The ids of the problems.
    pub(super) problems: Vec<String>,
    /// Whether each entry beats every baseline, in the order of the standings.
    pub(super) verdicts: Vec<Verdict>,
    /// The confidence level of one look.
    pub(super) level: f64,
    /// The reference's id and its scores over all problems, if it ran at several budgets.
    pub(super) reference: Option<(String, ReferenceCurve)>,
    /// The race's stated resolution, as a speed-up.
    pub(super) resolution: Option<f64>,
    /// The ids of the baselines that the initial scales of this run put at a disadvantage.
    pub(super) handicapped: Vec<String>,
}

impl<'a> Leaderboard<'a> {
    /// Ranks and compares the methods. Returns `None` if the manifest is not a race, or if the
    /// results of its cells are incomplete. Controls are ignored.
    pub fn new(results: &Results<'a>) -> Option<Self> {
        let manifest = results.manifest;
        let race = manifest.race()?.clone();
        let report = &results.report;
        let controls = control_points(manifest, EXPERIMENT, results.size);
        let cells = report
            .cells
            .iter()
            .filter(|cell| cell.experiment == EXPERIMENT && !controls.contains(&cell.axes));
        if !cells.clone().all(|cell| has_results(&cell.outcome)) {
            return None;
        }

        let runs = Runs::new(report.tables.get(RUNS)?, "method");
        let problems: BTreeSet<&String> = runs.all().map(|run| &run.case.problem).collect();
        let looks = manifest.looks(EXPERIMENT);
        let has_tuned_scales = cells.clone().any(|cell| {
            let scales = cell.axes.get("initialisation");
            scales.and_then(Value::as_text) == Some("tuned")
        });
        let mut handicapped = race.handicapped;
        handicapped.retain(|id| has_tuned_scales && !runs.of(id).is_empty());

        let mut board = Self {
            standings: Vec::new(),
            comparisons: Vec::new(),
            entry_comparisons: Vec::new(),
            replicates: runs.replicates()?,
            answers: Vec::new(),
            exchanges: Vec::new(),
            is_decided: true,
            can_decide: false,
            terms: String::new(),
            manifest,
            problems: problems.into_iter().cloned().collect(),
            open_edges: OpenEdges::new(results.size, report, &runs),
            runs,
            tried_choices: report
                .tables
                .get(TRIALS)
                .map(tried_choices)
                .unwrap_or_default(),
            level: 1.0 - ERROR_RATE / f64::from(looks),
            verdicts: Vec::new(),
            reference: None,
            resolution: race
                .resolution_percent
                .map(|percent| 1.0 + f64::from(percent) / 100.0),
            handicapped,
        };

        board.rank();
        if let Some((id, table)) = race.reference.zip(report.tables.get(REFERENCE_RUNS)) {
            board.measure_speedups(id, &Runs::new(table, "factor"));
        }
        board.compare_entries();
        board.answer(results);
        board.terms = board.terms(&cells.filter_map(|cell| cell.axes.get("trials")).collect());
        Some(board)
    }

    fn rank(&mut self) {
        let has_loss = self.runs.all().any(|run| run.get(LOSS).is_some());
        let is_linear = self.is_linear();
        let mut standings: Vec<Standing> = self
            .runs
            .0
            .keys()
            .map(|id| self.standing(id, has_loss, is_linear))
            .collect();
        standings.sort_by(|a, b| b.score.total_cmp(&a.score).then(a.method.cmp(&b.method)));
        self.standings = standings;
    }

    /// Summarises a method's runs. Its speed-ups are added later.
    fn standing(&self, id: &str, has_loss: bool, is_linear: bool) -> Standing {
        let problems: Vec<_> = self
            .problems
            .iter()
            .map(|problem| self.problem_standing(id, problem, has_loss))
            .collect();
        let loss_product: f64 = problems.iter().filter_map(|problem| problem.loss).product();

        let runs = self.runs.of(id);
        let scores = replicate_scores(runs);
        let interval = mean_interval(&scores, self.level);
        let metrics: Option<Vec<f64>> = runs.iter().map(|run| run.get(FINAL_METRIC)).collect();

        Standing {
            method: short_name(self.manifest, id).to_owned(),
            score: mean(&scores),
            low: interval.low.max(0.0),
            high: if is_linear {
                interval.high
            } else {
                interval.high.min(MAX_SCORE)
            },
            metric: metrics.map(|metrics| mean(&metrics)),
            is_entry: names::is_entry(id),
            id: id.to_owned(),
            loss: has_loss.then(|| libm::pow(loss_product, 1.0 / problems.len() as f64)),
            speedup: None,
            problems,
        }
    }

    fn problem_standing(&self, id: &str, problem: &str, has_loss: bool) -> ProblemStanding {
        let runs = self.runs.on(id, problem);
        let losses: Vec<f64> = runs
            .clone()
            .map(|run| run.get(LOSS).unwrap_or(f64::INFINITY))
            .collect();
        ProblemStanding {
            problem: short_name(self.manifest, problem).to_owned(),
            score: mean(&replicate_scores(runs)),
            loss: has_loss.then(|| mean(&losses)),
            speedup: None,
        }
    }

    /// Adds the speed-ups to the standings. `others` are the reference's runs at other budgets.
    fn measure_speedups(&mut self, reference: String, others: &Runs) {
        let reference_runs: Vec<&ScoredRun> = self.runs.of(&reference).iter().collect();
        let Some(overall) = ReferenceCurve::new(&reference_runs, others) else {
            return;
        };

        let is_one_run = self.has_identical_replicates();
        let measure = |curve: &ReferenceCurve, id: &str, scores: &[f64]| {
            if id == reference {
                Speedup::one()
            } else if is_one_run {
                curve.speedup(scores, self.level).without_interval()
            } else {
                curve.speedup(scores, self.level)
            }
        };

        for standing in &mut self.standings {
            let scores = replicate_scores(self.runs.of(&standing.id));
            standing.speedup = Some(measure(&overall, &standing.id, &scores));
        }

        for (index, problem) in self.problems.iter().enumerate() {
            let reference_runs: Vec<&ScoredRun> = self.runs.on(&reference, problem).collect();
            let Some(curve) = ReferenceCurve::new(&reference_runs, others) else {
                continue;
            };
            for standing in &mut self.standings {
                let scores = replicate_scores(self.runs.on(&standing.id, problem));
                standing.problems[index].speedup = Some(measure(&curve, &standing.id, &scores));
            }
        }
        self.reference = Some((reference, overall));
    }

    /// Returns the first method's lead over the second in each replicate.
    fn leads(&self, methods: [&Standing; 2]) -> Vec<f64> {
        let [first, second] = methods.map(|method| replicate_scores(self.runs.of(&method.id)));
        differences(&first, &second)
    }

    fn compare(&self, methods: [&Standing; 2], level: f64) -> Comparison {
        let names = methods.map(|standing| standing.method.as_str());
        let [first, second] = methods.map(|method| replicate_scores(self.runs.of(&method.id)));
        let leads = differences(&first, &second);
        let lacks_variance = self.lacks_variance(&first, &second);
        let mut row = Comparison::new(names, &leads, level, self.is_linear(), lacks_variance);

        let could_win = |(method, deficit): &(&Standing, f64)| {
            (0.0..self.open_edges.gain(&method.id, None)).contains(deficit)
        };
        let deficits = [(methods[0], -mean(&leads)), (methods[1], mean(&leads))];
        if row.verdict != "undecided"
            && let Some((loser, _)) = deficits.into_iter().find(could_win)
        {
            row.verdict = "undecided";
            row.open_edge = Some(loser.id.clone());
        }
        row
    }

    /// Compares every other method with a workload's own recipe, at a level that is corrected for their number.
    pub fn recipe_comparisons(&self) -> Vec<Comparison> {
        let Some(recipe) = self.standings.iter().find(|row| row.id == RECIPE) else {
            return Vec::new();
        };
        let level = corrected(self.level, self.standings.len() - 1);
        let others = self.standings.iter().filter(|row| row.id != RECIPE);
        others
            .map(|row| self.compare([row, recipe], level))
            .collect()
    }

    fn compare_entries(&mut self) {
        let entries: Vec<&Standing> = self.entries().collect();
        let level = corrected(self.level, pairs(entries.len()));
        let mut rows = Vec::new();
        for entry in &entries {
            for other in entries.iter().filter(|other| other.id != entry.id) {
                rows.push(self.compare([entry, other], level));
            }
        }
        self.entry_comparisons = rows;
    }

    /// Compares a method with the baselines, at the levels at which an entry's claim is evaluated.
    pub(super) fn compare_with_baselines(&self, candidate: &Standing) -> Vec<Comparison> {
        let baselines: Vec<&Standing> = self
            .standings
            .iter()
            .filter(|other| !other.is_entry && other.id != candidate.id)
            .collect();

        let mut comparisons = Vec::new();
        for other in &baselines {
            let leads = self.leads([candidate, other]);
            // One loss refutes "beats every baseline", so a loss is tested with Bonferroni's correction.
            let level = if mean(&leads) < 0.0 {
                corrected(self.level, baselines.len())
            } else {
                self.level
            };
            comparisons.push(self.compare([candidate, other], level));
        }
        comparisons
    }

    pub(super) fn entries(&self) -> impl Iterator<Item = &Standing> {
        self.standings.iter().filter(|standing| standing.is_entry)
    }

    /// Returns the entries, or else the leader.
    pub(super) fn under_test(&self) -> Vec<&Standing> {
        let entries: Vec<&Standing> = self.entries().collect();
        if entries.is_empty() {
            self.standings.iter().take(1).collect()
        } else {
            entries
        }
    }

    /// Returns the methods under test for which a table has a column: all, or the best if there are many.
    pub fn columns(&self) -> Vec<&Standing> {
        let mut methods = self.under_test();
        if methods.len() > MAX_COLUMNS {
            methods.truncate(1);
        }
        methods
    }

    /// Returns the comparison of a method under test with any other, by their names.
    pub fn comparison(&self, entry: &str, baseline: &str) -> Option<&Comparison> {
        let mut rows = self.comparisons.iter().chain(&self.entry_comparisons);
        rows.find(|row| row.entry == entry && row.baseline == baseline)
    }

    /// Returns whether the standings have validation losses.
    pub fn has_loss(&self) -> bool {
        self.standings.iter().any(|row| row.loss.is_some())
    }

    /// Returns whether the problem is a user's PyTorch model.
    pub fn is_workload(&self) -> bool {
        self.runs.all().any(|run| run.get(INITIAL_LOSS).is_some())
    }

    /// Returns whether a score is a plain improvement and not a logarithm, as for a metric or a negative loss.
    pub fn is_linear(&self) -> bool {
        self.runs.all().any(|run| run.has(LINEAR))
    }

    /// Returns the name of the workload's own metric, if that ranks the methods.
    pub fn metric(&self) -> Option<&str> {
        self.standings.first()?.metric.map(|_| self.name(METRIC))
    }

    /// Returns a reference's name, as in `tuned AdamW`.
    pub(super) fn tuned_name(&self, id: &str) -> String {
        let prefix = if id == RECIPE { "" } else { "tuned " };
        format!("{prefix}{}", self.name(id))
    }

    /// Returns whether the replicates share one tuning.
    pub fn is_tuned_once(&self) -> bool {
        self.runs.all().any(|run| run.has(TUNED_ONCE))
    }

    /// Returns the id of the reference and the factors of the budget that it ran, if there are speed-ups.
    pub fn reference(&self) -> Option<(&str, Vec<f64>)> {
        let (id, curve) = self.reference.as_ref()?;
        Some((id, curve.factors()))
    }

    /// Returns the mark for the row of a baseline that the initial scales put at a disadvantage; otherwise nothing.
    pub fn handicap_mark(&self, id: &str) -> &'static str {
        if self.handicapped.iter().any(|other| other == id) {
            " (handicapped)"
        } else {
            ""
        }
    }

    /// Explains [`Self::handicap_mark`], if any row has it.
    pub fn handicap_note(&self) -> Option<&'static str> {
        (!self.handicapped.is_empty()).then_some(
            "Initial scales that were tuned for Adam handicap SGD-like methods; `--set initialisation=standard` \
             removes them.",
        )
    }

    /// Returns the display name of a method or a problem.
    pub fn name<'b>(&'b self, id: &'b str) -> &'b str {
        display_name(self.manifest, id)
    }
}

/// Returns the number of unordered pairs.
pub(super) const fn pairs(count: usize) -> usize {
    count * count.saturating_sub(1) / 2
}
