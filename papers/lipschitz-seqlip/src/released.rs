//! The function `lipschitz_second_order_ub` of the authors' code, and an experiment on it.
//!
//! It multiplies by V where the formula has Vᵀ, so its value is not an upper bound. It also depends
//! on the signs that the singular value decomposition happens to give the singular vectors.

use harness_cell::ranges::{AtLeastOne, BoundedInt};
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use harness_numerics::normal::normal_vector;
use kit_spectra::{Matrix, Svd};
use serde::Deserialize;

use crate::chain::{Chain, SeqLip, scale_vectors};
use crate::interface::Interface;

/// Returns the value of the released function with exact maxima. [`Chain::released`] is the same
/// function with the transpose corrected.
///
/// Returns `None` if a layer after the first has a rank strictly between 1 and its number of inputs.
/// The value then depends on an arbitrary basis of the null space.
pub fn released_function(chain: &Chain) -> Option<f64> {
    let factors = chain
        .layers
        .windows(2)
        .map(|pair| released_factor(&pair[0], &pair[1]));
    let outer_factor = (chain.layers.first()?.norm() * chain.layers.last()?.norm()).sqrt();
    Some(outer_factor * factors.product::<Option<f64>>()?)
}

fn released_factor(earlier: &Svd, later: &Svd) -> Option<f64> {
    if later.values.len() == 1 {
        return Some((earlier.norm() * later.norm()).sqrt());
    }
    if later.right.rows != later.right.columns {
        return None;
    }

    // The correct formula does not transpose the later layer's vectors here.
    let full_values = false;
    let left = scale_vectors(&later.right.transposed(), &later.values, full_values);
    let right = scale_vectors(&earlier.left, &earlier.values, full_values);
    Some(Interface::new(left, right).exact())
}

/// The variant of the released function.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum FunctionVariant {
    /// With V, as released.
    Released,
    /// With Vᵀ.
    Corrected,
}

impl FunctionVariant {
    fn value(self, seqlip: &SeqLip) -> f64 {
        match self {
            Self::Released => released_function(&seqlip.chain).unwrap_or(f64::NAN),
            Self::Corrected => seqlip.chain.released(&seqlip.maxima),
        }
    }
}

/// The released function on two square Gaussian layers, where SeqLip is the exact constant.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct ReleasedOnTwoLayers {
    function: FunctionVariant,
    width: BoundedInt<2, 24>,
    networks: AtLeastOne,
}

impl Experiment for ReleasedOnTwoLayers {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut rng = cell.stream("matrices")?;
        let n = self.width.size();

        let mut violations = 0.0;
        let mut smallest = f64::INFINITY;
        for _ in 0..self.networks.get() {
            cell.check_stop()?;
            let layers = [(); 2].map(|()| Matrix::new(n, normal_vector(&mut rng, 1.0, n * n)));
            let exact = SeqLip::new(Chain::new(&layers));
            let ratio = self.function.value(&exact) / exact.bound();
            violations += f64::from(ratio < 1.0 - 1e-9);
            smallest = smallest.min(ratio);
        }

        cell.scalars(&[
            ("violations", violations / self.networks.get() as f64),
            ("smallest-ratio", smallest),
        ])?;
        Ok(Outcome::Done)
    }
}
