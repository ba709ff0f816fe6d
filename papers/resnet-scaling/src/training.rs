//! Training one network to a target loss, and reading what it then does.

use harness_numerics::random::shuffle;
use kit_optimisers::{Adam, Memories};
use rand::Rng;
use serde::Deserialize;

use crate::data::Samples;
use crate::network::{Activation, Delta, Identity, Network, Smoothing};
use crate::passes::{BATCH, Method, Panel, Passes, forward, output, squared_distance};

/// The optimiser, and how its step size depends on the depth L.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Steps {
    /// ADAM with 0.01 at every depth, as released.
    Released,
    /// ADAM with 0.02 L^−½.
    Root,
    /// ADAM with 0.001.
    Small,
    /// Plain gradient descent with 0.1.
    Descent,
}

impl Steps {
    /// The method for a network.
    pub fn method<const D: usize>(self, network: &Network<f32, D>) -> Method<f32> {
        let step_size = match self {
            Self::Released => 0.01,
            Self::Root => 0.02 / (network.depth() as f64).sqrt(),
            Self::Small => 0.001,
            Self::Descent => return Method::Descent(0.1),
        };
        let parameters = network.weights.len() + network.scales.len();
        Method::Adam(Adam::new(parameters, step_size, Memories::USUAL, 1e-8))
    }
}

/// Which loss has to come below the tolerance.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Stop {
    /// The mean of an epoch, as released.
    #[default]
    Epoch,
    /// That of one batch, whose step is then not taken.
    Batch,
}

/// How a training went.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Course {
    /// Mean of the last epoch's batch losses, each before its step; infinite without an epoch.
    /// Where one batch has ended the training, its loss.
    pub loss: f64,
    /// Epochs begun.
    pub epochs: u64,
    /// Steps taken.
    pub updates: u64,
    /// Whether the loss came below the tolerance.
    pub converged: bool,
}

/// Trains until the loss is below the tolerance, five epochs in a row have not improved their mean
/// by 1 %, or the epochs are used up. Samples are shuffled for every epoch.
pub fn train<A: Activation, const D: usize, const P: usize>(
    passes: &mut Passes<f32, D, P>,
    network: &mut Network<f32, D>,
    samples: &Samples<D>,
    (steps, stop, tolerance, most_epochs): (Steps, Stop, f64, u64),
    rng: &mut impl Rng,
) -> Course {
    let mut method = steps.method(network);
    let mut order: Vec<u32> = (0..samples.0.len() as u32).collect();
    let mut batch: [Panel<f32, D>; 2] = [[[0.0; BATCH]; D]; 2];
    let (mut best, mut idle) = (f64::INFINITY, 0);
    let mut course = Course {
        loss: f64::INFINITY,
        epochs: 0,
        updates: 0,
        converged: false,
    };
    let enough = if stop == Stop::Batch { tolerance } else { 0.0 };
    while course.epochs < most_epochs && idle < 5 && !course.converged {
        shuffle(rng, &mut order);
        course.epochs += 1;
        let mut sum = 0.0;
        for rows in order.chunks_exact(BATCH) {
            samples.gather(rows, &mut batch);
            let loss = passes.step_above::<A>(network, &batch, &mut method, enough);
            if loss < enough {
                return Course {
                    loss,
                    converged: true,
                    ..course
                };
            }
            sum += loss;
            course.updates += 1;
        }
        course.loss = sum / (order.len() / BATCH) as f64;
        course.converged = course.loss < tolerance;
        if course.loss < 0.99 * best {
            (best, idle) = (course.loss, 0);
        } else if course.loss.is_finite() {
            idle += 1;
        } else {
            break;
        }
    }
    course
}

/// What a network does with its first 64 samples.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Readings {
    /// Distance of the outputs from those without σ, over the distance of the targets from the
    /// inputs, both in root mean square.
    pub linear: f64,
    /// The same for [`Network::neural`].
    pub neural: f64,
    /// Σₖ ‖hₖ₊₁ − hₖ‖² over ‖y − x‖², both in mean.
    pub path_variation: f64,
    /// ‖hₖ₊₂ − 2hₖ₊₁ + hₖ‖ over ‖hₖ₊₁ − hₖ‖, both in root mean square.
    pub bend: f64,
    /// Loss of [`Network::trend`] over that as trained, in the order of [`Smoothing::ALL`]. Not a
    /// number below 64 layers.
    pub trend: [f64; 3],
}

/// Σ ‖hₖ₊₁ − hₖ‖² and Σ ‖hₖ₊₂ − 2hₖ₊₁ + hₖ‖² along the layers.
#[derive(Default)]
struct Walk<const D: usize> {
    before: Option<Panel<f64, D>>,
    sums: [[f64; BATCH]; 2],
}

impl<const D: usize> Walk<D> {
    #[expect(
        clippy::inline_always,
        reason = "must be inlined into code that is compiled for wider vectors"
    )]
    #[inline(always)]
    fn take(&mut self, step: &Panel<f64, D>) {
        let before = self.before.as_ref().unwrap_or(step);
        for (step, before) in step.iter().zip(before) {
            for lane in 0..BATCH {
                let turn = step[lane] - before[lane];
                self.sums[0][lane] += step[lane] * step[lane];
                self.sums[1][lane] += turn * turn;
            }
        }
        self.before = Some(*step);
    }
}

impl Readings {
    /// Of a trained network.
    pub fn of<A: Activation, const D: usize>(
        network: &Network<f64, D>,
        samples: &Samples<D>,
    ) -> Self {
        let depth = network.depth();
        let neural = network.neural();
        // With one δ they are all the same.
        let kinds = if network.delta == Delta::Layered {
            3
        } else {
            1
        };
        let kinds = if depth < 64 { 0 } else { kinds };
        let smoothings = Smoothing::ALL[..kinds].iter();
        let trends: Vec<_> = smoothings.map(|kind| network.trend(*kind)).collect();
        let mut batch: [Panel<f64, D>; 2] = [[[0.0; BATCH]; D]; 2];
        let mut path = Walk::<D>::default();
        let (mut target, mut loss) = (0.0, 0.0);
        let (mut to_linear, mut to_neural, mut trend_losses) = (0.0, 0.0, [0.0; 3]);
        for number in 0..2 {
            let rows: Vec<u32> = (number * BATCH as u32..).take(BATCH).collect();
            samples.gather(&rows, &mut batch);
            let [x, y] = &batch;
            path.before = None;
            let own = forward::<A, D>(network, x, |step| path.take(step));
            target += squared_distance(x, y);
            loss += squared_distance(&own, y);
            to_linear += squared_distance(&own, &output::<Identity, D>(network, x));
            to_neural += squared_distance(&own, &output::<A, D>(&neural, x));
            for (sum, trend) in trend_losses.iter_mut().zip(&trends) {
                *sum += squared_distance(&output::<A, D>(trend, x), y);
            }
        }
        let [steps, turns] = path.sums.map(|lanes| lanes.iter().sum::<f64>());
        let pairs = depth as f64 / (depth as f64 - 1.0);
        let trend = |kind: usize| match kinds {
            0 => f64::NAN,
            kinds => trend_losses[kind.min(kinds - 1)] / loss,
        };
        Self {
            linear: (to_linear / target).sqrt(),
            neural: (to_neural / target).sqrt(),
            path_variation: steps / target,
            bend: (pairs * turns / steps).sqrt(),
            trend: std::array::from_fn(trend),
        }
    }
}
