//! The files of published points, as part of a manifest's text.
//!
//! This crate reads no files, and a report's copy of its manifest must stand alone. So the loader appends each file after
//! a line `#:points NAME`. Every row is a comment, with tabs between its cells, and keeps the line number that it has in
//! its file.

use toml::de::DeTable;

use crate::diagnostics::Span;

const MARKER: &str = "\n#:points ";
const ROW: &str = "# ";

/// The maximum number of points of one curve.
pub const MAX_PUBLISHED_POINTS: usize = 2_000;

/// One row of a file of points, whose numbers have a decimal point. An empty line has one empty cell, and a remark has
/// the cell `#`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PointsRow {
    /// Its line in the file, from 1.
    pub line: usize,
    /// Its cells.
    pub cells: Vec<String>,
}

/// Returns whether a path leads to a file in the manifest's folder or below it.
pub(super) fn is_local(name: &str) -> bool {
    let is_plain = |part: &str| !part.is_empty() && part != ".." && !part.contains('\\');
    name.split('/').all(is_plain) && !name.contains(char::is_control)
}

/// Returns the distinct files that the curves of a manifest name.
pub fn points_files(text: &str) -> Vec<String> {
    // Most manifests have no curve, and need not be parsed.
    let may_start_curve = |line: &str| {
        let key = line.trim_start_matches(['[', ' ', '\t', '"', '\'']);
        let rest = key.strip_prefix("curve");
        rest.is_some_and(|rest| rest.trim_start().starts_with([']', '=', '"', '\'']))
    };
    if !text.lines().any(may_start_curve) {
        return Vec::new();
    }

    let document = DeTable::parse_recoverable(text).0.into_inner();
    let curves = document.get("curve").and_then(|it| it.get_ref().as_array());
    let mut names = Vec::new();
    for curve in curves.into_iter().flatten() {
        if let Some(name) = curve
            .get_ref()
            .get("file")
            .and_then(|it| it.get_ref().as_str())
            && is_local(name)
            && !names.iter().any(|other| other == name)
        {
            names.push(name.to_owned());
        }
    }
    names
}

/// Appends the files of a manifest's curves to its text, which must have its included files. `read` receives each
/// file's name, and returns its rows in order.
///
/// # Errors
/// The first error of `read`.
pub fn join_points<E>(
    mut text: String,
    mut read: impl FnMut(&str) -> Result<Vec<PointsRow>, E>,
) -> Result<String, E> {
    text.truncate(without_points(&text).len());
    for name in points_files(&text) {
        let rows = read(&name)?;
        append(&mut text, &name, &rows);
    }
    Ok(text)
}

fn append(text: &mut String, name: &str, rows: &[PointsRow]) {
    text.extend([MARKER, name, "\n"]);
    let mut line = 1;
    for row in rows {
        let skipped = row.line.saturating_sub(line);
        let cells = row.cells.iter().map(|it| it.replace(char::is_control, " "));
        let cells = cells.collect::<Vec<_>>().join("\t");
        text.extend([&"\n".repeat(skipped), ROW, &cells, "\n"]);
        line += skipped + 1;
    }
}

/// Returns a manifest's text before its first file of points.
pub(super) fn without_points(text: &str) -> &str {
    text.split(MARKER).next().unwrap_or(text)
}

/// One file of points in a manifest's text.
#[derive(Clone, Copy)]
pub(super) struct Section<'a> {
    pub(super) name: &'a str,
    /// The offset of the body in the manifest's text.
    start: usize,
    body: &'a str,
}

/// One row of a [`Section`].
pub(super) struct Row<'a> {
    /// The location of its cells in [`Section::quoted`].
    pub(super) span: Span,
    pub(super) cells: Vec<&'a str>,
}

