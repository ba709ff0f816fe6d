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

/// The variance of an integer variable before rounding: the least, and the first and largest.
const VARIANCES: [f64; 2] = [1.0 / 16.0, 0.25 * LARGEST * LARGEST];

/// The features T(c) of two architectures c.
pub type Pair = [Vec<f64>; 2];

/// Independent categorical variables, and integer ones, which are rounded normal numbers.
///
/// The features of an architecture are a row for every category, with 1 for each variable that is in it
/// and 0 for the others, then the numbers y before rounding, then their squares. θ holds the expected
/// features. A variable with fewer categories than others has none in the first rows.
#[derive(Clone, Debug)]
pub struct Distribution {
    /// θ.
    pub theta: Vec<f64>,
    /// Whether the numbers of two architectures lie on opposite sides of their mean.
    pub mirrored: bool,
    /// N: how many numbers determine θ.
    pub parameters: f64,
    /// D.
    variables: usize,
    /// M.
    integers: usize,
    /// m: the least probability of every category.
    least: Vec<f64>,
    /// The sum of a variable's least probabilities.
    least_sums: Vec<f64>,
    /// Room for a number for each variable.
    room: Vec<f64>,
}

impl Distribution {
    /// Uniform over variables with so many categories each, and M integers. Without `least`, the least
    /// probability of a category is 1/(D(K − 1)) for a variable with K of them; this must be below 1/K.
    pub fn new(categories: &[usize], integers: usize, least: Option<f64>) -> Self {
        let variables = categories.len();
        let rows = categories.iter().copied().max().unwrap_or_default();
        let mut new = Self {
            theta: vec![0.0; rows * variables],
            mirrored: false,
            parameters: (categories.iter().sum::<usize>() - variables + 2 * integers) as f64,
            variables,
            integers,
            least: vec![0.0; rows * variables],
            least_sums: vec![0.0; variables],
            room: vec![0.0; variables],
        };
        for (variable, count) in categories.iter().enumerate() {
            let least = least.unwrap_or(1.0 / (variables * (count - 1)) as f64);
            new.least_sums[variable] = least * *count as f64;
            for row in rows - count..rows {
                new.theta[row * variables + variable] = 1.0 / *count as f64;
                new.least[row * variables + variable] = least;
            }
        }
        let mean = 0.5 * LARGEST;
        new.theta.extend(repeat_n(mean, integers));
        new.theta
            .extend(repeat_n(mean * mean + VARIANCES[1], integers));
        new
    }

    /// Two architectures, to be filled by [`Distribution::draw`].
    pub fn pair(&self) -> Pair {
        [self.theta.clone(), self.theta.clone()]
    }

    /// μ and √v of an integer variable before rounding.
    pub fn normal(&self, integer: usize) -> [f64; 2] {
        let place = self.least.len() + integer;
        let (mean, square) = (self.theta[place], self.theta[place + self.integers]);
        [mean, (square - mean * mean).sqrt()]
    }

