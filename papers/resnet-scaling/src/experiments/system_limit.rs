//! The distance between three-dimensional networks with random weights and their stochastic limits.

use harness_cell::ranges::BoundedInt;
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use harness_numerics::normal::fill_inverted;
use serde::Deserialize;

use super::depths::{check_depths, check_fine_grid, powers_of_two};
use crate::problems::system::{Coefficients, Equation, LANES, MOTIONS};

type Count = BoundedInt<1, 1_000_000>;

/// The errors against all equations, for independent and joint noise on the same paths.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct LimitErrors {
    /// The number of paths, rounded up to a multiple of eight.
    paths: Count,
    fine_grid: Count,
    min_depth: Count,
    max_depth: Count,
}

impl Shared for LimitErrors {
    const STREAMS: &'static [&'static str] = &["coefficients", "paths"];

    /// The root-mean-square errors by noise, depth and equation.
    type Made = [Vec<[f64; 4]>; 2];

    fn validate(&self) -> Result<(), AxisError> {
        check_depths(self.min_depth.size(), self.max_depth.size())?;
        check_fine_grid(self.fine_grid.size(), self.max_depth.size())
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        let coefficients = Coefficients::draw(&mut setup.stream("coefficients")?);
        let mut rng = setup.stream("paths")?;
        let depths = powers_of_two(self.min_depth.size(), self.max_depth.size());
        let mut errors = [(); 2].map(|()| vec![[0.0; 4]; depths.len()]);
        let mut noise = vec![[[0.0; LANES]; 2 * MOTIONS]; self.fine_grid.size()];
        let sqrt_dt = 1.0 / (noise.len() as f64).sqrt();

        let path_batches = self.paths.size().div_ceil(LANES);
        for _ in 0..path_batches {
            let draws = noise.as_flattened_mut().as_flattened_mut();
            fill_inverted(&mut rng, draws);
            for draw in &mut *draws {
                *draw *= sqrt_dt;
            }

            for (joint, errors) in [false, true].into_iter().zip(&mut errors) {
                let states = coefficients.simulate(&noise, joint, self.max_depth.size());
                for (depth, errors) in depths.iter().zip(errors) {
                    let squares = coefficients.squared_errors(&states, *depth);
                    for (sum, square) in errors.iter_mut().zip(squares) {
                        *sum += square;
                    }
                }
            }
        }

        let count = (path_batches * LANES) as f64;
        for error in errors.iter_mut().flat_map(|rows| rows.as_flattened_mut()) {
            *error = (*error / count).sqrt();
        }
        Ok(errors)
    }

    fn bytes(errors: &Self::Made) -> usize {
        size_of_val(&errors[0][..]) * 2
    }
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Noise {
    Independent,
    Joint,
}

/// Measures the distance between a network and a limit equation.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct System {
    noise: Noise,
    equation: Equation,
    min_depth: Count,
}

impl Experiment for System {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let errors = cell.shared::<LimitErrors>()?;
        for (doublings, errors) in errors[self.noise as usize].iter().enumerate() {
            let depth = *self.min_depth << doublings;
            cell.at(depth, &[("error", errors[self.equation as usize])])?;
        }
        Ok(Outcome::Done)
    }
}
