//! The implicit bias of training among the solutions that fit the samples, expressed as a penalty.
//!
//! Finetuning with small steps minimises Σ k q(β/k) − hβ, where q(u) = 2 − √(4 + u²) + u
//! asinh(u/2), and k and h depend on the initial weights. Multi-task learning with small weight
//! decay minimises Σ √(β² + a²).
//!
//! β holds the main task's coefficients, a the auxiliary task's, and ν the dual variables of Xβ =
//! y.

use harness_cell::CellError;
use harness_cell::user_file::remark;
use harness_numerics::dense::solve_positive_definite;
use harness_numerics::elementary::exp;
use harness_numerics::kernels::{axpy, dot, matrix_vector, norm, transposed_vector};
use libm::{asinh, log, sqrt};

use crate::diagonal::{Samples, Weights, pretrained};

/// The largest ‖Xβ − y‖/‖y‖ at which β counts as fitting the samples.
const MAX_RELATIVE_RESIDUAL: f64 = 1e-3;

fn relative_residual(samples: &Samples, solution: &[f64]) -> f64 {
    let mut outputs = vec![0.0; samples.targets.len()];
    matrix_vector(&samples.inputs, solution, &mut outputs);
    distance(&outputs, &samples.targets)
}

/// Returns the solution of a solver in this module if it satisfies Xβ = y.
///
/// # Errors
/// The solver did not converge.
pub fn checked(samples: &Samples, solution: Vec<f64>) -> Result<Vec<f64>, CellError> {
    let relative_residual = relative_residual(samples, &solution);
    if relative_residual <= MAX_RELATIVE_RESIDUAL {
        return Ok(solution);
    }

    let remedy = if samples.targets.len() > samples.dimension() {
        "; it needs no more samples than inputs"
    } else {
        ""
    };
    Err(CellError::Bug(format!(
        "the interpolating solver did not converge: the relative residual is {relative_residual:.1e}{remedy}"
    )))
}

/// The finetuning penalty, given by k and h for each coordinate.
#[derive(Clone, Debug)]
pub struct Finetuning {
    /// The scale at which the penalty changes from quadratic to linear.
    pub k: Vec<f64>,
    /// The linear tilt, which vanishes with the size of the readouts.
    pub h: Vec<f64>,
}

impl Finetuning {
    /// Computes the penalty from the initial weights.
    pub fn new(start: &[Weights]) -> Self {
        let parameters = start.iter().map(|[wp, wm, vp, vm, _, _]| {
            let square = |x: f64| x * x;
            let rising = square(wp + vp) + square(wm - vm);
            let falling = square(wp - vp) + square(wm + vm);
            (sqrt(rising * falling) / 4.0, 0.5 * log(rising / falling))
        });
        let (k, h) = parameters.unzip();
        Self { k, h }
    }

    /// Returns the penalty of the authors' plotting code, for weights multiplied by s.
    pub(crate) fn plotted(auxiliary: &[f64], g: f64, s: f64) -> Self {
        let k = auxiliary.iter().map(|a| s * s * (a.abs() + g * g) / 2.0);
        Self {
            k: k.collect(),
            h: vec![0.0; auxiliary.len()],
        }
    }

    /// Returns the β of minimum penalty subject to Xβ = y. The dual function is Σ 2k cosh(Xᵀν + h)
    /// − ν·y.
    pub fn minimiser(&self, samples: &Samples) -> Vec<f64> {
        let mut nu = vec![0.0; samples.targets.len()];
        minimise_dual(samples, &mut nu, |index, z| {
            let [rising, falling] =
                [1.0, -1.0].map(|sign| self.k[index] * exp(sign * (z + self.h[index])));
            [rising + falling, rising - falling, rising + falling]
        })
    }
}

/// Returns the β that minimises Σ √(β² + a²) subject to Xβ = y. For a = 0, this is the minimum ℓ1
/// norm solution.
///
/// The dual function is −Σ a √(1 − (Xᵀν)²) − ν·y. It is smoothed by increasing a, with the
/// smoothing reduced in stages.
pub fn least_joint_norm(samples: &Samples, a: &[f64]) -> Vec<f64> {
    let mut nu = vec![0.0; samples.targets.len()];
    let mut solution = Vec::new();
    for smoothing in [1.0, 0.1, 0.03, 1e-2, 3e-3, 1e-3, 3e-4, 1e-4, 3e-5, 1e-5] {
        let a: Vec<f64> = a
            .iter()
            .map(|a| sqrt(a * a + smoothing * smoothing))
            .collect();
        solution = minimise_dual(samples, &mut nu, |index, z| {
            let slack = (1.0 - z) * (1.0 + z);
            if slack > 0.0 {
                let a = a[index];
                let root = sqrt(slack);
                [-a * root, a * z / root, a / (slack * root)]
            } else {
                [f64::INFINITY; 3]
            }
        });
    }
    solution
}

