//! Step sizes that still improve at the edge of their range, and the verdicts that a wider range could reverse.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::claims::{
    Comparison, Concern, Finding, Part, PartState, Statistic, Test, Verdict,
};
use harness_core::manifest::Manifest;
use harness_core::statistics::sorted;
use harness_core::{Size, Value};
use harness_formats::summaries::Summary;
use harness_formats::trials::TRIALS;
use harness_report::number::significant;
use harness_report::{CostLine, Report, list};
use kit_race::MAX_SCORE;
use kit_race::names::{self, LINEAR, LOSS, SCORE, Scalar, step_size_rank};

use super::runs::{Case, Runs, ScoredRun, scalars_by_run};
use super::{EXPERIMENT, RUNS, display_name, is_entry_claim, short_name};

/// The scalars of one tuning trial, by name.
type Trial = BTreeMap<String, f64>;

/// An edge of a step size's range, at which most replicates of one case still improve.
#[derive(Clone, Debug)]
struct OpenEdge {
    problem: String,
    parameter: String,
    is_upper: bool,
    /// The most extreme value that tuning chose.
    value: f64,
    /// How much higher the case's score could be beyond the edge.
    gain: f64,
}

/// The open edges of a race.
#[derive(Clone, Debug, Default)]
pub(super) struct OpenEdges {
    /// By method. Each case has at most one, that with the largest gain.
    edges: BTreeMap<String, Vec<OpenEdge>>,
    /// The problem of each case.
    problems: Vec<String>,
}

impl OpenEdges {
    /// Finds the open edges. A smoke test is too short to show the best value, and has none.
    pub(super) fn new(size: Size, report: &Report, runs: &Runs) -> Self {
        let Some(table) = report.tables.get(TRIALS).filter(|_| size != Size::Smoke) else {
            return Self::default();
        };
        let mut trials: BTreeMap<(String, Case, u32), Vec<Trial>> = BTreeMap::new();
        for (method, trial) in scalars_by_run(table, "method") {
            let run = (method, trial.case, trial.replicate);
            trials.entry(run).or_default().push(trial.scalars);
        }

        let edges_of = |method: &String, runs: &[ScoredRun]| {
            let trials_of = |run: &ScoredRun| {
                let key = (method.clone(), run.case.clone(), run.replicate);
                trials.get(&key).map_or(&[][..], Vec::as_slice)
            };
            let cases = runs.chunk_by(|a, b| a.case == b.case);
            let edges = cases.filter_map(|runs| {
                let tuned: Vec<_> = runs.iter().map(|run| (run, trials_of(run))).collect();
                open_edge(&tuned)
            });
            edges.collect::<Vec<_>>()
        };
        let methods = runs.0.iter();
        let edges = methods.map(|(method, runs)| (method.clone(), edges_of(method, runs)));
        Self {
            edges: edges.collect(),
            problems: runs.cases().iter().map(|it| it.problem.clone()).collect(),
        }
    }

    fn of(&self, method: &str) -> &[OpenEdge] {
        self.edges.get(method).map_or(&[], Vec::as_slice)
    }

    /// Returns how much higher a method's mean score could be with wider ranges, on one problem or on all.
    pub(super) fn gain(&self, method: &str, problem: Option<&str>) -> f64 {
        let is_read = |other: &String| problem.is_none_or(|problem| other == problem);
        let cases = self.problems.iter().filter(|it| is_read(it)).count();
        let edges = self.of(method).iter().filter(|it| is_read(&it.problem));
        edges.map(|edge| edge.gain / cases as f64).sum()
    }

    /// Says where a method still improves.
    pub(super) fn fact(&self, manifest: &Manifest, method: &str) -> String {
        let name = display_name(manifest, method);
        list(self.sides(method).iter().map(|edges| {
            let problems = edges.iter().map(|it| short_name(manifest, &it.problem));
            format!(
                "{name}'s `{}` still improves at the {} edge of its range on {}",
                edges[0].parameter,
                if edges[0].is_upper { "upper" } else { "lower" },
                list(problems.collect::<BTreeSet<_>>())
            )
        }))
    }

    /// Says how to widen an entry's ranges; empty for a baseline, whose ranges are fixed.
    pub(super) fn remedy(&self, method: &str) -> String {
        if !names::is_entry(method) {
            return String::new();
        }
        let ends = self.sides(method).into_iter().map(|edges| {
            let values = edges.iter().map(|edge| edge.value);
            let (direction, end) = if edges[0].is_upper {
                ("up", 100.0 * values.fold(0.0, f64::max))
            } else {
                ("down", values.fold(f64::INFINITY, f64::min) / 100.0)
            };
            let name = &edges[0].parameter;
            format!("`{name}` {direction} to {}", significant(end, 1))
        });
        format!(" In `TUNE`, extend the range of {}.", list(ends))
    }

