//! Adam (Kingma and Ba 2015).

use harness_numerics::real::Real;

/// The decay rates of Adam's first and second moment estimates.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Betas {
    /// The decay rates β₁ and β₂.
    pub keep: [f64; 2],
    /// The weights 1 − β₁ and 1 − β₂ of the new gradient, given explicitly to control their
    /// rounding.
    pub take: [f64; 2],
}

impl Betas {
    /// The standard rates β₁ = 0.9 and β₂ = 0.999, with weights 0.1 and 0.001.
    pub const DEFAULT: Self = Self {
        keep: [0.9, 0.999],
        take: [0.1, 0.001],
    };
}

/// Adam: w ← w − step size · m̂/(√v̂ + ε), where m̂ = m/(1 − β₁ᵗ) and v̂ = v/(1 − β₂ᵗ).
///
/// Call [`Adam::begin`] to start a step, then [`Adam::update`] or [`Adam::update_as_printed`] on
/// all parameters or on one block at a time. The two updates differ only in the order of
/// operations, and hence in rounding.
#[derive(Clone, Debug, PartialEq)]
pub struct Adam<T> {
    step_size: f64,
    decay_rates: Betas,
    epsilon: f64,
    /// The first moment estimate m.
    pub first: Vec<T>,
    /// The second moment estimate v.
    pub second: Vec<T>,
    steps: u64,
    /// β₁ᵗ and β₂ᵗ.
    powers: [f64; 2],
}

impl<T: Real> Adam<T> {
    /// Creates the optimiser with zero moments.
    pub fn new(parameters: usize, step_size: f64, decay_rates: Betas, epsilon: f64) -> Self {
        Self {
            step_size,
            decay_rates,
            epsilon,
            first: vec![T::ZERO; parameters],
            second: vec![T::ZERO; parameters],
            steps: 0,
            powers: [1.0, 1.0],
        }
    }

    /// Restores the state after `steps` steps with the given moments, bit for bit.
    #[must_use]
    pub fn resumed(mut self, steps: u64, (first, second): (Vec<T>, Vec<T>)) -> Self {
        self.first = first;
        self.second = second;

        // Recompute the powers by repeated multiplication to reproduce their rounding.
        for _ in 0..steps {
            self.begin();
        }
        self
    }

    /// Returns t, the number of steps begun.
    pub const fn steps(&self) -> u64 {
        self.steps
    }

    /// Sets the learning rate of the following updates, for schedules.
    pub const fn set_step_size(&mut self, step_size: f64) {
        self.step_size = step_size;
    }

    /// Starts the next step.
    #[inline(always)]
    pub fn begin(&mut self) {
        self.steps += 1;
        for (power, keep) in self.powers.iter_mut().zip(self.decay_rates.keep) {
            *power *= keep;
        }
    }

    /// Updates the parameters whose moments start at `offset`. The bias corrections are precomputed
    /// as step size/(1 − β₁ᵗ) and 1/√(1 − β₂ᵗ).
    #[inline(always)]
    pub fn update(&mut self, offset: usize, parameters: &mut [T], gradient: &[T]) {
        let rate = T::from_f64(self.step_size / (1.0 - self.powers[0]));
        let correction = T::from_f64(1.0 / (1.0 - self.powers[1]).sqrt());
        let epsilon = T::from_f64(self.epsilon);
        self.apply(offset, parameters, gradient, |m, v| {
            (rate * m) / (v.sqrt() * correction + epsilon)
        });
    }

    /// Like [`Adam::update`], but with the order of operations of the published pseudocode.
    #[inline(always)]
    pub fn update_as_printed(&mut self, offset: usize, parameters: &mut [T], gradient: &[T]) {
        let corrections = self.powers.map(|power| T::from_f64(1.0 - power));
        let step_size = T::from_f64(self.step_size);
        let epsilon = T::from_f64(self.epsilon);
        self.apply(offset, parameters, gradient, |m, v| {
            step_size * (m / corrections[0]) / ((v / corrections[1]).sqrt() + epsilon)
        });
    }

    /// Updates the moments and subtracts `change(m, v)` from each parameter.
    #[inline(always)]
    fn apply(
        &mut self,
        offset: usize,
        parameters: &mut [T],
        gradient: &[T],
        change: impl Fn(T, T) -> T,
    ) {
        let keep = self.decay_rates.keep.map(T::from_f64);
        let take = self.decay_rates.take.map(T::from_f64);
        let count = parameters.len();
        let first = &mut self.first[offset..offset + count];
        let second = &mut self.second[offset..offset + count];
        let gradient = &gradient[..count];

        for index in 0..count {
            let g = gradient[index];
            first[index] = keep[0] * first[index] + take[0] * g;
            second[index] = keep[1] * second[index] + take[1] * (g * g);
            parameters[index] -= change(first[index], second[index]);
        }
    }
}
