//! Experiments on linear regression: the error-feedback residuals, the time to reach a ball around
//! the minimiser, the ball of Corollary 1, and the stationary loss at a constant step size.
//!
//! v is the iterate and x* the minimiser. Each node sends K of n entries, and γ = √(1 − K/n). α is
//! the step size.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use harness_numerics::kernels::{axpy, dot, matrix_vector, norm};
use harness_numerics::{random, spectrum};
use kit_optimisers::StepSizes;
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::experiments::watch::{Watch, Watched};
use crate::fast::cluster::{Cluster, Streams};
use crate::fast::compressors::{Method, Percent, kept};
use crate::method::adapter::PlainTopK;
use crate::problems::gaussian_vector;
use crate::problems::partition::partition_randomly;
use crate::problems::regression::Regression;

/// The dimension n. There are at most 16n rows.
type Dimension = BoundedInt<2, 2048>;
/// The number of nodes P.
type Nodes = BoundedInt<1, 256>;
/// The ratio n/K. At least one entry is sent.
type Sparsity = BoundedInt<1, 2048>;

/// A distribution of regression problems.
struct Design {
    /// The ratio m/n of rows to parameters.
    rows_per_parameter: usize,
    /// The standard deviation of the targets' noise.
    noise: f64,
    /// The ridge coefficient λ.
    ridge: f64,
}

const LOW_NOISE: Design = Design {
    rows_per_parameter: 8,
    noise: 0.1,
    ridge: 1e-3,
};
const BALL: Design = Design {
    rows_per_parameter: 16,
    noise: 0.3,
    ridge: 0.05,
};
const NOISY: Design = Design {
    rows_per_parameter: 16,
    noise: 0.5,
    ridge: 0.05,
};

impl Design {
    fn draw(&self, dimension: usize, rng: &mut ChaCha8Rng) -> Regression {
        let rows = self.rows_per_parameter * dimension;
        Regression::drawn(dimension, rows, self.noise, self.ridge, rng)
    }

    /// Checks that each node gets at least one row.
    fn check_node_count(&self, dimension: Dimension, nodes: Nodes) -> Result<(), AxisError> {
        if nodes.size() <= self.rows_per_parameter * dimension.size() {
            return Ok(());
        }

        let rows = format!("{} × {}", self.rows_per_parameter, *dimension);
        let message = format!(
            "{} nodes exceed the number of rows ({rows}), which grows with the dimension",
            *nodes
        );
        Err(AxisError::invalid("nodes", message))
    }
}

/// A problem with m = 8n rows, little noise and weak regularisation.
#[derive(Debug, Deserialize)]
pub(crate) struct LowNoiseSetup {
    dimension: Dimension,
}

impl Shared for LowNoiseSetup {
    const STREAMS: &'static [&'static str] = &["instance"];

    type Made = Regression;

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Regression, CellError> {
        let mut rng = setup.stream("instance")?;
        Ok(LOW_NOISE.draw(self.dimension.size(), &mut rng))
    }

    fn bytes(problem: &Regression) -> usize {
        8 * problem.rows() * problem.minimiser.len()
    }
}

/// Measures the residuals at a constant step size, starting from the minimiser.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Residuals {
    dimension: Dimension,
    nodes: Nodes,
    sparsity: Sparsity,
    step_size: Positive,
    method: Method,
}

impl Experiment for Residuals {
    fn validate(&self) -> Result<(), AxisError> {
        LOW_NOISE.check_node_count(self.dimension, self.nodes)
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let problem = &*cell.shared::<LowNoiseSetup>()?;
        let kept = (self.dimension.size() / self.sparsity.size()).max(1);
        let streams: Streams<'_> = &|label, name| cell.substream(label, name);
        let mut rng = cell.stream("split")?;
        let partitions = partition_randomly(problem.rows(), self.nodes.size(), &mut rng);
        let start = &problem.minimiser;
        let cluster = Cluster::new(start.clone(), &partitions, self.method, kept, streams)?;

        let watched = Watched {
            cluster,
            watch: Watch::new(self.method, kept, start, streams("compressor", "watch")?),
            step_sizes: StepSizes::Constant(*self.step_size),
            every: 1,
        };
        watched.run(&mut &*problem, cell)
    }
}

/// A problem with a random dimension n and m = 16n rows, and a start at distance 3 from the
/// minimiser.
#[derive(Debug, Deserialize)]
pub(crate) struct BallSetup {
    smallest: Dimension,
    largest: Dimension,
    nodes: Nodes,
}

