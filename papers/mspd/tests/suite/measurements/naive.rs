//! The methods and their errors as naive loops. A state is a row-major matrix with one row per node.

use std::f64::consts::PI;
use std::iter::zip;

use harness_numerics::kernels::norm;
use harness_testkit::near;
use libm::{acos, acosh, cos, cosh, tan};
use mspd::fast::gossip::Gossip;
use mspd::problems::LocalFunctions;

use super::{maximum, minimum};
use crate::method::medians;

/// Returns √γ for a path.
pub(super) fn root_gap(nodes: usize) -> f64 {
    tan(PI / (2 * nodes) as f64)
}

/// A gossip matrix W on a path, given by its eigenvalues. Its eigenvectors are cosines.
pub(super) struct PathGossip {
    eigenvalues: Vec<f64>,
    /// The non-zero eigenvalues lie between this and 1.
    pub(super) gap: f64,
    pub(super) rounds: u64,
}

impl PathGossip {
    /// Returns plain gossip, Chebyshev gossip, and Chebyshev gossip done twice.
    pub(super) fn all(nodes: usize) -> [Self; 3] {
        let laplacian = |k: usize| 2.0 - 2.0 * cos(PI * k as f64 / nodes as f64);
        let plain: Vec<f64> = (0..nodes)
            .map(|k| laplacian(k) / laplacian(nodes - 1))
            .collect();
        let gap = plain[1];

        // K rounds keep the mean, and multiply the other components by some q with |q| ≤ δ.
        let k = (1.0 / gap.sqrt()).floor();
        let delta = 1.0 / cosh(k * acosh((1.0 + gap) / (1.0 - gap)));
        let mut q = vec![1.0];
        for lambda in &plain[1..] {
            let z = (1.0 + gap - 2.0 * lambda) / (1.0 - gap);
            q.push(delta * cos(k * acos(z.clamp(-1.0, 1.0))));
        }

        [
            Self {
                eigenvalues: plain,
                gap,
                rounds: 1,
            },
            Self {
                eigenvalues: q.iter().map(|q| (1.0 - q) / (1.0 + delta)).collect(),
                gap: (1.0 - delta) / (1.0 + delta),
                rounds: k as u64,
            },
            Self {
                eigenvalues: q.iter().map(|q| 1.0 - q * q).collect(),
                gap: 1.0 - delta * delta,
                rounds: 2 * k as u64,
            },
        ]
    }

    /// Returns the c for which X − c·W·X averages fastest.
    pub(super) fn fastest_weight(&self) -> f64 {
        2.0 / (1.0 + self.gap)
    }

    /// Returns W·X.
    pub(super) fn times(&self, x: &[f64]) -> Vec<f64> {
        let n = self.eigenvalues.len();
        let d = x.len() / n;
        let mut product = vec![0.0; n * d];
        for (k, lambda) in self.eigenvalues.iter().enumerate() {
            let v: Vec<f64> = (0..n)
                .map(|i| cos(PI * k as f64 * (i as f64 + 0.5) / n as f64))
                .collect();
            for j in 0..d {
                let component: f64 = (0..n).map(|i| v[i] * x[i * d + j]).sum();
                for i in 0..n {
                    product[i * d + j] += lambda * component * v[i] * 2.0 / n as f64;
                }
            }
        }
        product
    }
}

/// Returns a·X + b·Y.
fn combine(a: f64, x: &[f64], b: f64, y: &[f64]) -> Vec<f64> {
    zip(x, y).map(|(x, y)| a * x + b * y).collect()
}

/// The iterates of a method that starts at 0.
pub(super) struct Trajectory<'a> {
    f: &'a dyn LocalFunctions,
    last: Vec<f64>,
    previous: Vec<f64>,
    dual: Vec<f64>,
    sum: Vec<f64>,
    count: f64,
}

impl<'a> Trajectory<'a> {
    pub(super) fn new(f: &'a dyn LocalFunctions) -> Self {
        let zero = vec![0.0; f.nodes() * f.dimension()];
        Self {
            f,
            last: zero.clone(),
            previous: zero.clone(),
            dual: zero.clone(),
            sum: zero,
            count: 0.0,
        }
    }

    /// Appends an iterate.
    pub(super) fn push(&mut self, x: Vec<f64>) {
        self.sum = combine(1.0, &self.sum, 1.0, &x);
        self.count += 1.0;
        self.previous = std::mem::replace(&mut self.last, x);
    }

    /// Runs an iteration of MSPD with the factor ω on the gossip. The average omits the momentum β.
    pub(super) fn mspd(&mut self, w: &PathGossip, eta: f64, inner: u64, omega: f64, beta: f64) {
        let velocity = combine(1.0, &self.last, -1.0, &self.previous);
        let extrapolated = combine(1.0, &self.last, 1.0, &velocity);
        self.dual = combine(1.0, &self.dual, -omega / eta, &w.times(&extrapolated));

        let centre = combine(1.0, &self.last, eta, &self.dual);
        let mut x = self.last.clone();
        for m in 0..inner {
            let target = combine(1.0, &centre, -eta, &self.subgradients(&x));
            let weight = 2.0 / (m + 2) as f64;
            x = self.project(combine(1.0 - weight, &x, weight, &target));
        }

        self.push(x);
        self.last = self.project(combine(1.0, &self.last, beta, &velocity));
    }