/// Returns the solution of Xβ = y with minimum ℓ1 norm, where coordinates outside the support of
/// `a` cost 100 times as much. Excluding them could leave no solution.
pub fn min_l1_on_support(samples: &Samples, a: &[f64]) -> Vec<f64> {
    let scales = a.iter().map(|a| if a.abs() > 0.0 { 1.0 } else { 0.01 });
    let mut rescaled = samples.clone();
    for (x, scale) in rescaled.inputs.iter_mut().zip(scales.clone().cycle()) {
        *x *= scale;
    }
    let solution = least_joint_norm(&rescaled, &vec![0.0; a.len()]);
    solution.iter().zip(scales).map(|(x, s)| x * s).collect()
}

/// Minimises Σ f(Xᵀν) − ν·y by Newton's method, starting from `nu`. `function` returns f and its
/// first two derivatives for a coordinate.
///
/// Returns the first derivatives at the optimum, which are the β of minimum penalty subject to Xβ =
/// y.
fn minimise_dual(
    samples: &Samples,
    nu: &mut Vec<f64>,
    function: impl Fn(usize, f64) -> [f64; 3],
) -> Vec<f64> {
    const STEPS: usize = 200;

    let mut current = DualPoint::new(samples, nu, &function);
    for _ in 0..STEPS {
        let mut gradient = vec![0.0; nu.len()];
        matrix_vector(&samples.inputs, &current.solution, &mut gradient);
        axpy(-1.0, &samples.targets, &mut gradient);
        let Some(step) = current.newton_step(samples, &gradient) else {
            break;
        };

        // Far from the minimum, the quadratic model is valid only for small changes in Xᵀν.
        let mut change = vec![0.0; samples.dimension()];
        transposed_vector(&samples.inputs, &step, &mut change);
        let largest = change.iter().fold(2.0_f64, |max, z| max.max(z.abs()));
        let mut damping = 2.0 / largest;

        // The last step's gain is below the rounding of the value, but it still improves the
        // solution.
        let decrease = dot(&gradient, &step);
        let is_last = decrease <= 1e-14 * current.value.abs();

        // Halve the step until the value decreases enough (Armijo's rule).
        loop {
            let mut trial = nu.clone();
            axpy(-damping, &step, &mut trial);
            let next = DualPoint::new(samples, &trial, &function);
            let has_decreased = next.value <= current.value - 1e-4 * damping * decrease;
            if is_last || has_decreased || damping < 1e-9 {
                *nu = trial;
                current = next;
                break;
            }
            damping *= 0.5;
        }
        if is_last {
            break;
        }
    }
    current.solution
}

/// The dual function Σ f(Xᵀν) − ν·y at one ν.
struct DualPoint {
    value: f64,
    /// The first derivative of f for each coordinate, which is β.
    solution: Vec<f64>,
    /// The second derivatives.
    curvatures: Vec<f64>,
}

impl DualPoint {
    fn new(samples: &Samples, nu: &[f64], function: &impl Fn(usize, f64) -> [f64; 3]) -> Self {
        let mut z = vec![0.0; samples.dimension()];
        transposed_vector(&samples.inputs, nu, &mut z);
        let terms: Vec<[f64; 3]> = z
            .iter()
            .enumerate()
            .map(|(index, z)| function(index, *z))
            .collect();

        Self {
            value: terms.iter().map(|term| term[0]).sum::<f64>() - dot(nu, &samples.targets),
            solution: terms.iter().map(|term| term[1]).collect(),
            curvatures: terms.iter().map(|term| term[2]).collect(),
        }
    }

    /// Returns the inverse Hessian times the gradient, or `None` if Newton's method should stop.
    fn newton_step(&self, samples: &Samples, gradient: &[f64]) -> Option<Vec<f64>> {
        let mut step = gradient.to_vec();
        let mut hessian = gram(samples, &self.curvatures);
        if solve_positive_definite(&hessian, &mut step) {
            return Some(step);
        }

        // A solution with fewer entries than samples makes the Hessian singular to working
        // precision. Unless the samples are already fitted, continue with a ridge.
        if relative_residual(samples, &self.solution) <= MAX_RELATIVE_RESIDUAL {
            return None;
        }
        for entry in hessian.iter_mut().step_by(gradient.len() + 1) {
            *entry *= 1.0 + 1e-13;
        }
        solve_positive_definite(&hessian, &mut step).then_some(step)
    }
}

