//! Logistic regression, softmax regression and a two-layer network on a table.

use harness_cell::{CellError, Dataset, Setup};
use harness_numerics::elementary::{sigmoid, softplus};
use harness_numerics::kernels::{axpy, squared_norm};
use harness_numerics::random::uniform_below;
use harness_numerics::real::Real;
use kit_nets::loss::count_correct;
use kit_nets::{Activation, Network, Targets, Workspace, gather};
use kit_tables::Moments;

use super::{BATCH_SIZE, Batch, Layer, LayerKind, Objective, Prepared, ProblemSpec, lbfgs};
use crate::entry::CheckStop;
use crate::seeded;

/// Penalised logistic regression on `breast-cancer`.
pub const LOGISTIC: ProblemSpec = spec::<0>();

/// Penalised softmax regression on `digits`.
pub const SOFTMAX: ProblemSpec = spec::<1>();

/// A network with one hidden layer on `digits`.
pub const NETWORK: ProblemSpec = spec::<2>();

/// Softmax regression on Fashion-MNIST.
pub const FASHION_SOFTMAX: ProblemSpec = spec::<3>();

/// A network with one hidden layer on Fashion-MNIST.
pub const FASHION_NETWORK: ProblemSpec = spec::<4>();

/// The axis value, dataset and model of each.
static CLASSIFIERS: [(&str, &str, Model); 5] = [
    ("logistic", "breast-cancer", Model::Logistic),
    ("softmax", "digits", Model::Softmax),
    ("network", "digits", Model::Network),
    ("fashion-softmax", "fashion-mnist", Model::LargeSoftmax),
    ("fashion-network", "fashion-mnist", Model::LargeNetwork),
];

const fn spec<const INDEX: usize>() -> ProblemSpec {
    let (name, dataset, _) = &CLASSIFIERS[INDEX];
    ProblemSpec::new(name, std::slice::from_ref(dataset), |setup| {
        prepare(setup, CLASSIFIERS[INDEX].1, CLASSIFIERS[INDEX].2)
    })
}

fn prepare(
    setup: &Setup<'_, '_>,
    dataset: &str,
    model: Model,
) -> Result<Box<dyn Prepared>, CellError> {
    let data = setup.dataset(dataset)?;
    // Errors near a known minimum need double precision; the others do not.
    Ok(if model.is_penalised() {
        Box::new(Classifier::<f64>::new(data, model)?)
    } else {
        Box::new(Classifier::<f32>::new(data, model)?)
    })
}

/// λ of the penalty (λ/2)‖x‖² on all parameters of the convex models.
const PENALTY: f64 = 1e-3;

const HIDDEN_UNITS: usize = 32;

/// The large models measure their training loss on at most this many evenly spaced rows.
const LOSS_SAMPLE: usize = 5000;

/// Rows per forward pass when a whole table is evaluated; keeps the activations in cache.
const CHUNK: usize = 256;

/// A model with its preprocessing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Model {
    /// Penalised logistic regression on standardised features.
    Logistic,
    /// Penalised softmax regression on features scaled to [−1, 1].
    Softmax,
    /// One hidden `ReLU` layer, without a penalty.
    Network,
    /// Softmax regression without a penalty, for Fashion-MNIST.
    LargeSoftmax,
    /// The network, for Fashion-MNIST.
    LargeNetwork,
}

impl Model {
    /// Returns whether the loss is strongly convex, so that its minimum is computed.
    const fn is_penalised(self) -> bool {
        matches!(self, Self::Logistic | Self::Softmax)
    }

    const fn is_large(self) -> bool {
        matches!(self, Self::LargeSoftmax | Self::LargeNetwork)
    }

    /// Returns the shift and the scale of each feature, given the training rows.
    fn scaling(self, training: &[&[f64]], width: usize) -> Moments {
        if self == Self::Logistic {
            return Moments::of(width, training.iter().copied());
        }

        let entries = training.iter().flat_map(|row| row.iter());
        let largest = entries.fold(0.0_f64, |largest, x| largest.max(x.abs()));
        Moments {
            means: vec![0.0; width],
            deviations: vec![if largest > 0.0 { largest } else { 1.0 }; width],
        }
    }

