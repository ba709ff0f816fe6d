//! Reference values of the fact sheet, closed forms and invariants.

mod measurements;
mod reference;

use harness_numerics::elementary::{exp, ln};
use harness_numerics::random::standard_normal;
use harness_testkit::near;
use harness_testkit::one::refuses_nonsense;
use harness_testkit::statrs::distribution::{ContinuousCDF, Normal};
use kit_nets::Workspace;
use kit_training::Examples;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use structured_bayesian_pruning::PAPER;
use structured_bayesian_pruning::noise::{Factors, Noise, UnitNoise, WeightNoise};
use structured_bayesian_pruning::normal::{cumulative, density, quantile};
use structured_bayesian_pruning::posterior::Posterior;
use structured_bayesian_pruning::pruning::{
    Small, connected, multiply_adds, relu_network, strongest_by_layer, widths,
};
use structured_bayesian_pruning::training::Task;

fn posterior(location: f64, deviation: f64) -> Posterior {
    Posterior {
        location,
        log_deviation: ln(deviation),
        low: -20.0,
    }
}

// ── One factor ───────────────────────────────────────────────────────────────────────────────────

#[test]
fn a_posterior_has_its_reference_values() {
    // μ, σ, KL and its derivatives in μ and ln σ, E θ, signal-to-noise ratio.
    let table = "-1 0.5  2.348201693 0.282343966 -0.717656034  0.398068751 2.1703209
                 -5 3    0.614213888 0.068802269 -0.655852435  0.058098989 0.4148488
                  0 3    1.171328633 0.132980759 -0.999999973  0.243027897 0.9153215
                 -3 20   0.005439621 0.001355070 -0.021029144  0.054766335 0.3510919
                  0 0.01 6.875111107 39.89422804 -1            0.992070890 166.38652";
    for line in table.lines() {
        let numbers = line.split_whitespace();
        let row: Vec<f64> = numbers
            .map(|word| word.parse().expect("a number"))
            .collect();
        let posterior = posterior(row[0], row[1]);
        let [by_location, by_deviation] = posterior.divergence_slopes();
        let values = [posterior.divergence(), by_deviation, posterior.mean()];
        near(&values, &[row[2], row[4], row[5]], 1e-9);
        let ratios = [by_location / row[3], posterior.signal_to_noise() / row[6]];
        near(&ratios, &[1.0, 1.0], 1e-6);
    }
}

#[test]
fn a_draw_has_its_reference_values() {
    let first = [0.280_251_876, 0.952_921_197, -0.319_145_327];
    let second = [0.793_051_389, 0.125_964_386, -0.181_481_502];
    for (posterior, u, expected) in [
        (posterior(-1.0, 0.5), 0.3, first),
        (posterior(-0.4, 1.5), 0.9, second),
    ] {
        let (factor, [by_location, by_deviation]) = posterior.draw(u);
        near(&[factor, by_location, by_deviation], &expected, 1e-9);
    }
}

#[test]
fn the_divergence_is_an_integral() {
    for (location, deviation) in [(-1.0, 0.5), (-5.0, 3.0), (-0.01, 1.0), (-19.0, 2.0)] {
        let posterior = posterior(location, deviation);
        let inside = cumulative(-location / deviation) - cumulative((-20.0 - location) / deviation);
        // Simpson's rule for ∫ q ln(q/p) over [−20, 0], where p = 1/20.
        let intervals = 40_000;
        let terms = (0..=intervals).map(|index| {
            let x = -20.0 * f64::from(index) / f64::from(intervals);
            let q = density((x - location) / deviation) / (deviation * inside);
            let is_end = index == 0 || index == intervals;
            let weight = f64::from(if is_end { 1 } else { 2 + 2 * (index % 2) });
            // q may underflow to 0, where the integrand is 0, too.
            weight * q * ln(20.0 * q.max(1e-300))
        });
        let integral = terms.sum::<f64>() * 20.0 / f64::from(intervals) / 3.0;
        near(&[posterior.divergence()], &[integral], 1e-9);
        assert!(integral >= 0.0);
    }
}

