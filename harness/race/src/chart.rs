//! The leaderboard as a bar chart with confidence intervals.

use harness_report::number::significant;

use super::tables::{confidence, intervals, ranked_replicates};
use super::{Leaderboard, Standing, unit};
use crate::bars::{Bar, BarChart, Role};

/// The chart's file name without folder and extension.
pub(crate) const CHART: &str = "leaderboard-chart";

/// Returns a method's bar. `is_one_run` says whether all replicates are identical.
fn bar(board: &Leaderboard<'_>, standing: &Standing, is_one_run: bool) -> Bar {
    let role = if standing.is_entry {
        Role::Entry
    } else if board.reference().is_some_and(|(id, _)| id == standing.id) {
        Role::Reference
    } else {
        Role::Baseline
    };
    let mut bar = Bar {
        name: board.name(&standing.id).to_owned(),
        value: standing.score,
        interval: [standing.low, standing.high],
        is_open: [false; 2],
        text: if board.is_linear() {
            significant(standing.score, 3)
        } else {
            format!("{:.2}", standing.score)
        },
        role,
    };

    if let Some(speedup) = &standing.speedup {
        let value = speedup.estimate.or(speedup.above).or(speedup.below);
        bar.value = value.unwrap_or(1.0);
        bar.interval = speedup.limited;
        let is_bounded = is_one_run && speedup.estimate.is_some();
        bar.is_open = [
            !is_bounded && speedup.low.is_none() && speedup.limited[0] < 1.0,
            !is_bounded && speedup.high.is_none() && speedup.limited[1] > 1.0,
        ];
        bar.text = match bar.role {
            Role::Reference => "1×".to_owned(),
            _ => speedup.short_text().to_owned(),
        };
    }
    bar
}

/// Returns a bar for each method, of its speed-up if the race has a reference and otherwise of its score.
pub(crate) fn chart(board: &Leaderboard<'_>) -> BarChart {
    let reference = board.reference().map(|(id, _)| id);
    let is_one_run = board.has_identical_replicates();
    let bars: Vec<Bar> = board
        .standings
        .iter()
        .map(|standing| bar(board, standing, is_one_run))
        .collect();

    let (title, x_label) = match reference.map(|id| board.tuned_name(id)) {
        Some(name) => (
            format!("Speed-up over {name}"),
            format!("speed-up in {} (higher is better)", unit(board.manifest)),
        ),
        None if board.is_linear() => (
            "Improvement during training".to_owned(),
            format!(
                "improvement of the {} (higher is better)",
                board.metric().unwrap_or("validation loss")
            ),
        ),
        None => (
            "Scores with equal tuning".to_owned(),
            "log₁₀(initial error / final error), higher is better".to_owned(),
        ),
    };

    let mut caption = format!(
        "Whiskers are {}.",
        intervals(board, ranked_replicates(board))
    );
    if bars.iter().any(|bar| bar.is_open != [false; 2]) {
        caption.push_str(" An arrow points beyond the budgets that the reference ran.");
    }
    if bars.iter().any(|bar| bar.role == Role::Entry) {
        caption.push_str(" Entries are orange.");
    }

    BarChart {
        title,
        subtitle: board.terms.clone(),
        level: confidence(board),
        x_label,
        caption,
        bars,
        is_ratio: reference.is_some(),
    }
}
