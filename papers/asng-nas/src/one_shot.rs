//! Networks on images, trained separately or with weights that all architectures share.

use std::iter::repeat_with;
use std::ops::Range;

use harness_numerics::random::uniform_below;
use kit_nets::loss::count_correct;
use kit_nets::{Targets, Workspace, gather};
use kit_optimisers::{Momentum, StepSizes};
use rand::Rng;

use crate::distribution::{Distribution, Pair};
use crate::images::{Examples, FINAL_TRAINING, TRAINING, VALIDATION};
use crate::search::{Method, Search};

const BATCH: usize = 16;
const VALIDATION_BATCH: usize = 64;

/// A network whose input blocks are multiplied by a mask.
pub(crate) struct MaskedNetwork<'a> {
    examples: &'a Examples,
    parameters: Vec<f32>,
    momentum: Momentum<f32>,
    gradient: Vec<f32>,
    workspace: Workspace<f32>,
    /// The current batch.
    rows: Vec<u32>,
    inputs: Vec<f32>,
    classes: Vec<u32>,
    pixels: Vec<f32>,
}

impl<'a> MaskedNetwork<'a> {
    pub(crate) fn new(examples: &'a Examples, decay: f32, rng: &mut impl Rng) -> Self {
        let count = examples.network.parameters();
        Self {
            examples,
            parameters: examples.network.normal(1.0, rng),
            momentum: Momentum::new(count, 0.9, decay),
            gradient: vec![0.0; count],
            workspace: Workspace::default(),
            rows: Vec::new(),
            inputs: Vec::new(),
            classes: Vec::new(),
            pixels: Vec::new(),
        }
    }

    /// Loads the given rows as the current batch.
    fn load_batch(&mut self, rows: impl Iterator<Item = u32>) {
        self.rows.clear();
        self.rows.extend(rows);
        gather(&self.examples.classes, 1, &self.rows, &mut self.classes);
        if !self.examples.pixels.is_empty() {
            let width = self.examples.network.outputs();
            gather(&self.examples.pixels, width, &self.rows, &mut self.pixels);
        }
    }

    /// Loads a random batch.
    fn draw(&mut self, count: usize, from: &Range<u32>, rng: &mut impl Rng) {
        let row = || from.start + uniform_below(rng, from.len() as u32);
        self.load_batch(repeat_with(row).take(count));
    }

    fn mask(&mut self, mask: &[f64]) {
        let width = self.examples.network.inputs();
        gather(&self.examples.inputs, width, &self.rows, &mut self.inputs);
        for blocks in self.inputs.chunks_exact_mut(mask.len()) {
            for (x, factor) in blocks.iter_mut().zip(mask) {
                *x *= *factor as f32;
            }
        }
    }

    /// Takes one step on a random batch, for the mean loss over the masks.
    fn step(&mut self, masks: &[&[f64]], from: &Range<u32>, rate: f64, rng: &mut impl Rng) {
        self.draw(BATCH, from, rng);
        self.gradient.fill(0.0);
        for mask in masks {
            self.mask(mask);
            self.examples.network.add_gradient(
                &self.parameters,
                &self.inputs,
                targets(&self.classes, &self.pixels),
                1.0 / (masks.len() * BATCH) as f32,
                &mut self.workspace,
                &mut self.gradient,
            );
        }

        self.momentum
            .step(rate as f32, &mut self.parameters, &self.gradient);
    }

    /// Returns the total loss of the current batch under a mask.
    fn loss(&mut self, mask: &[f64]) -> f64 {
        self.mask(mask);
        let network = &self.examples.network;
        network.forward(&self.parameters, &self.inputs, &mut self.workspace);
        let targets = targets(&self.classes, &self.pixels);
        f64::from(self.workspace.total_loss(targets, network.outputs()))
    }

    /// Returns the total validation loss under a mask.
    pub(crate) fn validation_loss(&mut self, mask: &[f64]) -> f64 {
        self.load_batch(VALIDATION);
        self.loss(mask)
    }

    /// Returns the test error: the misclassification rate, or the squared error divided by the
    /// pixel variance.
    fn error(&mut self, mask: &[f64]) -> f64 {
        let end = self.examples.classes.len() as u32;
        self.load_batch(FINAL_TRAINING.end..end);
        let loss = self.loss(mask);

        if self.pixels.is_empty() {
            let width = self.examples.network.outputs();
            let correct = count_correct(self.workspace.outputs(), width, &self.classes);
            return 1.0 - correct as f64 / self.rows.len() as f64;
        }

        let variance: f64 = self.pixels.iter().map(|x| f64::from(x * x)).sum();
        2.0 * loss / variance
    }
}

