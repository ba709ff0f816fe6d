//! A race's leaderboard in the terminal.

use harness_commands::plugin::output;
use harness_race::{Leaderboard, Standing};
use harness_report::Results;

/// Formats the standings, the comparisons, the entries' warnings, the caveats and the answers.
pub(crate) fn leaderboard_text(results: &Results<'_>, board: &Leaderboard<'_>) -> String {
    let slug = &results.manifest.paper.slug;
    let size = results.size.word();
    let terms = &board.terms;
    let replicates = board.replicates;

    let mut columns = vec![column(board, "method", |row| {
        row.method.clone() + board.handicap_mark(&row.id)
    })];
    let heading = if board.has_loss() {
        if let Some(metric) = board.metric() {
            columns.push(column(board, metric, |row| {
                row.metric_text().unwrap_or_default()
            }));
        }
        columns.extend(losses(board));
        columns.extend(relations(board));
        format!("{terms}, {replicates} replicates")
    } else {
        columns.push(column(board, "score", |row| format!("{:5.2}", row.score)));
        columns.extend(ratios(board));
        let state = if board.is_decided {
            "Decided"
        } else {
            "Undecided"
        };
        format!("{terms}\n{state} after {replicates} replicates.")
    };

    let rows: Vec<Vec<String>> = (0..=board.standings.len())
        .map(|index| columns.iter().map(|cells| cells[index].clone()).collect())
        .collect();
    format!(
        "{slug}, {size}: {heading}\n\n{}\n{}",
        output::columns(&rows),
        notes(board).join("\n")
    )
}

/// Returns the paragraphs below the table.
fn notes(board: &Leaderboard<'_>) -> Vec<String> {
    board
        .standings
        .iter()
        .filter(|standing| standing.is_entry || board.is_workload())
        .flat_map(|standing| board.warnings(standing))
        .chain(board.handicap_note().map(str::to_owned))
        .chain(board.caveats())
        .chain(board.short_answers())
        .map(|note| output::wrapped(&note))
        .collect()
}

/// Returns a heading followed by a cell for each method.
fn column(
    board: &Leaderboard<'_>,
    heading: &str,
    cell: impl Fn(&Standing) -> String,
) -> Vec<String> {
    let cells = board.standings.iter().map(cell);
    std::iter::once(heading.to_owned()).chain(cells).collect()
}

/// Returns a column of error ratios for each method under test.
fn ratios(board: &Leaderboard<'_>) -> Vec<Vec<String>> {
    let ratios = board.columns().into_iter().map(|judged| {
        let name = &judged.method;
        let heading = format!("{name}'s error relative to this method");
        column(board, &heading, |row| {
            let Some(comparison) = board.comparison(name, &row.method) else {
                return String::new();
            };
            format!(
                "{:<21} {}",
                comparison.ratio_text(),
                comparison.verdict_text(name)
            )
        })
    });
    ratios.collect()
}

/// Returns a column of losses for each problem and, with a reference, one of the overall speed-ups.
fn losses(board: &Leaderboard<'_>) -> Vec<Vec<String>> {
    let reference = board.reference().map(|(id, _)| board.name(id));
    let problems = board.standings.first().map_or(&[][..], |row| &row.problems);

    let mut columns = Vec::new();
    if problems.len() == 1 {
        columns.push(column(board, "validation loss", |row| {
            row.problems[0].loss_text()
        }));
    } else {
        let addition = if reference.is_some() {
            " (speed-up)"
        } else {
            ""
        };
        for (index, standing) in problems.iter().enumerate() {
            let heading = format!("{} loss{addition}", standing.problem);
            columns.push(column(board, &heading, |row| {
                let row = &row.problems[index];
                match &row.speedup {
                    Some(speedup) => format!("{} ({})", row.loss_text(), speedup.short_text()),
                    None => row.loss_text(),
                }
            }));
        }
    }

    if let Some(name) = reference {
        columns.push(column(board, &format!("speed-up over {name}"), |row| {
            let speedup = row.speedup.as_ref();
            speedup.map_or_else(String::new, |speedup| speedup.text.clone())
        }));
    }
    columns
}

/// Returns, for each method under test, a column that says how each row compares with it.
fn relations(board: &Leaderboard<'_>) -> Vec<Vec<String>> {
    let relations = board.columns().into_iter().map(|judged| {
        column(board, "", |row| {
            match board.comparison(&judged.method, &row.method) {
                Some(comparison) => comparison.baseline_text(&judged.method),
                None if row.is_entry => "← yours".to_owned(),
                None => String::new(),
            }
        })
    });
    relations.collect()
}
