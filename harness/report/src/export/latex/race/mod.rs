//! The tables and figures of a race as a LaTeX document.

mod bars;

use super::results::smoke_warning;
use super::{Column, Document, LinePlot, Table};
use crate::race::{self, CHART, Leaderboard, TextTable};
use crate::results::Results;

/// The fraction of the line that several columns of comparisons share.
const PHRASES_WIDTH: f64 = 0.72;

impl Document {
    /// Appends a race's tables and figures. The leaderboard's caption names the overrides in `command`.
    pub(super) fn race(&mut self, results: &Results<'_>, board: &Leaderboard<'_>, command: &str) {
        let mut tables = race::tables(board);
        let terms = format!(
            "Leaderboard at size {}: {}.{}",
            results.size.word(),
            board.terms,
            smoke_warning(results)
        );
        let caption = [terms, race::made_by(command), tables[0].caption.clone()];
        tables[0].caption = [&caption[..], &board.caveats()].concat().join(" ");

        for table in tables {
            let header = table
                .header
                .iter()
                .enumerate()
                .map(|(index, name)| (name, column_layout(&table, index)));
            let mut latex = Table::new(&table.caption, header);
            table.rows.iter().for_each(|row| latex.row(row));
            self.table(table.id, &latex);
        }

        let chart = bars::source(&race::chart(board), &format!("fig:{CHART}"));
        self.parts.push((format!("figures/{CHART}"), chart));
        for figure in race::figures(results, board) {
            let caption = format!("{}. {}", figure.plot.title, figure.caption);
            self.plot(&figure.stem, &LinePlot::of_figure(&caption, figure.plot));
        }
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
