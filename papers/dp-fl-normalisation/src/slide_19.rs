//! The synthetic experiment on slide 19 of a co-author's talk. Slides 7 and 17 give its settings,
//! except for the scales of the random draws, the noise constant q and the server's step size.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellError, CellResult, Experiment};
use harness_numerics::dense::solve_positive_definite;
use harness_numerics::kernels::{axpy, dot, matrix_vector, squared_norm, transposed_vector};
use harness_numerics::normal::normal_vector;
use harness_numerics::products::{View, add_product};
use harness_numerics::random::unit;
use libm::{log, sqrt};
use rand::Rng;
use serde::Deserialize;

use crate::experiments::Method;
use crate::server::{Bound, Clients, Round};

const CLIENTS: usize = 100;
const DIMENSION: usize = 200;
const RANK: usize = 20;
const LOCAL_STEPS: usize = 20;
const EPSILON: f64 = 5.0;
const DELTA: f64 = 1e-6;

/// A client with the loss ½‖Aᵀ(w − m)‖².
struct Client {
    /// Aᵀ, with `RANK` rows.
    factor: Vec<f64>,
    /// Aᵀm.
    target: [f64; RANK],
    /// The Gram matrix of the columns of A.
    gram: Vec<f64>,
}

impl Client {
    fn draw(rng: &mut impl Rng) -> Self {
        let factor = normal_vector(rng, 1.0 / RANK as f64, RANK * DIMENSION);
        let mut target = [0.0; RANK];
        matrix_vector(&factor, &normal_vector(rng, 1.0, DIMENSION), &mut target);
        let rows = || factor.chunks_exact(DIMENSION);
        let gram = rows().flat_map(|a| rows().map(|b| dot(a, b))).collect();
        Self {
            factor,
            target,
            gram,
        }
    }

    /// Writes the sum of the gradients of the local steps from w. These steps stay in the range of
    /// A, so only the residual Aᵀ(w − m) is updated.
    fn update(&self, weights: &[f64], step_size: f64, update: &mut [f64]) {
        let [mut residual, mut change, mut sum] = [[0.0; RANK]; 3];
        matrix_vector(&self.factor, weights, &mut residual);
        axpy(-1.0, &self.target, &mut residual);
        for _ in 0..LOCAL_STEPS {
            axpy(1.0, &residual, &mut sum);
            matrix_vector(&self.gram, &residual, &mut change);
            axpy(-step_size, &change, &mut residual);
        }
        transposed_vector(&self.factor, &sum, update);
    }
}

/// All clients, with their local step size η.
struct Federation {
    clients: Vec<Client>,
    step_size: f64,
    mean: [f64; DIMENSION],
}

impl Clients for Federation {
    fn mean_message(&mut self, weights: &[f64], bound: Bound) -> &[f64] {
        let mut update = [0.0; DIMENSION];
        self.mean.fill(0.0);
        for client in &self.clients {
            client.update(weights, self.step_size, &mut update);
            let factor = bound.factor(squared_norm(&update)) / CLIENTS as f64;
            axpy(factor, &update, &mut self.mean);
        }
        &self.mean
    }
}

/// Returns the Hessian and the minimiser of the sum of the clients' losses.
fn minimise(clients: &[Client]) -> Result<(Vec<f64>, Vec<f64>), CellError> {
    let rows: Vec<f64> = clients.iter().flat_map(|c| &c.factor).copied().collect();
    let targets: Vec<f64> = clients.iter().flat_map(|c| c.target).collect();
    let mut hessian = vec![0.0; DIMENSION * DIMENSION];
    let columns = View::transposed(&rows, DIMENSION);
    add_product(columns, &rows, targets.len(), DIMENSION, &mut hessian);

    let mut minimiser = vec![0.0; DIMENSION];
    transposed_vector(&rows, &targets, &mut minimiser);
    if !solve_positive_definite(&hessian, &mut minimiser) {
        return Err(CellError::Bug("the Hessian is singular".into()));
    }
    Ok((hessian, minimiser))
}

/// Records the excess loss f(w) − f* during private training.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Slide19 {
    method: Method,
    /// The norm bound C.
    bound: Positive,
    /// The step size of both the clients and the server.
    step_size: Positive,
    /// Each entry of w₀ − w* is uniform between 0 and this number.
    offset: Positive,
    /// The number of rounds K.
    rounds: BoundedInt<1, 10_000>,
}

impl Experiment for Slide19 {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let rng = &mut cell.stream("problem")?;
        let clients: Vec<Client> = (0..CLIENTS).map(|_| Client::draw(rng)).collect();
        let (hessian, minimiser) = minimise(&clients)?;
        let start = minimiser.iter().map(|m| m + *self.offset * unit(rng));
        let mut weights: Vec<f64> = start.collect();

        let mut federation = Federation {
            clients,
            step_size: *self.step_size,
            mean: [0.0; DIMENSION],
        };
        let round = Round {
            bound: self.method.bound(*self.bound),
            step_size: *self.step_size,
            // Slide 7, with q = 1.
            noise: sqrt(*self.rounds as f64 * -log(DELTA)) / (CLIENTS as f64 * EPSILON),
        };
        let noise = &mut cell.stream("noise")?;
        cell.run_steps(
            &mut weights,
            |weights| {
                let z = normal_vector(noise, 1.0, DIMENSION);
                round.run(&mut federation, weights, &z);
            },
            |weights, _round| {
                let (mut error, mut gradient) = (weights.clone(), [0.0; DIMENSION]);
                axpy(-1.0, &minimiser, &mut error);
                matrix_vector(&hessian, &error, &mut gradient);
                [("excess", 0.5 * dot(&error, &gradient) / CLIENTS as f64)]
            },
        )
    }
}
