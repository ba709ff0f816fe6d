//! Decides on the decimal sign of each column, and rewrites its numbers with a point.

use kit_files::number::{Evidence, GROUP_MARKS, evidence, plain};
use kit_files::{DecimalSign, Separator};

use super::{Column, Columns, Wanted};

/// Splits a cell into its number and a percent sign, which may be empty.
fn split_percent(cell: &str) -> (&str, &str) {
    cell.split_at(cell.trim_end_matches(['%', ' ']).len())
}

impl Column {
    fn first_row_with(&self, wanted: Evidence) -> Option<usize> {
        self.cells()
            .position(|cell| evidence(split_percent(cell).0) == Some(wanted))
    }

    /// Returns whether some number has a comma or groups its digits.
    fn has_marked_number(&self) -> bool {
        let is_mark = |c: char| c == ',' || GROUP_MARKS.contains(&c);
        let mut numbers = self.cells().map(|cell| split_percent(cell).0);
        self.text.contains(is_mark)
            && numbers.any(|text| text.contains(is_mark) && evidence(text).is_some())
    }

    fn rewrite(&mut self, decimal: DecimalSign) {
        let cells = self.cells().map(|cell| {
            let (number, percent) = split_percent(cell);
            plain(number, decimal).map_or_else(|| cell.to_owned(), |plain| plain + percent)
        });
        let Self { text, ends, .. } = Self::from_cells(&self.name, cells);
        (self.text, self.ends) = (text, ends);
    }
}

impl Columns {
    /// Removes decimal commas and thousands separators where the column, the study or the table shows which is which.
    /// Other columns stay as they are, and [`Self::numbers`] refuses their commas.
    pub(crate) fn normalise_numbers(&mut self, wanted: Wanted<'_>) -> Result<(), String> {
        use DecimalSign::{Comma, Point};

        let has_locale = self.separator.is_some() && self.loaded().any(Column::has_marked_number);
        if !has_locale && wanted.decimal.is_none() {
            return Ok(());
        }

        let needs = |column: &Column| {
            DecimalSign::ALL.map(|sign| column.first_row_with(Evidence::Needs(sign)).is_some())
        };
        let needs: Vec<[bool; 2]> = self.all.iter().map(needs).collect();
        let [has_points, has_commas] = [0, 1].map(|sign| needs.iter().any(|column| column[sign]));
        // Spreadsheets separate cells with semicolons where the comma is the decimal sign.
        let is_continental = self.separator == Some(Separator::Semicolon);

        for (index, needs) in needs.into_iter().enumerate() {
            let column = &self.all[index];
            let ambiguous = |sign| column.first_row_with(Evidence::Ambiguous(sign));
            let decimal = match (needs, wanted.decimal) {
                ([true, false], _) => Point,
                ([false, false], Some(declared)) => declared,
                // Beside decimal points, `64,32` is a list.
                ([false, true], declared)
                    if is_continental || !has_points || declared == Some(Comma) =>
                {
                    Comma
                }
                ([false, false], None) if has_points && !is_continental => Point,
                ([false, false], None) if has_commas || is_continental => match ambiguous(Point) {
                    Some(row) if !has_points && (wanted.column)(&column.name) => {
                        return Err(self.ambiguous_point(column, row));
                    }
                    None if has_commas || !has_points => Comma,
                    _ => continue,
                },
                _ => continue,
            };
            self.all[index].rewrite(decimal);
        }
        Ok(())
    }

    fn ambiguous_point(&self, column: &Column, row: usize) -> String {
        format!(
            "{}: the point in `{}` could be a decimal sign or group thousands; remove thousands separators, \
             or add `decimal = \"point\"` or `decimal = \"comma\"` to [study]",
            self.position(row),
            column.cell(row)
        )
    }
}
