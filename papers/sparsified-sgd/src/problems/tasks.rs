//! The paper's two convex tasks (Section 6). Of their settings, it states only the regression's
//! dimension, so all others are inferred.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{AxisError, CellError, Setup, Shared};
use harness_numerics::kernels::{axpy, dot, matrix_vector, norm, squared_norm};
use harness_numerics::normal::normal_vector;
use harness_numerics::random::{select_front, shuffle};
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::problems::gradients::{Gradients, scale};
use crate::problems::logistic::SparseLogistic;
use crate::problems::partition::cut;
use crate::problems::rcv1;

/// The number of nodes P.
pub(crate) const NODES: usize = 8;
/// The first point of Figure 3b: the mean squared error at v = 0.
const INITIAL_ERROR: f64 = 225.6;
const RCV1: &str = "rcv1-sample";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum TaskName {
    Synthetic,
    Rcv1,
}

/// A task. Only the synthetic one has a dimension and a number of rows to choose.
#[derive(Debug, Deserialize)]
pub(crate) struct TaskSetup {
    pub(crate) task: TaskName,
    pub(crate) dimension: Option<BoundedInt<2, 2048>>,
    pub(crate) rows: Option<BoundedInt<8, 100_000>>,
}

impl TaskSetup {
    /// Returns the number of rows and the dimension of the synthetic task.
    fn shape(&self) -> Result<(usize, usize), AxisError> {
        let shape = self.rows.zip(self.dimension);
        shape.map(|(m, n)| (m.size(), n.size())).ok_or_else(|| {
            AxisError::invalid("task", "`synthetic` needs the axes `rows` and `dimension`")
        })
    }
}

impl Shared for TaskSetup {
    const STREAMS: &'static [&'static str] = &["instance"];

    type Made = Task;

    fn validate(&self) -> Result<(), AxisError> {
        match self.task {
            TaskName::Synthetic => self.shape().map(drop),
            TaskName::Rcv1 => Ok(()),
        }
    }

    fn datasets(&self) -> Vec<&'static str> {
        (self.task == TaskName::Rcv1)
            .then_some(RCV1)
            .into_iter()
            .collect::<Vec<_>>()
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Task, CellError> {
        if self.task == TaskName::Rcv1 {
            let (features, labels) = rcv1::rows(setup.dataset(RCV1)?).map_err(CellError::Bug)?;
            let terms = features.columns;
            let features = features.without_empty_columns();
            return Ok(Task::Rcv1(SparseLogistic { features, labels }, terms));
        }

        let (m, n) = self.shape().map_err(|it| CellError::Bug(it.to_string()))?;
        let rng = &mut setup.stream("instance")?;
        let a = normal_vector(rng, 1.0, m * n);
        let mut weights = normal_vector(rng, 1.0, n);
        // The noise has variance 1, and supplies the rest of the initial error.
        scale((INITIAL_ERROR - 1.0).sqrt() / norm(&weights), &mut weights);
        let mut b = vec![0.0; m];
        matrix_vector(&a, &weights, &mut b);
        axpy(1.0, &normal_vector(rng, 1.0, m), &mut b);
        Ok(Task::Synthetic { a, b })
    }

    fn bytes(task: &Task) -> usize {
        match task {
            Task::Synthetic { a, .. } => 8 * a.len(),
            Task::Rcv1(model, _) => 12 * model.features.entries(),
        }
    }
}

pub(crate) enum Task {
    /// Least squares with the Gaussian rows `a` and the targets `b`.
    Synthetic { a: Vec<f64>, b: Vec<f64> },
    /// Unregularised logistic regression, with the size of its vocabulary. Terms that never occur
    /// have a gradient of zero, so the model omits them.
    Rcv1(SparseLogistic, usize),
}

impl Task {
    /// Returns the number of stored parameters.
    pub(crate) const fn parameters(&self) -> usize {
        match self {
            Self::Synthetic { a, b } => a.len() / b.len(),
            Self::Rcv1(model, _) => model.features.columns,
        }
    }

    /// Returns the paper's n, to which densities refer.
    pub(crate) const fn dimension(&self) -> usize {
        match self {
            Self::Synthetic { .. } => self.parameters(),
            Self::Rcv1(_, terms) => *terms,
        }
    }

