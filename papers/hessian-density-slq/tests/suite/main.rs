//! Tests against reference values from another program, closed forms and naive implementations, and
//! of invalid inputs.

mod measurements;
mod reference;

use std::collections::VecDeque;

use harness_numerics::kernels::{dot, norm};
use harness_numerics::normal::normal_vector;
use harness_scheduler::Datasets;
use harness_testkit::conformance::datasets_folder;
use harness_testkit::one::{refuses_nonsense, run};
use hessian_density_slq::PAPER;
use hessian_density_slq::density::{Chebyshev, Grid, density, expected_distance};
use hessian_density_slq::training::{
    BATCH, Descent, Inputs, Landscape, Path, Problem, Statistics, hidden_width,
};
use kit_nets::{Activation, Network, Normalisation};
use kit_spectra::{Lanczos, Measure, tridiagonalise};
use kit_tables::Labelled;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

#[track_caller]
fn near(found: f64, expected: f64, tolerance: f64) {
    let error = (found - expected).abs() / expected.abs().max(1e-3);
    assert!(error <= tolerance, "{found} is not {expected}");
}

fn seeded_rng() -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(7)
}

#[test]
fn nonsense_is_refused_by_name() {
    let counts = &[0.0, -1.0, 1.5][..];
    let positive = &[0.0, -1.0, f64::INFINITY][..];
    refuses_nonsense(
        &PAPER,
        &[
            ("pixels", &[5.0, 0.0, 256.0]),
            ("parameters", &[139.0, 0.0, 1e6]),
            ("samples", &[0.0, 9.0, 1e5]),
            ("step-size", positive),
            ("loss", positive),
            ("target", positive),
            ("step-sizes", &[0.0, 5.0, 1.5]),
            ("products", counts),
            ("probes", counts),
            ("points", counts),
            ("step-limit", counts),
            ("hidden", counts),
            ("nodes", counts),
            ("reference-nodes", counts),
            ("ranks", counts),
            ("steps", counts),
            ("checkpoints", counts),
            ("variance", positive),
            ("draws", counts),
            ("most-steps", counts),
        ],
    );
}

#[test]
fn widths_follow_from_the_number_of_parameters() {
    for (inputs, hidden) in [(16, 4), (16, 12), (64, 16)] {
        let widths = [inputs, hidden, hidden, 10];
        let network = Network::<f64>::dense(&widths, Activation::Tanh);
        let count = network.parameters();
        assert_eq!(hidden_width(inputs, count), Some(hidden));
        assert_eq!(hidden_width(inputs, count + 1), None);
    }
}

// ── Densities ────────────────────────────────────────────────────────────────────────────────────

#[test]
fn the_expected_error_of_a_uniform_spectrum_is_known() {
    let spectrum = Measure::uniform((0..200).map(|i| f64::from(i) / 199.0).collect());
    let grid = Grid {
        first: -0.25,
        spacing: 0.001,
        count: 1501,
    };
    near(expected_distance(&spectrum, 0.05, &grid), 0.181_589, 1e-5);
}

#[test]
fn densities_are_sums_of_bells() {
    let measure = Measure {
        nodes: vec![-1.0, 0.3, 0.35],
        weights: vec![0.5, 0.3, 0.2],
    };
    let width = 0.1;
    let grid = Grid::around([-1.0, 0.35], width);
    let found = density(&measure, width, &grid);
    let bell = |t: f64| libm::exp(-0.5 * t * t) / (width * libm::sqrt(2.0 * std::f64::consts::PI));
    for (index, found) in found.iter().enumerate() {
        let t = grid.point(index);
        let expected = measure.integral(|node| bell((t - node) / width));
        assert!((found - expected).abs() < 1e-14);
    }
    assert!(grid.point(grid.count - 1) >= 0.35 + 5.0 * width);
    let nothing = vec![0.0; grid.count];
    near(grid.distance(&found, &nothing), 1.0, 1e-6);
}

#[test]
fn chebyshev_moments_converge_to_the_density() {
    let values = [-0.7, -0.1, 0.0, 0.4, 2.0];
    let start = [1.0, 2.0, -1.0, 0.5, 1.0];
    let square = dot(&start, &start);
    let seen = Measure {
        nodes: values.to_vec(),
        weights: start.iter().map(|x| x * x / square).collect(),
    };
    let mut chebyshev = Chebyshev::new(&start, [-0.7, 2.0]);
    for _ in 0..60 {
        chebyshev.step(|x, out| {
            for ((out, x), value) in out.iter_mut().zip(x).zip(values) {
                *out = value * x;
            }
        });
    }
    let scaled = |value: f64| (2.0 * value - 1.3) / 2.7;
    for (degree, moment) in chebyshev.moments.iter().enumerate() {
        let polynomial = |value| libm::cos(degree as f64 * libm::acos(scaled(value)));
        assert!((moment - seen.integral(polynomial)).abs() < 1e-11);
    }
    let width = 0.1;
    let grid = Grid::around([-0.7, 2.0], width);
    let exact = density(&seen, width, &grid);
    let error = |damped| {
        let measure = chebyshev.measure(width, damped);
        grid.distance(&density(&measure, width, &grid), &exact)
    };
    assert!(error(false) < 1e-6, "{}", error(false));
    // Damping widens every bell by about π/(2m + 1) of the radius.
    assert!((0.02..0.2).contains(&error(true)), "{}", error(true));
}

