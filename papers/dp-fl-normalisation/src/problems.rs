//! Random quadratic problems, drawn afresh for each replicate.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellError, Setup, Shared};
use harness_numerics::normal::normal_vector;
use harness_numerics::random::{standard_normal, uniform, uniform_below};
use harness_numerics::statistics::median;
use kit_tables::unit_rows;
use libm::{exp, pow};
use rand::Rng;
use serde::Deserialize;

use crate::quadratics::Quadratics;

/// A set-up that draws a quadratic problem. The fields are axes.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct QuadraticSetup {
    family: Family,
    minimisers: Minimisers,
    /// The condition number κ, ignoring the differences between clients.
    condition: BoundedInt<1, 1_000_000>,
    /// The number of clients n.
    clients: BoundedInt<1, 10_000>,
    /// If set, n is doubled a random number of times, up to this limit.
    most_clients: Option<BoundedInt<1, 10_000>>,
    /// The dimension d.
    dimension: BoundedInt<1, 1000>,
    /// If set, d is doubled a random number of times, up to this limit.
    most_dimension: Option<BoundedInt<1, 1000>>,
    /// The number of local steps E. By default it is drawn from 1, 5 and 20.
    local_steps: Option<BoundedInt<1, 1000>>,
    /// The initial distance ‖w₀ − w*‖. Defaults to 1.
    distance: Option<Positive>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Family {
    /// Clients whose curvatures differ widely.
    Uneven,
    /// Clients whose curvatures are similar.
    Even,
}

/// The locations of the clients' minimisers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Minimisers {
    /// All clients have the same minimiser.
    Common,
    /// A fifth of the clients are outliers. The others are near 0 (`Even`) or at 0 (`Uneven`).
    Different,
}

/// A problem instance.
pub(crate) struct Instance {
    pub(crate) losses: Quadratics,
    /// The local step size η.
    pub(crate) step_size: f64,
    /// The number of local steps E.
    pub(crate) local_steps: usize,
    /// The initial offset w₀ − w*.
    pub(crate) offset: Vec<f64>,
    /// ‖w₀ − w*‖.
    pub(crate) distance: f64,
    /// The unit of the threshold C: the median update norm ‖`u_i`‖ at w₀ or, for clients with
    /// different minimisers, at w*.
    pub(crate) median_update_norm: f64,
}

impl Instance {
    /// Returns the quadratics whose gradients are the clients' updates.
    pub(crate) fn messages(&self) -> Quadratics {
        self.losses.after(self.step_size, self.local_steps)
    }
}

/// Returns the median update norm ‖`u_i(w)`‖.
pub(crate) fn median_norm(messages: &Quadratics, weights: &[f64]) -> f64 {
    let lengths = messages.each(weights).map(|(_, length)| length);
    median(&lengths.collect::<Vec<f64>>())
}

/// Returns `from` + `offset`.
pub(crate) fn shifted(from: &[f64], offset: &[f64]) -> Vec<f64> {
    from.iter()
        .zip(offset)
        .map(|(from, offset)| from + offset)
        .collect()
}

/// Draws a vector of norm `length` in a uniformly random direction.
fn direction(length: f64, dimension: usize, rng: &mut impl Rng) -> Vec<f64> {
    let mut vector = normal_vector(rng, 1.0, dimension);
    unit_rows(&mut vector, dimension);
    vector.iter().map(|x| length * x).collect()
}

/// Doubles `min` a random number of times without exceeding `max`.
fn draw_size(min: u64, max: Option<u64>, rng: &mut impl Rng) -> usize {
    let doublings = (max.unwrap_or(min) / min).max(1).ilog2();
    (min << uniform_below(rng, doublings + 1)) as usize
}

impl QuadraticSetup {
    /// Draws the curvatures `h_ij`, scaled so that the largest is 1.
    fn curvatures(&self, clients: usize, dimension: usize, rng: &mut impl Rng) -> Vec<f64> {
        let (spread, scales) = match self.family {
            Family::Uneven => (1.0, 0.5),
            Family::Even => (0.5, 0.0),
        };
        let condition = *self.condition as f64;
        let spectrum: Vec<f64> = (0..dimension)
            .map(|index| {
                let index = index as f64 + uniform(rng, 0.0, 1.0);
                pow(condition, -index / dimension as f64)
            })
            .collect();

        let mut curvatures = Vec::with_capacity(clients * dimension);
        for _ in 0..clients {
            let scale = scales * standard_normal(rng);
            let eigenvalues = spectrum.iter();
            curvatures.extend(eigenvalues.map(|h| h * exp(scale + uniform(rng, -spread, spread))));
        }

        let largest = curvatures.iter().copied().fold(0.0, f64::max);
        curvatures.iter().map(|h| h / largest).collect()
    }

    /// Draws the minimisers `m_ij`.
    fn minimisers(&self, clients: usize, dimension: usize, rng: &mut impl Rng) -> Vec<f64> {
        let (deviation, outlying) = match self.family {
            Family::Uneven => (0.0, 1.0),
            Family::Even => ((1.0 / dimension as f64).sqrt(), 3.0),
        };
        let outlying = direction(outlying, dimension, rng);
        let mut minimisers = normal_vector(rng, deviation, clients * dimension);
        for client in minimisers.chunks_exact_mut(dimension).take(clients / 5) {
            client.copy_from_slice(&shifted(client, &outlying));
        }
        minimisers
    }
}

impl Shared for QuadraticSetup {
    const STREAMS: &'static [&'static str] = &["problem"];

    type Made = Instance;

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Instance, CellError> {
        let rng = &mut setup.stream("problem")?;
        let clients = draw_size(*self.clients, self.most_clients.map(|n| *n), rng);
        let dimension = draw_size(*self.dimension, self.most_dimension.map(|d| *d), rng);
        let drawn_steps = [1, 5, 20][uniform_below(rng, 3) as usize];
        let distance = self.distance.map_or(1.0, |distance| *distance);
        let offset = direction(distance, dimension, rng);
        let curvatures = self.curvatures(clients, dimension, rng);
        let different = self.minimisers(clients, dimension, rng);
        let common = vec![0.0; clients * dimension];

        // The threshold's unit depends only on the family, even if a control changes the
        // minimisers.
        let (step_size, reference) = match self.family {
            Family::Uneven => (1.0, &common),
            Family::Even => (0.5, &different),
        };
        let mut instance = Instance {
            losses: Quadratics {
                dimension,
                curvatures,
                minimisers: reference.clone(),
            },
            step_size,
            local_steps: self.local_steps.map_or(drawn_steps, BoundedInt::size),
            offset,
            distance,
            median_update_norm: 0.0,
        };

        let minimiser = instance.losses.mean().minimiser;
        instance.median_update_norm = match self.family {
            Family::Uneven => median_norm(&instance.messages(), &instance.offset),
            Family::Even => median_norm(&instance.messages(), &minimiser),
        };

        instance.losses.minimisers = match self.minimisers {
            Minimisers::Common => minimiser.repeat(clients),
            Minimisers::Different => different,
        };
        Ok(instance)
    }

    fn bytes(shared: &Instance) -> usize {
        16 * shared.losses.curvatures.len()
    }
}