const fn targets<'a>(classes: &'a [u32], pixels: &'a [f32]) -> Targets<'a, f32> {
    match pixels {
        [] => Targets::Classes(classes),
        pixels => Targets::Values(pixels),
    }
}

/// Returns a step size that decays to 0 over the given number of steps.
pub(crate) const fn cosine_schedule(rate: f64, steps: u64) -> StepSizes {
    StepSizes::Cosine {
        amplitude: 0.5 * rate,
        floor: 0.0,
        steps: steps as f64,
    }
}

impl Examples {
    /// Trains a separate network under one mask.
    pub(crate) fn train(
        &self,
        mask: &[f64],
        rows: &Range<u32>,
        decay: f32,
        rng: &mut impl Rng,
    ) -> MaskedNetwork<'_> {
        let mut learner = MaskedNetwork::new(self, decay, rng);
        let rates = cosine_schedule(self.rate, self.training_steps);
        for step in 0..self.training_steps {
            learner.step(&[mask], rows, rates.at(step), rng);
        }
        learner
    }

    /// Returns the mean test error of two networks trained under a mask.
    pub(crate) fn error(&self, mask: &[f64], decay: f32, rng: &mut impl Rng) -> f64 {
        let mut error = || self.train(mask, &FINAL_TRAINING, decay, rng).error(mask);
        0.5 * (error() + error())
    }

    /// Draws a mask that includes each block with probability ½.
    pub(crate) fn random_mask(&self, rng: &mut impl Rng) -> Vec<f64> {
        (0..self.blocks)
            .map(|_| f64::from(uniform_below(rng, 2)))
            .collect()
    }
}

/// A search that trains shared weights and the distribution over masks together.
pub(crate) struct OneShot<'a> {
    pub(crate) learner: MaskedNetwork<'a>,
    search: Search,
    pair: Pair,
    rates: StepSizes,
    steps: u64,
}

impl<'a> OneShot<'a> {
    pub(crate) fn new(examples: &'a Examples, rng: &mut impl Rng) -> Self {
        let distribution = Distribution::new(&vec![2; examples.blocks], 0, None);
        Self {
            learner: MaskedNetwork::new(examples, 0.0, rng),
            pair: distribution.pair(),
            search: Search::new(distribution, Method::Adaptive, 1.0),
            rates: cosine_schedule(examples.rate, examples.search_steps),
            steps: 0,
        }
    }

    /// Returns the probability of including each block.
    pub(crate) fn probabilities(&self) -> &[f64] {
        &self.search.distribution.theta[self.learner.examples.blocks..]
    }

    /// Trains the weights for the length of a search, without updating the distribution.
    pub(crate) fn train_all(&mut self, rng: &mut impl Rng) {
        for _ in 0..self.learner.examples.search_steps {
            self.train(rng);
        }
    }

    /// Updates the weights on two sampled architectures.
    fn train(&mut self, rng: &mut impl Rng) {
        self.search.distribution.draw(&mut self.pair, rng);
        let blocks = self.learner.examples.blocks;
        let masks = self.pair.each_ref().map(|features| &features[blocks..]);
        self.learner
            .step(&masks, &TRAINING, self.rates.at(self.steps), rng);
        self.steps += 1;
    }

    /// Updates the weights, and then the distribution on two other architectures.
    pub(crate) fn step(&mut self, rng: &mut impl Rng) {
        self.train(rng);

        self.search.distribution.draw(&mut self.pair, rng);
        let blocks = self.learner.examples.blocks;
        self.learner.draw(VALIDATION_BATCH, &VALIDATION, rng);
        let losses = self
            .pair
            .each_ref()
            .map(|features| self.learner.loss(&features[blocks..]));
        self.search.learn(&self.pair, losses);
    }

    /// Runs the whole search and returns the most likely mask.
    pub(crate) fn run(mut self, rng: &mut impl Rng) -> Vec<f64> {
        for _ in 0..self.learner.examples.search_steps {
            self.step(rng);
        }
        self.probabilities()
            .iter()
            .map(|probability| f64::from(*probability > 0.5))
            .collect()
    }
}
