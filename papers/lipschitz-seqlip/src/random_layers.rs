//! Experiments on random layers.

use std::f64::consts::FRAC_1_PI;

use harness_cell::ranges::{AtLeastOne, BoundedInt, Fraction};
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use harness_numerics::kernels::{axpy, dot, norm};
use harness_numerics::normal::normal_vector;
use kit_spectra::{Matrix, orthonormal};
use rand::Rng;
use serde::Deserialize;

use crate::chain::{Chain, autolip, largest_partial_sum, mean_partial_sum};
use crate::convolution::{Convolution, LanczosMethod, Linear, OneLarger, PowerMethod};
use crate::networks::grid;

/// The alignment of the singular vectors of consecutive layers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Bases {
    /// Unchanged.
    Own,
    /// The top singular vectors coincide.
    Aligned,
}

impl Bases {
    pub(crate) fn apply_to(self, chain: Chain) -> Chain {
        match self {
            Self::Own => chain,
            Self::Aligned => chain.aligned(),
        }
    }
}

// ── The norm of a convolution ────────────────────────────────────────────────────────────────────

#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    #[default]
    Power,
    Lanczos,
}

impl Method {
    /// The norm estimate and the change of the power method's vector, for iterations 0, 1, ….
    fn rounds(self, map: &mut dyn Linear, start: Vec<f64>, count: usize) -> Vec<[f64; 2]> {
        let outputs = start.len();
        match self {
            Self::Power => {
                let mut method = PowerMethod::new(map, start, outputs);
                let mut rounds = vec![[method.value(), f64::NAN]];
                for _ in 0..count {
                    let movement = method.step();
                    rounds.push([method.value(), movement]);
                }
                rounds
            }
            Self::Lanczos => {
                let mut method = LanczosMethod::new(map, &start, outputs);
                let mut rounds = vec![[method.value(), f64::NAN]];
                for _ in 0..count {
                    method.step();
                    rounds.push([method.value(), f64::NAN]);
                }
                rounds
            }
        }
    }
}

/// The number of iterations that the power method and the Lanczos method need.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Convolutions {
    side: BoundedInt<3, 256>,
    kernels: BoundedInt<1, 100>,
    /// Whether to use the norm of the kernel reshaped to a matrix.
    reshaped_kernel: bool,
    /// Whether to replace the convolution by a map of the same size whose largest singular value is
    /// 2 % above all others.
    #[serde(default)]
    one_larger: bool,
    #[serde(default)]
    method: Method,
}

impl Convolutions {
    /// Returns the relative error of the norm and the change of the vector, for iterations 0, 1, ….
    fn errors(
        &self,
        mut convolution: Convolution,
        start: Vec<f64>,
        iterations: usize,
    ) -> Vec<[f64; 2]> {
        if self.reshaped_kernel {
            let error = (1.0 - convolution.reshaped().norm() / convolution.norm()).abs();
            return vec![[error, 0.0]; iterations + 1];
        }

        let mut other = OneLarger(0.98);
        let (norm, map): (_, &mut dyn Linear) = if self.one_larger {
            (1.0, &mut other)
        } else {
            (convolution.norm(), &mut convolution)
        };
        self.method
            .rounds(map, start, iterations)
            .into_iter()
            .map(|[value, movement]| [1.0 - value / norm, movement])
            .collect()
    }
}

impl Experiment for Convolutions {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        const CHANNELS: usize = 4;
        const TARGET_ERROR: f64 = 0.01;

        let mut kernels = cell.stream("matrices")?;
        let mut starts = cell.stream("weights")?;
        let count = self.kernels.get() as f64;
        let iterations = cell.last_step() as usize;

        let mut means = vec![[0.0; 2]; iterations + 1];
        let mut needed = 0.0;
        for _ in 0..self.kernels.get() {
            cell.check_stop()?;
            let kernel = normal_vector(&mut kernels, 1.0, CHANNELS * CHANNELS * 9);
            let convolution = Convolution::new(kernel, CHANNELS, self.side.size());
            let start = normal_vector(&mut starts, 1.0, convolution.size());
            let history = self.errors(convolution, start, iterations);

            for ([mean_error, mean_movement], [error, movement]) in means.iter_mut().zip(&history) {
                *mean_error += error / count;
                *mean_movement += movement / count;
            }
            let reached = history.iter().position(|[error, _]| *error <= TARGET_ERROR);
            needed += reached.unwrap_or(iterations) as f64 / count;
        }

