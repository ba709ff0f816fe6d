//! Experiments on networks that are trained on a smooth function.

use harness_cell::ranges::{AtLeastOne, BoundedInt};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use harness_numerics::random::shuffle;
use kit_nets::Targets;
use kit_spectra::{Matrix, Svd};
use libm::log;
use rand::Rng;
use serde::Deserialize;

use crate::chain::{Chain, SeqLip};
use crate::interface::Interface;
use crate::networks::{Perceptron, grid, smooth_function, smooth_inputs, spiked};
use crate::random_layers::Bases;

// ── Trained on a smooth function ─────────────────────────────────────────────────────────────────

/// The source of the weights.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum WeightSource {
    /// Trained from He initialisation.
    Trained,
    /// Independent bases and singular values 1, 0.01, …, 0.01, without biases.
    Independent,
}

/// A network with two inputs and one output.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct SmoothFunctionNetwork {
    weights: WeightSource,
    layers: BoundedInt<2, 32>,
    width: BoundedInt<1, 24>,
    samples: AtLeastOne,
    training_steps: BoundedInt<0, 1_000_000>,
}

/// A network with all bounds on its Lipschitz constant.
pub(crate) struct NetworkWithBounds {
    network: Perceptron,
    /// The training inputs.
    inputs: Vec<f64>,
    seqlip: SeqLip,
    /// The bounds and their ratios, by metric name.
    bounds: Vec<(&'static str, f64)>,
}

impl Shared for SmoothFunctionNetwork {
    const STREAMS: &'static [&'static str] = &["data", "weights"];
    type Made = NetworkWithBounds;

    fn make(&self, setup: &Setup<'_, '_>) -> Result<NetworkWithBounds, CellError> {
        let mut rng = setup.substream("weights", &format!("layers={}", self.layers.get()))?;
        let samples = self.samples.size();
        let mut data = setup.stream("data")?;
        let inputs = smooth_inputs(samples, &mut data.clone());

        let widths = [2, self.width.size(), 1];
        let mut network = Perceptron::new(widths, self.layers.size(), &mut rng);
        if self.weights == WeightSource::Independent {
            let maps = network.maps().into_iter();
            let drawn = |map: Matrix| spiked(map.rows, map.columns, 0.01, &mut rng).matrix();
            network.set_maps(maps.map(drawn));
        } else if self.training_steps.get() > 0 {
            let (inputs, values) = smooth_function(samples, &mut data);
            let data = (&inputs[..], Targets::Values(&values));
            network.train(data, (0.005, self.training_steps.get()), &mut rng);
        }

        let chain = Chain::new(&network.maps());
        Ok(NetworkWithBounds::new(network, chain, inputs))
    }

    fn bytes(shared: &NetworkWithBounds) -> usize {
        // The parameters are stored in the network, its decompositions and the interfaces.
        8 * (shared.inputs.len() + 8 * shared.network.parameters.len())
    }
}

/// Returns the authors' ratio of AutoLip to SeqLip, or NaN for a depth that they do not report.
const fn published_gain(layers: usize) -> f64 {
    match layers {
        4 => 1.54,
        5 => 1.84,
        7 => 2.26,
        10 => 7.8,
        _ => f64::NAN,
    }
}

impl NetworkWithBounds {
    /// Computes all bounds from a network, its layers and its training inputs.
    fn new(network: Perceptron, chain: Chain, inputs: Vec<f64>) -> Self {
        let autolip = chain.autolip();
        let frobenius = chain.frobenius();
        let theorem = chain
            .theorem()
            .iter()
            .map(|terms| terms[0])
            .product::<f64>()
            * autolip;
        let searchless = chain.searchless();
        let solved = SeqLip::new(chain);
        let seqlip = solved.bound();
        let released = solved.chain.released(&solved.maxima);

        let lipschitz = network.lipschitz_on_square();
        let on_data = network.largest_gradient(&inputs);
        let on_grid = network.largest_gradient(&grid(6.0, 41));

        // This sequence must be non-decreasing.
        let order = [on_data.max(on_grid), lipschitz, seqlip, autolip, frobenius];
        let quotients = order.windows(2).map(|pair| pair[0] / pair[1]);

        let bounds = vec![
            ("gain", solved.gain()),
            ("published-gain", published_gain(solved.chain.layers.len())),
            ("frobenius", frobenius),
            ("autolip", autolip),
            ("released", released),
            ("searchless", searchless),
            ("seqlip", seqlip),
            ("lipschitz", lipschitz),
            ("on-grid", on_grid),
            ("on-data", on_data),
            ("seqlip-over-lipschitz", seqlip / lipschitz),
            ("searchless-over-seqlip", searchless / seqlip),
            ("released-over-searchless", released / searchless),
            ("log-searchless", log(searchless / seqlip)),
            ("log-released", log(released / searchless)),
            ("disorder", quotients.fold(0.0, f64::max)),
            ("seqlip-over-theorem", seqlip / theorem),
        ];

        Self {
            network,
            inputs,
            seqlip: solved,
            bounds,
        }
    }

