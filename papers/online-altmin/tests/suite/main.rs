//! Tests against the fact sheet's reference values, finite differences and identities.

mod measurements;
mod reference;

use harness_numerics::kernels::{dot, norm};
use harness_numerics::spectrum::symmetric_eigenvalues;
use harness_testkit::near;
use harness_testkit::one::refuses_nonsense;
use kit_nets::Targets;
use kit_training::Examples;
use libm::sin;
use online_altmin::PAPER;
use online_altmin::altmin::CodeSteps;
use online_altmin::network::{Network, Pass, Start, Units};
use online_altmin::rank_one::{self, Paths, Problem};
use online_altmin::training::{Method, Training};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

fn seeded_rng(seed: u64) -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(seed)
}

// ── Reference values of the fact sheet ───────────────────────────────────────────────────────────

/// Compares values with numbers as written in the fact sheet.
#[track_caller]
fn as_in_sheet(values: &[f64], numbers: &str) {
    let numbers = numbers.split(' ').map(str::parse);
    let numbers: Result<Vec<f64>, _> = numbers.collect();
    near(values, &numbers.expect("numbers"), 1e-8);
}

/// The sheet's net A.
fn small_network(units: Units) -> Network<f64> {
    let mut parameters = Vec::new();
    for (layer, (inputs, outputs)) in [(2, 3), (3, 3), (3, 2)].into_iter().enumerate() {
        let indices = (0..inputs).flat_map(|i| (0..outputs).map(move |j| (i, j)));
        parameters.extend(indices.map(|(i, j)| sin((2 + layer + 2 * i + 3 * j) as f64)));
    }
    parameters.extend([0.1, -0.2]);
    let widths = vec![2, 3, 3, 2];
    Network {
        widths,
        units,
        parameters,
    }
}

const BATCH: Examples<'_, f64> = Examples {
    width: 2,
    inputs: &[0.5, -1.0, 1.0, 0.3],
    targets: Targets::Classes(&[1, 0]),
};

/// Returns the state after one batch.
fn alternated(units: Units, steps: CodeSteps) -> Pass<f64> {
    let mut pass = Pass::default();
    pass.alternate(&small_network(units), BATCH, steps);
    pass
}

/// Returns the change in the first example's codes in a layer.
fn changes(pass: &Pass<f64>, layer: usize) -> Vec<f64> {
    let layer = &pass.layers[layer];
    let codes = layer.codes.iter().zip(&layer.first);
    codes.map(|(code, first)| code - first).take(3).collect()
}

#[test]
fn codes_have_their_reference_values() {
    let (network, mut pass) = (small_network(Units::Tanh), Pass::default());
    pass.forward(&network, BATCH.inputs);
    as_in_sheet(
        &pass.layers[1].first[..3],
        "1.40866949 -1.46137151 1.48482417",
    );
    as_in_sheet(
        &pass.outputs(&network, BATCH.inputs)[..2],
        ".57221382 -.88952203",
    );
    let pass = alternated(Units::Tanh, CodeSteps::FULL);
    as_in_sheet(&changes(&pass, 1), ".22391845 .12858428 -.42507906");
    as_in_sheet(&changes(&pass, 0), "-.05526356 .10955368 -.02954651");
    let pass = alternated(Units::Relu, CodeSteps::FULL);
    as_in_sheet(&changes(&pass, 1), ".61898054 0 -.87097006");
    let pass = alternated(Units::Tanh, CodeSteps::RELEASED);
    as_in_sheet(&changes(&pass, 1), "1.05062392 .85574561 -3.61881865");
    as_in_sheet(&changes(&pass, 0), "-2.3906e-4 5.9140e-4 -2.5888e-4");
}

#[test]
fn slopes_and_steps_have_their_reference_values() {
    let gradient = alternated(Units::Tanh, CodeSteps::FULL).gradient;
    as_in_sheet(&gradient[..3], "-.00045816 -.01003951 .00672697");
    as_in_sheet(&gradient[6..9], "-.04944666 -.01520520 .08023179");
    as_in_sheet(&gradient[15..17], ".28113955 -.28113955");
    let mut training = Training::new(small_network(Units::Tanh), Method::AltminFull, 0.01);
    (0..3).for_each(|_| training.update(BATCH));
    let parameters = training.network.parameters;
    as_in_sheet(&parameters[..3], ".93913211 -.92890182 .95931178");
    as_in_sheet(&parameters[21..], ".07007960 -.17007960");
}

#[test]
fn a_small_problem_of_rank_one_has_its_reference_values() {
    let centre = [0.5, 0.2, 0.6, -0.3, 0.1];
    let mut paths = Paths::around(&centre, 2, 0.0, 1, &mut seeded_rng(1));
    (0..5).for_each(|_| paths.step(0.1, &[1.0, -0.5, 2.0], &[0.7, -0.4]));
    as_in_sheet(&paths.u, ".53244675 -.04610870");
    as_in_sheet(&paths.v, ".56660810 -.28330405 .16401094");
}

