//! ADAM (Kingma and Ba 2015).

use harness_numerics::real::Real;

/// What the means keep of the past and take of the new: β and 1 − β of both moments.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Memories {
    /// β₁ and β₂.
    pub keep: [f64; 2],
    /// 1 − β₁ and 1 − β₂, where their last bits are chosen.
    pub take: [f64; 2],
}

impl Memories {
    /// 0.9 and 0.999, with 0.1 and 0.001.
    pub const USUAL: Self = Self {
        keep: [0.9, 0.999],
        take: [0.1, 0.001],
    };
}

/// w ← w − step size · m̂/(√v̂ + ε) with m̂ = m/(1 − β₁ᵗ), v̂ = v/(1 − β₂ᵗ).
///
/// [`Adam::begin`] starts a step, then [`Adam::update`] or [`Adam::update_as_printed`] changes the
/// parameters, all at once or part by part. The two differ in the order of operations alone, and
/// so in the last bits.
#[derive(Clone, Debug, PartialEq)]
pub struct Adam<T> {
    step_size: f64,
    memories: Memories,
    epsilon: f64,
    /// m.
    pub first: Vec<T>,
    /// v.
    pub second: Vec<T>,
    steps: u64,
    /// β₁ᵗ and β₂ᵗ.
    powers: [f64; 2],
}

impl<T: Real> Adam<T> {
    /// Empty moments.
    pub fn new(parameters: usize, step_size: f64, memories: Memories, epsilon: f64) -> Self {
        Self {
            step_size,
            memories,
            epsilon,
            first: vec![T::ZERO; parameters],
            second: vec![T::ZERO; parameters],
            steps: 0,
            powers: [1.0, 1.0],
        }
    }

    /// The same method with these moments after so many steps, to the last bit.
    #[must_use]
    pub fn resumed(mut self, steps: u64, (first, second): (Vec<T>, Vec<T>)) -> Self {
        (self.first, self.second) = (first, second);
        // The powers are built up in the same order, so that every bit is the same.
        for _ in 0..steps {
            self.begin();
        }
        self
    }

    /// Number of steps begun: t.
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
        for (power, keep) in self.powers.iter_mut().zip(self.memories.keep) {
            *power *= keep;
        }
    }

    /// Changes the parameters whose moments stand from `offset` on. Both corrections are made once
    /// for all parameters: step size/(1 − β₁ᵗ) and 1/√(1 − β₂ᵗ).
    #[inline(always)]
    pub fn update(&mut self, offset: usize, parameters: &mut [T], gradient: &[T]) {
        let rate = T::from_f64(self.step_size / (1.0 - self.powers[0]));
        let correction = T::from_f64(1.0 / (1.0 - self.powers[1]).sqrt());
        let epsilon = T::from_f64(self.epsilon);
        self.each(offset, parameters, gradient, |m, v| {
            (rate * m) / (v.sqrt() * correction + epsilon)
        });
    }

    /// The same in the order in which the algorithm is printed.
    #[inline(always)]
    pub fn update_as_printed(&mut self, offset: usize, parameters: &mut [T], gradient: &[T]) {
        let rest = self.powers.map(|power| T::from_f64(1.0 - power));
        let (step_size, epsilon) = (T::from_f64(self.step_size), T::from_f64(self.epsilon));
        self.each(offset, parameters, gradient, |m, v| {
            step_size * (m / rest[0]) / ((v / rest[1]).sqrt() + epsilon)
        });
    }

    /// Moves the moments and subtracts what `change` makes of them.
    #[inline(always)]
    fn each(
        &mut self,
        offset: usize,
        parameters: &mut [T],
        gradient: &[T],
        change: impl Fn(T, T) -> T,
    ) {
        let keep = self.memories.keep.map(T::from_f64);
        let take = self.memories.take.map(T::from_f64);
        let count = parameters.len();
        let first = &mut self.first[offset..offset + count];
        let second = &mut self.second[offset..offset + count];
        let gradient = &gradient[..count];
        for place in 0..count {
            let g = gradient[place];
            first[place] = keep[0] * first[place] + take[0] * g;
            second[place] = keep[1] * second[place] + take[1] * (g * g);
            parameters[place] -= change(first[place], second[place]);
        }
    }
}
