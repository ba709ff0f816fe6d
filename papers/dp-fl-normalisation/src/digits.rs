//! Clients that learn to tell odd digits from even ones.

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

use crate::experiments::{Method, Threshold, doublings, noise, power_above_one};
use crate::privacy::Epsilon;
use crate::server::{Bound, Clients, Round, TOGETHER, Training};

/// A number for each of the trainings that run side by side.
type Lanes = [f64; TOGETHER];

/// Clients with losses `f_i(w)` = mean of ln(1 + exp(−y x·w)) over their examples.
#[derive(Clone, Debug)]
pub struct Logistic {
    /// d.
    pub dimension: usize,
    /// y x of every example, client by client.
    pub examples: Vec<f64>,
    /// Products of a client's examples with each other, client by client.
    products: Vec<f64>,
    /// Examples of a client.
    rows: usize,
    /// η.
    step_size: f64,
    /// E.
    local_steps: usize,
    weights: Vec<Lanes>,
    margins: Vec<Lanes>,
    slopes: Vec<Lanes>,
    sums: Vec<Lanes>,
    moves: Vec<Lanes>,
    messages: Vec<Lanes>,
    means: Vec<Lanes>,
    mean: Vec<f64>,
}

impl Logistic {
    /// Clients with equally many examples, which take E local steps of size η.
    pub fn new(
        examples: Vec<f64>,
        (rows, dimension): (usize, usize),
        step_size: f64,
        local_steps: usize,
    ) -> Self {
        let clients = examples.chunks_exact(rows * dimension);
        let products = clients.flat_map(|own| {
            let rows = || own.chunks_exact(dimension);
            rows().flat_map(move |one| rows().map(|other| dot(one, other)))
        });
        let zeros = |count| vec![[0.0; TOGETHER]; count];
        Self {
            dimension,
            products: products.collect(),
            examples,
            rows,
            step_size,
            local_steps,
            weights: zeros(dimension),
            margins: zeros(rows),
            slopes: zeros(rows),
            sums: zeros(rows),
            moves: zeros(rows),
            messages: zeros(dimension),
            means: zeros(dimension),
            mean: vec![0.0; dimension],
        }
    }

    /// The mean loss over all examples, and the share of them that w classifies correctly.
    pub fn loss_and_accuracy(&self, weights: &[f64]) -> [f64; 2] {
        let mut margins = vec![0.0; self.examples.len() / self.dimension];
        matrix_vector(&self.examples, weights, &mut margins);
        let mut losses: Vec<f64> = margins.iter().map(|margin| -margin).collect();
        softplus_in_place(&mut losses);
        let share = 1.0 / margins.len() as f64;
        let examples = losses.iter().zip(margins);
        examples.fold([0.0; 2], |[loss, right], (own, margin)| {
            let is_right = f64::from(u8::from(margin > 0.0));
            [loss + share * own, right + share * is_right]
        })
    }

    /// ‖`u_i(w)`‖ of every client.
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

    /// Gives the clients w of one training.
    fn send(&mut self, lane: usize, weights: &[f64]) {
        for (own, weight) in self.weights.iter_mut().zip(weights) {
            own[lane] = *weight;
        }
    }

    /// The gradients of a client's local steps from w, added up, and the squared length of that. Every
    /// gradient is a sum of the client's examples. So a step changes their margins by their products
    /// with each other, and weights are not needed in between.
    #[inline(always)]
    fn accumulate(&mut self, client: usize) -> Lanes {
        let (rows, width, share) = (self.rows, self.dimension, 1.0 / self.rows as f64);
        let examples = &self.examples[client * rows * width..][..rows * width];
        let products = &self.products[client * rows * rows..][..rows * rows];
        for (margin, example) in self.margins.iter_mut().zip(examples.chunks_exact(width)) {
            *margin = dots(example, &self.weights, |x| [x; TOGETHER]);
        }
        self.sums.fill(Lanes::default());
        let (margins, sums) = (
            self.margins.as_flattened_mut(),
            self.sums.as_flattened_mut(),
        );
        for step in 1..=self.local_steps {
            let places = self.slopes.as_flattened_mut().iter_mut().zip(&mut *sums);
            for ((slope, sum), margin) in places.zip(&*margins) {
                *slope = -share * sigmoid(-margin);
                *sum += *slope;
            }
            if step < self.local_steps {
                combine(products, &self.slopes, &mut self.moves);
                axpy(-self.step_size, self.moves.as_flattened(), margins);
            }
        }
        combine(examples, &self.sums, &mut self.messages);
        dots(&self.messages, &self.messages, |x| x)
    }

    /// The mean of the bounded messages in each training.
    fn average(&mut self, bound: Bound) {
        let share = 1.0 / self.clients() as f64;
        self.means.fill(Lanes::default());
        vectorised_call(
            #[inline(always)]
            || {
                for client in 0..self.clients() {
                    let squares = self.accumulate(client);
                    let factors = from_fn(|lane| share * bound.factor(squares[lane]));
                    for (mean, message) in self.means.iter_mut().zip(&self.messages) {
                        *mean = plus_product(*mean, factors, *message);
                    }
                }
            },
        );
    }

    /// That of one training.
    fn mean(&mut self, lane: usize) -> &[f64] {
        for (mean, means) in self.mean.iter_mut().zip(&self.means) {
            *mean = means[lane];
        }
        &self.mean
    }
}

/// sum + x y in each training.
#[inline(always)]
fn plus_product(sum: Lanes, x: Lanes, y: Lanes) -> Lanes {
    from_fn(|lane| sum[lane] + x[lane] * y[lane])
}

