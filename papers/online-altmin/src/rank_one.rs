//! Stochastic alternating minimisation on a problem with a known minimiser.
//!
//! The objective is `f(u, v) = ½ E‖y − u (v·x)‖² + ½ λ(‖u‖² + ‖v‖²)`, for x ~ N(0, I) and y = Mx +
//! noise. It is convex in u and in v, but not jointly. If M has singular values `s_1 > s_2 > λ`,
//! then `θ_1` is a minimiser and `θ_2` is a saddle point, where `θ_i = √(s_i − λ) (U_i, V_i)`.

use harness_numerics::kernels::{dot, norm, vectorised_call};
use harness_numerics::normal::{fill_inverted, normal_vector};
use harness_numerics::random::{uniform, uniform_below};
use rand::Rng;

/// The regularisation weight λ.
pub const WEIGHT: f64 = 0.25;
/// The standard deviation of the noise in y.
const NOISE: f64 = 0.5;

/// The rank-two matrix M = `s_1 U_1 V_1ᵀ + s_2 U_2 V_2ᵀ`.
#[derive(Clone, Debug)]
pub struct Problem {
    /// The singular values `s_1` = 1 and `s_2`.
    pub strengths: [f64; 2],
    /// The left singular vectors `U_1` and `U_2`.
    pub left: [Vec<f64>; 2],
    /// The right singular vectors `V_1` and `V_2`.
    pub right: [Vec<f64>; 2],
}

impl Problem {
    /// Draws `s_2` from 0.3 to 0.6, random singular vectors, and dimensions of u and v from half of
    /// `max_size` to `max_size`.
    pub fn random(max_size: u32, rng: &mut impl Rng) -> Self {
        Self {
            strengths: [1.0, uniform(rng, 0.3, 0.6)],
            left: orthonormal_pair(max_size, rng),
            right: orthonormal_pair(max_size, rng),
        }
    }

    /// Returns `θ_1` (index 0) or `θ_2` (index 1), as u followed by v.
    pub fn stationary(&self, index: usize) -> Vec<f64> {
        let length = (self.strengths[index] - WEIGHT).sqrt();
        let entries = self.left[index].iter().chain(&self.right[index]);
        entries.map(|entry| length * entry).collect()
    }

    /// Returns ξ, a lower bound on the curvature near `θ_1`.
    pub fn least_curvature(&self) -> f64 {
        (2.0 * WEIGHT).min(1.0 - self.strengths[1])
    }
}

/// Draws two orthonormal vectors, whose dimension is between half of `max_size` and `max_size`.
fn orthonormal_pair(max_size: u32, rng: &mut impl Rng) -> [Vec<f64>; 2] {
    let min = max_size.div_ceil(2);
    let size = (min + uniform_below(rng, max_size - min + 1)) as usize;
    let mut first = normal_vector(rng, 1.0, size);
    let mut second = normal_vector(rng, 1.0, size);

    normalise(&mut first);
    let overlap = dot(&first, &second);
    for (second, first) in second.iter_mut().zip(&first) {
        *second -= overlap * first;
    }
    normalise(&mut second);
    [first, second]
}

fn normalise(vector: &mut [f64]) {
    let length = norm(vector);
    for entry in vector {
        *entry /= length;
    }
}

/// Independent runs in SIMD layout: one row per entry of u and v, and one column per path.
#[derive(Clone, Debug)]
pub struct Paths {
    count: usize,
    /// The iterates u.
    pub u: Vec<f64>,
    /// The iterates v.
    pub v: Vec<f64>,
    products: Vec<f64>,
    derivatives: Vec<f64>,
}

impl Paths {
    /// Starts `count` paths, each at `distance` from `centre` (u followed by v) in a random
    /// direction.
    pub fn around(
        centre: &[f64],
        u_size: usize,
        distance: f64,
        count: usize,
        rng: &mut impl Rng,
    ) -> Self {
        let mut coordinates = vec![0.0; centre.len() * count];
        for path in 0..count {
            let mut direction = normal_vector(rng, 1.0, centre.len());
            normalise(&mut direction);
            for (entry, (centre, component)) in centre.iter().zip(&direction).enumerate() {
                coordinates[entry * count + path] = centre + distance * component;
            }
        }

        let v = coordinates.split_off(u_size * count);
        Self {
            count,
            u: coordinates,
            v,
            products: vec![0.0; count],
            derivatives: vec![0.0; count],
        }
    }

