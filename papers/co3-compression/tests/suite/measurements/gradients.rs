//! The sampled gradients on which distributions and quantisers are compared.

use std::sync::LazyLock;

use harness_numerics::kernels::axpy;
use harness_numerics::random::uniform_below;
use harness_testkit::Cells;
use harness_testkit::conformance::dataset;
use kit_nets::{Activation, Network};
use kit_training::digits;

use super::{cells, gradient};

/// The axes of the cells that see [`MATRICES`].
pub(super) const AXES: &str = "phase=late least-width=9 most-width=16";

/// The gradients of replicate 0, late in training.
pub(super) static MATRICES: LazyLock<Vec<Vec<f64>>> =
    LazyLock::new(|| sample(&cells(), &[30, 100, 300, 600]).matrices);

pub(super) struct Sample {
    pub(super) hidden_layers: usize,
    /// The non-zero entries of each weight gradient that has at least 100 of them.
    pub(super) matrices: Vec<Vec<f64>>,
}

/// Trains a random network, and samples its gradients after these numbers of SGD steps.
pub(super) fn sample(cells: &Cells, steps: &[usize]) -> Sample {
    let mut rng = cells.stream("network");
    let [images, _] = digits(&dataset("digits"), 1400, &mut rng);
    let hidden_layers = 2 + uniform_below(&mut rng, 2) as usize;
    let mut widths = vec![64];
    widths.extend((0..hidden_layers).map(|_| 9 + uniform_below(&mut rng, 8) as usize));
    widths.push(10);
    let network = Network::dense(&widths, Activation::Relu { slope_at_zero: 0.0 });
    let mut parameters = network.normal(2.0, &mut rng);

    let mut rng = cells.stream("batches");
    let mut history = Vec::new();
    for step in 0..=steps[steps.len() - 1] {
        let batch = images.select(&[(); 32].map(|()| uniform_below(&mut rng, 1400)));
        history.push(gradient(&network, &parameters, &batch));
        axpy(-0.2, &history[step], &mut parameters);
    }

    let mut matrices = Vec::new();
    for step in steps {
        for layer in network.parameter_ranges() {
            let mut entries = history[*step][layer.weights.clone()].to_vec();
            entries.retain(|x| *x != 0.0);
            if entries.len() >= 100 {
                matrices.push(entries);
            }
        }
    }
    Sample {
        hidden_layers,
        matrices,
    }
}

/// Returns the geometric mean of each statistic over the matrices.
pub(super) fn geometric_means<const N: usize>(
    matrices: &[Vec<f64>],
    mut statistics: impl FnMut(&[f64]) -> [f64; N],
) -> [f64; N] {
    let mut products = [1.0; N];
    for entries in matrices {
        for (product, value) in products.iter_mut().zip(statistics(entries)) {
            assert!(value.is_finite() && value > 0.0);
            *product *= value;
        }
    }
    products.map(|product| libm::pow(product, 1.0 / matrices.len() as f64))
}
