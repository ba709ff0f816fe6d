//! The unevenness of the path kernel, and the accuracy of the criterion's solvers.

use harness_numerics::kernels::{axpy, dot};
use harness_numerics::normal::normal_vector;
use harness_numerics::statistics::median;
use harness_testkit::{Cells, near};
use libm::{ldexp, log};
use path_conditioned_training::PAPER;
use path_conditioned_training::criterion::Criterion;
use path_conditioned_training::kernel::{path_kernel, unevenness};
use path_conditioned_training::network::{Initial, ReluNetwork, Rescaling};

use super::{INITIALISATIONS, METHODS, draw_widths, geometric_mean, mean, relative_error};
use crate::{paths, random_network};

/// Returns the eigenvalues of `AAᵀ` in ascending order, by rotating A's rows until they are
/// orthogonal (the one-sided Jacobi method).
fn gram_eigenvalues(mut rows: Vec<Vec<f64>>) -> Vec<f64> {
    for _ in 0..10 {
        for i in 1..rows.len() {
            for j in 0..i {
                let (a, b) = (rows[i].clone(), rows[j].clone());
                let angle = 0.5 * libm::atan2(2.0 * dot(&a, &b), dot(&a, &a) - dot(&b, &b));
                let (sine, cosine) = libm::sincos(angle);
                axpy(cosine - 1.0, &a, &mut rows[i]);
                axpy(sine, &b, &mut rows[i]);
                axpy(cosine - 1.0, &b, &mut rows[j]);
                axpy(-sine, &a, &mut rows[j]);
            }
        }
    }

    let mut eigenvalues: Vec<f64> = rows.iter().map(|row| dot(row, row)).collect();
    eigenvalues.sort_by(f64::total_cmp);
    eigenvalues
}

#[test]
fn the_unevenness_compares_the_means_of_the_non_zero_eigenvalues() {
    let network = random_network(&[3, 2, 4, 3, 2], 4);
    let (paths, theta) = (paths(&network), &network.parameters);
    let mut jacobian = vec![vec![0.0; paths.len()]; theta.len()];
    for (column, path) in paths.iter().enumerate() {
        let product: f64 = path.iter().map(|i| theta[*i]).product();
        for i in path {
            jacobian[*i][column] = product / theta[*i];
        }
    }

    let mut eigenvalues = gram_eigenvalues(jacobian);
    eigenvalues.retain(|value| *value > 1e-20);
    let expected = log(mean(&eigenvalues) / geometric_mean(&eigenvalues));
    near(&[unevenness(&network)], &[expected], 1e-8);
}

#[test]
fn the_unevenness_is_a_geometric_mean_over_the_transformed_networks() {
    let cells = Cells::new(&PAPER);
    for (name, method) in METHODS {
        let (mut rng, mut factors) = (cells.stream("networks"), cells.stream("factors"));
        let mut largest_change = 0.0_f64;
        let values = INITIALISATIONS.map(|initial| {
            let widths = draw_widths([2..=8, 3..=3, 4..=6, 2..=4], &mut rng);
            let network = ReluNetwork::random(&widths, initial, 1.0, &mut rng);
            let start = method.start(&network, 2.5, &mut factors);

            let inputs = normal_vector(&mut rng, 1.0, 10 * widths[0]);
            let change = relative_error(&start.outputs(&inputs), &network.outputs(&inputs));
            largest_change = largest_change.max(change);
            unevenness(&start)
        });
        assert!(values.iter().all(|value| *value > 0.0) && largest_change < 1e-12);

        let axes = format!(
            "networks=5 hidden-layers=3 least-width=4 most-width=6 method={name} largest-factor=2.5"
        );
        let metrics = cells.run("kernels", &axes, &[]);
        metrics.assert("unevenness", geometric_mean(&values));
        metrics.assert("output-change", largest_change);
    }
}

