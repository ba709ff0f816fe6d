//! The networks that cells on digits should train.

use std::ops::RangeInclusive;

use harness_numerics::random::uniform_below;
use harness_numerics::statistics::median;
use harness_testkit::conformance::dataset;
use harness_testkit::{Cells, Metrics};
use kit_tables::Labelled;
use kit_training::digits;
use rand_chacha::ChaCha8Rng;
use structured_bayesian_pruning::PAPER;
use structured_bayesian_pruning::noise::{Factors, Noise, UnitNoise, WeightNoise};
use structured_bayesian_pruning::posterior::Posterior;
use structured_bayesian_pruning::pruning::{connected, relu_network, scores};
use structured_bayesian_pruning::training::Task;

use super::units::{Network, highest};

const AXES: &str = "least-width=17 most-width=23 steps=240 images=300 labels=correct \
                    divergence-weight=0.2 noise-rate=0.15 prior-width=12";

/// A trained network before its units are removed.
#[derive(Clone)]
pub(super) struct Trained {
    pub(super) network: Network,
    pub(super) strengths: Vec<f64>,
    pub(super) is_kept: Vec<bool>,
}

pub(super) struct Problem {
    pub(super) cells: Cells,
    pub(super) widths: Vec<usize>,
    pub(super) task: Task,
    pub(super) test: Labelled,
}

fn draw_widths(cells: &Cells) -> Vec<usize> {
    let rng = &mut cells.stream("shape");
    let h = 17 + uniform_below(rng, 7) as usize;
    let shapes: [&[usize]; 3] = [&[h + h / 2], &[h, h / 2], &[h, h / 2, h / 2]];
    [&[64], shapes[uniform_below(rng, 3) as usize], &[10]].concat()
}

impl Problem {
    /// Returns the first replicate with this depth.
    pub(super) fn with_hidden_layers(count: usize) -> Self {
        let mut replicates = (0..100).map(|replicate| Cells::new(&PAPER).with_replicate(replicate));
        let cells = replicates
            .find(|cells| draw_widths(cells).len() == count + 2)
            .expect("every depth occurs");
        let widths = draw_widths(&cells);

        let data = dataset("digits");
        let [images, _] = digits(&data, 300, &mut cells.stream("images"));
        let [_, test] = digits(&data, 1200, &mut cells.stream("images"));
        Self {
            cells: cells.with_dataset(data).with_tolerance(1e-9, 1e-12),
            task: Task {
                network: relu_network(&widths),
                images,
                steps: 240,
            },
            widths,
            test,
        }
    }

    pub(super) fn run(&self, runner: &str, axes: &str, checkpoints: &[u64]) -> Metrics {
        self.cells
            .run(runner, &format!("{AXES} {axes}"), checkpoints)
    }

    /// Splits the values of all units into their layers.
    pub(super) fn by_layer<'a, T>(&self, mut values: &'a [T]) -> Vec<&'a [T]> {
        self.widths
            .iter()
            .map_while(|width| values.split_off(..*width))
            .collect()
    }

    pub(super) fn kept_widths(&self, is_kept: &[bool]) -> Vec<usize> {
        let count = |layer: &[bool]| layer.iter().filter(|is_kept| **is_kept).count();
        self.by_layer(is_kept).into_iter().map(count).collect()
    }

    fn generators(&self) -> [ChaCha8Rng; 2] {
        ["batches", "noise"].map(|label| self.cells.stream(label))
    }

    /// Trains from He's initialisation. Returns the weights, and the generators with which to continue.
    fn train(
        &self,
        noise: &mut dyn Noise,
        steps: RangeInclusive<u64>,
    ) -> (Vec<f64>, [ChaCha8Rng; 2]) {
        let mut weights = self
            .task
            .network
            .normal(2.0, &mut self.cells.stream("start"));
        let mut rng = self.generators();
        self.task.train(&mut weights, noise, steps, &mut rng);
        (weights, rng)
    }

    fn scored(&self, weights: &[f64]) -> Trained {
        let scores = scores(&self.task.network, weights, &self.task.images);
        let median = median(&scores);
        Trained {
            network: Network::new(&self.widths, weights),
            strengths: scores.iter().map(|score| score / median).collect(),
            is_kept: vec![true; scores.len()],
        }
    }

    pub(super) fn plain(&self) -> Trained {
        self.scored(
            &self
                .train(&mut Factors::ones(&self.task.network), 1..=240)
                .0,
        )
    }

    pub(super) fn sbp(&self) -> Trained {
        let mut noise = UnitNoise::new(&self.task.network, -12.0, 0.2 / 300.0, 0.15);
        let (weights, _) = self.train(&mut noise, 1..=240);
        let strengths: Vec<f64> = noise.posteriors().map(Posterior::signal_to_noise).collect();
        Trained {
            network: Network::new(&self.widths, &weights)
                .scaled(noise.posteriors().map(Posterior::mean)),
            is_kept: strengths.iter().map(|ratio| *ratio > 1.0).collect(),
            strengths,
        }
    }

    pub(super) fn weight_noise(&self, kappa: f64) -> Trained {
        let mut noise = WeightNoise::new(&self.task.network, kappa / 300.0, 0.15);
        let (mut weights, _) = self.train(&mut noise, 1..=240);
        noise.remove_noisy(&mut weights);
        Trained {
            is_kept: connected(&self.task.network, &weights),
            ..self.scored(&weights)
        }
    }

    /// Prunes a plain network to these widths halfway through training.
    pub(super) fn magnitude_pruned(&self, counts: &[usize], is_fine_tuned: bool) -> Trained {
        let (mut weights, mut rng) = self.train(&mut Factors::ones(&self.task.network), 1..=120);
        let strengths = scores(&self.task.network, &weights, &self.task.images);
        let layers = self.by_layer(&strengths).into_iter().zip(counts);
        let is_kept: Vec<bool> = layers
            .flat_map(|(scores, count)| highest(scores, *count))
            .collect();

        if is_fine_tuned {
            let mut mask = Factors::of_kept(&self.task.network, &is_kept);
            self.task
                .train(&mut weights, &mut mask, 121..=240, &mut rng);
        }
        Trained {
            network: Network::new(&self.widths, &weights),
            strengths,
            is_kept,
        }
    }

    /// Trains only the kept units, from new weights whose variance is 2 over the number of kept inputs.
    pub(super) fn retrained(&self, is_kept: &[bool]) -> Network {
        let draws = self
            .task
            .network
            .normal(1.0, &mut self.cells.substream("start", "small"));
        let layers = self.widths.iter().zip(self.kept_widths(is_kept));
        let factors =
            layers.flat_map(|(&all, kept)| vec![(2.0 * all as f64 / kept as f64).sqrt(); all]);
        let mut weights = Network::new(&self.widths, &draws)
            .scaled(factors)
            .parameters();

        let mut mask = Factors::of_kept(&self.task.network, is_kept);
        self.task
            .train(&mut weights, &mut mask, 1..=240, &mut self.generators());
        Network::new(&self.widths, &weights)
    }
}