    /// Returns the aligned network with its bounds.
    fn aligned(&self) -> Self {
        let chain = self.seqlip.chain.aligned();
        let mut network = self.network.clone();
        network.set_maps(chain.layers.iter().map(Svd::matrix));
        Self::new(network, chain, self.inputs.clone())
    }
}

/// The search over activation patterns.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum PatternSearch {
    Greedy,
    /// Accepts every improving flip immediately.
    Sweep,
    /// Tries as many random patterns as the greedy search evaluates.
    Random,
    /// Alternates between the pattern and the top singular vectors.
    Signs,
    /// The best of ten alternating searches.
    SignsFromTen,
    /// No search: all units are active.
    Nothing,
}

impl PatternSearch {
    fn norm(self, interface: &Interface, rng: &mut impl Rng) -> f64 {
        let all_on = || vec![1.0; interface.units()];
        match self {
            Self::Greedy => interface.greedy(),
            Self::Sweep => interface.sweep(),
            Self::Random => interface.random(rng),
            Self::Signs => interface.by_signs(all_on()),
            Self::SignsFromTen => interface.by_signs_from_ten(rng),
            Self::Nothing => interface.product(&all_on()).norm(),
        }
    }
}

/// A comparison of all bounds on one network.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct SmoothFunction {
    bases: Bases,
    search: PatternSearch,
}

impl Experiment for SmoothFunction {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let original = &*cell.shared::<SmoothFunctionNetwork>()?;
        let aligned = (self.bases == Bases::Aligned).then(|| original.aligned());
        let network = aligned.as_ref().unwrap_or(original);

        let mut rng = cell.stream("search")?;
        let loss = network
            .seqlip
            .loss(|interface| self.search.norm(interface, &mut rng));
        cell.scalars(&network.bounds)?;
        cell.scalar("search-loss", loss)?;
        Ok(Outcome::Done)
    }
}

// ── Where greedy fails ───────────────────────────────────────────────────────────────────────────

/// The problem whose patterns are searched.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum PatternProblem {
    /// 1ᵀ∘ReLU∘B with B the incidence matrix of a random cubic graph.
    MaximumCut,
    /// A network with 10 layers, trained for 800 steps on 512 samples.
    TrainedNetworks,
}

/// The frequency with which the greedy search misses the maximum.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct GreedyFailures {
    patterns: PatternProblem,
    /// The number of units, which is also the number of graph nodes.
    width: BoundedInt<4, 24>,
    graphs: AtLeastOne,
}

impl Experiment for GreedyFailures {
    fn validate(&self) -> Result<(), AxisError> {
        if self.patterns == PatternProblem::MaximumCut && !self.width.get().is_multiple_of(2) {
            return Err(AxisError::invalid(
                "width",
                "must be even if `patterns` is `maximum-cut`, which builds a cubic graph",
            ));
        }
        Ok(())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let width = self.width.size();
        let mut interfaces = Vec::new();
        if self.patterns == PatternProblem::MaximumCut {
            let mut rng = cell.stream("matrices")?;
            for _ in 0..self.graphs.get() {
                let edges = cubic_graph(width, &mut rng);
                interfaces.push(Interface::maximum_cut(width, &edges));
            }
        } else {
            let (inputs, values) = smooth_function(512, &mut cell.stream("data")?);
            let mut rng = cell.stream("weights")?;
            let mut network = Perceptron::new([2, width, 1], 10, &mut rng);
            let data = (&inputs[..], Targets::Values(&values));
            network.train(data, (0.005, 800), &mut rng);
            interfaces.extend(Chain::new(&network.maps()).interfaces());
        }

        let count = interfaces.len() as f64;
        let losses: Vec<f64> = interfaces
            .iter()
            .map(|interface| 1.0 - interface.greedy() / interface.exact())
            .collect();
        let missed = losses.iter().filter(|loss| **loss > 1e-9).count() as f64;
        let loss = losses.iter().sum::<f64>() / count;
        cell.scalars(&[("missed", missed / count), ("loss", loss)])?;
        Ok(Outcome::Done)
    }
}

/// Draws a uniform simple cubic graph by pairing half-edges until the graph is simple.
fn cubic_graph(nodes: usize, rng: &mut impl Rng) -> Vec<[usize; 2]> {
    let mut halves: Vec<usize> = (0..3 * nodes).map(|half| half / 3).collect();
    loop {
        shuffle(rng, &mut halves);
        let pairs = halves.chunks_exact(2);
        let mut edges: Vec<[usize; 2]> = pairs.map(|p| [p[0].min(p[1]), p[0].max(p[1])]).collect();
        edges.sort_unstable();
        let is_simple = edges.iter().all(|edge| edge[0] < edge[1])
            && edges.windows(2).all(|pair| pair[0] != pair[1]);
        if is_simple {
            return edges;
        }
    }
}