/// Returns the local minimum of T/(1 + SNR²) + KL near a start: the expected loss of a unit that
/// explains T.
fn lowest(explained: f64, [mut location, mut log_deviation]: [f64; 2]) -> f64 {
    let value = |location: f64, log_deviation: f64| {
        let posterior = Posterior {
            location,
            log_deviation,
            low: -20.0,
        };
        let ratio = posterior.signal_to_noise();
        explained / (1.0 + ratio * ratio) + posterior.divergence()
    };
    let (mut least, mut step) = (value(location, log_deviation), 0.1);
    while step > 1e-6 {
        let mut is_lower = false;
        for (x, y) in [(step, 0.0), (-step, 0.0), (0.0, step), (0.0, -step)] {
            let next = ((location + x).clamp(-20.0, 0.0), log_deviation + y);
            if value(next.0, next.1) < least {
                (location, log_deviation) = next;
                least = value(location, log_deviation);
                is_lower = true;
            }
        }
        if !is_lower {
            step /= 2.0;
        }
    }
    least
}

#[test]
fn a_unit_is_worth_keeping_from_a_known_gain_on() {
    let [kept, dropped] = [[0.0, -1.0], [-8.0, 2.0]].map(|start| lowest(3.256, start));
    near(&[kept], &[dropped], 1e-3);
    assert!(lowest(3.4, [0.0, -1.0]) < lowest(3.4, [-8.0, 2.0]));
}

#[test]
fn the_normal_distribution_agrees_with_an_independent_one() {
    let normal = Normal::standard();
    for p in [1e-5, 1e-3, 0.02, 0.3, 0.5, 0.8, 0.99, 1.0 - 1e-5] {
        let x = normal.inverse_cdf(p);
        near(&[quantile(p)], &[x], 1e-8);
        near(&[cumulative(x)], &[p], 1e-9);
        near(&[cumulative(quantile(p))], &[p], 1e-13);
    }
}

// ── Noise ────────────────────────────────────────────────────────────────────────────────────────

fn task() -> Task {
    Task::random(&[5, 4, 3, 2], 16, 1)
}

fn weights(task: &Task) -> Vec<f64> {
    task.network.normal(2.0, &mut ChaCha8Rng::seed_from_u64(2))
}

/// The mean loss under the noise of one seed.
fn loss(task: &Task, noise: &mut dyn Noise, weights: &[f64]) -> f64 {
    let mut noisy = weights.to_vec();
    noise.add_to(&mut noisy, &mut ChaCha8Rng::seed_from_u64(3));
    let mut workspace = Workspace::default();
    task.network
        .forward(&noisy, &task.images.inputs, &mut workspace);
    Examples::from(&task.images).mean_loss(&mut workspace)
}

/// Compares the gradients for the noise parameters and the weights with finite differences.
fn has_gradients<N: Noise + Clone>(
    noise: &N,
    own: impl Fn(&mut N) -> [&mut Vec<f64>; 2],
    penalty: impl Fn(&N, &[f64]) -> f64,
) {
    const STEP: f64 = 1e-6;
    let task = task();
    let weights = weights(&task);
    let objective = |noise: &N, weights: &[f64]| {
        loss(&task, &mut noise.clone(), weights) + penalty(noise, weights)
    };
    let (mut learning, mut noisy) = (noise.clone(), weights.clone());
    learning.add_to(&mut noisy, &mut ChaCha8Rng::seed_from_u64(3));
    let mut gradient = vec![0.0; weights.len()];
    let (mut workspace, examples) = (Workspace::default(), Examples::from(&task.images));
    let (inputs, targets) = (examples.inputs, examples.targets);
    task.network.add_gradient(
        &noisy,
        inputs,
        targets,
        1.0 / 16.0,
        &mut workspace,
        &mut gradient,
    );
    learning.learn(&weights, &noisy, &mut gradient, 0.0);

    for (index, derivative) in gradient.iter().enumerate() {
        let [more, less] = [STEP, -STEP].map(|step| {
            let mut moved = weights.clone();
            moved[index] += step;
            objective(noise, &moved)
        });
        near(&[(more - less) / (2.0 * STEP)], &[*derivative], 1e-6);
    }
    let derivatives = own(&mut learning)[1].clone();
    for (index, derivative) in derivatives.iter().enumerate() {
        let [more, less] = [STEP, -STEP].map(|step| {
            let mut moved = noise.clone();
            own(&mut moved)[0][index] += step;
            objective(&moved, &weights)
        });
        near(&[(more - less) / (2.0 * STEP)], &[*derivative], 1e-6);
    }
}

fn unit_noise(task: &Task) -> UnitNoise {
    let mut noise = UnitNoise::new(&task.network, -20.0, 0.01, 0.1);
    let units = noise.parameters.len() / 2;
    for (index, parameter) in noise.parameters.iter_mut().enumerate() {
        *parameter = if index < units {
            -0.3 - 0.1 * index as f64
        } else {
            -1.0 + 0.1 * (index - units) as f64
        };
    }
    noise
}

