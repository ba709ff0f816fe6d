//! The minimum of the mean hinge loss over a ball, certified by a duality gap.
//!
//! The problem is `min (1/n) Σ max(0, 1 − aᵢᵀθ)` subject to `‖θ‖ ≤ R`. Its dual is
//! `max (1/n) (Σ αᵢ − R ‖Σ αᵢ aᵢ‖)` over `α ∈ [0, 1]ⁿ`. A barrier method follows the central path, with
//! the slack variables eliminated in closed form, and each Newton step gives a feasible α.

use harness_numerics::dense::solve_positive_definite;
use harness_numerics::kernels::{axpy, dot, matrix_vector, norm, squared_norm, transposed_vector};

use crate::extremes::max_or_nan;

/// The duality gap at which the solver stops.
const TARGET_GAP: f64 = 1e-10;
/// The largest duality gap that is accepted if rounding errors keep the solver from its target.
pub const MAX_GAP: f64 = 1e-8;
/// The limit on Newton steps; typical tables need 30 to 100.
const MAX_STEPS: usize = 400;
/// The factor on the barrier parameter, once an iterate is close to the central path.
const BARRIER_GROWTH: f64 = 4.0;
/// The factor by which the line search shortens a step.
const BACKTRACKING: f64 = 0.8;
/// After this many reductions, a step is below the rounding errors.
const MAX_BACKTRACKS: usize = 200;
/// A row is in the span of the earlier ones if at most this fraction of its norm lies outside it.
const RANK_TOLERANCE: f64 = 1e-13;

/// Returns the minimum of `(1/n) Σ max(0, 1 − aᵢᵀθ)` over `‖θ‖ ≤ radius`.
///
/// `rows` holds the vectors `aᵢ` (features times label) in row-major order, `width` numbers each. The
/// result is a lower bound within [`MAX_GAP`] of the minimum, so no excess loss is negative.
///
/// # Errors
/// There are no rows, an entry is not finite, or the duality gap stays above [`MAX_GAP`].
pub fn minimum(rows: &[f64], width: usize, radius: f64) -> Result<f64, String> {
    let count = rows.len().checked_div(width).unwrap_or(0);
    if count == 0 || !rows.iter().all(|entry| entry.is_finite()) {
        return Err("the hinge loss needs at least one row, and finite numbers only".to_owned());
    }

    let (lower, upper) = if width > count {
        Barrier::new(&in_row_space(rows, width), count, radius).bounds()
    } else {
        Barrier::new(rows, width, radius).bounds()
    };
    if upper - lower <= MAX_GAP {
        return Ok(lower);
    }
    Err(format!(
        "the solver for the minimum hinge loss did not converge: it lies between {lower} and {upper}"
    ))
}

/// Returns the first of the radii `first` · 4ᵏ whose ball contains an unconstrained minimiser, and the
/// minimum. The minimum is convex in the radius, so it is constant once it has stopped falling.
///
/// If rounding errors defeat the solver before that, the largest solved ball is returned.
///
/// # Errors
/// As [`minimum`], on the first ball.
pub(crate) fn enclosing_ball(rows: &[f64], width: usize, first: f64) -> Result<(f64, f64), String> {
    let mut radius = first;
    let mut value = minimum(rows, width, first)?;
    while value > MAX_GAP {
        match minimum(rows, width, 4.0 * radius) {
            Ok(lower) if lower < value - MAX_GAP => (radius, value) = (4.0 * radius, lower),
            _ => break,
        }
    }
    Ok((radius, value))
}

