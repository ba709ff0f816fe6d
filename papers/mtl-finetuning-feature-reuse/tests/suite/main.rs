//! Tests against the fact sheet's reference values, identities and naive implementations.

mod measurements;
mod reference;

use harness_numerics::dense::solve_square;
use harness_numerics::kernels::{dot, matrix_vector, norm, squared_norm, transposed_vector};
use harness_testkit::near;
use harness_testkit::one::refuses_nonsense;
use libm::{asinh, sqrt};
use mtl_finetuning_feature_reuse::PAPER;
use mtl_finetuning_feature_reuse::diagonal::{Descent, Samples, finetuned, pretrained};
use mtl_finetuning_feature_reuse::penalty::{
    Finetuning, checked, distance, finetuning_order, least_joint_norm, measured, min_l1_on_support,
    multi_task_order, readout_only,
};
use mtl_finetuning_feature_reuse::relu::{
    Examples, random_weights, relative_error, train, train_weighted,
};
use mtl_finetuning_feature_reuse::tasks::{Counts, Tasks, on_sphere};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

const SMALL: f64 = 1e-3;

fn tasks(dimension: usize, samples: usize) -> Tasks {
    let counts = Counts {
        dimension,
        auxiliary: 12,
        main: 12,
        common: 12,
    };
    let tasks = Tasks::draw(counts, samples, &mut ChaCha8Rng::seed_from_u64(1));
    tasks.expect("finite inputs have a spectrum")
}

/// Xβ − y.
fn residuals(samples: &Samples, solution: &[f64]) -> Vec<f64> {
    let mut outputs = vec![0.0; samples.targets.len()];
    matrix_vector(&samples.inputs, solution, &mut outputs);
    let both = outputs.iter().zip(&samples.targets);
    both.map(|(output, y)| output - y).collect()
}

#[test]
fn orders_have_their_reference_values() {
    let ratios = [1e-3, 0.01, 0.1, 1.0, 10.0];
    let finetuning = [1.1370, 1.1991, 1.3474, 1.7486, 1.9935];
    near(&ratios.map(finetuning_order), &finetuning, 6e-5);
    let multi_task = [1.0010, 1.0100, 1.0995, 1.7071, 1.9950];
    near(&ratios.map(multi_task_order), &multi_task, 6e-5);
}

/// The start fits the sample, so one step only multiplies w and v by 1 − 0.1 · 0.5.
#[test]
fn weight_decay_applies_with_and_without_momentum() {
    let samples = Samples {
        inputs: vec![1.0],
        targets: vec![1.0],
        curvature: 2.0,
    };
    let start = [[1.0, 0.0, 1.0, 0.0, 0.0, 0.0]];
    for momentum in [0.0, 0.9] {
        let descent = Descent {
            momentum,
            decay: 0.5,
            ..Descent::new(0.1, 0.0, 1)
        };
        let trained = descent.train::<f64>(&samples, &start, &[0.0]);
        near(&trained.solution, &[0.95 * 0.95], 1e-12);
    }
}

#[test]
fn the_penalty_follows_from_the_weights() {
    let auxiliary = [0.5, -0.2, 0.0];
    let [full, shrunk] = [1.0, 0.1].map(|s| Finetuning::new(&finetuned(&auxiliary, SMALL, s)));
    for (index, a) in auxiliary.into_iter().enumerate() {
        let [plus, minus] = pretrained(a, SMALL);
        let expected = [SMALL * SMALL, a];
        near(
            &[plus * minus, plus * plus - minus * minus],
            &expected,
            1e-15,
        );
        let expected = [0.01 * full.k[index], full.h[index]];
        near(&[shrunk.k[index], shrunk.h[index]], &expected, 1e-12);
    }
    near(&full.k, &[0.125, 0.05, SMALL * SMALL], 1e-5);
}

/// The authors' plotting code has k = |a|/2. It fits if both first-layer weights start at √|a|.
#[test]
fn finetuning_from_the_symmetric_start_minimises_the_authors_penalty() {
    let Tasks {
        auxiliary, samples, ..
    } = tasks(30, 8);
    let sizes: Vec<f64> = (auxiliary.iter().zip(1..))
        .map(|(a, index)| a.abs() * f64::from(index) / 10.0 + SMALL * SMALL)
        .collect();
    let start: Vec<_> = sizes
        .iter()
        .map(|size| [sqrt(*size), sqrt(*size), 0.0, 0.0, 0.0, 0.0])
        .collect();
    let descent = Descent::new(0.05 / samples.curvature, 1e-12, 400_000);
    let trained = descent.train::<f64>(&samples, &start, &[0.0; 30]);
    let [authors, ours] = [2.0, 4.0].map(|divisor| {
        let penalty = Finetuning {
            k: sizes.iter().map(|size| size / divisor).collect(),
            h: vec![0.0; 30],
        };
        distance(&trained.solution, &penalty.minimiser(&samples))
    });
    assert!(authors < 0.002 && ours > 0.015, "{authors}, {ours}");
}

