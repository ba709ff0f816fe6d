//! Denoising, on two synthetic photographs of twelve lines.

use d_ladmm::PAPER;
use d_ladmm::layer::{Layer, Problem, states};
use d_ladmm::photographs::dictionary;
use harness_numerics::elementary::softplus;
use harness_numerics::kernels::{dot, squared_norm};
use harness_numerics::random::{uniform_below, unit};
use harness_numerics::statistics::median;
use harness_testkit::{Cells, Metrics, near};
use kit_tables::unit_rows;
use libm::{log10, sin};
use rand_chacha::ChaCha8Rng;

use super::solvers::{l1_norm, misfit, output, train_as_script, tune, widen};
use crate::products;

const DEPTH: usize = 4;
const PATCHES: usize = 5;
const LEFT_HALF: u32 = 0;
const RIGHT_HALF: u32 = 320;

fn colour(photograph: usize, brightness: f64, row: u32, column: u32) -> [f64; 3] {
    let phase = 2.0 * photograph as f64 + 0.3 * f64::from(row) + 0.17 * f64::from(column);
    [1.0, 1.3, 2.1].map(|frequency| brightness * (120.0 + 90.0 * sin(frequency * phase)))
}

/// Concatenated patches of 4 × 4 pixels.
#[derive(Default)]
struct Patches {
    clean: Vec<f32>,
    noisy: Vec<f32>,
    filtered: Vec<f64>,
}

impl Patches {
    /// Appends the centre of a random 6 × 6 window, with 5 % black and 5 % white pixels.
    fn push(&mut self, photograph: usize, brightness: f64, half: u32, rng: &mut ChaCha8Rng) {
        let (top, left) = (uniform_below(rng, 7), half + uniform_below(rng, 315));
        let offsets = [0, 1, 2, 3, 4, 5];
        let grey = |i, j| {
            dot(
                &colour(photograph, brightness, top + i, left + j),
                &[0.299, 0.587, 0.114],
            ) / 255.0
        };
        let clean = offsets.map(|i| offsets.map(|j| grey(i, j)));
        let mut corrupt = |pixel| match unit(rng) {
            ..0.05 => 0.0,
            0.05..0.1 => 1.0,
            _ => pixel,
        };
        let noisy = clean.map(|row| row.map(&mut corrupt));

        for i in 1..=4 {
            for j in 1..=4 {
                self.clean.push(clean[i][j] as f32);
                self.noisy.push(noisy[i][j] as f32);
                let neighbours = [i - 1, i, i + 1].map(|i| &noisy[i][j - 1..=j + 1]);
                self.filtered.push(median(&neighbours.concat()));
            }
        }
    }

    fn centre(&mut self) {
        for (noisy, clean) in self.noisy.chunks_mut(16).zip(self.clean.chunks_mut(16)) {
            let median = median(&widen(noisy)) as f32;
            noisy
                .iter_mut()
                .chain(clean)
                .for_each(|pixel| *pixel -= median);
        }
    }
}

fn psnr(errors: &[f64]) -> f64 {
    10.0 * log10(errors.len() as f64 / squared_norm(errors))
}

struct Task {
    cells: Cells,
    problem: Problem<f32>,
    brightness: f64,
    is_centred: bool,
}

impl Task {
    /// Creates the task with nine cosines.
    fn new(replicate: u32) -> Self {
        Self::with_brightness(replicate, 1.0)
    }

    fn with_brightness(replicate: u32, brightness: f64) -> Self {
        let mut cells = Cells::new(&PAPER)
            .with_replicate(replicate)
            .with_tolerance(2e-6, 2e-6);
        for (photograph, name) in ["china", "flower"].into_iter().enumerate() {
            let pixels: Vec<_> = (0..12 * 640)
                .map(|k| colour(photograph, brightness, k / 640, k % 640).to_vec())
                .collect();
            cells = cells.with_rows(name, &pixels);
        }
        Self {
            cells,
            problem: Problem::new(16, &dictionary(4, 3), 0.45),
            brightness,
            is_centred: false,
        }
    }

    fn run(&self, axes: &str) -> Metrics {
        let axes =
            format!("side=4 frequencies=3 training-steps=3 batch=2 patches={PATCHES} {axes}");
        self.cells.run("photographs", &axes, &[DEPTH as u64])
    }

    fn sample(&self, name: &str, half: u32, count: usize) -> Patches {
        let mut rng = self.cells.substream("patches", name);
        let mut patches = Patches::default();
        for index in 0..count {
            patches.push(index % 2, self.brightness, half, &mut rng);
        }
        if self.is_centred {
            patches.centre();
        }
        patches
    }

    fn batches(&self) -> Vec<Vec<f32>> {
        let patches = self.sample("training", LEFT_HALF, 3 * 2);
        patches.noisy.chunks(2 * 16).map(<[f32]>::to_vec).collect()
    }

