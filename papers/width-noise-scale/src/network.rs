//! A classifier with one hidden layer of `ReLU` units and no biases, trained by SGD.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use std::array::from_fn;
use std::hint::black_box;

use harness_numerics::elementary::exp_of_nonpositive;
use harness_numerics::kernels::vectorised_call;
use harness_numerics::normal::paired;
use rand::Rng;
use serde::Deserialize;

use crate::tasks::Examples;

/// Hidden units that are worked on together. With 8, the compiler works on several inputs at a time
/// instead, which takes more than twice as long.
const LANES: usize = 16;

/// A number for each of these units.
type Lanes = [f32; LANES];

#[inline(always)]
fn lanes(number: impl FnMut(usize) -> f32) -> Lanes {
    from_fn(number)
}

/// How the learning rates of the layers follow from one rate ε.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Parameterisation {
    /// ε for both layers.
    Standard,
    /// ε over the number of a layer's inputs. Equal to weights of variance σ0² that are divided by
    /// the root of that number in the forward pass, with rate ε.
    Ntk,
}

impl Parameterisation {
    /// The rates of the hidden layer and of the output layer.
    pub fn rates(self, rate: f64, inputs: usize, width: usize) -> [f64; 2] {
        match self {
            Self::Standard => [rate; 2],
            Self::Ntk => [inputs, width].map(|fan_in| rate / fan_in as f64),
        }
    }
}

/// z = c · max(0, uᵀW) V for input u and C classes. Hidden units are kept in groups, the last of
/// which is filled up with units whose weights are and stay 0.
#[derive(Clone, Debug)]
pub struct Network<const C: usize> {
    inputs: usize,
    /// W: for each group a row for each input.
    incoming: Vec<Lanes>,
    /// V: for each group a row for each class.
    outgoing: Vec<[Lanes; C]>,
    /// c.
    logit_factor: f32,
    /// Outputs of all groups for each example of a batch.
    hidden: Vec<Lanes>,
    /// Derivatives of the loss in z / c for each example of a batch.
    errors: Vec<[f32; C]>,
}

