//! Reduces the runs of a study with tasks to the table of methods by tasks, interquartile means and performance
//! profiles.

use std::collections::BTreeMap;

use harness_core::claims::Tuning;
use harness_core::manifest::{Manifest, Study};
use harness_core::statistics::mean;
use harness_core::{Axes, Run, Value};
use harness_formats::axes_text::encode;
use harness_formats::summaries::{FigureKind, FigureRow, Summary};

use super::bootstrap::{Resampled, aggregates};
use super::collect::{MAX_CURVES, MAX_PANELS, Settings, table_of};
use super::grid::{Grid, TASK_MEANS};
use super::mean::{Mean, row};
use crate::results::Report;

/// The names of the table of aggregates and of the figure of profiles.
pub(super) const AGGREGATES: &str = "tasks-aggregates";
pub(super) const PROFILES: &str = "tasks-profiles";
/// The number of methods that get an interquartile mean.
pub(super) const MAX_METHODS: usize = 48;
/// The number of intervals into which a profile's thresholds divide the scores.
const STEPS: u32 = 100;

/// The best setting of each method and task, with the runs that a claim holds out.
type Chosen<'a> = BTreeMap<(Axes, Value), (&'a Axes, Vec<&'a Run>)>;

/// Returns the name of the interquartile mean in its table.
pub(super) const fn iqm_name(resampled: Resampled) -> &'static str {
    match resampled {
        Resampled::Seeds => "iqm-over-seeds",
        Resampled::Tasks => "iqm-over-tasks",
    }
}

/// Adds the results across tasks. Returns the settings whose curves are drawn, each with its method; `None` unless there
/// are several tasks.
pub(super) fn collect<'a>(
    manifest: &Manifest,
    study: &Study,
    settings: &'a Settings<'a>,
    report: &mut Report,
) -> Option<Vec<(&'a Axes, Axes)>> {
    let (axis, tuning) = (&study.task_axis()?.name, Tuning::new(manifest)?);
    let others = [tuning.axes.as_slice(), std::slice::from_ref(axis)].concat();
    let mut methods = BTreeMap::<Axes, Vec<(&Axes, Vec<&Run>)>>::new();
    for (point, runs) in settings {
        let mut runs = runs.clone();
        runs.retain(|run| study.score(run, &tuning.metric).is_some());
        if !runs.is_empty() {
            methods
                .entry(point.without(&others))
                .or_default()
                .push((point, runs));
        }
    }
    let (mut chosen, mut rows) = (Chosen::new(), Vec::new());
    for (method, settings) in methods {
        for (best, runs) in tuning.held_out(study, &settings) {
            let point = settings[best].0;
            rows.extend(Mean::of(study, &runs, &tuning.metric)?.rows(point, &tuning.metric.name));
            chosen.insert((method.clone(), point.get(axis)?.clone()), (point, runs));
        }
    }
    rows.sort_by(|a, b| a.axes.cmp(&b.axes));
    report.tables.insert(TASK_MEANS.to_owned(), table_of(rows));

    let grid = Grid::read(manifest, study, report)?;
    if grid.ranks.is_some() {
        bootstrap(study, &grid, &chosen, report);
    }
    let mut drawn = Vec::new();
    for method in grid.methods.iter().take(MAX_CURVES) {
        for task in grid.tasks.iter().take(MAX_PANELS) {
            let setting = chosen.get(&(method.axes.clone(), task.clone()));
            drawn.extend(setting.map(|(point, _)| (*point, method.axes.clone())));
        }
    }
    Some(drawn)
}

/// Adds the table of aggregates and the figure of profiles.
fn bootstrap(study: &Study, grid: &Grid, chosen: &Chosen<'_>, report: &mut Report) {
    let metric = &grid.tuning.metric;
    let sign = if metric.higher_is_better { 1.0 } else { -1.0 };
    let scores = |method: &Axes, task: &Value| {
        let sign = if grid.is_higher_better(task) {
            1.0
        } else {
            -1.0
        };
        let runs = chosen[&(method.clone(), task.clone())].1.iter();
        let scores: Vec<f64> = runs
            .filter_map(|run| Some(sign * study.score(run, metric)?))
            .collect();
        // Folds are no independent runs, so only their mean counts.
        if study.folds.is_some() {
            vec![mean(&scores)]
        } else {
            scores
        }
    };
    let of_method = |method: &Axes| {
        grid.shared
            .iter()
            .map(|task| scores(method, task))
            .collect()
    };
    let mut scores: Vec<Vec<Vec<f64>>> = grid
        .ranked()
        .map(|(method, _)| of_method(&method.axes))
        .collect();
    let (worst, best) = normalise(&mut scores, study.is_normalised);
    let has_seeds = scores.iter().flatten().all(|runs| runs.len() > 1);
    let resampled = if has_seeds {
        Resampled::Seeds
    } else {
        Resampled::Tasks
    };
    let thresholds: Vec<f64> = (0..=STEPS)
        .map(|step| worst + (best - worst) * f64::from(step) / f64::from(STEPS))
        .collect();
    // Scores that were not normalised here keep their own direction.
    let sign = if study.is_normalised { sign } else { 1.0 };

    let (mut rows, mut profiles) = (Vec::new(), Vec::new());
    for (index, ((method, rank), scores)) in
        grid.ranked().zip(&scores).take(MAX_METHODS).enumerate()
    {
        let thresholds = if index < MAX_CURVES {
            &thresholds[..]
        } else {
            &[]
        };
        let (all, n) = (
            aggregates(scores, thresholds, resampled),
            scores.iter().map(Vec::len).sum(),
        );
        let [iqm, a, b] = all[0].map(|value| sign * value);
        rows.push(row(
            &method.axes,
            "mean-rank".to_owned(),
            scores.len(),
            rank,
        ));
        rows.extend(
            Mean {
                n,
                values: [iqm, a.min(b), a.max(b)],
            }
            .rows(&method.axes, iqm_name(resampled)),
        );
        profiles.extend(thresholds.iter().zip(&all[1..]).map(
            |(threshold, &[median, low, high])| FigureRow {
                panel: String::new(),
                series: encode(&method.axes),
                kind: FigureKind::Measured,
                metric: metric.name.clone(),
                x: sign * threshold,
                y: Summary {
                    n,
                    median,
                    low,
                    high,
                },
            },
        ));
    }
    report.tables.insert(AGGREGATES.to_owned(), table_of(rows));
    report.figures.insert(PROFILES.to_owned(), profiles);
}

/// Maps each task's worst and best run to 0 and 1, unless scores are comparable already. A diverged run gets the worst
/// score. Returns the worst and the best score.
fn normalise(methods: &mut [Vec<Vec<f64>>], is_comparable: bool) -> (f64, f64) {
    fn range<'a>(scores: impl Iterator<Item = &'a f64>) -> (f64, f64) {
        let finite = scores
            .filter(|score| score.is_finite())
            .map(|score| (*score, *score));
        finite
            .reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)))
            .unwrap_or_default()
    }
    let (worst, best) = if is_comparable {
        range(methods.iter().flatten().flatten())
    } else {
        (0.0, 1.0)
    };
    for task in 0..methods[0].len() {
        let (low, high) = range(methods.iter().flat_map(|tasks| &tasks[task]));
        for score in methods.iter_mut().flat_map(|tasks| &mut tasks[task]) {
            *score = match *score {
                diverged if !diverged.is_finite() => worst,
                score if is_comparable => score,
                score if score < high => (score - low) / (high - low),
                _ => best,
            };
        }
    }
    (worst, best)
}
