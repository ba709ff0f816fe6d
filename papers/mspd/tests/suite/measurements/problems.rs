//! The synthetic functions and their constants, against their formulas.

use harness_numerics::kernels::{dot, norm};
use harness_numerics::normal::fill_inverted;
use harness_numerics::random::{uniform, unit};
use harness_testkit::near;
use mspd::problems::hard_path::HardPath;
use mspd::problems::worst_case::WorstCase;
use mspd::problems::{LocalFunctions, Median, Tilted};

use super::{maximum, stream};

/// Returns a point at which the functions are differentiable.
pub(super) fn point(dimension: usize) -> Vec<f64> {
    let rng = &mut stream("search");
    (0..dimension).map(|_| uniform(rng, -2.0, 2.0)).collect()
}

fn subgradient(f: &dyn LocalFunctions, node: usize, x: &[f64]) -> Vec<f64> {
    let mut g = vec![f64::NAN; x.len()];
    f.subgradient(node, x, &mut g);
    g
}

/// Checks the nodes' values at [`point`], their Lipschitz constants, and the quantities derived from them.
#[track_caller]
pub(super) fn assert_functions(f: &dyn LocalFunctions, values: &[f64], constants: &[f64]) {
    assert_eq!(f.nodes(), values.len());
    let x = point(f.dimension());
    let n = values.len() as f64;
    near(&[f.average(&x)], &[values.iter().sum::<f64>() / n], 1e-12);
    near(&[f.local_lipschitz()], &[norm(constants) / n.sqrt()], 1e-12);

    for node in 0..f.nodes() {
        near(
            &[f.value(node, &x), f.lipschitz(node)],
            &[values[node], constants[node]],
            1e-12,
        );
        for (j, derivative) in subgradient(f, node, &x).into_iter().enumerate() {
            let mut moved = x.clone();
            moved[j] += 1e-7;
            near(
                &[derivative],
                &[(f.value(node, &moved) - values[node]) / 1e-7],
                1e-6,
            );
        }
    }
}

#[test]
fn our_hard_function_has_its_documented_form() {
    let rng = &mut stream("weights");
    let [w, v] = [(); 2].map(|()| [(); 6].map(|()| uniform(rng, 0.5, 1.5)));
    // k = 2 gives c = 1/√33 and D = 165.
    let c = 1.0 / f64::sqrt(33.0);
    let x = point(5 + 165);
    let first_third = (x[1] - x[2]).abs() + (x[3] - x[4]).abs();
    let last_third = (x[0] - x[1]).abs() + (x[2] - x[3]).abs() - x[0];

    let root_half = f64::sqrt(0.5);
    for (communication_alone, alpha, beta, dimension) in
        [(false, root_half, root_half, 170), (true, 1.0, 0.0, 5)]
    {
        let mut values = Vec::new();
        let mut constants = Vec::new();
        for i in 0..6 {
            // The steepest subgradients of the chains are (0, 1, −1, 1, −1) and (−2, 1, 1, −1, 0).
            let (weight, chain, squared_norm) = match i {
                0 | 1 => (2.0 * w[i] / (w[0] + w[1]), first_third, 4.0),
                4 | 5 => (2.0 * w[i] / (w[4] + w[5]), last_third, 7.0),
                _ => (0.0, 0.0, 0.0),
            };
            let a = 3.0 * c * alpha * weight;
            let b = beta * 6.0 * v[i] / v.iter().sum::<f64>();
            values.push(a * chain + b * maximum(&x[5..]));
            constants.push(f64::sqrt(a * a * squared_norm + b * b));
        }

        let f = HardPath::random(6, 2, communication_alone, &mut stream("weights"));
        assert_eq!(f.dimension(), dimension);
        assert_functions(&f, &values, &constants);
    }
}

