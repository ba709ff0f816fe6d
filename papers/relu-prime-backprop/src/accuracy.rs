//! The accuracy that a non-zero ReLU′(0) costs a network trained on handwritten digits (E8).
//!
//! s is the value of ReLU′(0).

use harness_cell::ranges::{BoundedInt, Finite, Positive};
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared};
use harness_numerics::kernels::widest_call;
use harness_numerics::real::Real;
use kit_nets::Targets;
use kit_optimisers::{Adam, Betas, descend};
use kit_tables::Labelled;
use kit_training::{Batch, Batches, Examples, digits};
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::arithmetic::{Arithmetic, Bits, Double, FewBits};
use crate::draws::Draw as WeightDistribution;
use crate::network::{AtZero, BATCH, Model, Rule};
use crate::training::STEP_SIZE;

const ADAM_STEP_SIZE: f64 = 0.003;
const TRAINING_IMAGES: usize = 1000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    Sgd,
    Adam,
    /// SGD with batch normalisation before each ReLU.
    BatchNorm,
}

/// A set-up that trains a network on images of digits.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct TrainingSetup {
    method: Method,
    /// The precision of the forward pass.
    bits: Bits,
    steps: BoundedInt<0, 10_000_000>,
    /// A multiplier for the default step size, which is 0.003 for Adam and 0.1 otherwise.
    step_factor: Option<Positive>,
}

/// The results of a run whose parameters stay finite.
#[derive(Clone, Copy, Debug)]
struct RunResult {
    /// The test accuracy.
    accuracy: f64,
    /// The number of zeros in all forward passes during training.
    zeros: usize,
}

/// The data shared by all runs of one method.
pub(crate) struct ImagesAndBaseline {
    training: TrainingSetup,
    /// The training and test images.
    images: [Labelled; 2],
    /// The result with s = 0, where both rules agree.
    baseline: Option<RunResult>,
}

/// The random streams of one run.
struct Streams {
    start: ChaCha8Rng,
    batches: ChaCha8Rng,
}

impl TrainingSetup {
    fn train(
        self,
        images: &[Labelled; 2],
        streams: Streams,
        rule: Rule,
        slope: f64,
    ) -> Option<RunResult> {
        match self.bits {
            Bits::DOUBLE => self.train_in(Double, images, streams, &AtZero::all(rule, slope)),
            Bits(..=11) => {
                let arithmetic = FewBits::<f32>::new(self.bits);
                self.train_in(arithmetic, images, streams, &AtZero::all(rule, slope))
            }
            Bits(_) => {
                let arithmetic = FewBits::<f64>::new(self.bits);
                self.train_in(arithmetic, images, streams, &AtZero::all(rule, slope))
            }
        }
    }

    /// Trains on `images[0]` in the given arithmetic and tests on `images[1]`. Returns `None` if a
    /// final parameter is not finite.
    fn train_in<A: Arithmetic>(
        self,
        arithmetic: A,
        images: &[Labelled; 2],
        mut streams: Streams,
        at_zero: &AtZero<A::Number>,
    ) -> Option<RunResult> {
        // `kept_all` rounds to the simulated precision.
        let inputs = images
            .each_ref()
            .map(|part| arithmetic.kept_all(&part.inputs));
        let [training_set, test_set] = [0, 1].map(|part: usize| Examples {
            width: images[part].width,
            inputs: &inputs[part],
            targets: Targets::Classes(&images[part].classes),
        });

        let normalised = self.method == Method::BatchNorm;
        let mut model = Model::new(arithmetic, training_set.width, normalised);
        let parameters = WeightDistribution::Fine.parameters(&model.shape, &mut streams.start);
        let mut parameters: Vec<_> = parameters.into_iter().map(A::Number::from_f64).collect();

        let factor = self.step_factor.map_or(1.0, Positive::get);
        let step_size = A::Number::from_f64(factor * STEP_SIZE);
        let mut adam = Adam::new(
            parameters.len(),
            factor * ADAM_STEP_SIZE,
            Betas::DEFAULT,
            1e-8,
        );

        let mut batches = Batches::with_replacement(training_set.rows(), BATCH);
        let mut batch = Batch::default();
        let mut zeros = 0;
        for _ in 0..self.steps.get() {
            batch.gather(training_set, batches.draw(&mut streams.batches));
            let batch = batch.examples();
            model.forward(&parameters, batch.inputs);
            zeros += model.zeros();
            let gradient = model.backward(batch.targets, at_zero);
            widest_call(
                #[inline(always)]
                || {
                    if self.method == Method::Adam {
                        adam.begin();
                        adam.update(0, &mut parameters, gradient);
                    } else {
                        descend(step_size, &mut parameters, gradient);
                    }
                },
            );
        }

        if !parameters.iter().all(|value| value.to_f64().is_finite()) {
            return None;
        }
        Some(RunResult {
            accuracy: model.accuracy(&parameters, test_set),
            zeros,
        })
    }
}

impl Shared for TrainingSetup {
    const STREAMS: &'static [&'static str] = &["data", "start", "batches"];

    type Made = ImagesAndBaseline;

    fn datasets(&self) -> Vec<&'static str> {
        vec!["digits"]
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<ImagesAndBaseline, CellError> {
        let images = digits(
            setup.dataset("digits")?,
            TRAINING_IMAGES,
            &mut setup.stream("data")?,
        );
        let streams = Streams {
            start: setup.stream("start")?,
            batches: setup.stream("batches")?,
        };
        Ok(ImagesAndBaseline {
            training: *self,
            baseline: self.train(&images, streams, Rule::Chain, 0.0),
            images,
        })
    }

    fn bytes(prepared: &ImagesAndBaseline) -> usize {
        prepared
            .images
            .iter()
            .map(|part| 8 * part.inputs.len())
            .sum()
    }
}

/// Measures the accuracy lost with a non-zero s, under either rule.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Accuracy {
    rule: Rule,
    slope_at_zero: Finite,
}

impl Experiment for Accuracy {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let prepared = cell.shared::<TrainingSetup>()?;
        let result = if *self.slope_at_zero == 0.0 {
            prepared.baseline
        } else {
            let streams = Streams {
                start: cell.stream("start")?,
                batches: cell.stream("batches")?,
            };
            prepared
                .training
                .train(&prepared.images, streams, self.rule, *self.slope_at_zero)
        };

        let (Some(baseline), Some(result)) = (prepared.baseline, result) else {
            let step = prepared.training.steps.get();
            return Ok(Outcome::Diverged { step });
        };
        cell.scalars(&[
            ("accuracy", result.accuracy),
            ("drop", baseline.accuracy - result.accuracy),
            ("zeros", result.zeros as f64),
        ])?;
        Ok(Outcome::Done)
    }
}
