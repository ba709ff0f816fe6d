//! Figures 1 to 3: fifty clients train a ReLU classifier on MNIST. The figures share this
//! experiment, and vary the width, the local steps and the depth.
//!
//! Section 6 of the paper gives the clients, the partitions and the networks' sizes. Section 6 of
//! `SHEET.md` says how we inferred the other settings.

mod data;
mod federation;
mod network;

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use harness_numerics::normal::normal_vector;
use kit_vision::Sequential;
use rand::Rng;
use serde::Deserialize;

pub(crate) use self::data::Mnist;
use self::data::Partition;
use self::federation::{Client, Federation};
use self::network::{Network, Tally};
use crate::local::{Averages, Method};

/// The number of clients K.
const CLIENTS: usize = 50;

/// A plotted value is the mean over the server's weights at the start of this many rounds.
const WINDOW: usize = 10;

/// Records the test accuracy and the training loss against the number of local steps.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Classification {
    partition: Partition,
    depth: BoundedInt<1, 20>,
    width: BoundedInt<1, 65_536>,
    local_steps: BoundedInt<1, 1000>,
    step_size: Positive,
    batch: BoundedInt<1, 1000>,
    initialisation: Initialisation,
    #[serde(default)]
    averages: Averages,
}

/// The distribution of the initial parameters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Initialisation {
    /// PyTorch's default: weights and biases are uniform within ±1/√fan-in.
    Uniform,
    /// Normal weights with the variance 2/fan-in, and zero biases.
    He,
}

impl Experiment for Classification {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let shared = cell.shared::<Mnist>()?;
        let data = match (*shared).as_ref().map_err(String::clone) {
            Ok(data) => data,
            Err(reason) => return Ok(Outcome::Skipped { reason }),
        };

        let hidden = vec![self.width.size(); self.depth.size()];
        let widths = [&[data.pixels][..], &hidden, &[data.classes]].concat();
        let network = Network::new(&widths, data::SHIFT);
        let parameters = self.initial(&widths, &mut cell.stream("weights")?);
        let weights = network.import(&parameters);

        let mut clients = Vec::new();
        let rng = &mut cell.stream("images")?;
        for images in self.partition.split(&data.training, rng) {
            let rng = cell.substream("batches", &format!("client={}", clients.len()))?;
            clients.push(Client::new(images, self.batch.size(), rng));
        }
        let method = Method {
            averages: self.averages,
            ..Method::plain(*self.step_size, self.local_steps.size())
        };
        let mut federation = Federation::new(method, network, weights, clients);

        // Each round is scored on another tenth of the images, so that a window covers them all.
        let mut scores: Vec<[Tally; 2]> = Vec::new();
        let mut rounds = 0;
        for &step in cell.checkpoints() {
            let end = (step as usize).div_ceil(method.local_steps).max(1);
            while rounds < end {
                cell.check_stop()?;
                if rounds + WINDOW >= end {
                    scores.push([&data.training, &data.test].map(|images| {
                        federation.score(images.iter().skip(rounds % WINDOW).step_by(WINDOW))
                    }));
                }
                federation.round();
                rounds += 1;
            }

            let window = &scores[scores.len().saturating_sub(WINDOW)..];
            let [training, test] = [0, 1].map(|set| Tally::sum(window.iter().map(|s| s[set])));
            let metrics = [("accuracy", test.accuracy()), ("loss", training.loss())];
            cell.at(step, &metrics)?;
        }

        let last = federation.score(data.test.iter());
        cell.scalar("last-accuracy", last.accuracy())?;
        Ok(Outcome::Done)
    }
}

impl Classification {
    /// Draws the parameters, in the layout of [`Sequential::dense`].
    fn initial(&self, widths: &[usize], rng: &mut impl Rng) -> Vec<f32> {
        if self.initialisation == Initialisation::Uniform {
            return Sequential::dense(widths).initial(rng);
        }

        let mut parameters = Vec::new();
        for (inputs, outputs) in widths.iter().zip(&widths[1..]) {
            let deviation = (2.0 / *inputs as f64).sqrt();
            let normals = normal_vector(rng, 1.0, inputs * outputs);
            parameters.extend(normals.iter().map(|z| (deviation * z) as f32));
            parameters.resize(parameters.len() + outputs, 0.0);
        }
        parameters
    }
}
