//! Gradients of the ways to train the cell, and the training itself.

use std::sync::Arc;

use harness_numerics::real::Real;
use kit_optimisers::{Adam, Memories};
use rand::Rng;
use serde::Deserialize;

use crate::frames::{Frames, Scenes};
use crate::lanes::{Lanes, add};
use crate::network::Network;
use crate::solvers::{Rule, Solver};

/// How a net is trained. N is the number of iterations in training.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Method {
    /// N steps, the last three with gradients.
    Deq,
    /// N + 4 steps, the last one with a gradient.
    OneStep,
    /// N + 6 steps, every sixth part of which ends with a loss and a gradient of one step.
    Corrections,
    /// The gradient at the fixed point, both solved by Anderson's method.
    Exact,
    /// 12 steps from 0 with gradients and losses throughout.
    #[serde(rename = "rnn-12")]
    Rnn12,
    /// 3 such steps.
    #[serde(rename = "rnn-3")]
    Rnn3,
}

/// Where a gradient comes from.
#[derive(Clone, Debug)]
pub enum Gradient {
    /// From steps that are taken back.
    Steps(Vec<Block>),
    /// From the fixed point, with so many evaluations for it and as many for the gradient.
    FixedPoint(usize),
}

/// Steps without gradients, then one with a gradient for each of these weights of its loss.
#[derive(Clone, Debug)]
pub struct Block {
    /// How many steps have no gradient.
    pub free: usize,
    /// The weights of the losses.
    pub losses: Vec<f64>,
}

impl Method {
    /// Its gradient for N iterations.
    pub fn gradient(self, iterations: usize) -> Gradient {
        let block = |free, losses| Block { free, losses };
        Gradient::Steps(match self {
            Self::Deq => vec![block(iterations - 3, vec![0.0, 0.0, 1.0])],
            Self::OneStep => vec![block(iterations + 3, vec![1.0])],
            Self::Corrections => {
                let losses = rising(6).into_iter();
                let blocks = losses.map(|loss| block(iterations / 6, vec![loss]));
                blocks.collect()
            }
            Self::Exact => return Gradient::FixedPoint(iterations),
            Self::Rnn12 => vec![block(0, rising(12))],
            Self::Rnn3 => vec![block(0, rising(3))],
        })
    }

    /// Passes of an update: evaluations of f, products with its derivative, and gradients.
    pub const fn passes(self, iterations: usize) -> usize {
        match self {
            Self::Deq | Self::OneStep => iterations + 6,
            Self::Corrections => iterations + 18,
            Self::Exact => 2 * iterations + 3,
            Self::Rnn12 => 36,
            Self::Rnn3 => 9,
        }
    }

    /// How many updates it makes when DEQ makes so many: the 12-step net has DEQ's passes.
    pub const fn updates(self, iterations: usize, updates: usize) -> usize {
        match self {
            Self::Rnn12 => updates * Self::Deq.passes(iterations) / self.passes(iterations),
            _ => updates,
        }
    }

    /// Evaluations for which it was trained; a fixed point is given half as many again as N.
    pub const fn evaluations(self, iterations: usize) -> usize {
        match self {
            Self::Rnn12 => 12,
            Self::Rnn3 => 3,
            _ => iterations * 3 / 2,
        }
    }
}

/// …, 0.8², 0.8, 1.
fn rising(count: usize) -> Vec<f64> {
    let mut weights = vec![1.0; count];
    for place in (1..count).rev() {
        weights[place - 1] = 0.8 * weights[place];
    }
    weights
}

/// A net in training.
#[derive(Clone, Debug)]
pub struct Training<T> {
    /// What is trained.
    pub network: Network<T>,
    method: Arc<Gradient>,
    /// The gradient of the last loss.
    pub gradient: Vec<T>,
    /// The part of each frame.
    parts: Vec<Lanes<T>>,
    /// The present state, then those that are stored for the way back.
    states: Vec<Vec<Lanes<T>>>,
    solver: Solver<T>,
    /// Derivatives with respect to a state, and room for the next ones.
    slopes: Vec<Lanes<T>>,
    next_slopes: Vec<Lanes<T>>,
    /// A number for each pixel.
    scratch: Vec<Lanes<T>>,
}

impl<T: Real> Training<T> {
    /// Before the first update.
    pub fn new(network: Network<T>, pixels: usize, method: Gradient) -> Self {
        let state = network.state(pixels);
        let stored = match &method {
            Gradient::Steps(blocks) => blocks.iter().map(|block| block.losses.len()).max(),
            Gradient::FixedPoint(_) => None,
        };
        Self {
            gradient: vec![T::ZERO; network.parameters.len()],
            parts: vec![Lanes::default(); network.parameters.len()],
            states: vec![state.clone(); 1 + stored.unwrap_or(1)],
            solver: Solver::new(Rule::Anderson, state.len()),
            slopes: state.clone(),
            next_slopes: state,
            scratch: vec![Lanes::default(); pixels],
            network,
            method: Arc::new(method),
        }
    }

