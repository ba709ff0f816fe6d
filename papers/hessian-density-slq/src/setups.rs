//! Inputs that cells share: a network with its examples, and a trained network with the exact
//! spectrum of its Hessian.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{AxisError, CellContext, CellError, CellResult, End, Outcome, Setup, Shared};
use harness_numerics::kernels::squared_norm;
use harness_numerics::normal::normal_vector;
use kit_spectra::{Measure, tridiagonalise};
use kit_training::digits;
use serde::Deserialize;

use crate::training::{
    BATCH, Descent, Inputs, Landscape, Path as TrainingResult, Problem, Statistics, hidden_width,
};

/// The maximum number of training steps.
pub(crate) const MAX_STEPS: u64 = 10_000;

/// Trains until the loss is at most `target`. Returns the last iterates and the final loss, or the
/// outcome as an error if the run diverges or exceeds `limit` steps.
pub(crate) fn train(
    descent: Descent<'_>,
    target: f64,
    iterates: usize,
    limit: u64,
) -> Result<TrainingResult, Outcome> {
    let trained = TrainingResult::until(descent, target, iterates, limit);
    if trained.loss <= target {
        Ok(trained)
    } else if trained.loss.is_finite() {
        Err(End::OutOfBudget.at(trained.steps))
    } else {
        Err(End::Diverged.at(trained.steps))
    }
}

type PixelCount = BoundedInt<4, 64>;
type ParameterCount = BoundedInt<1, 10_000>;
type SampleCount = BoundedInt<1, 1797>;

/// The size of the dataset and of the network.
#[derive(Clone, Copy, Debug)]
struct ProblemSize {
    /// The number of inputs: 64 pixels, or 16 or 4 block means.
    pixels: PixelCount,
    /// The number of parameters without normalisation.
    parameters: ParameterCount,
    samples: SampleCount,
}

impl ProblemSize {
    fn validate(self) -> Result<(), AxisError> {
        if ![4, 16, 64].contains(&self.pixels.size()) {
            return Err(AxisError::invalid("pixels", "must be 4, 16 or 64"));
        }
        if !self.samples.size().is_multiple_of(BATCH) {
            let message = format!("must be a multiple of the batch size {BATCH}");
            return Err(AxisError::invalid("samples", message));
        }
        self.hidden_width().map(|_| ())
    }

    fn hidden_width(self) -> Result<usize, AxisError> {
        let width = hidden_width(self.pixels.size(), self.parameters.size());
        let message = "no hidden width gives this number of parameters with this value of `pixels`";
        width.ok_or_else(|| AxisError::invalid("parameters", message))
    }

    /// Draws a replicate's digits and initial network.
    fn problem(
        self,
        setup: &Setup<'_, '_>,
        normalised: bool,
        inputs: Inputs,
    ) -> Result<Problem, CellError> {
        let mut shuffle_rng = setup.stream("digits")?;
        let [images, _] = digits(
            setup.dataset("digits")?,
            self.samples.size(),
            &mut shuffle_rng,
        );
        let images = images.pooled(8 / self.pixels.size().isqrt());

        let hidden = self
            .hidden_width()
            .map_err(|error| CellError::Bug(error.to_string()))?;
        let mut weights = setup.stream("weights")?;
        Ok(Problem::new(
            images,
            inputs,
            hidden,
            normalised,
            &mut weights,
        ))
    }
}

/// A network and its examples.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct NetworkSetup {
    /// `plain`, or any other name for a network with batch normalisation. Each experiment defines
    /// these names and how it treats the batch-normalisation statistics.
    network: String,
    /// The preprocessing of the images.
    inputs: Inputs,
    pixels: PixelCount,
    parameters: ParameterCount,
    samples: SampleCount,
}

impl NetworkSetup {
    const fn problem_size(&self) -> ProblemSize {
        ProblemSize {
            pixels: self.pixels,
            parameters: self.parameters,
            samples: self.samples,
        }
    }
}

