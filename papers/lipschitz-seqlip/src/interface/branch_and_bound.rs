//! The exact maximum over all activation patterns.

use harness_numerics::kernels::{
    dot, inlined, matrix_vector, norm, transposed_vector, vectorised_call,
};
use harness_numerics::order::nan_first;
use kit_spectra::{Matrix, is_within};

use super::{Interface, MARGIN, add_outer};

impl Interface {
    /// Computes P by branch and bound, with the largest units first. Starts from the greedy result
    /// and searches for a larger norm until there is none.
    pub fn exact(&self) -> f64 {
        let mut best = self.greedy();
        if best > 0.0 {
            let ordered = self.sort_and_balance();
            while let Some(larger) = BranchAndBound::new(&ordered, best).larger() {
                best = larger;
            }
        }
        best
    }

    /// Returns the same problem with the largest units first.
    fn sort_and_balance(&self) -> Self {
        let size = |unit: &usize| norm(self.left.row(*unit));
        let mut order: Vec<usize> = (0..self.units()).collect();
        order.sort_by(|i, j| nan_first(&size(j), &size(i)));

        // The bound is tightest when both sides have the same norm.
        let balance = (self.right.norm() / self.left.norm()).sqrt();
        let scaled = |side: &Matrix, factor| side.select(&order).scaled(&vec![factor; order.len()]);
        Self {
            left: scaled(&self.left, balance),
            right: scaled(&self.right, 1.0 / balance),
        }
    }
}

/// Depth-first branch and bound for a norm above t.
///
/// Let C be the product with σᵢ = ½ for every undecided unit. For unit vectors u and v, such a unit
/// adds at most ¼((aᵢ·u)² + (bᵢ·v)²) to u·Cv. So no pattern has a norm above t if u·Cv ≤ ½(u·Pu +
/// v·Qv) for all u and v, where P = t·I − ½Σaᵢaᵢᵀ and Q = t·I − ½Σbᵢbᵢᵀ over the undecided units.
/// This holds if N = P^(−½) C Q^(−½) has norm at most 1. Deciding a unit is a rank-2 update of N.
struct BranchAndBound<'a> {
    interface: &'a Interface,
    /// The threshold t.
    threshold: f64,
    /// The pattern σ.
    pattern: Vec<f64>,
    /// P^(−½) and Q^(−½) after the first decisions, before which they do not exist.
    roots: [Matrix; 2],
    /// Their updates for the remaining units, in reverse order.
    changes: Vec<[RootUpdate; 2]>,
    /// N at each depth of the remaining decisions.
    levels: Vec<Matrix>,
    /// Buffers for a row of N and for N·Nᵀ.
    row: Vec<f64>,
    gram: Vec<f64>,
}

/// P^(−½) becomes (I − factor · direction · directionᵀ) P^(−½) when a unit is decided.
struct RootUpdate {
    direction: Vec<f64>,
    factor: f64,
}

impl RootUpdate {
    /// Given P^(−½) after a unit is decided, returns the update and P^(−½) before it. Returns
    /// `None` if P is then indefinite or nearly singular.
    fn undo(root: &Matrix, unit: &[f64]) -> Option<(Self, Matrix)> {
        let mut direction = vec![0.0; root.rows];
        matrix_vector(&root.entries, unit, &mut direction);
        let remainder = 1.0 - 0.5 * dot(&direction, &direction);
        let factor = 0.5 / (1.0 + remainder.sqrt());

        let mut projected = direction.clone();
        transposed_vector(&root.entries, &direction, &mut projected);
        let mut before = root.clone();
        add_outer(
            &mut before,
            factor / remainder.sqrt(),
            &direction,
            &projected,
        );
        (remainder > 0.01).then_some((Self { direction, factor }, before))
    }
}

