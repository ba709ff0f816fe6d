//! The sentences of a caption that say what a figure's lines, bands and bars stand for.

use harness_core::grid;
use harness_core::manifest::{ExperimentSpec, Figure, pooled};
use harness_formats::summaries::{Band, FigureKind, FigureRow};

use super::experiment::replicates;
use crate::figure::Plot;
use crate::names::Medium;
use crate::results::Results;

/// Returns the start of a caption's sentence on the published points of a plot.
pub(crate) fn published_marks(plot: &Plot) -> &'static str {
    match plot.published_forms() {
        [_, false] => "Hollow markers are",
        [false, true] => "Thin dashed lines are",
        [true, true] => "Hollow markers and thin dashed lines are",
    }
}

/// Says what the lines and bands of a figure stand for.
pub(crate) fn explain_lines(
    results: &Results<'_>,
    experiment: &ExperimentSpec,
    figure: &Figure,
    rows: &[FigureRow],
    medium: Medium<'_>,
) -> String {
    let measured = || rows.iter().filter(|row| row.kind == FigureKind::Measured);
    let runs = measured().map(|row| row.y.n).max().unwrap_or(0);
    if runs < 2 {
        return "The figure shows one run per setting.".to_owned();
    }

    // An export, and the page of a paper with statements, have only complete sentences.
    let is_terse = matches!(medium, Medium::Screen) && results.manifest.statements.is_empty();
    let [start, range, deciles] = if is_terse {
        [
            "Line: median",
            "; band: their range",
            "; band: their 10–90 % quantiles",
        ]
    } else {
        [
            "Lines are medians",
            ", and bands show their range",
            ", and bands cover the middle 80 %",
        ]
    };
    let line = format!(
        "{start} of {runs} runs{}",
        describe_pooling(results, experiment, figure, medium)
    );
    let replicates = replicates(experiment, results.size, results.report.cells.iter());
    // The rounds of a timed run stand in for a single replicate.
    let is_over_rounds = replicates == 1 && experiment.draws_time(figure);
    let band = Band::for_replicates(if is_over_rounds {
        runs as u32
    } else {
        replicates
    });
    let bands = match band {
        _ if measured().all(|row| row.y.band().is_none()) => "",
        Band::Range => range,
        Band::Deciles => deciles,
    };
    format!("{line}{bands}.{}", explain_bars(rows, band))
}

/// Says what the horizontal bars of a figure stand for, after a space; empty if it has none.
fn explain_bars(rows: &[FigureRow], band: Band) -> &'static str {
    let has_bar = |row: &FigureRow| row.kind == FigureKind::Measured && row.x_band.is_some();
    match band {
        _ if !rows.iter().any(has_bar) => "",
        Band::Range => " Horizontal positions are medians too, and bars show their range.",
        Band::Deciles => " Horizontal positions are medians too, and bars cover the middle 80 %.",
    }
}

/// Names the axes on which a figure tunes or pools its runs, after a comma; empty if there are none.
fn describe_pooling(
    results: &Results<'_>,
    experiment: &ExperimentSpec,
    figure: &Figure,
    medium: Medium<'_>,
) -> String {
    // Every grid point is drawn by itself.
    if figure.is_over_scalar(experiment) {
        return String::new();
    }

    // The figure of `[own-data]` shows only the best value of a tuned axis.
    let tuned = match &results.manifest.own_data {
        Some(own_data) if own_data.experiment == experiment.name => own_data.tune.as_slice(),
        _ => &[],
    };
    let tuning = results.manifest.tuning(&experiment.name);
    let free = tuning.map_or_else(Vec::new, |tuning| tuning.free_in_figure(figure));
    let (chosen, mixed): (Vec<String>, Vec<String>) =
        pooled(&grid::points(experiment, results.size), figure)
            .into_iter()
            .filter(|name| !tuned.contains(name))
            .partition(|name| free.contains(name));

    let mut text = String::new();
    for (words, axes) in [(", at the tuned ", chosen), (", pooled over ", mixed)] {
        let mut axes: Vec<String> = axes.iter().map(|name| medium.axis(name)).collect();
        axes.sort();
        match medium {
            _ if axes.is_empty() => {}
            Medium::Screen => text.extend([words, &axes.join(", ")]),
            Medium::Paper(_) => text.extend([words, &super::text::list(axes)]),
        }
    }
    text
}
