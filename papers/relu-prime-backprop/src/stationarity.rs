//! The limits of SGD on a non-smooth loss: near a Clarke-stationary point, and never stuck at an
//! artefact of the program.
//!
//! s is the value of ReLU′(0). See [`crate::programs`] for relu2, relu3 and id2.

use std::array::from_fn;

use harness_cell::ranges::{BoundedInt, NonNegative, Positive};
use harness_cell::{CellContext, CellResult, End, Experiment, Outcome};
use harness_numerics::kernels::{axpy, dot, inlined, norm, vectorised_call};
use harness_numerics::normal::Paired;
use harness_numerics::order::{nan_first, nan_last};
use harness_numerics::random::{uniform, uniform_below, unit};
use kit_optimisers::descend;
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::arithmetic::{Arithmetic, Bits, FewBits};
use crate::programs::{Dual, Number, id2, magnitude, relu2, relu3};

const UNITS: usize = 4;
/// The number of parameters p. In order: each unit's first weight, the second weights, the biases,
/// the output weights, and c.
const PARAMETERS: usize = 4 * UNITS + 1;

/// Different programs for the same loss.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Program {
    /// relu with s = 0; |r| = relu(r) + relu(−r).
    Plain,
    /// Like `Plain`, with s = 1.
    SlopeOne,
    /// Alternating relu2 and relu3 with s = 0, |r| = 2 relu(r) − r, and the output passed through
    /// id2.
    Rewritten,
}

/// A program's derivatives at arguments that are exactly 0. Elsewhere all programs agree.
#[derive(Clone, Copy, Debug)]
struct KinkDerivatives {
    /// The derivative of each unit with respect to its pre-activation.
    units: [f64; UNITS],
    /// The derivative of the identity applied to the output.
    output: f64,
    /// The derivative of the loss |r| with respect to r.
    residual: f64,
}

impl Program {
    fn at_zero(self) -> KinkDerivatives {
        let zero = Dual::variable(0.0);
        let plain = |s| KinkDerivatives {
            units: [zero.relu(s).derivative; UNITS],
            output: 1.0,
            residual: magnitude(zero, s).derivative,
        };
        match self {
            Self::Plain => plain(0.0),
            Self::SlopeOne => plain(1.0),
            Self::Rewritten => KinkDerivatives {
                units: from_fn(|unit| [relu2(zero, 0.0), relu3(zero, 0.0)][unit % 2].derivative),
                output: id2(zero, 0.0).derivative,
                residual: zero.relu(0.0).scale(2.0).plus(zero.scale(-1.0)).derivative,
            },
        }
    }
}

/// The function that the labels follow, apart from their noise.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Target {
    /// sin 2x + ½|y|.
    #[default]
    Sine,
    /// xy.
    Product,
}

impl Target {
    fn at(self, x: f64, y: f64) -> f64 {
        match self {
            Self::Sine => libm::sin(2.0 * x) + 0.5 * y.abs(),
            Self::Product => x * y,
        }
    }
}

/// The mean of |Σ vⱼ relu(wⱼ · x + bⱼ) + c − y| over points x in the plane with labels y.
struct Regression {
    at_zero: KinkDerivatives,
    points: Vec<[f64; 3]>,
}

impl Regression {
    /// Returns the backpropagated gradient of the mean loss over `points`.
    fn gradient(
        &self,
        points: &(impl ExactSizeIterator<Item = usize> + Clone),
        parameters: &[f64; PARAMETERS],
    ) -> [f64; PARAMETERS] {
        let point_weight = 1.0 / points.len() as f64;
        vectorised_call(
            #[inline(always)]
            || {
                let part = |part: usize| -> [f64; UNITS] {
                    from_fn(|unit| parameters[part * UNITS + unit])
                };
                let (first, second, biases, weights) = (part(0), part(1), part(2), part(3));
                let at_zero = self.at_zero;

                let mut parts = [[0.0; UNITS]; 4];
                let mut last = 0.0;
                for point in points.clone() {
                    let [x, y, target] = self.points[point];
                    let z: [f64; UNITS] =
                        from_fn(|unit| first[unit] * x + second[unit] * y + biases[unit]);
                    let values: [f64; UNITS] =
                        from_fn(|unit| if z[unit] > 0.0 { z[unit] } else { 0.0 });
                    let terms: [f64; UNITS] = from_fn(|unit| weights[unit] * values[unit]);
                    let output = parameters[PARAMETERS - 1]
                        + ((terms[0] + terms[1]) + (terms[2] + terms[3]));

                    // Only the tests for 0 are branches, and they are well predicted.
                    let or_at_zero = |value: f64, derivative, at_zero| {
                        if value == 0.0 { at_zero } else { derivative }
                    };
                    let error = output - target;
                    let derivative = point_weight
                        * or_at_zero(error, 1.0_f64.copysign(error), at_zero.residual)
                        * or_at_zero(output, 1.0, at_zero.output);
                    let relu_derivative = |unit: usize| {
                        f64::from(z[unit] > 0.0) + f64::from(z[unit] == 0.0) * at_zero.units[unit]
                    };
                    let unit_gradient: [f64; UNITS] =
                        from_fn(|unit| derivative * weights[unit] * relu_derivative(unit));

                    inlined::axpy(x, &unit_gradient, &mut parts[0]);
                    inlined::axpy(y, &unit_gradient, &mut parts[1]);
                    inlined::axpy(1.0, &unit_gradient, &mut parts[2]);
                    inlined::axpy(derivative, &values, &mut parts[3]);
                    last += derivative;
                }

                let mut gradient = [last; PARAMETERS];
                gradient[..4 * UNITS].copy_from_slice(parts.as_flattened());
                gradient
            },
        )
    }