/// Σ xᵢ yᵢ in each training, in the order of [`dot`].
#[inline(always)]
fn dots<X: Copy>(x: &[X], y: &[Lanes], spread: impl Fn(X) -> Lanes) -> Lanes {
    let ((x_blocks, x_rest), (y_blocks, y_rest)) = (x.as_chunks::<8>(), y.as_chunks::<8>());
    // Four of the eight partial sums fill the registers.
    let mut halves = [Lanes::default(); 2];
    for (first, half) in [0, 4].into_iter().zip(&mut halves) {
        let mut sums = [Lanes::default(); 4];
        for (x, y) in x_blocks.iter().zip(y_blocks) {
            for k in 0..4 {
                sums[k] = plus_product(sums[k], spread(x[first + k]), y[first + k]);
            }
        }
        for (k, sum) in sums.iter_mut().enumerate() {
            if let Some((x, y)) = x_rest.get(first + k).zip(y_rest.get(first + k)) {
                *sum = plus_product(*sum, spread(*x), *y);
            }
        }
        *half = from_fn(|k| (sums[0][k] + sums[1][k]) + (sums[2][k] + sums[3][k]));
    }
    from_fn(|k| halves[0][k] + halves[1][k])
}

/// out ← the sum of the rows times their factors, in each training.
#[inline(always)]
fn combine(rows: &[f64], factors: &[Lanes], out: &mut [Lanes]) {
    let width = out.len();
    let (blocks, rest) = out.as_chunks_mut::<4>();
    for (place, block) in blocks.iter_mut().enumerate() {
        *block = columns(&rows[4 * place..], width, factors);
    }
    for (place, entry) in rest.iter_mut().enumerate() {
        [*entry] = columns(&rows[4 * blocks.len() + place..], width, factors);
    }
}

/// The first N entries of such a sum, which stay in registers meanwhile.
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

/// Which method learns digits best if each has its best step size?
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Digits {
    images: Images,
    clients: BoundedInt<1, 1000>,
    images_per_client: BoundedInt<1, 1000>,
    method: Method,
    threshold: Threshold,
    epsilon: Epsilon,
    local_steps: BoundedInt<1, 1000>,
    rounds: BoundedInt<1, 10_000>,
    draws: BoundedInt<1, 10>,
    /// γ is chosen from the powers of 2 from this one
    least_reach: Within<-40, 40>,
    /// to this one; without noise all are as much larger as C is than the median message.
    most_reach: Within<-40, 40>,
}

/// How images are spread over clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Images {
    /// At random.
    Mixed,
    /// Nearly one digit on each client.
    Sorted,
}

/// Of losses whose curvature is at most ¼.
const STEP_SIZE: f64 = 4.0;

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
        let (clients, own) = (self.clients.size(), self.images_per_client.size());
        let mut order = shuffled(all.rows(), &mut cell.stream("images")?);
        if order.len() < clients * own {
            let message = format!("{} images for {clients} clients with {own}", order.len());
            return Err(CellError::Bug(message));
        }
        order.truncate(clients * own);
        if self.images == Images::Sorted {
            order.sort_by_key(|row| all.classes[*row as usize]);
        }
        // Zeros at the end fill whole vectors, and change nothing.
        let dimension = (all.width + 1).next_multiple_of(8);
        let mut examples = Vec::with_capacity(order.len() * dimension);
        for row in &order {
            examples.extend(all.row(*row as usize));
            examples.push(1.0);
            examples.resize(examples.len().next_multiple_of(dimension), 0.0);
        }
        unit_rows(&mut examples, dimension);
        for (example, row) in examples.chunks_exact_mut(dimension).zip(&order) {
            if all.classes[*row as usize] % 2 == 1 {
                for x in example {
                    *x = -*x;
                }
            }
        }
        let shape = (own, dimension);
        let mut learners = Logistic::new(examples, shape, STEP_SIZE, self.local_steps.size());
        let start = vec![0.0; dimension];
        let median = median(&learners.lengths(&start));
        // No gradient is longer than an example, which is 1 long.
        let longest = *self.local_steps as f64 / median;
        let level = self.epsilon.level(clients, all.width + 1);
        let threshold = self.threshold.medians(self.method, level, longest);
        // `validate` refuses what has none.
        let threshold = threshold.unwrap_or(f64::NAN);
        let sigma = self.epsilon.noise(clients, self.rounds.size());
        let noise = noise(cell, self.draws.size(), self.rounds.size() * dimension)?;
        let (draws, more) = if sigma > 0.0 {
            (&noise[..], 0.0)
        } else {
            (&noise[..1], power_above_one(threshold))
        };
        let mut training = Training {
            clients: learners.clone(),
            start: &start,
            bound: self.method.bound(threshold * median),
            noise: sigma,
            draws,
        };
        let reaches = doublings(cell, *self.least_reach + more, *self.most_reach + more);
        let measure = |weights: &[f64]| learners.loss_and_accuracy(weights);
        let best = training.tune(reaches, |weights| measure(weights)[0]);
        cell.check_stop()?;
        let Some(best) = best else {
            return Ok(Outcome::Diverged { step: *self.rounds });
        };
        let accuracies = best.ends.iter().map(|end| measure(end)[1]);
        cell.scalars(&[
            ("loss", best.loss),
            ("accuracy", accuracies.sum::<f64>() / best.ends.len() as f64),
            ("reach", best.reach),
        ])?;
        Ok(Outcome::Done)
    }
}
