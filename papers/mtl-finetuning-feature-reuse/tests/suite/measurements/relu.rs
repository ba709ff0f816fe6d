//! The experiment on ReLU networks, against a naive network.

use harness_numerics::dense::solve_square;
use harness_numerics::kernels::{axpy, dot};
use harness_numerics::normal::normal_vector;
use harness_testkit::{Metrics, near};
use kit_spectra::orthonormal;
use libm::sqrt;
use mtl_finetuning_feature_reuse::relu::{Examples, train_weighted};
use mtl_finetuning_feature_reuse::tasks::on_sphere;
use rand_chacha::ChaCha8Rng;

use super::naive_relu::{AUXILIARY, MAIN, Network, Samples, Task};
use super::{cells, scaled};
use crate::SMALL;

const AXES: &str = "inputs=9 teacher-units=4 hidden-units=11 correlation=0.6 \
    used=0.6 scaling=0.7";
const D: usize = 9;
/// More than one SIMD vector, and not a multiple of its length.
const UNITS: usize = 11;

struct Problem {
    auxiliary: Samples,
    main: Samples,
    test: Samples,
    initial: Network,
    pretrained: Network,
    /// The pretrained network, rescaled for finetuning.
    start: Network,
}

/// Labels random inputs with a teacher whose readout alternates in sign and has the squared norm 2.
fn draw_samples(teacher: &[Vec<f64>], count: usize, rng: &mut ChaCha8Rng) -> Samples {
    let label = |x: &[f64]| {
        let terms = teacher
            .iter()
            .zip([1.0, -1.0, 1.0, -1.0])
            .map(|(w, sign)| sign * dot(w, x).max(0.0));
        terms.sum::<f64>() * sqrt(2.0 / teacher.len() as f64)
    };
    on_sphere(count, D, rng)
        .chunks(D)
        .map(|x| (x.to_vec(), label(x)))
        .collect()
}

fn task(readout: usize, samples: &Samples, weight: f64) -> Task<'_> {
    Task {
        readout,
        samples,
        weight,
    }
}

impl Problem {
    fn new(samples: usize, auxiliary_samples: usize) -> Self {
        let rng = &mut cells().stream("networks");
        let directions = orthonormal(8, D, rng);
        let mut teacher: Vec<Vec<f64>> = (0..4).map(|unit| directions.row(unit).to_vec()).collect();
        let auxiliary = draw_samples(&teacher, auxiliary_samples, rng);

        let hidden = normal_vector(rng, SMALL * sqrt(2.0 / D as f64), D * UNITS);
        let initial = Network {
            units: (0..UNITS)
                .map(|unit| hidden.chunks(UNITS).map(|row| row[unit]).collect())
                .collect(),
            readouts: [(); 2].map(|()| normal_vector(rng, SMALL * sqrt(2.0 / UNITS as f64), UNITS)),
        };
        let pretrained = initial
            .clone()
            .trained(&[task(AUXILIARY, &auxiliary, 1.0)], 2000);

        // The main teacher keeps ⌈0.6 · 4⌉ units, and rotates each to a cosine of 0.6.
        teacher.truncate(3);
        for (unit, w) in teacher.iter_mut().enumerate() {
            *w = scaled(w, 0.6);
            axpy(0.8, directions.row(4 + unit), w);
        }

        Self {
            auxiliary,
            main: draw_samples(
                &teacher,
                samples,
                &mut cells().substream("networks", "main"),
            ),
            test: draw_samples(&teacher, 2000, &mut cells().substream("networks", "test")),
            initial,
            start: pretrained.scaled(0.7),
            pretrained,
        }
    }

    fn fit(&self, network: &Network) -> Network {
        network
            .clone()
            .trained(&[task(MAIN, &self.main, 1.0)], 2000)
    }

    fn assert_learns(&self, method: &str, expected: &Network, tolerance: f64) -> Metrics {
        let metrics = cells().with_tolerance(tolerance, 1e-8).run(
            "relu",
            &format!(
                "{AXES} method={method} samples={} auxiliary-samples={}",
                self.main.len(),
                self.auxiliary.len()
            ),
            &[],
        );
        let penalty = expected.penalty(&self.start);
        metrics.assert("penalty", penalty);
        metrics.assert("error", expected.error(&self.test));
        metrics
    }
}

#[test]
fn each_method_descends_on_its_own_loss_from_its_own_start() {
    let problem = Problem::new(6, 14);
    let jointly = |weight, max_steps| {
        let tasks = [
            task(MAIN, &problem.main, weight),
            task(AUXILIARY, &problem.auxiliary, 1.0),
        ];
        problem.initial.clone().trained(&tasks, max_steps)
    };

    for (method, expected) in [
        ("single-task", problem.fit(&problem.initial)),
        ("finetuned", problem.fit(&problem.start)),
        ("multi-task", jointly(1.0, 2000)),
        ("multi-task-pooled", jointly(6.0 / 14.0, 2000 * 14 / 6)),
    ] {
        let metrics = problem.assert_learns(method, &expected, 1e-5);
        metrics.assert("training-error", expected.error(&problem.main));
        assert!(
            metrics.value("training-error") < 3e-4,
            "{method} must reach its tolerance"
        );
    }
}

/// The cell solves the dual problem, and this test the primal one.
#[test]
fn fitting_only_the_readout_is_ridge_regression_on_the_pretrained_features() {
    let problem = Problem::new(6, 14);
    let mut network = problem.pretrained.clone();

    let mut gram = vec![0.0; UNITS * UNITS];
    let mut readout = vec![0.0; UNITS];
    gram.iter_mut()
        .step_by(UNITS + 1)
        .for_each(|entry| *entry = 1e-6);
    for (x, y) in &problem.main {
        let features = network.features(x);
        axpy(*y, &features, &mut readout);
        for (row, feature) in gram.chunks_mut(UNITS).zip(&features) {
            axpy(*feature, &features, row);
        }
    }
    assert!(solve_square(&mut gram, &mut readout));

    network.readouts[MAIN] = readout;
    problem.assert_learns("readout-only", &network, 1e-4);
}

#[test]
fn the_explicit_minimiser_converges_to_where_the_regulariser_equals_the_penalty() {
    let problem = Problem::new(18, 12);
    let finetuned = problem.fit(&problem.start);
    let expected =
        finetuned
            .clone()
            .regularised(&task(MAIN, &problem.main, 1.0), &problem.start, 10_000);
    assert!(expected.penalty(&problem.start) < 0.98 * finetuned.penalty(&problem.start));

    let metrics = problem.assert_learns("minimum-penalty", &expected, 1e-3);
    let ratio = expected.regulariser(&problem.start) / metrics.value("penalty");
    near(&[ratio], &[1.0], 2e-3);
}

/// With a tiny input x, the residual stays near −1, so each step multiplies w = v by 1 + 0.2 · 2x · weight.
#[test]
fn a_lighter_task_gets_proportionally_more_than_2000_steps() {
    let [slow, constant] = [1e-3, 0.0].map(|x| Examples {
        inputs: vec![x],
        targets: vec![1.0],
    });
    for weight in [1.0, 0.25] {
        let [mut hidden, mut first, mut second] = [(); 3].map(|()| vec![0.01; 8]);
        train_weighted(
            &mut hidden,
            [&mut first, &mut second],
            [&slow, &constant],
            [weight, 1.0],
            1e-4,
        );

        let weight = f64::from(weight);
        let expected = 0.01 * libm::pow(1.0 + 4e-4 * weight, 2000.0 / weight);
        near(&[f64::from(hidden[0])], &[expected], 1e-6);
    }
}
