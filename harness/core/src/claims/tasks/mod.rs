//! Compares two sides across tasks, from one difference for each task that both have.

mod limits;
mod scores;

use self::limits::Estimate;
use self::scores::Score;
use super::audit::{Comparison, Question, REMEDY, Setting};
use super::finding::{IDENTICAL_CAUSE, Part, PartState};
use super::part;
use crate::model::{Estimand, Field, Manifest, Model, Scale};
use crate::statistics::best::MIN_RUNS;
use crate::statistics::{Interval, sorted};

/// The number of tasks from which Wilcoxon's test can reach the 5 % level.
const MIN_TASKS: usize = 6;

/// How a study's report compares methods across tasks: as its first claim across tasks does, or else untuned on its first
/// metric.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Tuning {
    /// The metric that is compared.
    pub metric: Field,
    /// The axes on which each method gets its best value for each task.
    pub axes: Vec<String>,
    /// The metric that chooses these values.
    pub on: Field,
}

impl Tuning {
    /// Returns `None` for a paper that is no study.
    pub fn new(manifest: &Manifest) -> Option<Self> {
        let model = Model::new(manifest);
        let study = model.study()?;
        let claim = model
            .typed_claims()
            .find(|claim| claim.rules.scale.is_some());
        let name = claim.and_then(|claim| claim.claim.tests.first()?.statistic.metric());
        let metric = study
            .metrics
            .iter()
            .find(|metric| name.is_none_or(|name| metric.name == name))?;
        let rules = claim.map(|claim| claim.rules.clone()).unwrap_or_default();
        let on = rules
            .scoring
            .tuning_metric(&metric.name)
            .unwrap_or(metric)
            .clone();
        Some(Self {
            metric: metric.clone(),
            axes: rules.tuned,
            on,
        })
    }
}

/// Judges one part; `None` unless its test is across tasks.
pub(super) fn compare(question: &Question<'_>, settings: &[Setting<'_>]) -> Option<Comparison> {
    let (axis, scale) = (question.study?.task_axis()?, question.rules.scale?);
    let tasks = scores::by_task(question, settings, &axis.name);
    let pairs = tasks
        .iter()
        .filter_map(|[a, b]| Some([a.as_ref()?, b.as_ref()?]));
    let pairs: Vec<[&Score; 2]> = pairs.collect();
    let result = if pairs.is_empty() {
        let cause = format!("the sides have no results for the same {}", axis.column);
        Comparison::new(question.empty.clone(), Some(cause))
    } else {
        judge(question, &pairs, scale)
    };
    let chosen = tasks
        .iter()
        .map(|sides| sides.each_ref().map(|side| Some(side.as_ref()?.index)));
    Some(Comparison {
        chosen: chosen.collect(),
        ..result
    })
}

fn judge(question: &Question<'_>, pairs: &[[&Score; 2]], scale: Scale) -> Comparison {
    let Question {
        empty,
        levels,
        sign,
        ..
    } = question;
    let (criterion, n) = (empty.criterion, pairs.len());
    // Swapping the sides gives the upper limit.
    let swapped: Vec<[&Score; 2]> = pairs.iter().map(|[a, b]| [*b, *a]).collect();
    let (plus, minus) = if *sign > 0.0 {
        (pairs, &swapped[..])
    } else {
        (&swapped[..], pairs)
    };
    // Like Wilcoxon's test, a claim without a margin ignores ties.
    let drops_ties = criterion.open && [criterion.low, criterion.high].contains(&0.0);
    let [plus, minus] = [plus, minus].map(|pairs| match n {
        MIN_TASKS.. => Estimate::over_tasks(pairs, scale, drops_ties),
        _ => Estimate::over_seeds(pairs, scale),
    });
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
            .map(|[a, b]| scale.lead(a.best.mean, b.best.mean))
            .collect::<Vec<_>>(),
    );
    let [wins, losses] =
        [1.0, -1.0].map(|side| leads.iter().filter(|lead| side * **lead > 0.0).count());
    let ends = sorted(&[sign * leads[0], sign * leads[n - 1]]);
    let untied = (drops_ties && n >= MIN_TASKS).then_some(wins + losses);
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
    let method = match plus.p_value().zip(minus.p_value()) {
        Some((a, b)) => format!(
            "Wilcoxon's test gives {}, and the interval covers new tasks",
            p_text(2.0 * a.min(b))
        ),
        None => covered.clone(),
    };
    let is_tuned = pairs.iter().flatten().any(|score| score.held_out.is_some());
    let widened = if is_tuned {
        " It is widened for the choice of settings."
    } else {
        ""
    };
    let side = question.sides[0].clone().unwrap_or_default();
    let note = match n - part.n {
        // A few ties are usual, and hardly change the estimate.
        ties if 10 * ties > n => Some(format!(
            "the sides tie on {ties} of {n} tasks, which the estimate leaves out"
        )),
        _ => (n < MIN_TASKS && cause.is_none()).then_some(covered),
    };
    Comparison {
        notes: Vec::from_iter(note),
        description: format!(
            "{side} is better on {wins} and worse on {losses} of {n} tasks; {method}.{widened}"
        ),
        ..Comparison::new(part, cause)
    }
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
