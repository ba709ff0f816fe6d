//! booktabs tables.

use std::fmt::Write as _;
use std::ops::Range;

use super::{caption, text};

/// Lines of text in one float, so that it fits on a page.
const LINES_PER_FLOAT: usize = 42;
/// A low estimate of the characters in a line as wide as the page.
const CHARACTERS_PER_LINE: f64 = 90.0;

/// The layout of a table column.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Column {
    /// One line, aligned left.
    Left,
    /// One line, aligned right.
    Right,
    /// Text wrapped to this fraction of the line width.
    Wrapped(f64),
}

/// A table with a caption. A long one continues in further floats, and a wide one is scaled down.
#[derive(Clone, Debug)]
pub struct Table {
    caption: String,
    header: Vec<String>,
    columns: Vec<Column>,
    rows: Vec<Vec<String>>,
    /// Whether it spans both columns of a two-column paper.
    pub(super) is_wide: bool,
    /// The number of first columns in which a change gets a rule.
    pub(super) group_columns: usize,
    /// The small print below it.
    pub(super) note: String,
}

impl Table {
    /// Creates a table without rows from the heading and layout of each column.
    pub fn new(
        caption: &str,
        header: impl IntoIterator<Item = (impl Into<String>, Column)>,
    ) -> Self {
        let (header, columns) = header
            .into_iter()
            .map(|(name, column)| (name.into(), column))
            .unzip();
        Self {
            caption: caption.to_owned(),
            header,
            columns,
            rows: Vec::new(),
            is_wide: false,
            group_columns: 0,
            note: String::new(),
        }
    }

    /// Appends a row. Missing cells are empty, and surplus cells are dropped.
    pub fn row(&mut self, cells: impl IntoIterator<Item = impl Into<String>>) {
        let mut cells: Vec<String> = cells.into_iter().map(Into::into).collect();
        cells.resize(self.columns.len(), String::new());
        self.rows.push(cells);
    }

    pub(super) fn source(&self, label: &str) -> String {
        let layout = self.columns.iter().map(|column| match column {
            Column::Left => "l".to_owned(),
            Column::Right => "r".to_owned(),
            Column::Wrapped(width) => {
                format!(">{{\\raggedright\\arraybackslash}}p{{{width}\\linewidth}}")
            }
        });
        let layout: String = layout.collect();
        let (float, placement) = if self.is_wide {
            ("table*", "tp")
        } else {
            ("table", "htbp")
        };

        let note = match text::escape_with_code_spans(&self.note) {
            note if note.is_empty() => note,
            note => format!("\\par\\smallskip\n\\parbox{{\\linewidth}}{{\\footnotesize {note}}}\n"),
        };

        let mut source = String::new();
        for (index, rows) in self.floats().into_iter().enumerate() {
            let _ = write!(
                source,
                "\\begin{{{float}}}[{placement}]\n\\centering\\small\n{}\\smallskip\n\
                 \\resizebox{{\\ifdim\\width>\\linewidth\\linewidth\\else\\width\\fi}}{{!}}{{%\n\
                 \\begin{{tabular}}{{{layout}}}\n\\toprule\n{}\\midrule\n{}\\bottomrule\n\
                 \\end{{tabular}}}}\n{note}\\end{{{float}}}\n",
                caption(&self.caption, label, index),
                Self::line(&self.header),
                self.body(&self.rows[rows]),
            );
        }
        source
    }

    fn body(&self, rows: &[Vec<String>]) -> String {
        let groups = rows.chunk_by(|a, b| a[..self.group_columns] == b[..self.group_columns]);
        let groups = groups.map(|rows| rows.iter().map(|row| Self::line(row)).collect());
        groups.collect::<Vec<String>>().join("\\midrule\n")
    }

    /// Splits the rows into groups that fit on a page.
    fn floats(&self) -> Vec<Range<usize>> {
        let mut floats = Vec::new();
        let mut start = 0;
        let mut lines = 0;
        for (index, row) in self.rows.iter().enumerate() {
            let height = self.height(row);
            if index > start && lines + height > LINES_PER_FLOAT {
                floats.push(start..index);
                start = index;
                lines = 0;
            }
            lines += height;
        }
        floats.push(start..self.rows.len());
        floats
    }

    /// Estimates the number of lines of a row.
    fn height(&self, row: &[String]) -> usize {
        let cells = row.iter().zip(&self.columns);
        let heights = cells.map(|(cell, column)| match column {
            Column::Wrapped(width) => {
                let per_line = (width * CHARACTERS_PER_LINE) as usize;
                cell.chars().count().div_ceil(per_line.max(1))
            }
            Column::Left | Column::Right => 1,
        });
        heights.fold(1, usize::max)
    }

    fn line(cells: &[String]) -> String {
        let cells = cells.iter().map(|cell| text::escape_with_code_spans(cell));
        let line = cells.collect::<Vec<_>>().join(" & ");
        // The `\\` or rule before the row would take these as its argument.
        let needs_guard = line.trim_start().starts_with(['[', '*']);
        format!("{}{line} \\\\\n", if needs_guard { "{}" } else { "" })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_table_continues_with_every_row_and_one_label() {
        let mut table = Table::new("Title. More.", [("a", Column::Left), ("b", Column::Right)]);
        (0..100).for_each(|index| table.row([format!("[{index}]")]));
        let source = table.source("tab:x");
        assert_eq!(source.matches("\\toprule").count(), 3);
        assert_eq!(source.matches("\\label").count(), 1);
        assert_eq!(source.matches("Title (continued).").count(), 2);
        assert!((0..100).all(|index| source.contains(&format!("\n{{}}[{index}] &  \\\\\n"))));
    }
}
