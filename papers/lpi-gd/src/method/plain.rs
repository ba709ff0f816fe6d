//! The pseudo-code of the paper's page as plain Rust. Numbered comments quote its lines.
//!
//! This is the reference for the optimised forms. For many samples, use [`LpiGd`](super::LpiGd).

use harness_numerics::dense::solve_square;

/// Returns each node y of the grid with m nodes per axis, and its weight ω for the degree q.
///
/// The samples must lie in [0.1, 0.9]ᵈ, and m must be at least q + 2.
pub fn weights(samples: &[Vec<f64>], m: usize, q: usize) -> Vec<(Vec<f64>, f64)> {
    let (n, d, h) = (samples.len(), samples[0].len(), (q + 2) as f64 / m as f64);
    let nodes = grid(m, d);
    // 1: ω, θ, z ← 0
    // (θ and z are in `descend`.)
    let mut omega = vec![0.0; nodes.len()];
    // 2: for each sample x:
    for x in samples {
        // 3: u[y] ← (y − x)/h for each node y
        let offset = |y: &Vec<f64>| combine(1.0 / h, y, -1.0 / h, x);
        let u: Vec<Vec<f64>> = nodes.iter().map(offset).collect();
        // 4: K ← diag(Πⱼ max(0, 1 − u[y,j]²))
        let kernel = |u: &Vec<f64>| u.iter().map(|u| (1.0 - u * u).max(0.0)).product();
        let k: Vec<f64> = u.iter().map(kernel).collect();
        // 5: V[y] ← monomials of u[y] up to total degree q
        let v: Vec<Vec<f64>> = u.iter().map(|u| monomials(u, q)).collect();
        // 6: ω ← ω + (first row of (VᵀKV)⁻¹VᵀK) / n
        let vkv = |a: usize, b: usize| v.iter().zip(&k).map(|(v, k)| v[a] * k * v[b]).sum();
        let first_row = first_row_of_inverse(v[0].len(), vkv);
        for y in 0..nodes.len() {
            omega[y] += dot(&first_row, &v[y]) * k[y] / n as f64;
        }
    }
    nodes.into_iter().zip(omega).collect()
}

/// Returns the interpolated gradient `Σ ω[y]·∇f(y; z)`, where `gradient(y, z)` is ∇f(y; z).
pub fn interpolate(
    weights: &[(Vec<f64>, f64)],
    gradient: impl Fn(&[f64], &[f64]) -> Vec<f64>,
    z: &[f64],
) -> Vec<f64> {
    let mut sum = vec![0.0; z.len()];
    for (y, omega) in weights {
        sum = combine(1.0, &sum, *omega, &gradient(y, z));
    }
    sum
}

/// Descends along `g`, the [interpolated](interpolate) gradient, for p parameters, the smoothness L
/// and the momentum β.
pub fn descend(
    g: impl Fn(&[f64]) -> Vec<f64>,
    p: usize,
    l: f64,
    beta: f64,
    steps: u64,
) -> Vec<f64> {
    // 1: ω, θ, z ← 0
    let (mut theta, mut z) = (vec![0.0; p], vec![0.0; p]);
    // 7: repeat:
    for _ in 0..steps {
        // 8: θ′ ← z − (Σ ω[y]·∇f(y; z)) / L
        let next = combine(1.0, &z, -1.0 / l, &g(&z));
        // 9: z ← θ′ + β·(θ′ − θ)
        z = combine(1.0 + beta, &next, -beta, &theta);
        // 10: θ ← θ′
        theta = next;
    }
    theta
}

/// Returns the mᵈ points with coordinates 1/m, 2/m, …, 1.
fn grid(m: usize, d: usize) -> Vec<Vec<f64>> {
    let extend = |y: Vec<f64>| (1..=m).map(move |i| [&y[..], &[i as f64 / m as f64]].concat());
    (0..d).fold(vec![Vec::new()], |nodes, _| {
        nodes.into_iter().flat_map(extend).collect()
    })
}

/// Returns the monomials of u up to total degree q, starting with 1.
fn monomials(u: &[f64], q: usize) -> Vec<f64> {
    let Some((first, rest)) = u.split_first() else {
        return vec![1.0];
    };
    let (mut all, mut power) = (Vec::new(), 1.0);
    for degree in 0..=q {
        for other in monomials(rest, q - degree) {
            all.push(power * other);
        }
        power *= first;
    }
    all
}

/// Returns the first row of the inverse of a symmetric matrix.
fn first_row_of_inverse(size: usize, entry: impl Fn(usize, usize) -> f64) -> Vec<f64> {
    let entries = (0..size * size).map(|index| entry(index / size, index % size));
    let mut row = vec![0.0; size];
    row[0] = 1.0;
    solve_square(&mut entries.collect::<Vec<_>>(), &mut row);
    row
}

/// Returns a·x + b·y.
pub(super) fn combine(a: f64, x: &[f64], b: f64, y: &[f64]) -> Vec<f64> {
    x.iter().zip(y).map(|(x, y)| a * x + b * y).collect()
}

pub(super) fn dot(x: &[f64], y: &[f64]) -> f64 {
    x.iter().zip(y).map(|(x, y)| x * y).sum()
}
