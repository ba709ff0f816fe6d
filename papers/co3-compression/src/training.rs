//! How well does a network learn from gradients in few bits?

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

/// Images that networks learn from; the others are for the test.
pub(crate) const TRAINED: usize = 1400;
/// Images in a client's batch.
const BATCH: usize = 4;
/// Messages are measured at every so many steps.
const MEASURED: u64 = 40;

/// What the server gets to know of the clients' gradients.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    /// Everything.
    Sgd,
    /// Everything; it shortens a mean that is longer than 1 to that length.
    ClippedSgd,
    /// A count sketch.
    Sketch,
    /// 4-bit numbers whose scale is made after each epoch.
    Co3,
    /// 4-bit numbers whose scale each client makes at each step.
    OwnScale,
    /// Four levels of least error.
    LloydMax,
}

/// A network that is to tell digits apart.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Task {
    /// Each is half as wide as the one before.
    hidden_layers: BoundedInt<1, 4>,
    hidden_width: BoundedInt<8, 256>,
}

/// The network with its images and first parameters.
pub(crate) struct Problem {
    network: Network<f64>,
    start: Vec<f64>,
    images: Labelled,
    others: Labelled,
}

impl Shared for Task {
    const STREAMS: &'static [&'static str] = &["start"];

    type Made = Problem;

    fn datasets(&self) -> Vec<&'static str> {
        vec!["digits"]
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Problem, CellError> {
        let mut rng = setup.stream("start")?;
        let [images, others] = digits(setup.dataset("digits")?, TRAINED, &mut rng);
        let mut widths = vec![images.width];
        widths.extend((0..self.hidden_layers.get()).map(|layer| self.hidden_width.size() >> layer));
        widths.push(10);
        let network = Network::dense(&widths, Activation::Tanh);
        Ok(Problem {
            start: network.normal(1.0, &mut rng),
            network,
            images,
            others,
        })
    }

    fn bytes(made: &Problem) -> usize {
        8 * (made.start.len() + made.images.inputs.len() + made.others.inputs.len())
    }
}

/// Training with clients that each have a part of the images.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Federated {
    clients: BoundedInt<1, 350>,
    method: Method,
    /// γ of the methods that round.
    memory: Fraction,
    /// Bits an entry of the sketch; 0 for other methods.
    sketch_bits: Within<0, 64>,
    /// η at the start; it falls linearly to 0.
    step_size: Positive,
}

/// What becomes of the gradients on their way.
enum Channel {
    Open,
    Clipped,
    Sketched(Sketch),
    Rounded(Co3),
}

/// A network in training.
struct Federation<'a> {
    parameters: Vec<f64>,
    clients: Vec<Training<'a, f64>>,
    order: ChaCha8Rng,
    channel: Channel,
    gradients: Vec<f64>,
    mean: Vec<f64>,
    steps: u64,
    /// Bits an entry of the messages that were measured.
    lengths: Vec<f64>,
}

impl<'a> Federation<'a> {
    fn new(problem: &'a Problem, clients: usize, channel: Channel, order: ChaCha8Rng) -> Self {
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
            order,
            channel,
            gradients: vec![0.0; clients * start.len()],
            mean: vec![0.0; start.len()],
            steps: 0,
            lengths: Vec::new(),
        }
    }

    fn step(&mut self, step_size: f64) {
        let size = self.mean.len();
        if let Channel::Rounded(co3) = &mut self.channel {
            let rows = self.gradients.chunks_exact_mut(size);
            for (client, gradient) in self.clients.iter_mut().zip(rows) {
                gradient.copy_from_slice(client.gradient(&self.parameters, &mut self.order));
            }
            co3.exchange(&self.gradients, &mut self.mean);
            if self.steps.is_multiple_of(MEASURED) {
                self.lengths.push(co3.code_length());
            }
            if self.clients[0].batches.is_at_start() {
                co3.end_epoch();
            }
        } else {
            self.mean.fill(0.0);
            let share = 1.0 / self.clients.len() as f64;
            for client in &mut self.clients {
                let gradient = client.gradient(&self.parameters, &mut self.order);
                axpy(share, gradient, &mut self.mean);
            }
        }
        let mut factor = step_size;
        match &mut self.channel {
            Channel::Sketched(sketch) => sketch.pass(&mut self.mean),
            Channel::Clipped => factor /= norm(&self.mean).max(1.0),
            Channel::Open | Channel::Rounded(_) => {}
        }
        axpy(-factor, &self.mean, &mut self.parameters);
        self.steps += 1;
    }
}

impl Federated {
    fn channel(
        &self,
        network: &Network<f64>,
        cell: &CellContext<'_>,
    ) -> Result<Channel, CellError> {
        let design = match self.method {
            Method::Sgd => return Ok(Channel::Open),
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
        let places = network.places().iter();
        let sizes = places.flat_map(|places| [places.weights.len(), places.bias.len()]);
        let sizes: Vec<usize> = sizes.collect();
        let co3 = Co3::new(design, *self.memory, self.clients.size(), &sizes);
        Ok(Channel::Rounded(co3))
    }
}

impl Experiment for Federated {
    fn validate(&self) -> Result<(), AxisError> {
        let fits = (self.method == Method::Sketch) == (*self.sketch_bits > 0.0);
        let refused = || AxisError::invalid("sketch-bits", "above 0 for `sketch`, 0 for others");
        fits.then_some(()).ok_or_else(refused)
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let problem = cell.shared::<Task>()?;
        let Problem {
            network,
            images,
            others,
            ..
        } = &*problem;
        let channel = self.channel(network, cell)?;
        let (clients, order) = (self.clients.size(), cell.stream("order")?);
        let mut federation = Federation::new(&problem, clients, channel, order);
        let mut workspace = Workspace::default();
        let last = cell.last_step() as f64;
        let ended = cell.run_steps(
            &mut federation,
            |federation| federation.step(*self.step_size * (1.0 - federation.steps as f64 / last)),
            |federation, _| {
                network.forward(&federation.parameters, &images.inputs, &mut workspace);
                [("loss", Examples::from(images).mean_loss(&mut workspace))]
            },
        )?;
        network.forward(&federation.parameters, &others.inputs, &mut workspace);
        let accuracy = Examples::from(others).accuracy(&workspace);
        let length = match federation.channel {
            Channel::Open | Channel::Clipped => 32.0,
            Channel::Sketched(_) => *self.sketch_bits,
            Channel::Rounded(_) => {
                federation.lengths.iter().sum::<f64>() / federation.lengths.len() as f64
            }
        };
        cell.scalars(&[("accuracy", accuracy), ("length", length)])?;
        Ok(ended)
    }
}
