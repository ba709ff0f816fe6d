//! A GNN layer at one node, evaluated on all possible incoming messages.

use harness_numerics::elementary::sigmoid_in_place;
use harness_numerics::kernels::axpy;
use harness_numerics::random::standard_normal;
use kit_nets::{Activation, Network, Workspace};
use kit_optimisers::{Adam, Betas};
use rand::Rng;

/// A parameter vector trained by Adam.
#[derive(Clone, Debug)]
pub struct Parameters {
    /// The current values.
    pub values: Vec<f64>,
    /// The gradient of the loss, accumulated since the last step.
    pub gradient: Vec<f64>,
    change: Vec<f64>,
    adam: Adam<f64>,
}

impl Parameters {
    /// Creates parameters with the given initial values.
    pub fn new(values: Vec<f64>) -> Self {
        let (keep, take) = ([0.9, 0.99], [0.1, 0.01]);
        Self {
            gradient: vec![0.0; values.len()],
            change: vec![0.0; values.len()],
            adam: Adam::new(values.len(), 1.0, Betas { keep, take }, 1e-8),
            values,
        }
    }

    /// Takes one Adam step and clears the gradient.
    pub fn step(&mut self, step_size: f64) {
        self.change.fill(0.0);
        self.adam.begin();
        self.adam.update(0, &mut self.change, &self.gradient);
        axpy(step_size, &self.change, &mut self.values);
        self.gradient.fill(0.0);
    }
}

/// The schedule of step sizes and objective weights during a fit.
#[derive(Clone, Copy, Debug)]
pub struct Schedule {
    completed_steps: f64,
    steps: f64,
}

impl Schedule {
    /// Creates a schedule of `steps` steps.
    pub const fn new(steps: u64) -> Self {
        Self {
            completed_steps: 0.0,
            steps: steps as f64,
        }
    }

    /// Returns the next step size and weight λ of the effect. The step size follows a
    /// cosine from 0.05 to 0, and λ decays from 0.1 to 0.001.
    pub fn advance(&mut self) -> [f64; 2] {
        let progress = self.completed_steps / self.steps;
        self.completed_steps += 1.0;
        let step_size = 0.025 * (1.0 + libm::cos(std::f64::consts::PI * progress));
        [step_size, 0.1 * libm::pow(0.01, progress)]
    }
}

/// The model P(node = 1) = σ(w · tanh(W x + b) + d), for all messages x that the node's neighbours
/// can send.
#[derive(Clone, Debug)]
pub struct Layer {
    network: Network<f64>,
    /// The parameters W (one row per input), b, w and d.
    pub parameters: Parameters,
    /// The distinct messages x, concatenated.
    pub messages: Vec<f64>,
    /// The index of each distinct message's first occurrence among all messages.
    pub rows: Vec<usize>,
    /// The index of each message among the distinct ones.
    indices: Vec<usize>,
    /// A buffer with one entry per distinct message.
    values: Vec<f64>,
    /// P(node = 1) for each x.
    pub table: Vec<f64>,
    /// The gradient of the loss with respect to each logit.
    pub slopes: Vec<f64>,
    workspace: Workspace<f64>,
}

impl Layer {
    /// Creates a layer with `units` tanh units, or the linear model σ(w · x + d) if `units` is 0.
    ///
    /// W and b are drawn with the standard deviations `deviations`, w has variance 1/length, and d
    /// is 0.
    pub fn new(
        messages: &[Vec<f64>],
        units: usize,
        deviations: [f64; 2],
        rng: &mut impl Rng,
    ) -> Self {
        let (rows, indices) = find_distinct(messages);

        let mut widths = vec![messages[0].len(), units, 1];
        widths.retain(|width| *width > 0);
        let network = Network::dense(&widths, Activation::Tanh);
        let mut values = network.normal(1.0, rng);
        if units > 0 {
            let hidden = &network.parameter_ranges()[0];
            for (range, deviation) in [&hidden.weights, &hidden.bias].into_iter().zip(deviations) {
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
            indices,
            table: vec![0.0; messages.len()],
            slopes: vec![0.0; messages.len()],
            workspace: Workspace::default(),
        }
    }

    /// Computes the table.
    pub fn forward(&mut self) {
        self.network
            .forward(&self.parameters.values, &self.messages, &mut self.workspace);
        self.values.copy_from_slice(self.workspace.outputs());
        sigmoid_in_place(&mut self.values);
        for (entry, index) in self.table.iter_mut().zip(&self.indices) {
            *entry = self.values[*index];
        }
    }

    /// Accumulates the parameter gradient, given the gradient with respect to the logits.
    pub fn backward(&mut self) {
        self.values.fill(0.0);
        for (derivative, index) in self.slopes.iter().zip(&self.indices) {
            self.values[*index] += derivative;
        }

        self.workspace.set_output_gradient(&self.values);
        self.network.backward(
            &self.parameters.values,
            &self.messages,
            &mut self.workspace,
            &mut self.parameters.gradient,
        );
    }

    /// Returns the gradient with respect to the distinct messages, and their rows. Call it after
    /// [`Layer::backward`].
    pub fn message_slopes(&mut self) -> (&[f64], &[usize]) {
        let parameters = &self.parameters.values;
        let gradient = self.network.input_gradient(parameters, &mut self.workspace);
        (gradient, &self.rows)
    }
}

/// Returns the first row of each distinct message, and each row's index among the distinct ones.
fn find_distinct(messages: &[Vec<f64>]) -> (Vec<usize>, Vec<usize>) {
    let bits = |row: usize| messages[row].iter().map(|value| value.to_bits());
    let mut rows = Vec::new();
    let mut indices = Vec::new();
    for row in 0..messages.len() {
        if let Some(index) = rows.iter().position(|other| bits(*other).eq(bits(row))) {
            indices.push(index);
        } else {
            indices.push(rows.len());
            rows.push(row);
        }
    }
    (rows, indices)
}
