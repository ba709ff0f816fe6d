//! Top-k SGD with error feedback, as on the paper's page. Numbered comments quote its pseudo-code.
//!
//! This form is for reading, and the optimised forms are tested against it.

/// Takes `steps` steps from the parameters `v` on `nodes` nodes, each of which sends `k` entries per
/// step. Returns the final parameters.
///
/// `alpha(t)` is the step size of step t, and `gradient(p, v)` is a mini-batch gradient of node p.
pub fn top_k_sgd(
    mut v: Vec<f64>,
    nodes: usize,
    k: usize,
    steps: usize,
    alpha: impl Fn(usize) -> f64,
    mut gradient: impl FnMut(usize, &[f64]) -> Vec<f64>,
) -> Vec<f64> {
    let n = v.len();
    // 1: e[p] ← 0 for each node p
    let mut e = vec![vec![0.0; n]; nodes];
    // 2: for t = 0, 1, …:
    for t in 0..steps {
        let mut s = vec![Vec::new(); nodes];
        // 3: for each node p:
        for p in 0..nodes {
            // 4: a ← e[p] + α·g[p](v)
            let g = gradient(p, &v);
            let a: Vec<f64> = (0..n).map(|i| e[p][i] + alpha(t) * g[i]).collect();
            // 5: s[p] ← top_k(a)
            s[p] = top_k(&a, k);
            // 6: e[p] ← a − s[p]
            e[p] = (0..n).map(|i| a[i] - s[p][i]).collect();
        }
        // 7: v ← v − mean of s[p] over the nodes
        let mean = |i: usize| (0..nodes).map(|p| s[p][i]).sum::<f64>() / nodes as f64;
        v = (0..n).map(|i| v[i] - mean(i)).collect();
    }
    v
}

/// Keeps the `k` entries of largest absolute value and zeroes the others. Ties go to the lowest
/// index.
pub fn top_k(a: &[f64], k: usize) -> Vec<f64> {
    let mut indices: Vec<usize> = (0..a.len()).collect();
    indices.sort_by(|&i, &j| a[j].abs().total_cmp(&a[i].abs()));
    let mut kept = vec![0.0; a.len()];
    for i in indices.into_iter().take(k) {
        kept[i] = a[i];
    }
    kept
}
