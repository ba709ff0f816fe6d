//! The paper's own experiments, their training and their dictionary.

use d_ladmm::layer::{Layer, Problem, states};
use d_ladmm::printed::{Update, batches, select, train};
use d_ladmm::training::Gradients;
use d_ladmm::{PAPER, dictionary};
use harness_numerics::kernels::{dot, squared_norm};
use harness_numerics::normal::{Paired, normal_vector};
use harness_numerics::random::{uniform_below, unit};
use harness_testkit::{Cells, near};
use kit_tables::unit_rows;
use libm::{log10, sin};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use super::solvers::{l1_norm, misfit, output, tune, widen};

const DEPTH: usize = 3;

/// Returns X, Z* and E*.
fn examples(cells: &Cells, problem: &Problem<f32>, name: &str, count: usize) -> [Vec<f32>; 3] {
    let (mut rng, mut normal) = (cells.substream("problems", name), Paired::default());
    let [z, e] = [problem.columns, problem.rows].map(|width| {
        let mut entries = vec![0.0; count * width];
        for entry in &mut entries {
            if unit(&mut rng) < 0.1 {
                *entry = normal.draw(&mut rng) as f32;
            }
        }
        entries
    });
    let minus_e: Vec<f32> = e.iter().map(|e| -e).collect();
    let x = misfit(problem, &z, &minus_e).into_iter().map(|x| x as f32);
    [x.collect(), z, e]
}

fn nmse(problem: &Problem<f32>, [x, z, e]: &[Vec<f32>; 3], layers: &[Layer<f32>]) -> f64 {
    let last = output(problem, x, layers);
    let ratios = [(&last.z, z), (&last.e, e)].map(|(ours, truth)| {
        let (ours, truth) = (widen(ours), widen(truth));
        1.0 + (squared_norm(&ours) - 2.0 * dot(&ours, &truth)) / squared_norm(&truth)
    });
    10.0 * log10(ratios[0] + ratios[1])
}

#[test]
fn figure_2_measures_the_recovery_error_of_tuned_ladmm_and_of_plain_sgd() {
    let cells = Cells::new(&PAPER).with_tolerance(1e-4, 1e-4);
    for (shape, m, d) in [("wide", 6, 12), ("tall", 12, 6)] {
        let mut atoms = normal_vector(&mut cells.substream("problems", "matrix"), 1.0, m * d);
        unit_rows(&mut atoms, m);
        let problem = Problem::new(m, &atoms, 0.5);
        let [tuning, test, training] = [("tuning", 100), ("test", 30), ("training", 20)]
            .map(|(name, count)| examples(&cells, &problem, name, count));
        let check = |axes: &str, layers: &[Layer<f32>]| {
            let axes = format!(
                "shape={shape} short-side=6 training-problems=20 test-problems=30 epochs=2 {axes}"
            );
            let metrics = cells.run("figure-2", &axes, &[1, 2, 3]);
            for k in 1..=DEPTH {
                metrics.assert_at(k as u64, "nmse", nmse(&problem, &test, &layers[..k]));
            }
        };
        let ladmm = |weight| {
            let problem = Problem::new(m, &atoms, weight);
            let layers = |candidate| vec![Layer::ladmm(&problem, candidate); DEPTH];
            layers(tune(-4..=14, &[1.0], &|candidate| {
                nmse(&problem, &tuning, &layers(candidate))
            }))
        };
        check("method=ladmm-half", &ladmm(0.5));
        check("method=ladmm-one", &ladmm(1.0));
        check("method=ladmm-five", &ladmm(5.0));
        check("method=sgd epochs=0", &ladmm(0.5));

        // With one batch in an epoch, SGD is gradient descent.
        let per_entry = [d, m].map(|entries| 0.05 / entries as f64);
        for (scaling, weights) in [
            ("sum", [1.0; 2]),
            ("per-problem", [0.05; 2]),
            ("per-entry", per_entry),
        ] {
            let mut layers = vec![ladmm(0.5).remove(0).with_unit_penalties(); DEPTH];
            let [x, z, e] = &training;
            let mut gradients = Gradients::new(&problem, &layers, x);
            for _ in 0..2 {
                gradients.find_supervised(&problem, [x, z, e], &layers, weights);
                let parts = layers.iter_mut().flat_map(Layer::parts);
                let pairs = parts.zip(gradients.layers.iter_mut().flat_map(Layer::parts));
                for (group, (part, gradient)) in pairs.enumerate() {
                    let bound = if group % 5 == 0 { f32::MIN } else { 1e-3 };
                    for (parameter, gradient) in part.iter_mut().zip(gradient) {
                        *parameter = (*parameter - 0.01 * *gradient).max(bound);
                    }
                }
            }
            check(&format!("method=sgd scaling={scaling}"), &layers);
        }
    }
}

