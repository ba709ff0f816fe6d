//! The authors' benchmark: private federated softmax regression on Fashion-MNIST.

use harness_cell::ranges::{BoundedInt, Fraction, Positive};
use harness_cell::{AxisError, CellContext, CellResult, Experiment, Outcome};
use harness_numerics::normal::fill_normal;
use harness_numerics::random::unit;
use kit_layers::product::Matrix;
use kit_tables::shuffled;
use kit_vision::Images;
use rand::Rng;
use serde::Deserialize;

use crate::experiments::Method;
use crate::privacy::Epsilon;
use crate::softmax::{Client, Examples, LocalDescent};

/// The number of single-class shards of each client.
const SHARDS: usize = 5;
/// The server's momentum.
const MOMENTUM: f32 = 0.8;
/// The factor on the step size after each round.
const DECAY: f32 = 0.99;
/// The number of final rounds over which the test accuracy is averaged.
const SCORED_ROUNDS: u64 = 5;

/// Measures the test accuracy for one threshold and step size.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Fashion {
    method: Method,
    /// The norm bound C.
    bound: Positive,
    /// The initial step size η of clients and server.
    step_size: Positive,
    epsilon: Epsilon,
    clients: BoundedInt<1, 10_000>,
    /// The probability that a client takes part in a round.
    participation: Fraction,
    local_steps: BoundedInt<1, 1000>,
    rounds: BoundedInt<SCORED_ROUNDS, 10_000>,
}

/// Sorts the images by class, cuts them into shards, and assigns the shards to clients at random.
fn partition(images: &Images<'_>, clients: usize, rng: &mut impl Rng) -> Vec<Client> {
    let mut order = shuffled(images.rows(), rng);
    order.sort_by_key(|row| images.label(*row as usize));
    let size = images.rows() / (SHARDS * clients);

    shuffled(SHARDS * clients, rng)
        .chunks(SHARDS)
        .map(|shards| {
            let rows: Vec<u32> = shards
                .iter()
                .flat_map(|index| &order[*index as usize * size..][..size])
                .copied()
                .collect();
            Client::new(Examples::gather(images, &rows))
        })
        .collect()
}

impl Experiment for Fashion {
    fn validate(&self) -> Result<(), AxisError> {
        if *self.participation <= 0.0 {
            return Err(AxisError::invalid("participation", "must be above 0"));
        }
        Ok(())
    }

    fn datasets(&self) -> Vec<&'static str> {
        vec!["fashion-mnist"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let [images, test] = match Images::of(cell.dataset("fashion-mnist")?) {
            Ok(images) => images.split(),
            Err(reason) => return Ok(Outcome::Skipped { reason }),
        };
        let rows = images.rows() / (SHARDS * self.clients.size()) * SHARDS;
        if rows == 0 {
            let reason = format!("each client needs {SHARDS} training images; reduce `clients`");
            return Ok(Outcome::Skipped { reason });
        }

        let clients = partition(&images, self.clients.size(), &mut cell.stream("images")?);
        let test = Examples::gather(&test, &(0..test.rows() as u32).collect::<Vec<_>>());
        let sampling = &mut cell.stream("clients")?;
        let noise = &mut cell.stream("noise")?;

        let (width, classes) = (images.pixels() + 1, images.classes());
        let bound = self.method.bound(*self.bound);
        let multiplier = self
            .epsilon
            .sampled_noise(*self.participation, *self.rounds);
        let expected_clients = (*self.participation * clients.len() as f64) as f32;

        let mut descent = LocalDescent::new(self.local_steps.size(), rows, classes);
        let mut weights = vec![0.0; width * classes];
        let mut velocity = vec![0.0; weights.len()];
        let mut total = vec![0.0; weights.len()];
        let mut z = vec![0.0; weights.len()];
        let mut step_size = *self.step_size as f32;
        let mut accuracy = 0.0;
        for round in 1..=*self.rounds {
            cell.check_stop()?;

            // Sum the noise and the sampled clients' bounded updates.
            fill_normal(noise, multiplier * bound.length, &mut z);
            total.iter_mut().zip(&z).for_each(|(x, z)| *x = *z as f32);
            for client in &clients {
                if unit(sampling) < *self.participation {
                    let weights = Matrix::new(&weights, width, classes);
                    descent.add_update(client, weights, step_size, bound, &mut total);
                }
            }

            for ((w, v), total) in weights.iter_mut().zip(&mut velocity).zip(&total) {
                *v = MOMENTUM * *v + total / expected_clients;
                *w -= step_size * *v;
            }
            step_size *= DECAY;

            if round + SCORED_ROUNDS > *self.rounds {
                accuracy += test.accuracy(Matrix::new(&weights, width, classes), classes);
            }
        }

        cell.scalar("test-accuracy", accuracy / SCORED_ROUNDS as f64)?;
        Ok(Outcome::Done)
    }
}
