//! Presents a single-precision network as the race's double-precision objective.

use harness_cell::CellError;
use kit_layers::Kind;
use kit_race::problem::{Batch, Layer, LayerKind, Objective};
use kit_race::seeded;

use super::{Network, Scales, Split, scale_of};

/// The random stream from which the initial parameters are drawn.
const INITIALISATION_STREAM: u64 = 0;

/// One training run.
pub(crate) struct Training<'a> {
    network: Box<dyn Network + 'a>,
    split: Split,
    shapes: Vec<Vec<usize>>,
    start: Vec<f64>,
    parameters: Vec<f32>,
    /// The buffer to which the network writes each gradient.
    gradient: Vec<f32>,
}

impl<'a> Training<'a> {
    pub(crate) fn new(
        network: Box<dyn Network + 'a>,
        scales: Scales,
        seed: u64,
        split: Split,
    ) -> Self {
        let mut parameters = network.initial(&mut seeded(seed, INITIALISATION_STREAM));
        for tensor in network.tensors() {
            let scale = scale_of(scales, &tensor.name) as f32;
            parameters[tensor.range.clone()]
                .iter_mut()
                .for_each(|x| *x *= scale);
        }

        Self {
            shapes: network
                .tensors()
                .iter()
                .map(|tensor| tensor.shape.clone())
                .collect(),
            start: parameters.iter().map(|x| f64::from(*x)).collect(),
            gradient: parameters.clone(),
            parameters,
            network,
            split,
        }
    }

    fn load(&mut self, x: &[f64]) {
        let pairs = self.parameters.iter_mut().zip(x);
        pairs.for_each(|(parameter, x)| *parameter = *x as f32);
    }
}

impl Objective for Training<'_> {
    fn shapes(&self) -> &[Vec<usize>] {
        &self.shapes
    }

    fn layers(&self) -> Vec<Layer> {
        Layer::sequence(self.network.tensors().iter().map(|tensor| {
            let kind = match tensor.kind {
                Kind::Embedding => LayerKind::Embedding,
                Kind::Matrix => LayerKind::Matrix,
                Kind::Head => LayerKind::Head,
                Kind::Gain => LayerKind::Gain,
                // `Kind` is non-exhaustive, and `Bias` is its only other variant.
                _ => LayerKind::Bias,
            };
            (tensor.name.clone(), kind, tensor.shape.clone())
        }))
    }

    fn start(&self) -> &[f64] {
        &self.start
    }

    fn gradient(&mut self, x: &[f64], batch: Batch, out: &mut [f64]) -> Result<f64, CellError> {
        self.load(x);
        let loss = self
            .network
            .gradient(&self.parameters, &mut batch.rng(), &mut self.gradient);
        let pairs = out.iter_mut().zip(&self.gradient);
        pairs.for_each(|(out, gradient)| *out = f64::from(*gradient));
        Ok(loss)
    }

    fn error(&mut self, x: &[f64]) -> Result<f64, CellError> {
        self.load(x);
        Ok(self.network.validation_loss(&self.parameters, self.split))
    }
}