    /// Groups a method's edges by parameter and direction.
    fn sides(&self, method: &str) -> Vec<Vec<&OpenEdge>> {
        let mut sides: BTreeMap<(&str, bool), Vec<&OpenEdge>> = BTreeMap::new();
        for edge in self.of(method) {
            let side = (edge.parameter.as_str(), edge.is_upper);
            sides.entry(side).or_default().push(edge);
        }
        sides.into_values().collect()
    }

    /// Returns the side of a difference of scores whose wider range could change a decided part.
    fn deciding<'a>(&self, [first, second]: [&'a str; 2], part: &Part) -> Option<&'a str> {
        let problem = part.group.get("problem").and_then(Value::as_text);
        let could_cross = |method: &&str| {
            let sign = if *method == first { 1.0 } else { -1.0 };
            let gain = self.gain(method, problem);
            let limits = [part.criterion.low, part.criterion.high].into_iter();
            let mut distances = limits.filter(|limit| limit.is_finite());
            distances.any(|limit| (0.0..gain).contains(&(sign * (limit - part.estimate))))
        };
        let sides = [first, second].into_iter().find(could_cross);
        sides.filter(|_| part.state != PartState::Undecided)
    }
}

/// Leaves the comparisons of scores undecided that a wider range of a step size could reverse.
pub(super) fn withhold(manifest: &Manifest, size: Size, report: &Report, findings: &mut [Finding]) {
    let Some(table) = report.tables.get(RUNS) else {
        return;
    };
    let edges = OpenEdges::new(size, report, &Runs::new(table, "method"));

    for (claim, finding) in manifest.claims.iter().zip(findings) {
        let open = finding
            .parts
            .iter()
            .enumerate()
            .filter_map(|(index, part)| {
                let methods = compared_methods(claim.test(&part.test)?)?;
                Some((index, edges.deciding(methods, part)?))
            });
        let (parts, methods): (Vec<usize>, BTreeSet<&str>) = open.unzip();
        if parts.is_empty() || finding.verdict == Verdict::Untested {
            continue;
        }

        let fact = list(methods.iter().map(|method| edges.fact(manifest, method)));
        finding.raise(claim, Concern::GridEdge, &parts, fact.clone(), "");
        // An entry's claim is in no manifest, so it cannot accept the concern.
        if is_entry_claim(&claim.id) && finding.raised == Some(Concern::GridEdge) {
            finding.cause = format!("{fact}, and that could decide the claim");
        }
    }
}

/// Returns the two methods of a test of the difference between their scores on the leaderboard.
fn compared_methods(test: &Test) -> Option<[&str; 2]> {
    let Statistic::Compare {
        reading,
        numerator,
        denominators,
        comparison: Comparison::Difference,
        ..
    } = &test.statistic
    else {
        return None;
    };
    let [denominator] = &denominators[..] else {
        return None;
    };
    let [first, second] =
        [numerator, denominator].map(|side| side.get("method").and_then(Value::as_text));
    (test.experiment == EXPERIMENT && reading.metric == SCORE).then_some([first?, second?])
}

/// Returns the most promising open edge of one case, given each replicate's run and trials.
fn open_edge(runs: &[(&ScoredRun, &[Trial])]) -> Option<OpenEdge> {
    let (first, _) = runs.first()?;
    let parameters = first
        .scalars
        .keys()
        .filter_map(|scalar| match Scalar::parse(scalar)? {
            Scalar::Tuned(name) | Scalar::Chosen(name, _) => Some(name),
            _ => None,
        });

    let sides = parameters.flat_map(|name| [(name, false), (name, true)]);
    let edges = sides.filter_map(|(name, is_upper)| {
        let gains = runs
            .iter()
            .map(|(run, trials)| gain(run, trials, name, is_upper));
        // The lower median is positive only if most replicates improve, which luck seldom causes.
        let gain = sorted(&gains.collect::<Vec<_>>())[(runs.len() - 1) / 2];
        let values = runs.iter().filter_map(|(run, _)| value(&run.scalars, name));
        let value = values.reduce(if is_upper { f64::max } else { f64::min })?;
        (gain > 0.0).then(|| OpenEdge {
            problem: first.case.problem.clone(),
            parameter: name.to_owned(),
            is_upper,
            value,
            gain,
        })
    });
    edges.max_by(|a, b| a.gain.total_cmp(&b.gain))
}

