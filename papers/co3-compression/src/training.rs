//! Federated training of a network with compressed gradients.

use harness_cell::ranges::{BoundedInt, Fraction, Positive, Within};
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Setup, Shared};
use harness_numerics::kernels::{axpy, norm};
use kit_nets::{Activation, Network, Targets, Workspace};
use kit_tables::Labelled;
use kit_training::{Batches, Examples, Training, digits};
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::co3::{Co3, Design};
use crate::sketch::Sketch;

/// The number of training images. The rest form the test set.
pub(crate) const TRAINING_IMAGES: usize = 1400;
/// The number of digit classes.
pub(crate) const CLASSES: usize = 10;
/// The batch size of each client.
const BATCH: usize = 4;
/// The number of steps between measurements of the message length.
const MEASURE_EVERY: u64 = 40;

/// The method that sends the clients' gradients to the server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    /// Uncompressed.
    Sgd,
    /// Uncompressed, with the mean gradient clipped to norm 1.
    ClippedSgd,
    /// A count sketch.
    Sketch,
    /// 4-bit floats whose scale is updated after each epoch.
    Co3,
    /// 4-bit floats whose scale each client updates at every step.
    OwnScale,
    /// Four Lloyd–Max levels.
    LloydMax,
}

/// A set-up with a network that classifies digits.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct DigitsSetup {
    /// The number of hidden layers, each half as wide as the previous one.
    hidden_layers: BoundedInt<1, 4>,
    hidden_width: BoundedInt<8, 256>,
}

/// The network with its initial parameters, training images and test images.
pub(crate) struct Problem {
    network: Network<f64>,
    start: Vec<f64>,
    images: Labelled,
    test: Labelled,
}

impl Shared for DigitsSetup {
    const STREAMS: &'static [&'static str] = &["start"];

    type Made = Problem;

    fn datasets(&self) -> Vec<&'static str> {
        vec!["digits"]
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Problem, CellError> {
        let mut rng = setup.stream("start")?;
        let [images, test] = digits(setup.dataset("digits")?, TRAINING_IMAGES, &mut rng);

        let mut widths = vec![images.width];
        widths.extend((0..self.hidden_layers.get()).map(|layer| self.hidden_width.size() >> layer));
        widths.push(CLASSES);
        let network = Network::dense(&widths, Activation::Tanh);
        Ok(Problem {
            start: network.normal(1.0, &mut rng),
            network,
            images,
            test,
        })
    }

    fn bytes(shared: &Problem) -> usize {
        8 * (shared.start.len() + shared.images.inputs.len() + shared.test.inputs.len())
    }
}

/// Trains the network with the images partitioned across the clients.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct FederatedTraining {
    clients: BoundedInt<1, 350>,
    method: Method,
    /// The error-feedback factor γ of the quantising methods.
    memory: Fraction,
    /// The bits per entry of the sketch. Must be 0 for other methods.
    sketch_bits: Within<0, 64>,
    /// The initial step size η, which decays linearly to 0.
    step_size: Positive,
}

/// The transformation applied to gradients between the clients and the update.
enum Channel {
    Uncompressed,
    Clipped,
    Sketched(Sketch),
    Quantised(Co3),
}

/// The state of federated training.
struct Federation<'a> {
    parameters: Vec<f64>,
    clients: Vec<Training<'a, f64>>,
    rng: ChaCha8Rng,
    channel: Channel,
    gradients: Vec<f64>,
    mean: Vec<f64>,
    steps: u64,
    /// The bits per entry of each measured message.
    lengths: Vec<f64>,
}

impl<'a> Federation<'a> {
    /// Partitions the images into equal consecutive blocks, one per client, and drops the
    /// remainder.
    fn new(problem: &'a Problem, clients: usize, channel: Channel, rng: ChaCha8Rng) -> Self {
        let Problem {
            network,
            start,
            images,
            ..
        } = problem;

        let rows = images.rows() / clients;
        let inputs = images.inputs.chunks_exact(rows * images.width);
        let parts = inputs.zip(images.classes.chunks_exact(rows)).take(clients);
        let training = parts.map(|(inputs, classes)| {
            let part = Examples {
                width: images.width,
                inputs,
                targets: Targets::Classes(classes),
            };
            Training::new(network, part, Batches::of_epochs(rows, BATCH))
        });

        Self {
            clients: training.collect(),
            parameters: start.clone(),
            rng,
            channel,
            gradients: vec![0.0; clients * start.len()],
            mean: vec![0.0; start.len()],
            steps: 0,
            lengths: Vec::new(),
        }
    }