    /// Takes local steps, subtracts c·W·X, and adds β times the previous move.
    pub(super) fn heavy_ball(&mut self, w: &PathGossip, size: f64, local: u64, c: f64, beta: f64) {
        let mut x = self.last.clone();
        for _ in 0..local {
            x = self.project(combine(1.0, &x, -size, &self.subgradients(&x)));
        }
        x = combine(1.0, &x, -c, &w.times(&x));
        let velocity = combine(1.0, &self.last, -1.0, &self.previous);
        self.push(self.project(combine(1.0, &x, beta, &velocity)));
    }

    /// Runs an iteration of exact diffusion. The correction gains what the gossip changes, per unit of step size.
    pub(super) fn diffusion(
        &mut self,
        w: &PathGossip,
        size: f64,
        local: u64,
        omega: f64,
        beta: f64,
    ) {
        let mut z = self.last.clone();
        for _ in 0..local {
            let direction = combine(1.0, &self.dual, -1.0, &self.subgradients(&z));
            z = self.project(combine(1.0, &z, size, &direction));
        }
        let change = w.times(&z);
        self.dual = combine(1.0, &self.dual, -omega / (size * local as f64), &change);

        let x = combine(1.0, &z, -omega, &change);
        let velocity = combine(1.0, &self.last, -1.0, &self.previous);
        self.push(self.project(combine(1.0, &x, beta, &velocity)));
    }

    /// Sets X ← Q·X − size·G(X), and takes the remaining local steps. Q is the crate's matrix, because
    /// its rounding errors decide the ties of the hard functions.
    pub(super) fn descent(&mut self, q: &Gossip, size: f64, local: u64) {
        let mut x = self.last.clone();
        q.apply(&self.last, &mut x);
        x = self.project(combine(1.0, &x, -size, &self.subgradients(&self.last)));
        for _ in 1..local {
            x = self.project(combine(1.0, &x, -size, &self.subgradients(&x)));
        }
        self.push(x);
    }

    /// Returns the error of the mean over all iterates and nodes.
    pub(super) fn error_of_mean(&self) -> f64 {
        let mut mean = vec![0.0; self.f.dimension()];
        for row in self.sum.chunks(mean.len()) {
            mean = combine(1.0, &mean, 1.0 / (self.count * self.f.nodes() as f64), row);
        }
        self.errors(&mean)[0]
    }

    /// Returns the error of each node's average.
    pub(super) fn errors_of_averages(&self) -> Vec<f64> {
        let averages: Vec<f64> = self.sum.iter().map(|sum| sum / self.count).collect();
        self.errors(&averages)
    }

    /// Returns the error of each node's last iterate.
    pub(super) fn errors_of_last(&self) -> Vec<f64> {
        self.errors(&self.last)
    }

    /// Returns the worst node's error, if all nodes return their average or all their last iterate.
    pub(super) fn worst_error(&self) -> f64 {
        maximum(&self.errors_of_averages()).min(maximum(&self.errors(&self.last)))
    }

    /// Returns the lowest error of any node's average or last iterate.
    pub(super) fn lowest_error(&self) -> f64 {
        minimum(&self.errors_of_averages()).min(minimum(&self.errors(&self.last)))
    }

    fn errors(&self, x: &[f64]) -> Vec<f64> {
        let rows = x.chunks(self.f.dimension());
        rows.map(|row| self.f.average(row) - self.f.optimum())
            .collect()
    }

    fn subgradients(&self, x: &[f64]) -> Vec<f64> {
        let d = self.f.dimension();
        let mut g = vec![0.0; x.len()];
        for (node, (x, g)) in zip(x.chunks(d), g.chunks_mut(d)).enumerate() {
            self.f.subgradient(node, x, g);
        }
        g
    }

    fn project(&self, mut x: Vec<f64>) -> Vec<f64> {
        for row in x.chunks_mut(self.f.dimension()) {
            let factor = (self.f.radius() / norm(row)).min(1.0);
            row.iter_mut().for_each(|entry| *entry *= factor);
        }
        x
    }
}

#[test]
fn one_local_step_gives_the_published_recursions_of_extra_and_exact_diffusion() {
    let f = medians(4);
    let [w, ..] = PathGossip::all(4);
    let mix = |x: &[f64]| combine(1.0, x, -1.0, &w.times(x));
    // Steps of this size stay inside the ball.
    let size = 0.02;

    let (mut extra, mut diffusion) = (Trajectory::new(&f), Trajectory::new(&f));
    let parts = |x: &Trajectory<'_>| {
        let change = combine(
            size,
            &x.subgradients(&x.previous),
            -size,
            &x.subgradients(&x.last),
        );
        (combine(2.0, &x.last, -1.0, &x.previous), change)
    };
    extra.mspd(&w, size, 1, 1.0, 0.0);
    diffusion.diffusion(&w, size, 1, 1.0, 0.0);
    for _ in 0..20 {
        let (extrapolated, change) = parts(&extra);
        extra.mspd(&w, size, 1, 1.0, 0.0);
        near(
            &extra.last,
            &combine(1.0, &mix(&extrapolated), 1.0, &change),
            1e-12,
        );

        let (extrapolated, change) = parts(&diffusion);
        diffusion.diffusion(&w, size, 1, 1.0, 0.0);
        near(
            &diffusion.last,
            &mix(&combine(1.0, &extrapolated, 1.0, &change)),
            1e-12,
        );
    }
}