/// Returns a parameter's number in a run or a trial, whether it comes from a range or from a list.
fn value(scalars: &BTreeMap<String, f64>, parameter: &str) -> Option<f64> {
    scalars
        .iter()
        .find_map(|(scalar, value)| match Scalar::parse(scalar)? {
            Scalar::Tuned(name) if name == parameter => Some(*value),
            Scalar::Chosen(name, choice) if name == parameter => choice.parse().ok(),
            _ => None,
        })
}

/// Returns how much higher a run's score could be beyond one edge; 0 unless tuning chose a step size at that edge.
fn gain(run: &ScoredRun, trials: &[Trial], parameter: &str, is_upper: bool) -> f64 {
    let sign = if is_upper { 1.0 } else { -1.0 };
    let recorded = run.get(&Scalar::Edge(parameter).to_string());
    if recorded.is_some_and(|edge| sign * edge <= 0.0) {
        return 0.0;
    }

    let points = trials
        .iter()
        .filter_map(|it| value(it, parameter).zip(it.get(LOSS).copied()));
    let mut points: Vec<(f64, f64)> = points.filter(|(value, _)| *value > 0.0).collect();
    points.sort_by(|a, b| a.0.total_cmp(&b.0).then(a.1.total_cmp(&b.1)));
    // Each value keeps its best trial.
    points.dedup_by(|a, b| a.0.total_cmp(&b.0).is_eq());
    let (values, losses): (Vec<f64>, Vec<f64>) = points.into_iter().unzip();
    let chosen = value(&run.scalars, parameter).unwrap_or(f64::NAN);
    let is_at_edge = recorded.is_some() || values.iter().all(|it| sign * (chosen - it) >= 0.0);
    if !is_at_edge || !is_step_size(parameter, &values) {
        return 0.0;
    }

    let positions: Vec<f64> = values.iter().map(|value| libm::log(*value)).collect();
    if run.has(LINEAR) {
        // Such a score may be a metric, which the trend of the loss does not bound.
        let is_falling = fall_beyond_edge(&positions, &losses, is_upper) > 0.0;
        return if is_falling { f64::INFINITY } else { 0.0 };
    }
    let costs = losses
        .iter()
        .map(|it| libm::log10(it.max(f64::MIN_POSITIVE)));
    let costs: Vec<f64> = costs.collect();
    let fall = if is_upper && falls_fastest_at_end(&positions, &costs) {
        f64::INFINITY
    } else {
        fall_beyond_edge(&positions, &costs, is_upper)
    };
    fall.min(MAX_SCORE - run.score())
}

/// Returns how far a cost could fall beyond one edge of a grid; 0 unless the edge is the best value. The `positions` are
/// the ascending logarithms of the grid's values, and each has one cost.
fn fall_beyond_edge(positions: &[f64], costs: &[f64], upwards: bool) -> f64 {
    let costs = costs.iter().map(|cost| Some(Summary::of_one(*cost)));
    let line = CostLine {
        positions,
        costs: costs.collect(),
    };
    let edge = if upwards {
        positions.len().saturating_sub(1)
    } else {
        0
    };
    if positions.len() > 1 && line.falls_to_edge(edge, upwards) {
        line.gain(edge, upwards)
    } else {
        0.0
    }
}

/// Returns whether a parameter is a step size: it has such a name, or its ascending values form a logarithmic scale.
/// Those of a momentum do not.
fn is_step_size(name: &str, values: &[f64]) -> bool {
    let [lowest, .., highest] = values else {
        return false;
    };
    let gaps: Vec<f64> = values.windows(2).map(|pair| pair[1] - pair[0]).collect();
    let gaps = sorted(&gaps);
    let is_logarithmic = *highest >= 10.0 * lowest && gaps[gaps.len() - 1] >= 3.0 * gaps[0];
    is_logarithmic || step_size_rank(name).is_some_and(|rank| rank < 2)
}

/// Returns whether the cost falls at least as fast at the largest step size as anywhere before. The whole range is
/// then too low, by a factor that the trials cannot show.
fn falls_fastest_at_end(positions: &[f64], costs: &[f64]) -> bool {
    let pairs = positions.windows(2).zip(costs.windows(2));
    let slopes: Vec<f64> = pairs.map(|(x, y)| (y[0] - y[1]) / (x[1] - x[0])).collect();
    match &slopes[..] {
        [earlier @ .., last] if !earlier.is_empty() => {
            *last >= 0.0 && earlier.iter().all(|slope| slope <= last)
        }
        _ => false,
    }
}