impl Shared for NetworkSetup {
    const STREAMS: &'static [&'static str] = &["digits", "weights"];

    type Made = Problem;

    fn validate(&self) -> Result<(), AxisError> {
        self.problem_size().validate()
    }

    fn datasets(&self) -> Vec<&'static str> {
        vec!["digits"]
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Problem, CellError> {
        let normalised = self.network != "plain";
        self.problem_size().problem(setup, normalised, self.inputs)
    }

    fn bytes(shared: &Problem) -> usize {
        shared.bytes()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Architecture {
    Plain,
    /// With batch normalisation.
    Normalised,
}

/// A network trained until its loss is at most a value, with the whole spectrum of its Hessian.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct TrainedNetwork {
    network: Architecture,
    pixels: PixelCount,
    parameters: ParameterCount,
    samples: SampleCount,
    step_size: Positive,
    loss: Positive,
}

impl TrainedNetwork {
    const fn problem_size(&self) -> ProblemSize {
        ProblemSize {
            pixels: self.pixels,
            parameters: self.parameters,
            samples: self.samples,
        }
    }
}

/// A trained network with its exact spectrum.
#[derive(Debug)]
pub(crate) struct Spectrum {
    problem: Problem,
    point: Vec<f64>,
    /// A Gaussian probe vector.
    pub(crate) probe: Vec<f64>,
    /// The eigenvalues, smallest first, with equal weights.
    pub(crate) exact: Measure,
    /// The eigenvalues, weighted by the squared coefficients of the unit probe.
    pub(crate) probe_measure: Measure,
}

impl Spectrum {
    /// Returns the smallest and the largest eigenvalue.
    pub(crate) fn extreme_eigenvalues(&self) -> [f64; 2] {
        let values = &self.exact.nodes;
        [values[0], values[values.len() - 1]]
    }

    /// Returns λ₁ − `λ_n`.
    pub(crate) fn range(&self) -> f64 {
        let [smallest, largest] = self.extreme_eigenvalues();
        largest - smallest
    }

    /// Returns the loss near the trained parameters.
    pub(crate) fn landscape(&self) -> Landscape<'_> {
        let freeze_batch_statistics = false;
        let mut landscape = Landscape::new(&self.problem, freeze_batch_statistics);
        landscape.visit(&self.point);
        landscape
    }
}

impl Shared for TrainedNetwork {
    const STREAMS: &'static [&'static str] = &["digits", "weights", "order", "probe"];

    /// The spectrum, or the outcome of a run that did not reach the loss.
    type Made = Result<Spectrum, Outcome>;

    fn validate(&self) -> Result<(), AxisError> {
        self.problem_size().validate()
    }

    fn datasets(&self) -> Vec<&'static str> {
        vec!["digits"]
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        let normalised = self.network == Architecture::Normalised;
        let problem = self
            .problem_size()
            .problem(setup, normalised, Inputs::Raw)?;
        let shuffle_rng = setup.stream("order")?;
        let descent = Descent::new(&problem, *self.step_size, Statistics::Batch, shuffle_rng);
        let point = match train(descent, *self.loss, 1, MAX_STEPS) {
            Ok(mut trained) => trained.iterates.pop_back().unwrap_or_default(),
            Err(outcome) => return Ok(Err(outcome)),
        };

        let freeze_batch_statistics = false;
        let mut landscape = Landscape::new(&problem, freeze_batch_statistics);
        landscape.visit(&point);

        // The eigensolver also rotates the probe into the eigenbasis.
        let probe = normal_vector(&mut setup.stream("probe")?, 1.0, point.len());
        let mut weights = probe.clone();
        let reduced = tridiagonalise(&mut landscape.hessian(), &mut weights);
        let values = reduced.eigenvalues(&mut weights);
        let square = squared_norm(&probe);
        for x in &mut weights {
            *x = *x * *x / square;
        }

        Ok(Ok(Spectrum {
            problem,
            point,
            probe,
            probe_measure: Measure {
                nodes: values.clone(),
                weights,
            },
            exact: Measure::uniform(values),
        }))
    }

    fn bytes(shared: &Self::Made) -> usize {
        let size = |spectrum: &Spectrum| spectrum.problem.bytes() + 48 * spectrum.point.len();
        shared.as_ref().map_or(0, size)
    }
}

/// Runs `work` on the cell's shared spectrum, or returns the outcome of the failed training run.
pub(crate) fn on_spectrum(
    cell: &CellContext<'_>,
    work: impl FnOnce(&Spectrum) -> CellResult,
) -> CellResult {
    match &*cell.shared::<TrainedNetwork>()? {
        Ok(spectrum) => work(spectrum),
        Err(outcome) => Ok(outcome.clone()),
    }
}