#[test]
fn adam_first_moves_matrices_and_vectors_by_their_own_step_sizes() {
    let rng = &mut ChaCha8Rng::seed_from_u64(1);
    let problem = Problem::new(4, &normal_vector(rng, 0.5, 24), 0.5);
    let x: Vec<f32> = normal_vector(rng, 1.0, 80)
        .into_iter()
        .map(|x| x as f32)
        .collect();
    let start = Layer::ladmm(&problem, [2.0, 1.0]);
    let update = Update::Adam([1e-3, 1e-2]);
    let layers = train(
        &problem,
        &start,
        1,
        update,
        &batches(20, 1, rng),
        |gradients, layers, batch| {
            gradients.find_supervised(
                &problem,
                [&select(&x, 4, batch), &[0.0; 120], &[0.0; 80]],
                layers,
                [1.0; 2],
            );
            Ok(())
        },
    )
    .unwrap();
    let changes = [
        layers[0].matrix[0] - start.matrix[0],
        layers[0].theta2[0] - start.theta2[0],
    ];
    near(&widen(&changes.map(f32::abs)), &[1e-3, 1e-2], 1e-6);
}

#[test]
fn learning_recovers_a_planted_dictionary() {
    // Each patch is a multiple of one of two orthogonal atoms, but the first two patches are impure.
    let planted = [[0.6, 0.8, 0.0], [0.0, 0.0, 1.0]];
    let mut patches = vec![0.6, 0.7, 0.2, 0.2, 0.0, 0.9];
    for index in 0..400 {
        patches.extend(planted[index % 2].map(|entry| entry * (1.0 + index as f64 / 400.0)));
    }
    let atoms = dictionary::learn(&patches, 3, 2, 100);
    near(&atoms, planted.as_flattened(), 0.01);
}

#[test]
fn table_2_learns_on_the_left_halves_and_measures_on_the_right() {
    let grey = |photograph: usize, pixel: u32| {
        120.0 + 90.0 * sin(0.17 * f64::from(pixel) + photograph as f64)
    };
    let mut cells = Cells::new(&PAPER).with_tolerance(1e-4, 1e-4);
    for (photograph, name) in ["china", "flower"].into_iter().enumerate() {
        let pixels: Vec<_> = (0..4 * 640)
            .map(|pixel| vec![grey(photograph, pixel); 3])
            .collect();
        cells = cells.with_rows(name, &pixels);
    }
    let patches = |name: &str, half: u32, count: usize| {
        let (mut rng, mut clean, mut noisy) =
            (cells.substream("patches", name), Vec::new(), Vec::new());
        for index in 0..count {
            let corner = 640 * uniform_below(&mut rng, 3) + half + uniform_below(&mut rng, 319);
            for offset in [0, 1, 640, 641] {
                let pixel = (grey(index % 2, corner + offset) / 255.0) as f32;
                clean.push(pixel);
                noisy.push(match unit(&mut rng) {
                    ..0.05 => 0.0,
                    0.05..0.1 => 1.0,
                    _ => pixel,
                });
            }
        }
        [clean, noisy]
    };
    let atoms = dictionary::learn(&widen(&patches("dictionary", 0, 64)[0]), 4, 8, 20);
    let problem = Problem::new(4, &atoms, 0.5);
    let error = |[clean, noisy]: &[Vec<f32>; 2], layers: &[Layer<f32>]| {
        squared_norm(&misfit(&problem, &output(&problem, noisy, layers).z, clean))
            / clean.len() as f64
    };

    let (tuning, test) = (patches("tuning", 0, 64), patches("test", 320, 10));
    let layers = |candidate| vec![Layer::ladmm(&problem, candidate); DEPTH];
    let ladmm = layers(tune(-8..=14, &[1.0], &|candidate| {
        error(&tuning, &layers(candidate))
    }));
    let mut start = Layer::matched(&problem, &[1.0; 8], &[1.0; 4]);
    start.theta1.fill(0.025);
    start.theta2.fill(0.06);
    // The script's training has its own tests, so the network stays untrained.
    let network = vec![start; DEPTH];

    for (method, layers) in [("ladmm", ladmm), ("released-script", network)] {
        let axes = format!(
            "method={method} depth=3 side=2 training-problems=20 test-problems=10 epochs=0"
        );
        let metrics = cells.run("table-2", &axes, &[]);
        metrics.assert("psnr", -10.0 * log10(error(&test, &layers)));
        let last = &states(&problem, &test[1], &layers)[DEPTH];
        let misfits = misfit(&problem, &last.z, &test[1])
            .into_iter()
            .zip(widen(&last.e));
        let violation: f64 = misfits.map(|(misfit, e)| (misfit + e).abs()).sum();
        metrics.assert("residual", violation / l1_norm(&widen(&test[1])));
    }
}
