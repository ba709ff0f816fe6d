//! The lowest loss of an adversarial perturbation, over all iterates and settings.

use harness_numerics::kernels::{axpy, matrix_vector, transposed_vector};
use harness_testkit::Cells;
use libm::pow;
use pipeline_parallel_pprs::pprs::{Momentum, Objective, Pprs};

use super::{argmax, argmin, cells, min, normals};

const DIMENSION: usize = 7;

/// A random classifier, its input and the target class.
struct Attack {
    input: Vec<f64>,
    layers: [Vec<f64>; 4],
    target: usize,
}

impl Attack {
    fn draw(cells: &Cells) -> Self {
        let rng = &mut cells.stream("instance");
        let input = normals(rng, DIMENSION);
        let layers = [(DIMENSION, 16), (16, 16), (16, 16), (16, 10)].map(|(inputs, outputs)| {
            let deviation = (2.0 / inputs as f64).sqrt();
            normals(rng, inputs * outputs)
                .iter()
                .map(|x| deviation * x)
                .collect()
        });

        let mut attack = Self {
            input,
            layers,
            target: 0,
        };
        attack.target = (argmax(&attack.preactivations(&[0.0; DIMENSION])[3]) + 1) % 10;
        attack
    }

    fn preactivations(&self, delta: &[f64]) -> [Vec<f64>; 4] {
        let mut x: Vec<f64> = self.input.iter().zip(delta).map(|(x, d)| x + d).collect();
        self.layers.each_ref().map(|layer| {
            let mut z = vec![0.0; layer.len() / x.len()];
            matrix_vector(layer, &x, &mut z);
            x = z.iter().map(|z| z.max(0.0)).collect();
            z
        })
    }

    /// Returns ‖δ‖∞ plus 300 times the mean hinge loss over the ten classes.
    fn loss(&self, delta: &[f64]) -> f64 {
        let [.., logits] = self.preactivations(delta);
        let hinges = logits
            .iter()
            .map(|z| (1.0 + z - logits[self.target]).max(0.0));

        // The target's own term is 1.
        delta[largest_entry(delta)].abs() + 30.0 * (hinges.sum::<f64>() - 1.0)
    }
}

fn largest_entry(delta: &[f64]) -> usize {
    argmax(&delta.iter().map(|x| x.abs()).collect::<Vec<_>>())
}

impl Objective for Attack {
    fn add_subgradient(&mut self, delta: &[f64], weight: f64, sum: &mut [f64]) {
        let z = self.preactivations(delta);
        let threshold = z[3][self.target] - 1.0;
        let mut gradient: Vec<f64> = z[3]
            .iter()
            .map(|z| 30.0 * f64::from(*z > threshold))
            .collect();
        gradient[self.target] -= gradient.iter().sum::<f64>();

        for layer in (0..4).rev() {
            let mut below = vec![0.0; self.layers[layer].len() / gradient.len()];
            transposed_vector(&self.layers[layer], &gradient, &mut below);
            gradient = below;
            if layer > 0 {
                gradient
                    .iter_mut()
                    .zip(&z[layer - 1])
                    .for_each(|(g, z)| *g *= f64::from(*z > 0.0));
            }
        }
        axpy(weight, &gradient, sum);

        let index = largest_entry(delta);
        if delta[index].abs() > 0.0 {
            sum[index] += weight.copysign(delta[index]);
        }
    }
}

/// The settings that a method may try in 11 naive sweeps of 12 stages, which are 264 ticks.
struct Search {
    axes: &'static str,
    step_sizes: u32,
    momenta: &'static [f64],
    radii: &'static [f64],
    perturbations: usize,
    sweeps: usize,
}

