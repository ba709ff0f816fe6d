//! The distribution over architectures that the search learns.
#![expect(
    clippy::inline_always,
    reason = "must be inlined into code that is compiled for wider vectors"
)]

use std::f64::consts::SQRT_2;
use std::iter::repeat_n;

use harness_numerics::kernels::inlined::axpy;
use harness_numerics::kernels::vectorised_call;
use harness_numerics::random::standard_normal;
use rand::Rng;

/// The largest value of an integer variable; the smallest is 0.
pub const LARGEST: f64 = 31.0;

/// The minimum variance of an integer variable before rounding.
const MIN_VARIANCE: f64 = 1.0 / 16.0;
/// Its maximum and initial variance.
const MAX_VARIANCE: f64 = 0.25 * LARGEST * LARGEST;

/// The features T(c) of two architectures c.
pub type Pair = [Vec<f64>; 2];

/// A product of categorical distributions and of rounded normal distributions for integer
/// variables.
///
/// An architecture's features are its one-hot encoding (one row per category, one column per
/// variable), then the unrounded integers y, then their squares. θ holds the expected features. A
/// variable with fewer categories leaves the first rows unused.
#[derive(Clone, Debug)]
pub struct Distribution {
    /// The expectation parameters θ.
    pub theta: Vec<f64>,
    /// Whether the integer variables of a pair are sampled antithetically.
    pub mirrored: bool,
    /// The number N of free parameters.
    pub parameters: f64,
    /// The number D of categorical variables.
    variables: usize,
    /// The number M of integer variables.
    integers: usize,
    /// The lower bound m on each category's probability.
    lower_bounds: Vec<f64>,
    /// The sum of each variable's lower bounds.
    bound_sums: Vec<f64>,
    /// A buffer with one entry per variable.
    buffer: Vec<f64>,
}

impl Distribution {
    /// Creates the uniform distribution for the given category counts and number of integers.
    /// `lower_bound` is the minimum probability, which must be below 1/K for K categories. It
    /// defaults to 1/(D(K − 1)).
    pub fn new(categories: &[usize], integers: usize, lower_bound: Option<f64>) -> Self {
        let variables = categories.len();
        let rows = categories.iter().copied().max().unwrap_or_default();
        let mut theta = vec![0.0; rows * variables];
        let mut lower_bounds = vec![0.0; rows * variables];
        let mut bound_sums = vec![0.0; variables];
        for (variable, count) in categories.iter().enumerate() {
            let lower_bound = lower_bound.unwrap_or(1.0 / (variables * (count - 1)) as f64);
            bound_sums[variable] = lower_bound * *count as f64;
            for row in rows - count..rows {
                theta[row * variables + variable] = 1.0 / *count as f64;
                lower_bounds[row * variables + variable] = lower_bound;
            }
        }

        let mean = 0.5 * LARGEST;
        theta.extend(repeat_n(mean, integers));
        theta.extend(repeat_n(mean * mean + MAX_VARIANCE, integers));

        Self {
            theta,
            mirrored: false,
            parameters: (categories.iter().sum::<usize>() - variables + 2 * integers) as f64,
            variables,
            integers,
            lower_bounds,
            bound_sums,
            buffer: vec![0.0; variables],
        }
    }

    /// Allocates a pair for [`Distribution::draw`] to fill.
    pub fn pair(&self) -> Pair {
        [self.theta.clone(), self.theta.clone()]
    }

    /// Returns the mean and standard deviation of an integer variable before rounding.
    pub fn normal(&self, integer: usize) -> [f64; 2] {
        let index = self.lower_bounds.len() + integer;
        let (mean, square) = (self.theta[index], self.theta[index + self.integers]);
        [mean, (square - mean * mean).sqrt()]
    }

    /// Draws two architectures.
    pub fn draw(&mut self, pair: &mut Pair, rng: &mut impl Rng) {
        for features in &mut *pair {
            // The midpoint of one of 2³² intervals stays below the total probability, which
            // rounding may leave slightly below 1.
            self.buffer
                .fill_with(|| (f64::from(rng.next_u32()) + 0.5) / 4_294_967_296.0);
            vectorised_call(
                #[inline(always)]
                || self.choose(features),
            );
        }

        for integer in 0..self.integers {
            let [mean, deviation] = self.normal(integer);
            let z = standard_normal(rng);
            let other = if self.mirrored {
                -z
            } else {
                standard_normal(rng)
            };
            for (features, z) in pair.iter_mut().zip([z, other]) {
                let y = mean + deviation * z;
                let index = self.lower_bounds.len() + integer;
                features[index] = y;
                features[index + self.integers] = y * y;
            }
        }
    }

    /// Turns uniform numbers into categories.
    #[inline(always)]
    fn choose(&mut self, features: &mut [f64]) {
        let rows = features.chunks_exact_mut(self.variables);
        let probabilities = self.theta[..self.lower_bounds.len()].chunks_exact(self.variables);
        for (features, probabilities) in rows.zip(probabilities) {
            let entries = features.iter_mut().zip(probabilities);
            for ((feature, probability), remainder) in entries.zip(&mut self.buffer) {
                let is_chosen = (0.0..*probability).contains(remainder);
                *feature = if is_chosen { 1.0 } else { 0.0 };
                *remainder -= probability;
            }
        }
    }

