//! The dual active-set method of Goldfarb and Idnani (1983), for ŵ = argmin ‖w‖ subject to w·xₙ ≥ 1.
//!
//! It orthogonalises the rows themselves and never forms their Gram matrix, so each column's rounding
//! errors stay proportional to that column's own scale. Most steps look for a violated constraint
//! only in a working set of rows.
//!
//! The experiments use [`separate`](crate::problems::separator::separate) instead, because their
//! published results depend on its last bits.

use harness_numerics::kernels::{axpy, dot, inlined, norm, squared_norm, vectorised_call};

use crate::extremes::max_or_nan;
use crate::fast::epoch::add_rows;
use crate::fast::matrix::Matrix;
use crate::problems::separator::{NoSeparator, TOLERANCE};

/// The error of the active rows' margins above which the weights are refined.
const REFINEMENT_THRESHOLD: f64 = 1e-11;
const MAX_REFINEMENTS: usize = 3;
/// The number of active rows whose margins are checked in every step.
const SAMPLED_ROWS: usize = 4;
/// The largest error of the active rows' margins in a solution.
const MAX_ERROR: f64 = 1e-7;
/// The relative size below which a coefficient or a component is attributed to rounding errors.
const NEGLIGIBLE: f64 = 1e-14;
/// The working set takes no row with a larger margin.
const MAX_WORKING_MARGIN: f64 = 2.0;

/// The state of the solver: the shortest w that puts the active rows A on the margin.
#[derive(Clone, Debug)]
pub struct ActiveSet {
    weights: Vec<f64>,
    /// The indices of the active rows.
    active: Vec<usize>,
    multipliers: Vec<f64>,
    /// The rows of an orthonormal basis Q = T A.
    basis: Vec<Vec<f64>>,
    /// The rows of T.
    transform: Vec<Vec<f64>>,
    /// Each column's largest magnitude.
    scales: Vec<f64>,
    /// The number of columns that are not all zero.
    max_rank: usize,
    /// The rows that had the smallest margins in the last scan of all rows.
    working: Vec<usize>,
    steps_until_scan: usize,
    /// Only rounding errors can exhaust these steps.
    steps_left: usize,
}

impl ActiveSet {
    /// Starts from w = 0. Every call of [`step`](Self::step) must get the same rows.
    pub fn new(rows: Matrix<'_>) -> Self {
        let scales = rows.column_scales();
        let max_rank = scales.iter().filter(|scale| **scale > 0.0).count();
        Self {
            weights: vec![0.0; rows.dimension()],
            active: Vec::new(),
            multipliers: Vec::new(),
            basis: Vec::new(),
            transform: Vec::new(),
            scales,
            max_rank,
            working: Vec::new(),
            steps_until_scan: 0,
            steps_left: 100 * (max_rank.min(rows.count()) + 1),
        }
    }

    /// Returns the current weights, which are ŵ once a step has returned true.
    pub fn weights(&self) -> &[f64] {
        &self.weights
    }

    /// Returns the indices of the active rows, which end as the support vectors.
    pub fn support(&self) -> &[usize] {
        &self.active
    }

    /// Enforces one violated constraint. Returns true if there is none, so that the weights are optimal.
    ///
    /// # Errors
    /// If no hyperplane through the origin separates the rows, or rounding prevents a decision.
    pub fn step(&mut self, rows: Matrix<'_>) -> Result<bool, NoSeparator> {
        // Checking all active rows costs a quarter of a step, so it waits for the next scan if it can.
        let is_checked = self.shows_rounding_errors(rows);
        let mut error = REFINEMENT_THRESHOLD;
        if is_checked {
            error = self.refine(rows);
        }
        let mut worst = None;
        if self.steps_until_scan > 0 {
            worst = self.most_violated(rows, error);
        }
        if worst.is_none() {
            if !is_checked {
                error = self.refine(rows);
            }
            self.scan(rows);
            worst = self.most_violated(rows, error);
        }

        match worst {
            None if error <= MAX_ERROR => Ok(true),
            Some(index) if self.steps_left > 0 => {
                self.steps_left -= 1;
                self.steps_until_scan -= 1;
                self.enforce(rows, index).map(|()| false)
            }
            _ => Err(NoSeparator::Rounding),
        }
    }

