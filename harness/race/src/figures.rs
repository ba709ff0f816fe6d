//! A race's line plots: convergence curves, the accuracy profile and the sensitivity to the learning rate.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::axes::Axes;
use harness_core::manifest::Figure;
use harness_core::statistics::{mean, median};
use harness_core::value::Value;
use harness_formats::axes_text::{decode, decode_value, encode, encode_value};
use harness_formats::summaries::{Band, FigureKind, FigureRow, Summary};
use harness_formats::trials::TRIALS;
use harness_report::figure::{Plot, Styles};
use harness_report::{Chart, Report, Results, file_stem, list};
use kit_race::names::LOSS;
use serde::Serialize;

use super::runs::ScoredRun;
use super::tuning::{Sweep, sweeps};
use super::{EXPERIMENT, Leaderboard, Standing, short_name, unit};

/// The start of the file name of a figure of curves, which ends with the budget.
pub(super) const CURVES: &str = "leaderboard-curves-";

/// The curve of the error relative to the starting point.
pub(super) const ERROR: &str = "error";

/// The maximum number of methods in a plot.
const MAX_SERIES: usize = 12;
/// With more entries, emphasis would single out nothing.
const MAX_EMPHASISED: usize = 4;
/// The styles that entries take first, strongest first.
const ENTRY_STYLES: [usize; MAX_EMPHASISED] = [1, 7, 3, 2];
/// The number of intervals into which a method's learning rates are grouped.
const RATE_BINS: f64 = 10.0;
/// The number of steps between the lowest and the highest threshold of the accuracy profile.
const PROFILE_STEPS: u32 = 60;

/// One point of a convergence curve.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[non_exhaustive]
pub struct CurvePoint {
    /// The problem's name.
    pub problem: String,
    /// The run's budget.
    pub budget: u64,
    /// The method's name.
    pub method: String,
    /// The part of the budget that has been spent.
    pub spent: u64,
    /// The median over replicates of the error relative to the starting point.
    pub error: f64,
}

/// Returns the rows of the convergence curves by budget.
fn curve_rows(report: &Report) -> BTreeMap<u64, &[FigureRow]> {
    let figures = report.figures.iter().filter_map(|(stem, rows)| {
        Some((stem.strip_prefix(CURVES)?.parse().ok()?, rows.as_slice()))
    });
    figures.collect()
}

/// Returns the points of all convergence curves.
pub fn curves(results: &Results<'_>) -> Vec<CurvePoint> {
    let name = |value: &Value| short_name(results.manifest, &value.to_string()).to_owned();
    let mut points = Vec::new();
    for (budget, rows) in curve_rows(&results.report) {
        let errors = rows.iter().filter(|row| row.metric == ERROR);
        points.extend(errors.filter_map(|row| {
            Some(CurvePoint {
                problem: name(&decode_value(&row.panel).ok()?),
                budget,
                method: name(decode(&row.series).ok()?.get("method")?),
                spent: row.x as u64,
                error: row.y.median,
            })
        }));
    }
    points
}

/// Returns the convergence curves, largest budget first, the accuracy profile and the tuning figure.
pub(crate) fn figures(results: &Results<'_>, board: &Leaderboard<'_>) -> Vec<Chart> {
    let curves = curve_rows(&results.report).into_iter().rev();
    let mut drafts: Vec<Draft> = curves
        .map(|(budget, rows)| convergence(board, budget, rows))
        .collect();
    // Scores of networks differ too little for a profile to show anything.
    if !board.has_loss() {
        drafts.push(profile(board));
    }
    if let Some(trials) = results.report.tables.get(TRIALS) {
        drafts.push(sensitivity(board, &sweeps(trials)));
    }

    drafts
        .into_iter()
        .filter_map(|draft| draft.draw(board))
        .filter(|figure| figure.plot.shows_something())
        .collect()
}

/// A figure before its series are styled.
struct Draft {
    figure: Figure,
    rows: Vec<FigureRow>,
    caption: String,
}

