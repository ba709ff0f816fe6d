//! The methods that are compared, and their updates.

use harness_numerics::dense::LeastSquares;
use harness_numerics::kernels::vectorised_call;
use harness_numerics::products::{View, add_product};
use harness_numerics::real::Real;
use kit_optimisers::{Adam, Betas, Momentum, descend};
use kit_training::Examples;
use serde::Deserialize;

use crate::altmin::CodeSteps;
use crate::memory::Memory as CoactivationMemory;
use crate::network::{Network, Pass, layer_inputs};

/// The training method.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Method {
    /// Online alternating minimisation with the released step sizes, and Adam on the weights.
    Altmin,
    /// Like `Altmin`, with full gradient steps on the codes.
    AltminFull,
    /// Like `AltminFull`, with SGD on the weights.
    AltminPlain,
    /// Frozen codes and hidden weights. Adam trains only the output layer.
    Frozen,
    /// Offline: after each full-batch code update, the hidden layers are solved by least squares.
    OfflineExact,
    /// Offline: one full-batch step of `AltminFull` per epoch.
    OfflineSteps,
    /// Backpropagation with Adam.
    Adam,
    /// Backpropagation with momentum.
    Momentum,
    /// Backpropagation with plain SGD.
    Sgd,
    /// Like `Sgd`, with 3 times the step size in the hidden layers.
    #[serde(rename = "sgd-3")]
    Sgd3,
    /// Like `Sgd`, with 10 times the step size in the hidden layers.
    #[serde(rename = "sgd-10")]
    Sgd10,
}

impl Method {
    /// Returns the batch size for a training set of `examples` examples.
    pub const fn batch(self, examples: usize) -> usize {
        match self {
            Self::OfflineExact | Self::OfflineSteps => examples,
            _ => 32,
        }
    }

    /// Returns the code updates, or `None` for backpropagation.
    const fn code_steps(self) -> Option<CodeSteps> {
        match self {
            Self::Altmin => Some(CodeSteps::RELEASED),
            Self::AltminFull | Self::AltminPlain | Self::OfflineExact | Self::OfflineSteps => {
                Some(CodeSteps::FULL)
            }
            Self::Frozen => Some(CodeSteps::NONE),
            Self::Adam | Self::Momentum | Self::Sgd | Self::Sgd3 | Self::Sgd10 => None,
        }
    }

    /// Returns the factor by which the SGD variants scale a hidden layer's gradient.
    fn hidden_factor(self, units: usize) -> f64 {
        match self {
            // Undo the averaging of squared errors over units.
            Self::AltminPlain => units as f64 / 2.0,
            Self::Sgd3 => 3.0,
            Self::Sgd10 => 10.0,
            _ => 1.0,
        }
    }
}

/// The per-example ridge penalty on the weight change in the least-squares solve.
const RIDGE: f64 = 0.01;
/// The number of output-layer steps after each least-squares solve.
const OUTPUT_STEPS: usize = 10;

/// Training state.
#[derive(Clone, Debug)]
pub struct Training<T> {
    /// The network.
    pub network: Network<T>,
    pass: Pass<T>,
    /// The training method.
    pub method: Method,
    /// Code updates that override the method's own.
    code_steps: Option<CodeSteps>,
    /// The memory of each hidden layer in AM-mem. It is empty for the other methods.
    memories: Vec<CoactivationMemory<T>>,
    step_size: T,
    adam: Adam<T>,
    momentum: Momentum<T>,
}

impl<T: Real> Training<T> {
    /// Creates the training state.
    pub fn new(network: Network<T>, method: Method, step_size: f64) -> Self {
        let count = network.parameters.len();
        Self {
            network,
            pass: Pass::default(),
            method,
            code_steps: None,
            memories: Vec::new(),
            step_size: T::from_f64(step_size),
            adam: Adam::new(count, step_size, Betas::DEFAULT, 1e-8),
            momentum: Momentum::new(count, T::from_f64(0.9), T::ZERO),
        }
    }

    /// Creates the paper's AM-Adam with the given code updates.
    pub fn am_adam(network: Network<T>, steps: CodeSteps, step_size: f64) -> Self {
        Self {
            code_steps: Some(steps),
            ..Self::new(network, Method::Altmin, step_size)
        }
    }

    /// Creates the paper's AM-mem, which fits each hidden layer to all codes seen so far. Adam with
    /// `step_size` trains the output layer.
    pub fn am_mem(network: Network<T>, steps: CodeSteps, step_size: f64) -> Self {
        Self {
            memories: (0..network.hidden())
                .map(|l| CoactivationMemory::new(network.shape(l)))
                .collect(),
            ..Self::am_adam(network, steps, step_size)
        }
    }

