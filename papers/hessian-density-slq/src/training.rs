//! Small digit classifiers: SGD, and the training loss with its gradient and Hessian. The
//! statistics of batch normalisation are either differentiated or held constant.

use std::collections::VecDeque;

use harness_numerics::kernels::{axpy, dot, squared_norm};
use kit_nets::{Activation, Network, Normalisation, Tangents, Targets, Workspace};
use kit_tables::{Labelled, Moments};
use kit_training::{Batches, Examples, Training};
use rand::Rng;
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

/// The number of classes.
pub const CLASSES: usize = 10;

/// The batch size.
pub const BATCH: usize = 25;

/// The preprocessing of the images.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Inputs {
    /// None.
    Raw,
    /// The mean image is subtracted.
    Centred,
    /// The images are scaled to the mean square of the centred images.
    Scaled,
}

impl Inputs {
    fn apply(self, images: &mut Labelled) {
        let width = images.width;
        let moments = Moments::of(width, images.inputs.chunks_exact(width));
        let mut centred = images.inputs.clone();
        moments.centre(&mut centred);

        match self {
            Self::Raw => {}
            Self::Centred => images.inputs = centred,
            Self::Scaled => {
                let ratio = squared_norm(&centred) / squared_norm(&images.inputs);
                let factor = ratio.sqrt();
                images.inputs.iter_mut().for_each(|x| *x *= factor);
            }
        }
    }
}

/// Returns the width h for which two hidden layers and d inputs give n = h² + (d + 12)h + 10
/// parameters, if there is one.
pub fn hidden_width(inputs: usize, parameters: usize) -> Option<usize> {
    let count = |hidden: usize| hidden * hidden + (inputs + CLASSES + 2) * hidden + CLASSES;
    (1..=parameters)
        .find(|hidden| count(*hidden) >= parameters)
        .filter(|hidden| count(*hidden) == parameters)
}

/// A network with its initial parameters and training examples.
#[derive(Clone, Debug)]
pub struct Problem {
    /// Two tanh hidden layers. Batch normalisation replaces their biases.
    pub network: Network<f64>,
    /// The initial parameters: weights from N(0, 1/fan-in), the same with and without
    /// normalisation; biases and shifts 0; scales 1.
    pub start: Vec<f64>,
    /// The examples.
    pub images: Labelled,
}

impl Problem {
    /// Creates a problem on images with pixels in [0, 1].
    pub fn new(
        mut images: Labelled,
        inputs: Inputs,
        hidden: usize,
        normalised: bool,
        rng: &mut impl Rng,
    ) -> Self {
        inputs.apply(&mut images);
        let widths = [images.width, hidden, hidden, CLASSES];
        let mut network = Network::dense(&widths, Activation::Tanh);
        if normalised {
            let normalisation = Normalisation {
                floor: 1e-5,
                affine: true,
            };
            let normalise_output = false;
            network = network.normalised(normalisation, normalise_output);
        }

        let start = network.normal(1.0, rng);
        Self {
            network,
            start,
            images,
        }
    }

    /// Returns the approximate memory use in bytes.
    pub const fn bytes(&self) -> usize {
        8 * (self.images.inputs.len() + self.start.len()) + 4 * self.images.rows()
    }
}

/// The mean cross-entropy L over all examples, near a point.
#[derive(Clone, Debug)]
pub struct Landscape<'p> {
    problem: &'p Problem,
    /// Whether the statistics of normalised layers are constants in derivatives.
    held: bool,
    point: Vec<f64>,
    workspace: Workspace<f64>,
    tangents: Tangents<f64>,
    /// Whether the workspace holds the forward and backward pass that Hessian–vector products need.
    is_prepared: bool,
}

impl<'p> Landscape<'p> {
    /// Creates the loss at the initial parameters. Normalised layers always use the statistics of
    /// all examples; if `held`, derivatives treat them as constants.
    pub fn new(problem: &'p Problem, held: bool) -> Self {
        let mut landscape = Self {
            problem,
            held,
            point: Vec::new(),
            workspace: Workspace::default(),
            tangents: Tangents::default(),
            is_prepared: false,
        };
        landscape.visit(&problem.start);
        landscape
    }

    /// Moves to a point and returns L there.
    pub fn visit(&mut self, point: &[f64]) -> f64 {
        let Problem {
            network, images, ..
        } = self.problem;
        self.is_prepared = false;
        self.point.clear();
        self.point.extend_from_slice(point);

        self.workspace.hold_statistics(false);
        network.forward(point, &images.inputs, &mut self.workspace);
        self.workspace.hold_statistics(self.held);
        Examples::from(images).mean_loss(&mut self.workspace)
    }

    /// Writes ∇L to `out`.
    pub fn gradient(&mut self, out: &mut [f64]) {
        let problem = self.problem;
        self.is_prepared = false;
        out.fill(0.0);
        problem.network.add_gradient(
            &self.point,
            &problem.images.inputs,
            Targets::Classes(&problem.images.classes),
            1.0 / problem.images.rows() as f64,
            &mut self.workspace,
            out,
        );
    }

    /// Writes the Hessian–vector product ∇²L · direction to `out`.
    pub fn multiply(&mut self, direction: &[f64], out: &mut [f64]) {
        let Problem {
            network, images, ..
        } = self.problem;
        let Self {
            point,
            workspace,
            tangents,
            ..
        } = self;
        let inputs = &images.inputs;
        let targets = Targets::Classes(&images.classes);
        let factor = 1.0 / images.rows() as f64;

        if !self.is_prepared {
            network.prepare_hessian(point, inputs, targets, factor, workspace, tangents);
            self.is_prepared = true;
        }
        out.fill(0.0);
        network.prepared_hessian_product(
            point, direction, inputs, targets, factor, workspace, tangents, out,
        );
    }