    /// Draws two architectures.
    pub fn draw(&mut self, pair: &mut Pair, rng: &mut impl Rng) {
        for features in &mut *pair {
            // The middle of one of 2³² intervals, hence below the sum of probabilities, which may miss 1 by
            // rounding.
            let draw = || (f64::from(rng.next_u32()) + 0.5) / 4_294_967_296.0;
            self.room.fill_with(draw);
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
                let (y, place) = (mean + deviation * z, self.least.len() + integer);
                features[place] = y;
                features[place + self.integers] = y * y;
            }
        }
    }

    /// Turns uniform numbers into categories.
    #[inline(always)]
    fn choose(&mut self, features: &mut [f64]) {
        let rows = features.chunks_exact_mut(self.variables);
        let probabilities = self.theta[..self.least.len()].chunks_exact(self.variables);
        for (features, probabilities) in rows.zip(probabilities) {
            let places = features.iter_mut().zip(probabilities);
            for ((feature, probability), left) in places.zip(&mut self.room) {
                let is_here = (0.0..*probability).contains(left);
                *feature = if is_here { 1.0 } else { 0.0 };
                *left -= probability;
            }
        }
    }

    /// S: the gradient G times a root of the Fisher metric, in which G is ‖S‖ long.
    #[inline(always)]
    pub fn whiten(&self, gradient: &[f64], whitened: &mut [f64]) {
        let last = self.least.len() - self.variables;
        let (rows, rest) = whitened.split_at_mut(last);
        let ends = self.theta[last..].iter().zip(&gradient[last..]);
        for (rest, (theta, g)) in rest[..self.variables].iter_mut().zip(ends) {
            *rest = g / (theta + theta.sqrt());
        }
        let rows = rows.chunks_exact_mut(self.variables);
        let thetas = self.theta.chunks_exact(self.variables);
        let gradients = gradient.chunks_exact(self.variables);
        for ((row, thetas), gradients) in rows.zip(thetas).zip(gradients) {
            let places = row.iter_mut().zip(&*rest);
            for ((whitened, rest), (theta, g)) in places.zip(thetas.iter().zip(gradients)) {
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
            let [first, second] = [0, self.integers].map(|at| self.least.len() + integer + at);
            whitened[first] = gradient[first] / deviation;
            whitened[second] = (gradient[second] - 2.0 * mean * gradient[first])
                / (SQRT_2 * deviation * deviation);
        }
    }

    /// Turns a natural gradient into the ordinary one, whose entries for a variable add up to 0. Leaves
    /// out numbers.
    #[inline(always)]
    pub fn flatten(&mut self, gradient: &mut [f64]) {
        let (gradient, numbers) = gradient.split_at_mut(self.least.len());
        numbers.fill(0.0);
        self.room.fill(0.0);
        let rows = gradient.chunks_exact_mut(self.variables);
        for (row, thetas) in rows.zip(self.theta.chunks_exact(self.variables)) {
            for ((g, theta), sum) in row.iter_mut().zip(thetas).zip(&mut self.room) {
                *g = if *theta > 0.0 { *g / theta } else { 0.0 };
                *sum += *g;
            }
        }
        let rows = gradient.chunks_exact_mut(self.variables);
        for (row, least) in rows.zip(self.least.chunks_exact(self.variables)) {
            let sums = self.room.iter().zip(&self.least_sums);
            for ((g, least), (sum, least_sum)) in row.iter_mut().zip(least).zip(sums) {
                // 1/K, or 0 for a category that the variable lacks.
                *g -= sum * (least / least_sum);
            }
        }
    }

    /// θ ← θ + size · G, moved back to where every probability is large enough.
    #[inline(always)]
    pub fn step(&mut self, size: f64, gradient: &[f64]) {
        axpy(size, gradient, &mut self.theta);
        self.project();
    }

    /// Moves θ back to where probabilities are large enough and add up to 1, and numbers have means and
    /// variances within their limits.
    #[inline(always)]
    pub fn project(&mut self) {
        let (probabilities, numbers) = self.theta.split_at_mut(self.least.len());
        let sums = &mut self.room;
        sums.fill(0.0);
        let rows = probabilities.chunks_exact_mut(self.variables);
        for (row, least) in rows.zip(self.least.chunks_exact(self.variables)) {
            for ((theta, least), sum) in row.iter_mut().zip(least).zip(&mut *sums) {
                *theta = if *theta > *least { *theta } else { *least };
                *sum += *theta;
            }
        }
        // What is too much is taken in proportion to what lies above the least probabilities.
        for (sum, least_sum) in sums.iter_mut().zip(&self.least_sums) {
            *sum = (*sum - 1.0) / (*sum - least_sum);
        }
        let rows = probabilities.chunks_exact_mut(self.variables);
        for (row, least) in rows.zip(self.least.chunks_exact(self.variables)) {
            for ((theta, least), share) in row.iter_mut().zip(least).zip(&*sums) {
                *theta -= share * (*theta - least);
            }
        }
        let (means, squares) = numbers.split_at_mut(self.integers);
        for (mean, square) in means.iter_mut().zip(squares) {
            *mean = mean.clamp(0.0, LARGEST);
            let variance = (*square - *mean * *mean).clamp(VARIANCES[0], VARIANCES[1]);
            *square = *mean * *mean + variance;
        }
    }
}