#[test]
fn noise_on_units_has_its_gradient() {
    has_gradients(
        &unit_noise(&task()),
        |noise| [&mut noise.parameters, &mut noise.gradient],
        |noise, _| 0.01 * noise.posteriors().map(Posterior::divergence).sum::<f64>(),
    );
}

#[test]
fn noise_on_weights_has_its_gradient() {
    let mut noise = WeightNoise::new(&task().network, 0.01, 0.1);
    noise.log_variances.fill(-3.0);
    let network = task().network;
    let penalty = |noise: &WeightNoise, weights: &[f64]| {
        let ranges = network
            .parameter_ranges()
            .iter()
            .flat_map(|ranges| ranges.weights.clone());
        let terms = ranges.map(|index| {
            let ratio = noise.log_variances[index] - ln(weights[index] * weights[index] + 1e-12);
            0.5 * ln(1.0 + exp(-ratio)) - 0.635_76 / (1.0 + exp(-1.8732 - 1.486_95 * ratio))
        });
        0.01 * terms.sum::<f64>()
    };
    has_gradients(
        &noise,
        |noise| [&mut noise.log_variances, &mut noise.gradient],
        penalty,
    );
}

#[test]
fn the_scale_of_an_input_does_not_matter() {
    let mut task = task();
    let mut weights = weights(&task);
    let before = loss(&task, &mut unit_noise(&task), &weights);
    for pixel in task.images.inputs.iter_mut().step_by(5) {
        *pixel *= 8.0;
    }
    for weight in &mut weights[..4] {
        *weight /= 8.0;
    }
    near(
        &[loss(&task, &mut unit_noise(&task), &weights)],
        &[before],
        1e-14,
    );
}

// ── Pruning ──────────────────────────────────────────────────────────────────────────────────────

#[test]
fn multiplications_are_counted() {
    let network = relu_network(&[64, 42, 21, 10]);
    let scores: Vec<f64> = (0..127).map(f64::from).collect();
    let kept = strongest_by_layer(&network, &scores, &[37, 26, 14]);
    assert_eq!(widths(&network, &kept), [37, 26, 14, 10]);
    let factor = multiply_adds(&[64, 42, 21, 10]) / multiply_adds(&widths(&network, &kept));
    near(&[factor], &[3780.0 / 1466.0], 1e-15);
}

#[test]
fn the_small_network_computes_the_same() {
    let task = task();
    // In the second case a layer loses all its neurons.
    for kept in ["101101011011", "111110000111"] {
        let kept: Vec<bool> = kept.chars().map(|unit| unit == '1').collect();
        let mut weights = weights(&task);
        // Biases are 0 at the start, which would hide mistakes.
        for ranges in task.network.parameter_ranges() {
            let rng = &mut ChaCha8Rng::seed_from_u64(4);
            weights[ranges.bias.clone()].fill_with(|| standard_normal(rng));
        }
        Factors::of_kept(&task.network, &kept).scale(&mut weights);
        let mut workspace = Workspace::default();
        task.network
            .forward(&weights, &task.images.inputs, &mut workspace);
        let small = Small::of(&task.network, &weights, &kept);
        near(&small.outputs(&task.images), workspace.outputs(), 1e-14);
    }
}

#[test]
fn units_without_a_path_are_removed() {
    let network = relu_network(&[3, 2, 2, 1]);
    let mut weights = vec![0.0; network.parameters()];
    // 0 → 0 → 1 → output, and two dead ends: input 1 → neuron 1, and neuron 0 of the second layer.
    for (layer, index) in [(0, 0), (0, 3), (1, 1), (2, 0), (2, 1)] {
        weights[network.parameter_ranges()[layer].weights.start + index] = 1.0;
    }
    let expected = [true, false, false, true, false, false, true];
    assert_eq!(connected(&network, &weights), expected);
}

#[test]
fn nonsense_is_refused_by_name() {
    refuses_nonsense(
        &PAPER,
        &[
            ("least-width", &[1.0, 2.5, 1000.0]),
            ("most-width", &[1.0, 2.5, 1001.0]),
            ("steps", &[1.0, 2.5]),
            ("images", &[15.0, 1201.0]),
            ("divergence-weight", &[-1.0]),
            ("noise-rate", &[0.0, -1.0]),
            ("prior-width", &[0.0, -1.0]),
            ("percent", &[0.0, 0.5]),
            ("epochs", &[1.0, 2.5]),
            ("pretraining-epochs", &[0.0, 1.5, 1000.0]),
            ("pretraining-penalty", &[-1.0]),
            ("group-penalty", &[-1.0]),
        ],
    );
}
