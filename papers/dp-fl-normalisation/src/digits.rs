//! Private federated logistic regression that classifies digits as odd or even.

#![expect(clippy::inline_always, reason = "must be inlined into vectorised code")]

use std::array::from_fn;

use harness_cell::ranges::{BoundedInt, Within};
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::elementary::{sigmoid, softplus_in_place};
use harness_numerics::kernels::inlined::axpy;
use harness_numerics::kernels::{dot, matrix_vector, vectorised_call};
use harness_numerics::statistics::median;
use kit_tables::{Labelled, shuffled, unit_rows};
use serde::Deserialize;

use crate::experiments::{Method, Threshold, draw_noise, nonnegative_log2, powers_of_two};
use crate::privacy::Epsilon;
use crate::server::{Bound, Clients, Round, TOGETHER, Training};

/// One number per training run in a SIMD group.
type Lanes = [f64; TOGETHER];

/// Clients whose loss `f_i(w)` is the mean of ln(1 + exp(−y x·w)) over their examples.
#[derive(Clone, Debug)]
pub struct Logistic {
    /// The dimension d.
    pub dimension: usize,
    /// The signed examples y x, grouped by client.
    pub examples: Vec<f64>,
    /// The Gram matrix of each client's examples, concatenated.
    gram: Vec<f64>,
    /// The number of examples per client.
    rows: usize,
    /// The local step size η.
    step_size: f64,
    /// The number of local steps E.
    local_steps: usize,
    // The remaining fields are buffers, which every client and round reuses.
    weights: Vec<Lanes>,
    margins: Vec<Lanes>,
    derivatives: Vec<Lanes>,
    sums: Vec<Lanes>,
    margin_changes: Vec<Lanes>,
    messages: Vec<Lanes>,
    means: Vec<Lanes>,
    mean: Vec<f64>,
}

impl Logistic {
    /// Creates clients with `rows` examples each, which take E local steps of size η.
    pub fn new(
        examples: Vec<f64>,
        (rows, dimension): (usize, usize),
        step_size: f64,
        local_steps: usize,
    ) -> Self {
        let clients = examples.chunks_exact(rows * dimension);
        let gram = clients.flat_map(|client| {
            let rows = || client.chunks_exact(dimension);
            rows().flat_map(move |one| rows().map(|other| dot(one, other)))
        });

        let zeros = |count| vec![[0.0; TOGETHER]; count];
        Self {
            dimension,
            gram: gram.collect(),
            examples,
            rows,
            step_size,
            local_steps,
            weights: zeros(dimension),
            margins: zeros(rows),
            derivatives: zeros(rows),
            sums: zeros(rows),
            margin_changes: zeros(rows),
            messages: zeros(dimension),
            means: zeros(dimension),
            mean: vec![0.0; dimension],
        }
    }

    /// Returns the mean loss and the accuracy over all examples.
    pub fn loss_and_accuracy(&self, weights: &[f64]) -> [f64; 2] {
        let mut margins = vec![0.0; self.examples.len() / self.dimension];
        matrix_vector(&self.examples, weights, &mut margins);
        let mut losses: Vec<f64> = margins.iter().map(|margin| -margin).collect();
        softplus_in_place(&mut losses);

        let scale = 1.0 / margins.len() as f64;
        let mut loss = 0.0;
        let mut accuracy = 0.0;
        for (example_loss, margin) in losses.iter().zip(margins) {
            loss += scale * example_loss;
            accuracy += scale * f64::from(margin > 0.0);
        }
        [loss, accuracy]
    }

    /// Returns each client's update norm ‖`u_i(w)`‖.
    pub fn lengths(&mut self, weights: &[f64]) -> Vec<f64> {
        self.send(0, weights);
        let mut lengths = vec![0.0; self.clients()];
        vectorised_call(
            #[inline(always)]
            || {
                for (client, length) in lengths.iter_mut().enumerate() {
                    *length = self.accumulate(client)[0].sqrt();
                }
            },
        );
        lengths
    }

    fn clients(&self) -> usize {
        self.examples.len() / (self.rows * self.dimension)
    }

    /// Sets the clients' weights w for the run in `lane`.
    fn send(&mut self, lane: usize, weights: &[f64]) {
        for (lanes, weight) in self.weights.iter_mut().zip(weights) {
            lanes[lane] = *weight;
        }
    }