    /// Multiplies the gradient G by a square root of the Fisher matrix. The result S has the Fisher
    /// norm of G.
    #[inline(always)]
    pub fn whiten(&self, gradient: &[f64], whitened: &mut [f64]) {
        // The last category is not a free parameter. Its row temporarily holds a term that all other
        // categories need.
        let last = self.lower_bounds.len() - self.variables;
        let (rows, rest) = whitened.split_at_mut(last);
        let last_row = self.theta[last..].iter().zip(&gradient[last..]);
        for (rest, (theta, g)) in rest[..self.variables].iter_mut().zip(last_row) {
            *rest = g / (theta + theta.sqrt());
        }

        let rows = rows.chunks_exact_mut(self.variables);
        let thetas = self.theta.chunks_exact(self.variables);
        let gradients = gradient.chunks_exact(self.variables);
        for ((row, thetas), gradients) in rows.zip(thetas).zip(gradients) {
            let entries = row.iter_mut().zip(&*rest);
            for ((whitened, rest), (theta, g)) in entries.zip(thetas.iter().zip(gradients)) {
                let root = theta.sqrt();
                *whitened = if root > 0.0 {
                    g / root - root * rest
                } else {
                    0.0
                };
            }
        }
        rest[..self.variables].fill(0.0);

        for integer in 0..self.integers {
            let [mean, deviation] = self.normal(integer);
            let first = self.lower_bounds.len() + integer;
            let second = first + self.integers;
            whitened[first] = gradient[first] / deviation;
            whitened[second] = (gradient[second] - 2.0 * mean * gradient[first])
                / (SQRT_2 * deviation * deviation);
        }
    }

    /// Converts a natural gradient to the ordinary gradient, whose entries sum to 0 for each
    /// variable. Sets the entries of integer variables to 0.
    #[inline(always)]
    pub fn flatten(&mut self, gradient: &mut [f64]) {
        let (gradient, integer_part) = gradient.split_at_mut(self.lower_bounds.len());
        integer_part.fill(0.0);

        self.buffer.fill(0.0);
        let rows = gradient.chunks_exact_mut(self.variables);
        for (row, thetas) in rows.zip(self.theta.chunks_exact(self.variables)) {
            for ((g, theta), sum) in row.iter_mut().zip(thetas).zip(&mut self.buffer) {
                *g = if *theta > 0.0 { *g / theta } else { 0.0 };
                *sum += *g;
            }
        }

        let rows = gradient.chunks_exact_mut(self.variables);
        for (row, bound) in rows.zip(self.lower_bounds.chunks_exact(self.variables)) {
            let sums = self.buffer.iter().zip(&self.bound_sums);
            for ((g, bound), (sum, bound_sum)) in row.iter_mut().zip(bound).zip(sums) {
                // 1/K, or 0 for a category that the variable lacks.
                *g -= sum * (bound / bound_sum);
            }
        }
    }

    /// Sets θ ← θ + size · G and projects it onto the feasible set.
    #[inline(always)]
    pub fn step(&mut self, size: f64, gradient: &[f64]) {
        axpy(size, gradient, &mut self.theta);
        self.project();
    }

    /// Projects θ so that probabilities respect their lower bounds and sum to 1, and the means and
    /// variances of integers stay within their limits.
    #[inline(always)]
    pub fn project(&mut self) {
        let (probabilities, integer_part) = self.theta.split_at_mut(self.lower_bounds.len());
        let sums = &mut self.buffer;
        sums.fill(0.0);
        let rows = probabilities.chunks_exact_mut(self.variables);
        for (row, bound) in rows.zip(self.lower_bounds.chunks_exact(self.variables)) {
            for ((theta, bound), sum) in row.iter_mut().zip(bound).zip(&mut *sums) {
                *theta = if *theta > *bound { *theta } else { *bound };
                *sum += *theta;
            }
        }

        // Remove the excess in proportion to each probability's distance from its lower bound.
        for (sum, bound_sum) in sums.iter_mut().zip(&self.bound_sums) {
            *sum = (*sum - 1.0) / (*sum - bound_sum);
        }
        let rows = probabilities.chunks_exact_mut(self.variables);
        for (row, bound) in rows.zip(self.lower_bounds.chunks_exact(self.variables)) {
            for ((theta, bound), excess) in row.iter_mut().zip(bound).zip(&*sums) {
                *theta -= excess * (*theta - bound);
            }
        }

        let (means, squares) = integer_part.split_at_mut(self.integers);
        for (mean, square) in means.iter_mut().zip(squares) {
            *mean = mean.clamp(0.0, LARGEST);
            let variance = (*square - *mean * *mean).clamp(MIN_VARIANCE, MAX_VARIANCE);
            *square = *mean * *mean + variance;
        }
    }
}
