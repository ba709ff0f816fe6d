//! The runner `mnist` on synthetic images, against the dense network of `kit-vision`.
//!
//! SBP needs thousands of steps to remove a unit, so `tests/unit/pruned_mnist.rs` tests that with prepared noise.

use harness_cell::Dataset;
use harness_numerics::random::{standard_normal, uniform_below, unit};
use harness_testkit::{Cells, Metrics};
use kit_optimisers::Adam;
use kit_vision::{Batch, Images, Score, Sequential};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use structured_bayesian_pruning::PAPER;
use structured_bayesian_pruning::posterior::Posterior;

use super::training::BETAS;

const WIDTHS: [usize; 4] = [9, 500, 300, 3];
const UNITS: usize = 809;

/// A batch of 128 and a partial one. The other 30 images are the test set.
const TRAINING_IMAGES: u32 = 180;

/// The penalties are small, so that they do not swamp the loss of so few images.
const L2: f32 = 0.3;
const LAMBDA: f32 = 0.02;
const KAPPA: f64 = 0.001;

fn dataset() -> Dataset {
    let rng = &mut ChaCha8Rng::seed_from_u64(1);
    let mut values = Vec::new();
    for _ in 0..210 {
        let class = uniform_below(rng, 3);
        values.extend(
            (0..9).map(|pixel| (6.0 * unit(rng) - 3.0 + 3.0 * f64::from(pixel == class)).max(0.0)),
        );
        values.push(class.into());
    }
    Dataset {
        name: "mnist".into(),
        rows: 210,
        columns: 10,
        values,
    }
}

/// A weight's index among the parameters, and the units that it connects. The outputs follow the units.
#[derive(Clone, Copy)]
struct Edge {
    index: usize,
    from: usize,
    to: usize,
}

#[derive(Clone)]
struct Learner<'a> {
    images: Images<'a>,
    network: Sequential,
    edges: Vec<Edge>,
    weights: Vec<f32>,
    adam: Adam<f32>,
}

impl<'a> Learner<'a> {
    fn new(data: &'a Dataset, rng: &mut ChaCha8Rng) -> Self {
        let network = Sequential::dense(&WIDTHS);
        let mut edges = Vec::new();
        for (layer, first) in [0, 9, 509].into_iter().enumerate() {
            let (n, start) = (WIDTHS[layer], network.weights(2 * layer).start);
            for i in 0..n {
                edges.extend((0..WIDTHS[layer + 1]).map(|j| Edge {
                    index: start + j * n + i,
                    from: first + i,
                    to: first + n + j,
                }));
            }
        }

        let mut weights = vec![0.0; network.parameters()];
        let draws = std::iter::repeat_with(|| 0.01 * standard_normal(rng));
        for (edge, weight) in edges
            .iter()
            .zip(draws.filter(|weight| weight.abs() <= 0.02))
        {
            weights[edge.index] = weight as f32;
        }
        Self {
            images: Images::of(data).expect("images"),
            adam: Adam::new(weights.len(), 0.0, BETAS, 1e-8),
            network,
            edges,
            weights,
        }
    }

    /// Copies the weights, but not Adam's state.
    fn restarted(&self) -> Self {
        Self {
            adam: Adam::new(self.weights.len(), 0.0, BETAS, 1e-8),
            ..self.clone()
        }
    }

    fn scaled(&self, factors: &[f64]) -> Vec<f32> {
        let mut weights = self.weights.clone();
        let entries = &mut weights[..];
        for edge in &self.edges {
            entries[edge.index] *= factors[edge.from] as f32;
        }
        weights
    }

    fn score(&mut self, factors: &[f64]) -> Score {
        let weights = self.scaled(factors);
        self.network
            .evaluate(&weights, &self.images.slice(TRAINING_IMAGES as usize..210))
    }

    /// Returns the gradient of N times the mean loss of batch 0 or 1.
    fn gradient(&mut self, weights: &[f32], index: usize) -> Vec<f32> {
        let rows: Vec<u32> = (0..TRAINING_IMAGES).skip(128 * index).take(128).collect();
        let mut batch = Batch::default();
        self.images.gather(&rows, &mut batch);

        let mut gradient = weights.to_vec();
        self.network.gradient(weights, &batch, &mut gradient);
        for entry in &mut gradient {
            *entry *= TRAINING_IMAGES as f32;
        }
        gradient
    }

    fn step(&mut self, rate: f64, gradient: &[f32]) {
        self.adam.set_step_size(rate);
        self.adam.begin();
        self.adam.update(0, &mut self.weights, gradient);
    }

    /// Returns the norms of each unit's outgoing and incoming weights.
    fn norms(&self) -> [[f32; UNITS + 3]; 2] {
        let mut squares = [[0.0; UNITS + 3]; 2];
        let w = &self.weights[..];
        for &Edge { index, from, to } in &self.edges {
            squares[0][from] += w[index] * w[index];
            squares[1][to] += w[index] * w[index];
        }
        squares.map(|squares| squares.map(f32::sqrt))
    }

