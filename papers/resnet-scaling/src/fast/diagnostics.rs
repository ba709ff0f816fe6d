//! Diagnostics of a trained network: the errors of the two ODEs, and the shape of its hidden path.

use super::network::{Activation, Delta, Identity, Network, Smoothing, WINDOWS};
use super::passes::{BATCH, Panel, forward, output, squared_distance};
use crate::problems::data::Samples;

/// The number of batches on which a network is evaluated.
const BATCHES: u32 = 2;

/// The depth from which every window of [`Network::trend`] averages at least two layers.
pub(crate) const MIN_SMOOTHED_DEPTH: usize = 2 * WINDOWS;

/// Diagnostics of a network on the first 64 samples.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Diagnostics {
    /// The root-mean-square distance between the outputs with and without σ, relative to that
    /// between the targets and the inputs.
    pub linear: f64,
    /// The same distance for the outputs of [`Network::neural`].
    pub neural: f64,
    /// The mean of Σₖ ‖hₖ₊₁ − hₖ‖², relative to the mean of ‖y − x‖².
    pub path_variation: f64,
    /// The root mean square of ‖hₖ₊₂ − 2hₖ₊₁ + hₖ‖, relative to that of ‖hₖ₊₁ − hₖ‖.
    pub bend: f64,
    /// The loss of [`Network::trend`] relative to the trained loss, in the order of
    /// [`Smoothing::ALL`]. NaN below 64 layers.
    pub trend: [f64; 3],
}

/// An accumulator of Σ ‖hₖ₊₁ − hₖ‖² and Σ ‖hₖ₊₂ − 2hₖ₊₁ + hₖ‖² over the layers.
#[derive(Default)]
struct PathVariation<const D: usize> {
    previous: Option<Panel<f64, D>>,
    sums: [[f64; BATCH]; 2],
}

impl<const D: usize> PathVariation<D> {
    #[expect(
        clippy::inline_always,
        reason = "must be inlined into code that is compiled for wider vectors"
    )]
    #[inline(always)]
    fn add_step(&mut self, step: &Panel<f64, D>) {
        let previous = self.previous.as_ref().unwrap_or(step);
        for (step, previous) in step.iter().zip(previous) {
            for lane in 0..BATCH {
                let second_difference = step[lane] - previous[lane];
                self.sums[0][lane] += step[lane] * step[lane];
                self.sums[1][lane] += second_difference * second_difference;
            }
        }
        self.previous = Some(*step);
    }
}

impl Diagnostics {
    /// Computes the diagnostics of a trained network.
    pub fn of<A: Activation, const D: usize>(
        network: &Network<f64, D>,
        samples: &Samples<D>,
    ) -> Self {
        let neural = network.neural();
        let smoothed = smoothed_networks(network);

        // All these are sums of squared distances over the samples.
        let mut path = PathVariation::<D>::default();
        let mut target_distance = 0.0;
        let mut linear_distance = 0.0;
        let mut neural_distance = 0.0;
        let mut loss = 0.0;
        let mut smoothed_losses = [0.0; 3];

        let mut batch: [Panel<f64, D>; 2] = [[[0.0; BATCH]; D]; 2];
        for batch_index in 0..BATCHES {
            gather(samples, batch_index, &mut batch);
            let [x, y] = &batch;
            path.previous = None;
            let outputs = forward::<A, D>(network, x, |step| path.add_step(step));

            target_distance += squared_distance(x, y);
            loss += squared_distance(&outputs, y);
            linear_distance += squared_distance(&outputs, &output::<Identity, D>(network, x));
            neural_distance += squared_distance(&outputs, &output::<A, D>(&neural, x));
            for (sum, smooth) in smoothed_losses.iter_mut().zip(&smoothed) {
                *sum += squared_distance(&output::<A, D>(smooth, x), y);
            }
        }

        // A path has L steps, but only L − 1 second differences.
        let [steps, second_differences] = path.sums.map(|lanes| lanes.iter().sum::<f64>());
        let depth = network.depth() as f64;
        let count_ratio = depth / (depth - 1.0);
        Self {
            linear: (linear_distance / target_distance).sqrt(),
            neural: (neural_distance / target_distance).sqrt(),
            path_variation: steps / target_distance,
            bend: (count_ratio * second_differences / steps).sqrt(),
            trend: match smoothed.len() {
                0 => [f64::NAN; 3],
                1 => [smoothed_losses[0] / loss; 3],
                _ => smoothed_losses.map(|smoothed_loss| smoothed_loss / loss),
            },
        }
    }
}

/// Returns the error of the neural ODE with the constant c, in the unit of [`Diagnostics::linear`].
pub(crate) fn neural_error<A: Activation, const D: usize>(
    network: &Network<f64, D>,
    samples: &Samples<D>,
    constant: f64,
) -> f64 {
    let neural = network.neural_with(constant);
    let mut target_distance = 0.0;
    let mut neural_distance = 0.0;

    let mut batch: [Panel<f64, D>; 2] = [[[0.0; BATCH]; D]; 2];
    for batch_index in 0..BATCHES {
        gather(samples, batch_index, &mut batch);
        let [x, y] = &batch;
        let outputs = output::<A, D>(network, x);
        target_distance += squared_distance(x, y);
        neural_distance += squared_distance(&outputs, &output::<A, D>(&neural, x));
    }
    (neural_distance / target_distance).sqrt()
}

/// Copies the batch of consecutive samples with this index.
fn gather<const D: usize>(samples: &Samples<D>, index: u32, batch: &mut [Panel<f64, D>; 2]) {
    let rows: Vec<u32> = (index * BATCH as u32..).take(BATCH).collect();
    samples.gather(&rows, batch);
}

/// Returns the distinct smoothings of a network, or none if it is too shallow.
fn smoothed_networks<const D: usize>(network: &Network<f64, D>) -> Vec<Network<f64, D>> {
    if network.depth() < MIN_SMOOTHED_DEPTH {
        Vec::new()
    } else if network.delta == Delta::Layered {
        Smoothing::ALL.map(|kind| network.trend(kind)).into()
    } else {
        // With a single δ, all smoothings coincide.
        vec![network.trend(Smoothing::Signed)]
    }
}
