//! Losses ℓ of the margin u = w·x. All but the squared loss are positive and decreasing. In the
//! code, `pull` is the negative derivative −ℓ′(u), a sample's weight in the update.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use std::f64::consts::{FRAC_1_SQRT_2, TAU};

use harness_numerics::elementary::{exp, exp_of_nonpositive, sigmoid, softplus};
use serde::Deserialize;

/// Below this margin, Φ is close to underflow.
const PROBIT_TAIL: f64 = -30.0;

/// The losses of the experiments. β is the Lipschitz constant of ℓ′. The tail is exponential if
/// −ℓ′(u) ~ e⁻ᵘ.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Loss {
    /// ln(1 + e⁻ᵘ): β = ¼, an exponential tail.
    #[default]
    Logistic,
    /// −ln Φ(u), for the standard normal distribution function Φ: β = 1, a Gaussian tail.
    Probit,
    /// 1/(1 + eᵘ): β = 1/(6√3), an exponential tail. It violates Assumption 2, being flat at −∞.
    Sigmoid,
    /// e⁻ᵘ for u ≥ 0 and 1 − u + u²/2 otherwise: β = 1, an exponential tail; its derivative is unbounded.
    SmoothExponential,
    /// e⁻ᵘ: not globally smooth; β = 1 holds for u ≥ 0.
    Exponential,
    /// 1/(1 + u) for u ≥ 0, 1 − u below: β = 2, a polynomial tail.
    PolynomialTail,
    /// −ℓ′ = e^(−u²/2) for u ≥ 0 and 1 otherwise: β ≤ 1, with a tail too thin for the theory.
    GaussianTail,
    /// ½(1 − u)²: β = 1, not monotone.
    Squared,
}

/// Returns max(u, 0), propagating NaN.
#[inline(always)]
pub(crate) fn positive(u: f64) -> f64 {
    if u < 0.0 { 0.0 } else { u }
}

/// The negative derivative −ℓ′ of each loss, for inlining into inner loops.
pub(crate) mod pulls {
    use harness_numerics::fused::sigmoid;

    use super::{FRAC_1_SQRT_2, PROBIT_TAIL, TAU, exp, exp_of_nonpositive, positive};

    #[inline(always)]
    pub(crate) fn logistic(u: f64) -> f64 {
        sigmoid(-u)
    }

    #[inline(always)]
    pub(crate) fn probit(u: f64) -> f64 {
        if u < PROBIT_TAIL {
            // Laplace's continued fraction.
            return (1..=8).rfold(-u, |rest, k| -u + f64::from(k) / rest);
        }
        2.0 * exp(-0.5 * u * u) / (TAU.sqrt() * libm::erfc(-u * FRAC_1_SQRT_2))
    }

    #[inline(always)]
    pub(crate) fn of_sigmoid(u: f64) -> f64 {
        let decayed = exp_of_nonpositive(-u.abs());
        let sum = 1.0 + decayed;
        decayed / (sum * sum)
    }

    #[inline(always)]
    pub(crate) fn smooth_exponential(u: f64) -> f64 {
        exp_of_nonpositive(-positive(u)) + positive(-u)
    }

    #[inline(always)]
    pub(crate) fn exponential(u: f64) -> f64 {
        exp(-u)
    }

    #[inline(always)]
    pub(crate) fn polynomial_tail(u: f64) -> f64 {
        let base = 1.0 + positive(u);
        1.0 / (base * base)
    }

    #[inline(always)]
    pub(crate) fn gaussian_tail(u: f64) -> f64 {
        let above = positive(u);
        exp_of_nonpositive(-0.5 * above * above)
    }

    #[inline(always)]
    pub(crate) fn squared(u: f64) -> f64 {
        1.0 - u
    }
}

/// Evaluates an expression with `$pull` bound to the loss's −ℓ′. The expression is compiled once
/// per loss.
macro_rules! with_pull {
    ($loss:expr, $pull:ident => $body:expr) => {
        $crate::problems::losses::with_pull!($loss, $pull => $body;
            Logistic logistic, Probit probit, Sigmoid of_sigmoid,
            SmoothExponential smooth_exponential, Exponential exponential,
            PolynomialTail polynomial_tail, GaussianTail gaussian_tail, Squared squared)
    };
    ($loss:expr, $pull:ident => $body:expr; $($name:ident $function:ident),+) => {
        match $loss {
            $($crate::problems::losses::Loss::$name => {
                let $pull = $crate::problems::losses::pulls::$function;
                $body
            })+
        }
    };
}
pub(crate) use with_pull;

impl Loss {
    /// Returns ℓ(u).
    pub fn value(self, u: f64) -> f64 {
        match self {
            Self::Logistic => softplus(-u),
            Self::Probit if u < PROBIT_TAIL => 0.5 * u * u + libm::log(TAU.sqrt() * self.pull(u)),
            Self::Probit if u < 0.0 => -libm::log(0.5 * libm::erfc(-u * FRAC_1_SQRT_2)),
            Self::Probit => -libm::log1p(-0.5 * libm::erfc(u * FRAC_1_SQRT_2)),
            Self::Sigmoid => sigmoid(-u),
            Self::SmoothExponential => {
                let below = positive(-u);
                exp_of_nonpositive(-positive(u)) + below + 0.5 * below * below
            }
            Self::Exponential => exp(-u),
            Self::PolynomialTail => 1.0 / (1.0 + positive(u)) + positive(-u),
            Self::GaussianTail => {
                let total = (0.5 * std::f64::consts::PI).sqrt();
                total * libm::erfc(positive(u) * FRAC_1_SQRT_2) + positive(-u)
            }
            Self::Squared => 0.5 * (1.0 - u) * (1.0 - u),
        }
    }

    /// Returns −ℓ′(u).
    pub fn pull(self, u: f64) -> f64 {
        with_pull!(self, pull => pull(u))
    }

    /// Returns the smoothness β.
    pub fn smoothness(self) -> f64 {
        match self {
            Self::Logistic => 0.25,
            Self::Sigmoid => 1.0 / (6.0 * 3.0_f64.sqrt()),
            Self::PolynomialTail => 2.0,
            _ => 1.0,
        }
    }
}
