//! Reads the metrics of one run from the files that it wrote.

use std::collections::BTreeMap;

use harness_core::manifest::Study;
use serde_json::Value;

use super::STEPS;
use super::columns::{Columns, number};

/// Named numbers in the order in which a script reported them. Each has the index of its row.
#[derive(Debug, Default)]
pub(super) struct Output {
    pub(super) columns: BTreeMap<String, Vec<(usize, f64)>>,
    rows: usize,
}

impl Output {
    pub(super) fn push(&mut self, name: &str, row: usize, value: f64) {
        self.columns
            .entry(name.to_owned())
            .or_default()
            .push((row, value));
        self.rows = self.rows.max(row + 1);
    }

    /// Parses CSV, JSON or JSON Lines, whatever the file is called.
    pub(super) fn parse(bytes: &[u8]) -> Result<Self, String> {
        let mut output = Self::default();
        if matches!(bytes.trim_ascii_start().first(), Some(b'{' | b'[')) {
            for document in serde_json::Deserializer::from_slice(&quote_numbers(bytes)).into_iter()
            {
                output.add_json(
                    "",
                    &document.map_err(|error| format!("line {}: invalid JSON", error.line()))?,
                );
            }
        } else {
            for column in Columns::read(bytes, &|_| true)?.all {
                let numbers = column
                    .cells()
                    .enumerate()
                    .filter_map(|(row, cell)| Some((row, number(cell)?)));
                let numbers = numbers.collect();
                output.columns.insert(column.name, numbers);
            }
        }
        Ok(output)
    }

    /// Adds a document. Each object in an array is a row, as in Hugging Face's `log_history`, and arrays of numbers
    /// are columns, as in the history of Keras. The document's own numbers form the last row.
    fn add_json(&mut self, prefix: &str, document: &Value) {
        let mut leaves = Vec::new();
        flatten(prefix.to_owned(), document, &mut leaves);
        let first = self.rows;
        for (name, leaf) in &leaves {
            for (index, item) in leaf.as_array().into_iter().flatten().enumerate() {
                if let Some(value) = item.as_str().and_then(number) {
                    self.push(name, first + index, value);
                } else if item.is_object() {
                    self.add_json(name, item);
                }
            }
        }
        let last = self.rows;
        for (name, leaf) in &leaves {
            if let Some(value) = leaf.as_str().and_then(number) {
                self.push(name, last, value);
            }
        }
    }

    /// Returns a metric's steps and values; `None` if it is absent. A nested name may omit its beginning if it
    /// stays unique. Of several values at one step, the last counts.
    pub(super) fn curve(&self, metric: &str, step: Option<&str>) -> Option<Vec<(u64, f64)>> {
        let mut nested = self
            .columns
            .iter()
            .filter(|(name, _)| is_called(name, metric));
        let unique = nested.next().filter(|_| nested.next().is_none());
        let values = self
            .columns
            .get(metric)
            .or(unique.map(|(_, values)| values))?;
        let first = values.first()?.0;
        // The steps must be in the metric's rows, or else precede them, as the heading of an epoch does.
        let find = |is_step: &dyn Fn(&str) -> bool| {
            let columns = self.columns.iter().filter(|(name, _)| is_step(name));
            let latest = |steps: &[(usize, f64)]| {
                steps
                    .iter()
                    .map(|step| step.0)
                    .take_while(|row| *row <= first)
                    .last()
            };
            columns
                .filter_map(|(_, steps)| Some((latest(steps)?, steps)))
                .max_by_key(|(row, _)| *row)
        };
        let steps = match step {
            Some(step) => find(&|name| is_called(name, step)),
            None => STEPS.iter().find_map(|step| {
                find(&|name| Study::name_of(name.rsplit('.').next().unwrap_or(name)) == *step)
            }),
        };
        let mut points: Vec<(f64, f64)> = Vec::new();
        for (row, value) in values {
            let step = steps.map_or(points.len() as f64 + 1.0, |(_, steps)| {
                steps[steps
                    .partition_point(|step| step.0 <= *row)
                    .saturating_sub(1)]
                .1
            });
            points.pop_if(|last| last.0.total_cmp(&step).is_eq());
            points.push((step, *value));
        }
        Some(super::curve(&points).collect())
    }
}

/// Returns whether a dotted path is this name or ends in it.
pub(super) fn is_called(path: &str, name: &str) -> bool {
    path.strip_suffix(name)
        .is_some_and(|start| start.is_empty() || start.ends_with('.'))
}

