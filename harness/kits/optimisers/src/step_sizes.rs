//! Step-size schedules.

/// A schedule that gives the step size at step t = 0, 1, …
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum StepSizes {
    /// A constant step size.
    Constant(f64),
    /// Inverse square-root decay: first/√(1 + t/decay).
    InverseRoot {
        /// The initial step size α₀.
        first: f64,
        /// The number of steps after which the squared step size has halved.
        decay: f64,
    },
    /// Cosine annealing: amplitude (1 + cos(πt/T)) + floor.
    Cosine {
        /// Half the difference between the initial and final step sizes.
        amplitude: f64,
        /// The final step size.
        floor: f64,
        /// The length T of the schedule.
        steps: f64,
    },
    /// A linear ramp from `first` at step `from` to `last` at step `to`, constant outside.
    Ramp {
        /// The initial step size α₀.
        first: f64,
        /// The final step size.
        last: f64,
        /// The last step with `first`.
        from: f64,
        /// The first step with `last`. Must be greater than `from`.
        to: f64,
    },
}

impl StepSizes {
    /// Returns the step size αₜ at t = `step`.
    pub fn at(&self, step: u64) -> f64 {
        let t = step as f64;
        match *self {
            Self::Constant(size) => size,
            Self::InverseRoot { first, decay } => first / (1.0 + t / decay).sqrt(),
            Self::Cosine {
                amplitude,
                floor,
                steps,
            } => amplitude * (1.0 + libm::cos(std::f64::consts::PI * t / steps)) + floor,
            Self::Ramp {
                first,
                last,
                from,
                to,
            } => {
                let fraction = ((t - from) / (to - from)).clamp(0.0, 1.0);
                first + fraction * (last - first)
            }
        }
    }
}
