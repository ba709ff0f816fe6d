//! One architecture and optimiser trained at many depths, to measure how the weights scale and
//! which limit equation they follow.
//!
//! A replicate trains all depths and so yields its own exponents. The curves use the depth as their
//! step. Each network's random streams are named by its depth, so adding a depth changes no other
//! network.

use harness_cell::ranges::{BoundedInt, Positive, Within};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use harness_numerics::statistics::median;
use serde::Deserialize;

use crate::data::Samples;
use crate::embedding::{EmbeddedMnist, embedded_mnist};
use crate::method::log_log_slope;
use crate::network::{
    Activation, Delta, Identity, Network, Norms, Relu, Smoothing, Softplus, Tanh,
};
use crate::passes::Passes;
use crate::training::{Diagnostics, Steps, Stop, TrainingOutcome, adam, train_with};

/// The training data, which also determine the width.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Data {
    /// 1,024 samples from the paper's generator, of width 10.
    Synthetic,
    /// The same generator with the width and sample count of the digits.
    Wide,
    /// 1,792 embedded digits, of width 25.
    Digits,
    /// 2,048 embedded MNIST images, of width 25.
    Mnist,
    /// All training images of MNIST, in the authors' embedding of width 25.
    FullMnist,
}

const MNIST: &str = "mnist-10k";

/// The number of digits that fills complete batches.
const DIGITS: usize = 1792;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ActivationKind {
    Tanh,
    Relu,
    /// The normalised [`Softplus`].
    Nsp,
    Identity,
}

pub(crate) type Depth = BoundedInt<2, 200_000>;

/// One architecture and optimiser, trained at all depths.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Study {
    data: Data,
    activation: ActivationKind,
    delta: Delta,
    steps: Option<Steps>,
    /// Adam's learning rate at every depth, as an alternative to `steps`.
    learning_rate: Option<Positive>,
    stop: Option<Stop>,
    tolerance: Positive,
    max_epochs: BoundedInt<0, 1_000_000>,
    depth_ratio: Within<1, 1_000>,
    min_depth: Depth,
    max_depth: Depth,
    /// If given, divides the maximum depth.
    depth_divisor: Option<BoundedInt<1, 1_000>>,
}

/// Returns the distinct values ⌊ratioⁿ + 10⁻⁹⌋ from `min` to `max`, in increasing order.
pub fn depths(ratio: f64, min: usize, max: usize) -> Vec<usize> {
    let powers = std::iter::successors(Some(1.0), |power| Some(power * ratio));
    let rounded = powers.map(|power: f64| (power + 1e-9).floor() as usize);
    let within = rounded.skip_while(|depth| *depth < min);
    let mut depths: Vec<usize> = within.take_while(|depth| *depth <= max).collect();
    depths.dedup();
    depths
}

/// The summary of one trained network.
#[derive(Clone, Copy, Debug)]
pub(crate) struct NetworkSummary {
    pub(crate) depth: f64,
    pub(crate) outcome: TrainingOutcome,
    pub(crate) scale: f64,
    pub(crate) norms: Norms,
    /// ‖Σₖ Aₖ‖.
    pub(crate) sum_norm: f64,
    pub(crate) diagnostics: Diagnostics,
}

impl Shared for Study {
    const STREAMS: &'static [&'static str] = &["data", "init", "order"];

    type Made = Vec<NetworkSummary>;

    fn validate(&self) -> Result<(), AxisError> {
        if self.steps.is_some() == self.learning_rate.is_some() {
            let message = "give either `steps` or `learning-rate`";
            return Err(AxisError::invalid("learning-rate", message));
        }
        if *self.depth_ratio < 1.01 {
            let message = format!("must be between 1.01 and 1000, found {}", *self.depth_ratio);
            return Err(AxisError::invalid("depth-ratio", message));
        }
        if self.depths().is_empty() {
            let (min, max) = (*self.min_depth, *self.max_depth);
            let ratio = *self.depth_ratio;
            let message = format!("no power of {ratio} lies between {min} and {max}");
            return Err(AxisError::invalid("min-depth", message));
        }
        Ok(())
    }

    fn datasets(&self) -> Vec<&'static str> {
        match self.data {
            Data::Synthetic | Data::Wide => Vec::new(),
            Data::Digits => vec!["digits"],
            Data::Mnist => vec![MNIST],
            Data::FullMnist => EmbeddedMnist {}.datasets(),
        }
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Vec<NetworkSummary>, CellError> {
        let mut rng = setup.stream("data")?;
        match self.data {
            Data::Synthetic => {
                let samples = Samples::synthetic(1024, &mut rng);
                self.train_all_depths::<10, 16>(&samples, setup)
            }
            Data::Wide => {
                let samples = Samples::synthetic(DIGITS, &mut rng);
                self.train_all_depths::<25, 32>(&samples, setup)
            }
            Data::Digits => {
                let images = setup.dataset("digits")?;
                let samples = Samples::embedded(images, DIGITS, &[[4, 1]], &mut rng);
                self.train_all_depths::<25, 32>(&samples, setup)
            }
            Data::Mnist => {
                let images = setup.dataset(MNIST)?;
                let samples = Samples::embedded(images, 2048, &[[5, 2], [3, 2]], &mut rng);
                self.train_all_depths::<25, 32>(&samples, setup)
            }
            Data::FullMnist => {
                let [samples, _] = embedded_mnist(setup, &mut rng)?.map_err(CellError::Bug)?;
                self.train_all_depths::<25, 32>(&samples, setup)
            }
        }
    }

    fn bytes(rows: &Vec<NetworkSummary>) -> usize {
        rows.len() * size_of::<NetworkSummary>()
    }
}

