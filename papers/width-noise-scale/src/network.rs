//! A classifier with one hidden layer of ReLU units and no biases, trained by SGD.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use std::array::from_fn;
use std::hint::black_box;

use harness_numerics::elementary::exp_of_nonpositive;
use harness_numerics::kernels::vectorised_call;
use harness_numerics::normal::normal_vector;
use rand::Rng;
use serde::Deserialize;

use crate::tasks::Examples;

/// The number of hidden units processed together. With 8, the compiler vectorises across inputs
/// instead, which takes more than twice as long.
const LANES: usize = 16;

/// One number per unit in a group.
type Lanes = [f32; LANES];

#[inline(always)]
fn lanes_from_fn(entry: impl FnMut(usize) -> f32) -> Lanes {
    from_fn(entry)
}

/// The rule that derives each layer's learning rate from the base rate ε.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Parameterisation {
    /// ε for both layers.
    Standard,
    /// ε divided by the layer's fan-in. This is equivalent to using rate ε on weights of variance
    /// σ0² that are divided by √fan-in in the forward pass.
    Ntk,
}

impl Parameterisation {
    /// Returns the learning rates of the hidden and output layers.
    pub fn rates(self, rate: f64, inputs: usize, width: usize) -> [f64; 2] {
        match self {
            Self::Standard => [rate; 2],
            Self::Ntk => [inputs, width].map(|fan_in| rate / fan_in as f64),
        }
    }
}

/// The network z = max(0, uᵀW) V, for input u and C classes. Hidden units are stored in SIMD
/// groups, and the last group is padded with units whose weights stay 0.
#[derive(Clone, Debug)]
pub struct Network<const C: usize> {
    inputs: usize,
    /// W, with one row per group and input.
    incoming: Vec<Lanes>,
    /// V, with one row per group and class.
    outgoing: Vec<[Lanes; C]>,
    /// The hidden activations of all groups for each example in a batch.
    hidden: Vec<Lanes>,
    /// The gradient of the loss with respect to z for each example in a batch.
    errors: Vec<[f32; C]>,
}

impl<const C: usize> Network<C> {
    /// Creates a network from W (one row per input) and V (one row per hidden unit).
    pub fn new(inputs: usize, [w, v]: [&[f32]; 2]) -> Self {
        let width = v.len() / C;
        let groups = width.div_ceil(LANES);
        let mut incoming = vec![Lanes::default(); groups * inputs];
        let mut outgoing = vec![[Lanes::default(); C]; groups];

        for unit in 0..width {
            let (group, lane) = (unit / LANES, unit % LANES);
            for input in 0..inputs {
                incoming[group * inputs + input][lane] = w[input * width + unit];
            }
            for class in 0..C {
                outgoing[group][class][lane] = v[unit * C + class];
            }
        }

        Self {
            inputs,
            incoming,
            outgoing,
            hidden: Vec::new(),
            errors: Vec::new(),
        }
    }

    /// Draws the weights from N(0, σ0²/fan-in).
    pub fn random([inputs, width]: [usize; 2], variance: f64, rng: &mut impl Rng) -> Self {
        let [w, v] = [[inputs, width], [width, C]].map(|[fan_in, units]| {
            let weights = normal_vector(rng, (variance / fan_in as f64).sqrt(), fan_in * units);
            weights
                .into_iter()
                .map(|weight| weight as f32)
                .collect::<Vec<f32>>()
        });
        Self::new(inputs, [&w, &v])
    }

    /// Resizes the buffers for a batch.
    fn reserve(&mut self, batch: usize) {
        self.hidden
            .resize(self.outgoing.len() * batch, Lanes::default());
        self.errors.resize(batch, [0.0; C]);
    }

    /// Runs SGD on the mean loss of consecutive batches, with one learning rate per layer. Stops
    /// and returns `false` as soon as an output is not finite.
    pub fn learn(
        &mut self,
        examples: &Examples,
        order: &[usize],
        batch: usize,
        rates: [f64; 2],
    ) -> bool {
        self.reserve(batch);
        let rates = rates.map(|rate| (rate / batch as f64) as f32);
        vectorised_call(
            #[inline(always)]
            || {
                for batch in order.chunks(batch) {
                    if !self.step(examples, batch, rates) {
                        return false;
                    }
                }
                true
            },
        )
    }

