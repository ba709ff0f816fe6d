//! An independent scalar implementation that shares no code with the crate.

use harness_numerics::real::Real;
use kit_nets::{Activation, Network, Targets, Workspace};

use super::{RELU, assert_close, normals};

/// Outputs, loss and gradient of a dense tanh or relu network on one example.
fn plain(
    widths: &[usize],
    relu: bool,
    at: &[f64],
    input: &[f64],
    class: usize,
) -> (Vec<f64>, f64, Vec<f64>) {
    let mut values = vec![input.to_vec()];
    let mut starts = Vec::new();
    let mut start = 0;
    for (layer, pair) in widths.windows(2).enumerate() {
        starts.push(start);
        let bias = start + pair[0] * pair[1];
        let next = (0..pair[1]).map(|j| {
            let mut z = at[bias + j];
            for i in 0..pair[0] {
                z += values[layer][i] * at[start + i * pair[1] + j];
            }
            match (layer + 2 == widths.len(), relu) {
                (true, _) => z,
                (false, true) => z.max(0.0),
                (false, false) => Real::tanh(z),
            }
        });
        values.push(next.collect());
        start = bias + pair[1];
    }
    let outputs = values[widths.len() - 1].clone();
    let sum: f64 = outputs.iter().map(|o| libm_exp(*o)).sum();
    let loss = Real::ln(sum) - outputs[class];
    let mut upstream: Vec<f64> = outputs.iter().map(|o| libm_exp(*o) / sum).collect();
    upstream[class] -= 1.0;
    let mut gradient = vec![0.0; at.len()];
    for layer in (0..widths.len() - 1).rev() {
        let (rows, columns) = (widths[layer], widths[layer + 1]);
        let start = starts[layer];
        let mut before = vec![0.0; rows];
        for i in 0..rows {
            for j in 0..columns {
                gradient[start + i * columns + j] = values[layer][i] * upstream[j];
                before[i] += at[start + i * columns + j] * upstream[j];
            }
            before[i] *= match relu {
                true if values[layer][i] > 0.0 => 1.0,
                true => 0.0,
                false => 1.0 - values[layer][i] * values[layer][i],
            };
        }
        gradient[start + rows * columns..][..columns].copy_from_slice(&upstream);
        upstream = before;
    }
    (outputs, loss, gradient)
}

fn libm_exp(x: f64) -> f64 {
    Real::exp(x)
}

#[test]
fn a_plain_second_implementation_agrees() {
    let widths = [5, 19, 8, 4];
    for relu in [false, true] {
        let hidden = if relu { RELU } else { Activation::Tanh };
        let network = Network::dense(&widths, hidden);
        let at: Vec<f64> = normals(network.parameters(), 1);
        let (inputs, classes) = (normals::<f64>(9 * 5, 2), [0, 3, 2, 1, 1, 0, 2, 3, 3]);
        let mut workspace = Workspace::default();
        let mut gradient = vec![0.0; at.len()];
        let targets = Targets::Classes(&classes);
        network.add_gradient(&at, &inputs, targets, 1.0, &mut workspace, &mut gradient);
        let loss = workspace.total_loss(targets, 4);
        let outputs = workspace.outputs();
        let (mut sum, mut expected) = (0.0, vec![0.0; at.len()]);
        for (row, class) in classes.iter().enumerate() {
            let input = &inputs[row * 5..][..5];
            let found = plain(&widths, relu, &at, input, *class as usize);
            // Every output is a sum in a fixed order.
            let bits = |x: &[f64]| x.iter().map(|x| x.to_bits()).collect::<Vec<_>>();
            assert_eq!(bits(&outputs[row * 4..][..4]), bits(&found.0));
            sum += found.1;
            for (expected, entry) in expected.iter_mut().zip(&found.2) {
                *expected += entry;
            }
        }
        assert_close(&[loss], &[sum], 1e-14);
        assert_close(&gradient, &expected, 1e-13);
    }
}

#[test]
fn single_precision_follows_double_precision() {
    let double = Network::<f64>::dense(&[6, 12, 5, 3], Activation::Tanh);
    let single = Network::<f32>::dense(&[6, 12, 5, 3], Activation::Tanh);
    let (at, inputs) = (
        normals::<f64>(double.parameters(), 1),
        normals::<f64>(8 * 6, 2),
    );
    let classes = [0, 1, 2, 0, 1, 2, 0, 1];
    let mut exact = vec![0.0; at.len()];
    let targets = Targets::Classes(&classes);
    double.add_gradient(
        &at,
        &inputs,
        targets,
        1.0,
        &mut Workspace::default(),
        &mut exact,
    );
    let round = |x: &[f64]| x.iter().map(|x| *x as f32).collect::<Vec<f32>>();
    let mut rounded = vec![0.0_f32; at.len()];
    let targets = Targets::Classes(&classes);
    let (at, inputs) = (round(&at), round(&inputs));
    single.add_gradient(
        &at,
        &inputs,
        targets,
        1.0,
        &mut Workspace::default(),
        &mut rounded,
    );
    let found: Vec<f64> = rounded.iter().map(|x| f64::from(*x)).collect();
    assert_close(&found, &exact, 2e-6);
    let gap = found
        .iter()
        .zip(&exact)
        .map(|(a, b)| (a - b).abs())
        .fold(0.0, f64::max);
    assert!(gap > 0.0, "single precision rounds");
}
