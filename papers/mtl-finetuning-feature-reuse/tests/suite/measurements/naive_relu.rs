//! A ReLU network in double precision, with one vector for each unit.

use harness_numerics::kernels::{axpy, dot, norm, squared_norm};

use super::{scaled, squared_distance};

/// Pairs of an input and its target.
pub(super) type Samples = Vec<(Vec<f64>, f64)>;

/// The index of each task's readout.
pub(super) const AUXILIARY: usize = 0;
pub(super) const MAIN: usize = 1;

const STEP_SIZE: f64 = 0.2;

/// One term of the training loss.
pub(super) struct Task<'a> {
    pub(super) readout: usize,
    pub(super) samples: &'a Samples,
    pub(super) weight: f64,
}

#[derive(Clone)]
pub(super) struct Network {
    pub(super) units: Vec<Vec<f64>>,
    pub(super) readouts: [Vec<f64>; 2],
}

impl Network {
    pub(super) fn scaled(&self, factor: f64) -> Self {
        Self {
            units: self.units.iter().map(|w| scaled(w, factor)).collect(),
            readouts: self.readouts.each_ref().map(|v| scaled(v, factor)),
        }
    }

    fn add(&mut self, factor: f64, other: &Self) {
        let vectors = self.units.iter_mut().chain(&mut self.readouts);
        for (own, other) in vectors.zip(other.units.iter().chain(&other.readouts)) {
            axpy(factor, other, own);
        }
    }

    pub(super) fn features(&self, x: &[f64]) -> Vec<f64> {
        self.units.iter().map(|w| dot(w, x).max(0.0)).collect()
    }

    /// Adds the gradient of the task's weighted loss, and returns its mean squared error.
    fn add_gradient(&self, task: &Task<'_>, gradient: &mut Self) -> f64 {
        let n = task.samples.len() as f64;
        let readout = &self.readouts[task.readout];
        let mut loss = 0.0;
        for (x, y) in task.samples {
            let features = self.features(x);
            let residual = dot(&features, readout) - y;
            loss += residual * residual / n;

            let derivative = 2.0 * task.weight * residual / n;
            axpy(derivative, &features, &mut gradient.readouts[task.readout]);
            for (unit, feature) in features.iter().enumerate() {
                if *feature > 0.0 {
                    axpy(derivative * readout[unit], x, &mut gradient.units[unit]);
                }
            }
        }
        loss
    }

    /// Descends until the tasks' average loss is below 10⁻⁴.
    pub(super) fn trained(mut self, tasks: &[Task<'_>], max_steps: usize) -> Self {
        for _ in 0..max_steps {
            let mut gradient = self.scaled(0.0);
            let total: f64 = tasks
                .iter()
                .map(|task| self.add_gradient(task, &mut gradient))
                .sum();
            if total / (tasks.len() as f64) < 1e-4 {
                break;
            }
            self.add(-STEP_SIZE, &gradient);
        }
        self
    }

    /// Runs the fact sheet's explicit minimiser for a fixed number of steps.
    pub(super) fn regularised(mut self, task: &Task<'_>, pretrained: &Self, steps: usize) -> Self {
        let mut velocity = self.scaled(0.0);
        let centre = Self {
            units: pretrained.units.clone(),
            ..velocity.clone()
        };
        for step in 0..steps {
            let lambda = if step < 2000 { 0.005 } else { 0.001 };
            velocity = velocity.scaled(0.99);
            velocity.add(lambda, &self);
            velocity.add(-lambda, &centre);
            self.add_gradient(task, &mut velocity);
            self.add(-STEP_SIZE, &velocity);
        }
        self
    }

    /// Returns 1 − R² on the main task.
    pub(super) fn error(&self, samples: &Samples) -> f64 {
        let (outputs, targets): (Vec<f64>, Vec<f64>) = samples
            .iter()
            .map(|(x, y)| (dot(&self.features(x), &self.readouts[MAIN]), *y))
            .unzip();
        let sum: f64 = targets.iter().sum();
        squared_distance(&outputs, &targets)
            / (squared_norm(&targets) - sum * sum / targets.len() as f64)
    }

    /// Returns a unit's squared distance from its pretrained weights, after a rescaling that keeps its function.
    fn cost(&self, pretrained: &Self, unit: usize, factor: f64) -> f64 {
        let v = self.readouts[MAIN][unit] / factor;
        v * v + squared_distance(&scaled(&self.units[unit], factor), &pretrained.units[unit])
    }

    pub(super) fn regulariser(&self, pretrained: &Self) -> f64 {
        (0..self.units.len())
            .map(|unit| self.cost(pretrained, unit, 1.0))
            .sum()
    }

    /// Returns the minimum of the regulariser over all rescalings, by ternary search.
    pub(super) fn penalty(&self, pretrained: &Self) -> f64 {
        let mut total = 0.0;
        for (unit, w) in self.units.iter().enumerate() {
            let cost = |factor| self.cost(pretrained, unit, factor);
            let (mut low, mut high) = (0.0, 100.0 / norm(w));
            for _ in 0..80 {
                let third = (high - low) / 3.0;
                if cost(low + third) < cost(high - third) {
                    high -= third;
                } else {
                    low += third;
                }
            }
            total += cost(high);
        }
        total
    }
}
