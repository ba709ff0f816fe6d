//! `PathCond` and its baselines: function-preserving transformations applied before training.

use harness_cell::user_file::remark;
use harness_numerics::elementary::{exp, ln};
use harness_numerics::kernels::{matrix_vector, transposed_vector};
use harness_numerics::random::{shuffle, uniform};
use rand::Rng;
use serde::Deserialize;

use crate::criterion::Criterion;
use crate::network::{ReluNetwork, Rescaling};

/// The transformation applied to a network before training.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Method {
    /// No transformation.
    Original,
    /// The paper's method.
    PathCond,
    /// Equalises the norms of each neuron's incoming and outgoing weights (Stock et al. 2019).
    EqualNorms,
    /// Rescales each hidden neuron by a random factor.
    RandomFactors,
    /// `RandomFactors` followed by `PathCond`.
    PathCondOfRandom,
    /// Permutes the neurons within each hidden layer.
    Renamed,
    /// The factors of `PathCond`, randomly permuted within each layer.
    ShuffledPathCond,
    /// The factors of `PathCond`, averaged within each layer.
    PathCondOfLayers,
}

impl Method {
    /// Returns the transformed network. Random factors lie between 1/`largest_factor` and
    /// `largest_factor`.
    pub fn start(
        self,
        network: &ReluNetwork,
        largest_factor: f64,
        rng: &mut impl Rng,
    ) -> ReluNetwork {
        match self {
            Self::Original => network.clone(),
            Self::PathCond => network.rescaled(&path_cond(network)),
            Self::EqualNorms => network.rescaled(&equal_norms(network)),
            Self::RandomFactors => network.rescaled(&random_factors(network, largest_factor, rng)),
            Self::PathCondOfRandom => {
                let copy = network.rescaled(&random_factors(network, largest_factor, rng));
                copy.rescaled(&path_cond(&copy))
            }
            Self::Renamed => network.renamed(rng),
            Self::ShuffledPathCond => {
                let mut z = path_cond(network);
                for layer in &mut z {
                    shuffle(rng, layer);
                }
                network.rescaled(&z)
            }
            Self::PathCondOfLayers => {
                let means = layer_means(&path_cond(network));
                let layers = network.widths.iter().zip(means);
                network.rescaled(&layers.map(|(width, mean)| vec![mean; *width]).collect())
            }
        }
    }
}

fn path_cond(network: &ReluNetwork) -> Rescaling {
    Criterion::of(network).path_cond()
}

/// Returns the mean of z in each layer.
pub fn layer_means(z: &Rescaling) -> Vec<f64> {
    z.iter()
        .map(|layer| layer.iter().sum::<f64>() / layer.len() as f64)
        .collect()
}

/// Draws λ log-uniformly between 1/q and q for each hidden neuron.
pub fn random_factors(network: &ReluNetwork, q: f64, rng: &mut impl Rng) -> Rescaling {
    let mut z = network.no_rescaling();
    let max = 2.0 * ln(q);
    for z in z[1..network.layers()].iter_mut().flatten() {
        *z = uniform(rng, -max, max);
    }
    z
}

/// Returns the rescaling that gives each hidden neuron's incoming weights and bias the same norm as
/// its outgoing weights.
pub fn equal_norms(network: &ReluNetwork) -> Rescaling {
    const SWEEPS: usize = 10_000;
    const TOLERANCE: f64 = 1e-4;

    let squares: Vec<[Vec<f64>; 2]> = (1..=network.layers()).map(|l| network.squares(l)).collect();
    let mut z = network.no_rescaling();
    for _ in 0..SWEEPS {
        let mut largest_change = 0.0_f64;
        for layer in 1..network.layers() {
            let width = network.widths[layer];
            let [weights, biases] = &squares[layer - 1];
            let inverses: Vec<f64> = z[layer - 1].iter().map(|z| exp(-z)).collect();
            let mut into = vec![0.0; width];
            transposed_vector(weights, &inverses, &mut into);

            let [next_weights, _] = &squares[layer];
            let factors: Vec<f64> = z[layer + 1].iter().map(|z| exp(*z)).collect();
            let mut out_of = vec![0.0; width];
            matrix_vector(next_weights, &factors, &mut out_of);

            let norms = into.iter().zip(biases).zip(out_of);
            for (z, ((into, bias), out_of)) in z[layer].iter_mut().zip(norms) {
                let balanced = 0.5 * ln(out_of / (into + bias));
                // A dead neuron has no optimal factor.
                if balanced.is_finite() {
                    largest_change = largest_change.max((balanced - *z).abs());
                    *z = balanced;
                }
            }
        }
        if largest_change < TOLERANCE {
            return z;
        }
    }

    let message = format!("equal norms were not reached in {SWEEPS} sweeps");
    remark("path-conditioned-training", &message);
    z
}
