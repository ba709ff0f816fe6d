//! The frames of a race: its standings, its comparisons, its curves and its tuning trials.

use std::collections::BTreeMap;

use harness_core::{Axes, Run, RunTable, Value};
use harness_formats::frame::{FrameBuilder, INTERVAL};
use harness_formats::summaries::{Band, FigureRow};
use harness_formats::trials::TRIAL;
use harness_race_core::RaceManifest as _;
use harness_report::Results;
use harness_report::frames::{FigurePoint, Frames, figures_frame, row_axes};
use kit_race::names::{LOSS, METRIC, STOPPED_AT, Scalar};
use polars::prelude::DataFrame;

use super::cells::{finished, key, key_axes};
use super::figures::CURVES;
use super::tuning::trial_scalars;
use super::{EXPERIMENT, Leaderboard, Speedup, short_name};

/// Adds the frames of a race, and its curves to the frame `figures`.
pub(crate) fn add(results: &Results<'_>, runs: &RunTable, frames: &mut Frames) {
    frames.insert("figures", figures_frame(results, curve_points(results)));
    // A race tunes inside its cells, so its experiments cannot declare `tune`.
    frames.extend(Some("tuning").zip(trials(results, runs)));

    if let Some(board) = Leaderboard::new(results) {
        frames.insert("leaderboard", leaderboard(&board));
        frames.insert("problems", problems(&board));
        frames.insert("comparisons", comparisons(&board));
    }
}

fn leaderboard(board: &Leaderboard<'_>) -> DataFrame {
    let columns = FrameBuilder::new(&board.standings)
        .text("method", |row| row.method.as_str())
        .text("id", |row| row.id.as_str())
        .flag("entry", |row| row.is_entry)
        .float("score", |row| row.score)
        .ends(INTERVAL, |row| Some([row.low, row.high]))
        .float("loss", |row| row.loss)
        .float("metric", |row| row.metric);
    with_speedup(columns, |row| row.speedup.as_ref())
        .count("replicates", |_| board.replicates)
        .finish()
}

fn problems(board: &Leaderboard<'_>) -> DataFrame {
    let mut rows = Vec::new();
    for standing in &board.standings {
        rows.extend(standing.problems.iter().map(|row| (standing, row)));
    }
    let columns = FrameBuilder::new(&rows)
        .text("method", |(standing, _)| standing.method.as_str())
        .text("problem", |(_, row)| row.problem.as_str())
        .float("score", |(_, row)| row.score)
        .float("loss", |(_, row)| row.loss);
    with_speedup(columns, |(_, row)| row.speedup.as_ref()).finish()
}

/// Adds the columns of a speed-up. A number beyond the reference's budgets is null, and an estimate then has a bound.
fn with_speedup<'a, Row>(
    columns: FrameBuilder<'a, Row>,
    speedup: impl Fn(&'a Row) -> Option<&'a Speedup>,
) -> FrameBuilder<'a, Row> {
    columns
        .float("speedup", |row| speedup(row)?.estimate)
        .float("speedup_ci_low", |row| speedup(row)?.low)
        .float("speedup_ci_high", |row| speedup(row)?.high)
        .float("speedup_above", |row| speedup(row)?.above)
        .float("speedup_below", |row| speedup(row)?.below)
}

/// Returns the paired comparisons: a ratio of errors, or a lead if the scores are not logarithms.
fn comparisons(board: &Leaderboard<'_>) -> DataFrame {
    let rows: Vec<_> = board
        .comparisons
        .iter()
        .chain(&board.entry_comparisons)
        .collect();
    FrameBuilder::new(&rows)
        .text("method", |row| row.entry.as_str())
        .text("against", |row| row.baseline.as_str())
        .text("verdict", |row| row.verdict)
        .float("ratio", |row| row.lead.is_none().then_some(row.ratio))
        .float("lead", |row| row.lead.map(|lead| lead.mean))
        .ends(INTERVAL, |row| match row.lead {
            Some(lead) => Some([lead.low, lead.high]),
            None => Some([row.low, row.high]),
        })
        .finish()
}