impl Study {
    fn depths(&self) -> Vec<usize> {
        let max = self.max_depth.size() / self.depth_divisor.map_or(1, BoundedInt::size);
        depths(*self.depth_ratio, self.min_depth.size(), max)
    }

    fn train_all_depths<const D: usize, const P: usize>(
        &self,
        samples: &Samples<D>,
        setup: &Setup<'_, '_>,
    ) -> Result<Vec<NetworkSummary>, CellError> {
        let row = match self.activation {
            ActivationKind::Tanh => Self::row::<Tanh, D, P>,
            ActivationKind::Relu => Self::row::<Relu, D, P>,
            ActivationKind::Nsp => Self::row::<Softplus, D, P>,
            ActivationKind::Identity => Self::row::<Identity, D, P>,
        };
        let depths = self.depths();
        let mut passes = Passes::new(depths.last().copied().unwrap_or_default());
        let depths = depths.into_iter();
        depths
            .map(|depth| row(self, depth, samples, &mut passes, setup))
            .collect()
    }

    fn row<A: Activation, const D: usize, const P: usize>(
        &self,
        depth: usize,
        samples: &Samples<D>,
        passes: &mut Passes<f32, D, P>,
        setup: &Setup<'_, '_>,
    ) -> Result<NetworkSummary, CellError> {
        let name = format!("depth={depth}");
        let mut network = Network::draw(self.delta, depth, &mut setup.substream("init", &name)?);
        let stop = self.stop.unwrap_or_default();
        let method = match self.learning_rate {
            Some(rate) => adam(&network, *rate),
            None => self.steps.unwrap_or(Steps::Released).method(&network),
        };
        let plan = (method, stop, *self.tolerance, *self.max_epochs);
        let mut rng = setup.substream("order", &name)?;
        let outcome = train_with::<A, D, P>(passes, &mut network, samples, plan, &mut rng);
        let network = network.widened();
        Ok(NetworkSummary {
            depth: depth as f64,
            outcome,
            scale: network.mean_scale(),
            norms: network.norms(),
            sum_norm: network.sum_norm(),
            diagnostics: Diagnostics::of::<A, D>(&network, samples),
        })
    }
}

/// A range of depths that is fitted separately.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum DepthRange {
    /// At most 256 layers.
    Shallow,
    /// At least 512 layers.
    Deep,
}

impl DepthRange {
    pub(crate) fn contains(self, row: &NetworkSummary) -> bool {
        match self {
            Self::Shallow => row.depth <= 256.0,
            Self::Deep => row.depth >= 512.0,
        }
    }
}

/// Fits the exponents and records the other metrics that the claims use. α and β are defined in
/// [`crate::method::Exponents`], and a `slope` is the exponent of a power law in the depth.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Exponents {
    activation: ActivationKind,
    /// The depths to fit; all by default.
    depths: Option<DepthRange>,
    /// The smoothing. The default is `Magnitudes` for `ReLU`, which is homogeneous, and `Signed`
    /// otherwise.
    smoothed: Option<Smoothing>,
}

/// Returns the slope of ln(value) against ln(depth), or NaN if it is undefined.
pub(crate) fn slope<'r>(
    rows: impl IntoIterator<Item = &'r NetworkSummary>,
    value: impl Fn(&NetworkSummary) -> f64,
) -> f64 {
    log_log_slope(rows.into_iter().map(|row| (row.depth, value(row))))
}

