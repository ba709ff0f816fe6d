//! Reference values of the fact sheet, optimality conditions and identities.

mod measurements;
mod reference;

use d_ladmm::PAPER;
use d_ladmm::exact_admm;
use d_ladmm::layer::{Layer, Problem, State, size, states};
use d_ladmm::photographs::dictionary;
use d_ladmm::simplex::optimum;
use d_ladmm::training::{Family, Gradients, Loss, matched_gradient, train};
use harness_numerics::elementary::softplus;
use harness_numerics::kernels::{dot, norm, transposed_vector};
use harness_numerics::normal::normal_vector;
use harness_numerics::random::uniform;
use harness_testkit::one::refuses_nonsense;
use harness_testkit::{near, proptest::prelude::*};
use kit_tables::unit_rows;
use libm::{pow, sin};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

/// The tolerance for the fact sheet's values, which come from an independent program.
const ROUNDING: f64 = 1e-8;

/// Builds a problem from the given columns, scaled to unit norm.
fn problem(rows: usize, mut transposed: Vec<f64>) -> Problem<f64> {
    unit_rows(&mut transposed, rows);
    Problem::new(rows, &transposed, 0.5)
}

const X: [f64; 8] = [1.0, 0.3, -1.2, 0.4, -0.5, 0.8, 0.1, -2.0];

fn small() -> Problem<f64> {
    let entry = |index: usize| {
        let (i, j) = ((index % 4) as f64, (index / 4) as f64);
        sin(1.0 + 3.0 * i + 5.0 * j + i * j)
    };
    problem(4, (0..28).map(entry).collect())
}

#[test]
fn a_small_problem_has_its_reference_values() {
    let problem = small();
    let s: Vec<f64> = (0..7).map(|j| 0.2 * (1.0 + 0.1 * f64::from(j))).collect();
    let curvature = problem.curvature(&s, &[1.0, 1.3, 1.6, 1.9]);
    let cosines: Problem<f64> = Problem::new(16, &dictionary(4, 6), 1.0);
    let [norm, other_norm] = [problem.squared_norm, cosines.squared_norm];
    let values = [norm, problem.matrix[0], curvature, other_norm];
    let expected = [3.763_081_89, 0.593_762_20, 1.471_671_27, 4.247_287_66];
    near(&values, &expected, ROUNDING);
    let optima = [1.497_412_91, 3.224_873_42];
    let found = [&X[..4], &X[4..]].map(|x| optimum(&problem.matrix, 0.5, x));
    near(&found, &optima, ROUNDING);
    let objectives = |state: &State<f64>| {
        [0, 1].map(|k| 0.5 * size(&state.z[7 * k..][..7]) + size(&state.r[4 * k..][..4]))
    };
    let ladmm = states(&problem, &X, &vec![Layer::ladmm(&problem, [1.0, 1.0]); 50]);
    let exact = exact_admm::states(&problem, &X, 5000, [0.5, 1.4]);
    for (state, expected) in [
        (&ladmm[3], [2.039_140_03, 3.429_925_13]),
        (&ladmm[50], [1.551_026_03, 3.227_959_98]),
        (&exact[5], [1.969_624_13, 3.531_206_75]),
        (&exact[5000], optima),
    ] {
        near(&objectives(state), &expected, ROUNDING);
    }
    let solution = [0.541_499_74, -1.617_033_72, -0.541_785_52];
    near(&exact[5000].z[..3], &solution, ROUNDING);
}

/// Returns `AᵀL` for each problem.
fn products(problem: &Problem<f64>, l: &[f64]) -> Vec<f64> {
    let rows = l.chunks_exact(problem.rows).flat_map(|l| {
        let mut products = vec![0.0; problem.columns];
        transposed_vector(&problem.matrix, l, &mut products);
        products
    });
    rows.collect()
}

/// Evaluates the loss directly from its definition in `Loss`.
fn loss(problem: &Problem<f64>, x: &[f64], layers: &[Layer<f64>], loss: Loss) -> f64 {
    let count = (x.len() / problem.rows) as f64;
    let penalty = |y: f64, a: f64| softplus(y - a) + softplus(-y - a);
    let unscored = if loss == Loss::FinalGap {
        layers.len()
    } else {
        1
    };
    let losses = states(problem, x, layers)
        .into_iter()
        .skip(unscored)
        .map(|state| {
            if loss == Loss::Objective {
                return state.objective(problem) / count;
            }
            let products = products(problem, &state.l).into_iter();
            let duals: f64 = products.map(|y| penalty(y, 0.5)).sum();
            let bounds: f64 = state.l.iter().map(|l| penalty(*l, 1.0)).sum();
            (0.5 * size(&state.z) + size(&state.e) + dot(&state.l, x) + duals + bounds) / count
        });
    losses.sum()
}

