//! What the experiments have in common: a network before training, on random data.

use harness_cell::ranges::{BoundedInt, Positive, Within};
use harness_cell::{AxisError, CellError, Setup, Shared};
use harness_numerics::spectrum::symmetric_eigenvalues;
use serde::Deserialize;

use crate::network::Network;
use crate::parameters::Known;
use crate::start::{Architecture, Data};

/// Entries of weights that one network may have.
const MOST_WEIGHTS: usize = 100_000_000;

/// Data and first weights.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Setting {
    architecture: Architecture,
    /// κ.
    condition: Within<1, 10_000>,
    /// L.
    depth: BoundedInt<1, 64>,
    /// m, if there is no `widening`.
    width: BoundedInt<1, 4096>,
    /// A factor of the width.
    widening: Option<BoundedInt<1, 64>>,
    /// A factor of all Gaussian entries.
    scale: Option<Positive>,
    /// Whether Y is multiplied by ½√m.
    grown_target: Option<bool>,
    /// Draws of weights; 1 if left out.
    draws: Option<BoundedInt<1, 100>>,
}

/// A network before training, and what is known of it.
pub(crate) struct Start {
    pub(crate) network: Network,
    pub(crate) architecture: Architecture,
    pub(crate) known: Known,
    pub(crate) gram: Vec<f64>,
}

impl Start {
    /// From a network of this width on data with this condition number.
    pub(crate) fn new(
        network: Network,
        architecture: Architecture,
        width: usize,
        condition: f64,
    ) -> Result<Self, CellError> {
        let (outputs, depth) = (network.outputs(), network.weights.len());
        let network = if network.examples() > outputs {
            network.transposed()
        } else {
            network
        };
        let gram = network.gram();
        Ok(Self {
            known: Known {
                condition,
                nominal: architecture.nominal_eigenvalue(outputs, depth, width),
                ends: ends(&gram)?,
            },
            network,
            architecture,
            gram,
        })
    }

    /// About what it holds.
    pub(crate) fn bytes(&self) -> usize {
        8 * self.network.weights.iter().map(Vec::len).sum::<usize>()
    }
}

/// Refuses a network that would need too much memory.
pub(crate) fn check_size(depth: usize, width: usize) -> Result<(), AxisError> {
    if depth * width * width <= MOST_WEIGHTS {
        return Ok(());
    }
    let message = format!("{depth} layers of width {width} are too large");
    Err(AxisError::invalid("width", message))
}

impl Setting {
    fn width(&self) -> usize {
        self.width.size() * self.widening.map_or(1, BoundedInt::size)
    }
}

impl Shared for Setting {
    const STREAMS: &'static [&'static str] = &["data", "weights"];

    type Made = Vec<Start>;

    fn validate(&self) -> Result<(), AxisError> {
        check_size(self.depth.size(), self.width())
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Vec<Start>, CellError> {
        let mut data = Data::draw(*self.condition, &mut setup.stream("data")?);
        let (depth, width) = (self.depth.size(), self.width());
        if self.grown_target == Some(true) {
            let factor = 0.5 * (width as f64).sqrt();
            data.target.iter_mut().for_each(|entry| *entry *= factor);
        }
        let scale = self.scale.map_or(1.0, Positive::get);
        let start = |draw| {
            let mut rng = setup.substream("weights", &format!("draw={draw}"))?;
            let architecture = self.architecture;
            let network = architecture.network(&data, depth, width, scale, &mut rng);
            Start::new(network, architecture, width, *self.condition)
        };
        (0..self.draws.map_or(1, BoundedInt::get))
            .map(start)
            .collect()
    }

    fn bytes(made: &Vec<Start>) -> usize {
        made.iter().map(Start::bytes).sum()
    }
}

/// The smallest and the largest eigenvalue of a symmetric matrix.
pub(crate) fn ends(gram: &[f64]) -> Result<[f64; 2], CellError> {
    let order = gram.len().isqrt();
    let values =
        symmetric_eigenvalues(gram, order).map_err(|error| CellError::Bug(error.to_string()))?;
    Ok([values[0], values[order - 1]])
}