#[test]
fn the_measured_penalty_has_the_slope_of_the_formula() {
    for (a, beta, readout) in [(0.2, 1.0, 1e-4), (1.0, 0.3, 1e-4), (0.1, 2.0, 0.03)] {
        let [plus, minus] = pretrained(a, 1e-4);
        let penalty = Finetuning::new(&[[plus, minus, readout, readout, 0.0, 0.0]]);
        let expected = asinh(beta / (2.0 * penalty.k[0])) - penalty.h[0];
        near(&[measured(a, beta, readout)[1]], &[expected], 5e-3);
    }
}

#[test]
fn the_minimiser_fits_the_samples_and_tends_to_fitted_readouts() {
    /// The readouts start so close to zero that their contribution is negligible.
    const TINY: f64 = 1e-6;
    let Tasks {
        auxiliary, samples, ..
    } = tasks(60, 8);
    let solution = Finetuning::new(&finetuned(&auxiliary, TINY, 10.0)).minimiser(&samples);
    assert!(norm(&residuals(&samples, &solution)) < 1e-10);
    let fitted = readout_only(&samples, &auxiliary, TINY);
    assert!(distance(&solution, &fitted) < 1e-3);
}

/// A solution with as many non-zero entries as samples has minimum ℓ1 norm if the ν with Xᵀν = sign
/// β on its support satisfies |Xᵀν| ≤ 1 elsewhere.
#[test]
fn the_least_norm_has_a_certificate() {
    let (n, d) = (10, 30);
    let mut samples = tasks(d, n).samples;
    samples.targets = (0..n).map(|i| 1.0 - 0.3 * i as f64).collect();
    let solution = least_joint_norm(&samples, &vec![0.0; d]);
    assert!(norm(&residuals(&samples, &solution)) < 1e-3);
    let support: Vec<usize> = (0..d).filter(|i| solution[*i].abs() > 1e-3).collect();
    assert_eq!(support.len(), n);
    let column = |i: &usize| samples.inputs.iter().skip(*i).step_by(d);
    let mut columns: Vec<f64> = support.iter().flat_map(column).copied().collect();
    let mut nu: Vec<f64> = support.iter().map(|i| solution[*i].signum()).collect();
    assert!(solve_square(&mut columns, &mut nu));
    let mut certificate = vec![0.0; d];
    transposed_vector(&samples.inputs, &nu, &mut certificate);
    assert!(certificate.iter().all(|z| z.abs() < 1.0 + 1e-9));
}

/// With 36 samples, ℓ1 minimisation recovers 6 of 40 features exactly, and its dual is degenerate.
#[test]
fn the_minimum_l1_norm_recovers_a_sparse_vector() {
    let counts = Counts {
        dimension: 40,
        auxiliary: 40,
        main: 6,
        common: 6,
    };
    for seed in 0..40 {
        let tasks = Tasks::draw(counts, 36, &mut ChaCha8Rng::seed_from_u64(seed)).expect("finite");
        let solution = least_joint_norm(&tasks.samples, &[0.0; 40]);
        let error = tasks.error(&checked(&tasks.samples, solution).expect("it converges"));
        assert!(error < 1e-5, "seed {seed}: {error}");
    }
}

#[test]
fn l1_regression_on_the_pretrained_features_recovers_a_sparse_vector() {
    let counts = Counts {
        dimension: 1000,
        auxiliary: 30,
        main: 4,
        common: 4,
    };
    let tasks = Tasks::draw(counts, 24, &mut ChaCha8Rng::seed_from_u64(1)).expect("finite");
    assert!(tasks.error(&min_l1_on_support(&tasks.samples, &tasks.auxiliary)) < 1e-6);
}

#[test]
fn a_solution_that_misses_the_samples_is_an_error() {
    let samples = tasks(30, 10).samples;
    let error = checked(&samples, vec![0.0; 30]).expect_err("0 does not fit");
    assert!(error.to_string().contains("did not converge"), "{error}");
}

/// Approximates the gradient by central differences.
fn gradient(function: impl Fn(&[f64]) -> f64, point: &[f64]) -> Vec<f64> {
    let value = |index: usize, change: f64| {
        let mut near = point.to_vec();
        near[index] += change;
        function(&near)
    };
    let derivative = |index| (value(index, 1e-5) - value(index, -1e-5)) / 2e-5;
    (0..point.len()).map(derivative).collect()
}