    /// How many states are stored for the way back.
    pub const fn stored_states(&self) -> usize {
        self.states.len() - 1
    }

    /// Finds the gradient of the loss on some frames.
    pub fn differentiate(&mut self, frames: &Frames<T>) {
        self.parts.fill(Lanes::default());
        self.states[0].fill(Lanes::default());
        match &*Arc::clone(&self.method) {
            Gradient::Steps(blocks) => blocks.iter().for_each(|block| self.unroll(frames, block)),
            Gradient::FixedPoint(evaluations) => self.differentiate_there(frames, *evaluations),
        }
        for (slope, part) in self.gradient.iter_mut().zip(&self.parts) {
            *slope = part.iter().fold(T::ZERO, |sum, part| sum + *part);
        }
    }

    fn unroll(&mut self, frames: &Frames<T>, block: &Block) {
        let network = &self.network;
        let (state, stored) = self.states.split_at_mut(1);
        for _ in 0..block.free {
            network.step(frames, &state[0], &mut stored[0]);
            std::mem::swap(&mut state[0], &mut stored[0]);
        }
        let last = block.losses.len();
        for place in 0..last {
            let (before, after) = self.states.split_at_mut(place + 1);
            network.step(frames, &before[place], &mut after[0]);
        }
        self.slopes.fill(Lanes::default());
        for (place, loss) in block.losses.iter().enumerate().rev() {
            let [before, after] = [&self.states[place], &self.states[place + 1]];
            let (slopes, scratch) = (&mut self.slopes, &mut self.scratch);
            if *loss > 0.0 {
                let loss = (frames, T::from_f64(*loss));
                network.add_loss(loss, after, scratch, slopes, &mut self.parts);
            }
            Network::back_through_unit(after, slopes);
            network.add_gradient(frames, before, slopes, scratch, &mut self.parts);
            if place > 0 {
                network.back(frames, slopes, &mut self.next_slopes);
                std::mem::swap(slopes, &mut self.next_slopes);
            }
        }
        self.states.swap(0, last);
    }

    /// With z = f(z) and J = ∂f/∂z the gradient is gᵀ ∂f/∂θ, where g = ∇L + Jᵀ g.
    fn differentiate_there(&mut self, frames: &Frames<T>, evaluations: usize) {
        let (network, solver) = (&self.network, &mut self.solver);
        solver.restart();
        for _ in 0..evaluations {
            solver.evaluate(|z, next| network.step(frames, z, next));
        }
        let [z, after] = &mut self.states[..] else {
            return;
        };
        z.copy_from_slice(&solver.best);
        network.step(frames, z, after);
        let (slopes, scratch) = (&mut self.slopes, &mut self.scratch);
        slopes.fill(Lanes::default());
        network.add_loss((frames, T::ONE), after, scratch, slopes, &mut self.parts);
        solver.restart();
        for _ in 0..evaluations {
            solver.evaluate(|g, next| {
                self.next_slopes.copy_from_slice(g);
                Network::back_through_unit(after, &mut self.next_slopes);
                network.back(frames, &self.next_slopes, next);
                add([T::ONE; _], slopes, next);
            });
        }
        slopes.copy_from_slice(&solver.best);
        Network::back_through_unit(after, slopes);
        network.add_gradient(frames, z, slopes, scratch, &mut self.parts);
    }

    /// So many updates by Adam, each on fresh frames, with gradients of norm 1 at most and a step
    /// size that falls in the second half.
    pub fn train(
        &mut self,
        scenes: &Scenes,
        batch: usize,
        updates: usize,
        step_size: f64,
        rng: &mut impl Rng,
    ) {
        let count = self.gradient.len();
        let mut adam = Adam::new(count, 1.0, Memories::USUAL, 1e-8);
        let mut change = vec![T::ZERO; count];
        let mut frames = Frames::draw(scenes, batch, rng);
        for update in 0..updates {
            self.differentiate(&frames);
            frames.cut(scenes, rng);
            let slopes = self.gradient.iter().map(|slope| slope.to_f64());
            let norm = slopes.map(|slope| slope * slope).sum::<f64>().sqrt();
            let shrink = T::from_f64(1.0 / norm.max(1.0));
            self.gradient.iter_mut().for_each(|slope| *slope *= shrink);
            change.fill(T::ZERO);
            adam.begin();
            adam.update(0, &mut change, &self.gradient);
            let left = 1.0 - update as f64 / updates as f64;
            let step = T::from_f64(step_size * (2.0 * left + 0.02).min(1.0));
            self.network.change(|parameters| {
                let changes = parameters.iter_mut().zip(&change);
                changes.for_each(|(parameter, change)| *parameter += step * *change);
            });
        }
    }
}
