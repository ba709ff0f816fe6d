//! Gradient descent and three momentum methods.

use harness_numerics::real::Real;

/// Takes a gradient descent step: w ← w − step size · g.
#[inline(always)]
pub fn descend<T: Real>(step_size: T, parameters: &mut [T], gradient: &[T]) {
    for (w, g) in parameters.iter_mut().zip(gradient) {
        *w -= step_size * *g;
    }
}

/// Polyak's heavy-ball method (1964): v ← μ v − s g, then w ← w + v, for step size s. Equivalently,
/// w⁺ = w − s g + μ (w − w⁻).
#[derive(Clone, Debug, PartialEq)]
pub struct HeavyBall<T> {
    /// The momentum coefficient μ.
    pub momentum: T,
    /// The velocity v.
    pub velocity: Vec<T>,
}

impl<T: Real> HeavyBall<T> {
    /// Creates the optimiser with zero velocity.
    pub fn new(parameters: usize, momentum: T) -> Self {
        Self {
            momentum,
            velocity: vec![T::ZERO; parameters],
        }
    }

    /// Takes one step.
    #[inline(always)]
    pub fn step(&mut self, step_size: T, parameters: &mut [T], gradient: &[T]) {
        let momentum = self.momentum;
        for ((w, v), g) in parameters.iter_mut().zip(&mut self.velocity).zip(gradient) {
            *v = momentum * *v - step_size * *g;
            *w += *v;
        }
    }
}

/// SGD with momentum as in deep-learning libraries: v ← μ v + (g + decay · w), then w ← w − step
/// size · v.
///
/// With a constant step size and no weight decay, it equals [`HeavyBall`] up to rounding.
#[derive(Clone, Debug, PartialEq)]
pub struct Momentum<T> {
    /// The momentum coefficient μ.
    pub momentum: T,
    /// The weight decay λ, which corresponds to a penalty (λ/2)‖w‖².
    pub decay: T,
    /// The velocity v.
    pub velocity: Vec<T>,
}

impl<T: Real> Momentum<T> {
    /// Creates the optimiser with zero velocity.
    pub fn new(parameters: usize, momentum: T, decay: T) -> Self {
        Self {
            momentum,
            decay,
            velocity: vec![T::ZERO; parameters],
        }
    }

    /// Takes one step.
    #[inline(always)]
    pub fn step(&mut self, step_size: T, parameters: &mut [T], gradient: &[T]) {
        let momentum = self.momentum;
        let decay = self.decay;
        for ((w, v), g) in parameters.iter_mut().zip(&mut self.velocity).zip(gradient) {
            *v = momentum * *v + (*g + decay * *w);
            *w -= step_size * *v;
        }
    }
}

/// Nesterov's accelerated gradient (1983): θ⁺ = w − step size · g(w), then w⁺ = θ⁺ + β (θ⁺ − θ).
/// The parameters are the look-ahead point w, at which gradients are evaluated.
#[derive(Clone, Debug, PartialEq)]
pub struct Nesterov<T> {
    /// The iterate θ.
    pub point: Vec<T>,
}

impl<T: Real> Nesterov<T> {
    /// Creates the optimiser with θ = w = `parameters`.
    pub fn new(parameters: &[T]) -> Self {
        Self {
            point: parameters.to_vec(),
        }
    }

    /// Takes one step with β = `momentum`.
    #[inline(always)]
    pub fn step(&mut self, step_size: T, momentum: T, parameters: &mut [T], gradient: &[T]) {
        for ((w, point), g) in parameters.iter_mut().zip(&mut self.point).zip(gradient) {
            let next = *w - step_size * *g;
            *w = next + momentum * (next - *point);
            *point = next;
        }
    }
}
