//! A study's tables, laid out for a paper with one or two columns.
//!
//! A table that is wider than a column spans both. One that is wider than the page is split, so that its text stays at
//! 7 to 8 pt.

use std::fmt::Write as _;

use harness_report::latex::{caption, escape};

use crate::exhibit::Table;

/// The usual widths of a column and of the page in a two-column paper, in points. The second allows for
/// scaling the text down to about 7 pt.
const COLUMN_WIDTH: f64 = 235.0;
const PAGE_WIDTH: f64 = 535.0;
/// The space on each side of a cell, in points.
const PADDING: f64 = 3.0;
const ROWS_PER_FLOAT: usize = 55;

impl Table {
    /// Returns the table's source, split into floats by columns and then into at most
    /// `ROWS_PER_FLOAT` rows. Each float repeats the header.
    pub(super) fn source(&self, text: &str, label: &str) -> String {
        let widths: Vec<f64> = (0..self.rows[0].len())
            .map(|column| self.width(column))
            .collect();
        let body: Vec<usize> = (1..self.rows.len()).collect();
        let floats_per_part = body.len().div_ceil(ROWS_PER_FLOAT).max(1);
        let height = body.len().div_ceil(floats_per_part).max(1);

        let mut source = String::new();
        let mut index = 0;
        for columns in self.parts(&widths) {
            let width: f64 = columns.iter().map(|column| widths[*column]).sum();
            let float = if width > COLUMN_WIDTH {
                "table*"
            } else {
                "table"
            };
            let layout: String = columns
                .iter()
                .map(|column| self.alignment(*column))
                .collect();

            for rows in body.chunks(height) {
                let _ = write!(
                    source,
                    "\\begin{{{float}}}[tp]\n\\centering\n{}\\smallskip\\footnotesize\\setlength{{\\tabcolsep}}{{{PADDING}pt}}\n\
                     \\resizebox{{\\ifdim\\width>\\linewidth\\linewidth\\else\\width\\fi}}{{!}}{{%\n\
                     \\begin{{tabular}}{{{layout}}}\n\\toprule\n{}\\midrule\n{}\\bottomrule\n\
                     \\end{{tabular}}}}\n\\end{{{float}}}\n",
                    caption(text, label, index),
                    self.line(0, &columns),
                    rows.iter()
                        .map(|row| self.line(*row, &columns))
                        .collect::<String>(),
                );
                index += 1;
            }
        }
        source
    }

    const fn alignment(&self, column: usize) -> char {
        if column < self.labels { 'l' } else { 'r' }
    }

    /// Divides the columns of numbers evenly into the fewest parts that fit the page. Each repeats the labels.
    fn parts(&self, widths: &[f64]) -> Vec<Vec<usize>> {
        let numbers: Vec<usize> = (self.labels..widths.len()).collect();
        let labels: f64 = widths[..self.labels].iter().sum();
        // Splitting does not help if the labels alone fill the page.
        let limit = (PAGE_WIDTH - labels).max(0.3 * PAGE_WIDTH);
        let fits = |part: &[usize]| part.iter().map(|column| widths[*column]).sum::<f64>() <= limit;

        let size = (1..=numbers.len())
            .map(|count| numbers.len().div_ceil(count))
            .find(|size| numbers.chunks(*size).all(fits))
            .unwrap_or(1);
        numbers
            .chunks(size)
            .map(|part| (0..self.labels).chain(part.iter().copied()).collect())
            .collect()
    }

    fn body_width(&self, column: usize) -> f64 {
        let cells = self.rows[1..].iter().map(|row| match halves(&row[column]) {
            Some((mean, half)) => 1.12 * text_width(mean) + 6.2 + 0.94 * text_width(half),
            None => text_width(&row[column]),
        });
        cells.fold(0.0, f64::max)
    }

    fn width(&self, column: usize) -> f64 {
        let lines = self.heading(column).into_iter().map(text_width);
        lines.fold(self.body_width(column), f64::max) + 2.0 * PADDING
    }