/// Returns the rows' coordinates in an orthonormal basis of their span, as a square matrix.
///
/// This keeps the Newton systems of a wide table small and does not change the minimum.
fn in_row_space(rows: &[f64], width: usize) -> Vec<f64> {
    let count = rows.len() / width;
    let mut coordinates = vec![0.0; count * count];
    let mut basis: Vec<Vec<f64>> = Vec::new();
    for (row, out) in rows
        .chunks_exact(width)
        .zip(coordinates.chunks_exact_mut(count))
    {
        let mut residual = row.to_vec();
        // The second pass of Gram–Schmidt restores orthogonality to rounding accuracy.
        for _ in 0..2 {
            for (vector, coordinate) in basis.iter().zip(&mut *out) {
                let projection = dot(vector, &residual);
                axpy(-projection, vector, &mut residual);
                *coordinate += projection;
            }
        }

        let length = norm(&residual);
        if length > RANK_TOLERANCE * norm(row) {
            out[basis.len()] = length;
            basis.push(residual.iter().map(|entry| entry / length).collect());
        }
    }
    coordinates
}

/// Returns a row's dual variable α ∈ (0, 1) and its derivative at z = t (1 − aᵀθ).
fn multiplier(z: f64) -> (f64, f64) {
    let root = (4.0 + z * z).sqrt();
    // The smaller of α and 1 − α, free of cancellation.
    let tail = 2.0 / (2.0 + z.abs() + root);
    let alpha = if z > 0.0 { 1.0 - tail } else { tail };
    (alpha, 2.0 / (root * (2.0 + root)))
}

/// Adds `weight` · v vᵀ to the lower triangle of a matrix, which is all that a Cholesky factorisation reads.
fn add_outer_product(weight: f64, v: &[f64], matrix: &mut [f64]) {
    for (index, row) in matrix.chunks_exact_mut(v.len()).enumerate() {
        let scale = weight * v[index];
        for (entry, x) in row.iter_mut().zip(&v[..=index]) {
            *entry += scale * x;
        }
    }
}

/// The state of the barrier method, which minimises `Σ φ(aᵢᵀθ) − (n/t) log(R² − ‖θ‖²)`. Here φ is the
/// smoothed hinge loss with derivative −α.
struct Barrier<'a> {
    rows: &'a [f64],
    radius: f64,
    /// The barrier parameter; the duality gap on the central path is at most 3/t.
    t: f64,
    point: Vec<f64>,
    /// `aᵢᵀθ` for every row.
    margins: Vec<f64>,
}

impl<'a> Barrier<'a> {
    fn new(rows: &'a [f64], width: usize, radius: f64) -> Self {
        Self {
            rows,
            radius,
            t: 1.0,
            point: vec![0.0; width],
            margins: vec![0.0; rows.len() / width],
        }
    }

    /// Runs the method and returns the best lower and upper bounds on the minimum.
    fn bounds(mut self) -> (f64, f64) {
        // The loss is non-negative, and 1 at the origin.
        let mut lower = 0.0_f64;
        let mut upper = 1.0_f64;
        let mut changes = self.margins.clone();
        for _ in 0..MAX_STEPS {
            let Some(step) = self.newton_step() else {
                break;
            };
            matrix_vector(self.rows, &step, &mut changes);

            let dual = self.dual_value(&changes);
            let primal = self.loss();
            lower = lower.max(dual);
            upper = upper.min(primal);
            if upper - lower <= TARGET_GAP {
                break;
            }

            axpy(self.step_size(&step, &changes), &step, &mut self.point);
            matrix_vector(self.rows, &self.point, &mut self.margins);
            if (primal - dual) * self.t <= 3.0 {
                self.t *= BARRIER_GROWTH;
            }
        }
        (lower, upper)
    }

    fn loss(&self) -> f64 {
        let losses = self
            .margins
            .iter()
            .map(|margin| max_or_nan(1.0 - margin, 0.0));
        losses.sum::<f64>() / self.margins.len() as f64
    }

    /// Returns the dual objective at the multipliers that the Newton step predicts. `changes` holds the
    /// step's effect on the margins.
    fn dual_value(&self, changes: &[f64]) -> f64 {
        let predicted = self.margins.iter().zip(changes).map(|(margin, change)| {
            let (alpha, derivative) = multiplier(self.t * (1.0 - margin));
            (alpha - derivative * self.t * change).clamp(0.0, 1.0)
        });
        let alphas: Vec<f64> = predicted.collect();
        let mut combination = vec![0.0; self.point.len()];
        transposed_vector(self.rows, &alphas, &mut combination);
        (alphas.iter().sum::<f64>() - self.radius * norm(&combination)) / alphas.len() as f64
    }

