//! Heuristic searches that flip one unit at a time, and a random search with the same budget.

use harness_numerics::kernels::{dot, matrix_vector};
use harness_numerics::random::uniform_below;
use kit_spectra::{Matrix, is_within, orthogonalise};
use rand::Rng;

use super::{Interface, MARGIN, add_outer};

impl Interface {
    /// Starts at σ = 1 and applies the best single flip until none improves the norm.
    pub fn greedy(&self) -> f64 {
        self.local_optimum().norm()
    }

    /// Runs the search of [`Interface::greedy`] and returns its final state.
    fn local_optimum(&self) -> LocalSearch<'_> {
        let mut search = LocalSearch::new(self);
        loop {
            let before = search.norm();
            let mut best = search.top_square;
            let mut unit = None;
            for other in 0..self.units() {
                if !search.is_within_flipped(other, best) {
                    best = search.flipped_square(other, best);
                    unit = Some(other);
                }
            }

            let Some(unit) = unit else { return search };
            search.flip(unit);
            // A flip without a gain can get here only through rounding.
            if search.norm() <= before {
                search.flip(unit);
                return search;
            }
        }
    }

    /// Starts at σ = 1 and accepts every improving flip in index order, for at most 10 sweeps.
    pub fn sweep(&self) -> f64 {
        let mut search = LocalSearch::new(self);
        for _ in 0..10 {
            for unit in 0..self.units() {
                if !search.is_within_flipped(unit, search.top_square) {
                    search.flip(unit);
                }
            }
        }
        search.norm()
    }

    /// Returns the best norm among as many uniform patterns as the greedy search evaluates.
    pub fn random(&self, rng: &mut impl Rng) -> f64 {
        let mut pattern = vec![0.0; self.units()];
        let mut gram = vec![0.0; self.left.columns * self.left.columns];
        let mut best = 0.0_f64;
        for _ in 0..self.local_optimum().evaluations {
            pattern.fill_with(|| f64::from(uniform_below(rng, 2)));
            let product = self.product(&pattern);
            // Checking an upper bound on a norm is much cheaper than computing it.
            if !is_within(&product, best * (1.0 - 1e-9), &mut gram) {
                best = best.max(product.norm());
            }
        }
        best
    }
}

/// The state of a local search: a pattern and the singular value decomposition of its product C = Σ
/// sⱼ uⱼ vⱼᵀ. Evaluating all single flips then costs about one matrix product.
struct LocalSearch<'a> {
    interface: &'a Interface,
    /// The change of σᵢ under a flip: 1 for an inactive unit and −1 for an active one.
    signs: Vec<f64>,
    /// The vectors uⱼ, one per row.
    left: Matrix,
    /// The vectors sⱼvⱼ, one per row.
    right: Matrix,
    /// The values sⱼ², with the largest replaced by −∞.
    squares: Vec<f64>,
    /// The largest sⱼ².
    top_square: f64,
    /// Its index j.
    top_index: usize,
    /// The products uⱼ·a and sⱼvⱼ·b for the most recently evaluated unit.
    images: [Vec<f64>; 2],
    /// The number of norms evaluated.
    evaluations: usize,
}

impl<'a> LocalSearch<'a> {
    fn new(interface: &'a Interface) -> Self {
        let product = interface.product(&vec![1.0; interface.units()]);
        let mut search = Self {
            interface,
            signs: vec![-1.0; interface.units()],
            left: Matrix::identity(product.rows),
            squares: Vec::new(),
            top_square: 0.0,
            top_index: 0,
            images: [vec![0.0; product.rows], vec![0.0; product.rows]],
            evaluations: 1,
            right: product,
        };
        search.decompose();
        search
    }

    fn norm(&self) -> f64 {
        self.top_square.sqrt()
    }

    fn decompose(&mut self) {
        self.squares = orthogonalise(&mut self.right, &mut self.left);

        self.top_index = 0;
        for (index, square) in self.squares.iter().enumerate() {
            if *square > self.squares[self.top_index] {
                self.top_index = index;
            }
        }
        self.top_square = self.squares[self.top_index];
        self.squares[self.top_index] = f64::NEG_INFINITY;
    }

    fn flip(&mut self, unit: usize) {
        let Interface { left, right } = self.interface;
        matrix_vector(&self.left.entries, left.row(unit), &mut self.images[0]);
        let factor = self.signs[unit];
        add_outer(&mut self.right, factor, &self.images[0], right.row(unit));
        self.signs[unit] = -factor;
        self.decompose();
    }

    /// Returns whether flipping a unit keeps the norm within √`square`, which must be at least ‖C‖.
    fn is_within_flipped(&mut self, unit: usize, square: f64) -> bool {
        let Interface { left, right } = self.interface;
        matrix_vector(&self.left.entries, left.row(unit), &mut self.images[0]);
        matrix_vector(&self.right.entries, right.row(unit), &mut self.images[1]);
        self.evaluations += 1;
        self.is_below(unit, square * (1.0 + 2.0 * MARGIN))
    }

    /// Performs that test for the most recently evaluated unit. t·I − (C ± abᵀ)(C ± abᵀ)ᵀ is a
    /// rank-2 update of t·I − C·Cᵀ, so a 2 × 2 determinant decides whether it is positive definite:
    /// with x = Σ (uⱼ·a)²/(t − sⱼ²), and y and z likewise, the condition is (1 ∓ y)² > x (‖b‖² +
    /// z). The terms of the top singular value are multiplied out, since they are large when t is
    /// close to it.
    fn is_below(&self, unit: usize, square: f64) -> bool {
        let [mut x, mut y, mut z] = [0.0; 3];
        for ((a, b), other) in self.images[0]
            .iter()
            .zip(&self.images[1])
            .zip(&self.squares)
        {
            let weight = 1.0 / (square - other);
            x += a * a * weight;
            y += a * b * weight;
            z += b * b * weight;
        }

        let a = self.images[0][self.top_index];
        let b = self.images[1][self.top_index];
        let sign = self.signs[unit];
        let right = self.interface.right.row(unit);
        z += dot(right, right);
        let rest = (1.0 - sign * y) * (1.0 - sign * y) - x * z;
        (square - self.top_square) * rest > a * a * z + 2.0 * a * b * (sign - y) + x * b * b
    }

    /// Returns the squared norm after flipping the most recently evaluated unit, by bisection. It
    /// must exceed `low`.
    fn flipped_square(&self, unit: usize, mut low: f64) -> f64 {
        let right = self.interface.right.row(unit);
        // a and b have the same norm.
        let high = self.norm() + dot(right, right);
        let mut high = high * high;
        for _ in 0..50 {
            let middle = 0.5 * (low + high);
            if self.is_below(unit, middle) {
                high = middle;
            } else {
                low = middle;
            }
        }
        low
    }
}