#[test]
fn training_has_its_reference_values() {
    let problem = small();
    let start = Layer::ladmm(&problem, [1.0, 1.0]);
    let layers = vec![start.clone(); 3];
    let losses = [Loss::Objective, Loss::Released].map(|kind| loss(&problem, &X, &layers, kind));
    near(&losses, &[8.416_418_55, 27.057_824_65], ROUNDING);
    let mut gradients = Gradients::new(&problem, &layers, &X);
    gradients.find(&problem, &X, &layers, Loss::Objective);
    let first = &mut gradients.layers[0];
    let expected = [3.082_393_67, 1.923_274_32, 0.215_482_57, 0.701_485_44, 0.0];
    near(&first.parts().map(|part| norm(part)), &expected, ROUNDING);
    let matched = matched_gradient(&problem, first, &start.b1).map(|part| norm(&part));
    near(&matched, &[1.502_180_23, 0.595_963_35], ROUNDING);
    let trained = |family, step_size| {
        let (kind, batches) = ((family, Loss::Objective), (0..20).map(|_| X.to_vec()));
        train(&problem, &start, 3, kind, step_size, batches)
    };
    let networks = [(Family::Free, 0.01), (Family::Matched, 0.02)].map(|(f, s)| trained(f, s));
    let losses = networks.map(|layers| loss(&problem, &X, &layers, Loss::Objective));
    near(&losses, &[7.589_335_79, 7.782_177_31], ROUNDING);
    for (family, stays) in [
        (Family::FixedMatrices, [true, false, false, false, false]),
        (Family::FixedThresholds, [false, true, true, false, false]),
    ] {
        let (mut start, mut layers) = (start.clone(), trained(family, 0.01));
        let parts = layers[1].parts().into_iter().zip(start.parts());
        assert!(parts.map(|(a, b)| a == b).eq(stays));
    }
}

#[test]
fn ladmm_is_a_layer() {
    let (problem, beta, x) = (small(), 1.7, &X[..4]);
    let step = beta * 0.8 * problem.squared_norm;
    let soft = |x: f64, t: f64| x.signum() * (x.abs() - t).max(0.0);
    let (mut z, mut e, mut l) = ([0.0; 7], [0.0; 4], [0.0; 4]);
    let gap = |z: &[f64], i: usize| dot(&problem.matrix[7 * i..7 * (i + 1)], z) - x[i];
    for _ in 0..50 {
        let force = [0, 1, 2, 3].map(|i| l[i] + beta * (gap(&z, i) + e[i]));
        for (z, derivative) in z.iter_mut().zip(products(&problem, &force)) {
            *z = soft(*z - derivative / step, 0.5 / step);
        }
        for i in 0..4 {
            e[i] = soft(-gap(&z, i) - l[i] / beta, 1.0 / beta);
            l[i] += beta * (gap(&z, i) + e[i]);
        }
    }
    let layers = vec![Layer::ladmm(&problem, [beta, 0.8]); 50];
    near(&states(&problem, x, &layers)[50].z, &z, 1e-12);
}

/// A random matrix with as many problems as there are rows.
fn random_problem(seed: u64, rows: usize, columns: usize) -> (Problem<f64>, Vec<f64>, ChaCha8Rng) {
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    let problem = problem(rows, normal_vector(&mut rng, 1.0, rows * columns));
    let x = normal_vector(&mut rng, 1.0, rows * rows);
    (problem, x, rng)
}

#[test]
fn matched_layers_converge_and_others_do_not() {
    let (problem, x, mut rng) = random_problem(1, 8, 16);
    let optimum: f64 = x.chunks(8).map(|x| optimum(&problem.matrix, 0.5, x)).sum();
    let mut draw = |_| pow(10.0, uniform(&mut rng, -0.5, 0.5));
    let (mut s, beta) = ([0; 16].map(&mut draw), [0; 8].map(draw));
    let curvature = problem.curvature(&s, &beta);
    s.iter_mut().for_each(|s| *s /= curvature);
    let matched = Layer::matched(&problem, &s, &beta);
    let mut other = matched.clone();
    other.theta1.fill(matched.theta1.iter().sum::<f64>() / 16.0);
    let excess = [matched, other].map(|layer| {
        let mut state = State::new(&problem, &x);
        state.z.fill(1.0);
        state.l.fill(-0.5);
        (0..3000).for_each(|_| state.step(&problem, &x, &layer));
        state.objective(&problem) / optimum - 1.0
    });
    let [is, is_not] = [(-1e-9..2e-3).contains(&excess[0]), excess[1] > 0.02];
    assert!(is && is_not, "{excess:?}");
}

