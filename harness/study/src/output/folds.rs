//! Refuses a cross-validation within one run, whose last value describes only its last fold.

use std::collections::BTreeSet;

use serde_json::json;

use super::Output;
use super::steps::{Entry, latest};

impl Output {
    /// Refuses a metric whose values belong to several folds.
    pub(super) fn check_folds(&self, metric: &str, values: &[(usize, f64)]) -> Result<(), String> {
        self.describe_folds(metric, values).map_or(Ok(()), Err)
    }

    /// Returns the problem and its remedy; `None` if the values belong to one fold, or end with a summary.
    fn describe_folds(&self, metric: &str, values: &[(usize, f64)]) -> Option<String> {
        let &(last_row, _) = values.last()?;
        let &Entry { row, step: fold } = latest(&self.folds, last_row)?;
        let first = latest(&self.folds, values[0].0);
        let folds: BTreeSet<u64> = self.folds.iter().map(|entry| entry.step as u64).collect();

        let last_line = self.lines.get(last_row)?.to_lowercase();
        let first_line = self.lines.get(values[0].0)?.to_lowercase();
        let is_summary = ["final", "mean", "average"]
            .iter()
            .any(|word| last_line.contains(word) && !first_line.contains(word));
        if is_summary
            || folds.len() < 2
            || first.is_some_and(|first| first.step.total_cmp(&fold).is_eq())
        {
            return None;
        }

        let (heading, after) = around_number(self.lines.get(row)?, "fold")?;
        // A label extends to the next text of its pattern, or else to the end of the line.
        let end: String = after
            .trim_end()
            .chars()
            .take(if after.starts_with(' ') { 2 } else { 1 })
            .collect();
        let mut patterns = vec![format!("{heading}{{fold}}{end}")];
        for (name, entries) in &self.columns {
            let line = self.lines.get(entries.first()?.0)?;
            patterns
                .extend(around_number(line, name).map(|(label, _)| format!("{label}{{{name}}}")));
        }
        let pattern = if patterns.len() > self.columns.len() {
            format!("`pattern = {}`", json!(patterns))
        } else {
            format!("the further `pattern` {}", json!(patterns[0]))
        };

        Some(format!(
            "the run prints `{metric}` for several folds, and its last value scores only `{heading}{fold}`; to score all folds, add `fold = {:?}` to `axes`, and `folds = \"fold\"` and {pattern} to [study]",
            Vec::from_iter(folds)
        ))
    }
}

/// Returns the text from a name up to its number, and the text after that number's first digits.
fn around_number<'a>(line: &'a str, name: &str) -> Option<(&'a str, &'a str)> {
    let lower = line.to_ascii_lowercase();
    lower
        .match_indices(&name.to_ascii_lowercase())
        .find_map(|(start, _)| {
            let number = line[start + name.len()..]
                .trim_start_matches(|c: char| !c.is_alphanumeric() && c != '-');
            let after = number.trim_start_matches(|c: char| c.is_ascii_digit() || c == '-');
            (after.len() < number.len()).then(|| (&line[start..line.len() - number.len()], after))
        })
}