    /// Returns `d_ε`(θ), the minimum norm in the convex hull of 6p gradients sampled within ε of θ.
    /// If 0 is in the Clarke subdifferential, it tends to 0 with the number of gradients, for every
    /// ε.
    fn stationarity(
        &self,
        parameters: &[f64; PARAMETERS],
        radius: f64,
        rng: &mut ChaCha8Rng,
    ) -> f64 {
        let mut gradients = vec![[0.0; PARAMETERS]; 6 * PARAMETERS];
        let mut normal = Paired::default();
        for gradient in &mut gradients {
            let direction = [(); PARAMETERS].map(|()| normal.draw(rng));
            let fraction = libm::pow(unit(rng), 1.0 / PARAMETERS as f64);
            let mut perturbed = *parameters;
            axpy(
                radius * fraction / norm(&direction),
                &direction,
                &mut perturbed,
            );
            *gradient = self.gradient(&(0..self.points.len()), &perturbed);
        }
        min_norm_in_hull(&gradients)
    }
}

/// Returns the minimum norm in the convex hull of `vertices` to a relative accuracy of 10⁻³, by
/// Frank–Wolfe with away steps (Lacoste-Julien and Jaggi 2015). Norms below 10⁻⁶ count as 0.
///
/// If the steps run out first, the result is an upper bound.
fn min_norm_in_hull<const N: usize>(vertices: &[[f64; N]]) -> f64 {
    const MAX_STEPS: usize = 3000;

    let count = vertices.len();
    let gram: Vec<f64> = vertices
        .iter()
        .flat_map(|a| vertices.iter().map(|b| inlined::dot(a, b)))
        .collect();

    // Represent the current point by its weights and its inner products with the vertices.
    let mut weights = vec![0.0; count];
    let mut products = gram[..count].to_vec();
    weights[0] = 1.0;
    let mut square = products[0];

    for _ in 0..MAX_STEPS {
        let towards = (0..count)
            .min_by(|a, b| nan_last(&products[*a], &products[*b]))
            .unwrap_or(0);
        let away = (0..count)
            .filter(|index| weights[*index] > 0.0)
            .max_by(|a, b| nan_first(&products[*a], &products[*b]))
            .unwrap_or(0);
        let towards_gap = square - products[towards];
        let away_gap = products[away] - square;
        if towards_gap <= 1e-3 * square || square < 1e-12 {
            break;
        }

        // Step towards the best vertex, or away from the worst active one until its weight is 0.
        let is_away = away_gap > towards_gap;
        let (vertex, gap, max_step) = if is_away {
            (away, away_gap, weights[away] / (1.0 - weights[away]))
        } else {
            (towards, towards_gap, 1.0)
        };
        let row = &gram[vertex * count..][..count];
        let distance = row[vertex] - 2.0 * products[vertex] + square;
        let size = (gap / distance).min(max_step);
        let step = if is_away { -size } else { size };

        for ((product, weight), entry) in products.iter_mut().zip(&mut weights).zip(row) {
            *product += step * (entry - *product);
            *weight -= step * *weight;
        }
        weights[vertex] = if is_away && size >= max_step {
            0.0
        } else {
            weights[vertex] + step
        };
        square = dot(&weights, &products);
    }
    square.max(0.0).sqrt()
}