impl<'a> Row<'a> {
    /// Returns a cell. Those beyond the end of the row are empty.
    pub(super) fn cell(&self, index: usize) -> &'a str {
        self.cells.get(index).copied().unwrap_or_default()
    }

    /// Iterates over the cells that are not empty.
    pub(super) fn filled(&self) -> impl Iterator<Item = &'a str> {
        self.cells.iter().copied().filter(|cell| !cell.is_empty())
    }

    /// Returns the number of cells, without the empty ones at its end.
    pub(super) fn width(&self) -> usize {
        let last = self.cells.iter().rposition(|cell| !cell.is_empty());
        last.map_or(0, |index| index + 1)
    }

    /// Returns whether it is an empty line or a remark.
    pub(super) fn is_break(&self) -> bool {
        matches!(self.cells[..], ["" | "#"])
    }
}

/// Returns the files of points in a manifest's text.
pub(super) fn sections(text: &str) -> Vec<Section<'_>> {
    let mut sections = Vec::new();
    let mut end = without_points(text).len();
    for piece in text.split(MARKER).skip(1) {
        end += MARKER.len() + piece.len();
        let (name, body) = piece.split_once('\n').unwrap_or((piece, ""));
        let start = end - body.len();
        sections.push(Section { name, start, body });
    }
    sections
}

impl<'a> Section<'a> {
    pub(super) fn rows(self) -> Vec<Row<'a>> {
        let mut rows = Vec::new();
        let mut start = self.start;
        for line in self.body.split('\n') {
            if let Some(cells) = line.strip_prefix(ROW) {
                rows.push(Row {
                    span: (start..start + cells.len()).into(),
                    cells: cells.split('\t').collect(),
                });
            }
            start += line.len() + 1;
        }
        rows
    }

    /// Returns the marker's line and the body as diagnostics quote them, with the lengths that they have in the text.
    pub(super) fn quoted(self) -> [String; 2] {
        let rows = self
            .body
            .split('\n')
            .map(|line| match line.strip_prefix(ROW) {
                Some(cells) => cells.replace('\t', ",") + &" ".repeat(ROW.len()),
                None => line.to_owned(),
            });
        let marker = format!("{}{}", MARKER.trim_start(), self.name);
        [marker, rows.collect::<Vec<_>>().join("\n")]
    }
}

/// Returns the name and the rows of each file of points in a manifest's text.
pub fn split_points(text: &str) -> Vec<(&str, Vec<Vec<&str>>)> {
    let files = sections(text).into_iter().map(|section| {
        let rows = section.rows().into_iter().map(|row| row.cells);
        (section.name, rows.collect())
    });
    files.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const MANIFEST: &str = "[[ curve ]]\nfile = 'a b.csv'\n[[curve]]\nfile = \"../up.csv\"\n\
                            [[curve]]\nfile = '/root.csv'\n[[curve]]\nfile = 'in/b.csv'\n";

    fn joined(text: &str) -> String {
        let row = |line, cells: [&str; 2]| PointsRow {
            line,
            cells: cells.map(str::to_owned).into(),
        };
        let read = |_: &str| Ok::<_, ()>(vec![row(2, ["x", "y\nü"]), row(5, ["1", "2"])]);
        join_points(text.to_owned(), read).expect("every file is readable")
    }

    #[test]
    fn splitting_inverts_joining_and_nothing_outside_the_folder_is_read() {
        let text = joined(MANIFEST);
        let rows = vec![vec!["x", "y ü"], vec!["1", "2"]];
        assert_eq!(
            split_points(&text),
            [("a b.csv", rows.clone()), ("in/b.csv", rows)]
        );
        assert_eq!(without_points(&text), MANIFEST);
        assert_eq!(joined(&text), text);
        assert!(DeTable::parse(&text).is_ok());
    }

    #[test]
    fn a_row_keeps_its_line_and_its_offset() {
        let text = joined(MANIFEST);
        let mut pieces = vec![MANIFEST.to_owned()];
        pieces.extend(sections(&text).into_iter().flat_map(Section::quoted));
        assert_eq!(pieces[4].lines().nth(4), Some("1,2  "));

        let quoted = pieces.join("\n");
        let span = sections(&text)[1].rows()[1].span;
        assert_eq!(
            (quoted.len(), &quoted[span.start..span.end]),
            (text.len(), "1,2")
        );
    }
}
