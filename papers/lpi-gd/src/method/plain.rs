//! The pseudo-code of the paper's page as plain Rust. Numbered comments quote its lines.
//!
//! `iterates` takes the steps in the experiments `condition`, `accelerations` and `catalyst`,
//! where LPI-AGD also calls [`interpolated_gradient`]. An edit of either can change the paper's rates.
//! Those runs use optimised weights, because the last bits of [`grid_weights`] depend on the
//! processor; it draws only the page's figure of the interpolation. For many samples, use
//! [`LpiGd`](super::LpiGd).

use std::iter::repeat_with;

use faer::linalg::solvers::Solve;
use faer::{Col, Mat, RowRef};

/// Returns the nodes y of the grid with m nodes per axis, and their weights ω for the degree q.
/// Samples and nodes are rows.
///
/// The samples must lie in [0.1, 0.9]ᵈ, and m must be at least q + 2.
#[inline] // Only programs that call this function compile faer's solver.
pub fn grid_weights(samples: &Mat<f64>, m: usize, q: usize) -> (Mat<f64>, Col<f64>) {
    let n = samples.nrows() as f64;
    let h = (q + 2) as f64 / m as f64;
    let y = grid(m, samples.ncols());
    let ones = Col::<f64>::ones(y.nrows());

    // 1: ω, θ, z ← 0
    // (θ and z are in `iterates`.)
    let mut omega = Col::<f64>::zeros(y.nrows());
    // 2: for each sample x:
    for x in samples.row_iter() {
        // 3: c ← the nodes' weights in a local polynomial fit at x
        // u[y] ← (y − x)/h for each node y
        let u = (&y - &ones * x) / h;
        // K ← diag(Πⱼ max(0, 1 − u[y,j]²))
        let k = Col::from_fn(u.nrows(), |y| kernel(u.row(y))).into_diagonal();
        // V[y] ← monomials of u[y] up to total degree q
        let v = stack(&u.row_iter().map(|u| monomials(u, q)).collect::<Vec<_>>());
        // c ← first row of (VᵀKV)⁻¹VᵀK
        let vk = v.transpose() * k;
        let fit = (&vk * &v).partial_piv_lu().solve(&vk);

        // 4: ω ← ω + c/n
        omega += fit.row(0).transpose() / n;
    }
    (y, omega)
}

/// Returns the interpolated gradient `Σ ω[y]·∇f(y; z)`, where `gradient(y, z)` is ∇f(y; z).
pub fn interpolated_gradient(
    (nodes, omega): &(Mat<f64>, Col<f64>),
    gradient: impl Fn(RowRef<'_, f64>, &Col<f64>) -> Col<f64>,
    z: &Col<f64>,
) -> Col<f64> {
    let mut sum = Col::<f64>::zeros(z.nrows());
    for (y, &omega) in nodes.row_iter().zip(omega.iter()) {
        sum += omega * gradient(y, z);
    }
    sum
}

/// Yields θ after each step. [`minimise`] describes the arguments.
pub(crate) fn iterates(
    mut g: impl FnMut(&Col<f64>) -> Col<f64>,
    p: usize,
    l: f64,
    beta: f64,
) -> impl Iterator<Item = Col<f64>> {
    // 1: ω, θ, z ← 0
    let (mut theta, mut z) = (Col::<f64>::zeros(p), Col::<f64>::zeros(p));
    // 5: repeat:
    repeat_with(move || {
        // 6: θ′ ← z − (Σ ω[y]·∇f(y; z)) / L
        let next = &z - g(&z) / l;
        // 7: z ← θ′ + β·(θ′ − θ)
        z = &next + beta * (&next - &theta);
        // 8: θ ← θ′
        theta = next;
        theta.clone()
    })
}

/// Returns Nesterov's momentum β for the condition number σ.
pub(crate) fn momentum(sigma: f64) -> f64 {
    (sigma.sqrt() - 1.0) / (sigma.sqrt() + 1.0)
}

/// Descends along `g`, the [`interpolated_gradient`], for p parameters, the smoothness L and the
/// momentum β.
pub fn minimise(
    g: impl Fn(&Col<f64>) -> Col<f64>,
    p: usize,
    l: f64,
    beta: f64,
    steps: u64,
) -> Col<f64> {
    let last = iterates(g, p, l, beta).take(steps as usize).last();
    last.unwrap_or_else(|| Col::zeros(p))
}

/// Returns the mᵈ points with coordinates 1/m, 2/m, …, 1.
fn grid(m: usize, d: usize) -> Mat<f64> {
    let digit = |node: usize, axis: usize| node / m.pow((d - 1 - axis) as u32) % m;
    let coordinate = |node, axis| (digit(node, axis) + 1) as f64 / m as f64;
    Mat::from_fn(m.pow(d as u32), d, coordinate)
}

/// Returns Πⱼ max(0, 1 − uⱼ²).
fn kernel(u: RowRef<'_, f64>) -> f64 {
    u.iter().map(|u| (1.0 - u * u).max(0.0)).product()
}

/// Returns the monomials of u up to total degree q, starting with 1.
fn monomials(u: RowRef<'_, f64>, q: usize) -> Vec<f64> {
    if u.ncols() == 0 {
        return vec![1.0];
    }

    let mut all = Vec::new();
    let mut power = 1.0;
    for degree in 0..=q {
        for other in monomials(u.get(1..), q - degree) {
            all.push(power * other);
        }
        power *= u[0];
    }
    all
}

/// Returns the matrix with the given rows.
pub(crate) fn stack(rows: &[Vec<f64>]) -> Mat<f64> {
    let columns = rows.first().map_or(0, Vec::len);
    Mat::from_fn(rows.len(), columns, |i, j| rows[i][j])
}
