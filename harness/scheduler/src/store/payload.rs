//! The payload of a record: the cell's identity, key components, outcome and metrics.

use std::collections::BTreeMap;

use harness_core::run::{Curve, Records};
use harness_core::{Cell, Outcome};
use serde::{Deserialize, Serialize};

use crate::key::KeyParts;

/// A cached result.
#[derive(Clone, Debug, PartialEq)]
pub struct Stored {
    /// The cell that produced it.
    pub identity: Identity,
    /// The components of its key.
    pub parts: KeyParts,
    /// The cell's outcome.
    pub outcome: Outcome,
    /// The recorded metrics.
    pub records: Records,
}

/// A textual description of a cell, sufficient to display and compare it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Identity {
    /// The paper's slug.
    pub paper: String,
    /// The experiment's name.
    pub experiment: String,
    /// Axis names with the canonical text of their values, sorted by name.
    pub axes: Vec<(String, String)>,
    /// The zero-based replicate index.
    pub replicate: u32,
}

impl From<&Cell> for Identity {
    fn from(cell: &Cell) -> Self {
        Self {
            paper: cell.paper.to_string(),
            experiment: cell.experiment.to_string(),
            axes: cell
                .axes
                .iter()
                .map(|(name, value)| (name.to_owned(), value.to_string()))
                .collect(),
            replicate: cell.replicate,
        }
    }
}

impl std::fmt::Display for Identity {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}/{}", self.paper, self.experiment)?;
        for (name, value) in &self.axes {
            write!(f, " {name}={value}")?;
        }
        write!(f, " replicate={}", self.replicate)
    }
}

/// The on-disk layout, for reading. Step lists are delta-encoded and shared between curves.
#[derive(Deserialize)]
struct Layout {
    identity: Identity,
    parts: KeyParts,
    outcome: Outcome,
    scalars: BTreeMap<String, f64>,
    step_increments: Vec<Vec<u64>>,
    curves: Vec<(String, u32, Vec<f64>)>,
}

/// The same layout with borrowed fields, for writing without copies.
#[derive(Serialize)]
struct LayoutOf<'a> {
    identity: &'a Identity,
    parts: KeyParts,
    outcome: &'a Outcome,
    scalars: &'a BTreeMap<String, f64>,
    step_increments: Vec<Vec<u64>>,
    curves: Vec<(&'a str, u32, &'a [f64])>,
}

impl Stored {
    /// Serialises the payload.
    pub(crate) fn encode(&self) -> Result<Vec<u8>, postcard::Error> {
        let mut step_lists: Vec<&[u64]> = Vec::new();
        let mut curves = Vec::with_capacity(self.records.curves.len());
        for (name, curve) in &self.records.curves {
            let index = step_lists
                .iter()
                .position(|steps| *steps == curve.steps)
                .unwrap_or(step_lists.len());
            if index == step_lists.len() {
                step_lists.push(&curve.steps);
            }
            curves.push((name.as_str(), index as u32, curve.values.as_slice()));
        }

        postcard::to_allocvec(&LayoutOf {
            identity: &self.identity,
            parts: self.parts,
            outcome: &self.outcome,
            scalars: &self.records.scalars,
            step_increments: step_lists.into_iter().map(increments).collect(),
            curves,
        })
    }

    /// Deserialises a payload, or returns `None` if it is malformed.
    pub(crate) fn decode(bytes: &[u8]) -> Option<Self> {
        let layout: Layout = postcard::from_bytes(bytes).ok()?;
        let step_lists = layout
            .step_increments
            .into_iter()
            .map(running_sums)
            .collect::<Option<Vec<Vec<u64>>>>()?;

        let mut curves = BTreeMap::new();
        for (name, index, values) in layout.curves {
            let steps = step_lists.get(index as usize)?.clone();
            if steps.len() != values.len() {
                return None;
            }
            curves.insert(name, Curve { steps, values });
        }

        Some(Self {
            identity: layout.identity,
            parts: layout.parts,
            outcome: layout.outcome,
            records: Records {
                scalars: layout.scalars,
                curves,
            },
        })
    }
}

/// Returns the names of a payload's paper and experiment, which come first, without decoding the rest.
pub(super) fn names(payload: &[u8]) -> Option<(&str, &str)> {
    postcard::take_from_bytes(payload)
        .ok()
        .map(|(names, _)| names)
}

/// Delta-encodes increasing steps, which makes them more compact.
fn increments(steps: &[u64]) -> Vec<u64> {
    let mut increments = Vec::with_capacity(steps.len());
    let mut previous = 0;
    for &step in steps {
        increments.push(step.wrapping_sub(previous));
        previous = step;
    }
    increments
}

/// Inverts [`increments`]; `None` on overflow.
fn running_sums(mut values: Vec<u64>) -> Option<Vec<u64>> {
    let mut sum = 0_u64;
    for value in &mut values {
        sum = sum.checked_add(*value)?;
        *value = sum;
    }
    Some(values)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::key::KeyDigests;

    #[test]
    fn every_bit_reads_back() {
        let curve = |steps: &[u64], values: &[f64]| Curve {
            steps: steps.to_vec(),
            values: values.to_vec(),
        };
        let nan = f64::from_bits(0x7ff8_0000_0000_1234);
        let records = Records {
            scalars: BTreeMap::from([("a".into(), -0.0), ("b".into(), f64::INFINITY)]),
            curves: BTreeMap::from([
                ("loss".into(), curve(&[0, 1, u64::MAX], &[1.0, nan, 1e-300])),
                ("norm".into(), curve(&[0, 1, u64::MAX], &[1.0, 2.0, 3.0])),
                ("rare".into(), curve(&[7], &[5e-324])),
            ]),
        };
        let stored = Stored {
            identity: Identity {
                paper: "p".into(),
                experiment: "e".into(),
                axes: vec![("a".into(), "1".into())],
                replicate: 3,
            },
            parts: KeyDigests::default().parts(),
            outcome: Outcome::Diverged { step: 9 },
            records,
        };
        let bytes = stored.encode().expect("it can be written");
        let back = Stored::decode(&bytes).expect("it can be read");
        assert_eq!(back.identity, stored.identity);
        assert_eq!(back.outcome, stored.outcome);
        let digest = |stored: &Stored| stored.records.digest(&stored.outcome);
        assert_eq!(digest(&back), digest(&stored));
        assert_eq!(
            back.records.curves["loss"].values[1].to_bits(),
            nan.to_bits()
        );
        assert_eq!(Stored::decode(&bytes[..bytes.len() - 1]), None);
    }
}
