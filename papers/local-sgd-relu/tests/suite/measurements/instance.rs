//! The synthetic points and the initial network.

use std::f64::consts::TAU;

use harness_numerics::kernels::norm;
use harness_numerics::normal::normal_vector;
use harness_numerics::random::uniform_below;
use harness_testkit::{Cells, near};
use libm::{exp, pow, tanh};
use local_sgd_relu::data::Points;
use local_sgd_relu::local::{LocalSgd, Method};
use local_sgd_relu::network::{Unit, Wide};

use crate::{four_points, seeded_rng};

pub(super) const CLIENTS: usize = 4;
pub(super) const DIMENSION: usize = 5;
pub(super) const WIDTH: usize = 14;
/// The axes that describe an [`Instance`].
pub(super) const SHAPE: &str = "points-per-client=2 dimension=5 width=14";

/// Eight points and a network.
pub(super) struct Instance {
    pub(super) points: Points<f64>,
    pub(super) wide: Wide<f64>,
}

impl Instance {
    /// Draws uniform points with one label per client, and standard normal weights.
    pub(super) fn draw(cells: &Cells, draw: u32, unit: Unit, [depth, width]: [usize; 2]) -> Self {
        let detail = format!("draw={draw}");
        let normals = normal_vector(&mut cells.substream("points", &detail), 1.0, 8 * DIMENSION);
        let points = Points {
            dimension: DIMENSION,
            inputs: normals
                .chunks(DIMENSION)
                .flat_map(|row| row.iter().map(|x| x / norm(row)))
                .collect(),
            labels: [[1.0; 4], [-1.0; 4]].concat(),
        };

        let rng = &mut cells.substream("weights", &detail);
        let signs: Vec<f64> = (0..width)
            .map(|_| [-1.0, 1.0][uniform_below(rng, 2) as usize])
            .collect();
        let mut wide = Wide::new(unit, DIMENSION, depth, &signs);
        let hidden_weights = width * (DIMENSION + (depth - 1) * width);
        wide.weights[..hidden_weights].copy_from_slice(&normal_vector(rng, 1.0, hidden_weights));
        Self { points, wide }
    }

    /// Draws the default network, with one hidden ReLU layer.
    pub(super) fn shallow(cells: &Cells) -> Self {
        Self::draw(cells, 0, Unit::Relu, [1, WIDTH])
    }

    /// Draws that network with four pairs of points.
    pub(super) fn paired(cells: &Cells, angle: f64, placement: &str) -> Self {
        let rng = &mut cells.substream("points", "draw=0");
        Self {
            points: Points::pairs(4, DIMENSION, angle, placement == "together", rng),
            ..Self::shallow(cells)
        }
    }

    /// Returns 1/λ, from the closed form for the eigenvalues of each client's 2 × 2 kernel.
    pub(super) fn step_size(&self) -> f64 {
        let eigenvalues = self.points.inputs.chunks(2 * DIMENSION).map(|inputs| {
            let h = self.wide.kernel(inputs);
            0.5 * (h[0] + h[3] + norm(&[h[0] - h[3], 2.0 * h[1]]))
        });
        2.0 / eigenvalues.fold(0.0, f64::max)
    }

    pub(super) fn train(&self, method: Method) -> LocalSgd<'_, f64> {
        self.wide.train(method, self.points.examples(), CLIENTS)
    }
}

#[test]
fn the_output_scale_gives_a_tanh_layer_unit_second_moment() {
    let integrand = |z: f64| pow(tanh(z), 2.0) * exp(-z * z / 2.0) / TAU.sqrt();
    let moment: f64 = (-80..=80)
        .map(|i| 0.1 * integrand(0.1 * f64::from(i)))
        .sum();

    let wide: Wide<f64> = Wide::random(Unit::Tanh, [3, 1, 7], &mut seeded_rng(1));
    near(&[norm(&wide.weights[21..]) * moment.sqrt()], &[1.0], 2e-4);
}

#[test]
fn a_dead_network_has_the_minimum_curvature() {
    let wide = Wide::new(Unit::Relu, 3, 1, &[1.0, -1.0]);
    near(&[wide.curvature(four_points().examples(), 2)], &[0.1], 0.0);
}