// ── Networks ─────────────────────────────────────────────────────────────────────────────────────

fn digits(rows: u32) -> Labelled {
    let data = Datasets::new(datasets_folder()).load("digits");
    let all = Labelled::of(&data.expect("the data are committed"), 16.0);
    let first: Vec<u32> = (0..rows).collect();
    all.select(&first).pooled(2)
}

const BATCH_NORMALISATION: Normalisation<f64> = Normalisation {
    floor: 1e-5,
    affine: true,
};

/// The reference network, 16-6-5-10, on the first hundred digits: parameters sin(1 + k) times
/// √(2/fan-in) in weights and 0.1 elsewhere, scales 1 more.
fn golden(normalised: bool) -> Problem {
    let mut network = Network::dense(&[16, 6, 5, 10], Activation::Tanh);
    if normalised {
        network = network.normalised(BATCH_NORMALISATION, false);
    }
    let sines = (0..network.parameters()).map(|k| libm::sin(1.0 + k as f64));
    let mut start: Vec<f64> = sines.collect();
    for (layer, ranges) in network.parameter_ranges().iter().enumerate() {
        let scale = (2.0 / network.shape(layer).0 as f64).sqrt();
        for x in &mut start[ranges.weights.clone()] {
            *x *= scale;
        }
        for x in &mut start[ranges.bias.start..ranges.shift.end] {
            *x *= 0.1;
        }
        for x in &mut start[ranges.scale.clone()] {
            *x += 1.0;
        }
    }
    Problem {
        network,
        start,
        images: digits(100),
    }
}

#[test]
fn spectra_and_concentrations_have_their_golden_values() {
    // λ₁, λ₁₁, λ_n and r.
    let cases = [
        (
            false,
            false,
            [0.959_814_222, 0.178_740_143, -0.411_488_546, 0.489_014_175],
        ),
        (
            true,
            false,
            [1.239_304_66, 0.357_435_19, -0.462_025_373, 0.221_671_088],
        ),
        (
            true,
            true,
            [7.994_480_38, 0.508_009_403, -1.390_609_19, 0.720_777_515],
        ),
    ];
    for (normalised, held, expected) in cases {
        let problem = golden(normalised);
        let count = problem.start.len();
        let mut landscape = Landscape::new(&problem, held);
        let mut probe = normal_vector(&mut seeded_rng(), 1.0, count);
        let mut lanczos = Lanczos::new(&probe, true);
        (0..count).for_each(|_| lanczos.step(|x, out| landscape.multiply(x, out)));
        let (largest, vectors) = lanczos.largest(10);
        let values = tridiagonalise(&mut landscape.hessian(), &mut probe).eigenvalues(&mut probe);
        near(largest[0], values[count - 1], 1e-12);
        near(largest[9], values[count - 10], 1e-10);
        let start = VecDeque::from([problem.start.clone()]);
        let concentration = landscape.concentration(&start, &vectors, true);
        let same = landscape.concentration(&start, &vectors, false);
        near(concentration, same, 1e-12);
        let found = [
            values[count - 1],
            values[count - 11],
            values[0],
            concentration,
        ];
        for (found, expected) in found.into_iter().zip(expected) {
            near(found, expected, 1e-7);
        }
    }
}

#[test]
fn the_rule_of_a_network_has_its_golden_values() {
    let problem = golden(false);
    let mut landscape = Landscape::new(&problem, false);
    let start: Vec<f64> = (0..197).map(|i| libm::cos(1.0 + f64::from(i))).collect();
    let mut lanczos = Lanczos::new(&start, true);
    (0..4).for_each(|_| lanczos.step(|x, out| landscape.multiply(x, out)));
    let rule = lanczos.rule();
    let nodes = [-0.375_659_16, -0.029_468, 0.158_661_99, 0.711_022_13];
    let weights = [0.024_212_63, 0.838_585_29, 0.135_162_9, 0.002_039_18];
    for (found, expected) in rule
        .nodes
        .iter()
        .chain(&rule.weights)
        .zip(nodes.iter().chain(&weights))
    {
        assert!((found - expected).abs() < 1e-8, "{found} is not {expected}");
    }
}

#[test]
fn without_weights_the_top_eigenvalues_are_those_of_the_inputs() {
    for (inputs, expected) in [(Inputs::Raw, 0.346_541_553), (Inputs::Centred, 0.1)] {
        let images = Problem::new(digits(1797), inputs, 1, false, &mut seeded_rng());
        let network = Network::dense(&[16, 10], Activation::Tanh);
        let problem = Problem {
            start: vec![0.0; network.parameters()],
            network,
            ..images
        };
        let mut landscape = Landscape::new(&problem, false);
        let mut none = vec![0.0; problem.start.len()];
        let values = tridiagonalise(&mut landscape.hessian(), &mut none).eigenvalues(&mut none);
        for value in values.iter().rev().take(9) {
            near(*value, expected, 1e-8);
        }
    }
}

