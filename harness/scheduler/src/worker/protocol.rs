//! The worker protocol: one line of JSON per request and reply, as specified in `docs/workers.md`.

use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};

use harness_core::running::CellContext;
use harness_core::{Cell, CellError, CellResult, Outcome, Value};
use serde::de::{Error, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

use crate::key::first_eight;
use crate::plan::Point;
use crate::replay::Reading;

/// The number of characters shown from an invalid reply.
const EXCERPT: usize = 60;

/// The request to run one cell.
#[derive(Debug, Serialize)]
pub(super) struct Request<'a> {
    cell: String,
    experiment: &'a str,
    axes: BTreeMap<&'a str, serde_json::Value>,
    replicate: u32,
    seeds: BTreeMap<&'a str, u64>,
    checkpoints: &'a [u64],
    datasets: BTreeMap<&'a str, PathBuf>,
    /// Whether the reply should have the times of the cell's marks.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) timed: bool,
}

impl<'a> Request<'a> {
    /// # Errors
    /// None for a valid manifest.
    pub(super) fn new(
        cell: &'a Cell,
        point: &'a Point<'_>,
        datasets: &Path,
        context: &'a CellContext<'_>,
    ) -> Result<Self, CellError> {
        let mut seeds = BTreeMap::new();
        for label in point.experiment.streams.keys() {
            seeds.insert(label.as_str(), seed_from(context.stream(label)?.get_seed()));
        }
        let datasets = std::path::absolute(datasets).unwrap_or_else(|_| datasets.to_owned());

        Ok(Self {
            cell: cell.id().short(),
            experiment: &point.experiment.runs,
            axes: cell
                .axes
                .iter()
                .map(|(name, value)| (name, to_json(value)))
                .collect(),
            replicate: cell.replicate,
            seeds,
            checkpoints: context.checkpoints(),
            datasets: point
                .datasets
                .iter()
                .map(|name| (*name, datasets.join(name)))
                .collect(),
            timed: false,
        })
    }

    pub(super) fn line(&self) -> Result<Vec<u8>, CellError> {
        let mut line =
            serde_json::to_vec(self).map_err(|error| CellError::Bug(error.to_string()))?;
        line.push(b'\n');
        Ok(line)
    }
}

/// Derives from a stream's seed an integer that every language represents exactly.
pub(crate) fn seed_from(stream: [u8; 32]) -> u64 {
    u64::from_le_bytes(first_eight(&stream)) >> (u64::BITS - f64::MANTISSA_DIGITS)
}

fn to_json(value: &Value) -> serde_json::Value {
    match value {
        Value::Bool(flag) => (*flag).into(),
        Value::Int(integer) => (*integer).into(),
        Value::Float(number) => (*number).into(),
        Value::Text(word) => match word.strip_prefix("file:").map(std::path::absolute) {
            // The path is relative to the user's folder, but the worker runs in the paper's.
            Some(Ok(path)) => format!("file:{}", path.display()).into(),
            _ => word.as_str().into(),
        },
    }
}

/// The reply to a request.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Reply {
    cell: String,
    #[serde(default)]
    pub(super) error: Option<String>,
    #[serde(default)]
    outcome: ReplyOutcome,
    #[serde(default)]
    step: u64,
    #[serde(default)]
    scalars: BTreeMap<String, Number>,
    #[serde(default)]
    curves: BTreeMap<String, Vec<(u64, Number)>>,
    #[serde(default)]
    pub(super) times: Option<Reading>,
}

#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum ReplyOutcome {
    #[default]
    Done,
    Diverged,
    Converged,
    OutOfBudget,
}

impl Reply {
    /// Parses the reply for a cell.
    pub(super) fn read(line: &[u8], cell: &str) -> Result<Self, String> {
        let reply: Self = serde_json::from_slice(line).map_err(|error| {
            let text = String::from_utf8_lossy(line);
            let excerpt: String = text.chars().take(EXCERPT).collect();
            format!(
                "`{excerpt}` ({error}); only answers may go to standard output, \
                 each on a line of its own"
            )
        })?;

        if reply.cell == cell {
            Ok(reply)
        } else {
            let other = reply.cell.chars().take(EXCERPT).collect::<String>();
            Err(format!("it answers for cell `{other}`, not for `{cell}`"))
        }
    }

    /// Records the reply's metrics in the cell's context.
    pub(super) fn record(self, context: &CellContext<'_>) -> CellResult {
        for (metric, value) in &self.scalars {
            context.scalar(metric, value.0)?;
        }
        for (metric, points) in &self.curves {
            for (step, value) in points {
                context.at(*step, &[(metric, value.0)])?;
            }
        }

        let step = self.step;
        Ok(match self.outcome {
            ReplyOutcome::Done => Outcome::Done,
            ReplyOutcome::Diverged => Outcome::Diverged { step },
            ReplyOutcome::Converged => Outcome::Converged { step },
            ReplyOutcome::OutOfBudget => Outcome::OutOfBudget { step },
        })
    }
}

/// A JSON number or a numeric string. JSON has no infinity, and parsing its numbers may change the last bit.
#[derive(Clone, Copy, Debug)]
struct Number(f64);

impl<'de> Deserialize<'de> for Number {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Reader;

        impl Visitor<'_> for Reader {
            type Value = Number;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a number")
            }

            fn visit_f64<E: Error>(self, value: f64) -> Result<Number, E> {
                Ok(Number(value))
            }

            fn visit_u64<E: Error>(self, value: u64) -> Result<Number, E> {
                Ok(Number(value as f64))
            }

            fn visit_i64<E: Error>(self, value: i64) -> Result<Number, E> {
                Ok(Number(value as f64))
            }

            fn visit_str<E: Error>(self, word: &str) -> Result<Number, E> {
                word.parse()
                    .map(Number)
                    .map_err(|_| E::invalid_value(serde::de::Unexpected::Str(word), &self))
            }
        }

        deserializer.deserialize_any(Reader)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_as_text_keep_every_bit() {
        let read = |text: &str| {
            let line = format!(r#"{{"cell": "c", "scalars": {{"x": {text}}}}}"#);
            Reply::read(line.as_bytes(), "c").map(|reply| reply.scalars["x"].0.to_bits())
        };
        let mut bits = 1_u64;
        for _ in 0..2000 {
            bits = bits.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            let number = f64::from_bits(bits);
            if number.is_finite() {
                assert_eq!(read(&format!("\"{number:e}\"")), Ok(number.to_bits()));
            }
        }
        assert_eq!(read("0.25"), Ok(0.25_f64.to_bits()));
        assert_eq!(read("\"-inf\""), Ok(f64::NEG_INFINITY.to_bits()));
        assert!(read("\"many\"").is_err() && read("NaN").is_err());
    }
}
