//! The distance between networks with smooth weights and the linear and neural ODEs.

use harness_cell::ranges::{BoundedInt, Fraction, Within};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use harness_numerics::random::uniform_below;
use serde::Deserialize;

use super::depths::{check_depths, powers_of_two};
use super::scalar_limit::SmoothActivation;
use crate::fast::network::{Identity, Softplus, Tanh};
use crate::problems::smooth::{Coefficients, largest_distance, squared_distance};

const MIN_DEPTH: usize = 16;

/// The dimensions from which each replicate draws one.
const DIMENSIONS: [usize; 4] = [3, 5, 10, 20];

/// Weight functions of a random dimension, with the solutions of both ODEs.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct OdeSetup {
    max_depth: BoundedInt<16, 65_536>,
}

/// The result of [`OdeSetup`].
pub(crate) struct Solutions {
    coefficients: Coefficients,
    linear: Vec<f64>,
    /// One solution per activation, in the order of [`SmoothActivation`].
    neural: [Vec<f64>; 2],
}

impl Shared for OdeSetup {
    const STREAMS: &'static [&'static str] = &["coefficients"];

    type Made = Solutions;

    fn validate(&self) -> Result<(), AxisError> {
        check_depths(MIN_DEPTH, self.max_depth.size())
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Solutions, CellError> {
        let mut rng = setup.stream("coefficients")?;
        let dimension = DIMENSIONS[uniform_below(&mut rng, DIMENSIONS.len() as u32) as usize];
        let coefficients = Coefficients::draw(dimension, &mut rng);

        let steps = self.max_depth.size();
        Ok(Solutions {
            linear: coefficients.ordinary::<Identity>(steps),
            neural: [
                coefficients.ordinary::<Softplus>(steps),
                coefficients.ordinary::<Tanh>(steps),
            ],
            coefficients,
        })
    }

    fn bytes(solutions: &Solutions) -> usize {
        3 * size_of_val(&solutions.linear[..])
    }
}

/// A control that swaps the two equations.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Equations {
    Exchanged,
}

/// Measures the distance of a network with smooth weights from each ODE.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct SmoothWeights {
    activation: SmoothActivation,
    alpha: Fraction,
    /// The excess α + β − 1.
    excess: Within<-1, 1>,
    max_depth: BoundedInt<16, 65_536>,
    equations: Option<Equations>,
}

impl Experiment for SmoothWeights {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let solutions = cell.shared::<OdeSetup>()?;
        let coefficients = &solutions.coefficients;
        let mut linear_ode = &solutions.linear;
        let mut neural_ode = &solutions.neural[self.activation as usize];
        if self.equations == Some(Equations::Exchanged) {
            std::mem::swap(&mut linear_ode, &mut neural_ode);
        }

        let alpha = *self.alpha;
        let beta = 1.0 - alpha + *self.excess;
        let network = match self.activation {
            SmoothActivation::Nsp => Coefficients::network::<Softplus>,
            SmoothActivation::Tanh => Coefficients::network::<Tanh>,
        };

        let d = coefficients.start.len();
        for depth in powers_of_two(MIN_DEPTH, self.max_depth.size()) {
            cell.check_stop()?;
            let path = network(coefficients, [alpha, beta], depth);
            let linear = largest_distance(&path, linear_ode, d);
            let neural = largest_distance(&path, neural_ode, d);
            let output = &path[depth * d..];
            let displacement = squared_distance(output, &coefficients.start).sqrt();

            let values = [
                ("linear-error", linear),
                ("neural-error", neural),
                ("neural-over-linear", neural / linear),
                ("linear-over-neural", linear / neural),
                ("displacement", displacement),
            ];
            cell.at(depth as u64, &values)?;
        }
        Ok(Outcome::Done)
    }
}