    /// Sums a client's gradients over its local steps from w, and returns the squared norm of the
    /// sum.
    ///
    /// Each gradient is a linear combination of the client's examples, so the steps update the
    /// margins through the Gram matrix without forming intermediate weights.
    #[inline(always)]
    fn accumulate(&mut self, client: usize) -> Lanes {
        let (rows, width) = (self.rows, self.dimension);
        let scale = 1.0 / rows as f64;
        let examples = &self.examples[client * rows * width..][..rows * width];
        let gram = &self.gram[client * rows * rows..][..rows * rows];
        for (margin, example) in self.margins.iter_mut().zip(examples.chunks_exact(width)) {
            *margin = dots(example, &self.weights, |x| [x; TOGETHER]);
        }

        self.sums.fill(Lanes::default());
        let margins = self.margins.as_flattened_mut();
        let sums = self.sums.as_flattened_mut();
        for step in 1..=self.local_steps {
            let entries = self
                .derivatives
                .as_flattened_mut()
                .iter_mut()
                .zip(&mut *sums);
            for ((derivative, sum), margin) in entries.zip(&*margins) {
                *derivative = -scale * sigmoid(-margin);
                *sum += *derivative;
            }
            if step < self.local_steps {
                combine(gram, &self.derivatives, &mut self.margin_changes);
                axpy(-self.step_size, self.margin_changes.as_flattened(), margins);
            }
        }

        combine(examples, &self.sums, &mut self.messages);
        dots(&self.messages, &self.messages, |x| x)
    }

    /// Computes the mean of the bounded updates in each run.
    fn average(&mut self, bound: Bound) {
        let scale = 1.0 / self.clients() as f64;
        self.means.fill(Lanes::default());
        vectorised_call(
            #[inline(always)]
            || {
                for client in 0..self.clients() {
                    let squares = self.accumulate(client);
                    let factors = from_fn(|lane| scale * bound.factor(squares[lane]));
                    for (mean, message) in self.means.iter_mut().zip(&self.messages) {
                        *mean = plus_product(*mean, factors, *message);
                    }
                }
            },
        );
    }

    /// Returns the mean update of the run in `lane`.
    fn mean(&mut self, lane: usize) -> &[f64] {
        for (mean, means) in self.mean.iter_mut().zip(&self.means) {
            *mean = means[lane];
        }
        &self.mean
    }
}

/// Returns sum + x y in each lane.
#[inline(always)]
fn plus_product(sum: Lanes, x: Lanes, y: Lanes) -> Lanes {
    from_fn(|lane| sum[lane] + x[lane] * y[lane])
}

/// Returns Σ xᵢ yᵢ in each lane, with the summation order of [`dot`].
#[inline(always)]
fn dots<X: Copy>(x: &[X], y: &[Lanes], broadcast: impl Fn(X) -> Lanes) -> Lanes {
    let (x_blocks, x_rest) = x.as_chunks::<8>();
    let (y_blocks, y_rest) = y.as_chunks::<8>();

    // Compute four of the eight partial sums at a time, which fills the registers.
    let mut halves = [Lanes::default(); 2];
    for (first, half) in [0, 4].into_iter().zip(&mut halves) {
        let mut sums = [Lanes::default(); 4];
        for (x, y) in x_blocks.iter().zip(y_blocks) {
            for k in 0..4 {
                sums[k] = plus_product(sums[k], broadcast(x[first + k]), y[first + k]);
            }
        }
        for (k, sum) in sums.iter_mut().enumerate() {
            if let Some((x, y)) = x_rest.get(first + k).zip(y_rest.get(first + k)) {
                *sum = plus_product(*sum, broadcast(*x), *y);
            }
        }
        *half = from_fn(|k| (sums[0][k] + sums[1][k]) + (sums[2][k] + sums[3][k]));
    }
    from_fn(|k| halves[0][k] + halves[1][k])
}

/// Writes the linear combination of `rows` with `factors` to `out`, in each lane.
#[inline(always)]
fn combine(rows: &[f64], factors: &[Lanes], out: &mut [Lanes]) {
    let width = out.len();
    let (blocks, rest) = out.as_chunks_mut::<4>();
    for (index, block) in blocks.iter_mut().enumerate() {
        *block = columns(&rows[4 * index..], width, factors);
    }
    for (index, entry) in rest.iter_mut().enumerate() {
        [*entry] = columns(&rows[4 * blocks.len() + index..], width, factors);
    }
}

/// Returns the first N entries of that combination, accumulated in registers.
#[inline(always)]
fn columns<const N: usize>(rows: &[f64], width: usize, factors: &[Lanes]) -> [Lanes; N] {
    let mut sums = [Lanes::default(); N];
    for (row, factor) in factors.iter().enumerate() {
        for (sum, entry) in sums.iter_mut().zip(&rows[row * width..][..N]) {
            *sum = plus_product(*sum, *factor, [*entry; TOGETHER]);
        }
    }
    sums
}

impl Clients for Logistic {
    fn mean_message(&mut self, weights: &[f64], bound: Bound) -> &[f64] {
        self.send(0, weights);
        self.average(bound);
        self.mean(0)
    }

    fn rounds(&mut self, trainings: &mut [(Round, Vec<f64>)], z: &[f64]) {
        for (lane, (_, weights)) in trainings.iter().enumerate() {
            self.send(lane, weights);
        }
        self.average(trainings[0].0.bound);
        for (lane, (round, weights)) in trainings.iter_mut().enumerate() {
            round.apply(self.mean(lane), weights, z);
        }
    }
}

