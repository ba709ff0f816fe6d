//! The initialisation and activation of the layers.

use harness_numerics::random::standard_normal;
use harness_testkit::near;
use libm::{pow, sqrt, tanh, tgamma};
use time_variable_dnn::network::{Kind, Layers, Network, Passes};

use crate::{factors, seeded_rng};

#[test]
fn weights_have_variance_one_over_fan_in_unless_a_hidden_layer_contracts() {
    for (kind, layers, fan_ins) in [
        (Kind::Resnet, Layers::Plain, [5, 3, 3, 3]),
        (Kind::Resnet, Layers::Expanding, [5, 3, 3, 3]),
        (Kind::Resnet, Layers::Contracting, [5, 3, 3, 3]),
        (Kind::Fractional, Layers::Plain, [5, 3, 3, 3]),
        (Kind::Densenet, Layers::Plain, [5, 3, 6, 9]),
    ] {
        let rng = &mut seeded_rng(7);
        let mut expected = Vec::new();
        for (map, (rows, columns)) in fan_ins.into_iter().zip([3, 3, 3, 4]).enumerate() {
            let contracts = layers == Layers::Contracting && matches!(map, 1 | 2);
            for row in 0..rows {
                for column in 0..columns {
                    let weight = standard_normal(rng) / sqrt(rows as f64);
                    let identity = f64::from(row == column);
                    expected.push(if contracts {
                        0.3 * weight - identity / 2.0
                    } else {
                        weight
                    });
                }
            }
            expected.extend(vec![0.0; columns]);
        }

        let mut network = Network::new((kind, 0.7), layers, [5, 3, 4], vec![0.2, 0.6]);
        network.draw(layers, &mut seeded_rng(7));
        near(&network.parameters, &expected, 1e-14);
    }
}

#[test]
fn only_exploding_networks_use_relu() {
    let relu: fn(f64) -> f64 = |z| z.max(0.0);
    for (layers, sigma) in [
        (Layers::Expanding, relu),
        (Layers::Contracting, tanh),
        (Layers::Plain, tanh),
    ] {
        let output = |x: f64| {
            let u = sigma(0.7 * x + 0.1);
            1.5 * (u + 0.4 * sigma(0.9 - 1.2 * u)) + 0.3
        };
        let inputs = [-1.0, 0.5, 2.0];

        let mut network = Network::new((Kind::Resnet, 0.7), layers, [1; 3], vec![0.4]);
        network.parameters = vec![0.7, 0.1, -1.2, 0.9, 1.5, 0.3];
        let mut passes = Passes::default();
        network.forward(&inputs, &mut passes);
        near(&passes.outputs, &inputs.map(output), 1e-12);

        // Changing the first bias by 0.7·h is the same as changing the input by h.
        network.backward(&[1.0; 3], &mut passes);
        let differences = inputs.map(|x| (output(x + 1e-6) - output(x - 1e-6)) / 1.4e-6);
        near(&[passes.gradient[1]], &[differences.iter().sum()], 1e-8);
    }
}

/// The L1 rule is exact for u(t) = t, whose Caputo derivative is t^(1−γ)/Γ(2 − γ).
#[test]
fn a_fractional_step_follows_a_straight_line_at_any_order() {
    for order in [0.3, 0.8] {
        let step = factors(&[0.2, 0.7, 0.4], order);
        let derivative = pow(1.3, 1.0 - order) / tgamma(2.0 - order);
        near(
            &[step.layer * derivative - 0.2 * step.past[0] - 0.7 * step.past[1]],
            &[0.4],
            1e-12,
        );
    }
}