/// At the minimum of J, z − φ(z below) W equals φ′(z) times the gradient from the layer above.
#[test]
fn the_codes_of_least_j_have_their_reference_values() {
    let (network, mut pass) = (small_network(Units::Tanh), Pass::default());
    pass.forward(&network, BATCH.inputs);
    for _ in 0..4000 {
        pass.improve(&network, BATCH, 0, CodeSteps::FULL);
        // Update the targets towards which J pulls the codes.
        let below = pass.layers[0].values.clone();
        network.apply(1, &below, &mut pass.layers[1].first);
        pass.improve(&network, BATCH, 1, CodeSteps::FULL);
    }
    as_in_sheet(
        &pass.layers[1].codes[..3],
        "1.14856868 -.80172724 .10581782",
    );
    let codes = pass
        .layers
        .iter()
        .flat_map(|layer| layer.codes.iter().zip(&layer.first));
    let distances: f64 = codes.map(|(z, c)| 0.5 * (z - c) * (z - c)).sum();
    let mut outputs = pass.outputs(&network, &[]).to_vec();
    as_in_sheet(
        &[distances + BATCH.targets.total(&mut outputs, 2)],
        "1.55394818",
    );
    let rows = network
        .weights(1)
        .chunks_exact(3)
        .zip(&pass.layers[0].slopes);
    let back = rows.map(|(row, derivative)| derivative * dot(row, &changes(&pass, 1)));
    near(&changes(&pass, 0), &back.collect::<Vec<f64>>(), 1e-9);
}

// ── Derivatives and identities ───────────────────────────────────────────────────────────────────

#[test]
fn backpropagation_gives_the_slopes_of_differences() {
    for units in [Units::Tanh, Units::Relu] {
        let (network, mut pass) = (small_network(units), Pass::default());
        pass.backpropagate(&network, BATCH);
        for (index, derivative) in pass.gradient.clone().iter().enumerate() {
            let [more, less] = [1e-6, -1e-6].map(|change| {
                let mut moved = network.clone();
                moved.parameters[index] += change;
                pass.forward(&moved, BATCH.inputs);
                let mut outputs = pass.outputs(&moved, BATCH.inputs).to_vec();
                BATCH.targets.total(&mut outputs, 2) / 2.0
            });
            near(&[(more - less) / 2e-6], &[*derivative], 1e-8);
        }
    }
}

#[test]
fn small_code_steps_give_a_multiple_of_the_gradient() {
    /// The total displacement of five momentum steps, relative to the first gradient.
    const STEPS: f64 = 16.829_69;
    let mut steps = CodeSteps::RELEASED;
    (steps.top, steps.low) = (1e-5, 1e-8);
    let (network, own) = (small_network(Units::Tanh), alternated(Units::Tanh, steps));
    let mut back = Pass::default();
    back.backpropagate(&network, BATCH);
    for (layer, factor) in [(1, STEPS * 1e-5), (0, STEPS * STEPS * 1e-13)] {
        let [own, back] = [&own, &back].map(|pass| &pass.gradient[network.place(layer)]);
        assert!(dot(own, back) / (norm(own) * norm(back)) > 1.0 - 1e-7);
        near(&[norm(own) / norm(back) / factor], &[2.0 / 3.0], 1e-3);
    }
}

#[test]
fn layers_may_be_fitted_in_any_order() {
    let bits = |pass: &Pass<f64>| {
        pass.gradient
            .iter()
            .map(|x| x.to_bits())
            .collect::<Vec<_>>()
    };
    let mut pass = alternated(Units::Tanh, CodeSteps::FULL);
    let before = bits(&pass);
    pass.gradient.fill(0.0);
    for layer in [1, 2, 0] {
        pass.fit(&small_network(Units::Tanh), BATCH, layer);
    }
    assert_eq!(bits(&pass), before);
}

#[test]
fn hidden_weights_stay_without_code_steps() {
    let hidden = |units, steps| norm(&alternated(units, steps).gradient[..15]);
    near(&[hidden(Units::Tanh, CodeSteps::NONE)], &[0.0], 0.0);
    assert!(hidden(Units::Step, CodeSteps::RELEASED) > 0.0);
}

