//! AdamW (Loshchilov and Hutter 2019), and cheap changes to it.

use kit_race::{Settings, Stop};
use optimisers::{LayerKind, Oracle};

use super::{BETA_2, Schedule, WARM_UP, iterate, momentum, new_adam};

/// One departure from the baseline.
#[derive(Clone, Copy)]
pub(super) enum Change {
    None,
    /// Multiplies the learning rate of one kind of layer.
    Rate(LayerKind, f64),
    Beta2(f64),
    WarmUp(f64),
    /// Decays the weight matrices.
    WeightDecay(f64),
}

/// AdamW with β₁ = `momentum` and β₂ = 0.99.
pub fn adamw(oracle: &mut dyn Oracle, settings: &Settings<'_>) -> Result<Vec<f64>, Stop> {
    changed_adamw(oracle, settings, Change::None)
}

pub(super) fn changed_adamw(
    oracle: &mut dyn Oracle,
    settings: &Settings<'_>,
    change: Change,
) -> Result<Vec<f64>, Stop> {
    let beta_2 = match change {
        Change::Beta2(beta) => beta,
        _ => BETA_2,
    };
    let warm_up = match change {
        Change::WarmUp(fraction) => fraction,
        _ => WARM_UP,
    };
    let schedule = Schedule::new(oracle, settings, warm_up);
    let mut adam = new_adam(oracle, [momentum(settings), beta_2]);
    let layers = oracle.layers();

    iterate(
        oracle,
        #[inline(always)]
        |t, x, gradient| {
            adam.begin();
            for layer in &layers {
                let x = &mut x[layer.range.clone()];
                let mut rate = schedule.at(t);
                match change {
                    Change::Rate(kind, factor) if kind == layer.kind => rate *= factor,
                    Change::WeightDecay(decay) if layer.shape.len() > 1 => {
                        x.iter_mut().for_each(|x| *x *= 1.0 - rate * decay);
                    }
                    _ => {}
                }

                adam.set_step_size(rate);
                adam.update(layer.range.start, x, &gradient[layer.range.clone()]);
            }
        },
    )
}