    /// Renews the working set. Its size balances the cost of the scans against that of the steps.
    fn scan(&mut self, rows: Matrix<'_>) {
        let size = 4 * rows.count().isqrt().max(1);
        let margins = rows.margins(&self.weights);
        self.working.clear();
        let near = (0..margins.len()).filter(|row| margins[*row] < MAX_WORKING_MARGIN);
        self.working.extend(near);
        if self.working.len() > size {
            let by_margin = |a: &usize, b: &usize| margins[*a].total_cmp(&margins[*b]);
            self.working.select_nth_unstable_by(size, by_margin);
            self.working.truncate(size);
        }
        self.steps_until_scan = rows.count().div_ceil(size).max(1);
    }

    /// Returns the working row with the smallest margin, if that is below 1 by more than the active
    /// rows' `error` explains.
    fn most_violated(&self, rows: Matrix<'_>, error: f64) -> Option<usize> {
        let limit = 1.0 - TOLERANCE - 2.0 * error;
        let margins = rows.margins_of(&self.working, &self.weights);
        let pairs = margins.into_iter().zip(&self.working);
        let violated = pairs.filter(|(margin, _)| *margin < limit);
        let worst = violated.min_by(|a, b| a.0.total_cmp(&b.0));
        worst.map(|(_, index)| *index)
    }

    /// Returns whether one of the last few active rows has left the margin.
    fn shows_rounding_errors(&self, rows: Matrix<'_>) -> bool {
        let sample = &self.active[self.active.len().saturating_sub(SAMPLED_ROWS)..];
        let is_accurate = |margin: &f64| (1.0 - margin).abs() <= REFINEMENT_THRESHOLD;
        !rows
            .margins_of(sample, &self.weights)
            .iter()
            .all(is_accurate)
    }

    /// Corrects w for the rounding errors that the active rows' margins show, and returns the largest
    /// error that remains.
    fn refine(&mut self, rows: Matrix<'_>) -> f64 {
        let mut refinements = 0;
        loop {
            let mut errors = rows.margins_of(&self.active, &self.weights);
            errors.iter_mut().for_each(|error| *error = 1.0 - *error);
            let largest = errors.iter().map(|error| error.abs()).fold(0.0, max_or_nan);
            if largest <= REFINEMENT_THRESHOLD || refinements == MAX_REFINEMENTS {
                return largest;
            }

            let correction = combine(&products(&self.transform, &errors), &self.basis);
            axpy(1.0, &correction, &mut self.weights);
            refinements += 1;
        }
    }

    /// Moves w until a violated row is on the margin, and makes that row active.
    fn enforce(&mut self, rows: Matrix<'_>, index: usize) -> Result<(), NoSeparator> {
        let mut row = vec![0.0; self.weights.len()];
        rows.row(index).add_to(1.0, &mut row);
        let mut multiplier = 0.0;
        loop {
            let (normal, coefficients) = self.split(&row);
            let noise = NEGLIGIBLE * (1.0 + coefficients.iter().map(|c| c.abs()).sum::<f64>());
            let mut components = normal.iter().zip(&self.scales);
            let is_dependent = self.active.len() == self.max_rank
                || components.all(|(entry, scale)| entry.abs() <= noise * scale);
            let (full_step, threshold) = if is_dependent {
                (f64::INFINITY, noise)
            } else {
                let violation = 1.0 - dot(&row, &self.weights);
                (violation / squared_norm(&normal), 0.0)
            };

            // The step ends early where an active row's multiplier reaches 0.
            let blocking = (0..self.active.len())
                .filter(|at| coefficients[*at] > threshold)
                .map(|at| (at, self.multipliers[at] / coefficients[at]))
                .min_by(|a, b| a.1.total_cmp(&b.1))
                .filter(|(_, step)| *step < full_step);
            let step = blocking.map_or(full_step, |(_, step)| step);
            match (step.is_finite(), is_dependent) {
                (false, true) => return Err(self.certificate(rows.count(), index, &coefficients)),
                (false, false) => return Err(NoSeparator::Rounding),
                (true, false) => axpy(step, &normal, &mut self.weights),
                (true, true) => {}
            }
            for (multiplier, coefficient) in self.multipliers.iter_mut().zip(&coefficients) {
                *multiplier = (*multiplier - step * coefficient).max(0.0);
            }
            multiplier += step;

            let Some((position, _)) = blocking else {
                self.add(index, normal, coefficients, multiplier);
                return Ok(());
            };
            self.remove(position);
        }
    }