    /// Returns the factor c for which c θ is the gradient of the ball's barrier, given `R² − ‖θ‖²`.
    fn ball_factor(&self, slack: f64) -> f64 {
        2.0 * self.margins.len() as f64 / (self.t * slack)
    }

    /// Returns the Newton step, or `None` if the Hessian is singular even with a ridge.
    fn newton_step(&self) -> Option<Vec<f64>> {
        let width = self.point.len();
        let slack = self.radius * self.radius - squared_norm(&self.point);
        let factor = self.ball_factor(slack);

        // `step` holds the negative gradient until the system is solved.
        let mut step: Vec<f64> = self.point.iter().map(|x| -factor * x).collect();
        let mut hessian = vec![0.0; width * width];
        for (row, margin) in self.rows.chunks_exact(width).zip(&self.margins) {
            let (alpha, derivative) = multiplier(self.t * (1.0 - margin));
            axpy(alpha, row, &mut step);
            add_outer_product(self.t * derivative, row, &mut hessian);
        }
        add_outer_product(2.0 * factor / slack, &self.point, &mut hessian);

        // Dependent columns make the Hessian singular to working precision as t grows.
        for ridge in [1e-15, 1e-13, 1e-11] {
            for entry in hessian.iter_mut().step_by(width + 1) {
                *entry += ridge * *entry;
            }
            let mut matrix = hessian.clone();
            for entry in matrix.iter_mut().step_by(width + 1) {
                *entry += factor;
            }
            if solve_positive_definite(&matrix, &mut step) {
                return Some(step);
            }
        }
        None
    }

    /// Returns the largest step size 0.8ᵏ that stays inside the ball and before the minimum along the
    /// step. It tests derivatives, because differences of values drown in rounding errors for large t.
    fn step_size(&self, step: &[f64], changes: &[f64]) -> f64 {
        let mut size = 1.0;
        for _ in 0..MAX_BACKTRACKS {
            let mut trial = self.point.clone();
            axpy(size, step, &mut trial);
            let slack = self.radius * self.radius - squared_norm(&trial);

            let terms = self.margins.iter().zip(changes).map(|(margin, change)| {
                multiplier(self.t * (1.0 - margin - size * change)).0 * change
            });
            if slack > 0.0 && self.ball_factor(slack) * dot(&trial, step) <= terms.sum() {
                return size;
            }
            size *= BACKTRACKING;
        }
        0.0
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_enclosing_ball_contains_the_unconstrained_minimiser() {
        // Three rows against one have the minimiser 100 and the minimum ½. Without it they are separable.
        for (rows, expected) in [(&[0.01, 0.01, 0.01, -0.01][..], 0.5), (&[0.01; 3], 0.0)] {
            let (radius, value) = super::enclosing_ball(rows, 1, 5.0).expect("converges");
            harness_testkit::near(&[radius, value], &[320.0, expected], 1e-8);
        }
    }

    #[test]
    fn row_space_coordinates_are_the_triangular_factor_of_faer() {
        let entry = |index: u32| libm::cos(f64::from(index * index));
        let rows: Vec<f64> = (0..5 * 9).map(entry).collect();
        let columns: Vec<f64> = (0..9 * 5).map(|i| rows[i % 5 * 9 + i / 5]).collect();
        let r = kit_linalg::qr(&columns, 9, 5).expect("full rank").r;
        let expected: Vec<f64> = (0..5 * 5).map(|i| r[i % 5 * 5 + i / 5]).collect();
        harness_testkit::near(&super::in_row_space(&rows, 9), &expected, 1e-13);
    }
}