/// For inputs A, codes Z, old weights W and their change D: `Aᵀ(Z − A(W + D))/N = 0.01 D`.
#[test]
fn the_offline_method_solves_its_layers() {
    let (network, pass) = (
        small_network(Units::Tanh),
        alternated(Units::Tanh, CodeSteps::FULL),
    );
    let mut training = Training::new(network.clone(), Method::OfflineExact, 0.01);
    training.update(BATCH);
    let new = training.network.weights(0);
    for (index, weight) in new.iter().enumerate() {
        let (input, unit) = (index / 3, index % 3);
        let rows = BATCH
            .inputs
            .chunks_exact(2)
            .zip(pass.layers[0].codes.chunks_exact(3));
        let errors =
            rows.map(|(x, z)| x[input] * (z[unit] - x[0] * new[unit] - x[1] * new[3 + unit]));
        let change = weight - network.weights(0)[index];
        near(&[errors.sum::<f64>() / 2.0], &[0.01 * change], 1e-12);
    }
}

/// f without its constant part.
fn objective(problem: &Problem, point: &[f64]) -> f64 {
    let (u, v) = point.split_at(problem.left[0].len());
    let part =
        |i: usize| problem.strengths[i] * dot(u, &problem.left[i]) * dot(v, &problem.right[i]);
    let (square_u, square_v) = (dot(u, u), dot(v, v));
    0.5 * square_u * square_v - part(0) - part(1) + 0.5 * rank_one::WEIGHT * (square_u + square_v)
}

#[test]
fn one_stationary_point_is_a_minimiser_and_the_other_a_saddle() {
    const STEP: f64 = 1e-3;
    for (seed, index) in [(0, 0), (0, 1), (1, 0), (1, 1)] {
        let problem = Problem::random(6, &mut seeded_rng(seed));
        let (centre, u_size) = (problem.stationary(index), problem.left[0].len());
        let moved = |i: usize, x: f64, j: usize, y: f64| {
            let mut point = centre.clone();
            point[i] += x;
            point[j] += y;
            objective(&problem, &point)
        };
        let mut hessian = Vec::new();
        for i in 0..centre.len() {
            let derivative = (moved(i, STEP, i, 0.0) - moved(i, -STEP, i, 0.0)) / (2.0 * STEP);
            near(&[derivative], &[0.0], 1e-8);
            for j in 0..centre.len() {
                let [a, b] = [STEP, -STEP].map(|x| moved(i, x, j, STEP) - moved(i, x, j, -STEP));
                let curvature = (a - b) / (4.0 * STEP * STEP);
                if (i < u_size) == (j < u_size) {
                    let expected = if i == j {
                        problem.strengths[index]
                    } else {
                        0.0
                    };
                    near(&[curvature], &[expected], 1e-5);
                }
                hessian.push(curvature);
            }
        }
        let curvatures = symmetric_eigenvalues(&hessian, centre.len()).expect("it is symmetric");
        let least = curvatures.into_iter().fold(f64::INFINITY, f64::min);
        if index == 0 {
            near(&[least], &[problem.least_curvature()], 1e-5);
        } else {
            assert!(least < -0.1, "{least}");
        }
    }
}

#[test]
fn examples_have_their_moments() {
    const COUNT: usize = 100_000;
    let problem = Problem::random(4, &mut seeded_rng(5));
    let mut examples = rank_one::Examples::new(&problem, COUNT);
    examples.draw(&mut seeded_rng(6));
    let (x, y) = (&examples.x[..COUNT], &examples.y[..COUNT]);
    let [first, second] = [0, 1].map(|i| problem.strengths[i] * problem.left[i][0]);
    let covariance = first * problem.right[0][0] + second * problem.right[1][0];
    let variance = first * first + second * second + 0.25;
    near(
        &[dot(x, y) / 1e5, dot(y, y) / 1e5],
        &[covariance, variance],
        0.02,
    );
}

#[test]
fn unit_weights_keep_the_size_of_signals() {
    let widths = vec![400, 50, 10];
    let network: Network<f64> =
        Network::random(widths, Units::Tanh, Start::Unit, &mut seeded_rng(2));
    let weights = network.weights(0);
    near(&[dot(weights, weights) / 50.0], &[1.0], 0.05);
    near(&network.parameters[network.place(1).end..], &[0.0; 10], 0.0);
}

#[test]
fn nonsense_is_refused_by_name() {
    let table: [(&str, &[f64]); 13] = [
        ("layers", &[0.0, 1.5, 101.0]),
        ("width", &[0.0, 1.5, 1e4]),
        ("step-size", &[0.0, -1.0]),
        ("passes", &[0.0, 1.5]),
        ("batches", &[0.0, 1.5]),
        ("settling-passes", &[-1.0, 1.5, 1e5]),
        ("code-step", &[0.0, -1.0]),
        ("epochs", &[0.0, 1.5]),
        ("examples", &[0.0, 1.5]),
        ("half-life", &[0.0, 1.5]),
        ("most", &[2.0, 4.5]),
        ("paths", &[0.0, 1.5]),
        ("steps", &[0.0, 1.5]),
    ];
    refuses_nonsense(&PAPER, &table);
}