impl Draft {
    /// Plots the best `MAX_SERIES` methods. Returns `None` if the race's experiment is missing or a
    /// series belongs to none of those methods.
    fn draw(mut self, board: &Leaderboard<'_>) -> Option<Chart> {
        let shown = &board.standings[..board.standings.len().min(MAX_SERIES)];
        if shown.len() < board.standings.len() {
            let kept: BTreeSet<String> = shown.iter().map(|row| series(&row.id)).collect();
            self.rows.retain(|row| kept.contains(&row.series));
            self.caption = format!(
                "{} Only the {MAX_SERIES} best methods are shown.",
                self.caption
            );
        }

        let experiment = board.manifest.experiment(EXPERIMENT)?;
        let mut plot = Plot::new(
            board.manifest,
            experiment,
            &self.figure,
            &self.rows,
            &Styles::default(),
        );
        plot.has_large_panels = true;
        for panel in &mut plot.panels {
            panel.title.clone_from(&panel.value);
        }

        let styles = styles(shown);
        for (index, series) in plot.series.iter_mut().enumerate() {
            let id = series.axes.get("method")?.to_string();
            let (style, is_emphasised) = *styles.get(id.as_str())?;
            series.look = style;
            board.name(&id).clone_into(&mut series.name);
            if is_emphasised {
                plot.emphasised.push(index);
            }
        }

        Some(Chart {
            stem: file_stem(EXPERIMENT, &self.figure.id),
            plot,
            caption: self.caption,
            rows: self.rows,
        })
    }
}

/// Returns each method's style and whether it is emphasised. Neither depends on its rank.
fn styles(standings: &[Standing]) -> BTreeMap<&str, (usize, bool)> {
    let mut methods: Vec<&Standing> = standings.iter().collect();
    methods.sort_by_key(|standing| &standing.method);
    let has_few = methods.iter().filter(|row| row.is_entry).count() <= MAX_EMPHASISED;
    let (entries, others): (Vec<&Standing>, Vec<&Standing>) =
        methods.iter().partition(|row| row.is_entry && has_few);

    let taken = &ENTRY_STYLES[..entries.len()];
    let free = (0..).filter(|style| !taken.contains(style));
    let entries = entries
        .iter()
        .zip(taken)
        .map(|(row, style)| (row.id.as_str(), (*style, true)));
    let others = others
        .iter()
        .zip(free)
        .map(|(row, style)| (row.id.as_str(), (style, false)));
    entries.chain(others).collect()
}

fn series(method: &str) -> String {
    encode(&Axes::new().with("method", method))
}

/// Drafts the curves for one budget: the validation loss if it was recorded, and otherwise the
/// relative error on logarithmic axes.
fn convergence(board: &Leaderboard<'_>, budget: u64, rows: &[FigureRow]) -> Draft {
    let unit = unit(board.manifest);
    let has_loss = rows.iter().any(|row| row.metric == LOSS);
    // The first steps' losses would flatten the differences at the end.
    let shown = rows
        .iter()
        .filter(|row| !has_loss || row.metric == LOSS && 10.0 * row.x >= budget as f64);

    let band = match Band::for_replicates(board.replicates as u32) {
        Band::Range => "their range",
        Band::Deciles => "the 10–90 % quantiles",
    };
    let (y_label, remark) = if has_loss {
        (
            "validation loss",
            "The first tenth of the budget is omitted.",
        )
    } else {
        (
            "error / initial error",
            "The error is measured at the points that a method queries; the last point is its answer.",
        )
    };

    Draft {
        figure: Figure {
            id: format!("curves-{budget}"),
            title: format!("Convergence of the tuned methods with a budget of {budget} {unit}"),
            x_label: unit.to_owned(),
            y_label: y_label.to_owned(),
            x_log: !has_loss,
            y_log: !has_loss,
            panels: Some("problem".to_owned()),
            ..Figure::default()
        },
        rows: shown.cloned().collect(),
        caption: format!("Lines are medians over the replicates, and bands {band}. {remark}"),
    }
}

/// Plots, for each method, the fraction of runs that reach each score.
fn profile(board: &Leaderboard<'_>) -> Draft {
    let best = board.runs.all().map(ScoredRun::score).fold(0.1, f64::max);
    let mut rows = Vec::new();
    for (method, runs) in &board.runs.0 {
        let thresholds =
            (0..=PROFILE_STEPS).map(|index| best * f64::from(index) / f64::from(PROFILE_STEPS));
        rows.extend(thresholds.map(|x| {
            let reached = runs.iter().filter(|run| run.score() >= x).count();
            FigureRow {
                panel: String::new(),
                series: series(method),
                kind: FigureKind::Measured,
                metric: "score".to_owned(),
                x,
                x_band: None,
                y: Summary::of_one(reached as f64 / runs.len() as f64),
            }
        }));
    }

    Draft {
        figure: Figure {
            id: "profile".to_owned(),
            title: "Accuracy profile".to_owned(),
            x_label: "log₁₀(initial error / final error)".to_owned(),
            y_label: "fraction of runs that reach it".to_owned(),
            ..Figure::default()
        },
        rows,
        caption: "The area under a method's curve is its score.".to_owned(),
    }
}

