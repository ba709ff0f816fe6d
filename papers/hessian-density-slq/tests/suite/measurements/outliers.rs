//! The top eigenvalues and the gradient's concentration in dense networks.

use harness_numerics::kernels::{axpy, squared_norm};
use harness_numerics::normal::normal_vector;
use harness_testkit::synthetic::{run_with_scalars, statistic};
use harness_testkit::{Cells, Metrics, near};
use hessian_density_slq::PAPER;
use hessian_density_slq::training::{Landscape, Problem};
use kit_nets::{Targets, Workspace};
use kit_spectra::Lanczos;

use super::networks::{Eigenpairs, SIZE, STEP_SIZE, cells, iterates, pooled_problem, problem};

/// Runs a cell with more products than parameters, so that the Lanczos method is exact.
fn evolution(cells: &Cells, axes: &str) -> Metrics {
    let defaults = "network=plain inputs=raw noise=on loss=1.2 products=150";
    cells.run(
        "evolution",
        &format!("{SIZE} step-size={STEP_SIZE} {defaults} {axes}"),
        &[],
    )
}

fn gradient(problem: &Problem, point: &[f64], held: bool) -> Vec<f64> {
    let mut landscape = Landscape::new(problem, held);
    landscape.visit(point);
    let mut gradient = vec![0.0; point.len()];
    landscape.gradient(&mut gradient);
    gradient
}

/// Returns the fraction of the gradients' total squared norm in the top ten eigenvectors.
fn concentration(eigenpairs: &Eigenpairs, gradients: impl Iterator<Item = Vec<f64>>) -> f64 {
    let (mut top, mut bulk) = (0.0, 0.0);
    for gradient in gradients {
        let coordinates = eigenpairs.coordinates(&gradient);
        top += squared_norm(&coordinates[..10]);
        bulk += squared_norm(&coordinates[10..]);
    }
    top / (top + bulk)
}

/// Asserts the spectrum at the last of the iterates, and the concentration over all of them.
fn assert_spectrum(run: &Metrics, problem: &Problem, iterates: &[Vec<f64>]) {
    let last = &iterates[iterates.len() - 1];
    let eigenpairs = Eigenpairs::at(problem, last, false);
    let values = &eigenpairs.values;
    run.assert("training-loss", Landscape::new(problem, false).visit(last));
    run.assert("largest", values[0]);
    run.assert("eleventh", values[10]);
    run.assert("twentieth", values[19]);
    run.assert("isolation", values[0] / values[10]);
    run.assert("random-space", 10.0 / values.len() as f64);

    let gradients = iterates.iter().map(|point| gradient(problem, point, false));
    let expected = concentration(&eigenpairs, gradients);
    run.assert("concentration", expected);
    run.assert("concentration-renewed", expected);
}

#[test]
fn the_spectrum_is_at_the_last_iterate_and_the_concentration_is_over_the_last_twenty() {
    let cells = cells();
    for (network, inputs) in [
        ("plain", "raw"),
        ("plain", "centred"),
        ("plain", "scaled"),
        ("normalised", "raw"),
    ] {
        let problem = problem(&cells, network, inputs);
        let iterates = iterates(&cells, &problem, 1.2);
        assert!(iterates.len() > 30);

        let run = evolution(&cells, &format!("network={network} inputs={inputs}"));
        run.assert("steps", (iterates.len() - 1) as f64);
        assert_spectrum(&run, &problem, &iterates[iterates.len() - 20..]);
    }
}

#[test]
fn a_target_above_the_initial_loss_measures_the_untrained_network() {
    let cells = cells();
    let problem = pooled_problem(&cells, "plain", "raw", 4);

    let run = evolution(&cells, "loss=3 pixels=4 parameters=90");
    run.assert("steps", 0.0);
    assert_spectrum(&run, &problem, std::slice::from_ref(&problem.start));
}

#[test]
fn few_products_give_the_ritz_values_of_the_probe() {
    let cells = cells();
    let problem = pooled_problem(&cells, "plain", "raw", 1);
    let mut landscape = Landscape::new(&problem, false);
    let mut lanczos = Lanczos::new(&normal_vector(&mut cells.stream("probe"), 1.0, 330), true);
    for _ in 0..23 {
        lanczos.step(|x, out| landscape.multiply(x, out));
    }
    let rule = lanczos.rule();

    let run = evolution(&cells, "loss=3 pixels=64 parameters=330 products=23");
    run.assert("eleventh", rule.nodes[23 - 11]);
    run.assert(
        "negative-share",
        0.5 - 0.5 * rule.integral(|x| x) / rule.integral(f64::abs),
    );
}

#[test]
fn without_noise_the_last_ten_of_twenty_full_batch_steps_are_measured() {
    let cells = cells();
    let problem = problem(&cells, "normalised", "raw");
    let mut iterates = iterates(&cells, &problem, 1.2);
    for _ in 0..20 {
        let mut point = iterates[iterates.len() - 1].clone();
        axpy(-STEP_SIZE, &gradient(&problem, &point, false), &mut point);
        iterates.push(point);
    }

    let run = evolution(&cells, "network=normalised noise=off");
    assert_spectrum(&run, &problem, &iterates[iterates.len() - 10..]);
}

#[test]
fn held_statistics_are_those_of_the_last_iterate_unless_they_are_renewed() {
    let cells = cells();
    let problem = problem(&cells, "held", "raw");
    let iterates = iterates(&cells, &problem, 1.2);
    let recent = &iterates[iterates.len() - 20..];
    let eigenpairs = Eigenpairs::at(&problem, &recent[19], true);

    let Problem {
        network, images, ..
    } = &problem;
    let mut workspace = Workspace::default();
    network.forward(&recent[19], &images.inputs, &mut workspace);
    workspace.hold_statistics(true);
    let fixed = recent.iter().map(|point| {
        let mut sum = vec![0.0; point.len()];
        let targets = Targets::Classes(&images.classes);
        network.add_gradient(
            point,
            &images.inputs,
            targets,
            1.0,
            &mut workspace,
            &mut sum,
        );
        sum
    });
    let renewed = recent.iter().map(|point| gradient(&problem, point, true));

    let run = evolution(&cells, "network=held");
    run.assert("largest", eigenpairs.values[0]);
    run.assert("concentration", concentration(&eigenpairs, fixed));
    run.assert("concentration-renewed", concentration(&eigenpairs, renewed));
}

#[test]
fn growth_over_plain_divides_the_growth_factors_in_any_order_of_runs() {
    let mut runs = [
        ("network=plain loss=3", 2.0),
        ("network=normalised loss=1.2", 4.5),
        ("network=plain loss=1.2", 10.0),
        ("network=normalised loss=3", 6.0),
    ]
    .map(|(axes, largest)| run_with_scalars(axes, &[("largest", largest)]));

    for _ in 0..runs.len() {
        runs.rotate_left(1);
        near(
            &[statistic(&PAPER, "growth-over-plain", &runs)],
            &[0.75 / 5.0],
            1e-15,
        );
        assert!(statistic(&PAPER, "growth-over-plain", &runs[1..]).is_nan());
    }
}
