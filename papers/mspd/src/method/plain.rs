//! The pseudo-code of the paper's page (the journal's Algorithm 3) as plain Rust. Numbered comments
//! quote its lines.
//!
//! This is the reference for the optimised forms. For large problems, use [`Mspd`](super::Mspd).

/// The step size and the iteration counts.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Schedule {
    /// The step size η.
    pub eta: f64,
    /// The number of communication rounds T.
    pub outer: u64,
    /// The number of local steps M after each round.
    pub inner: u64,
}

impl Schedule {
    /// Returns the schedule that reaches the error ε, for the radius R, the Lipschitz constant L and
    /// the eigengap γ.
    pub fn new(radius: f64, lipschitz: f64, gamma: f64, epsilon: f64) -> Self {
        let count = 2.0 * radius * lipschitz / epsilon;
        Self {
            eta: radius / lipschitz * gamma.sqrt(),
            outer: (count / gamma.sqrt()).ceil() as u64,
            inner: (count * gamma.sqrt()).ceil() as u64,
        }
    }
}

/// Minimises the mean of the nodes' functions over the ball of the given radius in d dimensions.
///
/// `w` holds the rows of the gossip matrix W, whose largest eigenvalue is 1. `subgradient(i, x)`
/// returns a subgradient of node i's function at x.
pub fn mspd(
    w: &[Vec<f64>],
    subgradient: impl Fn(usize, &[f64]) -> Vec<f64>,
    d: usize,
    radius: f64,
    Schedule { eta, outer, inner }: Schedule,
) -> Vec<f64> {
    let n = w.len();
    // 1: X, P, Y ← 0
    let zero = vec![vec![0.0; d]; n];
    let (mut x, mut p, mut y) = (zero.clone(), zero.clone(), zero);
    let mut recorded = Vec::new();
    // 2: repeat T times:
    for _ in 0..outer {
        // 3: Y ← Y − W·(2X − P)
        for i in 0..n {
            for j in 0..d {
                y[i][j] -= (0..n)
                    .map(|k| w[i][k] * (2.0 * x[k][j] - p[k][j]))
                    .sum::<f64>();
            }
        }
        // 4: P ← X
        p.clone_from(&x);
        // 5: for m = 0, …, M−1:
        for m in (0..inner).map(|m| m as f64) {
            for i in 0..n {
                // 6: X ← (m·X + 2·(P + Y − η·G(X))) / (m + 2)
                let g = subgradient(i, &x[i]);
                for j in 0..d {
                    x[i][j] = (m * x[i][j] + 2.0 * (p[i][j] + y[i][j] - eta * g[j])) / (m + 2.0);
                }
                // 7: shrink each row of X to norm at most R
                project(&mut x[i], radius);
            }
        }
        // 8: record X
        recorded.extend(x.clone());
    }
    // 9: return the mean over all records and rows
    mean(&recorded, d)
}

/// Projects x onto the ball of the given radius around 0.
pub(super) fn project(x: &mut [f64], radius: f64) {
    let norm = x.iter().map(|x| x * x).sum::<f64>().sqrt();
    x.iter_mut().for_each(|x| *x *= radius / norm.max(radius));
}

/// Returns the mean of rows of length d.
pub(super) fn mean(rows: &[Vec<f64>], d: usize) -> Vec<f64> {
    let column_mean = |j: usize| rows.iter().map(|row| row[j] / rows.len() as f64).sum();
    (0..d).map(column_mean).collect()
}
