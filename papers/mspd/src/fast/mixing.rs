//! Plain and Chebyshev-accelerated gossip.
//!
//! Chebyshev gossip takes K = ⌊1/√γ⌋ rounds to multiply by `P_K(W) = I − T_K(c₂(I − c₃W))/T_K(c₂)`,
//! whose eigengap γ' is at least ¼ for every γ (arXiv:1702.08704, section 4.2).
//!
//! The eigengap γ of a gossip matrix W is its smallest non-zero eigenvalue divided by its largest.
//! `T_K` is the Chebyshev polynomial of degree K, and c₂(1 − c₃λ) maps the non-zero eigenvalues λ
//! of W to `[−1, 1]`.

use std::mem::swap;

use crate::fast::ROUNDING_SLACK;
use crate::problems::scale;

/// The kind of gossip in each iteration of a method.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mixing {
    /// One multiplication by the gossip matrix.
    Plain,
    /// ⌊1/√γ⌋ multiplications, which raise the eigengap γ to at least ¼.
    Chebyshev,
}

impl Mixing {
    /// Returns the number of communication rounds per iteration.
    pub fn rounds(self, eigengap: f64) -> u64 {
        match self {
            Self::Plain => 1,
            // For a star, 1/√γ is an integer up to rounding.
            Self::Chebyshev => (1.0 / eigengap.sqrt() + ROUNDING_SLACK) as u64,
        }
    }
}

/// A polynomial G of a gossip matrix W, with bounds on its spectrum.
#[derive(Clone, Debug)]
pub(crate) struct Polynomial {
    form: Form,
    /// The degree K.
    pub(crate) rounds: u64,
    /// √γ', a lower bound on the square root of the eigengap of G.
    pub(crate) root_gap: f64,
    /// `λ_1'`, an upper bound on the largest eigenvalue of G.
    pub(crate) largest: f64,
    /// Work space of the recurrence.
    buffers: [Vec<f64>; 2],
}

#[derive(Clone, Copy, Debug)]
enum Form {
    /// W times this factor.
    Linear(f64),
    Chebyshev {
        c2: f64,
        c3: f64,
    },
}

impl Polynomial {
    /// Creates the polynomial for a matrix W with the given eigengap and largest eigenvalue.
    pub(crate) fn new(mixing: Mixing, gap: f64, largest: f64) -> Self {
        assert!(gap > 0.0 && gap <= 1.0, "the eigengap must be in (0, 1]");
        let rounds = mixing.rounds(gap);

        // A complete graph has γ = 1 up to rounding, where c₂ is infinite.
        let (form, root_gap, largest) = if mixing == Mixing::Plain || gap > 1.0 - 1e-9 {
            (Form::Linear(1.0 / largest), gap.sqrt(), 1.0)
        } else {
            let c1 = (1.0 - gap.sqrt()) / (1.0 + gap.sqrt());
            let c2 = (1.0 + gap) / (1.0 - gap);
            let c3 = 2.0 / ((1.0 + gap) * largest);
            let q = libm::pow(c1, rounds as f64);
            let largest = (1.0 + q) * (1.0 + q) / (1.0 + q * q);
            (Form::Chebyshev { c2, c3 }, (1.0 - q) / (1.0 + q), largest)
        };

        Self {
            form,
            rounds,
            root_gap,
            largest,
            buffers: [Vec::new(), Vec::new()],
        }
    }

    /// Writes G X to `out`, with K calls of `multiply(X, out)`, which writes W X.
    pub(crate) fn apply(
        &mut self,
        mut multiply: impl FnMut(&[f64], &mut [f64]),
        x: &[f64],
        out: &mut [f64],
    ) {
        let (c2, c3) = match self.form {
            Form::Chebyshev { c2, c3 } => (c2, c3),
            Form::Linear(factor) => {
                multiply(x, out);
                return scale(factor, out);
            }
        };

        let [current, previous] = &mut self.buffers;
        x.clone_into(current);
        previous.clear();
        previous.resize(x.len(), 0.0);

        // The same recurrence on scalars gives the normalisation T_K(c₂).
        let (mut a_previous, mut a) = (0.0, 1.0);
        for round in 0..self.rounds {
            let factor = if round == 0 { c2 } else { 2.0 * c2 };
            multiply(current, out);
            for ((next, current), product) in previous.iter_mut().zip(&*current).zip(&*out) {
                *next = factor * (current - c3 * product) - *next;
            }
            swap(current, previous);
            (a_previous, a) = (a, factor * a - a_previous);
        }

        for ((out, x), current) in out.iter_mut().zip(x).zip(&*current) {
            *out = x - current / a;
        }
    }
}

/// Returns the b for which I + b G averages fastest: −2/((1 + γ')`λ_1'`).
pub(crate) fn averaging_weight(root_gap: f64, largest: f64) -> f64 {
    -2.0 / ((1.0 + root_gap * root_gap) * largest)
}
