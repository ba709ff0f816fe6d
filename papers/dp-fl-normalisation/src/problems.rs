//! Random quadratics, drawn anew for each replicate.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellError, Setup, Shared};
use harness_numerics::normal::paired;
use harness_numerics::random::{below, standard_normal, uniform};
use harness_numerics::statistics::median;
use kit_tables::unit_rows;
use libm::{exp, pow};
use rand::Rng;
use serde::Deserialize;

use crate::quadratics::Quadratics;

/// What an experiment on quadratics starts from. The fields are axes.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Problem {
    family: Family,
    minimisers: Minimisers,
    /// κ, the ratio of the largest to the smallest curvature, but for the clients' differences.
    condition: BoundedInt<1, 1_000_000>,
    /// n.
    clients: BoundedInt<1, 10_000>,
    /// If larger, n is doubled at random up to this.
    most_clients: Option<BoundedInt<1, 10_000>>,
    /// d.
    dimension: BoundedInt<1, 1000>,
    /// If larger, d is doubled at random up to this.
    most_dimension: Option<BoundedInt<1, 1000>>,
    /// E; drawn from 1, 5 and 20 if left out.
    local_steps: Option<BoundedInt<1, 1000>>,
    /// ‖w₀ − w*‖; 1 if left out.
    distance: Option<Positive>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Family {
    /// Clients whose curvatures differ much.
    Uneven,
    /// Clients whose curvatures are similar.
    Even,
}

/// Where the clients' losses are least.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Minimisers {
    /// All in one place.
    Common,
    /// `Even`: around 0, but a fifth of the clients far away. `Uneven`: all at 0, but a fifth.
    Different,
}

/// A problem that was drawn.
pub(crate) struct Drawn {
    pub(crate) losses: Quadratics,
    /// η.
    pub(crate) step_size: f64,
    /// E.
    pub(crate) local_steps: usize,
    /// From w* to w₀.
    pub(crate) way: Vec<f64>,
    /// ‖w₀ − w*‖.
    pub(crate) distance: f64,
    /// The unit of C: the median ‖`u_i`‖ at w₀ or, for clients with different minimisers, at w*.
    pub(crate) median: f64,
}

impl Drawn {
    /// The losses whose gradients are the clients' messages.
    pub(crate) fn messages(&self) -> Quadratics {
        self.losses.after(self.step_size, self.local_steps)
    }
}

/// The median ‖`u_i(w)`‖.
pub(crate) fn median_length(messages: &Quadratics, weights: &[f64]) -> f64 {
    let lengths = messages.each(weights).map(|(_, length)| length);
    median(&lengths.collect::<Vec<f64>>())
}

/// `from` + `way`.
pub(crate) fn moved(from: &[f64], way: &[f64]) -> Vec<f64> {
    from.iter().zip(way).map(|(from, way)| from + way).collect()
}

/// A random vector of this length.
fn direction(length: f64, dimension: usize, rng: &mut impl Rng) -> Vec<f64> {
    let mut vector = paired(rng, 1.0, dimension);
    unit_rows(&mut vector, dimension);
    vector.iter().map(|x| length * x).collect()
}

/// `least`, doubled at random while that is at most `most`.
fn doubled(least: u64, most: Option<u64>, rng: &mut impl Rng) -> usize {
    let doublings = (most.unwrap_or(least) / least).max(1).ilog2();
    (least << below(rng, doublings + 1)) as usize
}

impl Problem {
    /// `h_ij`, the largest of which is 1.
    fn curvatures(&self, clients: usize, dimension: usize, rng: &mut impl Rng) -> Vec<f64> {
        let (spread, scales) = match self.family {
            Family::Uneven => (1.0, 0.5),
            Family::Even => (0.5, 0.0),
        };
        let condition = *self.condition as f64;
        let spectrum = (0..dimension).map(|place| {
            let place = place as f64 + uniform(rng, 0.0, 1.0);
            pow(condition, -place / dimension as f64)
        });
        let spectrum: Vec<f64> = spectrum.collect();
        let mut curvatures = Vec::with_capacity(clients * dimension);
        for _ in 0..clients {
            let scale = scales * standard_normal(rng);
            let own = spectrum.iter();
            curvatures.extend(own.map(|h| h * exp(scale + uniform(rng, -spread, spread))));
        }
        let largest = curvatures.iter().copied().fold(0.0, f64::max);
        curvatures.iter().map(|h| h / largest).collect()
    }

    /// `m_ij`.
    fn minimisers(&self, clients: usize, dimension: usize, rng: &mut impl Rng) -> Vec<f64> {
        let (deviation, outlying) = match self.family {
            Family::Uneven => (0.0, 1.0),
            Family::Even => ((1.0 / dimension as f64).sqrt(), 3.0),
        };
        let outlying = direction(outlying, dimension, rng);
        let mut minimisers = paired(rng, deviation, clients * dimension);
        for client in minimisers.chunks_exact_mut(dimension).take(clients / 5) {
            client.copy_from_slice(&moved(client, &outlying));
        }
        minimisers
    }
}

impl Shared for Problem {
    const STREAMS: &'static [&'static str] = &["problem"];

    type Made = Drawn;

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Drawn, CellError> {
        let rng = &mut setup.stream("problem")?;
        let clients = doubled(*self.clients, self.most_clients.map(|n| *n), rng);
        let dimension = doubled(*self.dimension, self.most_dimension.map(|d| *d), rng);
        let drawn_steps = [1, 5, 20][below(rng, 3) as usize];
        let distance = self.distance.map_or(1.0, |distance| *distance);
        let way = direction(distance, dimension, rng);
        let curvatures = self.curvatures(clients, dimension, rng);
        let different = self.minimisers(clients, dimension, rng);
        let common = vec![0.0; clients * dimension];
        // The threshold's unit is that of the family, also where a control moves the minimisers.
        let (step_size, own) = match self.family {
            Family::Uneven => (1.0, &common),
            Family::Even => (0.5, &different),
        };
        let mut drawn = Drawn {
            losses: Quadratics {
                dimension,
                curvatures,
                minimisers: own.clone(),
            },
            step_size,
            local_steps: self.local_steps.map_or(drawn_steps, BoundedInt::size),
            way,
            distance,
            median: 0.0,
        };
        let minimiser = drawn.losses.mean().minimiser;
        drawn.median = match self.family {
            Family::Uneven => median_length(&drawn.messages(), &drawn.way),
            Family::Even => median_length(&drawn.messages(), &minimiser),
        };
        drawn.losses.minimisers = match self.minimisers {
            Minimisers::Common => minimiser.repeat(clients),
            Minimisers::Different => different,
        };
        Ok(drawn)
    }

    fn bytes(made: &Drawn) -> usize {
        16 * made.losses.curvatures.len()
    }
}
