//! One layer of a graph neural network at one node, evaluated for all messages that can arrive.

use harness_numerics::elementary::sigmoid_in_place;
use harness_numerics::kernels::axpy;
use harness_numerics::random::standard_normal;
use kit_nets::{Activation, Network, Workspace};
use kit_optimisers::{Adam, Memories};
use rand::Rng;

/// Parameters that Adam trains.
#[derive(Clone, Debug)]
pub struct Parameters {
    /// Their values.
    pub values: Vec<f64>,
    /// The gradient of the loss, added up since the last step.
    pub gradient: Vec<f64>,
    change: Vec<f64>,
    adam: Adam<f64>,
}

impl Parameters {
    /// With these values at first.
    pub fn new(values: Vec<f64>) -> Self {
        let (keep, take) = ([0.9, 0.99], [0.1, 0.01]);
        Self {
            gradient: vec![0.0; values.len()],
            change: vec![0.0; values.len()],
            adam: Adam::new(values.len(), 1.0, Memories { keep, take }, 1e-8),
            values,
        }
    }

    /// One step against the gradient.
    pub fn step(&mut self, step_size: f64) {
        self.change.fill(0.0);
        self.adam.begin();
        self.adam.update(0, &mut self.change, &self.gradient);
        axpy(step_size, &self.change, &mut self.values);
        self.gradient.fill(0.0);
    }
}

/// How a fit goes on over a number of steps.
#[derive(Clone, Copy, Debug)]
pub struct Schedule {
    done: f64,
    steps: f64,
}

impl Schedule {
    /// So many steps.
    pub const fn new(steps: u64) -> Self {
        let (done, steps) = (0.0, steps as f64);
        Self { done, steps }
    }

    /// The step size, which falls from 0.05 to 0 like a cosine, and how hard a causal quantity is
    /// pushed, which falls from 0.1 to 0.001.
    pub fn advance(&mut self) -> [f64; 2] {
        let progress = self.done / self.steps;
        self.done += 1.0;
        let step_size = 0.025 * (1.0 + libm::cos(std::f64::consts::PI * progress));
        [step_size, 0.1 * libm::pow(0.01, progress)]
    }
}

/// P(node = 1) = σ(w · tanh(W x + b) + d) for all messages x that its neighbours can send.
#[derive(Clone, Debug)]
pub struct Layer {
    network: Network<f64>,
    /// W with a row for each input, b, w and d.
    pub parameters: Parameters,
    /// The distinct x, one after another.
    pub messages: Vec<f64>,
    /// Where each of them first stands among all x.
    pub rows: Vec<usize>,
    /// The place of each x among the distinct ones.
    places: Vec<usize>,
    /// One number for each distinct x.
    values: Vec<f64>,
    /// P(node = 1) for each x.
    pub table: Vec<f64>,
    /// How the loss depends on each logit.
    pub slopes: Vec<f64>,
    workspace: Workspace<f64>,
}

impl Layer {
    /// With so many tanh units, or none for σ(w · x + d). W and b start with these deviations, w
    /// with variance 1 over its length, and d at 0.
    pub fn new(
        messages: &[Vec<f64>],
        units: usize,
        deviations: [f64; 2],
        rng: &mut impl Rng,
    ) -> Self {
        let bits = |row: usize| messages[row].iter().map(|value| value.to_bits());
        let (mut rows, mut places) = (Vec::new(), Vec::new());
        for row in 0..messages.len() {
            let known = rows.iter().position(|other| bits(*other).eq(bits(row)));
            places.push(known.unwrap_or(rows.len()));
            rows.extend(known.is_none().then_some(row));
        }
        let widths = [messages[0].len(), units, 1];
        let widths = widths.into_iter().filter(|width| *width > 0);
        let network = Network::dense(&widths.collect::<Vec<_>>(), Activation::Tanh);
        let mut values = network.normal(1.0, rng);
        if units > 0 {
            let places = &network.places()[0];
            for (range, deviation) in [&places.weights, &places.bias].into_iter().zip(deviations) {
                for value in &mut values[range.clone()] {
                    *value = deviation * standard_normal(rng);
                }
            }
        }
        Self {
            network,
            parameters: Parameters::new(values),
            messages: rows.iter().flat_map(|row| messages[*row].clone()).collect(),
            values: vec![0.0; rows.len()],
            rows,
            places,
            table: vec![0.0; messages.len()],
            slopes: vec![0.0; messages.len()],
            workspace: Workspace::default(),
        }
    }

    /// Computes the table.
    pub fn forward(&mut self) {
        let (parameters, workspace) = (&self.parameters.values, &mut self.workspace);
        self.network.forward(parameters, &self.messages, workspace);
        self.values.copy_from_slice(workspace.outputs());
        sigmoid_in_place(&mut self.values);
        for (entry, place) in self.table.iter_mut().zip(&self.places) {
            *entry = self.values[*place];
        }
    }

    /// Adds the gradient, given the slopes.
    pub fn backward(&mut self) {
        let (own, workspace) = (&mut self.parameters, &mut self.workspace);
        self.values.fill(0.0);
        for (slope, place) in self.slopes.iter().zip(&self.places) {
            self.values[*place] += slope;
        }
        workspace.set_output_slopes(&self.values);
        let (network, messages) = (&self.network, &self.messages);
        network.backward(&own.values, messages, workspace, &mut own.gradient);
    }

    /// After that: how the loss depends on the distinct messages, and their rows.
    pub fn message_slopes(&mut self) -> (&[f64], &[usize]) {
        let parameters = &self.parameters.values;
        let slopes = self.network.input_slopes(parameters, &mut self.workspace);
        (slopes, &self.rows)
    }
}
