//! Experiments on random layers.

use harness_cell::ranges::BoundedInt;
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use harness_numerics::normal::normal_vector;
use serde::Deserialize;

use crate::chain::Chain;
use crate::convolution::{Convolution, Linear, OneLarger, PowerMethod};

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

/// The number of iterations that the power method needs.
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
        let outputs = start.len();
        let mut method = PowerMethod::new(map, start, outputs);
        let mut errors = vec![[1.0 - method.value() / norm, f64::NAN]];
        for _ in 0..iterations {
            let movement = method.step();
            errors.push([1.0 - method.value() / norm, movement]);
        }
        errors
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