/// All parameters.
fn entries(layers: &mut [Layer<f64>]) -> impl Iterator<Item = &mut f64> {
    layers.iter_mut().flat_map(Layer::parts).flatten()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(40))]

    /// −⟨L, X⟩ ≤ F* for every L with ‖L‖∞ ≤ 1 and ‖AᵀL‖∞ ≤ α, with equality for the best.
    #[test]
    fn optima_have_a_certificate(seed: u64, rows in 2_usize..8, more in 1_usize..8) {
        let (problem, mut x, _) = random_problem(seed, rows, rows + more);
        // Zeros cause degenerate pivots. The first problem is all zeros, and each later one has one
        // more non-zero entry.
        for (index, x) in x.chunks_mut(rows).enumerate() {
            x[index..].fill(0.0);
        }
        let optimum: f64 = x.chunks(rows).map(|x| optimum(&problem.matrix, 0.5, x)).sum();
        let (layer, mut state) = (Layer::ladmm(&problem, [1.0, 1.0]), State::new(&problem, &x));
        (0..5_000).for_each(|_| state.step(&problem, &x, &layer));
        let bounds = state.l.chunks(rows).zip(x.chunks(rows)).map(|(l, x)| {
            let products = products(&problem, l).into_iter().map(|y| y.abs() / 0.5);
            let excess = products.chain(l.iter().map(|l| l.abs()));
            -dot(l, x) / excess.fold(1.0, f64::max)
        });
        let bound: f64 = bounds.sum();
        prop_assert!(bound <= optimum * (1.0 + 1e-9) && bound >= 0.99 * optimum, "{bound} {optimum}");
    }

    /// Checks each loss along a random direction in parameter space. `None` is equation 9.
    #[test]
    fn gradients_are_those_of_differences(seed: u64, kind in 0_usize..4) {
        let (problem, x, mut rng) = random_problem(seed, 4, 6);
        let kind = [Loss::Objective, Loss::Released, Loss::FinalGap].get(kind).copied();
        let [z, e] = [24, 16].map(|count| normal_vector(&mut rng, 1.0, count));
        let mut layers = vec![Layer::ladmm(&problem, [1.0, 1.0]); 3];
        entries(&mut layers).for_each(|entry| *entry *= uniform(&mut rng, 0.5, 1.5));
        let direction = entries(&mut layers).map(|entry| *entry * uniform(&mut rng, -1.0, 1.0));
        let direction: Vec<f64> = direction.collect();
        let mut gradients = Gradients::new(&problem, &layers, &x);
        match kind {
            Some(kind) => gradients.find(&problem, &x, &layers, kind),
            None => gradients.find_supervised(&problem, [&x, &z, &e], &layers, [0.3, 0.7]),
        }
        let terms = entries(&mut gradients.layers).zip(&direction);
        let slope: f64 = terms.map(|(gradient, change)| *gradient * change).sum();
        let at = |width: f64| {
            let mut moved = layers.clone();
            entries(&mut moved).zip(&direction).for_each(|(entry, change)| *entry += width * change);
            let last = &states(&problem, &x, &moved)[3];
            let distance = |a: &[f64], b: &[f64]| dot(a, a) - 2.0 * dot(a, b) + dot(b, b);
            let supervised = 0.3 * distance(&last.z, &z) + 0.7 * distance(&last.e, &e);
            kind.map_or(supervised, |kind| loss(&problem, &x, &moved, kind))
        };
        let [coarse, near] = [1e-5, 5e-6].map(|width| (at(width) - at(-width)) / (2.0 * width));
        // Skip the case if the two differences disagree, which indicates a kink.
        prop_assume!((coarse - near).abs() < 1e-7);
        prop_assert!((slope - near).abs() < 1e-6, "{slope}, not {near}");
    }
}

#[test]
fn nonsense_is_refused_by_name() {
    refuses_nonsense(
        &PAPER,
        &[
            ("rows", &[0.0, 1.5, 1001.0]),
            ("columns", &[0.0, 1001.0]),
            ("layers", &[0.0, -1.0]),
            ("training-steps", &[0.0, 1e7]),
            ("problems", &[0.0, 1e6]),
            ("few-problems", &[0.0, 1e6]),
            ("iterations", &[0.0, -1.0]),
            ("side", &[1.0, 101.0]),
            ("frequencies", &[0.0, 101.0]),
            ("batch", &[0.0, 1001.0]),
            ("patches", &[0.0, 1e6]),
            ("short-side", &[1.0, 1001.0]),
            ("training-problems", &[19.0, 1e6]),
            ("test-problems", &[9.0, 1e6]),
            ("epochs", &[-1.0, 1001.0]),
            ("depth", &[0.0, 1e5]),
            ("decay", &[-1.0]),
        ],
    );
}
