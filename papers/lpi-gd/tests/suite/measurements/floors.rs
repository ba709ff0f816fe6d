//! The error floors of the experiment `nodes`, and the numbers that summarise them.

use harness_numerics::random::uniform_below;
use harness_testkit::Metrics;
use libm::{log, pow};

use super::objective::{Objective, Term, sigmoid};
use super::problems::{Function, SAMPLES, draw_cosine, draw_points, draw_weierstrass};
use super::replacements::{Weighted, equally_weighted, nodes};
use super::{cells, stream};

const GRIDS: &str = "coarsest=5 ratio=1.3 finest=19 degree=1";
const SIZES: [usize; 6] = [5, 7, 8, 11, 14, 19];

/// Three classifiers with two parameters each, on the same data.
struct Classifiers {
    axes: String,
    dimension: usize,
    data: Vec<Weighted>,
    fields: Vec<Function>,
}

impl Classifiers {
    fn draw(eta: f64, dimension: usize, clusters: usize) -> Self {
        let rng = &mut stream("loss", "");
        let fields = (0..3).map(|_| {
            if eta < 4.0 {
                draw_weierstrass(eta, dimension, rng)
            } else {
                draw_cosine(dimension, rng)
            }
        });
        Self {
            axes: format!(
                "loss=classifiers parameters=6 condition=21 samples={SAMPLES} smoothness={eta} \
                 dimension={dimension} clusters={clusters} {GRIDS}"
            ),
            dimension,
            data: equally_weighted(&draw_points(dimension, clusters, &mut stream("points", ""))),
            fields: fields.collect(),
        }
    }

    fn run(&self, options: &str) -> Metrics {
        cells().run("nodes", &format!("{} {options}", self.axes), &[])
    }

    /// Returns the summed gap if each classifier has the parameters that `fit` gives for its field.
    fn gap(&self, fit: &dyn Fn(&Function) -> Vec<f64>) -> f64 {
        let gaps = self.fields.iter().map(|field| {
            let f = objective(field, &self.data);
            f.value(&fit(field)) - f.value(&f.minimiser())
        });
        gaps.sum()
    }

    fn floor(&self, points: &[Weighted]) -> f64 {
        self.gap(&|field| objective(field, points).minimiser())
    }

    fn grid_floors(&self) -> [f64; 6] {
        SIZES.map(|m| self.floor(&nodes(&self.data, self.dimension, m, 1)))
    }
}

fn objective(field: &Function, points: &[Weighted]) -> Objective {
    let terms = points.iter().map(|(x, weight)| Term {
        phi: vec![1.0, 2.0 * x.iter().sum::<f64>() / x.len() as f64 - 1.0],
        q: sigmoid(field(x)),
        weight: *weight,
    });
    Objective {
        terms: terms.collect(),
        mu: 0.5 / 20.0,
    }
}

/// Returns the least-squares slope of ln y in ln m.
fn log_slope(y: &[f64; 6]) -> f64 {
    let x = SIZES.map(|m| log(m as f64));
    let mean = x.iter().sum::<f64>() / 6.0;
    let covariance: f64 = x.iter().zip(y).map(|(x, y)| (x - mean) * log(*y)).sum();
    covariance / x.iter().map(|x| (x - mean) * (x - mean)).sum::<f64>()
}

/// Returns the largest floor of each grid and the finer ones.
fn envelope(floors: &[f64; 6]) -> [f64; 6] {
    std::array::from_fn(|index| floors[index..].iter().copied().fold(0.0, f64::max))
}

#[test]
fn the_exponent_is_fitted_to_the_envelope_of_the_floors() {
    let mut has_rising_floor = false;
    for (eta, dimension, clusters) in [
        (0.5, 1, 0),
        (0.5, 1, 3),
        (1.5, 1, 8),
        (0.5, 2, 0),
        (2.5, 2, 4),
        (4.0, 3, 0),
    ] {
        let classifiers = Classifiers::draw(eta, dimension, clusters);
        let floors = classifiers.grid_floors();
        has_rising_floor |= floors.windows(2).any(|pair| pair[1] > pair[0]);

        let metrics = classifiers.run("target=1e-3");
        assert_eq!(
            metrics.records.curves["floor"].steps,
            SIZES.map(|m| m as u64)
        );
        for (m, floor) in SIZES.into_iter().zip(floors) {
            metrics.assert_at(m as u64, "floor", floor);
        }
        metrics.assert(
            "exponent",
            -(dimension as f64) / log_slope(&envelope(&floors)),
        );
    }
    assert!(has_rising_floor, "no case needs the envelope");
}

#[test]
fn the_needed_nodes_are_interpolated_on_logarithmic_scales() {
    let classifiers = Classifiers::draw(4.0, 2, 0);
    let floors = envelope(&classifiers.grid_floors());
    // This target lies 30 % of the way from m = 8 to m = 11.
    let target = pow(floors[2], 0.7) * pow(floors[3], 0.3);
    let m = pow(8.0, 0.7) * pow(11.0, 0.3);
    let fraction = target / classifiers.gap(&|_| vec![0.0; 2]);

    for options in [
        format!("target={target}"),
        format!("target={fraction} relative=true"),
    ] {
        classifiers.run(&options).assert("needed", m);
    }

    classifiers
        .run("target=1e-15")
        .assert("needed", f64::INFINITY);
    assert!(classifiers.run("target=10").records.scalars["needed"].is_nan());
}

#[test]
fn a_grid_is_compared_with_the_mean_floor_of_equally_large_subsets() {
    let classifiers = Classifiers::draw(1.5, 2, 4);
    let rng = &mut stream("draws", "");
    let mut ratios = classifiers.grid_floors();
    for (m, ratio) in SIZES.into_iter().zip(&mut ratios) {
        let mut mean_floor = 0.0;
        for _ in 0..3 {
            let subset: Vec<_> = (0..m * m)
                .map(|_| {
                    classifiers.data[uniform_below(rng, SAMPLES as u32) as usize]
                        .0
                        .clone()
                })
                .collect();
            mean_floor += classifiers.floor(&equally_weighted(&subset)) / 3.0;
        }
        *ratio /= mean_floor;
    }
    // The slope is in the number of nodes, m².
    classifiers
        .run("target=1e-3 subsets=3")
        .assert("gain-slope", log_slope(&ratios) / 2.0);
}

/// The loss ½λθ² − bθ has the minimiser b/λ, and the gap (b − b′)²/(2λ) at b′/λ.
#[test]
fn the_floors_of_quadratics_have_a_closed_form() {
    let tasks = Classifiers::draw(4.0, 1, 0);
    let gap = |points: &[Weighted]| {
        let mut sum = 0.0;
        for (field, lambda) in tasks.fields.iter().zip([1.0 / 21.0, 1.0]) {
            let b = |points: &[Weighted]| -> f64 {
                points
                    .iter()
                    .map(|(x, weight)| weight * (1.0 + 0.5 * field(x)))
                    .sum()
            };
            sum += pow(b(&tasks.data) - b(points), 2.0) / (2.0 * lambda);
        }
        sum
    };

    let floor = gap(&nodes(&tasks.data, 1, 11, 1));
    let metrics = tasks.run(&format!(
        "loss=quadratics parameters=2 relative=true target={}",
        floor / gap(&[])
    ));
    metrics.assert_at(11, "floor", floor);
    metrics.assert("needed", 11.0);
}