/// The step-size schedule `α_k`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum StepSizes {
    /// 0.1/(1 + k/300): vanishing, with an infinite sum.
    Vanishing,
    /// 0.1.
    Constant,
    /// 0.1/(1 + k/20)², which has a finite sum.
    Summable,
}

impl StepSizes {
    fn at(self, step: f64) -> f64 {
        match self {
            Self::Vanishing => 0.1 / (1.0 + step / 300.0),
            Self::Constant => 0.1,
            Self::Summable => 0.1 / ((1.0 + step / 20.0) * (1.0 + step / 20.0)),
        }
    }
}

/// Tests whether mini-batch SGD ends near a Clarke-stationary point (E5).
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Stationarity {
    program: Program,
    step_sizes: StepSizes,
    /// The sampling radius ε.
    radius: Positive,
    /// If set, the data and initial parameters are rounded to a grid with this spacing.
    spacing: Option<Positive>,
    /// The number of data points. Defaults to 40.
    points: Option<BoundedInt<1, 100_000>>,
    /// The standard deviation of the labels' noise. Defaults to 0.3.
    noise: Option<NonNegative>,
    #[serde(default)]
    target: Target,
}

impl Stationarity {
    /// Draws noisy points of the target function.
    fn draw_regression(&self, rng: &mut ChaCha8Rng) -> Regression {
        let count = self.points.map_or(40, BoundedInt::size);
        let deviation = self.noise.map_or(0.3, |noise| *noise);

        let mut normal = Paired::default();
        let points = (0..count).map(|_| {
            let [x, y, noise] = [(); 3].map(|()| normal.draw(rng));
            let label = self.target.at(x, y) + deviation * noise;
            [x, y, label].map(|value| self.round_to_grid(value))
        });
        Regression {
            at_zero: self.program.at_zero(),
            points: points.collect(),
        }
    }

    fn round_to_grid(&self, value: f64) -> f64 {
        self.spacing
            .map_or(value, |spacing| (value / *spacing).round() * *spacing)
    }
}

impl Experiment for Stationarity {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        const BATCH: usize = 4;

        let regression = self.draw_regression(&mut cell.stream("data")?);
        let count = regression.points.len() as u32;

        let mut start = cell.stream("start")?;
        let mut normal = Paired::default();
        let parameters =
            [(); PARAMETERS].map(|()| self.round_to_grid(0.7 * normal.draw(&mut start)));

        let mut batches = cell.stream("batches")?;
        let sampling_rng = cell.stream("around")?;
        cell.run_steps(
            &mut (0.0, parameters),
            |(step, parameters)| {
                let points = [(); BATCH].map(|()| uniform_below(&mut batches, count) as usize);
                let gradient = regression.gradient(&points.into_iter(), parameters);
                descend(self.step_sizes.at(*step), parameters, &gradient);
                *step += 1.0;
                let has_diverged = parameters.iter().any(|parameter| !parameter.is_finite());
                has_diverged.then_some(End::Diverged)
            },
            |(_, parameters), _| {
                let sampling_rng = &mut sampling_rng.clone();
                let distance = regression.stationarity(parameters, *self.radius, sampling_rng);
                [("stationarity", distance), ("length", norm(&*parameters))]
            },
        )
    }
}

/// Tests whether SGD gets stuck at the spurious critical point of w|id2(t) + 1| (E6).
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct SpuriousCriticalPoint {
    runs: BoundedInt<1, 10_000_000>,
    most_steps: BoundedInt<0, 1_000_000>,
    /// The precision of the iterates.
    bits: Bits,
    /// Whether t₀ and α are multiples of 1/64, and w is 1 or 2.
    #[serde(default)]
    dyadic: bool,
}

impl SpuriousCriticalPoint {
    /// Runs SGD until it passes 0 or its steps run out, and returns the last iterate.
    fn last_iterate(&self, few_bits: FewBits<f64>, rng: &mut ChaCha8Rng) -> f64 {
        let mut start = uniform(rng, 0.5, 1.0);
        let mut step_size = uniform(rng, 0.01, 0.02);
        if self.dyadic {
            start = f64::from(32 + uniform_below(rng, 33)) / 64.0;
            step_size = 1.0 / 64.0;
        }

        // `kept` rounds to the simulated precision.
        let mut t = few_bits.kept(start);
        for _ in 0..self.most_steps.get() {
            let mut weight = uniform(rng, 0.5, 1.5);
            if self.dyadic {
                weight = f64::from(1 + uniform_below(rng, 2));
            }

            let shifted = id2(Dual::variable(t), 0.0).linear(1.0, 1.0);
            let derivative = magnitude(shifted, 0.0).derivative;
            let step = few_bits.kept(few_bits.kept(step_size * weight) * derivative);
            t = few_bits.kept(t - step);
            if t < 0.0 {
                break;
            }
        }
        t
    }
}