/// Returns the points of the tuning figure. Those far above the others of their problem count as diverged.
fn sensitivity_rows(board: &Leaderboard<'_>, sweeps: &[Sweep<'_>]) -> Vec<FigureRow> {
    let mut rows = Vec::new();
    for sweeps in sweeps.chunk_by(|a, b| a.problem == b.problem) {
        let lines: Vec<_> = sweeps.iter().map(|sweep| binned(&sweep.points)).collect();
        let ceiling = if board.is_linear() {
            ceiling(&lines, |y| y)
        } else {
            libm::exp10(ceiling(&lines, libm::log10))
        };

        for (sweep, line) in sweeps.iter().zip(lines) {
            rows.extend(line.into_iter().map(|(x, mut y)| {
                y.high = y.high.min(ceiling);
                if y.median > ceiling {
                    y = Summary::of_one(f64::INFINITY);
                }
                FigureRow {
                    panel: encode_value(sweep.problem),
                    series: series(&sweep.method.to_string()),
                    kind: FigureKind::Measured,
                    metric: LOSS.to_owned(),
                    x,
                    x_band: None,
                    y,
                }
            }));
        }
    }
    rows
}

/// Plots the loss of the tuning trials against their learning rate, with a panel for each problem.
fn sensitivity(board: &Leaderboard<'_>, sweeps: &[Sweep<'_>]) -> Draft {
    let parameters: BTreeSet<&str> = sweeps.iter().map(|sweep| sweep.parameter).collect();
    let parameters = list(parameters.iter().map(|name| format!("`{name}`")));
    let y_label = if board.has_loss() {
        "tuning loss"
    } else {
        "final error of a trial"
    };

    Draft {
        figure: Figure {
            id: "tuning".to_owned(),
            title: "Sensitivity to the learning rate".to_owned(),
            x_label: "learning rate".to_owned(),
            y_label: y_label.to_owned(),
            x_log: true,
            y_log: !board.has_loss(),
            panels: Some("problem".to_owned()),
            ..Figure::default()
        },
        rows: sensitivity_rows(board, sweeps),
        caption: format!(
            "The tuning trials of all replicates at each problem's largest budget, grouped by their value of \
             {parameters}. Lines are medians and bands the 10–90 % quantiles, so they include the effect of a \
             method's other settings. A line ends where trials diverge or are far worse than the rest."
        ),
    }
}

/// Groups trials into equal intervals of the logarithm of their rate, and summarises each group's losses.
fn binned(points: &[(f64, f64)]) -> Vec<(f64, Summary)> {
    let logarithms = || points.iter().map(|(rate, _)| libm::log10(*rate));
    let low = logarithms().fold(f64::INFINITY, f64::min);
    let width = (logarithms().fold(low, f64::max) - low) / RATE_BINS;

    let mut bins: BTreeMap<u32, (Vec<f64>, Vec<f64>)> = BTreeMap::new();
    for (logarithm, (_, loss)) in logarithms().zip(points) {
        let bin = ((logarithm - low) / width).min(RATE_BINS - 1.0) as u32;
        let (rates, losses) = bins.entry(bin).or_default();
        rates.push(logarithm);
        losses.push(*loss);
    }

    let line = bins.into_values().filter_map(|(rates, losses)| {
        let y = Summary::of(losses, Band::Deciles)?;
        Some((libm::exp10(mean(&rates)), y))
    });
    line.collect()
}

/// Returns the highest loss worth showing, on a scale. It leaves every method's best in view, and
/// lies three times as far above the lowest loss as the typical loss does.
fn ceiling(lines: &[Vec<(f64, Summary)>], scale: fn(f64) -> f64) -> f64 {
    let lines: Vec<Vec<f64>> = lines
        .iter()
        .map(|line| {
            let medians = line.iter().map(|(_, y)| scale(y.median));
            medians.filter(|y| y.is_finite()).collect()
        })
        .collect();
    let bests = lines
        .iter()
        .filter_map(|line| line.iter().copied().reduce(f64::min));
    let Some(lowest) = bests.clone().reduce(f64::min) else {
        return f64::INFINITY;
    };

    let typical = median(&lines.concat()) - lowest;
    let worst_best = bests.fold(lowest, f64::max) - lowest;
    // The last term keeps equal losses in view despite rounding.
    lowest + (3.0 * typical).max(1.2 * worst_best) + 1e-9
}
