//! The tables and figures of a race as a LaTeX document.

mod bars;

use harness_report::Results;
use harness_report::latex::{Column, Document, LinePlot, Table, smoke_warning};

use crate::Leaderboard;
use crate::chart::{CHART, chart};
use crate::citation::made_by;
use crate::figures::figures;
use crate::tables::{TextTable, tables};

/// The fraction of the line that several columns of comparisons share.
const PHRASES_WIDTH: f64 = 0.72;

/// Appends a race's tables and figures. The leaderboard's caption names the overrides in `command`.
pub(super) fn add_leaderboard(
    document: &mut Document,
    results: &Results<'_>,
    board: &Leaderboard<'_>,
    command: &str,
) {
    let mut tables = tables(board);
    let terms = format!(
        "Leaderboard at size {}: {}.{}",
        results.size.word(),
        board.terms,
        smoke_warning(results)
    );
    let caption = [terms, made_by(command), tables[0].caption.clone()];
    tables[0].caption = [&caption[..], &board.caveats()].concat().join(" ");

    for table in tables {
        let header = table
            .header
            .iter()
            .enumerate()
            .map(|(index, name)| (name, column_layout(&table, index)));
        let mut latex = Table::new(&table.caption, header);
        table.rows.iter().for_each(|row| latex.row(row));
        document.table(table.id, &latex);
    }

    let chart = bars::source(&chart(board), &format!("fig:{CHART}"));
    document.part(format!("figures/{CHART}"), chart);
    for figure in figures(results, board) {
        let caption = format!("{}. {}", figure.plot.title, figure.caption);
        document.plot(&figure.stem, &LinePlot::new(&caption, figure.plot));
    }
}

fn column_layout(table: &TextTable, index: usize) -> Column {
    let first_phrase = table.header.len() - table.phrases;
    if index < table.labels {
        Column::Left
    } else if index < first_phrase {
        Column::Right
    } else if table.phrases == 1 {
        Column::Left
    } else {
        Column::Wrapped((PHRASES_WIDTH / table.phrases as f64).max(0.24))
    }
}