impl<const C: usize> Network<C> {
    /// From W (a row for each input) and V (a row for each hidden unit).
    pub fn new(inputs: usize, [w, v]: [&[f32]; 2], logit_factor: f64) -> Self {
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
            logit_factor: logit_factor as f32,
            hidden: Vec::new(),
            errors: Vec::new(),
        }
    }

    /// Weights from N(0, σ0² / number of the layer's inputs).
    pub fn random(
        [inputs, width]: [usize; 2],
        variance: f64,
        logit_factor: f64,
        rng: &mut impl Rng,
    ) -> Self {
        let [w, v] = [[inputs, width], [width, C]].map(|[fan_in, units]| {
            let weights = paired(rng, (variance / fan_in as f64).sqrt(), fan_in * units);
            let weights = weights.into_iter().map(|weight| weight as f32);
            weights.collect::<Vec<f32>>()
        });
        Self::new(inputs, [&w, &v], logit_factor)
    }

    /// Makes room for the outputs of a batch.
    fn reserve(&mut self, batch: usize) {
        self.hidden
            .resize(self.outgoing.len() * batch, Lanes::default());
        self.errors.resize(batch, [0.0; C]);
    }

    /// SGD on the mean loss of one batch after another, with a learning rate for each layer. Stops
    /// and returns false as soon as an output is not finite.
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

    /// One step on the sum of the losses of a batch.
    #[inline(always)]
    fn step(&mut self, examples: &Examples, batch: &[usize], rates: [f32; 2]) -> bool {
        let groups = self.outgoing.len();
        for (place, example) in batch.iter().enumerate() {
            let hidden = &mut self.hidden[place * groups..][..groups];
            let input = examples.input(*example);
            let outputs = forward(&self.incoming, &self.outgoing, input, hidden);
            self.errors[place] = outputs.map(|output| self.logit_factor * output);
        }
        // In a loop of their own, the exponentials of several examples are under way at a time.
        for (error, example) in self.errors.iter_mut().zip(batch) {
            if !error.iter().all(|output| output.is_finite()) {
                return false;
            }
            let (shares, own) = (softmax(*error), examples.classes[*example]);
            let target = |class| f32::from(u8::from(class == own));
            *error = from_fn(|class| self.logit_factor * (shares[class] - target(class)));
        }
        let [hidden_rate, output_rate] = rates;
        let weights = self.incoming.chunks_exact_mut(self.inputs);
        for (place, (incoming, outgoing)) in weights.zip(&mut self.outgoing).enumerate() {
            // The gradient is that at the weights before the step.
            let before = *outgoing;
            let hidden = self.hidden[place..].iter().step_by(groups);
            for ((example, error), hidden) in batch.iter().zip(&self.errors).zip(hidden) {
                let mut slope = Lanes::default();
                for ((row, before), error) in outgoing.iter_mut().zip(&before).zip(error) {
                    slope = lanes(|k| slope[k] + error * before[k]);
                    let change = output_rate * error;
                    *row = lanes(|k| row[k] - change * hidden[k]);
                }
                let active = lanes(|k| if hidden[k] > 0.0 { hidden_rate } else { 0.0 });
                let change = lanes(|k| active[k] * slope[k]);
                for (row, input) in incoming.iter_mut().zip(examples.input(*example)) {
                    *row = lanes(|k| row[k] - input * change[k]);
                }
            }
        }
        true
    }

    /// z for one input.
    pub fn outputs(&mut self, input: &[f32]) -> [f32; C] {
        self.reserve(1);
        let outputs = forward(&self.incoming, &self.outgoing, input, &mut self.hidden);
        outputs.map(|output| self.logit_factor * output)
    }

    /// The share of examples whose class has the largest output; none if an output is not finite.
    pub fn accuracy(&mut self, examples: &Examples) -> Option<f64> {
        self.reserve(1);
        let mut right = 0;
        let finite = vectorised_call(
            #[inline(always)]
            || {
                for (example, class) in examples.classes.iter().enumerate() {
                    let input = examples.input(example);
                    let outputs = forward(&self.incoming, &self.outgoing, input, &mut self.hidden);
                    if !outputs.iter().all(|output| output.is_finite()) {
                        return false;
                    }
                    // Of equal outputs the first one counts.
                    let own = outputs[*class];
                    let is_first = outputs[..*class].iter().all(|output| *output < own);
                    right += usize::from(is_first && outputs.iter().all(|output| *output <= own));
                }
                true
            },
        );
        finite.then(|| right as f64 / examples.classes.len() as f64)
    }
}

/// max(0, uᵀW) V; the outputs of the hidden units are left in `hidden`.
#[inline(always)]
fn forward<const C: usize>(
    incoming: &[Lanes],
    outgoing: &[[Lanes; C]],
    input: &[f32],
    hidden: &mut [Lanes],
) -> [f32; C] {
    let mut sums = [Lanes::default(); C];
    for (place, (hidden, outgoing)) in hidden.iter_mut().zip(outgoing).enumerate() {
        let mut sum = Lanes::default();
        for (row, input) in incoming[place * input.len()..][..input.len()]
            .iter()
            .zip(input)
        {
            sum = lanes(|k| sum[k] + input * row[k]);
        }
        // What is not a number stays so, unlike in `f32::max`.
        let active = lanes(|k| if sum[k] < 0.0 { 0.0 } else { sum[k] });
        *hidden = active;
        for (sum, row) in sums.iter_mut().zip(outgoing) {
            *sum = lanes(|k| sum[k] + active[k] * row[k]);
        }
    }
    // Else the compiler shapes the loop after the totals, and works on two units at a time.
    let sums = black_box(sums);
    from_fn(|class| total(sums[class]))
}

/// By halves, as vector instructions add.
#[inline(always)]
fn total(sum: Lanes) -> f32 {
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
