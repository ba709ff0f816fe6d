//! One architecture and optimiser trained at many depths, to measure how the weights scale and
//! which limit equation they follow.
//!
//! A replicate trains all depths and so yields its own exponents. The curves use the depth as their
//! step. Each network's random streams are named by its depth, so adding a depth changes no other
//! network.

use harness_cell::ranges::{BoundedInt, Positive, Within};
use harness_cell::{AxisError, CellError, Setup, Shared};
use serde::Deserialize;

use super::depths::depths;
use super::summary::NetworkSummary;
use crate::fast::diagnostics::{Diagnostics, neural_error};
use crate::fast::network::{Activation, Delta, Identity, Network, Relu, Softplus, Tanh};
use crate::fast::passes::Passes;
use crate::fast::training::{Plan, Steps, adam, train_with};
use crate::problems::data::{SYNTHETIC_SAMPLES, Samples};

/// The training data, which also determine the width.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Data {
    /// 1,024 samples from the paper's generator, of width 10.
    Synthetic,
    /// The same generator with the width and sample count of the digits.
    Wide,
    /// 1,792 embedded digits, of width 25.
    Digits,
    /// 2,048 embedded MNIST images, of width 25.
    Mnist,
    /// 1,792 projected rows of a table with two classes, of width 25.
    Table,
}

const MNIST: &str = "mnist-10k";
/// The dataset that a user's table replaces.
const TABLE: &str = "breast-cancer";

/// The number of digits that fills complete batches.
const DIGITS_SAMPLES: usize = 1792;
const MNIST_SAMPLES: usize = 2048;

/// The neural ODE has δ = c/L for some constant c. It takes c from the shallowest network with at
/// least this many layers, and is compared with the deeper ones.
const CALIBRATION_DEPTH: usize = 16;

/// The kernel size and stride that reduce 8 × 8 pixels to 5 × 5.
const DIGITS_EMBEDDING: &[[usize; 2]] = &[[4, 1]];
/// The authors' kernel sizes and strides, which reduce 28 × 28 pixels to 5 × 5.
const MNIST_EMBEDDING: &[[usize; 2]] = &[[5, 2], [3, 2]];

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ActivationKind {
    Tanh,
    Relu,
    /// The normalised [`Softplus`].
    Nsp,
    Identity,
}

pub(crate) type Depth = BoundedInt<2, 200_000>;

/// One architecture and optimiser, trained at all depths.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Study {
    data: Data,
    activation: ActivationKind,
    delta: Delta,
    /// Whether Adam trains c in δ = c/L, instead of a shared δ itself.
    #[serde(default)]
    trains_constant: bool,
    /// If given, A starts with entries of this standard deviation at every depth, and b with √D times
    /// that. By default, both shrink as 1/L.
    initial_deviation: Option<Positive>,
    steps: Option<Steps>,
    /// Adam's learning rate at every depth, as an alternative to `steps`.
    learning_rate: Option<Positive>,
    tolerance: Positive,
    max_epochs: BoundedInt<0, 1_000_000>,
    depth_ratio: Within<1, 1_000>,
    min_depth: Depth,
    max_depth: Depth,
    /// If given, divides the maximum depth.
    depth_divisor: Option<BoundedInt<1, 1_000>>,
}