    /// Updates u on one example per path, then updates v using the new u.
    pub fn step(&mut self, step_size: f64, x: &[f64], y: &[f64]) {
        let count = self.count;
        let products = &mut self.products;
        let derivatives = &mut self.derivatives;
        vectorised_call(
            #[inline(always)]
            || {
                products.fill(0.0);
                add_products(&self.v, x, products);

                derivatives.fill(0.0);
                for (u, y) in self.u.chunks_exact_mut(count).zip(y.chunks_exact(count)) {
                    let paths = u.iter_mut().zip(y).zip(&*products).zip(&mut *derivatives);
                    for (((u, y), product), derivative) in paths {
                        *u -= step_size * ((*u * product - y) * product + WEIGHT * *u);
                        *derivative += *u * (*u * product - y);
                    }
                }

                for (v, x) in self.v.chunks_exact_mut(count).zip(x.chunks_exact(count)) {
                    for ((v, x), derivative) in v.iter_mut().zip(x).zip(&*derivatives) {
                        *v -= step_size * (derivative * x + WEIGHT * *v);
                    }
                }
            },
        );
    }

    /// Returns the squared distance from `point`, averaged over the paths.
    pub fn squared_distance(&self, point: &[f64]) -> f64 {
        let rows = self
            .u
            .chunks_exact(self.count)
            .chain(self.v.chunks_exact(self.count));
        let squares = rows.zip(point).flat_map(|(row, entry)| {
            row.iter()
                .map(move |value| (value - entry) * (value - entry))
        });
        squares.sum::<f64>() / self.count as f64
    }
}

/// Computes sums ← sums + Σ aᵢ bᵢ over rows.
#[inline(always)]
#[expect(
    clippy::inline_always,
    reason = "must be inlined into code that is compiled for wider vectors"
)]
fn add_products(a: &[f64], b: &[f64], sums: &mut [f64]) {
    let count = sums.len();
    for (a, b) in a.chunks_exact(count).zip(b.chunks_exact(count)) {
        for ((sum, a), b) in sums.iter_mut().zip(a).zip(b) {
            *sum += a * b;
        }
    }
}

/// Buffers for one fresh example per path and step.
#[derive(Clone, Debug)]
pub struct Examples<'a> {
    problem: &'a Problem,
    /// The inputs x, with one row per entry and one column per path.
    pub x: Vec<f64>,
    /// The responses y, in the same layout.
    pub y: Vec<f64>,
    products: Vec<f64>,
}

impl<'a> Examples<'a> {
    /// Allocates buffers for `paths` paths.
    pub fn new(problem: &'a Problem, paths: usize) -> Self {
        Self {
            problem,
            x: vec![0.0; problem.right[0].len() * paths],
            y: vec![0.0; problem.left[0].len() * paths],
            products: vec![0.0; paths],
        }
    }

    /// Draws new examples.
    pub fn draw(&mut self, rng: &mut impl Rng) {
        fill_inverted(rng, &mut self.x);
        fill_inverted(rng, &mut self.y);

        // Turn y from standard normal entries into Mx + noise.
        let (x, y, products) = (&self.x, &mut self.y, &mut self.products);
        let count = products.len();
        vectorised_call(
            #[inline(always)]
            || {
                for y in &mut *y {
                    *y *= NOISE;
                }
                for (index, strength) in self.problem.strengths.iter().enumerate() {
                    products.fill(0.0);
                    for (x, entry) in x.chunks_exact(count).zip(&self.problem.right[index]) {
                        for (product, x) in products.iter_mut().zip(x) {
                            *product += entry * x;
                        }
                    }
                    for (y, entry) in y.chunks_exact_mut(count).zip(&self.problem.left[index]) {
                        for (y, product) in y.iter_mut().zip(&*products) {
                            *y += strength * entry * product;
                        }
                    }
                }
            },
        );
    }
}
