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

/// The plain experiment on slices. With `#[inline]`, only its callers compile faer's kernels.
pub(crate) mod plain {
    #![expect(deprecated, reason = "implements the deprecated items")]

    use faer::{Mat, RowRef};

    use crate::method::plain::{Batch, ResNet, scaling_exponents};

    /// An input x and its target y.
    #[deprecated(note = "use `Batch`, which holds matrices")]
    pub type Sample = [Vec<f64>; 2];

    /// A residual network with the activation tanh and one residual step for all layers.
    #[deprecated(note = "use `ResNet`, which holds matrices")]
    #[derive(Clone, Debug)]
    pub struct Network {
        /// The residual step δ.
        pub delta: f64,
        /// The weight matrix of each layer, in row-major order.
        pub a: Vec<Vec<f64>>,
        /// The bias of each layer.
        pub b: Vec<Vec<f64>>,
    }

    /// Trains one network per depth, and returns α, β(sum) and β(max).
    #[deprecated(note = "use `scaling_exponents`, which takes matrices")]
    #[inline]
    pub fn exponents(networks: Vec<Network>, batches: &[Vec<Sample>], epochs: usize) -> [f64; 3] {
        let networks = networks.into_iter().map(|network| network.to_matrices());
        scaling_exponents(networks.collect(), &to_batches(batches), epochs)
    }

    impl Network {
        /// Returns the hidden states, from the input to the output.
        #[inline]
        pub fn forward(&self, x: &[f64]) -> Vec<Vec<f64>> {
            let x = Mat::from_fn(1, x.len(), |_, j| x[j]);
            self.to_matrices()
                .forward(&x)
                .iter()
                .map(row_major)
                .collect()
        }

        /// Trains with Adam, as [`ResNet::train`] does.
        #[inline]
        pub fn train(&mut self, batches: &[Vec<Sample>], epochs: usize) {
            let mut network = self.to_matrices();
            network.train(&to_batches(batches), epochs);
            self.delta = network.delta;
            self.a = network.a.iter().map(row_major).collect();
            self.b = network
                .b
                .iter()
                .map(|b| b.iter().copied().collect())
                .collect();
        }

        fn to_matrices(&self) -> ResNet {
            let d = self.b.first().map_or(0, Vec::len);
            let square = |a: &Vec<f64>| Mat::from_fn(d, d, |i, j| a[i * d + j]);
            ResNet {
                delta: self.delta,
                a: self.a.iter().map(square).collect(),
                b: self.b.iter().map(|b| b.iter().copied().collect()).collect(),
                ..ResNet::new(0, d, || 0.0)
            }
        }
    }

    fn to_batches(batches: &[Vec<Sample>]) -> Vec<Batch> {
        let matrices = |batch: &Vec<Sample>| {
            let d = batch.first().map_or(0, |[x, _]| x.len());
            [0, 1].map(|part| Mat::from_fn(batch.len(), d, |i, j| batch[i][part][j]))
        };
        batches.iter().map(matrices).collect()
    }

    fn row_major(matrix: &Mat<f64>) -> Vec<f64> {
        matrix.row_iter().flat_map(RowRef::iter).copied().collect()
    }
}
