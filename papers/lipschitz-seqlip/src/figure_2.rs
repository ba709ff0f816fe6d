//! Figure 2: the bounds of random layers with the singular values 1, r, …, r, by depth.
//!
//! Section 7 gives the layers. As in the authors' script, a network has two inputs and one output.

use std::f64::consts::PI;

use harness_cell::ranges::{BoundedInt, OpenFraction};
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared};
use kit_spectra::Svd;
use libm::pow;
use serde::Deserialize;

use crate::chain::{Chain, mean_partial_sum};
use crate::networks::spiked;
use crate::random_layers::Bases;

/// Bounds relative to AutoLip, for random networks of increasing depth.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct BoundsByDepth {
    width: BoundedInt<2, 1000>,
    layers: BoundedInt<2, 32>,
    second_value: OpenFraction,
    bases: Bases,
}

impl Shared for BoundsByDepth {
    const STREAMS: &'static [&'static str] = &["matrices"];
    /// For 1, 2, … layers: greedy SeqLip, and the theorem's bound with and without the terms of the
    /// second singular values.
    type Made = Vec<[f64; 3]>;

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        let mut rng = setup.stream("matrices")?;
        let n = self.width.size();
        let mut map = |outputs, inputs| spiked(outputs, inputs, *self.second_value, &mut rng);
        let output = map(1, n);

        let mut layers: Vec<Svd> = Vec::new();
        let mut inner = 1.0;
        let mut bounds = vec![[1.0; 3]];
        for depth in 2..=self.layers.size() {
            layers.push(map(n, if depth == 2 { 2 } else { n }));
            let all = [&layers[..], std::slice::from_ref(&output)].concat();
            let chain = self.bases.apply_to(Chain { layers: all });

            // Adding a layer changes only the last interface.
            let mut interfaces = chain.interfaces();
            let outer = interfaces.pop().map_or(1.0, |last| last.greedy());
            inner *= interfaces.pop().map_or(1.0, |last| last.greedy());

            let theorem = chain.theorem();
            let [full, first] =
                [0, 1].map(|term| theorem.iter().map(|terms| terms[term]).product());
            bounds.push([inner * outer / chain.autolip(), full, first]);
        }
        Ok(bounds)
    }

    fn bytes(bounds: &Self::Made) -> usize {
        size_of_val(bounds.as_slice())
    }
}

/// The gain per interface with independent singular vectors.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct IndependentBases {
    width: BoundedInt<2, 1000>,
    /// Whether the theorem's bound has the terms of the second singular values.
    second_terms: bool,
}

impl Experiment for IndependentBases {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let predicted = mean_partial_sum(self.width.get() as f64);
        let mut last = [0.0; 3];
        for (interfaces, bounds) in cell.shared::<BoundsByDepth>()?.iter().enumerate() {
            let [seqlip, with_second, without_second] = *bounds;
            let theorem = if self.second_terms {
                with_second
            } else {
                without_second
            };
            let values = [
                ("seqlip", seqlip),
                ("theorem", theorem),
                ("law", pow(predicted, interfaces as f64)),
                ("limit", pow(PI, -(interfaces as f64))),
            ];
            cell.at(interfaces as u64 + 1, &values)?;
            last = [seqlip, theorem, interfaces as f64];
        }

        let [seqlip, theorem, interfaces] = last;
        cell.scalars(&[
            ("seqlip-over-law", pow(seqlip, 1.0 / interfaces) / predicted),
            (
                "theorem-over-law",
                pow(theorem, 1.0 / interfaces) / predicted,
            ),
            ("seqlip-over-theorem", seqlip / theorem),
        ])?;
        Ok(Outcome::Done)
    }
}