fn flatten<'a>(path: String, value: &'a Value, leaves: &mut Vec<(String, &'a Value)>) {
    let Some(object) = value.as_object() else {
        return leaves.push((path, value));
    };
    for (key, value) in object {
        flatten(
            if path.is_empty() {
                key.clone()
            } else {
                format!("{path}.{key}")
            },
            value,
            leaves,
        );
    }
}

/// Puts every bare token of a JSON text in quotes. This keeps the last bit of numbers, and admits Python's `NaN`.
fn quote_numbers(json: &[u8]) -> Vec<u8> {
    let mut quoted = Vec::with_capacity(json.len());
    let (mut in_string, mut is_escaped, mut in_token) = (false, false, false);
    for &byte in json {
        let is_token = !in_string && (byte.is_ascii_alphanumeric() || b"+-.".contains(&byte));
        if is_token != in_token {
            quoted.push(b'"');
        }
        quoted.push(byte);
        in_token = is_token;
        in_string ^= byte == b'"' && !is_escaped;
        is_escaped = byte == b'\\' && !is_escaped;
    }
    quoted
}

#[cfg(test)]
mod tests {
    use rand::{RngExt as _, SeedableRng as _};

    use super::*;

    fn curve(text: &str, metric: &str, step: Option<&str>) -> String {
        format!(
            "{:?}",
            Output::parse(text.as_bytes())
                .unwrap()
                .curve(metric, step)
                .unwrap_or_default()
        )
    }

    #[test]
    fn a_half_empty_table_gives_each_metric_its_own_steps() {
        let text = "epoch,step,train,val\n0,4,0.9,\n0,9,0.8,\n0,9,,0.7\n1,19,0.6,\n1,19,,0.5\n";
        assert_eq!(curve(text, "val", None), "[(9, 0.7), (19, 0.5)]");
        assert_eq!(curve(text, "train", Some("epoch")), "[(0, 0.8), (1, 0.6)]");
    }

    #[test]
    fn json_may_be_nested_columnar_or_one_object_per_line() {
        let state = r#"{"best": null, "epoch": 1.0, "global_step": 8, "log_history": [
            {"epoch": 0.5, "loss": 2, "step": 4}, {"epoch": 0.5, "eval_loss": 3, "step": 4},
            {"epoch": 1.0, "eval_loss": NaN, "step": 8}], "note": "a \" 1 \\"}"#;
        assert_eq!(curve(state, "eval_loss", None), "[(4, 3.0), (8, NaN)]");
        assert_eq!(
            curve(state, "eval_loss", Some("epoch")),
            "[(1, 3.0), (2, NaN)]"
        );
        assert_eq!(
            curve(r#"{"t": [0, 5], "a": [3, 2]}"#, "a", Some("t")),
            "[(0, 3.0), (5, 2.0)]"
        );
        assert_eq!(
            curve("{\"a\": 1e-3}\n{\"a\": -2}", "a", None),
            "[(1, 0.001), (2, -2.0)]"
        );
        let splits = r#"{"train": {"acc": 1}, "test": {"acc": 0.5}}"#;
        assert_eq!(curve(splits, "test.acc", None), "[(1, 0.5)]");
        assert_eq!(curve(splits, "acc", None), "[]");
    }

    #[test]
    fn any_steps_give_an_increasing_curve_that_ends_with_the_last_value() {
        let mut rng = rand_chacha::ChaCha8Rng::seed_from_u64(0);
        for _ in 0..300 {
            let (mut csv, mut json, mut last) = ("step,y\n".to_owned(), String::new(), 0.0);
            for _ in 0..rng.random_range(1..6) {
                let step = f64::from(rng.random_range(-1..8)) / 2.0;
                last = f64::from_bits(rng.random::<u64>() >> 2);
                csv.extend([format!("{step},{last:e}\n")]);
                json.extend([format!("{{\"step\":{step},\"y\":{last:e}}}\n")]);
            }
            let points = Output::parse(json.as_bytes())
                .unwrap()
                .curve("y", None)
                .unwrap();
            assert!(points.is_sorted_by(|a, b| a.0 < b.0));
            assert_eq!(points.last().unwrap().1.to_bits(), last.to_bits());
            assert_eq!(curve(&csv, "y", None), format!("{points:?}"));
        }
    }
}