    /// Returns n and r in row = n + r A, where n is orthogonal to the active rows.
    fn split(&self, row: &[f64]) -> (Vec<f64>, Vec<f64>) {
        let length = norm(row);
        let mut normal = row.to_vec();
        let mut coordinates = vec![0.0; self.basis.len()];
        // Gram–Schmidt leaves errors in proportion to what it removed, and n can be far shorter than the row.
        for _ in 0..4 {
            let removed = self.orthogonalise(&mut normal, &mut coordinates);
            if removed * length <= 10.0 * squared_norm(&normal) {
                break;
            }
        }
        (normal, combine(&coordinates, &self.transform))
    }

    /// Moves a vector's components along the basis to `coordinates`, and returns their length.
    fn orthogonalise(&self, vector: &mut [f64], coordinates: &mut [f64]) -> f64 {
        /// A block of basis vectors is still in the cache when it is subtracted, in one pass.
        const BLOCK: usize = 4;
        vectorised_call(
            #[inline(always)]
            || {
                let mut squares = 0.0;
                for (block, coordinates) in
                    self.basis.chunks(BLOCK).zip(coordinates.chunks_mut(BLOCK))
                {
                    let corrections = &mut [0.0; BLOCK][..block.len()];
                    for (at, correction) in corrections.iter_mut().enumerate() {
                        *correction = -inlined::dot(&block[at], vector);
                        coordinates[at] -= *correction;
                        squares += *correction * *correction;
                    }
                    add_rows(block.iter().map(Vec::as_slice), corrections, vector);
                }
                squares.sqrt()
            },
        )
    }

    fn add(&mut self, index: usize, mut normal: Vec<f64>, mut coefficients: Vec<f64>, alpha: f64) {
        let length = norm(&normal);
        normal.iter_mut().for_each(|entry| *entry /= length);
        coefficients.iter_mut().for_each(|entry| *entry /= -length);
        coefficients.push(1.0 / length);
        self.transform.iter_mut().for_each(|row| row.push(0.0));

        self.basis.push(normal);
        self.transform.push(coefficients);
        self.active.push(index);
        self.multipliers.push(alpha);
    }

    /// Removes an active row. A reflection first confines it to one basis vector, which goes with it.
    fn remove(&mut self, position: usize) {
        let mut v: Vec<f64> = self.transform.iter().map(|row| row[position]).collect();
        let length = norm(&v);
        v.iter_mut().for_each(|entry| *entry /= length);
        // Reflecting onto the largest entry keeps basis vectors of different scales apart.
        let pivot = (0..v.len()).max_by(|a, b| v[*a].abs().total_cmp(&v[*b].abs()));
        let pivot = pivot.expect("a row is active");
        v[pivot] += v[pivot].signum();

        for matrix in [&mut self.basis, &mut self.transform] {
            let sum = combine(&v, matrix);
            for (entry, row) in v.iter().zip(matrix.iter_mut()) {
                axpy(-entry / v[pivot].abs(), &sum, row);
            }
            matrix.swap_remove(pivot);
        }
        for row in &mut self.transform {
            row.swap_remove(position);
        }
        self.active.swap_remove(position);
        self.multipliers.swap_remove(position);
    }

    /// Turns row = r A with r ≤ 0 into a convex combination of rows that equals 0.
    fn certificate(&self, count: usize, index: usize, coefficients: &[f64]) -> NoSeparator {
        let mut combination = vec![0.0; count];
        combination[index] = 1.0;
        for (row, coefficient) in self.active.iter().zip(coefficients) {
            combination[*row] += (-coefficient).max(0.0);
        }
        let sum: f64 = combination.iter().sum();
        NoSeparator::Combination(combination.iter().map(|z| z / sum).collect())
    }
}

/// Returns the dot product of each row with `vector`.
fn products(rows: &[Vec<f64>], vector: &[f64]) -> Vec<f64> {
    rows.iter().map(|row| dot(row, vector)).collect()
}

/// Returns Σ cᵢ rowᵢ, which is empty if there are no rows.
fn combine(coefficients: &[f64], rows: &[Vec<f64>]) -> Vec<f64> {
    let mut sum = vec![0.0; rows.first().map_or(0, Vec::len)];
    vectorised_call(
        #[inline(always)]
        || add_rows(rows.iter().map(Vec::as_slice), coefficients, &mut sum),
    );
    sum
}