#[test]
fn our_hard_function_has_its_documented_lower_bounds() {
    for (nodes, pairs, d, rounds) in [(9, 2, 3 * 11 * 5, 3 * 4), (18, 3, 3 * 15 * 7, 5 * 7)] {
        let f = HardPath::random(nodes, pairs, false, &mut stream("weights"));
        assert_eq!((f.least_subgradients(), f.wall()), (d, rounds));
        near(
            &[f.accuracy(), f.radius()],
            &[1.0 / f64::sqrt(12.5 * d as f64), 1.0],
            1e-15,
        );
    }
}

#[test]
fn the_worst_case_is_equation_18() {
    // The groups are 4 edges apart, so k = ⌊t/(2 · 4 · 1.5)⌋ + 1 is 3 from t = 24 to 35.
    for t in [24, 35] {
        let f = WorstCase::new(7, 2, t as u64, 1.5);
        let l = t + 1;
        assert_eq!(f.dimension(), 7 + l);

        let delta = 1.0 / 9.0;
        let g = delta / f64::sqrt(3.0);
        let beta = g + g / f64::sqrt(6.0);
        let hidden = g * g / 6.0 + delta * delta / l as f64;
        let alpha = f64::sqrt((beta - g) * (beta - g) + hidden);
        near(
            &[f.optimum(), f.floor()],
            &[-alpha / 2.0, hidden / (2.0 * alpha)],
            1e-15,
        );

        let x = point(7 + l);
        let chain = |starts: [usize; 3]| {
            starts
                .iter()
                .map(|&i| g * (x[i + 1] - x[i]).abs())
                .sum::<f64>()
        };
        let by_node = |first: f64, last: f64, common: f64| {
            [first, first, 0.0, 0.0, 0.0, last, last].map(|part| 3.5 * part + common)
        };
        let values = by_node(
            chain([0, 2, 4]) + delta * maximum(&x[7..]),
            chain([1, 3, 5]) - beta * x[0],
            alpha / 2.0 * dot(&x, &x),
        );
        let [first, last] = [delta, beta].map(|weight| f64::sqrt(6.0 * g * g + weight * weight));
        assert_functions(&f, &values, &by_node(first, last, alpha));
    }
}

#[test]
fn subgradients_at_a_tie_reveal_as_few_coordinates_as_possible() {
    let support = |f: &dyn LocalFunctions, node: usize| -> Vec<usize> {
        let g = subgradient(f, node, &vec![0.0; f.dimension()]);
        (0..g.len()).filter(|&j| g[j].abs() > 0.0).collect()
    };
    let ours = HardPath::random(6, 2, false, &mut stream("weights"));
    assert_eq!(
        [support(&ours, 0), support(&ours, 5)],
        [vec![5], vec![0, 5]]
    );
    let published = WorstCase::new(7, 2, 24, 1.5);
    assert_eq!([support(&published, 0), support(&published, 6)], [[7], [0]]);
}

#[test]
fn tilts_have_the_given_strength_and_cancel() {
    let mut direction = [0.0; 11];
    fill_inverted(&mut stream("instance"), &mut direction);
    let x = point(11);
    let tilt = 2.5 * dot(&direction, &x) / norm(&direction);

    let value = maximum(&x);
    let f = Tilted::new(3, 11, 2.5, &mut stream("instance"));
    assert_functions(&f, &[value + tilt, value - tilt, value], &[3.5; 3]);
}

#[test]
fn heavy_and_light_nodes_of_a_median_pull_in_opposite_directions() {
    let rng = &mut stream("instance");
    let constants = [1.5, 0.5, 0.5].map(|mean| mean * uniform(rng, 0.8, 1.2));
    let u = [(); 9].map(|()| (unit(rng) - 0.5).signum() / 3.0);
    let mut noise = [0.0; 27];
    fill_inverted(rng, &mut noise);

    let x = point(9);
    let values = [(0, 0.4), (1, -0.4), (2, -0.4)].map(|(i, shift)| {
        let distances = (0..9).map(|j| (x[j] - shift * u[j] - 0.2 * noise[9 * i + j] / 3.0).abs());
        constants[i] / 3.0 * distances.sum::<f64>()
    });
    let f = Median::random(&[true, false, false], 9, &mut stream("instance"));
    assert_functions(&f, &values, &constants);
}