    /// Holds out every fifth row, or the last seventh, which is Fashion-MNIST's own test set.
    const fn is_test_row(self, row: usize, rows: usize) -> bool {
        if self.is_large() {
            row >= rows - rows / 7
        } else {
            row % 5 == 4
        }
    }
}

#[derive(Debug, Default)]
struct Examples<T> {
    inputs: Vec<T>,
    classes: Vec<u32>,
}

impl<T: Real> Examples<T> {
    fn chunks(&self, width: usize) -> impl Iterator<Item = (&[T], &[u32])> {
        self.inputs
            .chunks(CHUNK * width)
            .zip(self.classes.chunks(CHUNK))
    }

    fn gather(&mut self, all: &Self, width: usize, rows: &[u32]) {
        gather(&all.inputs, width, rows, &mut self.inputs);
        gather(&all.classes, 1, rows, &mut self.classes);
    }
}

/// A classification problem in the precision `T`.
#[derive(Debug)]
pub struct Classifier<T> {
    network: Network<T>,
    shapes: Vec<Vec<usize>>,
    train: Examples<T>,
    /// The rows on which the loss is measured, if not all of `train`.
    sample: Option<Examples<T>>,
    test: Examples<T>,
    penalty: f64,
    minimum: f64,
}

impl<T: Real + Default> Classifier<T> {
    /// Splits a table into training and test rows, and computes the minimum if the loss is convex.
    ///
    /// # Errors
    /// A minimum that cannot be certified.
    pub fn new(data: &Dataset, model: Model) -> Result<Self, CellError> {
        Self::with_split(data, model, |row| model.is_test_row(row, data.rows))
    }

    fn with_split(
        data: &Dataset,
        model: Model,
        is_test: impl Fn(usize) -> bool,
    ) -> Result<Self, CellError> {
        let width = data.columns - 1;
        let training: Vec<&[f64]> = (0..data.rows)
            .filter(|row| !is_test(*row))
            .map(|row| data.features(row))
            .collect();
        let scaling = model.scaling(&training, width);

        let mut train = Examples::<T>::default();
        let mut test = Examples::default();
        let mut features = vec![0.0; width];
        let mut classes = 2;
        for row in 0..data.rows {
            features.copy_from_slice(data.features(row));
            scaling.standardise(&mut features);
            let part = if is_test(row) { &mut test } else { &mut train };
            part.inputs.extend(features.iter().map(|x| T::from_f64(*x)));
            part.classes.push(data.label(row) as u32);
            classes = classes.max(data.label(row) as usize + 1);
        }

        let widths = match model {
            Model::Logistic if classes == 2 => vec![width, 1],
            Model::Network | Model::LargeNetwork => vec![width, HIDDEN_UNITS, classes],
            _ => vec![width, classes],
        };

        let rows = train.classes.len();
        let sample = (model.is_large() && rows > LOSS_SAMPLE).then(|| {
            let chosen: Vec<u32> = (0..LOSS_SAMPLE)
                .map(|i| (i * rows / LOSS_SAMPLE) as u32)
                .collect();
            let mut sample = Examples::default();
            sample.gather(&train, width, &chosen);
            sample
        });

        let relu = Activation::Relu {
            slope_at_zero: T::ZERO,
        };
        let mut problem = Self {
            network: Network::dense(&widths, relu),
            shapes: widths
                .windows(2)
                .flat_map(|pair| [pair.to_vec(), vec![pair[1]]])
                .collect(),
            train,
            sample,
            test,
            penalty: if model.is_penalised() { PENALTY } else { 0.0 },
            minimum: 0.0,
        };

        if model.is_penalised() {
            problem.minimum = problem.certified_minimum().ok_or_else(|| {
                CellError::Bug(format!(
                    "dataset `{}`: the solver for the minimum loss did not converge",
                    data.name
                ))
            })?;
        }
        Ok(problem)
    }

    /// Returns the minimum of a penalised loss; `None` if the solver does not converge.
    fn certified_minimum(&self) -> Option<f64> {
        let mut evaluator = Evaluator::new(self);
        let loss = |x: &[f64], out: &mut [f64]| evaluator.loss(&self.train, x, Some(out));
        lbfgs::minimum(loss, self.network.parameters(), PENALTY)
    }

