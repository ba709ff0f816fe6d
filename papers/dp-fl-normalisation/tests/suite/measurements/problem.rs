//! The random quadratics of the experiments.

use harness_numerics::kernels::{dot, norm};
use harness_numerics::normal::normal_vector;
use harness_numerics::random::{standard_normal, uniform, uniform_below, unit};
use harness_testkit::Cells;
use libm::{exp, pow};
use rand_chacha::ChaCha8Rng;

use super::federation::{Federation, add, local_update, mean};

/// The axes of [`Problem::draw`], apart from the family.
pub(super) const SHAPE: &str =
    "condition=7 clients=21 most-clients=50 dimension=3 most-dimension=13 minimisers=different";

#[derive(Clone)]
struct Client {
    curvatures: Vec<f64>,
    minimiser: Vec<f64>,
}

impl Client {
    fn gradient(&self, w: &[f64]) -> Vec<f64> {
        (0..w.len())
            .map(|j| self.curvatures[j] * (w[j] - self.minimiser[j]))
            .collect()
    }
}

#[derive(Clone)]
pub(super) struct Problem {
    clients: Vec<Client>,
    eta: f64,
    pub(super) local_steps: usize,
    /// w₀ − w*.
    pub(super) offset: Vec<f64>,
}

fn direction(rng: &mut ChaCha8Rng, length: f64, dimension: usize) -> Vec<f64> {
    let z = normal_vector(rng, 1.0, dimension);
    z.iter().map(|x| length * x / norm(&z)).collect()
}

impl Problem {
    pub(super) fn draw(cells: &Cells, family: &str, distance: f64) -> Self {
        let rng = &mut cells.stream("problem");
        let n = [21, 42][uniform_below(rng, 2) as usize];
        let d = [3, 6, 12][uniform_below(rng, 3) as usize];
        let local_steps = [1, 5, 20][uniform_below(rng, 3) as usize];
        let offset = direction(rng, distance, d);
        let [
            eta,
            client_spread,
            coordinate_spread,
            scatter,
            outlier_distance,
        ] = match family {
            "even" => [0.5, 0.0, 0.5, 1.0, 3.0],
            _ => [1.0, 0.5, 1.0, 0.0, 1.0],
        };

        // One eigenvalue lies in each of d logarithmically equal intervals between 1 and 1/κ.
        let ratio = pow(7.0, -1.0 / d as f64);
        let spectrum: Vec<f64> = (0..d).map(|j| pow(ratio, j as f64 + unit(rng))).collect();
        let mut curvatures = Vec::new();
        for _ in 0..n {
            let scale = exp(client_spread * standard_normal(rng));
            for h in &spectrum {
                curvatures.push(h * scale * exp(coordinate_spread * uniform(rng, -1.0, 1.0)));
            }
        }
        let smoothness = curvatures.iter().copied().fold(0.0, f64::max);

        let outlier = direction(rng, outlier_distance, d);
        let minimisers = normal_vector(rng, scatter / (d as f64).sqrt(), n * d);
        let clients = (0..n).map(|i| Client {
            curvatures: curvatures[i * d..][..d]
                .iter()
                .map(|h| h / smoothness)
                .collect(),
            minimiser: add(&minimisers[i * d..][..d], f64::from(i < n / 5), &outlier),
        });
        Self {
            clients: clients.collect(),
            eta,
            local_steps,
            offset,
        }
    }

    pub(super) fn with_local_steps(&self, local_steps: usize) -> Self {
        Self {
            local_steps,
            ..self.clone()
        }
    }

    pub(super) fn with_common_minimiser(&self) -> Self {
        let optimum = self.optimum();
        let mut common = self.clone();
        for client in &mut common.clients {
            client.minimiser.clone_from(&optimum);
        }
        common
    }

    /// Returns n and d.
    pub(super) fn shape(&self) -> [usize; 2] {
        [self.clients.len(), self.offset.len()]
    }

    /// Returns the zero of the mean update. That is affine in each coordinate, so one secant step finds it.
    pub(super) fn averaging_limit(&self) -> Vec<f64> {
        let d = self.offset.len();
        let updates = [0.0, 1.0].map(|w| self.updates(&vec![w; d]));
        let zero = |j: usize| {
            let [at_0, at_1] = updates.each_ref().map(|updates| mean(updates, |u| u[j]));
            at_0 / (at_0 - at_1)
        };
        (0..d).map(zero).collect()
    }

    pub(super) fn optimum(&self) -> Vec<f64> {
        self.with_local_steps(1).averaging_limit()
    }

    /// Returns the mean of the clients' losses.
    pub(super) fn value(&self, w: &[f64]) -> f64 {
        mean(&self.clients, |client| {
            dot(&client.gradient(w), &add(w, -1.0, &client.minimiser)) / 2.0
        })
    }
}

impl Federation for Problem {
    fn start(&self) -> Vec<f64> {
        add(&self.optimum(), 1.0, &self.offset)
    }

    fn updates(&self, w: &[f64]) -> Vec<Vec<f64>> {
        let update =
            |client: &Client| local_update(w, self.eta, self.local_steps, |v| client.gradient(v));
        self.clients.iter().map(update).collect()
    }

    /// Returns the excess loss, relative to its initial value.
    fn loss(&self, w: &[f64]) -> f64 {
        let minimum = self.value(&self.optimum());
        (self.value(w) - minimum) / (self.value(&self.start()) - minimum)
    }
}
