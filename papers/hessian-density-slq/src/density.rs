//! Smoothed eigenvalue densities, and the baseline estimator from Chebyshev moments.

use std::f64::consts::{FRAC_1_SQRT_2, PI};

use harness_numerics::elementary::exp_in_place;
use harness_numerics::kernels::{axpy, dot, norm};
use kit_spectra::Measure;

/// The cut-off of the Gaussian kernel in standard deviations, beyond which it is below rounding
/// error.
const CUTOFF: f64 = 9.0;

/// A uniform grid.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Grid {
    /// The first point.
    pub first: f64,
    /// The distance between points.
    pub spacing: f64,
    /// The number of points.
    pub count: usize,
}

impl Grid {
    /// Creates a grid that extends five kernel widths beyond the spectrum, with three points per
    /// width.
    pub fn around([smallest, largest]: [f64; 2], width: f64) -> Self {
        let spacing = width / 3.0;
        Self {
            first: smallest - 5.0 * width,
            spacing,
            count: ((largest - smallest) / spacing).ceil() as usize + 31,
        }
    }

    /// Returns the point with the given index.
    pub fn point(&self, index: usize) -> f64 {
        self.first + index as f64 * self.spacing
    }

    /// Returns the L1 distance ∫ |f − h| from values on this grid. It is at most 2 for densities.
    pub fn distance(&self, f: &[f64], h: &[f64]) -> f64 {
        let differences = f.iter().zip(h).map(|(f, h)| (f - h).abs());
        self.spacing * differences.sum::<f64>()
    }
}

/// Evaluates φ(t) = Σ weight · N(t; node, width²) on a grid.
pub fn density(measure: &Measure, width: f64, grid: &Grid) -> Vec<f64> {
    let mut values = vec![0.0; grid.count];
    let mut kernel = Vec::new();
    let peak = 1.0 / (width * (2.0 * PI).sqrt());
    let first_index = |t: f64| ((t - grid.first) / grid.spacing).ceil().max(0.0) as usize;

    for (node, weight) in measure.nodes.iter().zip(&measure.weights) {
        let start = first_index(node - CUTOFF * width).min(grid.count);
        let end = first_index(node + CUTOFF * width).min(grid.count);
        kernel.clear();
        kernel.extend((start..end).map(|index| {
            let distance = (grid.point(index) - node) / width;
            -0.5 * distance * distance
        }));
        exp_in_place(&mut kernel);
        axpy(weight * peak, &kernel, &mut values[start..end]);
    }
    values
}

/// Returns the expected L1 error E ∫ |`φ_v` − φ| of one uniform unit probe v, in a normal
/// approximation. It is √(2/π) times the integral of the standard deviation, with Var `φ_v` =
/// 2/(n + 2) · (mean G² − (mean G)²), where G = N(t; λ, width²) and the means are over the n
/// eigenvalues λ. Averaging k probes divides the error by √k.
pub fn expected_distance(spectrum: &Measure, width: f64, grid: &Grid) -> f64 {
    let means = density(spectrum, width, grid);
    // A squared Gaussian kernel is proportional to one with 1/√2 times the width.
    let squares = density(spectrum, width * FRAC_1_SQRT_2, grid);
    let size = 1.0 / (2.0 * width * PI.sqrt());
    let factor = 2.0 / (spectrum.nodes.len() as f64 + 2.0);
    let deviations = means.iter().zip(&squares).map(|(mean, square)| {
        let variance = factor * (size * square - mean * mean);
        variance.max(0.0).sqrt()
    });
    (2.0 / PI).sqrt() * grid.spacing * deviations.sum::<f64>()
}

/// The moments `μ_j` = vᵀ `T_j`(H̃) v of a unit vector v, where H̃ is H with its spectrum mapped to
/// [−1, 1]. `T_j` is the Chebyshev polynomial of degree j. Each matrix–vector product yields two
/// moments.
#[derive(Clone, Debug)]
pub struct Chebyshev {
    /// μ₀, μ₁, ….
    pub moments: Vec<f64>,
    centre: f64,
    radius: f64,
    /// The vectors `T_j(H̃)` v for the last two degrees.
    last: Vec<f64>,
    before: Vec<f64>,
    image: Vec<f64>,
}

impl Chebyshev {
    /// Starts from a non-zero vector and the extreme eigenvalues, which the Lanczos method does not
    /// need.
    pub fn new(start: &[f64], [smallest, largest]: [f64; 2]) -> Self {
        let length = norm(start);
        Self {
            moments: vec![1.0],
            centre: 0.5 * (smallest + largest),
            radius: 0.5 * (largest - smallest),
            last: start.iter().map(|entry| entry / length).collect(),
            before: vec![0.0; start.len()],
            image: vec![0.0; start.len()],
        }
    }

    /// Adds two moments. `multiply(x, out)` must write H x to `out`.
    pub fn step(&mut self, multiply: impl FnOnce(&[f64], &mut [f64])) {
        multiply(&self.last, &mut self.image);
        let is_first = self.moments.len() == 1;
        let factor = if is_first { 1.0 } else { 2.0 };
        for ((image, last), before) in self.image.iter_mut().zip(&self.last).zip(&self.before) {
            *image = factor * (*image - self.centre * last) / self.radius - before;
        }

        let odd = dot(&self.image, &self.last);
        // 2 T_j T_{j−1} = T_{2j−1} + T_1 and 2 T_j² = T_{2j} + 1.
        self.moments.push(if is_first {
            odd
        } else {
            2.0 * odd - self.moments[1]
        });
        self.moments.push(2.0 * dot(&self.image, &self.image) - 1.0);

        std::mem::swap(&mut self.before, &mut self.last);
        std::mem::swap(&mut self.last, &mut self.image);
    }

    /// Returns a signed measure whose [`density`] at this width equals the Chebyshev expansion of
    /// the kernel, with Jackson damping if `damped`. The expansion's coefficients are sums over
    /// Chebyshev nodes, and the weights are the terms of those sums.
    pub fn measure(&self, width: f64, damped: bool) -> Measure {
        let count = self.moments.len();
        let nodes = 6 * count + (12.0 * self.radius / width).floor() as usize;
        let angle = |index: usize| PI * (index as f64 + 0.5) / nodes as f64;
        let points: Vec<f64> = (0..nodes).map(|index| libm::cos(angle(index))).collect();

        // T_{−1} = T_1 begins the recursion.
        let mut before = points.clone();
        let mut last = vec![1.0; nodes];
        let mut weights = vec![0.0; nodes];
        for (degree, moment) in self.moments.iter().enumerate() {
            let damping = if damped { jackson(degree, count) } else { 1.0 };
            let twice = if degree == 0 { 1.0 } else { 2.0 };
            axpy(twice * damping * moment / nodes as f64, &last, &mut weights);
            for ((before, last), point) in before.iter_mut().zip(&last).zip(&points) {
                *before = 2.0 * point * last - *before;
            }
            std::mem::swap(&mut before, &mut last);
        }

        let nodes = points.iter().map(|x| self.centre + self.radius * x);
        Measure {
            nodes: nodes.collect(),
            weights,
        }
    }
}

/// Returns the Jackson damping factor for a degree, given `count` moments (Weiße et al. 2006, "The
/// kernel polynomial method").
fn jackson(degree: usize, count: usize) -> f64 {
    let all = count as f64 + 1.0;
    let angle = PI / all;
    let phase = degree as f64 * angle;
    let rest = all - degree as f64;
    (rest * libm::cos(phase) + libm::sin(phase) / libm::tan(angle)) / all
}
