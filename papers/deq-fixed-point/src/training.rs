//! The training loop and the gradient estimators.
//!
//! Numbered comments quote the pseudo-code of the paper's page, which shows [`Method::Deq`].

use std::sync::Arc;

use harness_numerics::real::Real;
use kit_optimisers::{Adam, Betas};
use rand::Rng;
use serde::Deserialize;

use crate::frames::{Frames, Scenes};
use crate::lanes::{Lanes, add};
use crate::network::Network;
use crate::solvers::{Rule, Solver};

impl<T: Real> Training<T> {
    /// Runs `updates` Adam steps, each on fresh frames. Gradients are clipped to norm 1, and the
    /// step size decays during the second half.
    pub fn train(
        &mut self,
        scenes: &Scenes,
        batch: usize,
        updates: usize,
        step_size: f64,
        rng: &mut impl Rng,
    ) {
        let count = self.gradient.len();
        let mut adam = Adam::new(count, 1.0, Betas::DEFAULT, 1e-8);
        let mut change = vec![T::ZERO; count];
        let mut frames = Frames::draw(scenes, batch, rng);

        // 1: for each batch of frames x:
        for update in 0..updates {
            self.differentiate(&frames);
            frames.cut(scenes, rng);

            // 6: clip the gradient to norm 1; take an Adam step on f and v
            clip_to_unit_norm(&mut self.gradient);
            change.fill(T::ZERO);
            adam.begin();
            adam.update(0, &mut change, &self.gradient);
            let remaining = 1.0 - update as f64 / updates as f64;
            let step = T::from_f64(step_size * (2.0 * remaining + 0.02).min(1.0));
            self.network.change(|parameters| {
                let changes = parameters.iter_mut().zip(&change);
                changes.for_each(|(parameter, change)| *parameter += step * *change);
            });
        }
    }

    /// Computes the gradient of the loss on `frames`.
    pub fn differentiate(&mut self, frames: &Frames<T>) {
        self.frame_gradients.fill(Lanes::default());
        // 2: z ← 0
        self.states[0].fill(Lanes::default());
        match &*Arc::clone(&self.method) {
            Gradient::Steps(blocks) => blocks.iter().for_each(|block| self.unroll(frames, block)),
            Gradient::FixedPoint(evaluations) => {
                self.differentiate_implicitly(frames, *evaluations);
            }
        }

        for (derivative, part) in self.gradient.iter_mut().zip(&self.frame_gradients) {
            *derivative = part.iter().fold(T::ZERO, |sum, part| sum + *part);
        }
    }

    /// Runs a block of steps and accumulates the gradient of its losses.
    fn unroll(&mut self, frames: &Frames<T>, block: &Block) {
        let network = &self.network;
        let (state, stored) = self.states.split_at_mut(1);
        // 3: repeat N − 3 times, without gradients:  z ← f(z, x)
        for _ in 0..block.free {
            network.step(frames, &state[0], &mut stored[0]);
            std::mem::swap(&mut state[0], &mut stored[0]);
        }

        // 4: repeat 3 times, with gradients:  z ← f(z, x)
        let last = block.losses.len();
        for index in 0..last {
            let (before, after) = self.states.split_at_mut(index + 1);
            network.step(frames, &before[index], &mut after[0]);
        }

        // Backpropagate through the stored states.
        self.upstream.fill(Lanes::default());
        for (index, loss) in block.losses.iter().enumerate().rev() {
            let [before, after] = [&self.states[index], &self.states[index + 1]];
            let upstream = &mut self.upstream;
            let scratch = &mut self.scratch;
            if *loss > 0.0 {
                // 5: loss ← mean((z·v − true flow)²) / 2
                let loss = (frames, T::from_f64(*loss));
                network.add_loss(loss, after, scratch, upstream, &mut self.frame_gradients);
            }
            Network::back_through_unit(after, upstream);
            network.add_gradient(frames, before, upstream, scratch, &mut self.frame_gradients);
            if index > 0 {
                network.back(frames, upstream, &mut self.next_upstream);
                std::mem::swap(upstream, &mut self.next_upstream);
            }
        }

        // The next block continues from the last state.
        self.states.swap(0, last);
    }