#[test]
fn gradient_descent_lowers_the_unevenness_of_the_kernels_diagonal() {
    // Up to a constant, this is J/p.
    let network = random_network(&[3, 2, 4, 3, 2], 5);
    let p = network.parameters.len();
    let log_ratio = |z: &Rescaling| {
        let kernel = path_kernel(&network.rescaled(z));
        let diagonal: Vec<f64> = kernel.into_iter().step_by(p + 1).collect();
        log(mean(&diagonal) / geometric_mean(&diagonal))
    };

    // The step size 0.3 is multiplied by the nine hidden neurons.
    let start = network.no_rescaling();
    let mut z = start.clone();
    for _ in 0..3 {
        let before = z.clone();
        for layer in 1..4 {
            for (neuron, z) in z[layer].iter_mut().enumerate() {
                let [above, below] = [1e-5, -1e-5].map(|offset| {
                    let mut shifted = before.clone();
                    shifted[layer][neuron] += offset;
                    log_ratio(&shifted)
                });
                *z -= 0.3 * 9.0 * (above - below) / 2e-5;
            }
        }
    }

    let criterion = Criterion::of(&network);
    near(&criterion.descend(3, 0.3).concat(), &z.concat(), 1e-8);
    let change = (criterion.value(&z) - criterion.value(&start)) / p as f64;
    near(&[change], &[log_ratio(&z) - log_ratio(&start)], 1e-12);
}

#[test]
fn solvers_report_their_mean_gap_and_median_distance_from_the_minimiser() {
    // The cell's minimiser is less accurate than the one here.
    let cells = Cells::new(&PAPER).with_tolerance(1e-4, 0.0);
    let rng = &mut cells.stream("networks");
    let shapes =
        INITIALISATIONS.map(|initial| (draw_widths([8..=64, 3..=4, 8..=40, 2..=10], rng), initial));
    let random = shapes.map(|(widths, initial)| ReluNetwork::random(&widths, initial, 1.0, rng));
    let rng = &mut cells.stream("networks");
    let moons = [ReluNetwork::random(
        &[2, 12, 12, 12, 12, 2],
        Initial::Uniform,
        1.0,
        rng,
    )];

    for (family, networks) in [("random", &random[..]), ("moons", &moons)] {
        let criteria: Vec<_> = networks.iter().map(Criterion::of).collect();
        let minimisers: Vec<_> = criteria.iter().map(|j| j.minimise(5000, 1e-10)).collect();
        let score = |solve: &dyn Fn(&Criterion) -> Rescaling| {
            let (mut gains, mut distances) = (Vec::new(), Vec::new());
            for ((network, j), minimiser) in networks.iter().zip(&criteria).zip(&minimisers) {
                let z = solve(j);
                let decrease = |z| j.value(&network.no_rescaling()) - j.value(z);
                gains.push(decrease(&z) / decrease(minimiser));
                distances.push(relative_error(&z.concat(), &minimiser.concat()));
            }
            [1.0 - mean(&gains), median(&distances)]
        };

        let (power, tuned) = (-3..=5)
            .map(|power| (power, score(&|j| j.descend(10, ldexp(1.0, power)))))
            .filter(|(_, [gap, _])| gap.is_finite())
            .min_by(|(_, a), (_, b)| a[0].total_cmp(&b[0]))
            .unwrap();
        assert!(-3 < power && power < 5);

        for (solver, [gap, distance]) in [
            ("ten-sweeps", score(&|j| j.minimise(10, 0.01))),
            ("one-sweep", score(&|j| j.minimise(1, 0.0))),
            ("gradient-descent", tuned),
        ] {
            let axes = format!(
                "family={family} networks=5 least-hidden-layers=3 most-hidden-layers=4 width=12 \
                 solver={solver}"
            );
            let metrics = cells.run("solvers", &axes, &[]);
            metrics.assert("gap-left", gap);
            near(&[metrics.value("distance")], &[distance], 1e-4);
        }
    }
}
