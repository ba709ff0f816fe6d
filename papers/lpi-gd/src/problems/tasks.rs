//! Many small losses on the same data, each defined by one component of a field of known
//! smoothness.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{AxisError, CellError, Setup, Shared};
use harness_numerics::elementary::{sigmoid, sigmoid_in_place, softplus};
use harness_numerics::kernels::vectorised_call;
use serde::Deserialize;

use crate::bug;
use crate::extremes::max_or_nan;
use crate::problems::axes::{Condition, Dimension, Samples};
use crate::problems::field::Field;
use crate::problems::points::Points;

/// The kind of loss.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Kind {
    Classifiers,
    Quadratics,
}

/// The axes that define a set of tasks.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Family {
    loss: Kind,
    /// The number of parameters p, which must be even.
    parameters: BoundedInt<2, 10_000>,
    condition: Condition,
    /// The Hölder order η. Values from 4 on give an infinitely smooth field.
    smoothness: Positive,
    dimension: Dimension,
    /// The number of clusters; 0 for uniform data.
    clusters: BoundedInt<0, 1000>,
    samples: Samples,
}

impl Shared for Family {
    const STREAMS: &'static [&'static str] = &["points", "loss"];

    type Made = Tasks;

    fn validate(&self) -> Result<(), AxisError> {
        if !self.parameters.is_multiple_of(2) {
            return Err(AxisError::invalid("parameters", "it is not even"));
        }
        Ok(())
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Tasks, CellError> {
        let dimension = self.dimension.size();
        let rng = &mut setup.stream("points")?;
        let points = Points::draw(rng, self.samples.size(), dimension, self.clusters.size());

        let mut rng = setup.stream("loss")?;
        let mut field = |components| Field::draw(&mut rng, *self.smoothness, components, dimension);
        let condition = *self.condition;
        let parameters = self.parameters.size();
        let tasks = match self.loss {
            Kind::Classifiers => Tasks::classifiers(field(parameters / 2), condition, points),
            Kind::Quadratics => Some(Tasks::quadratics(field(parameters), condition, points)),
        };
        tasks.ok_or_else(|| bug("Newton's method does not converge"))
    }

    fn bytes(tasks: &Tasks) -> usize {
        64 * tasks.points.count()
    }
}

/// A set of losses with their data.
#[derive(Clone, Debug)]
pub struct Tasks {
    field: Field,
    points: Points,
    weights: Vec<f64>,
    model: Model,
}

#[derive(Clone, Debug)]
enum Model {
    /// The curvatures, and Σ_i w_i W(x_i).
    Quadratics(Vec<f64>, Vec<f64>),
    Classifiers(Sums, Optimum),
}

impl Tasks {
    /// Creates the losses f_j = ½ λ_j θ² − (1 + ½W_j(x)) θ, where λ_j is 1/σ for the first half and
    /// 1 for the second.
    pub fn quadratics(field: Field, condition: f64, points: Points) -> Self {
        let count = field.components();
        let weights = points.equal_weights();
        let curvature = |j| if 2 * j < count { 1.0 / condition } else { 1.0 };
        let curvatures = (0..count).map(curvature).collect();
        Self {
            model: Model::Quadratics(curvatures, field.sum(&points, &weights)),
            field,
            points,
            weights,
        }
    }

    /// Creates the losses f_t = ln(1 + eᶻ) − q_t z + (μ/2)(a² + b²) with z = a + bs, s = 2·mean(x)
    /// − 1, the label q_t = logistic(W_t(x)) and μ = ½/(σ − 1). Returns `None` if no minimiser is
    /// found.
    pub fn classifiers(field: Field, condition: f64, points: Points) -> Option<Self> {
        let weights = points.equal_weights();
        let sums = Sums::new(&field, 0.5 / (condition - 1.0), &points, &weights);
        let point = sums.minimiser(vec![[0.0; 2]; field.components()])?;
        let optimum = Optimum {
            values: sums.fold(&point, |z, _| [softplus(z)]),
            series: sums.fold(&point, series),
            point,
        };
        Some(Self {
            model: Model::Classifiers(sums, optimum),
            field,
            points,
            weights,
        })
    }

    /// Returns the data points and their weights in the mean.
    pub fn data(&self) -> (&Points, &[f64]) {
        (&self.points, &self.weights)
    }

