//! The set-up that the experiments share: an initialised network on random data.

use harness_cell::ranges::{BoundedInt, Positive, Within};
use harness_cell::{AxisError, CellError, Setup, Shared};
use harness_numerics::spectrum::symmetric_eigenvalues;
use serde::Deserialize;

use crate::network::Network;
use crate::parameters::Known as SpectralInfo;
use crate::start::{Architecture, Data};

/// The maximum number of weights in a network.
const MAX_WEIGHTS: usize = 100_000_000;

/// A set-up that draws the data and initial weights.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct RandomSetup {
    architecture: Architecture,
    /// The condition number κ.
    condition: Within<1, 10_000>,
    /// The depth L.
    depth: BoundedInt<1, 64>,
    /// The width m, before `widening` is applied.
    width: BoundedInt<1, 4096>,
    /// A multiplier for the width.
    widening: Option<BoundedInt<1, 64>>,
    /// A multiplier for all Gaussian entries.
    scale: Option<Positive>,
    /// Whether Y is multiplied by ½√m.
    grown_target: Option<bool>,
    /// The number of draws of weights. Defaults to 1.
    draws: Option<BoundedInt<1, 100>>,
}

/// An initialised network with its Gram matrix and spectral information.
pub(crate) struct InitialisedNetwork {
    pub(crate) network: Network,
    pub(crate) architecture: Architecture,
    pub(crate) spectral_info: SpectralInfo,
    pub(crate) gram: Vec<f64>,
}

impl InitialisedNetwork {
    /// Computes the Gram matrix and its spectrum for a network of the given width, on data with the
    /// given condition number.
    pub(crate) fn new(
        network: Network,
        architecture: Architecture,
        width: usize,
        condition: f64,
    ) -> Result<Self, CellError> {
        let (outputs, depth) = (network.outputs(), network.weights.len());
        // A step costs less in the orientation with fewer columns.
        let network = if network.examples() > outputs {
            network.transposed()
        } else {
            network
        };

        let gram = network.gram();
        Ok(Self {
            spectral_info: SpectralInfo {
                condition,
                nominal: architecture.nominal_eigenvalue(outputs, depth, width),
                ends: extreme_eigenvalues(&gram)?,
            },
            network,
            architecture,
            gram,
        })
    }

    /// Returns the approximate memory use in bytes.
    pub(crate) fn bytes(&self) -> usize {
        8 * self.network.weights.iter().map(Vec::len).sum::<usize>()
    }
}

/// Rejects a network that would need too much memory.
pub(crate) fn check_size(depth: usize, width: usize) -> Result<(), AxisError> {
    if depth * width * width <= MAX_WEIGHTS {
        return Ok(());
    }
    let message =
        format!("{depth} layers of width {width} are too large; lower `depth` or `width`");
    Err(AxisError::invalid("width", message))
}

impl RandomSetup {
    fn width(&self) -> usize {
        self.width.size() * self.widening.map_or(1, BoundedInt::size)
    }
}

impl Shared for RandomSetup {
    const STREAMS: &'static [&'static str] = &["data", "weights"];

    type Made = Vec<InitialisedNetwork>;

    fn validate(&self) -> Result<(), AxisError> {
        check_size(self.depth.size(), self.width())
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Vec<InitialisedNetwork>, CellError> {
        let mut data = Data::draw(*self.condition, &mut setup.stream("data")?);
        let (depth, width) = (self.depth.size(), self.width());
        if self.grown_target == Some(true) {
            let factor = 0.5 * (width as f64).sqrt();
            data.target.iter_mut().for_each(|entry| *entry *= factor);
        }

        let scale = self.scale.map_or(1.0, Positive::get);
        (0..self.draws.map_or(1, BoundedInt::get))
            .map(|draw| {
                let mut rng = setup.substream("weights", &format!("draw={draw}"))?;
                let network = self
                    .architecture
                    .network(&data, depth, width, scale, &mut rng);
                InitialisedNetwork::new(network, self.architecture, width, *self.condition)
            })
            .collect()
    }

    fn bytes(initial_networks: &Vec<InitialisedNetwork>) -> usize {
        initial_networks.iter().map(InitialisedNetwork::bytes).sum()
    }
}

/// Returns the smallest and largest eigenvalues of a symmetric matrix.
pub(crate) fn extreme_eigenvalues(gram: &[f64]) -> Result<[f64; 2], CellError> {
    let order = gram.len().isqrt();
    let values =
        symmetric_eigenvalues(gram, order).map_err(|error| CellError::Bug(error.to_string()))?;
    Ok([values[0], values[order - 1]])
}