    /// Returns K for a density in per cent. It is rounded down, but at least 1.
    pub(crate) fn kept(&self, percent: f64) -> usize {
        ((percent * self.dimension() as f64 / 100.0) as usize).max(1)
    }

    /// Returns the mean squared error, or the mean logistic loss.
    pub(crate) fn loss(&self, v: &[f64]) -> f64 {
        self.losses(&[v.to_vec()])[0]
    }

    /// Returns the [`Self::loss`] at each point. The regression's rows exceed the cache, so they are read only once.
    pub(crate) fn losses(&self, points: &[Vec<f64>]) -> Vec<f64> {
        /// The number of rows that stay in the first-level cache while every point is multiplied by them.
        const ROWS: usize = 2;
        match self {
            Self::Synthetic { a, b } => {
                let mut errors = vec![vec![0.0; b.len()]; points.len()];
                for (block, rows) in a.chunks(ROWS * self.parameters()).enumerate() {
                    for (v, errors) in points.iter().zip(&mut errors) {
                        let out = &mut errors[block * ROWS..][..rows.len() / v.len()];
                        matrix_vector(rows, v, out);
                    }
                }
                let losses = errors.iter_mut().map(|errors| {
                    axpy(-1.0, b, errors);
                    squared_norm(errors) / b.len() as f64
                });
                losses.collect()
            }
            Self::Rcv1(model, _) => {
                let loss = |v: &Vec<f64>| model.row_weight() * model.total_loss(v);
                points.iter().map(loss).collect()
            }
        }
    }
}

/// Returns the step size α = α₀/(S·(1 + c√e)) of epoch e = 0, 1, …, which has S steps.
pub(crate) fn step_size(first: Positive, c: Positive, steps: u64, epoch: u64) -> f64 {
    *first / (steps as f64 * (1.0 + *c * (epoch as f64).sqrt()))
}

/// The nodes' stochastic gradients.
///
/// On the regression, each node reads its partition in shuffled order. Our sample of RCV1 is too
/// small to partition, so each node draws distinct documents from all of it.
pub(crate) struct Batches<'a> {
    task: &'a Task,
    size: usize,
    /// Each node's rows, and how many of them remain unread since its last shuffle.
    nodes: Vec<(Vec<u32>, usize)>,
    rng: ChaCha8Rng,
}

impl<'a> Batches<'a> {
    /// Creates the nodes. A batch has `size` rows, or all of a node's rows if it has fewer.
    pub(crate) fn new(task: &'a Task, size: usize, rng: ChaCha8Rng) -> Self {
        let all = |count: usize| (0..count as u32).collect::<Vec<_>>();
        let rows = match task {
            Task::Synthetic { b, .. } => cut(&all(b.len()), NODES),
            Task::Rcv1(model, _) => vec![all(model.labels.len()); NODES],
        };
        let nodes = rows.into_iter().map(|rows| (rows, 0)).collect();
        Self {
            task,
            size,
            nodes,
            rng,
        }
    }

    /// Returns the gradient of node p's next batch. For the regression, it is that of half the loss.
    pub(crate) fn gradient(&mut self, p: usize, v: &[f64]) -> Vec<f64> {
        let mut gradient = vec![0.0; v.len()];
        self.add_gradient(v, &[p as u32], 1.0, &mut gradient);
        gradient
    }
}

/// The only "row" of node p is the number p, since the nodes draw their own batches.
impl Gradients for Batches<'_> {
    fn add_gradient(&mut self, v: &[f64], node: &[u32], factor: f64, out: &mut [f64]) {
        let (rows, unread) = &mut self.nodes[node[0] as usize];
        let size = self.size.min(rows.len());
        match self.task {
            Task::Synthetic { a, b } => {
                if *unread < size {
                    shuffle(&mut self.rng, rows);
                    *unread = rows.len();
                }
                *unread -= size;
                for &i in &rows[*unread..][..size] {
                    let row = &a[i as usize * v.len()..][..v.len()];
                    let error = dot(row, v) - b[i as usize];
                    axpy(factor * error / size as f64, row, out);
                }
            }
            Task::Rcv1(model, _) => {
                select_front(&mut self.rng, rows, size);
                (&mut &*model).add_gradient(v, &rows[..size], factor, out);
            }
        }
    }
}
