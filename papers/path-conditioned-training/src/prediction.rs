//! Predictions of the rescaling from the widths and the initialisation alone. Each has one z per
//! layer, with 0 for the inputs and outputs.

use harness_numerics::elementary::ln;

use crate::criterion::Criterion;
use crate::network::Initial as Initialisation;

/// Minimises the criterion with the squared weights and biases replaced by their expectations. All
/// neurons in a layer are then identical and are treated as one.
pub fn from_expected_energies(widths: &[usize], initial: Initialisation, scale: f64) -> Vec<f64> {
    let last = widths.len() - 1;
    let width = |layer: usize| widths[layer] as f64;
    let squares = |layer: usize| {
        initial
            .squares(widths[layer - 1])
            .map(|square| scale * scale * square)
    };

    // The energies are summed over each layer's neurons.
    let mut into = vec![width(0)];
    for layer in 1..=last {
        let [weight, bias] = squares(layer);
        into.push(width(layer) * (weight * into[layer - 1] + bias));
    }

    let mut from = vec![width(last)];
    for layer in (1..=last).rev() {
        let energy = from[last - layer] * squares(layer)[0];
        from.push(width(layer - 1) * energy);
    }
    from.reverse();

    let mut parameters = width(last - 1) * width(last);
    let mut surplus = vec![0.0];
    for layer in 1..last {
        let fan_in = width(layer - 1) + 1.0;
        parameters += width(layer) * fan_in;
        surplus.push(width(layer) * (fan_in - width(layer + 1)));
    }
    surplus.push(0.0);

    let one_per_layer = |sums: Vec<f64>| sums.into_iter().map(|sum| vec![sum]).collect();
    let chain = Criterion {
        parameters,
        into: one_per_layer(into),
        from: one_per_layer(from),
        surplus,
    };
    chain.minimise(100_000, 1e-10).concat()
}

/// Returns the rescaling that would equalise the Frobenius norms of all weight matrices, ignoring
/// biases.
pub fn from_equal_norms(widths: &[usize], initial: Initialisation) -> Vec<f64> {
    let logarithms: Vec<f64> = widths
        .windows(2)
        .map(|pair| ln(initial.squares(pair[0])[0] * (pair[0] * pair[1]) as f64))
        .collect();
    let mean = logarithms.iter().sum::<f64>() / logarithms.len() as f64;

    let mut z = vec![0.0];
    for (layer, logarithm) in logarithms.iter().enumerate() {
        z.push(z[layer] + mean - logarithm);
    }
    z
}
