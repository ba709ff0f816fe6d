//! Gradient descent with batch normalisation, and what it is compared with.
//!
//! The excess is computed from the error e = u − cw and not as a difference of losses, so it keeps
//! its digits down to 1e-30 of the start. One pass over the vectors does a whole step.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use std::array::from_fn;
use std::hint::black_box;

use harness_numerics::kernels::vectorised_call;

use crate::problem::Problem;

/// Entries that are worked on together; vectors are filled up with zeros, which change nothing.
type Lanes = Vec<[f64; 8]>;

fn lanes(values: impl ExactSizeIterator<Item = f64>) -> Lanes {
    let mut filled = vec![[0.0; 8]; values.len().div_ceil(8)];
    for (place, value) in values.enumerate() {
        filled[place / 8][place % 8] = value;
    }
    filled
}

/// The sum of a vector's lanes. It reads them from memory: where it can see how they are made, the
/// compiler arranges the whole loop for this last addition and loses its wide vectors.
#[inline(always)]
fn total(lanes: [f64; 8]) -> f64 {
    let l = black_box(lanes);
    ((l[0] + l[1]) + (l[2] + l[3])) + ((l[4] + l[5]) + (l[6] + l[7]))
}

#[inline(always)]
fn squared(values: &Lanes) -> f64 {
    let mut sums = [0.0; 8];
    for block in values {
        for lane in 0..8 {
            sums[lane] += block[lane] * block[lane];
        }
    }
    total(sums)
}

/// A method that gives the excess loss of its state and then makes a step.
pub trait Step {
    /// The excess before the step.
    fn step(&mut self) -> f64;
}

/// A method on its way.
#[derive(Clone, Debug)]
pub struct Run<S> {
    /// The method; one step ahead of `excess`.
    pub method: S,
    /// The excess of the start.
    pub first: f64,
    /// The index of the last state seen.
    pub index: u64,
    /// Its excess; infinite once it is no number.
    pub excess: f64,
}

impl<S: Step> Run<S> {
    /// At the start.
    pub fn new(mut method: S) -> Self {
        let first = method.step();
        Self {
            method,
            first,
            index: 0,
            excess: first,
        }
    }

    #[inline(always)]
    fn advance(&mut self) {
        let excess = self.method.step();
        self.excess = if excess.is_nan() {
            f64::INFINITY
        } else {
            excess
        };
        self.index += 1;
    }

    /// Goes on to the first state whose excess is at most `target`, and tells its index; `None` if
    /// none of the states up to index `most` is one, or the excess is no number any more.
    pub fn until(&mut self, target: f64, most: u64) -> Option<u64> {
        vectorised_call(
            #[inline(always)]
            || {
                while self.excess > target {
                    if self.index >= most || self.excess.is_infinite() {
                        return None;
                    }
                    self.advance();
                }
                (self.index <= most).then_some(self.index)
            },
        )
    }

    /// The same to a share of the first excess.
    pub fn until_share(&mut self, share: f64, most: u64) -> Option<u64> {
        self.until(share * self.first, most)
    }
}

/// [`Run::until`] for new runs side by side: the first to arrive ends all. In few dimensions a step
/// mostly waits for its roots and divisions, and the steps of several runs overlap.
pub fn race<S: Step>(runs: &mut [Run<S>], target: f64, most: u64) -> Option<u64> {
    vectorised_call(
        #[inline(always)]
        || {
            for index in 0..=most {
                let mut least = f64::INFINITY;
                for run in runs.iter_mut().filter(|run| run.excess.is_finite()) {
                    if index > 0 {
                        run.advance();
                    }
                    least = if run.excess < least {
                        run.excess
                    } else {
                        least
                    };
                }
                if least <= target || least.is_infinite() {
                    return least.is_finite().then_some(index);
                }
            }
            None
        },
    )
}

/// Batch normalisation before a trained scale: the model a·xᵀw/σ(w), σ² = wᵀHw, without a floor in
/// the root.
#[derive(Clone, Debug)]
pub struct Normalised {
    eigenvalues: Lanes,
    target: Lanes,
    weights: Lanes,
    /// a.
    pub scale: f64,
    variance: f64,
    product: f64,
    rate: f64,
    scale_rate: f64,
    held_at: Option<f64>,
}

