//! Judges a comparison across tasks on one scale.

use super::limits::{Estimate, Unit};
use super::scores::Score;
use crate::claims::finding::{IDENTICAL_CAUSE, Part, PartState};
use crate::claims::part;
use crate::claims::study::audit::{Comparison, Question, REMEDY};
use crate::model::Estimand;
use crate::statistics::best::MIN_RUNS;
use crate::statistics::{Interval, sorted};

/// The number of tasks from which Wilcoxon's test can reach the 5 % level.
const MIN_TASKS: usize = 6;

/// A side, and the number of tasks that it lacks and that count as its worst.
pub(super) type Lacking = (usize, usize);

/// Estimates each side's lead over the other.
fn estimates(
    question: &Question<'_>,
    pairs: &[[&Score; 2]],
    unit: Unit,
    (side, count): Lacking,
) -> [Estimate; 2] {
    let swapped: Vec<[&Score; 2]> = pairs.iter().map(|[a, b]| [*b, *a]).collect();
    let (sides, criterion) = ([pairs, &swapped[..]], question.empty.criterion);
    let direction = if side == 0 {
        question.sign
    } else {
        -question.sign
    };
    let limits = [criterion.low, criterion.high]
        .into_iter()
        .filter(|limit| limit.is_finite());
    let limit = limits
        .map(|limit| direction * limit)
        .fold(f64::INFINITY, f64::min);
    let lead = unit.pessimistic_lead(sides[side], limit);
    [0, 1].map(|own| {
        let invented = vec![if own == side { lead } else { -lead }; count];
        match pairs.len() {
            MIN_TASKS.. => Estimate::over_tasks(sides[own], &invented, unit, drops_ties(question)),
            _ => Estimate::over_seeds(sides[own], &invented, unit),
        }
    })
}

/// Like Wilcoxon's test, a claim without a margin ignores ties.
fn drops_ties(question: &Question<'_>) -> bool {
    let criterion = question.empty.criterion;
    criterion.open && [criterion.low, criterion.high].contains(&0.0)
}

/// Returns the result, and its p-value as text if it has one. The description lacks that value.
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
    let (criterion, n) = (empty.criterion, pairs.len());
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
    let leads = sorted(
        &pairs
            .iter()
            .map(|[a, b]| unit.lead(a.best.mean, b.best.mean))
            .collect::<Vec<_>>(),
    );
    let [wins, losses] =
        [1.0, -1.0].map(|side| leads.iter().filter(|lead| side * **lead > 0.0).count());
    let ends = sorted(&[sign * leads[0], sign * leads[n - 1]]);
    let untied = (drops_ties(question) && n >= MIN_TASKS).then_some(wins + losses);
    let cause = obstacle(pairs, untied);
    let state = match cause {
        Some(_) => PartState::Undecided,
        None => part::state(&criterion, &inner, &interval(levels.miss)),
    };
    let part = Part {
        estimand: if n < MIN_TASKS {
            Estimand::Mean
        } else {
            Estimand::Median
        },
        n: untied.filter(|_| cause.is_none()).unwrap_or(n),
        estimate: plus.centre.max(inner.low).min(inner.high),
        low: inner.low,
        high: inner.high,
        coverage: inner.coverage,
        smallest: ends[0],
        largest: ends[1],
        margin: if cause.is_some() {
            0.0
        } else {
            part::margin(&criterion, &inner)
        },
        state,
        ..empty.clone()
    };
    let covered = if question.study.is_some_and(|study| study.folds.is_some()) {
        "data"
    } else {
        "seeds"
    };
    let covered = format!("the interval covers new {covered} on these {n} tasks, not new tasks");
    let method = match n {
        MIN_TASKS.. => "Wilcoxon's interval covers new tasks",
        _ => &covered,
    };
    let is_tuned = pairs.iter().flatten().any(|score| score.held_out.is_some());
    let widened = if is_tuned {
        " The counts use each side's best settings, and the interval is widened for that choice."
    } else {
        ""
    };
    let side = question.sides[0].clone().unwrap_or_default();
    let note = match n - part.n {
        // A few ties are usual, and hardly change the estimate.
        ties if 10 * ties > n => Some(format!(
            "the sides tie on {ties} of {n} tasks, which the estimate leaves out"
        )),
        _ => (n < MIN_TASKS && cause.is_none()).then(|| covered.clone()),
    };
    let result = Comparison {
        notes: Vec::from_iter(note),
        description: format!(
            "{side} is better on {wins} and worse on {losses} of {n} tasks; {method}.{widened}"
        ),
        ..Comparison::new(part, cause)
    };
    let p_values = plus.p_value().zip(minus.p_value());
    (result, p_values.map(|(a, b)| p_text(2.0 * a.min(b))))
}

/// Explains why no interval can decide the claim. `untied` counts the tasks that remain if ties are dropped.
fn obstacle(pairs: &[[&Score; 2]], untied: Option<usize>) -> Option<String> {
    let (n, scores) = (pairs.len(), || pairs.iter().flatten());
    if n >= MIN_TASKS {
        let untied = untied.filter(|untied| *untied < MIN_TASKS)?;
        Some(format!(
            "the sides differ on {untied} of {n} tasks, and at least {MIN_TASKS} are needed"
        ))
    } else if scores().any(|score| score.best.has_fewer(MIN_RUNS)) {
        Some(format!(
            "the sides share {n} tasks{REMEDY}add tasks up to {MIN_TASKS}, or run {MIN_RUNS} seeds on each"
        ))
    } else {
        scores()
            .all(|score| score.best.is_constant())
            .then(|| format!("all runs of a task give identical results; {IDENTICAL_CAUSE}"))
    }
}

fn p_text(p: f64) -> String {
    match p {
        ..1e-4 => "p < 0.0001".to_owned(),
        ..0.1 => format!("p = {p:.4}"),
        _ => format!("p = {:.2}", p.min(1.0)),
    }
}
