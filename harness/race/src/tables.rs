//! A race's tables as plain text, shared by its page and the LaTeX export.

use harness_core::statistics::mean;
use harness_report::list;
use harness_report::number::significant;
use kit_race::names::ACCURACY;

use super::leaderboard::pairs;
use super::tuning::typical_settings;
use super::{Leaderboard, ProblemStanding, Standing, unit};

/// With more entries, each is listed only against the next one.
const MAX_ALL_PAIRS: usize = 6;

/// A table of plain text whose first column names a method.
pub(crate) struct TextTable {
    pub(crate) id: &'static str,
    pub(crate) caption: String,
    pub(crate) header: Vec<String>,
    pub(crate) rows: Vec<Vec<String>>,
    /// The number of first columns that hold names.
    pub(crate) labels: usize,
    /// The number of final columns that hold phrases and not just numbers.
    pub(crate) phrases: usize,
}

/// Returns the leaderboard, the comparisons of several entries, the scores by problem and the chosen
/// settings.
pub(crate) fn tables(board: &Leaderboard<'_>) -> Vec<TextTable> {
    let standings = if board.has_loss() {
        losses(board)
    } else {
        standings(board)
    };
    let tables = [standings].into_iter().chain(entries(board));
    tables.chain([scores(board), settings(board)]).collect()
}

/// Creates a table with a row for each method. `header` and `cells` give the columns after its name.
fn table(
    board: &Leaderboard<'_>,
    id: &'static str,
    mut caption: String,
    header: impl Iterator<Item = String>,
    cells: impl Fn(&Standing) -> Vec<String>,
) -> TextTable {
    let rows = board.standings.iter().map(|standing| {
        let mut name = board.name(&standing.id).to_owned();
        if id == "leaderboard" {
            name.push_str(board.handicap_mark(&standing.id));
        }
        std::iter::once(name).chain(cells(standing)).collect()
    });
    if id == "leaderboard"
        && let Some(note) = board.handicap_note()
    {
        caption.extend([" ", note]);
    }

    TextTable {
        id,
        caption,
        header: std::iter::once("Method".to_owned()).chain(header).collect(),
        rows: rows.collect(),
        labels: 1,
        phrases: 0,
    }
}

/// Creates a table with a column for each problem; `cell` receives the problem's index.
fn by_problem(
    board: &Leaderboard<'_>,
    id: &'static str,
    caption: &str,
    cell: impl Fn(&Standing, usize) -> String,
) -> TextTable {
    let header = board.problems.iter().map(|id| board.name(id).to_owned());
    table(board, id, caption.to_owned(), header, |standing| {
        let problems = 0..board.problems.len();
        problems.map(|index| cell(standing, index)).collect()
    })
}

/// Describes the confidence intervals over this many replicates, without a full stop.
pub(super) fn intervals(board: &Leaderboard<'_>, replicates: usize) -> String {
    let tuning = if board.is_tuned_once() {
        " that share one tuning, so they omit the luck of tuning"
    } else {
        ", each tuned anew"
    };
    format!("{} over {replicates} replicates{tuning}", confidence(board))
}

/// Names the confidence intervals with their level.
pub(super) fn confidence(board: &Leaderboard<'_>) -> String {
    let level = significant(100.0 * board.level, 4);
    format!("{level} % confidence intervals")
}

/// Returns the number of replicates behind the numbers that rank the methods.
pub(super) fn ranked_replicates(board: &Leaderboard<'_>) -> usize {
    let reference = board.reference.as_ref();
    reference.map_or(board.replicates, |(_, curve)| curve.replicates())
}

/// Keeps a phrase on one line.
fn unbroken(text: &str) -> String {
    text.replace(' ', "\u{a0}")
}

fn standings(board: &Leaderboard<'_>) -> TextTable {
    let caption = format!(
        "The score is the mean of log₁₀(initial error / final error); higher is better. A ratio divides the \
         error of the column's method by that of the row's, so the column's method is better if it is below 1. \
         Brackets are {}. The level allows for adding replicates later; for ratios above 1 it is also corrected \
         for the number of baselines.",
        intervals(board, board.replicates),
    );

    let columns = board.columns();
    let ratios = columns.iter().map(|column| {
        let name = board.name(&column.id);
        format!("{name}'s error relative to this method")
    });
    let header = std::iter::once("Score".to_owned()).chain(ratios);

    let table = table(board, "leaderboard", caption, header, |standing| {
        let Standing {
            score, low, high, ..
        } = standing;
        let ratios = columns.iter().map(|column| {
            let row = board.comparison(&column.method, &standing.method);
            row.map_or_else(String::new, |row| {
                let verdict = row.verdict_text(board.name(&column.id));
                format!("{}, {}", unbroken(&row.ratio_text()), unbroken(&verdict))
            })
        });
        std::iter::once(format!("{score:.2} [{low:.2}, {high:.2}]"))
            .chain(ratios)
            .collect()
    });
    TextTable {
        phrases: columns.len(),
        ..table
    }
}