impl Normalised {
    /// From w₀ and r times the default scale, with learning rates ε of w and `ε_a` of a.
    pub fn new(problem: &Problem, start_scale: f64, rate: f64, scale_rate: f64) -> Self {
        Self {
            eigenvalues: lanes(problem.eigenvalues.iter().copied()),
            target: lanes(problem.target.iter().copied()),
            weights: lanes(problem.start.iter().copied()),
            scale: start_scale * problem.best_scale(),
            variance: problem.product(&problem.start, &problem.start),
            product: problem.product(&problem.start, &problem.target),
            rate,
            scale_rate,
            held_at: None,
        }
    }

    /// The same with |w| put back to |w₀| after every step.
    #[must_use]
    pub fn held(mut self, held: bool) -> Self {
        self.held_at = held.then(|| squared(&self.weights));
        self
    }

    /// |w|².
    pub fn squared_norm(&self) -> f64 {
        squared(&self.weights)
    }

    #[inline(always)]
    fn hold(&mut self, square: f64) {
        let factor = (square / squared(&self.weights)).sqrt();
        for block in &mut self.weights {
            for weight in block {
                *weight *= factor;
            }
        }
        self.variance *= factor * factor;
        self.product *= factor;
    }
}

impl Step for Normalised {
    #[inline(always)]
    fn step(&mut self) -> f64 {
        let deviation = self.variance.sqrt();
        let multiple = self.product / self.variance;
        let stride = self.rate * self.scale / deviation;
        let gap = self.scale - self.product / deviation;
        let (mut error, mut variance, mut product) = ([0.0; 8], [0.0; 8], [0.0; 8]);
        let vectors = self.eigenvalues.iter().zip(&self.target);
        for ((lambda, target), weights) in vectors.zip(&mut self.weights) {
            let left: [f64; 8] = from_fn(|i| target[i] - multiple * weights[i]);
            let pull: [f64; 8] = from_fn(|i| lambda[i] * left[i]);
            *weights = from_fn(|i| weights[i] + stride * pull[i]);
            let image: [f64; 8] = from_fn(|i| lambda[i] * weights[i]);
            error = from_fn(|i| error[i] + pull[i] * left[i]);
            variance = from_fn(|i| variance[i] + image[i] * weights[i]);
            product = from_fn(|i| product[i] + image[i] * target[i]);
        }
        self.scale -= self.scale_rate * gap;
        self.variance = total(variance);
        self.product = total(product);
        if let Some(square) = self.held_at {
            self.hold(square);
        }
        0.5 * total(error) + 0.5 * gap * gap
    }
}

/// Plain gradient descent from the predictor c₀w₀: e ← e − εHe.
#[derive(Clone, Debug)]
pub struct Plain {
    eigenvalues: Lanes,
    error: Lanes,
    rate: f64,
}

impl Plain {
    /// With a learning rate ε.
    pub fn new(problem: &Problem, rate: f64) -> Self {
        Self {
            eigenvalues: lanes(problem.eigenvalues.iter().copied()),
            error: lanes(problem.first_error().into_iter()),
            rate,
        }
    }

    /// |He|².
    #[inline(always)]
    fn squared_gradient(&self) -> f64 {
        let mut sum = [0.0; 8];
        for (lambda, error) in self.eigenvalues.iter().zip(&self.error) {
            let pull: [f64; 8] = from_fn(|i| lambda[i] * error[i]);
            sum = from_fn(|i| sum[i] + pull[i] * pull[i]);
        }
        total(sum)
    }
}

impl Step for Plain {
    #[inline(always)]
    fn step(&mut self) -> f64 {
        let rate = self.rate;
        let mut sum = [0.0; 8];
        for (lambda, error) in self.eigenvalues.iter().zip(&mut self.error) {
            let pull: [f64; 8] = from_fn(|i| lambda[i] * error[i]);
            sum = from_fn(|i| sum[i] + pull[i] * error[i]);
            *error = from_fn(|i| error[i] - rate * pull[i]);
        }
        0.5 * total(sum)
    }
}