    /// Computes the implicit gradient gᵀ ∂f/∂θ at z = f(z), where g = ∇L + Jᵀ g and J = ∂f/∂z.
    fn differentiate_implicitly(&mut self, frames: &Frames<T>, evaluations: usize) {
        let network = &self.network;
        let solver = &mut self.solver;

        // Solve for z.
        solver.restart();
        for _ in 0..evaluations {
            solver.evaluate(|z, next| network.step(frames, z, next));
        }
        let [z, after] = &mut self.states[..] else {
            return;
        };
        z.copy_from_slice(&solver.best);
        network.step(frames, z, after);

        // Compute ∇L there.
        let upstream = &mut self.upstream;
        let scratch = &mut self.scratch;
        upstream.fill(Lanes::default());
        network.add_loss(
            (frames, T::ONE),
            after,
            scratch,
            upstream,
            &mut self.frame_gradients,
        );

        // Solve for g.
        solver.restart();
        for _ in 0..evaluations {
            solver.evaluate(|g, next| {
                self.next_upstream.copy_from_slice(g);
                Network::back_through_unit(after, &mut self.next_upstream);
                network.back(frames, &self.next_upstream, next);
                add([T::ONE; _], upstream, next);
            });
        }

        upstream.copy_from_slice(&solver.best);
        Network::back_through_unit(after, upstream);
        network.add_gradient(frames, z, upstream, scratch, &mut self.frame_gradients);
    }

    /// Creates the training state.
    pub fn new(network: Network<T>, pixels: usize, method: Gradient) -> Self {
        let state = network.state(pixels);
        let stored = match &method {
            Gradient::Steps(blocks) => blocks.iter().map(|block| block.losses.len()).max(),
            Gradient::FixedPoint(_) => None,
        };

        Self {
            gradient: vec![T::ZERO; network.parameters.len()],
            frame_gradients: vec![Lanes::default(); network.parameters.len()],
            states: vec![state.clone(); 1 + stored.unwrap_or(1)],
            solver: Solver::new(Rule::Anderson, state.len()),
            upstream: state.clone(),
            next_upstream: state,
            scratch: vec![Lanes::default(); pixels],
            network,
            method: Arc::new(method),
        }
    }

    /// Returns the number of states stored for the backward pass.
    pub const fn stored_states(&self) -> usize {
        self.states.len() - 1
    }
}

fn clip_to_unit_norm<T: Real>(gradient: &mut [T]) {
    let norm = gradient
        .iter()
        .map(|derivative| derivative.to_f64())
        .map(|derivative| derivative * derivative)
        .sum::<f64>()
        .sqrt();
    let clip_factor = T::from_f64(1.0 / norm.max(1.0));
    for derivative in gradient {
        *derivative *= clip_factor;
    }
}

/// Training state.
#[derive(Clone, Debug)]
pub struct Training<T> {
    /// The network being trained.
    pub network: Network<T>,
    method: Arc<Gradient>,
    /// The gradient of the last loss.
    pub gradient: Vec<T>,
    /// Each frame's contribution to the gradient.
    frame_gradients: Vec<Lanes<T>>,
    /// The current state, followed by the states stored for the backward pass.
    states: Vec<Vec<Lanes<T>>>,
    solver: Solver<T>,
    /// The gradient with respect to a state, and a buffer for the next one.
    upstream: Vec<Lanes<T>>,
    next_upstream: Vec<Lanes<T>>,
    /// A buffer with one entry per pixel.
    scratch: Vec<Lanes<T>>,
}