    /// Updates the network on one batch.
    pub fn update(&mut self, batch: Examples<'_, T>) {
        match self.code_steps.or(self.method.code_steps()) {
            Some(steps) if !self.memories.is_empty() => return self.fit_memories(batch, steps),
            Some(steps) => self.pass.alternate(&self.network, batch, steps),
            None => self.pass.backpropagate(&self.network, batch),
        }

        match self.method {
            Method::OfflineExact => self.solve_layers(batch),
            Method::Momentum => {
                let (parameters, gradient) = (&mut self.network.parameters, &self.pass.gradient);
                self.momentum.step(self.step_size, parameters, gradient);
            }
            Method::AltminPlain | Method::Sgd | Method::Sgd3 | Method::Sgd10 => self.sgd_step(),
            _ => self.adam_step(0),
        }
    }

    /// Takes an SGD step, with the hidden layers' gradients scaled by the method's factor.
    fn sgd_step(&mut self) {
        for layer in 0..self.network.hidden() {
            let units = self.network.shape(layer).1;
            let factor = T::from_f64(self.method.hidden_factor(units));
            for derivative in &mut self.pass.gradient[self.network.place(layer)] {
                *derivative *= factor;
            }
        }

        let parameters = &mut self.network.parameters;
        descend(self.step_size, parameters, &self.pass.gradient);
    }

    /// Takes one step of AM-mem.
    fn fit_memories(&mut self, batch: Examples<'_, T>, steps: CodeSteps) {
        let hidden = self.network.hidden();
        self.pass.update_codes(&self.network, batch, steps);
        self.pass.fit(&self.network, batch, hidden);
        let output_layer = self.network.place(hidden);
        self.adam_step(output_layer.start);

        for (layer, memory) in self.memories.iter_mut().enumerate() {
            let inputs = layer_inputs(&self.pass.layers, batch.inputs, layer);
            memory.add(inputs, &self.pass.layers[layer].codes);
            let range = self.network.place(layer);
            memory.sweep(&mut self.network.parameters[range]);
        }
    }

    /// Takes an Adam step on the parameters from index `start` on.
    fn adam_step(&mut self, start: usize) {
        let parameters = &mut self.network.parameters[start..];
        let gradient = &self.pass.gradient[start..];
        self.adam.begin();
        vectorised_call(
            #[inline(always)]
            || self.adam.update(start, parameters, gradient),
        );
    }

    /// Fits each hidden layer to its codes by least squares, regularised towards its current
    /// weights. Then takes several steps on the output layer.
    fn solve_layers(&mut self, batch: Examples<'_, T>) {
        let hidden = self.network.hidden();
        for layer in 0..hidden {
            let (width, units) = self.network.shape(layer);
            let inputs = layer_inputs(&self.pass.layers, batch.inputs, layer);
            let solver = ridge_solver(inputs, batch.rows(), width);

            let range = self.network.place(layer);
            let gradient = &self.pass.gradient[range.clone()];
            let weights = &mut self.network.parameters[range];
            for unit in 0..units {
                let derivatives = gradient.iter().skip(unit).step_by(units);
                let errors: Vec<f64> = derivatives
                    .map(|g| g.to_f64() * units as f64 / 2.0)
                    .collect();
                let weights = weights.iter_mut().skip(unit).step_by(units);
                for (weight, change) in weights.zip(solver.solve(&errors)) {
                    *weight -= T::from_f64(change);
                }
            }
        }

        for _ in 0..OUTPUT_STEPS {
            self.pass.fit(&self.network, batch, hidden);
            let output_layer = self.network.place(hidden);
            self.adam_step(output_layer.start);
        }
    }

    /// Returns the fraction of correctly classified examples.
    pub fn accuracy(&mut self, inputs: &[T], classes: &[u32]) -> f64 {
        self.pass.forward(&self.network, inputs);
        let outputs = self.pass.outputs(&self.network, inputs);
        let width = outputs.len() / classes.len();
        kit_nets::loss::count_correct(outputs, width, classes) as f64 / classes.len() as f64
    }
}

/// Returns a solver for `XᵀX/rows + RIDGE·I`, where X holds a layer's inputs.
fn ridge_solver<T: Real>(inputs: &[T], rows: usize, width: usize) -> LeastSquares {
    let mut products = vec![T::ZERO; width * width];
    add_product(
        View::transposed(inputs, width),
        inputs,
        rows,
        width,
        &mut products,
    );

    let mut solver = LeastSquares::new(width, 0.0);
    for (index, row) in products.chunks_exact(width).enumerate() {
        let mut column: Vec<f64> = row.iter().map(|x| x.to_f64() / rows as f64).collect();
        column[index] += RIDGE;
        solver.push(&column);
    }
    solver
}