        for step in cell.checkpoints() {
            let [error, movement] = means[*step as usize];
            cell.at(*step, &[("error", error), ("movement", movement)])?;
        }
        cell.scalar("rounds-needed", needed)?;
        Ok(Outcome::Done)
    }
}

// ── Branches ─────────────────────────────────────────────────────────────────────────────────────

/// AutoLip on residual networks.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct ResidualNetworks {
    networks: AtLeastOne,
    /// Whether AutoLip accounts for the skip connections.
    skips: bool,
}

/// A residual block h ← h + W₂ ReLU(W₁h + b) in two dimensions. Each of its 8 units holds a row of
/// W₁, a column of W₂ and an entry of b.
type Block = [([f64; 2], [f64; 2], f64); 8];

fn draw_block(rng: &mut impl Rng) -> Block {
    let mut draw = |deviation| {
        let pair = normal_vector(rng, deviation, 2);
        [pair[0], pair[1]]
    };
    std::array::from_fn(|_| (draw(0.3), draw(0.3), draw(1.0)[0]))
}

impl ResidualNetworks {
    /// Returns AutoLip's bound, from a computation graph with two nodes per block.
    fn bound(&self, blocks: &[Block]) -> f64 {
        let mut nodes = Vec::new();
        for block in blocks {
            let start = nodes.len();
            for matrix in [block.map(|unit| unit.0), block.map(|unit| unit.1)] {
                nodes.push(vec![(nodes.len(), Matrix::new(2, matrix.concat()).norm())]);
            }
            if self.skips {
                nodes[start + 1].push((start, 1.0));
            }
        }
        autolip(&nodes)
    }
}

impl Experiment for ResidualNetworks {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut rng = cell.stream("matrices")?;
        let mut worst = 0.0_f64;
        for _ in 0..self.networks.get() {
            let blocks: [Block; 3] = std::array::from_fn(|_| draw_block(&mut rng));
            let points = grid(5.0, 41);
            let norms = points
                .chunks_exact(2)
                .map(|h| jacobian_norm(&blocks, [h[0], h[1]]));
            worst = worst.max(norms.fold(0.0, f64::max) / self.bound(&blocks));
        }
        cell.scalar("jacobian-over-autolip", worst)?;
        Ok(Outcome::Done)
    }
}

/// Returns the norm of the Jacobian at a point.
fn jacobian_norm(blocks: &[Block], mut point: [f64; 2]) -> f64 {
    // The columns of the Jacobian.
    let mut jacobian = [[1.0, 0.0], [0.0, 1.0]];
    for block in blocks {
        let start = point;
        let previous = jacobian;
        for (row, column, bias) in block {
            let value = dot(row, &start) + bias;
            if value > 0.0 {
                axpy(value, column, &mut point);
                for (to, from) in jacobian.iter_mut().zip(&previous) {
                    axpy(dot(row, from), column, to);
                }
            }
        }
    }
    Matrix::new(2, jacobian.concat()).norm()
}

// ── Partial sums ─────────────────────────────────────────────────────────────────────────────────

/// The rate at which the mean of [`largest_partial_sum`] tends to 1/π.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct PartialSums {
    dimension: BoundedInt<2, 1_000_000>,
    pairs: AtLeastOne,
    correlation: Fraction,
}

impl Experiment for PartialSums {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut rng = cell.stream("matrices")?;
        let n = self.dimension.size();
        let noise_scale = (1.0 - *self.correlation * *self.correlation).sqrt();

        let mut sum = 0.0;
        for _ in 0..self.pairs.get() {
            let [u, other] = [0; 2].map(|_| orthonormal(1, n, &mut rng));
            let mut v = other.scaled(&[noise_scale]).entries;
            axpy(*self.correlation, &u.entries, &mut v);
            sum += largest_partial_sum(&u.entries, &v) / norm(&v);
        }

        let excess = sum / self.pairs.get() as f64 - FRAC_1_PI;
        let predicted = mean_partial_sum(n as f64) - FRAC_1_PI;
        cell.scalars(&[("excess", excess), ("law", predicted)])?;
        Ok(Outcome::Done)
    }
}