    /// Returns the row-major Hessian, from one Hessian–vector product per parameter.
    pub fn hessian(&mut self) -> Vec<f64> {
        let count = self.point.len();
        let mut rows = vec![0.0; count * count];
        let mut unit = vec![0.0; count];
        for (index, row) in rows.chunks_exact_mut(count).enumerate() {
            unit[index] = 1.0;
            self.multiply(&unit, row);
            unit[index] = 0.0;
        }
        rows
    }

    /// Returns r = Σ ‖P∇L(θ)‖²/Σ ‖∇L(θ)‖² over the points θ, where P projects onto the concatenated
    /// orthonormal `vectors`. Held statistics remain those of the last visit, so that L is a single
    /// function. If `renewed`, they are recomputed at each point, as in training.
    pub fn concentration(
        &mut self,
        points: &VecDeque<Vec<f64>>,
        vectors: &[f64],
        renewed: bool,
    ) -> f64 {
        let mut inside = 0.0;
        let mut all = 0.0;
        let mut gradient = vec![0.0; self.point.len()];
        for point in points {
            if renewed {
                self.visit(point);
            } else {
                self.point.clone_from(point);
            }
            self.gradient(&mut gradient);

            for vector in vectors.chunks_exact(point.len()) {
                let coefficient = dot(vector, &gradient);
                inside += coefficient * coefficient;
            }
            all += squared_norm(&gradient);
        }
        inside / all
    }
}

/// The statistics that normalised layers use in training.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub enum Statistics {
    /// The mini-batch statistics, which are differentiated.
    #[serde(rename = "normalised", alias = "plain")]
    Batch,
    /// The statistics of all examples at the start of the epoch, held constant.
    #[serde(rename = "held-by-epoch")]
    Epoch,
    /// The statistics of all examples before each step, held constant.
    #[serde(rename = "held-by-step")]
    Step,
}

/// Stochastic gradient descent with a constant step size and batches from a fresh permutation in
/// each epoch.
#[derive(Clone, Debug)]
pub struct Descent<'p> {
    /// The parameters θ.
    pub parameters: Vec<f64>,
    /// The number of steps taken.
    pub steps: u64,
    problem: &'p Problem,
    step_size: f64,
    statistics: Statistics,
    rng: ChaCha8Rng,
    training: Training<'p, f64>,
}

impl<'p> Descent<'p> {
    /// Starts at the problem's initial parameters. `rng` shuffles the examples.
    pub fn new(
        problem: &'p Problem,
        step_size: f64,
        statistics: Statistics,
        rng: ChaCha8Rng,
    ) -> Self {
        let batches = Batches::of_epochs(problem.images.rows(), BATCH);
        Self {
            parameters: problem.start.clone(),
            steps: 0,
            problem,
            step_size,
            statistics,
            rng,
            training: Training::new(&problem.network, (&problem.images).into(), batches),
        }
    }

    /// Takes one step.
    pub fn step(&mut self) {
        let is_due = match self.statistics {
            Statistics::Batch => false,
            Statistics::Epoch => self.training.batches.is_at_start(),
            Statistics::Step => true,
        };
        if is_due {
            let Problem {
                network, images, ..
            } = self.problem;
            let workspace = &mut self.training.workspace;
            workspace.hold_statistics(false);
            network.forward(&self.parameters, &images.inputs, workspace);
            workspace.hold_statistics(true);
        }

        let gradient = self.training.gradient(&self.parameters, &mut self.rng);
        axpy(-self.step_size, gradient, &mut self.parameters);
        self.steps += 1;
    }
}

/// The number of steps between evaluations of the training loss.
pub const READING: u64 = 10;

/// The end of a run.
#[derive(Clone, Debug)]
pub struct Path {
    /// The last iterates, oldest first.
    pub iterates: VecDeque<Vec<f64>>,
    /// The training loss at the last iterate.
    pub loss: f64,
    /// The number of steps taken.
    pub steps: u64,
}

impl Path {
    /// Trains until the evaluated loss is at most `target` or not finite, or until the next
    /// evaluation would come after `limit` steps. Keeps the last `max_iterates` iterates, which may
    /// include the initial one.
    pub fn until(mut descent: Descent<'_>, target: f64, max_iterates: usize, limit: u64) -> Self {
        // The loss always uses the current statistics of all examples.
        let freeze_batch_statistics = false;
        let mut landscape = Landscape::new(descent.problem, freeze_batch_statistics);
        let mut iterates = VecDeque::from([descent.parameters.clone()]);

        loop {
            let steps = descent.steps;
            if steps.is_multiple_of(READING) {
                let loss = landscape.visit(&descent.parameters);
                if loss <= target || !loss.is_finite() || steps + READING > limit {
                    return Self {
                        iterates,
                        loss,
                        steps,
                    };
                }
            }
            descent.step();

            // Reuse the oldest iterate's buffer.
            let mut buffer = if iterates.len() < max_iterates {
                Vec::new()
            } else {
                iterates.pop_front().unwrap_or_default()
            };
            buffer.clone_from(&descent.parameters);
            iterates.push_back(buffer);
        }
    }
}
