//! Top-k SGD with error feedback, as on the paper's page. Numbered comments quote its pseudo-code.
//!
//! It produces our versions of the paper's Figures 1 to 3, and takes top-k's steps in several other
//! experiments, so an edit here can change the paper's answer. It uses only faer's elementwise
//! operations, which give the same bits on every processor.

use faer::Col;

/// Yields the parameters and the nodes' messages after each step. [`train_with`] describes the
/// arguments.
pub(crate) fn iterates(
    mut v: Col<f64>,
    nodes: usize,
    top_k: impl Fn(&Col<f64>) -> Col<f64>,
    alpha: impl Fn(usize) -> f64,
    mut g: impl FnMut(usize, &Col<f64>) -> Col<f64>,
) -> impl Iterator<Item = (Col<f64>, Vec<Col<f64>>)> {
    // 1: e[p] ← 0 for each node p
    let mut e = vec![Col::zeros(v.nrows()); nodes];
    // 2: for t = 0, 1, …:
    (0..).map(move |t| {
        let s = step(&mut v, &mut e, &top_k, alpha(t), &mut g);
        (v.clone(), s)
    })
}

/// Updates the parameters `v` and the nodes' residuals `e` once, and returns the nodes' messages.
pub(crate) fn step(
    v: &mut Col<f64>,
    e: &mut [Col<f64>],
    mut top_k: impl FnMut(&Col<f64>) -> Col<f64>,
    alpha: f64,
    mut g: impl FnMut(usize, &Col<f64>) -> Col<f64>,
) -> Vec<Col<f64>> {
    let nodes = e.len();
    let zero = Col::<f64>::zeros(v.nrows());
    let mut s = vec![zero.clone(); nodes];
    // 3: for each node p:
    for p in 0..nodes {
        // 4: a ← e[p] + α·g[p](v)
        let a = &e[p] + alpha * g(p, v);
        // 5: s[p] ← top_k(a)
        s[p] = top_k(&a);
        // 6: e[p] ← a − s[p]
        e[p] = a - &s[p];
    }
    // 7: v ← v − mean of s[p] over the nodes
    *v -= s.iter().fold(zero, |sum, s| sum + s) / nodes as f64;
    s
}

/// Keeps the `k` entries of largest absolute value and zeroes the others. Ties go to the lowest
/// index.
pub fn keep_top_k(a: &Col<f64>, k: usize) -> Col<f64> {
    let mut indices: Vec<usize> = (0..a.nrows()).collect();
    if k < indices.len() {
        let size = |i: usize| a[i].abs();
        indices.select_nth_unstable_by(k, |&i, &j| size(j).total_cmp(&size(i)).then(i.cmp(&j)));
    }

    let mut kept = Col::<f64>::zeros(a.nrows());
    for i in indices.into_iter().take(k) {
        kept[i] = a[i];
    }
    kept
}

/// Takes `steps` steps from the parameters `v` on `nodes` nodes, and returns the final parameters.
///
/// `top_k` is the compressor, such as [`keep_top_k`] or [`top_k_signs`]. `alpha(t)` is the step size
/// of step t, and `g(p, v)` is a mini-batch gradient of node p.
pub fn train_with(
    v: Col<f64>,
    nodes: usize,
    top_k: impl Fn(&Col<f64>) -> Col<f64>,
    steps: usize,
    alpha: impl Fn(usize) -> f64,
    g: impl FnMut(usize, &Col<f64>) -> Col<f64>,
) -> Col<f64> {
    let iterates = iterates(v.clone(), nodes, top_k, alpha, g);
    iterates.take(steps).last().map_or(v, |(v, _)| v)
}

/// Runs [`train_with`] with [`keep_top_k`], so that each node sends `k` entries per step.
pub fn train(
    v: Col<f64>,
    nodes: usize,
    k: usize,
    steps: usize,
    alpha: impl Fn(usize) -> f64,
    g: impl FnMut(usize, &Col<f64>) -> Col<f64>,
) -> Col<f64> {
    train_with(v, nodes, |a| keep_top_k(a, k), steps, alpha, g)
}

/// Like [`keep_top_k`], but gives all kept entries their mean magnitude, so that each costs one bit
/// instead of 32. This variant is not the paper's.
pub fn top_k_signs(a: &Col<f64>, k: usize) -> Col<f64> {
    let kept = keep_top_k(a, k);
    let mean = kept.iter().map(|x| x.abs()).sum::<f64>() / k.min(a.nrows()) as f64;
    kept.map(|&x| if x.abs() > 0.0 { mean.copysign(x) } else { 0.0 })
}