    /// Sends one batch gradient per client through the channel, and descends along their mean.
    fn step(&mut self, step_size: f64) {
        let size = self.mean.len();
        if let Channel::Quantised(co3) = &mut self.channel {
            let rows = self.gradients.chunks_exact_mut(size);
            for (client, gradient) in self.clients.iter_mut().zip(rows) {
                gradient.copy_from_slice(client.gradient(&self.parameters, &mut self.rng));
            }
            co3.exchange(&self.gradients, &mut self.mean);
            if self.steps.is_multiple_of(MEASURE_EVERY) {
                self.lengths.push(co3.code_length());
            }
            if self.clients[0].batches.is_at_start() {
                co3.end_epoch();
            }
        } else {
            self.mean.fill(0.0);
            let weight = 1.0 / self.clients.len() as f64;
            for client in &mut self.clients {
                let gradient = client.gradient(&self.parameters, &mut self.rng);
                axpy(weight, gradient, &mut self.mean);
            }
        }

        let mut factor = step_size;
        match &mut self.channel {
            Channel::Sketched(sketch) => sketch.pass(&mut self.mean),
            Channel::Clipped => factor /= norm(&self.mean).max(1.0),
            Channel::Uncompressed | Channel::Quantised(_) => {}
        }
        axpy(-factor, &self.mean, &mut self.parameters);
        self.steps += 1;
    }
}

impl FederatedTraining {
    fn channel(
        &self,
        network: &Network<f64>,
        cell: &CellContext<'_>,
    ) -> Result<Channel, CellError> {
        let design = match self.method {
            Method::Sgd => return Ok(Channel::Uncompressed),
            Method::ClippedSgd => return Ok(Channel::Clipped),
            Method::Sketch => {
                let mut rng = cell.stream("sketch")?;
                let sketch = Sketch::new(network.parameters(), *self.sketch_bits, &mut rng);
                return Ok(Channel::Sketched(sketch));
            }
            Method::Co3 => Design::Shared,
            Method::OwnScale => Design::Own,
            Method::LloydMax => Design::LloydMax,
        };

        let sizes: Vec<usize> = network
            .parameter_ranges()
            .iter()
            .flat_map(|ranges| [ranges.weights.len(), ranges.bias.len()])
            .collect();
        let co3 = Co3::new(design, *self.memory, self.clients.size(), &sizes);
        Ok(Channel::Quantised(co3))
    }
}

impl Experiment for FederatedTraining {
    fn validate(&self) -> Result<(), AxisError> {
        if (self.method == Method::Sketch) != (*self.sketch_bits > 0.0) {
            return Err(AxisError::invalid(
                "sketch-bits",
                "must be positive if `method` is `sketch`, and 0 otherwise",
            ));
        }
        Ok(())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let problem = cell.shared::<DigitsSetup>()?;
        let Problem {
            network,
            images,
            test,
            ..
        } = &*problem;
        let channel = self.channel(network, cell)?;
        let rng = cell.stream("order")?;
        let mut federation = Federation::new(&problem, self.clients.size(), channel, rng);

        let mut workspace = Workspace::default();
        let last = cell.last_step() as f64;
        let outcome = cell.run_steps(
            &mut federation,
            |federation| federation.step(*self.step_size * (1.0 - federation.steps as f64 / last)),
            |federation, _| {
                network.forward(&federation.parameters, &images.inputs, &mut workspace);
                [("loss", Examples::from(images).mean_loss(&mut workspace))]
            },
        )?;

        network.forward(&federation.parameters, &test.inputs, &mut workspace);
        let accuracy = Examples::from(test).accuracy(&workspace);
        let length = match federation.channel {
            Channel::Uncompressed | Channel::Clipped => 32.0,
            Channel::Sketched(_) => *self.sketch_bits,
            Channel::Quantised(_) => {
                federation.lengths.iter().sum::<f64>() / federation.lengths.len() as f64
            }
        };
        cell.scalars(&[("accuracy", accuracy), ("length", length)])?;
        Ok(outcome)
    }
}