/// Compares the methods on digits, each with a tuned step size.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Digits {
    images: Partition,
    clients: BoundedInt<1, 1000>,
    images_per_client: BoundedInt<1, 1000>,
    method: Method,
    threshold: Threshold,
    epsilon: Epsilon,
    local_steps: BoundedInt<1, 1000>,
    rounds: BoundedInt<1, 10_000>,
    draws: BoundedInt<1, 10>,
    /// The base-2 logarithm of the smallest candidate server step length γ.
    least_reach: Within<-40, 40>,
    /// The base-2 logarithm of the largest candidate γ. Without noise, all candidates are scaled up
    /// by the ratio of the threshold C to the median update norm.
    most_reach: Within<-40, 40>,
}

/// The partition of the images across the clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Partition {
    /// At random.
    Mixed,
    /// By class, so that each client has nearly a single digit.
    Sorted,
}

/// The local step size, for losses whose curvature is at most ¼.
const STEP_SIZE: f64 = 4.0;

impl Digits {
    /// Partitions a random selection of the images across the clients.
    fn partition(&self, cell: &CellContext<'_>, all: &Labelled) -> Result<Logistic, CellError> {
        let clients = self.clients.size();
        let per_client = self.images_per_client.size();
        let mut order = shuffled(all.rows(), &mut cell.stream("images")?);
        if order.len() < clients * per_client {
            let message = format!(
                "{} images are too few for {clients} clients with {per_client} each",
                order.len()
            );
            return Err(CellError::Bug(message));
        }
        order.truncate(clients * per_client);
        if self.images == Partition::Sorted {
            order.sort_by_key(|row| all.classes[*row as usize]);
        }

        // Pad with zeros to full SIMD vectors, which does not affect the results.
        let dimension = (all.width + 1).next_multiple_of(8);
        let examples = signed_examples(all, &order, dimension);
        let shape = (per_client, dimension);
        Ok(Logistic::new(
            examples,
            shape,
            STEP_SIZE,
            self.local_steps.size(),
        ))
    }
}

/// Returns the given images with a constant feature and unit norm, negated if their digit is odd.
fn signed_examples(all: &Labelled, order: &[u32], dimension: usize) -> Vec<f64> {
    let mut examples = Vec::with_capacity(order.len() * dimension);
    for row in order {
        examples.extend(all.row(*row as usize));
        examples.push(1.0);
        examples.resize(examples.len().next_multiple_of(dimension), 0.0);
    }
    unit_rows(&mut examples, dimension);

    for (example, row) in examples.chunks_exact_mut(dimension).zip(order) {
        if all.classes[*row as usize] % 2 == 1 {
            for x in example {
                *x = -*x;
            }
        }
    }
    examples
}

impl Experiment for Digits {
    fn validate(&self) -> Result<(), AxisError> {
        let level = self.epsilon.level(1, 1);
        self.threshold.medians(self.method, level, 1.0).map(|_| ())
    }

    fn datasets(&self) -> Vec<&'static str> {
        vec!["digits"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let all = Labelled::of(cell.dataset("digits")?, 16.0);
        let mut learners = self.partition(cell, &all)?;
        let clients = self.clients.size();
        let dimension = learners.dimension;

        let start = vec![0.0; dimension];
        let median = median(&learners.lengths(&start));
        // The examples have unit norm, so each gradient has norm at most 1.
        let longest = *self.local_steps as f64 / median;
        let level = self.epsilon.level(clients, all.width + 1);
        // `validate` has rejected the cases without a threshold.
        let threshold = self
            .threshold
            .medians(self.method, level, longest)
            .unwrap_or(f64::NAN);

        let sigma = self.epsilon.noise(clients, self.rounds.size());
        let noise = draw_noise(cell, self.draws.size(), self.rounds.size() * dimension)?;
        let (draws, offset) = if sigma > 0.0 {
            (&noise[..], 0.0)
        } else {
            (&noise[..1], nonnegative_log2(threshold))
        };
        let mut training = Training {
            clients: learners.clone(),
            start: &start,
            bound: self.method.bound(threshold * median),
            noise: sigma,
            draws,
        };

        let step_lengths =
            powers_of_two(cell, *self.least_reach + offset, *self.most_reach + offset);
        let best = training.tune(step_lengths, |weights| {
            learners.loss_and_accuracy(weights)[0]
        });
        cell.check_stop()?;
        let Some(best) = best else {
            return Ok(Outcome::Diverged { step: *self.rounds });
        };

        let final_weights = &best.ends;
        let accuracies = final_weights
            .iter()
            .map(|weights| learners.loss_and_accuracy(weights)[1]);
        cell.scalars(&[
            ("loss", best.loss),
            (
                "accuracy",
                accuracies.sum::<f64>() / final_weights.len() as f64,
            ),
            ("reach", best.reach),
        ])?;
        Ok(Outcome::Done)
    }
}