impl Experiment for Exponents {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let networks = cell.shared::<Study>()?;
        let smoothing = self.smoothed.unwrap_or(match self.activation {
            ActivationKind::Relu => Smoothing::Magnitudes,
            _ => Smoothing::Signed,
        });
        let trend = |row: &NetworkSummary| row.diagnostics.trend[smoothing as usize];
        let increment = |row: &NetworkSummary| row.norms.largest_increment / row.norms.largest;
        let max_norm = |row: &NetworkSummary| row.norms.largest;
        for row in networks.iter() {
            let (diagnostics, norms) = (&row.diagnostics, &row.norms);
            let values = [
                ("scale", row.scale),
                ("max-norm", norms.largest),
                ("increment-ratio", increment(row)),
                ("root-sum-of-squares", norms.root_sum_of_squares),
                ("linear-reading", diagnostics.linear),
                ("neural-reading", diagnostics.neural),
                ("path-variation", diagnostics.path_variation),
                ("bend", diagnostics.bend),
                ("trend-ratio", trend(row)),
                ("training-loss", row.outcome.loss),
                ("epochs", row.outcome.epochs as f64),
                ("updates", row.outcome.updates as f64),
            ];
            cell.at(row.depth as u64, &values)?;
        }
        let converged = || networks.iter().filter(|row| row.outcome.converged);
        let unconverged = networks.len() - converged().count();
        let max_epochs = networks
            .iter()
            .map(|row| row.outcome.epochs)
            .max()
            .unwrap_or_default();
        // If any network misses its target loss, the replicate's fitted metrics are NaN.
        let usable = if unconverged == 0 { &networks[..] } else { &[] };
        let within = |depths: DepthRange| usable.iter().filter(move |row| depths.contains(row));
        let rows = || {
            let is_included =
                |row: &&NetworkSummary| self.depths.is_none_or(|depths| depths.contains(row));
            usable.iter().filter(is_included)
        };
        let (alpha, beta) = (-slope(rows(), |row| row.scale), -slope(rows(), max_norm));
        let linear = slope(rows(), |row| row.diagnostics.linear);
        let deepest = |value: fn(&Diagnostics) -> f64| {
            let row = rows().next_back();
            row.map_or(f64::NAN, |row| value(&row.diagnostics))
        };
        let median_of_deep = |value: &dyn Fn(&NetworkSummary) -> f64| {
            let deep = rows().filter(|row| row.depth >= 64.0);
            median(&deep.map(value).collect::<Vec<f64>>())
        };
        let by_sign = |row: &NetworkSummary| row.diagnostics.trend[Smoothing::BySign as usize];
        cell.scalars(&[
            ("unconverged", unconverged as f64),
            ("most-epochs", max_epochs as f64),
            ("alpha", alpha),
            ("beta", beta),
            ("alpha-plus-beta", alpha + beta),
            // β of the shallow networks minus β of the deep ones.
            (
                "beta-fall",
                slope(within(DepthRange::Deep), max_norm)
                    - slope(within(DepthRange::Shallow), max_norm),
            ),
            ("increment-slope", slope(rows(), increment)),
            (
                "squares-slope",
                slope(rows(), |row| row.norms.root_sum_of_squares),
            ),
            ("variation-slope", slope(rows(), |row| row.norms.variation)),
            ("linear-slope", linear),
            ("linear-rate", -linear / (1.0 - alpha)),
            (
                "neural-over-linear",
                deepest(|last| last.neural / last.linear),
            ),
            (
                "path-slope",
                slope(rows(), |row| row.diagnostics.path_variation),
            ),
            ("bend-slope", slope(rows(), |row| row.diagnostics.bend)),
            ("deepest-bend", deepest(|last| last.bend)),
            // The loss with smoothed weights, relative to the trained loss.
            ("own-trend", median_of_deep(&trend)),
            ("own-trend-by-sign", median_of_deep(&by_sign)),
            (
                "neural-over-linear-of-all",
                networks.last().map_or(f64::NAN, |row| {
                    row.diagnostics.neural / row.diagnostics.linear
                }),
            ),
            ("alpha-of-all", -slope(networks.iter(), |row| row.scale)),
            ("beta-of-all", -slope(networks.iter(), max_norm)),
            ("increment-slope-of-all", slope(networks.iter(), increment)),
            ("alpha-of-converged", -slope(converged(), |row| row.scale)),
            ("beta-of-converged", -slope(converged(), max_norm)),
        ])?;
        Ok(Outcome::Done)
    }
}
