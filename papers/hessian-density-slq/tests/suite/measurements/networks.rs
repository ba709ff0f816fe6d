//! The cells' networks, built and trained from the same random streams.

use harness_numerics::kernels::{dot, norm};
use harness_testkit::Cells;
use harness_testkit::conformance::dataset;
use hessian_density_slq::PAPER;
use hessian_density_slq::training::{Descent, Landscape, Problem, Statistics};
use kit_nets::{Activation, Network};
use kit_spectra::Matrix;

use crate::BATCH_NORMALISATION;

/// A network with the widths 16, 4, 4 and 10, and four batches in an epoch.
pub(super) const SIZE: &str = "pixels=16 parameters=138 samples=100";
pub(super) const STEP_SIZE: f64 = 0.3;

pub(super) fn cells() -> Cells {
    Cells::new(&PAPER)
        .with_dataset(dataset("digits"))
        .with_tolerance(1e-6, 1e-10)
}

/// Builds the problem of [`SIZE`] for these values of the axes `network` and `inputs`.
pub(super) fn problem(cells: &Cells, network: &str, inputs: &str) -> Problem {
    pooled_problem(cells, network, inputs, 2)
}

/// Like [`problem`], with pixels averaged in squares of side `block`.
pub(super) fn pooled_problem(cells: &Cells, network: &str, inputs: &str, block: usize) -> Problem {
    let [images, _] = kit_training::digits(&dataset("digits"), 100, &mut cells.stream("digits"));
    let mut images = images.pooled(block);

    let mut centred = images.inputs.clone();
    for pixel in 0..images.width {
        let mean = (0..100).map(|row| images.row(row)[pixel]).sum::<f64>() / 100.0;
        centred[pixel..]
            .iter_mut()
            .step_by(images.width)
            .for_each(|x| *x -= mean);
    }
    let shrinkage = norm(&centred) / norm(&images.inputs);
    match inputs {
        "centred" => images.inputs = centred,
        "scaled" => images.inputs.iter_mut().for_each(|x| *x *= shrinkage),
        _ => {}
    }

    let plain = Network::dense(&[images.width, 4, 4, 10], Activation::Tanh);
    let network = if network == "plain" {
        plain
    } else {
        plain.normalised(BATCH_NORMALISATION, false)
    };
    Problem {
        start: network.normal(1.0, &mut cells.stream("weights")),
        network,
        images,
    }
}

/// Returns all iterates of SGD, which compares its loss with the target after every ten steps.
pub(super) fn iterates(cells: &Cells, problem: &Problem, target: f64) -> Vec<Vec<f64>> {
    let mut descent = Descent::new(problem, STEP_SIZE, Statistics::Batch, cells.stream("order"));
    let mut landscape = Landscape::new(problem, false);
    let mut iterates = vec![problem.start.clone()];
    while landscape.visit(&descent.parameters) > target {
        assert!(descent.steps < 1000, "the network does not train");
        for _ in 0..10 {
            descent.step();
            iterates.push(descent.parameters.clone());
        }
    }
    iterates
}

/// All eigenpairs of a Hessian, in descending order.
pub(super) struct Eigenpairs {
    pub(super) values: Vec<f64>,
    vectors: Matrix,
}

impl Eigenpairs {
    /// Uses Jacobi rotations, which share no code with the experiments' eigensolvers.
    pub(super) fn at(problem: &Problem, point: &[f64], held: bool) -> Self {
        let mut landscape = Landscape::new(problem, held);
        landscape.visit(point);
        let mut hessian = landscape.hessian();

        // The shifted matrix is positive definite, so its SVD is its eigendecomposition.
        let shift = norm(&hessian);
        hessian
            .iter_mut()
            .step_by(point.len() + 1)
            .for_each(|entry| *entry += shift);
        let svd = Matrix::new(point.len(), hessian).svd();
        Self {
            values: svd.values.iter().map(|value| value - shift).collect(),
            vectors: svd.right,
        }
    }

    /// Returns a vector's coordinates in the eigenbasis.
    pub(super) fn coordinates(&self, vector: &[f64]) -> Vec<f64> {
        (0..vector.len())
            .map(|index| dot(self.vectors.row(index), vector))
            .collect()
    }
}