    /// Starts a run from PyTorch's default initialisation.
    pub fn begin(&self, seed: u64) -> impl Objective + '_ {
        let start = self.network.uniform(&mut seeded(seed, 0));
        ClassifierRun {
            model: Evaluator::new(self),
            start: start.into_iter().map(T::to_f64).collect(),
            batch: Examples::default(),
        }
    }
}

impl<T: Real + Default + Send + Sync> Prepared for Classifier<T> {
    fn begin<'a>(
        &'a self,
        seed: u64,
        _: CheckStop<'a>,
    ) -> Result<Box<dyn Objective + 'a>, CellError> {
        Ok(Box::new(self.begin(seed)))
    }

    fn bytes(&self) -> usize {
        size_of::<T>() * (self.train.inputs.len() + self.test.inputs.len())
    }
}

/// Forward and backward passes with reused buffers.
struct Evaluator<'a, T> {
    problem: &'a Classifier<T>,
    workspace: Workspace<T>,
    parameters: Vec<T>,
    gradient: Vec<T>,
    output_gradient: Vec<T>,
}

impl<'a, T: Real + Default> Evaluator<'a, T> {
    fn new(problem: &'a Classifier<T>) -> Self {
        Self {
            problem,
            workspace: Workspace::default(),
            parameters: Vec::new(),
            gradient: vec![T::ZERO; problem.network.parameters()],
            output_gradient: Vec::new(),
        }
    }

    fn load(&mut self, x: &[f64]) {
        self.parameters.clear();
        self.parameters.extend(x.iter().map(|x| T::from_f64(*x)));
    }

    /// Returns the penalised mean loss, and writes its gradient if asked to.
    fn loss(&mut self, examples: &Examples<T>, x: &[f64], gradient: Option<&mut [f64]>) -> f64 {
        let Classifier {
            network, penalty, ..
        } = self.problem;
        let weight = 1.0 / examples.classes.len() as f64;
        self.load(x);
        self.gradient.fill(T::ZERO);

        let mut total = 0.0;
        for (inputs, classes) in examples.chunks(network.inputs()) {
            network.forward(&self.parameters, inputs, &mut self.workspace);
            total += self.cross_entropy(classes, gradient.is_some().then_some(weight));
            if gradient.is_some() {
                network.backward(
                    &self.parameters,
                    inputs,
                    &mut self.workspace,
                    &mut self.gradient,
                );
            }
        }

        if let Some(out) = gradient {
            out.iter_mut()
                .zip(&self.gradient)
                .for_each(|(out, g)| *out = g.to_f64());
            if *penalty > 0.0 {
                axpy(*penalty, x, out);
            }
        }

        let penalty = if *penalty > 0.0 {
            0.5 * penalty * squared_norm(x)
        } else {
            0.0
        };
        weight * total + penalty
    }

    /// Returns the summed loss of the last forward pass. With a weight, also prepares the backward pass.
    fn cross_entropy(&mut self, classes: &[u32], weight: Option<f64>) -> f64 {
        let outputs = self.problem.network.outputs();
        if outputs > 1 {
            let total = self
                .workspace
                .total_loss(Targets::Classes(classes), outputs);
            if let Some(weight) = weight {
                self.workspace.set_loss_gradient(
                    Targets::Classes(classes),
                    outputs,
                    T::from_f64(weight),
                );
            }
            return total.to_f64();
        }

        let mut total = 0.0;
        self.output_gradient.clear();
        for (logit, class) in self.workspace.outputs().iter().zip(classes) {
            let sign = 1.0 - 2.0 * f64::from(*class);
            total += softplus(sign * logit.to_f64());
            let derivative = weight.map(|weight| weight * sign * sigmoid(sign * logit.to_f64()));
            self.output_gradient.extend(derivative.map(T::from_f64));
        }
        self.workspace.set_output_gradient(&self.output_gradient);
        total
    }
}

struct ClassifierRun<'a, T> {
    model: Evaluator<'a, T>,
    start: Vec<f64>,
    batch: Examples<T>,
}

