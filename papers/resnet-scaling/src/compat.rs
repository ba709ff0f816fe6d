//! Module paths and deprecated names from earlier releases.

use crate::fast::diagnostics::Diagnostics;
use crate::fast::training::TrainingOutcome;
use crate::problems::system::{Coefficients, Lanes, MOTIONS, State};

/// Training data.
pub mod data {
    pub use crate::problems::data::{Samples, convolution, target};
}

/// Residual networks and statistics of their weights.
pub mod network {
    pub use crate::fast::network::{
        Activation, Delta, Identity, Network, Norms, Relu, Smoothing, Softplus, Tanh,
    };
}

/// Brownian and fractional noise in the weights.
pub mod noise {
    pub use crate::problems::noise::{coarsened, covariance, fractional_noise, noisy_output};
}

/// Forward and backward passes.
pub mod passes {
    pub use crate::fast::passes::{
        BATCH, Method, Panel, Passes, forward, output, squared_distance,
    };
}

/// The stochastic limits in one dimension.
pub mod scalar {
    pub use crate::problems::scalar::{Equation, Paths, squared_errors};
}

/// Networks with smooth weights, and their ODEs.
pub mod smooth {
    pub use crate::problems::smooth::{Coefficients, largest_distance, squared_distance};
}

/// The sequence of depths.
pub mod study {
    pub use crate::experiments::depths::depths;
}

/// The stochastic limits in three dimensions.
pub mod system {
    #[expect(deprecated, reason = "released names")]
    pub use super::Place;
    pub use crate::problems::system::{Coefficients, State};
}

/// Training, and diagnostics of a trained network.
pub mod training {
    #[expect(deprecated, reason = "released names")]
    pub use super::{Course, Readings};
    pub use crate::fast::diagnostics::Diagnostics;
    pub use crate::fast::training::{Steps, Stop, TrainingOutcome, train};
}

/// Former name of [`State`].
#[deprecated(note = "renamed to `State`")]
pub type Place = State;

/// Former name of [`TrainingOutcome`].
#[deprecated(note = "renamed to `TrainingOutcome`")]
pub type Course = TrainingOutcome;

/// Former name of [`Diagnostics`].
#[deprecated(note = "renamed to `Diagnostics`")]
pub type Readings = Diagnostics;

impl Coefficients {
    /// Former name of [`Coefficients::simulate`].
    #[deprecated(note = "renamed to `simulate`")]
    pub fn follow(&self, noise: &[[Lanes; 2 * MOTIONS]], joint: bool, points: usize) -> Vec<State> {
        self.simulate(noise, joint, points)
    }
}
