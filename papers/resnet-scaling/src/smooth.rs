//! Smooth weights: the linear and the neural equation, and what lies off the line α + β = 1.
//!
//! hₖ₊₁ = hₖ + L^(−α) σ(L^(−β) (Ā(k/L) hₖ + b̄(k/L))) with Āₜ = M₀ + sin(2πt) M₁ and b̄ₜ = v₀ + cos(2πt) v₁.

use harness_cell::ranges::{BoundedInt, Fraction, Within};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use harness_numerics::normal::paired;
use harness_numerics::random::below;
use rand::Rng;
use serde::Deserialize;

use crate::network::{Activation, Identity, Softplus, Tanh};
use crate::scalar::{Smooth, check_depths, doublings};

/// Smooth coefficients and a start.
#[derive(Clone, Debug, PartialEq)]
pub struct Coefficients {
    /// M₀ and M₁ row by row.
    pub matrices: [Vec<f64>; 2],
    /// v₀ and v₁.
    pub vectors: [Vec<f64>; 2],
    /// x.
    pub start: Vec<f64>,
}

impl Coefficients {
    /// Entries of M₀, M₁ from N(0, 1/d), of v₀, v₁ from N(0, 1/4), of x from N(0, 1).
    pub fn draw(dimension: usize, rng: &mut impl Rng) -> Self {
        let d = dimension;
        let deviation = 1.0 / (d as f64).sqrt();
        Self {
            matrices: [(); 2].map(|()| paired(rng, deviation, d * d)),
            vectors: [(); 2].map(|()| paired(rng, 0.5, d)),
            start: paired(rng, 1.0, d),
        }
    }

    /// Āₜ h + b̄ₜ at a time whose 2πt has this sine and cosine.
    pub(crate) fn drive(&self, (sine, cosine): (f64, f64), h: &[f64], out: &mut [f64]) {
        let d = h.len();
        for (i, out) in out.iter_mut().enumerate() {
            let rows = self.matrices.each_ref().map(|matrix| &matrix[i * d..][..d]);
            let entries = rows[0].iter().zip(rows[1]).zip(h);
            let constant = self.vectors[0][i] + cosine * self.vectors[1][i];
            *out = entries.fold(constant, |sum, ((a, b), h)| sum + (a + sine * b) * h);
        }
    }

    /// h₀, …, `h_L` for the exponents (α, β), one after another.
    pub fn network<A: Activation>(&self, [alpha, beta]: [f64; 2], depth: usize) -> Vec<f64> {
        let length = depth as f64;
        let (outer, inner) = (libm::pow(length, -alpha), libm::pow(length, -beta));
        let mut h = self.start.clone();
        let mut drive = vec![0.0; h.len()];
        let mut path = h.clone();
        for layer in 0..depth {
            self.drive(circle(layer as f64 / length), &h, &mut drive);
            for (h, drive) in h.iter_mut().zip(&drive) {
                *h += outer * A::value(inner * drive);
            }
            path.extend(&h);
        }
        path
    }

    /// H of H′ = σ(Āₜ H + b̄ₜ) at t = 0, 1/steps, …, 1 by the classical Runge–Kutta method.
    pub fn ordinary<A: Activation>(&self, steps: usize) -> Vec<f64> {
        let size = 1.0 / steps as f64;
        let mut h = self.start.clone();
        let (mut place, mut slope) = (h.clone(), h.clone());
        let mut path = h.clone();
        for step in 0..steps {
            let times = [0.0, 0.5, 1.0].map(|part| circle((step as f64 + part) * size));
            let mut next = h.clone();
            place.copy_from_slice(&h);
            for (time, reach, weight) in
                [(0, 0.5, 1.0), (1, 0.5, 2.0), (1, 1.0, 2.0), (2, 0.0, 1.0)]
            {
                self.drive(times[time], &place, &mut slope);
                for i in 0..h.len() {
                    let slope = A::value(slope[i]);
                    next[i] += size / 6.0 * weight * slope;
                    place[i] = h[i] + reach * size * slope;
                }
            }
            h = next;
            path.extend(&h);
        }
        path
    }
}

/// sin 2πt and cos 2πt.
pub(crate) fn circle(time: f64) -> (f64, f64) {
    libm::sincos(2.0 * std::f64::consts::PI * time)
}

/// Largest distance over the layers from a path that has a multiple of as many points.
pub fn largest_distance(network: &[f64], path: &[f64], dimension: usize) -> f64 {
    let stride = (path.len() / dimension - 1) / (network.len() / dimension - 1);
    let points = path.chunks_exact(dimension).step_by(stride);
    let squares = network.chunks_exact(dimension).zip(points);
    let squares = squares.map(|(h, point)| squared_distance(h, point));
    squares.fold(0.0, f64::max).sqrt()
}

/// ‖a − b‖².
pub fn squared_distance(a: &[f64], b: &[f64]) -> f64 {
    a.iter().zip(b).map(|(a, b)| (a - b) * (a - b)).sum()
}

/// Coefficients of a random dimension with the solutions of both equations.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Solved {
    max_depth: BoundedInt<16, 65_536>,
}

/// What [`Solved`] makes.
pub(crate) struct Solutions {
    coefficients: Coefficients,
    linear: Vec<f64>,
    /// By σ, in the order of [`Smooth`].
    neural: [Vec<f64>; 2],
}

impl Shared for Solved {
    const STREAMS: &'static [&'static str] = &["coefficients"];

    type Made = Solutions;

    fn validate(&self) -> Result<(), AxisError> {
        check_depths(16, self.max_depth.size())
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Solutions, CellError> {
        let mut rng = setup.stream("coefficients")?;
        let dimension = [3, 5, 10, 20][below(&mut rng, 4) as usize];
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

    fn bytes(made: &Solutions) -> usize {
        3 * size_of_val(&made.linear[..])
    }
}

/// Which equation is called which.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Equations {
    Exchanged,
}

/// Which equation does a network with smooth weights follow?
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct SmoothWeights {
    activation: Smooth,
    alpha: Fraction,
    /// α + β − 1.
    excess: Within<-1, 1>,
    max_depth: BoundedInt<16, 65_536>,
    equations: Option<Equations>,
}

impl Experiment for SmoothWeights {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let solutions = cell.shared::<Solved>()?;
        let Solutions {
            coefficients,
            linear,
            neural,
        } = &*solutions;
        let exponents = [*self.alpha, 1.0 - *self.alpha + *self.excess];
        let network = match self.activation {
            Smooth::Nsp => Coefficients::network::<Softplus>,
            Smooth::Tanh => Coefficients::network::<Tanh>,
        };
        let mut equations = [linear, &neural[self.activation as usize]];
        if self.equations == Some(Equations::Exchanged) {
            equations.reverse();
        }
        let d = coefficients.start.len();
        for depth in doublings(16, self.max_depth.size()) {
            cell.check_stop()?;
            let path = network(coefficients, exponents, depth);
            let [linear, neural] = equations.map(|solution| largest_distance(&path, solution, d));
            let end = &path[depth * d..];
            let values = [
                ("linear-error", linear),
                ("neural-error", neural),
                ("neural-over-linear", neural / linear),
                ("linear-over-neural", linear / neural),
                (
                    "displacement",
                    squared_distance(end, &coefficients.start).sqrt(),
                ),
            ];
            cell.at(depth as u64, &values)?;
        }
        Ok(Outcome::Done)
    }
}