    /// Returns the initial suboptimality Δ₀ = F(0) − F*.
    pub fn first(&self) -> f64 {
        match &self.model {
            Model::Quadratics(curvatures, mean) => {
                let excess = |(lambda, w): (&f64, &f64)| (1.0 + 0.5 * w) * (1.0 + 0.5 * w) / lambda;
                0.5 * curvatures.iter().zip(mean).map(excess).sum::<f64>()
            }
            Model::Classifiers(sums, optimum) => {
                sums.excess(optimum, &vec![[0.0; 2]; optimum.point.len()])
            }
        }
    }

    /// Returns the error floor F(θ̃) − F*, where θ̃ minimises the sum over the given points. It is
    /// infinite if there is no minimiser.
    pub fn floor(&self, points: &Points, weights: &[f64]) -> f64 {
        match &self.model {
            Model::Quadratics(curvatures, mean) => {
                let other = self.field.sum(points, weights);
                let means = mean.iter().zip(&other);
                let excess = |(lambda, (w, other)): (&f64, (&f64, &f64))| {
                    0.25 * (w - other) * (w - other) / lambda
                };
                0.5 * curvatures.iter().zip(means).map(excess).sum::<f64>()
            }
            Model::Classifiers(sums, optimum) => {
                let other = Sums::new(&self.field, sums.convexity, points, weights);
                let limit = other.minimiser(optimum.point.clone());
                limit.map_or(f64::INFINITY, |limit| sums.excess(optimum, &limit))
            }
        }
    }
}

/// The weighted sums of the classifiers' losses.
#[derive(Clone, Debug)]
struct Sums {
    /// The strong convexity μ.
    convexity: f64,
    /// The feature s and the weight of each point.
    points: Vec<[f64; 2]>,
    /// Σ w q and Σ w q s of each task.
    labels: Vec<[f64; 2]>,
}

/// The minimisers of all tasks, with the terms needed to evaluate the suboptimality of other
/// points.
#[derive(Clone, Debug)]
struct Optimum {
    /// a and b.
    point: Vec<[f64; 2]>,
    /// Σ w ln(1 + eᶻ).
    values: Vec<[f64; 1]>,
    /// Σ w [`series`].
    series: Vec<[f64; TERMS]>,
}

/// The order of the Taylor expansion.
const ORDER: usize = 4;
/// The number of its terms in two variables, from order 2 on.
const TERMS: usize = (ORDER + 1) * (ORDER + 2) / 2 - 3;
/// For |Δa| + |Δb| up to this radius, the omitted orders are below 1e-4 of the sum.
const TAYLOR_RADIUS: f64 = 0.2;

/// Returns the coefficients of Δaᵏ⁻ʲ Δbʲ in ln(1 + eᶻ) for z = a + bs, ordered by k and then j.
#[inline(always)]
fn series(z: f64, s: f64) -> [f64; TERMS] {
    let p = sigmoid(z);
    let (second, odd) = (p * (1.0 - p), 1.0 - 2.0 * p);
    let derivatives = [second, second * odd, second * (1.0 - 6.0 * second)];

    let mut terms = [0.0; TERMS];
    let mut index = 0;
    let mut factorial = 1.0;
    for (order, derivative) in (2..=ORDER).zip(derivatives) {
        factorial *= order as f64;
        let mut term = derivative / factorial;
        for j in 0..=order {
            terms[index] = term;
            term *= s * (order - j) as f64 / (j + 1) as f64;
            index += 1;
        }
    }
    terms
}

/// Returns the sum of a [`series`] at the offsets Δa and Δb.
fn evaluate_series(coefficients: &[f64; TERMS], a: f64, b: f64) -> f64 {
    let [powers_a, powers_b] = [a, b].map(|x| {
        let mut powers = [1.0; ORDER + 1];
        for order in 1..=ORDER {
            powers[order] = x * powers[order - 1];
        }
        powers
    });

    (2..=ORDER)
        .flat_map(|order| (0..=order).map(move |j| (order - j, j)))
        .zip(coefficients)
        .map(|((i, j), coefficient)| coefficient * powers_a[i] * powers_b[j])
        .sum()
}

const LANES: usize = 8;

impl Sums {
    fn new(field: &Field, convexity: f64, points: &Points, weights: &[f64]) -> Self {
        let mut values = vec![0.0; field.components()];
        let mut labels = vec![[0.0; 2]; values.len()];
        let mut kept = Vec::new();
        for (x, weight) in points.iter().zip(weights) {
            if weight.abs() > 0.0 {
                field.evaluate(x, &mut values);
                sigmoid_in_place(&mut values);
                let s = 2.0 * x.iter().sum::<f64>() / x.len() as f64 - 1.0;
                for ([sum_q, sum_qs], q) in labels.iter_mut().zip(&values) {
                    *sum_q += weight * q;
                    *sum_qs += weight * q * s;
                }
                kept.push([s, *weight]);
            }
        }

        Self {
            convexity,
            points: kept,
            labels,
        }
    }

