//! SGD with a telescope, written from the pseudo-code of the paper's page.

use harness_numerics::kernels::norm;
use harness_testkit::{Cells, near};
use randomized_telescopes::descent::{Objective, Random};
use randomized_telescopes::telescope::{Costs, Sampling, Telescope, Tuner};

/// The choices that an experiment makes for a run.
#[derive(Clone)]
pub(super) struct Settings<const N: usize> {
    pub(super) method: &'static str,
    pub(super) telescope: Telescope,
    pub(super) costs: Costs,
    pub(super) step_size: f64,
    /// The number of steps after which the squared step size has halved.
    pub(super) half_life: f64,
    pub(super) is_clipped: bool,
    pub(super) start: [f64; N],
    pub(super) bounds: [(f64, f64); N],
}

/// The state of one run.
pub(super) struct Sgd<const N: usize> {
    pub(super) settings: Settings<N>,
    pub(super) x: [f64; N],
    /// The norm of each step's estimate, before clipping.
    pub(super) norms: Vec<f64>,
    pub(super) compute: f64,
    compute_since_tuning: f64,
    tuner: Tuner,
    data: Random,
    draws: Random,
}

impl<const N: usize> Sgd<N> {
    /// Starts the run with the given index within its cell.
    pub(super) fn new(cells: &Cells, index: usize, settings: &Settings<N>) -> Self {
        Self {
            settings: settings.clone(),
            x: settings.start,
            norms: Vec::new(),
            compute: 0.0,
            compute_since_tuning: f64::INFINITY,
            tuner: Tuner::default(),
            data: cells.substream("data", &format!("place={index}")),
            draws: cells.substream("draws", &format!("place={index}")),
        }
    }

    pub(super) fn step(&mut self, problem: &dyn Objective<N>) {
        let Settings { method, costs, .. } = self.settings;
        let is_tuned = ["single-sample", "roulette", "released-roulette"].contains(&method);
        if is_tuned && self.compute_since_tuning >= f64::from(5 << costs.last) {
            let gradients = self.evaluate(problem, &(0..=costs.last).collect::<Vec<_>>());
            self.tuner.look(&gradients);
            self.settings.telescope = match method {
                "single-sample" => self.tuner.best(Sampling::SingleSample, &costs),
                "roulette" => self.tuner.best(Sampling::Roulette, &costs),
                _ => self.tuner.released_roulette(&costs),
            };
            self.compute_since_tuning = 0.0;
            self.descend(gradients[costs.last]);
        }

        let term = self.settings.telescope.draw(&mut self.draws).clone();
        let gradients = self.evaluate(problem, &term.levels);
        self.descend(std::array::from_fn(|i| {
            gradients
                .iter()
                .zip(&term.weights)
                .map(|(g, w)| w * g[i])
                .sum()
        }));
    }

    /// Returns the gradients at `levels`, and pays for their loops.
    fn evaluate(&mut self, problem: &dyn Objective<N>, levels: &[usize]) -> Vec<[f64; N]> {
        let lengths = levels.iter().map(|level| f64::from(1 << level));
        let cost = if self.settings.costs.nested {
            lengths.fold(0.0, f64::max)
        } else {
            lengths.sum()
        };
        self.compute += cost;
        self.compute_since_tuning += cost;

        let mut gradients = vec![[0.0; N]; levels.len()];
        problem.gradients(&self.x, levels, &mut self.data, &mut gradients);
        gradients
    }

    fn descend(&mut self, estimate: [f64; N]) {
        let settings = &self.settings;
        let mut step_size =
            settings.step_size / (1.0 + self.norms.len() as f64 / settings.half_life).sqrt();
        if settings.is_clipped {
            step_size /= norm(&estimate).max(1.0);
        }

        for (i, (low, high)) in settings.bounds.into_iter().enumerate() {
            self.x[i] = (self.x[i] - step_size * estimate[i]).clamp(low, high);
        }
        self.norms.push(norm(&estimate));
    }
}

#[test]
fn the_tuner_weights_older_squared_norms_by_nine_tenths() {
    let mut tuner = Tuner::default();
    tuner.look(&[[30.0, 40.0], [33.0, 36.0]]);
    tuner.look(&[[-6.0, 8.0], [-6.0, 10.0]]);

    // The norms of G₀ are 50 and 10, and those of G₁ − G₀ are 5 and 2. The difference costs 3.
    let odds = f64::sqrt((0.9 * 25.0 + 4.0) / 3.0 / (0.9 * 2500.0 + 100.0));
    let q = odds / (1.0 + odds);
    let costs = Costs {
        last: 1,
        nested: false,
    };
    for (telescope, weights) in [
        (
            tuner.best(Sampling::SingleSample, &costs),
            [-1.0 / q, 1.0 / q],
        ),
        (
            tuner.best(Sampling::Roulette, &costs),
            [1.0 - 1.0 / q, 1.0 / q],
        ),
    ] {
        near(&[telescope.0[1].probability], &[q], 1e-7);
        near(&telescope.0[1].weights, &weights, 1e-5);
    }

    // Roulette always includes the first difference, so that has weight 1.
    near(&tuner.released_roulette(&costs).0[0].weights, &[1.0], 1e-12);
}
