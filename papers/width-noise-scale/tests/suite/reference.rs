//! Numbers computed by `torch.optim.SGD` (`PyTorch` 2.13, double precision) with the mean
//! cross-entropy. We found no code by the authors.

use harness_testkit::near;
use libm::{cos, sin};
use width_noise_scale::network::{Network, Parameterisation};
use width_noise_scale::tasks::Examples;

use crate::wide;

/// Ten steps with batch size 2 on a 3-5-2 network. The reference implements the NTK parameterisation
/// by its definition: the forward pass divides by √fan-in, and all weights share one learning rate.
#[test]
fn both_parameterisations_match_pytorch() {
    let values = |count: i32, entry: fn(f64) -> f64| -> Vec<f32> {
        (0..count).map(|n| entry(f64::from(n * n)) as f32).collect()
    };
    let examples = Examples {
        dimension: 3,
        inputs: values(12, |square| sin(1.0 + square)),
        classes: vec![0, 1, 1, 0],
    };
    let w = values(15, |square| 0.6 * cos(square));
    let v = values(10, |square| 0.6 * sin(2.0 + square));
    let order: Vec<usize> = (0..4).cycle().take(20).collect();
    let ntk = [0.488_151_98, -0.315_744_64, -0.375_541_94, 0.930_787_97];
    let standard = [0.432_774_44, -0.261_296_41, -0.299_336_27, 0.769_180_28];
    for (parameterisation, rate, expected) in [
        (Parameterisation::Ntk, 0.5, ntk),
        (Parameterisation::Standard, 0.1, standard),
    ] {
        let mut network = Network::<2>::new(3, [&w, &v]);
        assert!(network.learn(&examples, &order, 2, parameterisation.rates(rate, 3, 5)));
        let outputs = [0, 1].map(|example| network.outputs(examples.input(example)));
        near(&wide(outputs.as_flattened()), &expected, 5e-6);
    }
}