/// The training method. N is the number of iterations in training.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Method {
    /// N steps, backpropagating through the last three.
    Deq,
    /// N + 4 steps, backpropagating through the last one.
    OneStep,
    /// N + 6 steps in six blocks, each ending with a loss and a one-step gradient.
    Corrections,
    /// The implicit gradient at the fixed point. Anderson acceleration solves for both.
    Exact,
    /// 12 unrolled steps from 0, with a loss at every step.
    #[serde(rename = "rnn-12")]
    Rnn12,
    /// 3 unrolled steps from 0, with a loss at every step.
    #[serde(rename = "rnn-3")]
    Rnn3,
    /// 24 unrolled steps from 0, with a loss at every step.
    #[serde(rename = "rnn-24")]
    Rnn24,
    /// 24 steps from 0, backpropagating through the last three. They do not reach the fixed point.
    #[serde(rename = "truncated-24")]
    Truncated24,
}

/// The gradient estimator.
#[derive(Clone, Debug)]
pub enum Gradient {
    /// By backpropagation through blocks of steps.
    Steps(Vec<Block>),
    /// By implicit differentiation, with this many evaluations each for the fixed point and the
    /// gradient.
    FixedPoint(usize),
}

/// Steps without gradients, followed by one differentiated step per loss weight.
#[derive(Clone, Debug)]
pub struct Block {
    /// The number of steps without gradients.
    pub free: usize,
    /// The weights of the losses.
    pub losses: Vec<f64>,
}

impl Method {
    /// Returns the gradient computation for N = `iterations`.
    pub fn gradient(self, iterations: usize) -> Gradient {
        let block = |free, losses| Block { free, losses };
        Gradient::Steps(match self {
            Self::Deq => vec![block(iterations - 3, vec![0.0, 0.0, 1.0])],
            Self::OneStep => vec![block(iterations + 3, vec![1.0])],
            Self::Corrections => loss_weights(6)
                .into_iter()
                .map(|loss| block(iterations / 6, vec![loss]))
                .collect(),
            Self::Exact => return Gradient::FixedPoint(iterations),
            Self::Rnn12 => vec![block(0, loss_weights(12))],
            Self::Rnn3 => vec![block(0, loss_weights(3))],
            Self::Rnn24 => vec![block(0, loss_weights(24))],
            Self::Truncated24 => return Self::Deq.gradient(24),
        })
    }

    /// Returns the cost of an update in passes: evaluations of f, vector–Jacobian products and
    /// parameter gradients.
    pub const fn passes(self, iterations: usize) -> usize {
        match self {
            Self::Deq | Self::OneStep => iterations + 6,
            Self::Corrections => iterations + 18,
            Self::Exact => 2 * iterations + 3,
            // A differentiated step costs three passes.
            Self::Rnn12 | Self::Rnn3 | Self::Rnn24 => 3 * self.evaluations(iterations),
            Self::Truncated24 => Self::Deq.passes(24),
        }
    }

    /// Returns the number of updates when DEQ makes `updates`. The networks of 12 and 24 steps
    /// get the same number of passes as DEQ.
    pub const fn updates(self, iterations: usize, updates: usize) -> usize {
        match self {
            Self::Rnn12 | Self::Rnn24 | Self::Truncated24 => {
                updates * Self::Deq.passes(iterations) / self.passes(iterations)
            }
            _ => updates,
        }
    }

    /// Returns the number of evaluations for which the network is trained. Fixed-point methods get
    /// 1.5 N.
    pub const fn evaluations(self, iterations: usize) -> usize {
        match self {
            Self::Rnn12 => 12,
            Self::Rnn3 => 3,
            Self::Rnn24 | Self::Truncated24 => 24,
            _ => iterations * 3 / 2,
        }
    }
}

/// Returns the loss weights …, 0.8², 0.8, 1.
fn loss_weights(count: usize) -> Vec<f64> {
    let mut weights = vec![1.0; count];
    for index in (1..count).rev() {
        weights[index - 1] = 0.8 * weights[index];
    }
    weights
}