/// A problem with its partition and starting point.
pub(crate) struct BallProblem {
    problem: Regression,
    partitions: Vec<Vec<u32>>,
    start: Vec<f64>,
    /// The strong convexity c: the smallest eigenvalue of the Hessian.
    convexity: f64,
    /// The second moment M² of the gradient at the starting point.
    second_moment: f64,
}

impl Shared for BallSetup {
    const STREAMS: &'static [&'static str] = &["instance", "split", "start"];

    type Made = BallProblem;

    fn validate(&self) -> Result<(), AxisError> {
        if self.smallest <= self.largest {
            return BALL.check_node_count(self.smallest, self.nodes);
        }

        let message = format!("{} exceeds `largest` ({})", *self.smallest, *self.largest);
        Err(AxisError::invalid("smallest", message))
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<BallProblem, CellError> {
        let mut rng = setup.stream("instance")?;
        let choices = (*self.largest - *self.smallest + 1) as u32;
        let dimension = self.smallest.size() + random::uniform_below(&mut rng, choices) as usize;
        let problem = BALL.draw(dimension, &mut rng);

        let mut rng = setup.stream("split")?;
        let partitions = partition_randomly(problem.rows(), self.nodes.size(), &mut rng);
        let eigenvalues = spectrum::symmetric_eigenvalues(&problem.hessian(), dimension)
            .map_err(|error| CellError::Bug(error.to_string()))?;

        let direction = gaussian_vector(dimension, &mut setup.stream("start")?);
        let mut start = problem.minimiser.clone();
        axpy(INITIAL_DISTANCE / norm(&direction), &direction, &mut start);

        Ok(BallProblem {
            second_moment: problem.second_moment(&start, &partitions),
            convexity: eigenvalues[0],
            problem,
            partitions,
            start,
        })
    }

    fn bytes(ball: &BallProblem) -> usize {
        8 * ball.problem.rows() * ball.start.len()
    }
}

/// The initial distance ‖x₀ − x*‖.
const INITIAL_DISTANCE: f64 = 3.0;

/// Measures the smallest radius √ε = MC′/c that the paper's Corollary 1 allows, relative to the
/// initial distance. It favours the corollary: ξ is 0, and M² is the second moment at the start.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Corollary1 {
    percent: Percent,
}

impl Experiment for Corollary1 {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let ball = &*cell.shared::<BallSetup>()?;
        let n = ball.start.len();
        let gamma = (1.0 - kept(*self.percent, n) as f64 / n as f64).sqrt();
        let c_prime = 2.0 * gamma / (1.0 - gamma);
        let radius = ball.second_moment.sqrt() * c_prime / ball.convexity;
        cell.scalar("radius", radius / INITIAL_DISTANCE)?;
        Ok(Outcome::Done)
    }
}

/// The number of entries K that a node sends.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Kept {
    Quarter,
    One,
}

/// The rule for the step size.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Rule {
    /// cε/M², which is optimal for dense SGD.
    Dense,
}

/// Measures the steps until ‖v − x*‖² ≤ ε. The limit is 2 ln(e‖x₀ − x*‖²/ε)/(αc) steps, after which
/// dense SGD's bound on the failure probability is ½. The plain form takes top-k's steps.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Ball {
    method: Method,
    kept: Kept,
    /// The inverse accuracy 1/ε.
    precision: BoundedInt<1, 100_000>,
    rule: Rule,
}

impl Experiment for Ball {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let ball = &*cell.shared::<BallSetup>()?;
        let dimension = ball.start.len();
        let kept = match self.kept {
            Kept::Quarter => kept(25.0, dimension),
            Kept::One => 1,
        };
        let streams: Streams<'_> = &|label, name| cell.substream(label, name);
        let start = ball.start.clone();
        let mut cluster = Cluster::new(start, &ball.partitions, self.method, kept, streams)?;

        let epsilon = 1.0 / *self.precision as f64;
        let alpha = match self.rule {
            Rule::Dense => ball.convexity * epsilon / ball.second_moment,
        };
        let logarithm = 1.0 + libm::log(INITIAL_DISTANCE * INITIAL_DISTANCE / epsilon);
        let max_steps = 2.0 * logarithm / (alpha * ball.convexity);

        let mut plain = (self.method == Method::TopkEf).then(|| {
            let model = Box::new(&ball.problem);
            PlainTopK::new(&cluster, model, kept, StepSizes::Constant(alpha))
        });

