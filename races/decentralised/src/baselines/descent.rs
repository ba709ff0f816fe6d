//! Projected subgradient descent in adapt-then-combine order (Chen and Sayed 2012).
//!
//! Each node takes its step before it gossips, so the answer has just been averaged. The setting
//! `rate` is the initial step size in units of R/L: the radius over the Lipschitz constant.

use std::mem::swap;

use harness_numerics::kernels::{axpy, norm};
use kit_race::{Settings, Stop};

use crate::oracle::{Facts, Oracle};

/// Takes ⌊1.5/√γ⌋ rounds of Chebyshev gossip per step. The step size decays as (1 − t/T)^1.5.
pub(super) fn chebyshev(
    oracle: &mut dyn Oracle,
    settings: &Settings<'_>,
) -> Result<Vec<f64>, Stop> {
    let rounds = (1.5 / oracle.facts().gap.sqrt()) as u64;
    let rate = settings["rate"];
    descend(oracle, rounds, |left| rate * left * left.sqrt())
}

/// Takes one gossip round per step. The step size decays as (1 − t/T)².
pub(super) fn plain(oracle: &mut dyn Oracle, settings: &Settings<'_>) -> Result<Vec<f64>, Stop> {
    let rate = settings["rate"];
    descend(oracle, 1, |left| rate * left * left)
}

/// Returns the last iterate. `step_size` receives the fraction of the steps that remains.
fn descend(
    oracle: &mut dyn Oracle,
    rounds: u64,
    step_size: impl Fn(f64) -> f64,
) -> Result<Vec<f64>, Stop> {
    let facts = oracle.facts();
    let steps = facts.budget / (1 + rounds * facts.delay);
    let mut x = vec![0.0; facts.nodes * facts.dimension];
    let mut previous = x.clone();
    let mut reply = x.clone();

    for t in 0..steps {
        let size = facts.radius / facts.lipschitz * step_size(1.0 - t as f64 / steps as f64);
        oracle.subgradients(&x, &mut reply)?;
        axpy(-size, &reply, &mut x);
        average(oracle, rounds, &mut x, &mut previous, &mut reply)?;

        for row in x.chunks_exact_mut(facts.dimension) {
            let scale = facts.radius / norm(row);
            if scale < 1.0 {
                row.iter_mut().for_each(|entry| *entry *= scale);
            }
        }
    }
    Ok(x)
}

/// Averages the rows of x by Chebyshev's semi-iterative method (Golub and Varga 1961).
///
/// One round is plain gossip with the best weight, x ← x − 2Wx/(1 + γ).
/// `previous` and `product` are buffers.
fn average(
    oracle: &mut dyn Oracle,
    rounds: u64,
    x: &mut Vec<f64>,
    previous: &mut Vec<f64>,
    product: &mut [f64],
) -> Result<(), Stop> {
    let Facts { gap, .. } = oracle.facts();
    let weight = 2.0 / (1.0 + gap);
    let contraction = (1.0 - gap) / (1.0 + gap);

    oracle.gossip(x, product)?;
    previous.copy_from_slice(x);
    axpy(-weight, product, x);

    let mut relaxation = 2.0;
    for _ in 1..rounds {
        relaxation = 1.0 / (1.0 - 0.25 * contraction * contraction * relaxation);
        oracle.gossip(x, product)?;
        for ((next, x), product) in previous.iter_mut().zip(&*x).zip(&*product) {
            *next += relaxation * (x - weight * product - *next);
        }
        swap(x, previous);
    }
    Ok(())
}
