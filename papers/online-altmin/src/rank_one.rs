//! Stochastic alternating minimisation where the minimiser is known.
//!
//! `f(u, v) = ½ E‖y − u (v·x)‖² + ½ λ(‖u‖² + ‖v‖²)` for x ~ N(0, I) and y = Mx + noise. It is convex
//! in u and in v, not in both. With singular values `s_1 > s_2 > λ` of M, `θ_1` is a minimiser and
//! `θ_2` a saddle, where `θ_i = √(s_i − λ) (U_i, V_i)`.

use harness_numerics::kernels::{dot, norm, vectorised_call};
use harness_numerics::normal::{fill_inverted, paired};
use harness_numerics::random::{below, uniform};
use rand::Rng;

/// λ.
pub const WEIGHT: f64 = 0.25;
/// The standard deviation of the noise in y.
const NOISE: f64 = 0.5;

/// M = `s_1 U_1 V_1ᵀ + s_2 U_2 V_2ᵀ`.
#[derive(Clone, Debug)]
pub struct Problem {
    /// `s_1` = 1 and `s_2`.
    pub strengths: [f64; 2],
    /// `U_1` and `U_2`.
    pub left: [Vec<f64>; 2],
    /// `V_1` and `V_2`.
    pub right: [Vec<f64>; 2],
}

impl Problem {
    /// `s_2` from 0.3 to 0.6, random directions, and sizes of u and v from half of `most` to `most`.
    pub fn random(most: u32, rng: &mut impl Rng) -> Self {
        let second = uniform(rng, 0.3, 0.6);
        let mut pair = || {
            let least = most.div_ceil(2);
            let size = (least + below(rng, most - least + 1)) as usize;
            let [mut first, mut second] = [(); 2].map(|()| paired(rng, 1.0, size));
            normalise(&mut first);
            let common = dot(&first, &second);
            let both = second.iter_mut().zip(&first);
            both.for_each(|(second, first)| *second -= common * first);
            normalise(&mut second);
            [first, second]
        };
        Self {
            strengths: [1.0, second],
            left: pair(),
            right: pair(),
        }
    }

    /// `θ_1` or `θ_2`: u, then v.
    pub fn stationary(&self, place: usize) -> Vec<f64> {
        let length = (self.strengths[place] - WEIGHT).sqrt();
        let entries = self.left[place].iter().chain(&self.right[place]);
        entries.map(|entry| length * entry).collect()
    }

    /// ξ: no curvature near `θ_1` is smaller.
    pub fn least_curvature(&self) -> f64 {
        (2.0 * WEIGHT).min(1.0 - self.strengths[1])
    }
}

fn normalise(vector: &mut [f64]) {
    let length = norm(vector);
    for entry in vector {
        *entry /= length;
    }
}

/// Independent paths side by side: a row for each entry of u and of v, with a number for each path.
#[derive(Clone, Debug)]
pub struct Paths {
    count: usize,
    /// u.
    pub u: Vec<f64>,
    /// v.
    pub v: Vec<f64>,
    products: Vec<f64>,
    slopes: Vec<f64>,
}

impl Paths {
    /// So many paths, each `distance` away from `centre` (u, then v) in a random direction.
    pub fn around(
        centre: &[f64],
        u_size: usize,
        distance: f64,
        count: usize,
        rng: &mut impl Rng,
    ) -> Self {
        let mut places = vec![0.0; centre.len() * count];
        for path in 0..count {
            let mut direction = paired(rng, 1.0, centre.len());
            normalise(&mut direction);
            for (entry, (centre, along)) in centre.iter().zip(&direction).enumerate() {
                places[entry * count + path] = centre + distance * along;
            }
        }
        let v = places.split_off(u_size * count);
        Self {
            count,
            u: places,
            v,
            products: vec![0.0; count],
            slopes: vec![0.0; count],
        }
    }

    /// A step of u on one example for each path, then one of v with the new u.
    pub fn step(&mut self, step_size: f64, x: &[f64], y: &[f64]) {
        let (count, products, slopes) = (self.count, &mut self.products, &mut self.slopes);
        vectorised_call(
            #[inline(always)]
            || {
                products.fill(0.0);
                add_products(&self.v, x, products);
                slopes.fill(0.0);
                for (u, y) in self.u.chunks_exact_mut(count).zip(y.chunks_exact(count)) {
                    let paths = u.iter_mut().zip(y).zip(&*products).zip(&mut *slopes);
                    for (((u, y), product), slope) in paths {
                        *u -= step_size * ((*u * product - y) * product + WEIGHT * *u);
                        *slope += *u * (*u * product - y);
                    }
                }
                for (v, x) in self.v.chunks_exact_mut(count).zip(x.chunks_exact(count)) {
                    for ((v, x), slope) in v.iter_mut().zip(x).zip(&*slopes) {
                        *v -= step_size * (slope * x + WEIGHT * *v);
                    }
                }
            },
        );
    }

    /// The squared distance from a point, averaged over paths.
    pub fn squared_distance(&self, point: &[f64]) -> f64 {
        let rows = self
            .u
            .chunks_exact(self.count)
            .chain(self.v.chunks_exact(self.count));
        let squares = rows.zip(point).flat_map(|(row, entry)| {
            let square = move |place: &f64| (place - entry) * (place - entry);
            row.iter().map(square)
        });
        squares.sum::<f64>() / self.count as f64
    }
}

/// sums ← sums + Σ aᵢ bᵢ over rows.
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

/// A fresh example for each path at every step.
#[derive(Clone, Debug)]
pub struct Examples<'a> {
    problem: &'a Problem,
    /// x and y, with a row for each entry and a number for each path.
    pub x: Vec<f64>,
    /// y.
    pub y: Vec<f64>,
    products: Vec<f64>,
}

impl<'a> Examples<'a> {
    /// Room for so many paths.
    pub fn new(problem: &'a Problem, paths: usize) -> Self {
        Self {
            problem,
            x: vec![0.0; problem.right[0].len() * paths],
            y: vec![0.0; problem.left[0].len() * paths],
            products: vec![0.0; paths],
        }
    }

    /// Draws new ones.
    pub fn draw(&mut self, rng: &mut impl Rng) {
        fill_inverted(rng, &mut self.x);
        fill_inverted(rng, &mut self.y);
        let (x, y, products) = (&self.x, &mut self.y, &mut self.products);
        let count = products.len();
        vectorised_call(
            #[inline(always)]
            || {
                for y in &mut *y {
                    *y *= NOISE;
                }
                for (place, strength) in self.problem.strengths.iter().enumerate() {
                    products.fill(0.0);
                    for (x, entry) in x.chunks_exact(count).zip(&self.problem.right[place]) {
                        for (product, x) in products.iter_mut().zip(x) {
                            *product += entry * x;
                        }
                    }
                    for (y, entry) in y.chunks_exact_mut(count).zip(&self.problem.left[place]) {
                        for (y, product) in y.iter_mut().zip(&*products) {
                            *y += strength * entry * product;
                        }
                    }
                }
            },
        );
    }
}