/// Replaces the ids of entries, which hold a digest of their sources, by the names of the leaderboard.
fn with_short_names(results: &Results<'_>, mut axes: Axes) -> Axes {
    for axis in ["method", "problem"] {
        if let Some(id) = axes.get(axis).and_then(Value::as_text) {
            let name = short_name(results.manifest, id).to_owned();
            axes.set(axis, name);
        }
    }
    axes
}

/// Returns the points of a race's curves; none for a paper.
fn curve_points<'a>(results: &'a Results<'_>) -> Vec<FigurePoint<'a>> {
    let mut points = Vec::new();
    let spec = results.manifest.experiment(EXPERIMENT);
    let Some(spec) = spec.filter(|_| results.manifest.has_leaderboard()) else {
        return points;
    };

    let band = Band::for_replicates(*spec.replicates.at(results.size));
    for (stem, rows) in &results.report.figures {
        let Some(budget) = stem.strip_prefix(CURVES) else {
            continue;
        };
        for curve in rows.chunk_by(FigureRow::is_same_curve) {
            let axes = row_axes(&curve[0], Some("problem")).with("budget", Value::parse(budget));
            let axes = with_short_names(results, axes);
            points.extend(curve.iter().map(|row| FigurePoint {
                experiment: EXPERIMENT,
                figure: "curves",
                axes: axes.clone(),
                band,
                row,
            }));
        }
    }
    points
}

/// One tuning trial.
struct Trial {
    /// The axes of its run, its number and its settings.
    axes: Axes,
    /// Its results and its settings, by the names of their scalars.
    scalars: BTreeMap<String, f64>,
    is_winner: bool,
}

/// Returns one row per tuning trial, in full precision; `None` for a paper.
fn trials(results: &Results<'_>, table: &RunTable) -> Option<DataFrame> {
    results.manifest.race()?;
    let runs = finished(results.manifest, EXPERIMENT, results.size, table);
    let axes = key_axes(&runs, "method");
    let rows: Vec<Trial> = runs
        .iter()
        .flat_map(|run| trials_of(run, &with_short_names(results, key(run, &axes))))
        .collect();

    let frame = FrameBuilder::new(&rows)
        .axes(|trial| &trial.axes)
        .flag("winner", |trial| trial.is_winner)
        .float("loss", |trial| trial.scalars.get(LOSS).copied())
        .float("metric", |trial| trial.scalars.get(METRIC).copied())
        .float("stopped_at", |trial| trial.scalars.get(STOPPED_AT).copied());
    Some(frame.finish())
}

/// Converts the label of a choice, which Python or Rust has printed.
fn choice_value(label: &str) -> Value {
    match label {
        "True" => true.into(),
        "False" => false.into(),
        _ => Value::parse(label),
    }
}

/// Returns the trials of a run. The winner is the first that has the settings which the run then used.
fn trials_of(run: &Run, key: &Axes) -> Vec<Trial> {
    let mut by_number: BTreeMap<i64, BTreeMap<String, f64>> = BTreeMap::new();
    for ((name, number), value) in trial_scalars(run) {
        by_number.entry(number).or_default().insert(name, value);
    }

    let mut trials = Vec::new();
    let mut has_winner = false;
    for (number, scalars) in by_number {
        let identity = key.clone().with(TRIAL, number);
        let mut axes = identity.clone();
        let mut is_winner = !has_winner;
        for (scalar, value) in &scalars {
            let (name, setting) = match Scalar::parse(scalar) {
                Some(Scalar::Tuned(name)) => (name, Value::Float(*value)),
                Some(Scalar::Chosen(name, choice)) => (name, choice_value(choice)),
                _ => continue,
            };
            let used = run.records.scalars.get(scalar);
            is_winner &= used.is_some_and(|used| used.total_cmp(value).is_eq());

            let is_taken = identity.get(name).is_some();
            let prefix = if is_taken { "tuned." } else { "" };
            axes.set(format!("{prefix}{name}"), setting);
        }

        has_winner |= is_winner;
        trials.push(Trial {
            axes,
            scalars,
            is_winner,
        });
    }
    trials
}