impl<'a> BranchAndBound<'a> {
    fn new(interface: &'a Interface, best: f64) -> Self {
        let threshold = best * (1.0 + MARGIN);
        let Interface { left, right } = interface;
        let root = |side: &Matrix| {
            let identity = Matrix::identity(side.columns);
            identity.scaled(&vec![1.0 / threshold.sqrt(); side.columns])
        };

        // Work backwards from the last unit, for as long as P and Q stay positive definite.
        let mut roots = [root(left), root(right)];
        let mut changes = Vec::new();
        for unit in (0..interface.units()).rev() {
            let a = RootUpdate::undo(&roots[0], left.row(unit));
            let b = RootUpdate::undo(&roots[1], right.row(unit));
            let (Some((a, first)), Some((b, second))) = (a, b) else {
                break;
            };
            changes.push([a, b]);
            roots = [first, second];
        }

        let empty = Matrix::new(right.columns, vec![0.0; left.columns * right.columns]);
        Self {
            interface,
            threshold,
            pattern: vec![0.5; interface.units()],
            roots,
            levels: vec![empty; changes.len() + 1],
            changes,
            row: vec![0.0; right.columns],
            gram: vec![0.0; left.columns * left.columns],
        }
    }

    /// Returns a norm above t, if there is one.
    fn larger(mut self) -> Option<f64> {
        // The bound does not exist for the first units, so all their patterns are enumerated.
        let first = self.pattern.len() - self.changes.len();
        let right = self.roots[1].transposed();
        (0..1_usize << first).find_map(|bits| {
            for (unit, sigma) in self.pattern[..first].iter_mut().enumerate() {
                *sigma = (bits >> unit & 1) as f64;
            }
            let product = self.interface.product(&self.pattern);
            self.levels[0] = self.roots[0].times(&product).times(&right);
            self.visit(0)
        })
    }

    /// Searches both branches of the next undecided unit for a norm above t.
    fn visit(&mut self, decided: usize) -> Option<f64> {
        if is_within(&self.levels[decided], 1.0, &mut self.gram) {
            return None;
        }
        if decided == self.changes.len() {
            let norm = self.interface.product(&self.pattern).norm();
            return (norm > self.threshold).then_some(norm);
        }

        let position = self.changes.len() - 1 - decided;
        let unit = self.pattern.len() - 1 - position;
        let (before, after) = self.levels.split_at_mut(decided + 1);
        decide(
            &before[decided],
            &self.changes[position],
            &mut self.row,
            &mut after[0],
        );
        self.pattern[unit] = 1.0;
        let mut larger = self.visit(decided + 1);

        if larger.is_none() {
            // Switching the unit off subtracts abᵀ from N.
            let [a, b] = &self.changes[position];
            add_outer(
                &mut self.levels[decided + 1],
                -1.0,
                &a.direction,
                &b.direction,
            );
            self.pattern[unit] = 0.0;
            larger = self.visit(decided + 1);
        }

        self.pattern[unit] = 0.5;
        larger
    }
}

/// Computes N with one more active unit: (I − f·aaᵀ) N (I − g·bbᵀ) + ½abᵀ.
fn decide(
    before: &Matrix,
    [left, right]: &[RootUpdate; 2],
    projected: &mut [f64],
    after: &mut Matrix,
) {
    let (a, b) = (&left.direction, &right.direction);
    vectorised_call(
        #[inline(always)]
        || {
            // aᵀN (I − g·bbᵀ).
            inlined::transposed_vector(&before.entries, a, projected);
            inlined::axpy(-right.factor * inlined::dot(projected, b), b, projected);
            let rows = before.entries.chunks_exact(b.len()).zip(a);
            for (after, (row, a)) in after.entries.chunks_exact_mut(b.len()).zip(rows) {
                let along = 0.5 * a - right.factor * inlined::dot(row, b);
                for ((after, x), (b, projected)) in
                    after.iter_mut().zip(row).zip(b.iter().zip(&*projected))
                {
                    *after = x + along * b - left.factor * a * projected;
                }
            }
        },
    );
}