#[test]
fn batch_normalisation_does_not_see_the_inputs_mean_unless_it_is_held() {
    let [raw, centred, scaled] = [Inputs::Raw, Inputs::Centred, Inputs::Scaled]
        .map(|inputs| Problem::new(digits(100), inputs, 5, true, &mut seeded_rng()));
    near(
        norm(&scaled.images.inputs),
        norm(&centred.images.inputs),
        1e-12,
    );
    let direction = normal_vector(&mut seeded_rng(), 1.0, raw.start.len());
    let gap = |held: bool| {
        let [one, other] = [&raw, &centred].map(|problem| {
            let mut landscape = Landscape::new(problem, held);
            let mut image = direction.clone();
            landscape.multiply(&direction, &mut image);
            (landscape.visit(&problem.start), image)
        });
        near(one.0, other.0, 1e-12);
        let difference: Vec<f64> = one.1.iter().zip(&other.1).map(|(a, b)| a - b).collect();
        norm(&difference) / norm(&one.1)
    };
    assert!(gap(false) < 1e-11, "{}", gap(false));
    assert!(gap(true) > 0.1, "{}", gap(true));
}

#[test]
fn a_path_ends_at_the_first_reading_below_its_target() {
    let problem = Problem::new(digits(100), Inputs::Raw, 5, false, &mut seeded_rng());
    let descent = || Descent::new(&problem, 0.2, Statistics::Batch, seeded_rng());
    let path = Path::until(descent(), 1.5, 20, 10_000);
    let (mut walk, mut landscape) = (descent(), Landscape::new(&problem, false));
    let mut iterates = vec![walk.parameters.clone()];
    while !(walk.steps.is_multiple_of(10) && landscape.visit(&walk.parameters) <= 1.5) {
        walk.step();
        iterates.push(walk.parameters.clone());
    }
    assert!(walk.steps > 20, "{}", walk.steps);
    assert_eq!(path.steps, walk.steps);
    assert_eq!(path.iterates, &iterates[iterates.len() - 20..]);
    let given_up = Path::until(descent(), 1.5, 1, path.steps - 10);
    assert!(given_up.loss > 1.5 && given_up.steps == path.steps - 10);
}

#[test]
fn a_batch_of_all_examples_goes_down_the_whole_gradient() {
    let problem = Problem::new(
        digits(BATCH as u32),
        Inputs::Raw,
        5,
        true,
        &mut seeded_rng(),
    );
    for (statistics, held) in [
        (Statistics::Batch, false),
        (Statistics::Epoch, true),
        (Statistics::Step, true),
    ] {
        let mut descent = Descent::new(&problem, 0.2, statistics, seeded_rng());
        let mut landscape = Landscape::new(&problem, held);
        let mut gradient = problem.start.clone();
        for _ in 0..3 {
            let before = descent.parameters.clone();
            landscape.visit(&before);
            landscape.gradient(&mut gradient);
            descent.step();
            let steps = descent.parameters.iter().zip(&before);
            for ((after, before), derivative) in steps.zip(&gradient) {
                assert!((after - (before - 0.2 * derivative)).abs() < 1e-13);
            }
        }
    }
}

#[test]
fn the_sampling_error_follows_its_closed_form() {
    let cell = run(&PAPER, "sizes", &[("weights", "gauss")]);
    near(cell.records.scalars["relative-error"], 1.0, 0.2);
}

#[test]
fn the_quadrature_is_exact_up_to_twice_its_nodes_less_one() {
    let eigenvalues = [-1.0, -0.3, 0.2, 0.9, 2.0];
    let mut lanczos = Lanczos::new(&[1.0; 5], true);
    for _ in 0..3 {
        lanczos.step(|x, out| (0..5).for_each(|i| out[i] = eigenvalues[i] * x[i]));
    }
    for degree in 0..=6 {
        let power = |value: f64| libm::pow(value, f64::from(degree));
        let exact = eigenvalues.map(power).iter().sum::<f64>() / 5.0;
        let gap = (lanczos.rule().integral(power) - exact).abs();
        assert_eq!(gap < 1e-10, degree < 6, "degree {degree}");
    }
}

#[test]
fn with_enough_products_all_methods_have_the_error_of_their_probes() {
    let error = |method: &str| {
        let axes = [
            ("method", method),
            ("network", "plain"),
            ("products", "400"),
        ];
        run(&PAPER, "sampling", &axes).records.scalars["error-of-all"]
    };
    let exact = error("lanczos");
    near(error("chebyshev"), exact, 1e-6);
    near(error("unorthogonalised"), exact, 1e-6);
}
