//! Residuals computed by PyTorch 2.13 in double precision, with autograd and `torch.optim.SGD`.

use libm::sin;
use nag_deep_linear::descent::{MomentumKind, Training};
use nag_deep_linear::network::Network;

use crate::{method, same};

const WIDTHS: [usize; 4] = [2, 4, 3, 1];

/// Returns ½W₂W₁W₀X with X = diag(1, ½), Y = (0.6, −0.4) and `W_l[i, j]` = sin(1 + l + 2i + 0.7j + 1.3ij).
fn network() -> Network {
    let weights = |layer: usize| {
        let rows = WIDTHS[layer + 1];
        let entry = |index: usize| {
            let (i, j) = ((index % rows) as f64, (index / rows) as f64);
            sin(1.0 + layer as f64 + 2.0 * i + 0.7 * j + 1.3 * i * j)
        };
        (0..rows * WIDTHS[layer]).map(entry).collect()
    };
    Network {
        widths: WIDTHS.to_vec(),
        inputs: vec![1.0, 0.0, 0.0, 0.5],
        weights: (0..3).map(weights).collect(),
        readout: vec![0.5],
        target: vec![0.6, -0.4],
    }
}

/// Ten steps of `SGD(lr=0.2)` with `momentum=0.6, nesterov=True`, with `momentum=0.6`, and with neither.
#[test]
fn all_three_methods_match_pytorch() {
    for (memory, theirs) in [
        (
            MomentumKind::Nesterov,
            [0.016_059_133_552_507, 0.042_847_961_329_49],
        ),
        (
            MomentumKind::HeavyBall,
            [0.020_560_976_050_923, 0.035_767_070_600_193],
        ),
        (
            MomentumKind::None,
            [0.044_294_616_309_517, 0.179_929_795_519_9],
        ),
    ] {
        let mut training = Training::new(&network(), method(memory, 0.2, 0.6));
        for _ in 0..10 {
            training.step();
        }
        same(&training.residual, &theirs, 1e-14);
    }
}