    /// Returns Σ w `term(z, s)` for each task at its parameters (a, b).
    fn fold<const N: usize>(
        &self,
        at: &[[f64; 2]],
        term: impl Fn(f64, f64) -> [f64; N],
    ) -> Vec<[f64; N]> {
        let mut sums = vec![[0.0; N]; at.len()];
        let tasks = at.chunks(LANES).zip(sums.chunks_mut(LANES));
        for (at, sums) in tasks {
            let (mut a, mut b) = ([0.0; LANES], [0.0; LANES]);
            for (lane, parameters) in at.iter().enumerate() {
                [a[lane], b[lane]] = *parameters;
            }

            let total = vectorised_call(
                #[inline(always)]
                || {
                    let mut total = [[0.0; LANES]; N];
                    for [s, weight] in &self.points {
                        for lane in 0..LANES {
                            let terms = term(a[lane] + b[lane] * s, *s);
                            for (total, term) in total.iter_mut().zip(terms) {
                                total[lane] += weight * term;
                            }
                        }
                    }
                    total
                },
            );

            for (lane, sums) in sums.iter_mut().enumerate() {
                *sums = total.map(|total| total[lane]);
            }
        }
        sums
    }

    /// Minimises all tasks by Newton's method. Returns `None` if a task is not convex.
    fn minimiser(&self, mut at: Vec<[f64; 2]>) -> Option<Vec<[f64; 2]>> {
        /// A generous limit, since two iterations suffice from a nearby start.
        const MAX_ITERATIONS: usize = 50;
        /// The step at which to stop. The remaining error is of the order of its square.
        const TOLERANCE: f64 = 1e-8;

        let convexity = self.convexity;
        for _ in 0..MAX_ITERATIONS {
            let moments = self.fold(&at, |z, s| {
                let p = sigmoid(z);
                let curvature = p * (1.0 - p);
                [p, p * s, curvature, curvature * s, curvature * s * s]
            });

            let mut longest = 0.0_f64;
            let tasks = at.iter_mut().zip(moments.iter().zip(&self.labels));
            for ([a, b], ([p, ps, aa, ab, bb], [q, qs])) in tasks {
                let gradient = [p - q + convexity * *a, ps - qs + convexity * *b];
                let (aa, bb) = (aa + convexity, bb + convexity);
                let determinant = aa * bb - ab * ab;
                if aa.is_nan() || aa <= 0.0 || determinant <= 0.0 {
                    return None;
                }

                let step_a = (bb * gradient[0] - ab * gradient[1]) / determinant;
                let step_b = (aa * gradient[1] - ab * gradient[0]) / determinant;
                *a -= step_a;
                *b -= step_b;
                longest = max_or_nan(longest, step_a.abs() + step_b.abs());
            }

            if longest < TOLERANCE {
                return Some(at);
            }
        }
        None
    }

    /// Returns Σ_t F_t − F_t*, from the Taylor expansion if every task is near its minimiser and as
    /// a difference of values otherwise.
    fn excess(&self, optimum: &Optimum, at: &[[f64; 2]]) -> f64 {
        let convexity = self.convexity;
        let offsets: Vec<[f64; 2]> = optimum
            .point
            .iter()
            .zip(at)
            .map(|([a0, b0], [a, b])| [a - a0, b - b0])
            .collect();

        if offsets
            .iter()
            .all(|[a, b]| a.abs() + b.abs() <= TAYLOR_RADIUS)
        {
            return offsets
                .iter()
                .zip(&optimum.series)
                .map(|(&[a, b], series)| {
                    0.5 * convexity * (a * a + b * b) + evaluate_series(series, a, b)
                })
                .sum();
        }

        let values = self.fold(at, |z, _| [softplus(z)]);
        let mut sum = 0.0;
        for (task, [a, b]) in offsets.iter().enumerate() {
            let [a0, b0] = optimum.point[task];
            let [q, qs] = self.labels[task];
            let regulariser = a * (a + 2.0 * a0) + b * (b + 2.0 * b0);
            let linear = 0.5 * convexity * regulariser - q * a - qs * b;
            sum += values[task][0] - optimum.values[task][0] + linear;
        }
        sum
    }
}