    /// Returns LADMM with the smallest squared error, for penalties up to 2¹⁰.
    fn ladmm(&self) -> Vec<Layer<f32>> {
        let (problem, tuning) = (&self.problem, self.sample("tuning", LEFT_HALF, PATCHES));
        let layers = |candidate| vec![Layer::ladmm(problem, candidate); DEPTH];
        layers(tune(-4..=20, &[1.0, 0.75], &|candidate| {
            let z = output(problem, &tuning.noisy, &layers(candidate)).z;
            squared_norm(&misfit(problem, &z, &tuning.clean))
        }))
    }

    /// Compares a cell's curve with the quality of A·Z on the right halves.
    fn assert_layers(&self, axes: &str, layers: &[Layer<f32>]) {
        let (metrics, test) = (self.run(axes), self.sample("test", RIGHT_HALF, PATCHES));
        for (state, step) in states(&self.problem, &test.noisy, layers).iter().zip(0..) {
            metrics.assert_at(
                step,
                "psnr",
                psnr(&misfit(&self.problem, &state.z, &test.clean)),
            );
        }
    }
}

#[test]
fn the_median_filter_sees_noisy_neighbours_beyond_the_patch() {
    let task = Task::new(0);
    let test = task.sample("test", RIGHT_HALF, 101);
    let errors: Vec<f64> = test
        .filtered
        .iter()
        .zip(widen(&test.clean))
        .map(|(a, b)| a - b)
        .collect();
    task.run("dictionary=cosines method=median-filter patches=101")
        .assert_at(DEPTH as u64, "psnr", psnr(&errors));
}

#[test]
fn methods_learn_on_the_left_halves_and_are_tested_on_the_right() {
    for replicate in 0..2 {
        let mut task = Task::new(replicate);
        for (prefix, is_centred) in [("", false), ("centred-", true)] {
            task.is_centred = is_centred;
            let axes = format!("dictionary=cosines method={prefix}ladmm");
            task.assert_layers(&axes, &task.ladmm());
        }
    }
}

#[test]
fn the_script_and_its_baseline_share_a_dictionary_and_a_weight() {
    let mut task = Task::new(0);
    let mut patches = widen(&task.sample("dictionary", LEFT_HALF, 16).clean);
    unit_rows(&mut patches, 16);

    for (name, atoms) in [("patches", patches), ("cosines", dictionary(4, 4))] {
        task.problem = Problem::new(16, &atoms, 0.45);
        let axes = |method| format!("frequencies=4 dictionary={name} method={method}");
        task.assert_layers(&axes("ladmm"), &task.ladmm());

        let mut start = Layer::matched(&task.problem, &[1.0; 16], &[1.0; 16]);
        start.theta1.fill(0.025);
        start.theta2.fill(0.06);
        let start = vec![start; DEPTH];
        task.assert_layers(&axes("released-start"), &start);
        let network = train_as_script(&task.problem, start, &task.batches());
        task.assert_layers(&axes("released-script"), &network);

        // The guard is the last layer's duality gap per pixel, on the noisy test patches.
        let x = task.sample("test", RIGHT_HALF, PATCHES).noisy;
        let last = output(&task.problem, &x, &network);
        let [x, z, e, l] = [x, last.z, last.e, last.l].map(|values| widen(&values));
        let penalty = |values: &[f64], limit: f64| -> f64 {
            values
                .iter()
                .map(|y| softplus(y - limit) + softplus(-y - limit))
                .sum()
        };
        let penalties =
            penalty(&products(&Problem::new(16, &atoms, 0.45), &l), 0.45) + penalty(&l, 1.0);
        let gap = 0.45 * l1_norm(&z) + l1_norm(&e) + dot(&l, &x) + penalties;
        task.run(&axes("released-script"))
            .assert("script-loss", gap / x.len() as f64);
    }
}

#[test]
fn dark_photographs_get_the_largest_penalty_of_their_grid() {
    // The best penalty is inversely proportional to the brightness, unless there are white pixels.
    let replicate = (0..500)
        .find(|&replicate| {
            let tuning = Task::new(replicate).sample("tuning", LEFT_HALF, PATCHES);
            !tuning.noisy.contains(&1.0)
        })
        .expect("about one tuning set in 60 has no white pixel");

    let task = |brightness| Task::with_brightness(replicate, brightness);
    let penalty = |task: &Task| f64::from(task.ladmm()[0].b1[0]);
    let largest = 1024.0;

    // Start from a brightness whose best penalty lies inside the grid.
    let dark = task(0.0625 * penalty(&task(0.0625)) / largest);
    near(&[penalty(&dark) / largest], &[1.0], 1e-6);
    dark.assert_layers("method=ladmm dictionary=cosines", &dark.ladmm());
}
