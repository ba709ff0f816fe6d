//! Judges a comparison across tasks on one scale.

use harness_core::claims::audit::{Comparison, IDENTICAL_CAUSE, Question, REMEDY};
use harness_core::claims::{Part, PartState, audit};
use harness_core::manifest::Estimand;
use harness_core::statistics::best::MIN_RUNS;
use harness_core::statistics::{Interval, sorted};

use super::limits::{Estimate, Unit};
use super::scores::Score;
use crate::model::StudyManifest as _;

/// The number of tasks from which Wilcoxon's test can reach the 5 % level.
const MIN_TASKS: usize = 6;

/// A side, and the number of tasks that it lacks and that count as its worst.
#[derive(Clone, Copy, Default)]
pub(super) struct Lacking {
    pub(super) side: usize,
    pub(super) count: usize,
}

/// Estimates each side's lead over the other.
fn estimates(
    question: &Question<'_>,
    pairs: &[[&Score; 2]],
    unit: Unit,
    lacking: Lacking,
) -> [Estimate; 2] {
    let swapped: Vec<[&Score; 2]> = pairs.iter().map(|[a, b]| [*b, *a]).collect();
    let sides = [pairs, &swapped[..]];

    let criterion = question.empty.criterion;
    let direction = if lacking.side == 0 {
        question.sign
    } else {
        -question.sign
    };
    let limit = [criterion.low, criterion.high]
        .into_iter()
        .filter(|limit| limit.is_finite())
        .map(|limit| direction * limit)
        .fold(f64::INFINITY, f64::min);
    let lead = unit.pessimistic_lead(sides[lacking.side], limit);

    [0, 1].map(|side| {
        let invented = vec![if side == lacking.side { lead } else { -lead }; lacking.count];
        if pairs.len() >= MIN_TASKS {
            Estimate::over_tasks(sides[side], &invented, unit, drops_ties(question))
        } else {
            Estimate::over_seeds(sides[side], &invented, unit)
        }
    })
}

/// Like Wilcoxon's test, a claim without a margin ignores ties.
fn drops_ties(question: &Question<'_>) -> bool {
    let criterion = question.empty.criterion;
    criterion.open && [criterion.low, criterion.high].contains(&0.0)
}

/// Returns the result, and a sentence on its p-value for the caller to append to a description.
pub(super) fn judge(
    question: &Question<'_>,
    pairs: &[[&Score; 2]],
    unit: Unit,
    lacking: Lacking,
) -> (Comparison, Option<String>) {
    let Question {
        empty,
        levels,
        sign,
        ..
    } = question;
    let criterion = empty.criterion;
    let n = pairs.len();

    // Swapping the sides gives the upper limit.
    let [first, second] = estimates(question, pairs, unit, lacking);
    let (plus, minus) = if *sign > 0.0 {
        (first, second)
    } else {
        (second, first)
    };
    let interval = |level| Interval {
        low: plus.lower_limit(level),
        // Negation would give −0.
        high: 0.0 - minus.lower_limit(level),
        coverage: level,
    };
    let inner = interval(levels.meet);

    let leads = sorted(&unit.leads(pairs, &[]));
    let wins = leads.iter().filter(|lead| **lead > 0.0).count();
    let losses = leads.iter().filter(|lead| **lead < 0.0).count();
    let ends = sorted(&[sign * leads[0], sign * leads[n - 1]]);
    let untied = (drops_ties(question) && n >= MIN_TASKS).then_some(wins + losses);
    let cause = obstacle(pairs, untied);

    let mut part = Part {
        estimand: if n < MIN_TASKS {
            Estimand::Mean
        } else {
            Estimand::Median
        },
        n,
        estimate: plus.centre.max(inner.low).min(inner.high),
        low: inner.low,
        high: inner.high,
        coverage: inner.coverage,
        smallest: ends[0],
        largest: ends[1],
        margin: 0.0,
        state: PartState::Undecided,
        ..empty.clone()
    };
    let mut notes = Vec::new();
    if cause.is_none() {
        part.n = untied.unwrap_or(n);
        part.margin = audit::margin(&criterion, &inner);
        part.state = audit::state(&criterion, &inner, &interval(levels.miss));
        notes.extend(caveat(question, n, n - part.n));
    }

    let result = Comparison {
        notes,
        description: describe(question, pairs, wins, losses),
        ..Comparison::new(part, cause)
    };
    (result, describe_p_value(&plus, &minus, unit))
}

/// Says what the interval from `n` tasks covers.
fn describe_coverage(question: &Question<'_>, n: usize) -> String {
    if n >= MIN_TASKS {
        return "Wilcoxon's interval covers new tasks".to_owned();
    }
    let study = question.design.manifest.study();
    let has_folds = study.is_some_and(|study| study.fold_axis().is_some());
    let covered = if has_folds { "data" } else { "seeds" };
    format!("the interval covers new {covered} on these {n} tasks, not new tasks")
}

/// Returns a note if many of the `n` tasks are left out as ties, or if there are too few to generalise from.
fn caveat(question: &Question<'_>, n: usize, ties: usize) -> Option<String> {
    // A few ties are usual, and hardly change the estimate.
    if 10 * ties > n {
        return Some(format!(
            "the sides tie on {ties} of {n} tasks, which the estimate leaves out"
        ));
    }
    (n < MIN_TASKS).then(|| describe_coverage(question, n))
}

fn describe(question: &Question<'_>, pairs: &[[&Score; 2]], wins: usize, losses: usize) -> String {
    let n = pairs.len();
    let coverage = describe_coverage(question, n);
    let is_tuned = pairs.iter().flatten().any(|score| score.held_out.is_some());
    let widened = if is_tuned {
        " The counts use each side's best settings, and the interval is widened for that choice."
    } else {
        ""
    };
    let side = question.sides[0].clone().unwrap_or_default();
    format!("{side} is better on {wins} and worse on {losses} of {n} tasks; {coverage}.{widened}")
}

/// Explains why no interval can decide the claim. `untied` counts the tasks that remain if ties are dropped.
fn obstacle(pairs: &[[&Score; 2]], untied: Option<usize>) -> Option<String> {
    let n = pairs.len();
    let scores = pairs.as_flattened();
    if n >= MIN_TASKS {
        let untied = untied.filter(|untied| *untied < MIN_TASKS)?;
        Some(format!(
            "the sides differ on {untied} of {n} tasks, and at least {MIN_TASKS} are needed"
        ))
    } else if scores.iter().any(|score| score.best.has_fewer(MIN_RUNS)) {
        Some(format!(
            "the sides share {n} tasks{REMEDY}add tasks up to {MIN_TASKS}, or run {MIN_RUNS} seeds on each"
        ))
    } else {
        scores
            .iter()
            .all(|score| score.best.is_constant())
            .then(|| format!("all runs of a task give identical results; {IDENTICAL_CAUSE}"))
    }
}

/// Returns the sentence on the two-sided p-value, with a leading space; `None` if there is no such value.
fn describe_p_value(plus: &Estimate, minus: &Estimate, unit: Unit) -> Option<String> {
    let p = 2.0 * plus.p_value()?.min(minus.p_value()?);
    let text = match p {
        ..1e-4 => "p < 0.0001".to_owned(),
        ..0.1 => format!("p = {p:.4}"),
        _ => format!("p = {:.2}", p.min(1.0)),
    };
    let scale = match unit {
        Unit::Relative => "Relative",
        Unit::Fixed(_) => "Absolute",
    };
    Some(format!(" {scale} differences give {text}."))
}
