//! A noisy quadratic with the two-cluster spectrum of a neural network's Hessian.
//!
//! The loss of an example z is ½ (x − z)ᵀ H (x − z), with z ~ N(x*, 0.6² I).

use harness_cell::CellError;
use harness_numerics::kernels::{axpy, dot, matrix_vector, norm};
use harness_numerics::normal::{fill_normal, normal_vector};

use super::{BATCH_SIZE, Batch, Objective, Prepared, ProblemSpec};
use crate::entry::CheckStop;
use crate::seeded;

/// A noisy, ill-conditioned quadratic in 100 dimensions.
pub const QUADRATIC: ProblemSpec =
    ProblemSpec::new("quadratic", &[], |_| Ok(Box::new(Quadratic::new())));

const DIMENSION: usize = 100;

/// The standard deviation of an example around the optimum.
const NOISE: f64 = 0.6;

#[derive(Debug)]
struct Quadratic {
    hessian: Vec<f64>,
    shapes: [Vec<usize>; 1],
}

/// Returns 90 evenly spaced eigenvalues in (0, 1) and 10 in (30, 60).
fn eigenvalues() -> impl Iterator<Item = f64> {
    let bulk = (0..90).map(|i| (f64::from(i) + 0.5) / 90.0);
    bulk.chain((0..10).map(|i| 31.5 + 3.0 * f64::from(i)))
}

impl Quadratic {
    /// Builds H in a fixed random basis, so that no method gains from the coordinate axes.
    fn new() -> Self {
        let mut rng = seeded(0, 0);
        let mut basis: Vec<Vec<f64>> = Vec::new();
        let mut hessian = vec![0.0; DIMENSION * DIMENSION];

        for eigenvalue in eigenvalues() {
            let mut v = normal_vector(&mut rng, 1.0, DIMENSION);
            for u in &basis {
                axpy(-dot(u, &v), u, &mut v);
            }
            let length = norm(&v);
            v.iter_mut().for_each(|entry| *entry /= length);

            for (row, entry) in hessian.chunks_exact_mut(DIMENSION).zip(&v) {
                axpy(eigenvalue * entry, &v, row);
            }
            basis.push(v);
        }

        Self {
            hessian,
            shapes: [vec![DIMENSION]],
        }
    }
}

impl Prepared for Quadratic {
    /// Draws the optimum too, so that neither shrinkage nor memorising it helps.
    fn begin<'a>(
        &'a self,
        seed: u64,
        _: CheckStop<'a>,
    ) -> Result<Box<dyn Objective + 'a>, CellError> {
        let mut rng = seeded(seed, 0);
        Ok(Box::new(QuadraticRun {
            problem: self,
            start: normal_vector(&mut rng, 1.0, DIMENSION),
            optimum: normal_vector(&mut rng, 1.0, DIMENSION),
        }))
    }
}

struct QuadraticRun<'a> {
    problem: &'a Quadratic,
    start: Vec<f64>,
    optimum: Vec<f64>,
}

impl QuadraticRun<'_> {
    fn loss(&self, x: &[f64], mut offset: [f64; DIMENSION], gradient: &mut [f64]) -> f64 {
        axpy(1.0, x, &mut offset);
        axpy(-1.0, &self.optimum, &mut offset);
        matrix_vector(&self.problem.hessian, &offset, gradient);
        0.5 * dot(&offset, gradient)
    }
}

impl Objective for QuadraticRun<'_> {
    fn shapes(&self) -> &[Vec<usize>] {
        &self.problem.shapes
    }

    fn start(&self) -> &[f64] {
        &self.start
    }

    fn gradient(&mut self, x: &[f64], batch: Batch, out: &mut [f64]) -> Result<f64, CellError> {
        // The gradient depends on a batch only through its mean, which is drawn directly.
        let mut noise = [0.0; DIMENSION];
        fill_normal(
            &mut batch.rng(),
            NOISE / (BATCH_SIZE as f64).sqrt(),
            &mut noise,
        );
        Ok(self.loss(x, noise, out))
    }

    fn error(&mut self, x: &[f64]) -> Result<f64, CellError> {
        Ok(self.loss(x, [0.0; DIMENSION], &mut [0.0; DIMENSION]))
    }
}

#[cfg(test)]
mod tests {
    use harness_numerics::spectrum::symmetric_eigenvalues;

    use super::*;

    #[test]
    fn the_hessian_has_the_stated_spectrum() {
        let mut found =
            symmetric_eigenvalues(&Quadratic::new().hessian, DIMENSION).expect("symmetric");
        found.sort_by(f64::total_cmp);
        for (found, stated) in found.into_iter().zip(eigenvalues()) {
            assert!((found - stated).abs() < 1e-7, "{found} {stated}");
        }
    }
}