impl Search {
    /// Checks a cell, and returns the best step size, momentum and radius.
    fn check(&self, replicate: u32, smallest_step: f64) -> [f64; 3] {
        let cells = cells(replicate);
        let mut attack = Attack::draw(&cells);
        let rng = &mut cells.stream("noise");
        let noises: Vec<_> = (0..self.sweeps)
            .map(|_| normals(rng, self.perturbations * DIMENSION))
            .collect();

        let mut losses = vec![attack.loss(&[0.0; DIMENSION])];
        let mut settings = vec![[0.0; 3]];
        for index in 0..self.step_sizes {
            let step_size =
                smallest_step * pow(1000.0, f64::from(index) / f64::from(self.step_sizes - 1));
            for &momentum in self.momenta {
                for &radius in self.radii {
                    let mut run = Pprs::new(
                        &[0.0; DIMENSION],
                        step_size,
                        radius,
                        Momentum::Constant(momentum),
                    );
                    for noise in &noises {
                        run.step(&mut attack, noise);
                        losses.push(attack.loss(run.point()));
                        settings.push([step_size, momentum, radius]);
                    }
                }
            }
        }

        let axes = format!(
            "dimension={DIMENSION} stages=12 sweeps=11 smallest-step={smallest_step} {}",
            self.axes
        );
        let metrics = cells.run("adversarial", &axes, &[]);
        let best = settings[argmin(&losses)];
        metrics.assert("loss", min(&losses));
        metrics.assert("step-size", best[0]);
        best
    }

    /// Checks enough cells for every momentum and radius to win.
    fn check_every_winner(&self) {
        let steps = [1e-6, 2e-5, 1e-4, 3e-3].into_iter().cycle();
        let winners: Vec<_> = (0..12)
            .zip(steps)
            .map(|(replicate, step)| self.check(replicate, step))
            .collect();
        for (axis, values) in [(1, self.momenta), (2, self.radii)] {
            let chosen: Vec<f64> = winners.iter().map(|winner| winner[axis]).collect();
            assert!(
                values.iter().all(|value| chosen.contains(value)),
                "{winners:?}"
            );
        }
    }
}

const DESCENT: Search = Search {
    axes: "method=gradient-descent settings=20",
    step_sizes: 20,
    momenta: &[0.0],
    radii: &[0.0],
    perturbations: 0,
    sweeps: 11,
};

/// A sweep with ten points takes 42 ticks.
const PPRS: Search = Search {
    axes: "method=pprs settings=20",
    step_sizes: 2,
    momenta: &[0.0, 0.9, 0.99],
    radii: &[0.001, 0.01, 0.1],
    perturbations: 10,
    sweeps: 6,
};

#[test]
fn gradient_descent_spends_all_its_settings_on_step_sizes() {
    DESCENT.check_every_winner();
}

#[test]
fn nag_divides_its_settings_between_three_momenta() {
    let nag = Search {
        axes: "method=nag settings=20",
        step_sizes: 6,
        momenta: &[0.5, 0.9, 0.99],
        ..DESCENT
    };
    nag.check_every_winner();
}

#[test]
fn pprs_pays_for_ten_points_and_divides_its_settings_between_momenta_and_radii() {
    PPRS.check_every_winner();

    // These budgets allow 6, 6.3 and 6.9 sweeps. The small step sizes make the last iterate the best.
    let loss = |budget| {
        let axes = format!(
            "dimension={DIMENSION} smallest-step=1e-8 {} {budget}",
            PPRS.axes
        );
        cells(0).run("adversarial", &axes, &[]).value("loss")
    };
    let exact = loss("stages=9 sweeps=12");
    crate::near(exact, loss("stages=12 sweeps=11"), 0.0);
    crate::near(exact, loss("stages=1 sweeps=69"), 0.0);
}

#[test]
fn the_control_pays_for_ten_points_without_noise_and_has_seven_step_sizes_by_default() {
    let control = Search {
        axes: "method=unsmoothed",
        step_sizes: 7,
        radii: &[0.0],
        perturbations: 0,
        ..PPRS
    };
    control.check_every_winner();
}