    fn penalised_epoch(&mut self, rate: f64, lambda: f32) {
        for batch in 0..2 {
            let w = &self.weights.clone()[..];
            let gradient = &mut self.gradient(w, batch)[..];
            let [outgoing, incoming] = self.norms();
            for &Edge { index, from, to } in &self.edges {
                gradient[index] +=
                    w[index] * (L2 + lambda / outgoing[from] + lambda / incoming[to]);
            }
            self.step(rate, gradient);
        }
    }

    /// Trains the weights, and the parameters μ and ln σ in `noise`.
    fn noisy_epoch(
        &mut self,
        rate: f64,
        noise: &mut [[f64; 2]],
        adam: &mut Adam<f64>,
        mut rng: ChaCha8Rng,
    ) {
        for batch in 0..2 {
            let (factors, derivatives): (Vec<_>, Vec<_>) = noise
                .iter()
                .map(|q| posterior(*q).draw(unit(&mut rng)))
                .unzip();
            let noisy = &self.scaled(&factors)[..];
            let gradient = &mut self.gradient(noisy, batch)[..];

            let mut by_log_factor = [0.0; UNITS];
            for &Edge { index, from, .. } in &self.edges {
                by_log_factor[from] += f64::from(gradient[index] * noisy[index]);
                gradient[index] *= factors[from] as f32;
            }
            self.step(rate, gradient);

            adam.set_step_size(rate);
            adam.begin();
            for (i, parameters) in noise.iter_mut().enumerate() {
                let divergence = posterior(*parameters).divergence_slopes();
                let gradient =
                    [0, 1].map(|k| by_log_factor[i] * derivatives[i][k] + KAPPA * divergence[k]);
                adam.update(2 * i, parameters, &gradient);
            }
        }
    }
}

fn posterior([location, log_deviation]: [f64; 2]) -> Posterior {
    Posterior {
        location,
        log_deviation,
        low: -20.0,
    }
}

fn assert_score(metrics: &Metrics, epoch: u64, score: Score, pretrained: Score) {
    metrics.assert_at(epoch, "loss", score.loss);
    metrics.assert_at(epoch, "error", 1.0 - score.accuracy);
    metrics.assert_at(epoch, "pretrained-error", 1.0 - pretrained.accuracy);
    metrics.assert_at(
        epoch,
        "error-increase",
        pretrained.accuracy - score.accuracy,
    );
}

#[test]
fn both_methods_continue_from_the_pretrained_weights_with_a_new_schedule() {
    let data = dataset();
    let cells = Cells::new(&PAPER)
        .with_dataset(data.clone())
        .with_tolerance(2e-6, 1e-12);
    let axes = format!(
        "epochs=7 pretraining-epochs=3 pretraining-penalty={L2} divergence-weight={KAPPA} group-penalty={LAMBDA}"
    );
    let [sbp, lasso] = ["", "method=group-lasso"]
        .map(|method| cells.run("mnist", &format!("{axes} {method}"), &[1, 2, 3, 4, 5, 6, 7]));

    // Adam would hide κ if either the loss or the divergence dominated the gradient.
    let stronger = cells.run(
        "mnist",
        &format!("{axes} divergence-weight={}", 1.5 * KAPPA),
        &[7],
    );
    let effect = stronger.value_at(7, "loss") / sbp.value_at(7, "loss") - 1.0;
    assert!(effect.abs() > 1e-5, "{effect}");

    let mut pretrained = Learner::new(&data, &mut cells.stream("start"));
    for (epoch, rate) in [(1, 1e-3), (2, 1e-3), (3, 5e-4)] {
        pretrained.penalised_epoch(rate, 0.0);
        let score = pretrained.score(&[1.0; UNITS]);
        for metrics in [&sbp, &lasso] {
            assert_score(metrics, epoch, score, score);
            metrics.assert_at(epoch, "factor", 1.0);
        }
    }
    let before = pretrained.score(&[1.0; UNITS]);
    let schedule = [(4, 1e-3), (5, 1e-3), (6, 1e-3), (7, 5e-4)];

    let mut learner = pretrained.restarted();
    let mut noise = [[0.0, -5.0]; UNITS];
    let mut adam = Adam::new(2 * UNITS, 0.0, BETAS, 1e-8);
    for (epoch, rate) in schedule {
        let mut rng = cells.stream("noise");
        rng.set_stream(epoch - 1);
        learner.noisy_epoch(rate, &mut noise, &mut adam, rng);
        assert_score(
            &sbp,
            epoch,
            learner.score(&noise.map(|q| posterior(q).mean())),
            before,
        );
    }

    let mut learner = pretrained.restarted();
    for (epoch, rate) in schedule {
        learner.penalised_epoch(rate, LAMBDA);
        let mask = learner.norms()[0].map(|norm| f64::from(norm > 0.01));
        assert_score(&lasso, epoch, learner.score(&mask), before);

        // Only the last hidden layer has so few outgoing weights that a norm is already below the threshold.
        let width: f64 = mask[509..].iter().sum();
        assert!(0.0 < width && width < 300.0);
        lasso.assert_at(epoch, "second-width", width);
        lasso.assert_at(
            epoch,
            "factor",
            (4500.0 + 503.0 * 300.0) / (4500.0 + 503.0 * width),
        );
    }
}