    /// Takes one step on the summed loss of a batch.
    #[inline(always)]
    fn step(&mut self, examples: &Examples, batch: &[usize], rates: [f32; 2]) -> bool {
        let groups = self.outgoing.len();
        for (index, example) in batch.iter().enumerate() {
            let hidden = &mut self.hidden[index * groups..][..groups];
            let input = examples.input(*example);
            self.errors[index] = forward(&self.incoming, &self.outgoing, input, hidden);
        }

        // A separate loop lets the exponentials of several examples overlap.
        for (error, example) in self.errors.iter_mut().zip(batch) {
            if !error.iter().all(|output| output.is_finite()) {
                return false;
            }
            let probabilities = softmax(*error);
            let label = examples.classes[*example];
            let target = |class| f32::from(u8::from(class == label));
            *error = from_fn(|class| probabilities[class] - target(class));
        }

        let [hidden_rate, output_rate] = rates;
        let weights = self.incoming.chunks_exact_mut(self.inputs);
        for (index, (incoming, outgoing)) in weights.zip(&mut self.outgoing).enumerate() {
            // The gradient must use the weights from before the step.
            let before = *outgoing;
            let hidden = self.hidden[index..].iter().step_by(groups);
            for ((example, error), hidden) in batch.iter().zip(&self.errors).zip(hidden) {
                let mut gradient = Lanes::default();
                for ((row, before), error) in outgoing.iter_mut().zip(&before).zip(error) {
                    gradient = lanes_from_fn(|k| gradient[k] + error * before[k]);
                    let change = output_rate * error;
                    *row = lanes_from_fn(|k| row[k] - change * hidden[k]);
                }

                let active = lanes_from_fn(|k| if hidden[k] > 0.0 { hidden_rate } else { 0.0 });
                let change = lanes_from_fn(|k| active[k] * gradient[k]);
                for (row, input) in incoming.iter_mut().zip(examples.input(*example)) {
                    *row = lanes_from_fn(|k| row[k] - input * change[k]);
                }
            }
        }
        true
    }

    /// Returns the outputs z for one input.
    pub fn outputs(&mut self, input: &[f32]) -> [f32; C] {
        self.reserve(1);
        forward(&self.incoming, &self.outgoing, input, &mut self.hidden)
    }

    /// Returns the fraction of correctly classified examples, or `None` if an output is not finite.
    pub fn accuracy(&mut self, examples: &Examples) -> Option<f64> {
        self.reserve(1);
        let mut correct = 0;
        let finite = vectorised_call(
            #[inline(always)]
            || {
                for (example, class) in examples.classes.iter().enumerate() {
                    let input = examples.input(example);
                    let outputs = forward(&self.incoming, &self.outgoing, input, &mut self.hidden);
                    if !outputs.iter().all(|output| output.is_finite()) {
                        return false;
                    }

                    // Ties go to the first class.
                    let label_output = outputs[*class];
                    let is_first = outputs[..*class]
                        .iter()
                        .all(|output| *output < label_output);
                    correct += usize::from(
                        is_first && outputs.iter().all(|output| *output <= label_output),
                    );
                }
                true
            },
        );
        finite.then(|| correct as f64 / examples.classes.len() as f64)
    }
}

/// Returns max(0, uᵀW) V, and stores the hidden activations in `hidden`.
#[inline(always)]
fn forward<const C: usize>(
    incoming: &[Lanes],
    outgoing: &[[Lanes; C]],
    input: &[f32],
    hidden: &mut [Lanes],
) -> [f32; C] {
    let mut sums = [Lanes::default(); C];
    for (index, (hidden, outgoing)) in hidden.iter_mut().zip(outgoing).enumerate() {
        let mut sum = Lanes::default();
        for (row, input) in incoming[index * input.len()..][..input.len()]
            .iter()
            .zip(input)
        {
            sum = lanes_from_fn(|k| sum[k] + input * row[k]);
        }

        // NaN propagates, unlike with `f32::max`.
        let active = lanes_from_fn(|k| if sum[k] < 0.0 { 0.0 } else { sum[k] });
        *hidden = active;
        for (sum, row) in sums.iter_mut().zip(outgoing) {
            *sum = lanes_from_fn(|k| sum[k] + active[k] * row[k]);
        }
    }

    // Without `black_box`, the compiler optimises the loop for the final sums and processes only
    // two units at a time.
    let sums = black_box(sums);
    from_fn(|class| sum_lanes(sums[class]))
}

/// Sums the lanes by repeated halving, as SIMD instructions do.
#[inline(always)]
fn sum_lanes(sum: Lanes) -> f32 {
    let sum: [f32; 8] = from_fn(|k| sum[k] + sum[k + 8]);
    let sum: [f32; 4] = from_fn(|k| sum[k] + sum[k + 4]);
    (sum[0] + sum[2]) + (sum[1] + sum[3])
}

#[inline(always)]
fn softmax<const C: usize>(mut outputs: [f32; C]) -> [f32; C] {
    let largest = outputs.iter().copied().fold(f32::MIN, f32::max);
    for output in &mut outputs {
        *output = exp_of_nonpositive((*output - largest).into()) as f32;
    }
    let sum: f32 = outputs.iter().sum();
    outputs.map(|power| power / sum)
}
