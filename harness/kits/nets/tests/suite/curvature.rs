use kit_nets::{Activation, Network, Tangents, Targets, Workspace};

use super::{ROWS, assert_close, networks, normals, parameters, targets};

/// Builds the row-major Hessian from its products with all unit vectors.
pub(super) fn hessian(
    network: &Network<f64>,
    at: &[f64],
    inputs: &[f64],
    targets: Targets<'_, f64>,
    factor: f64,
    workspace: &mut Workspace<f64>,
) -> Vec<f64> {
    let mut tangents = Tangents::default();
    let mut out = vec![0.0; at.len() * at.len()];
    for (index, row) in out.chunks_exact_mut(at.len()).enumerate() {
        let mut unit = vec![0.0; at.len()];
        unit[index] = 1.0;
        network.hessian_product(
            at,
            &unit,
            inputs,
            targets,
            factor,
            workspace,
            &mut tangents,
            row,
        );
    }
    out
}

#[test]
fn products_are_the_derivatives_of_gradients() {
    let (inputs, values) = (normals(ROWS * 4, 1), normals(ROWS * 3, 2));
    for network in networks() {
        let at = parameters(&network, 3);
        let direction: Vec<f64> = normals(at.len(), 4);
        for targets in targets(&values) {
            for held in [false, true] {
                let mut workspace = Workspace::default();
                network.forward(&at, &inputs, &mut workspace);
                workspace.hold_statistics(held);
                let mut gradient = |sign: f64| {
                    let moved = at.iter().zip(&direction).map(|(x, d)| x + sign * 1e-6 * d);
                    let moved: Vec<f64> = moved.collect();
                    let mut gradient = vec![0.0; at.len()];
                    let workspace = &mut workspace;
                    network.add_gradient(&moved, &inputs, targets, 2.0, workspace, &mut gradient);
                    gradient
                };
                let (above, below) = (gradient(1.0), gradient(-1.0));
                let expected: Vec<f64> = above
                    .iter()
                    .zip(&below)
                    .map(|(a, b)| (a - b) / 2e-6)
                    .collect();
                let mut product = vec![1.0; at.len()];
                network.hessian_product(
                    &at,
                    &direction,
                    &inputs,
                    targets,
                    2.0,
                    &mut workspace,
                    &mut Tangents::default(),
                    &mut product,
                );
                let found: Vec<f64> = product.iter().map(|p| p - 1.0).collect();
                assert_close(&found, &expected, 1e-7);
            }
        }
    }
}

#[test]
fn hessians_are_symmetric() {
    let (inputs, values) = (normals(ROWS * 4, 1), normals(ROWS * 3, 2));
    for network in networks() {
        let at = parameters(&network, 3);
        for targets in targets(&values) {
            let mut workspace = Workspace::default();
            let found = hessian(&network, &at, &inputs, targets, 1.0, &mut workspace);
            let n = at.len();
            let flipped: Vec<f64> = (0..n * n).map(|k| found[k % n * n + k / n]).collect();
            assert_close(&found, &flipped, 1e-12);
        }
    }
}

#[test]
fn the_hessian_of_least_squares_is_the_gram_matrix() {
    let network = Network::dense(&[2, 1], Activation::Identity);
    let inputs = [1.0, 2.0, 3.0, -1.0];
    let (mut workspace, values) = (Workspace::default(), [0.3, 0.4]);
    let targets = Targets::Values(&values);
    let found = hessian(
        &network,
        &[0.1, 0.2, 0.3],
        &inputs,
        targets,
        1.0,
        &mut workspace,
    );
    assert_close(
        &found,
        &[10.0, -1.0, 4.0, -1.0, 5.0, 1.0, 4.0, 1.0, 2.0],
        0.0,
    );
}

#[test]
fn one_preparation_serves_all_directions() {
    let (inputs, values) = (normals(ROWS * 4, 1), normals(ROWS * 3, 2));
    for network in networks() {
        let at = parameters(&network, 3);
        for targets in targets(&values) {
            let mut workspace = Workspace::default();
            let expected = hessian(&network, &at, &inputs, targets, 2.0, &mut workspace);
            let (mut workspace, mut tangents) = Default::default();
            network.prepare_hessian(&at, &inputs, targets, 2.0, &mut workspace, &mut tangents);
            for (index, expected) in expected.chunks_exact(at.len()).enumerate() {
                let (mut unit, mut row) = (vec![0.0; at.len()], vec![0.0; at.len()]);
                unit[index] = 1.0;
                network.prepared_hessian_product(
                    &at,
                    &unit,
                    &inputs,
                    targets,
                    2.0,
                    &workspace,
                    &mut tangents,
                    &mut row,
                );
                assert_eq!(row, expected);
            }
        }
    }
}