impl Shared for Study {
    const STREAMS: &'static [&'static str] = &["data", "init", "order"];

    type Made = Vec<NetworkSummary>;

    fn validate(&self) -> Result<(), AxisError> {
        if self.steps.is_some() == self.learning_rate.is_some() {
            let message = "give either `steps` or `learning-rate`";
            return Err(AxisError::invalid("learning-rate", message));
        }
        if self.trains_constant
            && (self.delta != Delta::Shared || self.steps == Some(Steps::Descent))
        {
            let message = "needs Adam, and `delta` must be `shared`";
            return Err(AxisError::invalid("trains-constant", message));
        }
        if *self.depth_ratio < 1.01 {
            let message = format!("must be between 1.01 and 1000, found {}", *self.depth_ratio);
            return Err(AxisError::invalid("depth-ratio", message));
        }
        if self.depths().is_empty() {
            let (min, max) = (*self.min_depth, *self.max_depth);
            let ratio = *self.depth_ratio;
            let message = format!(
                "no power of {ratio} lies between {min} and {max}; change `depth-ratio` or `max-depth`"
            );
            return Err(AxisError::invalid("min-depth", message));
        }
        Ok(())
    }

    fn datasets(&self) -> Vec<&'static str> {
        match self.data {
            Data::Synthetic | Data::Wide => Vec::new(),
            Data::Digits => vec!["digits"],
            Data::Mnist => vec![MNIST],
            Data::Table => vec![TABLE],
        }
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Vec<NetworkSummary>, CellError> {
        let mut rng = setup.stream("data")?;
        match self.data {
            Data::Synthetic => {
                let samples = Samples::synthetic(SYNTHETIC_SAMPLES, &mut rng);
                self.train_all_depths::<10, 16>(&samples, setup)
            }
            Data::Wide => {
                let samples = Samples::synthetic(DIGITS_SAMPLES, &mut rng);
                self.train_all_depths::<25, 32>(&samples, setup)
            }
            Data::Digits => {
                let images = setup.dataset("digits")?;
                let samples = Samples::embedded(images, DIGITS_SAMPLES, DIGITS_EMBEDDING, &mut rng);
                self.train_all_depths::<25, 32>(&samples, setup)
            }
            Data::Table => {
                let samples = Samples::projected(setup.dataset(TABLE)?, DIGITS_SAMPLES, &mut rng);
                self.train_all_depths::<25, 32>(&samples, setup)
            }
            Data::Mnist => {
                let images = setup.dataset(MNIST)?;
                let samples = Samples::embedded(images, MNIST_SAMPLES, MNIST_EMBEDDING, &mut rng);
                self.train_all_depths::<25, 32>(&samples, setup)
            }
        }
    }

    fn bytes(networks: &Vec<NetworkSummary>) -> usize {
        networks.len() * size_of::<NetworkSummary>()
    }
}

impl Study {
    fn depths(&self) -> Vec<usize> {
        let max = self.max_depth.size() / self.depth_divisor.map_or(1, BoundedInt::size);
        depths(*self.depth_ratio, self.min_depth.size(), max)
    }

    /// Trains a network of width D at each depth. P is the padded width of [`Passes`].
    fn train_all_depths<const D: usize, const P: usize>(
        &self,
        samples: &Samples<D>,
        setup: &Setup<'_, '_>,
    ) -> Result<Vec<NetworkSummary>, CellError> {
        let train = match self.activation {
            ActivationKind::Tanh => Self::train_and_measure::<Tanh, D, P>,
            ActivationKind::Relu => Self::train_and_measure::<Relu, D, P>,
            ActivationKind::Nsp => Self::train_and_measure::<Softplus, D, P>,
            ActivationKind::Identity => Self::train_and_measure::<Identity, D, P>,
        };

        let depths = self.depths();
        let mut passes = Passes::new(depths.last().copied().unwrap_or_default());
        let mut networks = Vec::new();
        let mut constant = None;
        for depth in depths {
            let network = train(self, depth, constant, samples, &mut passes, setup)?;
            if depth >= CALIBRATION_DEPTH && self.delta != Delta::Layered {
                constant.get_or_insert(depth as f64 * network.scale);
            }
            networks.push(network);
        }
        Ok(networks)
    }

    /// Trains and measures one network. `constant` is the neural ODE's c, once that is known.
    fn train_and_measure<A: Activation, const D: usize, const P: usize>(
        &self,
        depth: usize,
        constant: Option<f64>,
        samples: &Samples<D>,
        passes: &mut Passes<f32, D, P>,
        setup: &Setup<'_, '_>,
    ) -> Result<NetworkSummary, CellError> {
        let name = format!("depth={depth}");
        let mut rng = setup.substream("init", &name)?;
        let mut network = match self.initial_deviation {
            Some(deviation) => {
                let factor = *deviation * (depth * D) as f64;
                Network::draw_with(factor, self.delta, depth, &mut rng)
            }
            None => Network::draw(self.delta, depth, &mut rng),
        };

        let method = match self.learning_rate {
            Some(rate) => adam(&network, *rate),
            None => self.steps.unwrap_or(Steps::Released).method(&network),
        };
        let plan = Plan {
            method,
            tolerance: *self.tolerance,
            max_epochs: *self.max_epochs,
            trains_constant: self.trains_constant,
        };
        let mut rng = setup.substream("order", &name)?;
        let outcome = train_with::<A, D, P>(passes, &mut network, samples, plan, &mut rng);

        let network = network.widened();
        Ok(NetworkSummary {
            depth,
            outcome,
            scale: network.mean_scale(),
            norms: network.norms(),
            sum_norm: network.sum_norm(),
            diagnostics: Diagnostics::of::<A, D>(&network, samples),
            calibrated: constant.map_or(f64::NAN, |c| neural_error::<A, D>(&network, samples, c)),
        })
    }
}
