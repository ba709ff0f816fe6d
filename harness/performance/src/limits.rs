//! The machine's peak performance, and the fraction of it that a kernel reaches.
//!
//! The limits are themselves benchmarks, named `machine/…`. A kernel states its work per element in
//! brackets in its group name: `[16 B]` for bytes moved, `[2 flop]` or `[2 flop-f32]` for
//! multiplications and additions, and `[1 exp]` or `[1 tanh]` for function evaluations.

use std::collections::BTreeMap;

use serde::Serialize;

use crate::history::Row;
use crate::quantity;

/// The prefix of benchmarks that measure the machine rather than our code.
pub const MACHINE: &str = "machine/";

/// The bytes that the triad moves per element: it reads two `f64` and writes one.
const TRIAD_BYTES: f64 = 24.0;

/// The limits of one machine at one point.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Limits<'a> {
    /// Pairs of working-set size in bytes and triad bandwidth in bytes per second, smallest size
    /// first.
    pub bandwidth: Vec<(f64, f64)>,
    /// Elements per second of each other benchmark, such as `operations/fused-f64`.
    pub rates: BTreeMap<&'a str, f64>,
}

/// A kernel's throughput relative to the applicable limit. Empty if no limit applies.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Reached {
    /// The throughput, formatted for display.
    pub rate: String,
    /// The percentage of the limit. Empty for function evaluations, which the processor does not limit by itself.
    pub share: String,
}

impl<'a> Limits<'a> {
    /// Reads the limits from the rows of one point.
    pub fn of(rows: impl Iterator<Item = &'a Row>) -> Self {
        let mut limits = Self::default();
        for row in rows {
            let Some(name) = row.bench.strip_prefix(MACHINE) else {
                continue;
            };
            let rate = row.elements as f64 / row.median().value;
            if name.starts_with("triad/") {
                let bytes = row.elements as f64 * TRIAD_BYTES;
                limits.bandwidth.push((bytes, rate * TRIAD_BYTES));
            } else {
                limits.rates.insert(name, rate);
            }
        }
        limits.bandwidth.sort_by(|a, b| a.0.total_cmp(&b.0));
        limits
    }

    /// Compares a benchmark with its limit. Returns `None` if it states no work or the machine was
    /// not measured.
    pub fn reached(&self, row: &Row) -> Option<Reached> {
        let (amount, unit) = row.work.split_once(' ')?;
        let amount: f64 = amount.parse().ok()?;

        let (unit, limit) = match unit {
            "B" => {
                let working_set = amount * row.elements as f64;
                let smallest_fitting = self.bandwidth.iter().find(|(size, _)| *size >= working_set);
                (unit, Some(smallest_fitting.or(self.bandwidth.last())?.1))
            }
            "flop" => (unit, Some(self.peak_flops("f64")?)),
            "flop-f32" => ("flop", Some(self.peak_flops("f32")?)),
            "exp" | "tanh" => (unit, None),
            _ => return None,
        };

        let rate = row.elements as f64 / row.median().value * amount;
        Some(Reached {
            rate: quantity::rate(rate, unit),
            share: limit.map_or_else(String::new, |limit| {
                format!("{:.0} %", 100.0 * rate / limit)
            }),
        })
    }

    /// Returns the higher of the rates with and without fused multiply-add.
    fn peak_flops(&self, precision: &str) -> Option<f64> {
        let names = ["multiply-add", "fused"].map(|form| format!("operations/{form}-{precision}"));
        names
            .iter()
            .filter_map(|name| self.rates.get(name.as_str()))
            .copied()
            .reduce(f64::max)
    }
}