        let mut steps = f64::INFINITY;
        while (cluster.steps as f64) < max_steps {
            cell.check_stop()?;
            match &mut plain {
                Some(plain) => plain.step(&mut cluster),
                None => cluster.step(&mut &ball.problem, alpha),
            }

            let pairs = cluster.parameters.iter().zip(&ball.problem.minimiser);
            let squared_distance: f64 = pairs.map(|(v, x)| (v - x) * (v - x)).sum();
            if squared_distance <= epsilon {
                steps = cluster.steps as f64;
                break;
            }
        }

        cell.scalar("steps", steps)?;
        Ok(Outcome::Done)
    }
}

/// A problem with m = 16n noisy rows, and the stationary loss of dense SGD on it.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct NoisySetup {
    dimension: Dimension,
    nodes: Nodes,
    step_size: Positive,
    horizon: BoundedInt<4, 1_000_000>,
}

/// A problem with its Hessian.
pub(crate) struct NoisyProblem {
    setting: NoisySetup,
    problem: Regression,
    hessian: Vec<f64>,
    partitions: Vec<Vec<u32>>,
    dense_loss: f64,
}

impl NoisyProblem {
    /// Returns the mean of f(v) − f* over every fifth step in the last three quarters of a run that
    /// starts at the minimiser.
    fn stationary_loss(
        &self,
        method: Method,
        kept: usize,
        streams: Streams<'_>,
    ) -> Result<f64, CellError> {
        /// The number of steps between measurements, each of which costs a product with the Hessian.
        const INTERVAL: u64 = 5;
        let horizon = *self.setting.horizon;
        let burn_in = horizon / 4;
        let start = &self.problem.minimiser;
        let mut cluster = Cluster::new(start.clone(), &self.partitions, method, kept, streams)?;

        let mut difference = vec![0.0; start.len()];
        let mut hessian_product = vec![0.0; start.len()];
        let mut sum = 0.0;
        let mut count = 0.0;
        while cluster.steps < horizon {
            cluster.step(&mut &self.problem, *self.setting.step_size);

            if cluster.steps >= burn_in && cluster.steps.is_multiple_of(INTERVAL) {
                // For a quadratic, f(v) − f* = ½ (v − x*)ᵀ ∇²f (v − x*).
                difference.copy_from_slice(&cluster.parameters);
                axpy(-1.0, &self.problem.minimiser, &mut difference);
                matrix_vector(&self.hessian, &difference, &mut hessian_product);
                sum += 0.5 * dot(&difference, &hessian_product);
                count += 1.0;
            }
        }
        Ok(sum / count)
    }
}

impl Shared for NoisySetup {
    const STREAMS: &'static [&'static str] = &["instance", "split", "batch", "compressor"];

    type Made = NoisyProblem;

    fn validate(&self) -> Result<(), AxisError> {
        NOISY.check_node_count(self.dimension, self.nodes)
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<NoisyProblem, CellError> {
        let problem = NOISY.draw(self.dimension.size(), &mut setup.stream("instance")?);

        let mut rng = setup.stream("split")?;
        let mut noisy = NoisyProblem {
            setting: *self,
            hessian: problem.hessian(),
            partitions: partition_randomly(problem.rows(), self.nodes.size(), &mut rng),
            problem,
            dense_loss: f64::NAN,
        };

        let streams: Streams<'_> = &|label, name| setup.substream(label, name);
        noisy.dense_loss = noisy.stationary_loss(Method::Dense, 1, streams)?;
        Ok(noisy)
    }

    fn bytes(noisy: &NoisyProblem) -> usize {
        8 * (noisy.problem.rows() + noisy.hessian.len()) * noisy.problem.minimiser.len()
    }
}

/// Measures the stationary f(v) − f* at a constant step size, and its relative increase over dense
/// SGD.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct StationaryLoss {
    sparsity: Sparsity,
    method: Method,
}

impl Experiment for StationaryLoss {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let noisy = &*cell.shared::<NoisySetup>()?;
        let kept = (noisy.problem.minimiser.len() / self.sparsity.size()).max(1);
        let streams: Streams<'_> = &|label, name| cell.substream(label, name);
        let stationary_loss = noisy.stationary_loss(self.method, kept, streams)?;

        cell.scalars(&[
            // `price` is the relative increase of the stationary loss (`level`) over dense SGD.
            ("level", stationary_loss),
            ("price", stationary_loss / noisy.dense_loss - 1.0),
        ])?;
        Ok(Outcome::Done)
    }
}
