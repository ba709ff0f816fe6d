//! Calls the plain forms without the experiments' adapter.

use faer::Mat;
use mspd::method::conference::{self, Parameters};
use mspd::method::decay::iterates;
use mspd::method::plain::Schedule;
use mspd::method::{column_subgradients, gossip_matrix};
use mspd::problems::LocalFunctions;

use crate::method::path;

/// Returns X in row-major order after each round on a path, with the printed step size for R = 1.
pub(super) fn rounds_on_path(f: &impl LocalFunctions, outer: u64, inner: u64) -> Vec<Vec<f64>> {
    let (n, d) = (f.nodes(), f.dimension());
    let graph = path(n);
    let laplacian = |i: usize, j: usize| match i.abs_diff(j) {
        0 => f64::from(i > 0) + f64::from(i + 1 < n),
        1 => -1.0,
        _ => 0.0,
    };
    let w = Mat::from_fn(n, n, |i, j| laplacian(i, j) / graph.largest);

    let flatten = |x: &Mat<f64>| -> Vec<f64> { (0..n * d).map(|k| x[(k / d, k % d)]).collect() };
    let g = |x: &Mat<f64>| {
        let mut rows = vec![vec![0.0; d]; n];
        for (node, point) in flatten(x).chunks(d).enumerate() {
            f.subgradient(node, point, &mut rows[node]);
        }
        Mat::from_fn(n, d, |i, j| rows[i][j])
    };

    let eta = 1.0 / f.local_lipschitz() * graph.gap.sqrt();
    let rounds = iterates(&w, g, d, 1.0, Schedule { eta, outer, inner }, 0.0);
    rounds.iter().map(flatten).collect()
}

/// Returns the conference version's iterates on a path for the error ε, with one row per node.
pub(super) fn conference_on_path(f: &impl LocalFunctions, epsilon: f64) -> Vec<Vec<f64>> {
    let graph = path(f.nodes());
    let parameters = Parameters::new(f.nodes(), 1.0, f.local_lipschitz(), graph.gap, epsilon);
    let p = conference::accelerated_gossip(&gossip_matrix(&graph), graph.gap, parameters.rounds);
    let g = |theta: &Mat<f64>| column_subgradients(f, theta);
    conference::iterates(&p, g, f.dimension(), 1.0, parameters)
        .map(|theta| {
            theta
                .col_iter()
                .flat_map(faer::ColRef::iter)
                .copied()
                .collect()
        })
        .collect()
}