#[test]
fn descent_follows_the_gradient_of_both_losses() {
    let Tasks {
        auxiliary, samples, ..
    } = tasks(35, 9);
    let start = [0.3, 0.2, 0.1, 0.25, 0.15, 0.05];
    let product = |w: &[f64], v: usize| -> Vec<f64> {
        w.chunks(6).map(|w| w[0] * w[v] - w[1] * w[v + 1]).collect()
    };
    for (momentum, decay) in [(0.0, 0.0), (0.9, 0.01)] {
        let descent = Descent {
            momentum,
            decay,
            ..Descent::new(0.1 / samples.curvature, 0.0, 30)
        };
        let loss = |w: &[f64]| {
            let errors = residuals(&samples, &product(w, 2));
            let joint = distance(&product(w, 4), &auxiliary) * norm(&auxiliary);
            squared_norm(&errors) / 9.0 + joint * joint + 0.5 * decay * squared_norm(w)
        };
        let mut weights = start.repeat(35);
        let mut velocities = vec![0.0; weights.len()];
        for _ in 0..descent.most_steps {
            let derivatives = gradient(loss, &weights);
            for ((w, velocity), derivative) in
                weights.iter_mut().zip(&mut velocities).zip(derivatives)
            {
                *velocity = momentum * *velocity + derivative;
                *w -= descent.step_size * *velocity;
            }
        }
        let fast = descent.train::<f64>(&samples, &[start; 35], &auxiliary);
        near(&fast.solution, &product(&weights, 2), 1e-7);
    }
}

#[test]
fn relu_networks_follow_the_gradient() {
    let rng = &mut ChaCha8Rng::seed_from_u64(3);
    let examples = Examples::new(&on_sphere(12, 3, rng), &[vec![0.6, 0.8, 0.0]], &[sqrt(2.0)]);
    let (mut hidden, [mut readout, _]) = random_weights(3, 8, 0.1, rng);
    let double = |values: &[f32]| values.iter().copied().map(f64::from).collect::<Vec<_>>();
    let (inputs, targets) = (double(&examples.inputs), double(&examples.targets));
    let loss = |weights: &[f64]| {
        let (hidden, readout) = weights.split_at(24);
        let errors = inputs.chunks(3).zip(&targets).map(|(x, y)| {
            let mut units = [0.0; 8];
            transposed_vector(hidden, x, &mut units);
            dot(&units.map(|z| z.max(0.0)), readout) - y
        });
        errors.map(|error| error * error).sum::<f64>() / 12.0
    };
    let mut weights = [double(&hidden), double(&readout)].concat();
    for _ in 0..2000 {
        if loss(&weights) < 1e-4 {
            break;
        }
        let derivatives = gradient(loss, &weights);
        for (w, derivative) in weights.iter_mut().zip(derivatives) {
            *w -= 0.2 * derivative;
        }
    }
    train(&mut hidden, [&mut readout], [&examples], 1e-4);
    near(&double(&hidden), &weights[..24], 5e-3);
    assert!(relative_error(&hidden, &readout, &examples) < 1e-3);
}

#[test]
fn of_two_identical_tasks_the_lighter_one_is_learnt_later() {
    let rng = &mut ChaCha8Rng::seed_from_u64(3);
    let examples = Examples::new(&on_sphere(12, 3, rng), &[vec![0.6, 0.8, 0.0]], &[sqrt(2.0)]);
    let (start, [readout, _]) = random_weights(3, 8, 0.1, rng);
    let trained = |weights: [f32; 2]| {
        let (mut hidden, [mut first, mut second]) =
            (start.clone(), [readout.clone(), readout.clone()]);
        train_weighted(
            &mut hidden,
            [&mut first, &mut second],
            [&examples; 2],
            weights,
            0.05,
        );
        [first, second].map(|readout| relative_error(&hidden, &readout, &examples))
    };
    let [first, second] = trained([1.0, 1.0]);
    near(&[first], &[second], 0.0);
    let [heavy, light] = trained([1.0, 0.1]);
    assert!(2.0 * heavy < light, "{heavy}, {light}");
}

#[test]
fn experiments_refuse_nonsense() {
    let counts =
        "samples pretrained-features few-features teacher-units hidden-units auxiliary-samples";
    let sizes = "strength scaling step factor ratio readout";
    let mut table: Vec<(&str, &[f64])> = vec![("inputs", &[1.0, 2.5]), ("weight-decay", &[-1.0])];
    let fractions = "correlation common used";
    table.extend(counts.split(' ').map(|axis| (axis, &[0.0, 2.5][..])));
    table.extend(sizes.split(' ').map(|axis| (axis, &[0.0, -1.0][..])));
    table.extend(fractions.split(' ').map(|axis| (axis, &[-0.1, 1.1][..])));
    refuses_nonsense(&PAPER, &table);
}