/// Gradient descent whose learning rate ε is divided by the root of the sum of all squared gradient
/// norms so far (AdaGrad-Norm), from the same predictor as [`Plain`].
#[derive(Clone, Debug)]
pub struct Adaptive {
    plain: Plain,
    rate: f64,
    squares: f64,
}

impl Adaptive {
    /// With η times the rate whose first step is that of gradient descent at `2/λ_d`.
    pub fn new(problem: &Problem, normalised: f64) -> Self {
        let mut start = Self {
            plain: Plain::new(problem, 0.0),
            rate: 0.0,
            squares: 0.0,
        };
        let gradient = start.plain.squared_gradient().sqrt();
        start.rate = 2.0 * normalised / problem.largest() * gradient;
        start
    }
}

impl Step for Adaptive {
    #[inline(always)]
    fn step(&mut self) -> f64 {
        self.squares += self.plain.squared_gradient();
        self.plain.rate = self.rate / self.squares.sqrt();
        self.plain.step()
    }
}

/// Gradient descent on (a, w) for ½|aw − `u|²_H` from (1, c₀w₀): a scale as well, but nothing
/// normalised.
#[derive(Clone, Debug)]
pub struct Product {
    eigenvalues: Lanes,
    target: Lanes,
    weights: Lanes,
    scale: f64,
    rate: f64,
}

impl Product {
    /// With one learning rate ε.
    pub fn new(problem: &Problem, rate: f64) -> Self {
        let multiple = problem.best_multiple();
        Self {
            eigenvalues: lanes(problem.eigenvalues.iter().copied()),
            target: lanes(problem.target.iter().copied()),
            weights: lanes(problem.start.iter().map(|w| multiple * w)),
            scale: 1.0,
            rate,
        }
    }

    /// |w|².
    pub fn squared_norm(&self) -> f64 {
        squared(&self.weights)
    }
}

impl Step for Product {
    #[inline(always)]
    fn step(&mut self) -> f64 {
        let (scale, stride) = (self.scale, self.rate * self.scale);
        let (mut sum, mut slope) = ([0.0; 8], [0.0; 8]);
        let vectors = self.eigenvalues.iter().zip(&self.target);
        for ((lambda, target), weights) in vectors.zip(&mut self.weights) {
            let left: [f64; 8] = from_fn(|i| target[i] - scale * weights[i]);
            let pull: [f64; 8] = from_fn(|i| lambda[i] * left[i]);
            sum = from_fn(|i| sum[i] + pull[i] * left[i]);
            slope = from_fn(|i| slope[i] + pull[i] * weights[i]);
            *weights = from_fn(|i| weights[i] + stride * pull[i]);
        }
        self.scale += self.rate * total(slope);
        0.5 * total(sum)
    }
}

/// The least steps over learning rates; each but the first is given up where the best before it
/// was done. `run` gives the steps of a rate, if they are at most so many.
pub fn fastest(
    rates: impl IntoIterator<Item = f64>,
    most: u64,
    run: impl Fn(f64, u64) -> Option<u64>,
) -> Option<u64> {
    rates.into_iter().fold(None, |best: Option<u64>, rate| {
        let within = best.map_or(most, |steps| steps.saturating_sub(1));
        run(rate, within).or(best)
    })
}

/// The least steps of plain gradient descent to an excess over the learning rates 0.70, 0.71, …,
/// 0.99 times `2/λ_d`.
pub fn tuned(problem: &Problem, target: f64) -> Option<u64> {
    let percent = (70..=99).rev();
    let rates = percent.map(|x| f64::from(x) / 50.0 / problem.largest());
    let most = (100.0 * problem.condition()) as u64;
    let mut best = None;
    for rate in rates {
        match Run::new(Plain::new(problem, rate)).until(target, best.unwrap_or(most)) {
            // The excess after some steps is convex in the rate, so all smaller rates are slower too.
            None if best.is_some() => break,
            steps => best = steps,
        }
    }
    best
}
