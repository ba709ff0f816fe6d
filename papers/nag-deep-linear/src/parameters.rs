//! Constant step sizes and momenta: from the data and the shape of the network, or tuned to the first
//! Gram matrix.

use harness_cell::AxisError;
use serde::Deserialize;

use crate::descent::{Memory, Method};

/// What a step size may be chosen by.
#[derive(Clone, Copy, Debug)]
pub struct Known {
    /// κ = `σ₁²/σ_r²` of the data.
    pub condition: f64,
    /// λ̄, about the largest eigenvalue of the first Gram matrix H.
    pub nominal: f64,
    /// The smallest and the largest eigenvalue of H.
    pub ends: [f64; 2],
}

/// A method with a rule for its parameters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Choice {
    /// η = 1/(2λ̄) and the momentum for a condition number of 5κ. H has its spectrum within
    /// [0.8⁴, 1.2⁴]λ̄σ² (Du & Hu 2019, recalled), hence the 5.
    Nesterov,
    /// The same with β = (3√κ − 2)/(3√κ + 2) (recalled).
    RecalledMomentum,
    /// The same with the momentum for κ = 10, whatever κ is.
    FixedMomentum,
    /// The heavy ball with the parameters of `Nesterov`.
    HeavyBall,
    /// Gradient descent with η = 1.8/`λ_max`.
    Descent,
    /// The same, or η = 2/(`λ_min` + `λ_max`), the best on a quadratic.
    TunedDescent,
    /// The best parameters on a quadratic whose condition number is that of H, or 1.5 or 2.5 times
    /// that.
    TunedNesterov,
    /// The same for the heavy ball.
    TunedHeavyBall,
}

impl Choice {
    /// Refuses tuned methods, for experiments that follow a single run.
    pub(crate) fn check_untuned(self) -> Result<(), AxisError> {
        if matches!(
            self,
            Self::TunedDescent | Self::TunedNesterov | Self::TunedHeavyBall
        ) {
            let message = "this experiment does not tune; the experiment `tuned` does";
            return Err(AxisError::invalid("method", message));
        }
        Ok(())
    }

    /// The method; several where the best of them counts.
    pub fn methods(self, known: &Known) -> Vec<Method> {
        let [smallest, largest] = known.ends;
        let root = known.condition.sqrt();
        let plain = |memory, momentum| {
            vec![Method {
                memory,
                step_size: 0.5 / known.nominal,
                momentum,
            }]
        };
        let descent = |factor: f64| Method {
            memory: Memory::None,
            step_size: factor / largest,
            momentum: 0.0,
        };
        let tuned = |method: fn(f64, f64) -> Method| {
            let methods = [1.0, 1.5, 2.5].map(|factor| method(smallest / factor, largest));
            methods.to_vec()
        };
        match self {
            Self::Nesterov => plain(Memory::Nesterov, critical_momentum(5.0 * known.condition)),
            Self::RecalledMomentum => {
                plain(Memory::Nesterov, (3.0 * root - 2.0) / (3.0 * root + 2.0))
            }
            Self::FixedMomentum => plain(Memory::Nesterov, critical_momentum(50.0)),
            Self::HeavyBall => plain(Memory::HeavyBall, critical_momentum(5.0 * known.condition)),
            Self::Descent => vec![descent(1.8)],
            Self::TunedDescent => {
                let best = 2.0 / (1.0 + smallest / largest);
                vec![descent(1.8), descent(best)]
            }
            Self::TunedNesterov => tuned(best_nesterov),
            Self::TunedHeavyBall => tuned(best_heavy_ball),
        }
    }
}

/// (√k − 1)/(√k + 1): with it Nesterov's method damps a mode with ηλ = 1/k critically.
pub fn critical_momentum(k: f64) -> f64 {
    (k.sqrt() - 1.0) / (k.sqrt() + 1.0)
}

/// Nesterov's method at its best on quadratics with this spectrum (Lessard, Recht & Packard 2016).
fn best_nesterov(smallest: f64, largest: f64) -> Method {
    let root = (3.0 * largest / smallest + 1.0).sqrt();
    Method {
        memory: Memory::Nesterov,
        step_size: 4.0 / (3.0 * largest + smallest),
        momentum: (root - 2.0) / (root + 2.0),
    }
}

/// The heavy ball at its best on quadratics with this spectrum (Polyak 1964).
fn best_heavy_ball(smallest: f64, largest: f64) -> Method {
    let root = largest.sqrt() + smallest.sqrt();
    let momentum = critical_momentum(largest / smallest);
    Method {
        memory: Memory::HeavyBall,
        step_size: 4.0 / (root * root),
        momentum: momentum * momentum,
    }
}