/// Explains how a race that scores a validation loss compares its methods.
fn losses_caption(board: &Leaderboard<'_>) -> String {
    let reference = board
        .reference()
        .map(|(id, factors)| (board.name(id), board.tuned_name(id), list(factors)));
    let intervals = intervals(board, ranked_replicates(board));
    let method = match &reference {
        Some((name, tuned, factors)) => format!(
            "A speed-up of 2× means that {tuned} needs twice as many {} to do as well. It is interpolated \
             between runs of {name} with {factors} times the budget, and is a bound outside that range. Brackets \
             are {intervals}.",
            unit(board.manifest)
        ),
        None => format!("Methods are compared by paired {intervals}."),
    };

    let ranking = board
        .metric()
        .map(|name| format!("The methods are tuned and ranked by `{name}`. "))
        .unwrap_or_default();
    format!(
        "{ranking}Losses are means over the replicates; lower is better. A run that diverges counts with its initial \
         loss. {method}"
    )
}

/// Returns the leaderboard of a race that scores a validation loss.
fn losses(board: &Leaderboard<'_>) -> TextTable {
    let columns = board.columns();
    let losses = board.problems.iter().map(|id| match board.problems.len() {
        1 => "Validation loss".to_owned(),
        _ => format!("Validation loss, {}", board.name(id)),
    });
    let header = board
        .metric()
        .map(|name| format!("Validation {name}"))
        .into_iter()
        .chain(losses)
        .chain(
            board
                .reference()
                .map(|(id, _)| format!("Speed-up over {}", board.name(id))),
        )
        .chain(
            columns
                .iter()
                .map(|column| format!("Compared with {}", board.name(&column.id))),
        );

    let caption = losses_caption(board);
    let table = table(board, "leaderboard", caption, header, |standing| {
        let losses = standing.problems.iter().map(ProblemStanding::loss_text);
        let comparisons = columns.iter().map(|column| {
            let row = board.comparison(&column.method, &standing.method);
            row.map_or_else(String::new, |row| row.baseline_text(board.name(&column.id)))
        });
        standing
            .metric_text()
            .into_iter()
            .chain(losses)
            .chain(
                standing
                    .speedup
                    .as_ref()
                    .map(|speedup| unbroken(&speedup.text)),
            )
            .chain(comparisons)
            .collect()
    });
    TextTable {
        phrases: columns.len(),
        ..table
    }
}

/// Lists the comparisons of the entries with each other, each pair once; `None` without a pair.
fn entries(board: &Leaderboard<'_>) -> Option<TextTable> {
    let entries: Vec<&Standing> = board.entries().collect();
    let (reach, selection) = match entries.len() {
        0 | 1 => return None,
        2..=MAX_ALL_PAIRS => (entries.len(), "The entries compared with each other"),
        _ => (1, "Each entry compared with the next"),
    };

    let mut rows = Vec::new();
    for (index, entry) in entries.iter().enumerate() {
        for other in entries[index + 1..].iter().take(reach) {
            let row = board.comparison(&entry.method, &other.method)?;
            let names = [entry, other].map(|standing| standing.method.clone());
            let verdict = row.verdict_text(&entry.method);
            rows.push([names, [unbroken(&row.ratio_text()), verdict]].concat());
        }
    }

    let quantity = if board.has_loss() { "loss" } else { "error" };
    let correction = match pairs(entries.len()) {
        1 => String::new(),
        pairs => format!(" The level is corrected for {pairs} pairs."),
    };
    Some(TextTable {
        id: "entries",
        caption: format!(
            "{selection}, on the same seeds. Brackets are {}.{correction}",
            intervals(board, board.replicates)
        ),
        header: vec![
            "Entry".to_owned(),
            "Other entry".to_owned(),
            if board.is_linear() {
                "Entry's lead".to_owned()
            } else {
                format!("Entry's {quantity} relative to the other")
            },
            "Verdict".to_owned(),
        ],
        rows,
        labels: 2,
        phrases: 1,
    })
}

fn scores(board: &Leaderboard<'_>) -> TextTable {
    let reference = board.reference().map(|(id, _)| id);
    let mut caption = match reference {
        Some(id) => format!(
            "Validation loss and speed-up over {} on each problem",
            board.name(id)
        ),
        None if board.has_loss() => "Mean validation loss on each problem".to_owned(),
        None => "Mean score on each problem, over budgets and replicates".to_owned(),
    };
    if board.runs.all().any(|run| run.get(ACCURACY).is_some()) {
        caption.push_str(", with the mean test accuracy in parentheses");
    }

    by_problem(board, "scores", &(caption + "."), |standing, index| {
        let row = &standing.problems[index];
        let text = match (row.loss, &row.speedup) {
            (None, _) => format!("{:.2}", row.score),
            (_, Some(speedup)) if reference != Some(&standing.id) => {
                format!("{}, {}", row.loss_text(), unbroken(&speedup.text))
            }
            _ => row.loss_text(),
        };

        let runs = board.runs.on(&standing.id, &board.problems[index]);
        let accuracies: Vec<f64> = runs.filter_map(|run| run.get(ACCURACY)).collect();
        if accuracies.is_empty() {
            text
        } else {
            format!("{text} ({:.1} %)", 100.0 * mean(&accuracies))
        }
    })
}

fn settings(board: &Leaderboard<'_>) -> TextTable {
    let caption = "The settings that tuning chose: the median over budgets and replicates, or the most frequent choice.";
    by_problem(board, "settings", caption, |standing, index| {
        let all = typical_settings(board.runs.on(&standing.id, &board.problems[index]));
        if all.is_empty() {
            "–".to_owned()
        } else {
            all.join(", ")
        }
    })
}