/// Returns the lower triangle of `XWXᵀ` for a diagonal W, which is all that the Cholesky
/// factorisation reads.
fn gram(samples: &Samples, weights: &[f64]) -> Vec<f64> {
    let (n, d) = (samples.targets.len(), weights.len());
    let mut gram = vec![0.0; n * n];
    let mut weighted = vec![0.0; d];
    for (index, row) in samples.inputs.chunks_exact(d).enumerate() {
        for (weighted, (x, w)) in weighted.iter_mut().zip(row.iter().zip(weights)) {
            *weighted = x * w;
        }
        matrix_vector(&samples.inputs, &weighted, &mut gram[index * n..][..=index]);
    }
    gram
}

/// Returns the limit of training only the readouts v of β = w₊v₊ − w₋v₋. It is W Xᵀ (X W Xᵀ)⁻¹ y,
/// where W holds the squares of the pretrained w.
pub fn readout_only(samples: &Samples, auxiliary: &[f64], g: f64) -> Vec<f64> {
    let squares: Vec<f64> = auxiliary
        .iter()
        .map(|a| {
            let [plus, minus] = pretrained(*a, g);
            plus * plus + minus * minus
        })
        .collect();

    let mut nu = samples.targets.clone();
    solve_positive_definite(&gram(samples, &squares), &mut nu);
    let mut solution = vec![0.0; squares.len()];
    transposed_vector(&samples.inputs, &nu, &mut solution);
    solution.iter().zip(&squares).map(|(x, w)| x * w).collect()
}

/// Returns the relative distance |x − y|/|y|.
pub fn distance(x: &[f64], y: &[f64]) -> f64 {
    let difference: Vec<f64> = x.iter().zip(y).map(|(x, y)| x - y).collect();
    norm(&difference) / norm(y)
}

/// Returns the order L = dlnP/dlnβ of the finetuning penalty P for one coordinate, at a/β =
/// `ratio`.
pub fn finetuning_order(ratio: f64) -> f64 {
    let u = 4.0 / ratio;
    let derivative = asinh(u / 2.0);
    u * derivative / (2.0 - sqrt(4.0 + u * u) + u * derivative)
}

/// Returns the order of the multi-task penalty P = √(β² + a²) − a.
pub fn multi_task_order(ratio: f64) -> f64 {
    1.0 + ratio / sqrt(1.0 + ratio * ratio)
}

/// Returns the number of decades of a/β in which `order` lies between 1.1 and 1.4. The order must
/// increase with a/β.
pub fn mixed_decades(order: impl Fn(f64) -> f64) -> f64 {
    crossing(&order, 1.4) - crossing(&order, 1.1)
}

/// Returns log₁₀ of the ratio a/β at which the order reaches `level`, by bisection.
fn crossing(order: &impl Fn(f64) -> f64, level: f64) -> f64 {
    let (mut low, mut high) = (-12.0, 3.0);
    for _ in 0..60 {
        let middle = 0.5 * (low + high);
        if order(exp(middle * std::f64::consts::LN_10)) < level {
            low = middle;
        } else {
            high = middle;
        }
    }
    low
}

/// Measures the penalty P and its derivative at β by finetuning a single-coordinate network. Along
/// the trajectory, P′ is twice the sum of step size times error.
pub fn measured(a: f64, beta: f64, readout: f64) -> [f64; 2] {
    const G: f64 = 1e-4;
    const MAX_STEPS: usize = 10_000_000;

    let [mut wp, mut wm] = pretrained(a, G);
    let [mut vp, mut vm] = [readout; 2];
    let step_size = 2e-3 / 1.0_f64.max(a).max(2.0 * beta);

    let mut output = wp * vp - wm * vm;
    let mut derivative = 0.0;
    let mut penalty = 0.0;
    for _ in 0..MAX_STEPS {
        if (beta - output).abs() < 1e-9 * beta {
            return [penalty, derivative];
        }

        let step = step_size * (beta - output);
        [wp, wm, vp, vm] = [
            wp + step * vp,
            wm - step * vm,
            vp + step * wp,
            vm - step * wm,
        ];

        let next = wp * vp - wm * vm;
        penalty += (derivative + step) * (next - output);
        derivative += 2.0 * step;
        output = next;
    }

    let message = format!("a measured penalty did not converge in {MAX_STEPS} steps");
    remark("mtl-finetuning-feature-reuse", &message);
    [penalty, derivative]
}