impl Experiment for SpuriousCriticalPoint {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut rng = cell.stream("data")?;
        let few_bits = FewBits::new(self.bits);

        let mut stuck = 0_u64;
        let mut passed_runs = 0_u64;
        for _ in 0..self.runs.get() {
            let t = self.last_iterate(few_bits, &mut rng);
            stuck += u64::from(t == 0.0);
            passed_runs += u64::from(t < 0.0);
        }

        let fraction = |count: u64| count as f64 / self.runs.get() as f64;
        cell.scalars(&[
            ("stuck", fraction(stuck)),
            ("through", fraction(passed_runs)),
        ])?;
        Ok(Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;

    use super::*;
    use crate::PAPER;
    use crate::programs::Tape;

    impl Program {
        /// Computes the loss at a point using this program.
        fn loss<N: Number>(self, parameters: &[N; PARAMETERS], [x, y, target]: [f64; 3]) -> N {
            let is_rewritten = self == Self::Rewritten;
            let s = f64::from(u8::from(self == Self::SlopeOne));
            let mut output = parameters[PARAMETERS - 1];
            for unit in 0..UNITS {
                let [first, second, bias, weight] = from_fn(|it| parameters[it * UNITS + unit]);
                let z = first.scale(x).plus(second.scale(y)).plus(bias);
                let value = match unit % 2 {
                    0 if is_rewritten => relu2(z, s),
                    1 if is_rewritten => relu3(z, s),
                    _ => z.relu(s),
                };
                output = output.plus(weight.multiply(value));
            }
            if is_rewritten {
                let residual = id2(output, s).linear(1.0, -target);
                residual.relu(s).scale(2.0).plus(residual.scale(-1.0))
            } else {
                magnitude(output.linear(1.0, -target), s)
            }
        }
    }

    #[test]
    fn the_gradient_is_that_of_the_program_in_its_kinks_too() {
        let mut rng = ChaCha8Rng::seed_from_u64(6);
        // Use multiples of ½, whose sums are exact and often 0.
        let mut half = || 0.5 * (f64::from(uniform_below(&mut rng, 5)) - 2.0);
        let mut tape = Tape::default();
        for program in [Program::Plain, Program::SlopeOne, Program::Rewritten] {
            for _ in 0..2000 {
                let parameters = [(); PARAMETERS].map(|()| half());
                let point = [(); 3].map(|()| half());
                let regression = Regression {
                    at_zero: program.at_zero(),
                    points: vec![point],
                };
                let gradient = regression.gradient(&(0..1), &parameters);
                program.loss(&parameters.map(|value| tape.record(value)), point);
                let mut pairs = gradient.iter().zip(tape.sweep());
                let is_same = pairs.all(|(a, b)| (a - b).abs() < 1e-15);
                assert!(is_same, "{program:?}: {parameters:?}, {point:?}");
            }
        }
    }

    #[test]
    fn the_shortest_vector_of_a_hull() {
        assert!((min_norm_in_hull(&[[1.0, 0.0], [0.0, 1.0]]) - 0.5_f64.sqrt()).abs() < 1e-9);
        assert!(min_norm_in_hull(&[[1.0, 0.1], [-1.0, 0.3], [0.2, -1.0], [3.0, 3.0]]) < 1e-5);
        assert!((min_norm_in_hull(&[[3.0, 4.0], [6.0, 8.0]]) - 5.0).abs() < 1e-9);
    }

    #[test]
    fn runs_get_stuck_as_often_as_the_coarseness_of_their_numbers_says() {
        let stuck = |axis| {
            let run = harness_testkit::run(&PAPER, "artefact", &[axis, ("runs", "40000")]);
            run.records.scalars["stuck"]
        };
        // A renewal process gives ⅔ + ⅓(−½)ⁿ, with n ≥ 32.
        assert!((stuck(("dyadic", "true")) - 2.0 / 3.0).abs() < 0.01);
        for (bits, expected) in [("5", 0.041), ("7", 0.012), ("9", 0.003)] {
            let actual = stuck(("bits", bits));
            assert!((actual / expected - 1.0).abs() < 0.4, "{bits}: {actual}");
        }
    }
}
