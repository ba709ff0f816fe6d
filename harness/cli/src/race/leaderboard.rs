//! A race's leaderboard in the terminal.

use harness_report::Results;
use harness_report::race::{Leaderboard, ProblemStanding, Standing};

use crate::output;

/// Formats the standings, the comparisons, the entries' warnings, the caveats and the answers.
pub(crate) fn leaderboard_text(results: &Results<'_>, board: &Leaderboard<'_>) -> String {
    let (slug, size) = (&results.manifest.paper.slug, results.size.word());
    let (terms, replicates) = (&board.terms, board.replicates);
    let name = |row: &Standing| row.method.clone() + board.handicap_mark(&row.id);
    let mut columns = vec![column(board, "method", name)];
    let heading = if board.has_loss() {
        columns.extend(
            board
                .metric()
                .map(|name| column(board, name, |row| row.metric_text().unwrap_or_default())),
        );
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
    let row = |index: usize| columns.iter().map(|cells| cells[index].clone()).collect();
    let rows: Vec<Vec<String>> = (0..=board.standings.len()).map(row).collect();
    let entries = board
        .standings
        .iter()
        .filter(|standing| standing.is_entry || board.is_workload());
    let notes = entries
        .flat_map(|standing| board.warnings(standing))
        .chain(board.handicap_note().map(str::to_owned))
        .chain(board.caveats())
        .chain(board.short_answers());
    let notes: Vec<String> = notes.map(|note| output::wrapped(&note)).collect();
    format!(
        "{slug}, {size}: {heading}\n\n{}\n{}",
        output::columns(&rows),
        notes.join("\n"),
    )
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
            let comparison = board.comparison(name, &row.method);
            comparison.map_or_else(String::new, |it| {
                format!("{:<21} {}", it.ratio_text(), it.verdict_text(name))
            })
        })
    });
    ratios.collect()
}

/// Returns a column of losses for each problem and, with a reference, one of the overall speed-ups.
fn losses(board: &Leaderboard<'_>) -> Vec<Vec<String>> {
    let reference = board.reference().map(|(id, _)| board.name(id));
    let problems = board.standings.first().map_or(&[][..], |row| &row.problems);
    let loss = |(index, ProblemStanding { problem, .. }): (usize, &ProblemStanding)| {
        if problems.len() == 1 {
            return column(board, "validation loss", |row| row.problems[0].loss_text());
        }
        let addition = reference.map_or("", |_| " (speed-up)");
        column(board, &format!("{problem} loss{addition}"), |row| {
            let row = &row.problems[index];
            match &row.speedup {
                Some(speedup) => format!("{} ({})", row.loss_text(), speedup.short_text()),
                None => row.loss_text(),
            }
        })
    };
    let overall = reference.map(|name| {
        column(board, &format!("speed-up over {name}"), |row| {
            let speedup = row.speedup.as_ref();
            speedup.map_or_else(String::new, |speedup| speedup.text.clone())
        })
    });
    let losses = problems.iter().enumerate().map(loss);
    losses.chain(overall).collect()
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
