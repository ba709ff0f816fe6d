//! The loops that run a method to a target loss, or for a number of steps.

use harness_numerics::kernels::{vectorised_call, widest_call};

use super::Normalised;

/// An iterative method that reports its excess loss.
pub trait Step {
    /// Takes one step and returns the excess loss before it.
    fn step(&mut self) -> f64;
}

/// A method with its iteration count and current excess loss.
#[derive(Clone, Debug)]
pub struct Run<S> {
    /// The method's state, which is one step ahead of `excess`.
    pub method: S,
    /// The initial excess loss.
    pub first: f64,
    /// The index of the last iterate evaluated.
    pub index: u64,
    /// The excess loss of that iterate, with NaN mapped to infinity.
    pub excess: f64,
}

impl<S: Step> Run<S> {
    /// Starts a run and evaluates the initial excess loss.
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

    /// Iterates until the excess loss is at most `target`, and returns that iterate's index.
    /// Returns `None` if the run diverges or needs more than `max_steps` steps.
    pub fn until(&mut self, target: f64, max_steps: u64) -> Option<u64> {
        vectorised_call(
            #[inline(always)]
            || {
                while self.excess > target {
                    if self.index >= max_steps || self.excess.is_infinite() {
                        return None;
                    }
                    self.advance();
                }
                (self.index <= max_steps).then_some(self.index)
            },
        )
    }

    /// Like [`Run::until`], with the target given as a fraction of the initial excess loss.
    pub fn until_share(&mut self, fraction: f64, max_steps: u64) -> Option<u64> {
        self.until(fraction * self.first, max_steps)
    }
}

/// Like [`Run::until`], but interleaves several new runs and stops when the first reaches `target`.
/// In low dimensions a step is dominated by the latency of square roots and divisions, which
/// interleaving hides.
pub fn race<S: Step>(runs: &mut [Run<S>], target: f64, max_steps: u64) -> Option<u64> {
    vectorised_call(
        #[inline(always)]
        || {
            for index in 0..=max_steps {
                let mut min = f64::INFINITY;
                for run in runs.iter_mut().filter(|run| run.excess.is_finite()) {
                    if index > 0 {
                        run.advance();
                    }
                    min = if run.excess < min { run.excess } else { min };
                }
                if min <= target || min.is_infinite() {
                    return min.is_finite().then_some(index);
                }
            }
            None
        },
    )
}

/// Takes `steps` steps of every method. As many as fit in the processor's first cache are
/// interleaved, as in [`race`].
pub fn advance(methods: &mut [Normalised], steps: u64) {
    const BLOCKS_IN_CACHE: usize = 128;
    let blocks = methods.first().map_or(1, |method| method.weights.len());
    for group in methods.chunks_mut(BLOCKS_IN_CACHE.div_ceil(blocks)) {
        widest_call(
            #[inline(always)]
            || {
                for _ in 0..steps {
                    for method in &mut *group {
                        method.step();
                    }
                }
            },
        );
    }
}
