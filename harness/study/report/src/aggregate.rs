//! Reduces the runs of a study with tasks to the table of methods by tasks, interquartile means and performance
//! profiles.

use std::collections::BTreeMap;

use harness_core::manifest::Manifest;
use harness_core::statistics::mean;
use harness_core::{Axes, Run, Value};
use harness_formats::axes_text::encode;
use harness_formats::summaries::{FigureKind, FigureRow, Summary};
use harness_report::Report;
use harness_study_core::{Study, Tuning};

use super::bootstrap::{Resampled, aggregates};
use super::grid::{Grid, TASK_MEANS};
use super::mean::{Mean, row};
use super::stored::{MAX_CURVES, MAX_PANELS, Settings, table_of};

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
    let axis = &study.task_axis()?.name;
    let tuning = Tuning::new(manifest)?;

    // A method is a setting without its task and its tuned axes.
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

    let mut chosen = Chosen::new();
    let mut rows = Vec::new();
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

const fn sign(higher_is_better: bool) -> f64 {
    if higher_is_better { 1.0 } else { -1.0 }
}

/// Returns a method's independent scores on each shared task, negated where lower is better.
fn scores_by_task(study: &Study, grid: &Grid, chosen: &Chosen<'_>, method: &Axes) -> Vec<Vec<f64>> {
    let mut tasks = Vec::new();
    for task in &grid.shared {
        let sign = sign(grid.is_higher_better(task));
        let (_, runs) = &chosen[&(method.clone(), task.clone())];
        let scores: Vec<f64> = runs
            .iter()
            .filter_map(|run| Some(sign * study.score(run, &grid.tuning.metric)?))
            .collect();
        // Folds are no independent runs, so only their mean counts.
        tasks.push(if study.folds.is_some() {
            vec![mean(&scores)]
        } else {
            scores
        });
    }
    tasks
}

/// Adds the table of aggregates and the figure of profiles.
fn bootstrap(study: &Study, grid: &Grid, chosen: &Chosen<'_>, report: &mut Report) {
    let metric = &grid.tuning.metric;
    // The scores by method, task and run.
    let mut scores: Vec<_> = grid
        .ranked()
        .map(|(method, _)| scores_by_task(study, grid, chosen, &method.axes))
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
    let sign = sign(!study.is_normalised || metric.higher_is_better);

    let mut rows = Vec::new();
    let mut profiles = Vec::new();
    for (index, ((method, rank), scores)) in
        grid.ranked().zip(&scores).take(MAX_METHODS).enumerate()
    {
        let thresholds = if index < MAX_CURVES {
            &thresholds[..]
        } else {
            &[]
        };
        let estimates = aggregates(scores, thresholds, resampled);
        let n = scores.iter().map(Vec::len).sum();

        // A negative sign swaps the ends of the interval.
        let [iqm, a, b] = estimates[0].map(|value| sign * value);
        let iqm = Mean {
            n,
            values: [iqm, a.min(b), a.max(b)],
            unreached: 0,
        };
        rows.push(row(
            &method.axes,
            "mean-rank".to_owned(),
            scores.len(),
            rank,
        ));
        rows.extend(iqm.rows(&method.axes, iqm_name(resampled)));

        for (threshold, &[median, low, high]) in thresholds.iter().zip(&estimates[1..]) {
            profiles.push(FigureRow {
                panel: String::new(),
                series: encode(&method.axes),
                kind: FigureKind::Measured,
                metric: metric.name.clone(),
                x: sign * threshold,
                x_band: None,
                y: Summary {
                    n,
                    median,
                    low,
                    high,
                },
            });
        }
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
