//! Splits a log into lines. Each state of a progress bar is a line.

use std::ops::Range;

use console::strip_ansi_codes;
use kit_files::text::decode_printed;

/// Returns the text of a log without colour codes.
pub(super) fn plain_text(log: &[u8]) -> String {
    let text = decode_printed(log);
    // Searching for one byte is much faster than parsing a long log without codes.
    if text.contains('\u{1b}') {
        strip_ansi_codes(&text).into_owned()
    } else {
        text.into_owned()
    }
}

/// Returns the ranges of the lines that are not blank.
pub(super) fn ranges(text: &str) -> impl Iterator<Item = Range<usize>> {
    let mut start = 0;
    memchr::memchr2_iter(b'\n', b'\r', text.as_bytes())
        .chain([text.len()])
        .map(move |end| std::mem::replace(&mut start, end + 1)..end)
        .filter(|range| !text[range.clone()].trim_start().is_empty())
}

/// How long a line stays on the screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Permanence {
    Permanent,
    /// A tqdm bar before a line break, which may be drawn again after a message or a nested bar.
    Bar,
    /// An intermediate state of a progress bar.
    Redrawn,
}

/// The printed line of each row of an output. A file of results has none.
#[derive(Debug, Default)]
pub(crate) struct Lines {
    pub(super) text: String,
    pub(super) rows: Vec<Range<usize>>,
}

impl Lines {
    pub(crate) const fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    pub(crate) fn get(&self, row: usize) -> Option<&str> {
        Some(&self.text[self.rows.get(row)?.clone()])
    }

    /// Returns the first row of a row's line. A line that reports several methods has several rows.
    pub(crate) fn first_row(&self, row: usize) -> usize {
        match self.rows.get(row) {
            Some(line) if row > 0 && self.rows[row - 1] == *line => {
                self.rows.partition_point(|other| other.start < line.start)
            }
            _ => row,
        }
    }

    /// Returns the lines from a row back to an `earlier` one, which is left out.
    pub(crate) fn back_from(
        &self,
        row: usize,
        earlier: Option<usize>,
    ) -> impl Iterator<Item = &str> {
        let end = |row: usize| self.rows.get(row).map_or(0, |line| line.end);
        self.text[earlier.map_or(0, end)..end(row)].lines().rev()
    }

    /// Returns whether two rows are in one printed table, with no border between them.
    pub(crate) fn share_table(&self, first: usize, second: usize) -> bool {
        let (Some(first), Some(second)) = (self.rows.get(first), self.rows.get(second)) else {
            return false;
        };
        let mut lines = self.text[first.start..second.end].lines();
        lines.all(|line| line.starts_with(['|', '│']) && line.trim_end().ends_with(['|', '│']))
    }

    pub(crate) fn permanence(&self, row: usize) -> Permanence {
        let Some(range) = self.rows.get(row) else {
            return Permanence::Permanent;
        };
        let (line, rest) = (&self.text[range.clone()], &self.text[range.end..]);

        let is_overwritten =
            rest.starts_with('\r') && !rest.trim_start_matches('\r').starts_with('\n');
        if is_overwritten || is_unfinished_keras_bar(line) {
            Permanence::Redrawn
        } else if line.contains("%|") {
            Permanence::Bar
        } else {
            Permanence::Permanent
        }
    }
}

/// Returns whether a line starts like `3/9 [==>...]`. Without a terminal, Keras may print each state on a new line.
fn is_unfinished_keras_bar(line: &str) -> bool {
    let Some((fraction, bar)) = line.trim_start().split_once(' ') else {
        return false;
    };
    ["━", "[=", "[>", "[."]
        .iter()
        .any(|start| bar.starts_with(start))
        && fraction
            .split_once('/')
            .is_some_and(|(done, total)| done != total)
}
