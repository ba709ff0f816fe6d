//! Constant step sizes and momenta, either derived from the data and network shape or tuned to the
//! initial Gram matrix.

use harness_cell::AxisError;
use serde::Deserialize;

use crate::descent::{Method, MomentumKind};

/// The quantities from which step sizes are chosen.
#[derive(Clone, Copy, Debug)]
pub struct Known {
    /// The condition number κ = `σ₁²/σ_r²` of the data.
    pub condition: f64,
    /// The estimate λ̄ of the largest eigenvalue of the initial Gram matrix H.
    pub nominal: f64,
    /// The smallest and the largest eigenvalue of H.
    pub ends: [f64; 2],
}

/// A method together with a rule for its hyperparameters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Choice {
    /// Nesterov's method with η = 1/(2λ̄) and the momentum for condition number 5κ. The factor 5
    /// arises because the spectrum of H lies within [0.8⁴, 1.2⁴]λ̄σ² (Du & Hu 2019, recalled).
    Nesterov,
    /// Like `Nesterov`, with β = (3√κ − 2)/(3√κ + 2) (recalled).
    RecalledMomentum,
    /// Like `Nesterov`, with the momentum for κ = 10 regardless of κ.
    FixedMomentum,
    /// The heavy-ball method with the hyperparameters of `Nesterov`.
    HeavyBall,
    /// Gradient descent with η = 1.8/`λ_max`.
    Descent,
    /// The better of `Descent` and η = 2/(`λ_min` + `λ_max`), which is optimal on a quadratic.
    TunedDescent,
    /// Nesterov's method with the optimal hyperparameters for a quadratic whose condition number is
    /// 1, 1.5 or 2.5 times that of H.
    TunedNesterov,
    /// The heavy-ball method, tuned in the same way.
    TunedHeavyBall,
}

impl Choice {
    /// Refuses tuned methods, for experiments that follow a single run.
    pub(crate) fn check_untuned(self) -> Result<(), AxisError> {
        if matches!(
            self,
            Self::TunedDescent | Self::TunedNesterov | Self::TunedHeavyBall
        ) {
            let message = "this experiment does not tune; the experiment `digits` does";
            return Err(AxisError::invalid("method", message));
        }
        Ok(())
    }

    /// Returns the candidate methods. If there are several, the best one counts.
    pub fn methods(self, spectral_info: &Known) -> Vec<Method> {
        let [smallest, largest] = spectral_info.ends;
        let condition = spectral_info.condition;
        let untuned = Method {
            memory: MomentumKind::Nesterov,
            step_size: 0.5 / spectral_info.nominal,
            momentum: critical_momentum(5.0 * condition),
        };

        match self {
            Self::Nesterov => vec![untuned],
            Self::RecalledMomentum => {
                let root = condition.sqrt();
                let momentum = (3.0 * root - 2.0) / (3.0 * root + 2.0);
                vec![Method {
                    momentum,
                    ..untuned
                }]
            }
            Self::FixedMomentum => vec![Method {
                momentum: critical_momentum(50.0),
                ..untuned
            }],
            Self::HeavyBall => vec![Method {
                memory: MomentumKind::HeavyBall,
                ..untuned
            }],
            Self::Descent => vec![descent(1.8 / largest)],
            Self::TunedDescent => {
                let best = 2.0 / (1.0 + smallest / largest);
                vec![descent(1.8 / largest), descent(best / largest)]
            }
            Self::TunedNesterov => tuning_candidates(best_nesterov, smallest, largest),
            Self::TunedHeavyBall => tuning_candidates(best_heavy_ball, smallest, largest),
        }
    }
}

const fn descent(step_size: f64) -> Method {
    Method {
        memory: MomentumKind::None,
        step_size,
        momentum: 0.0,
    }
}

/// Returns the `optimal` method for this eigenvalue range and for two wider ones.
fn tuning_candidates(optimal: fn(f64, f64) -> Method, smallest: f64, largest: f64) -> Vec<Method> {
    [1.0, 1.5, 2.5]
        .map(|factor| optimal(smallest / factor, largest))
        .to_vec()
}

/// Returns (√k − 1)/(√k + 1), the momentum at which Nesterov's method critically damps a mode with
/// ηλ = 1/k.
pub fn critical_momentum(k: f64) -> f64 {
    (k.sqrt() - 1.0) / (k.sqrt() + 1.0)
}

/// Returns Nesterov's method with the optimal hyperparameters for a quadratic with this eigenvalue
/// range (Lessard, Recht & Packard 2016).
fn best_nesterov(smallest: f64, largest: f64) -> Method {
    let root = (3.0 * largest / smallest + 1.0).sqrt();
    Method {
        memory: MomentumKind::Nesterov,
        step_size: 4.0 / (3.0 * largest + smallest),
        momentum: (root - 2.0) / (root + 2.0),
    }
}

/// Returns the heavy-ball method with the optimal hyperparameters for a quadratic with this
/// eigenvalue range (Polyak 1964).
fn best_heavy_ball(smallest: f64, largest: f64) -> Method {
    let root = largest.sqrt() + smallest.sqrt();
    let momentum = critical_momentum(largest / smallest);
    Method {
        memory: MomentumKind::HeavyBall,
        step_size: 4.0 / (root * root),
        momentum: momentum * momentum,
    }
}