impl<T: Real + Default> Objective for ClassifierRun<'_, T> {
    fn shapes(&self) -> &[Vec<usize>] {
        &self.model.problem.shapes
    }

    fn layers(&self) -> Vec<Layer> {
        let mut layers = Layer::from_shapes(self.shapes());
        // Weights and biases alternate.
        for weights in layers.iter_mut().step_by(2) {
            weights.is_transposed = true;
        }
        let head = layers.len() - 2;
        layers[head].kind = LayerKind::Head;
        layers
    }

    fn start(&self) -> &[f64] {
        &self.start
    }

    fn gradient(&mut self, x: &[f64], batch: Batch, out: &mut [f64]) -> Result<f64, CellError> {
        let Classifier { network, train, .. } = self.model.problem;
        // Node i holds rows i, i + nodes, …; it samples them with replacement.
        let (node, nodes) = (batch.node as u32, batch.nodes as u32);
        let count = (train.classes.len() as u32 - node).div_ceil(nodes);
        let mut rng = batch.rng();
        let rows = [(); BATCH_SIZE].map(|()| node + nodes * uniform_below(&mut rng, count));

        self.batch.gather(train, network.inputs(), &rows);
        Ok(self.model.loss(&self.batch, x, Some(out)))
    }

    fn error(&mut self, x: &[f64]) -> Result<f64, CellError> {
        let problem = self.model.problem;
        let examples = problem.sample.as_ref().unwrap_or(&problem.train);
        Ok(self.model.loss(examples, x, None) - problem.minimum)
    }

    fn accuracy(&mut self, x: &[f64]) -> Option<f64> {
        let Classifier { network, test, .. } = self.model.problem;
        self.model.load(x);

        let mut correct = 0;
        for (inputs, classes) in test.chunks(network.inputs()) {
            network.forward(&self.model.parameters, inputs, &mut self.model.workspace);
            let outputs = self.model.workspace.outputs();
            correct += if network.outputs() == 1 {
                outputs
                    .iter()
                    .zip(classes)
                    .filter(|(logit, class)| (**logit > T::ZERO) == (**class == 1))
                    .count()
            } else {
                count_correct(outputs, network.outputs(), classes)
            };
        }
        (!test.classes.is_empty()).then(|| correct as f64 / test.classes.len() as f64)
    }
}

#[cfg(test)]
mod tests {
    use harness_scheduler::Datasets;

    use super::*;

    fn dataset(name: &str) -> Dataset {
        let datasets = Datasets::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../../../datasets"));
        Dataset::clone(&datasets.load(name).expect("shipped"))
    }

    #[test]
    fn minima_on_whole_tables_match_an_independent_solver() {
        for (name, model, expected) in [
            ("breast-cancer", Model::Logistic, 0.059_829_471_882),
            ("digits", Model::Softmax, 0.263_925_823_295),
        ] {
            let problem =
                Classifier::<f64>::with_split(&dataset(name), model, |_| false).expect("converges");
            assert!(
                (problem.minimum - expected).abs() < 3e-12,
                "{name}: {}",
                problem.minimum
            );
        }
    }

    #[test]
    fn batch_gradients_match_finite_differences() {
        let batch = Batch {
            seed: 1,
            index: 2,
            node: 3,
            nodes: 4,
        };
        for (name, model) in [
            ("breast-cancer", Model::Logistic),
            ("digits", Model::Network),
        ] {
            let problem = Classifier::<f64>::new(&dataset(name), model).expect("converges");
            let mut run = problem.begin(7);
            let x = run.start().to_vec();
            let (mut gradient, mut unused) = (x.clone(), x.clone());
            run.gradient(&x, batch, &mut gradient).expect("built in");
            for index in [3, 20, x.len() - 1] {
                let [above, under] = [1e-6, -1e-6].map(|step| {
                    let mut moved = x.clone();
                    moved[index] += step;
                    run.gradient(&moved, batch, &mut unused).expect("built in")
                });
                assert!(
                    ((above - under) / 2e-6 - gradient[index]).abs() < 1e-8,
                    "{name} {index}"
                );
            }
        }
    }
}
