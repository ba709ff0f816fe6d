//! The LIBSVM format: `label index:value …`, with zeros omitted.

use harness_cell::user_file::excerpt;

use crate::limits::count;
use crate::memory::check_memory;
use crate::number::value;
use crate::options::DecimalSign;
use crate::rows::is_comment;
use crate::table::MOST_CELLS;
use crate::text::lines;

/// Labelled rows in compressed sparse row form.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct SparseRows {
    /// The label of every row.
    pub labels: Vec<f64>,
    /// The column, from 0, and the value of all entries, row by row; columns increase within a row.
    pub entries: Vec<(u32, f64)>,
    /// The end offset of each row in `entries`.
    pub ends: Vec<usize>,
    /// The largest index that occurs, which is the minimum number of columns.
    pub width: usize,
    /// The first line with that index.
    pub widest_line: usize,
}

impl SparseRows {
    /// Returns the entries of each row.
    pub fn rows(&self) -> impl Iterator<Item = &[(u32, f64)]> {
        let starts = std::iter::once(&0).chain(&self.ends);
        starts
            .zip(&self.ends)
            .map(|(start, end)| &self.entries[*start..*end])
    }

    /// Reads a text. `#` starts a comment anywhere; `%` and `//` do at the start of a line.
    ///
    /// # Errors
    /// A malformed line, more than [`MOST_CELLS`] entries, or too little memory.
    pub fn read(text: &str) -> Result<Self, String> {
        let entries = count(text.as_bytes(), b':');
        if entries > MOST_CELLS {
            return Err(format!(
                "the limit is {MOST_CELLS} entries, so use a subset"
            ));
        }
        let task = format!("storing {entries} entries");
        check_memory(&task, entries * size_of::<(u32, f64)>(), 1)?;

        let mut rows = Self::default();
        rows.entries.reserve_exact(entries);
        for (line, text) in lines(text) {
            rows.push_line(line, text)?;
        }

        if rows.labels.is_empty() {
            return Err("there are no rows; a row is `label index:value …`".to_owned());
        }
        Ok(rows)
    }

    /// Appends the row on a line, unless the line is blank or a comment.
    fn push_line(&mut self, line: usize, text: &str) -> Result<(), String> {
        let mut words = content(text).split_whitespace();
        let Some(label) = words.next() else {
            return Ok(());
        };
        let invalid =
            |word: &str, reason: &str| format!("line {line}: `{}` {reason}", excerpt(word));
        let label = finite(label)
            .ok_or_else(|| invalid(label, "is not a label; expected a finite number"))?;

        let mut last = 0;
        for word in words {
            let (index, value) = entry(word).map_err(|reason| invalid(word, reason))?;
            if index <= last {
                return Err(invalid(word, "is out of order; indices must increase"));
            }
            self.entries.push((index - 1, value));
            last = index;
        }

        if last as usize > self.width {
            self.width = last as usize;
            self.widest_line = line;
        }
        self.ends.push(self.entries.len());
        self.labels.push(label);
        Ok(())
    }
}

/// Returns a line without its comment.
fn content(line: &str) -> &str {
    if is_comment(line.trim_start()) {
        return "";
    }
    line.split('#').next().unwrap_or_default()
}

fn finite(word: &str) -> Option<f64> {
    // Without a header or options, nothing tells what the comma in `1,234` means.
    if word.contains(',') {
        return None;
    }
    value(word, DecimalSign::Point).filter(|value| value.is_finite())
}

fn entry(word: &str) -> Result<(u32, f64), &'static str> {
    let allowed = "is not `index:value` with an index from 1 and a finite value";
    let (index, value) = word.split_once(':').ok_or(allowed)?;
    match (index, index.parse()) {
        ("qid", _) => Err("is for ranking; delete all `qid:…`"),
        (_, Ok(0)) => Err("has index 0, but indices start at 1; in scikit-learn, use \
             `dump_svmlight_file(…, zero_based=False)`"),
        (_, Ok(index)) => finite(value).map(|value| (index, value)).ok_or(allowed),
        (_, Err(_)) => Err(allowed),
    }
}

/// Returns whether the first row is a label followed only by `index:value` pairs.
pub fn is_sparse(text: &str) -> bool {
    for (_, line) in lines(text) {
        let mut words = content(line).split_whitespace();
        if let (Some(label), Some(first)) = (words.next(), words.next()) {
            return finite(label).is_some() && is_entry(first) && words.all(is_entry);
        }
    }
    false
}

fn is_entry(word: &str) -> bool {
    word.split_once(':')
        .is_some_and(|(index, _)| index == "qid" || index.parse::<u32>().is_ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_are_read_or_refused_by_line() {
        let text = "+1 1:0.5 4:-2e-1 # a comment\n\n-1 2:1\r\n-1\n";
        let rows = SparseRows::read(text).expect("sound");
        assert!(is_sparse(text));
        assert_eq!(
            (rows.labels.as_slice(), rows.width, rows.widest_line),
            (&[1.0, -1.0, -1.0][..], 4, 1)
        );
        let rows: Vec<_> = rows.rows().collect();
        assert_eq!(rows, [&[(0, 0.5), (3, -0.2)][..], &[(1, 1.0)], &[]]);
        for (text, fragment) in [
            ("", "there are no rows"),
            ("+1 1:1\nyes 1:1", "line 2: `yes` is not a label"),
            ("nan 1:1", "line 1: `nan` is not a label"),
            ("1 2:nan", "line 1: `2:nan` is not `index:value`"),
            ("1 4294967296:1", "line 1: `4294967296:1` is not"),
            ("1 2:1 2:1", "line 1: `2:1` is out of order"),
            ("1 0:1", "zero_based=False"),
            ("1 qid:3 1:1", "delete all `qid:…`"),
        ] {
            let refused = SparseRows::read(text).expect_err(text);
            assert!(refused.contains(fragment), "{refused}");
        }
    }

    #[test]
    fn a_colon_alone_is_not_libsvm() {
        for text in [
            "Measured: May\nx,y\n1,2\n",
            "# made 10:30\n1,2\n",
            "1 2\n",
            "10:30 1:2\n",
        ] {
            assert!(!is_sparse(text), "{text}");
        }
    }
}