    /// Returns the lines of a heading: two if one would widen its column and it can be broken.
    fn heading(&self, column: usize) -> Vec<&str> {
        let text = self.rows[0][column].as_str();
        if text_width(text) <= self.body_width(column).max(45.0) {
            return vec![text];
        }

        let breaks = text
            .match_indices([' ', '-', '_'])
            .map(|(index, _)| index + 1);
        // A phrase in brackets stays together.
        let middle = text
            .find(" (")
            .or_else(|| breaks.min_by_key(|index| index.abs_diff(text.len() / 2)));
        match middle {
            Some(index) => vec![text[..index].trim(), text[index..].trim()],
            None => vec![text],
        }
    }

    fn line(&self, row: usize, columns: &[usize]) -> String {
        let cells: Vec<String> = columns
            .iter()
            .map(|column| self.cell(row, *column))
            .collect();
        let line = cells.join(" & ");
        let start = if self.has_footer && row + 1 == self.rows.len() {
            "\\midrule\n"
        } else if line.starts_with(['[', '*']) {
            // The `\\` or rule before the row would take these as its argument.
            "{}"
        } else {
            ""
        };
        format!("{start}{line} \\\\\n")
    }

    fn cell(&self, row: usize, column: usize) -> String {
        let text = self.rows[row][column].as_str();
        if row == 0
            && let [first, second] = self.heading(column)[..]
        {
            let side = self.alignment(column);
            let (first, second) = (escape(first), escape(second));
            return format!(
                "\\begin{{tabular}}[b]{{@{{}}{side}@{{}}}}{first}\\\\{{}}{second}\\end{{tabular}}"
            );
        }

        let is_number = row > 0 && column >= self.labels;
        let (text, rest) = match halves(text) {
            Some((mean, half)) if is_number => (
                mean,
                format!("{{\\scriptsize\\ensuremath{{\\pm}}{}}}", escape(half)),
            ),
            _ => (text, String::new()),
        };
        if self.bold.contains(&(row, column)) {
            format!("{{\\bfseries\\boldmath {}}}{rest}", escape(text))
        } else {
            escape(text) + &rest
        }
    }
}

/// Splits `0.91 ± 0.02` into `0.91` and `.02`, unless a power of ten applies to both numbers.
fn halves(cell: &str) -> Option<(&str, &str)> {
    if cell.starts_with('(') {
        return None;
    }
    let (mean, half) = cell.split_once(" ± ")?;
    let half = if half.starts_with("0.") {
        &half[1..]
    } else {
        half
    };
    Some((mean, half))
}

/// Estimates the width of a text in points, in Computer Modern at 8 pt.
fn text_width(text: &str) -> f64 {
    text.chars()
        .map(|c| match c {
            '.' | ',' | '[' | ']' | ' ' | 'i' | 'l' => 2.5,
            'A'..='Z' | 'm' | 'w' | '−' | '±' | '×' => 6.3,
            _ => 4.25,
        })
        .sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn source(methods: usize, cell: &str) -> String {
        let row = |first: &str, cell: &str| {
            [vec![first.to_owned()], vec![cell.to_owned(); methods]].concat()
        };
        let table = Table {
            rows: vec![row("dataset", "adam, lr = 0.001"), row("ionosphere", cell)],
            labels: 1,
            ..Table::default()
        };
        table.source("Title.", "tab:x")
    }

    #[test]
    fn a_wide_table_spans_both_columns_and_is_then_split() {
        for (methods, cell, floats) in [
            (2, "0.912 ± 0.013", [1, 0]),
            (8, "0.912 ± 0.013", [0, 1]),
            (8, "1405600 ± 62000", [0, 2]),
        ] {
            let source = source(methods, cell);
            let count = |float| source.matches(float).count();
            assert_eq!(
                ["\\begin{table}", "\\begin{table*}"].map(count),
                floats,
                "{source}"
            );
            assert_eq!([count("\\pm"), count("\\label")], [methods, 1]);
            assert_eq!(count("ionosphere"), floats[0] + floats[1]);
        }
    }
}
