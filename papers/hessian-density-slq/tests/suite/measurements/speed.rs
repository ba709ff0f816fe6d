//! SGD's batches and statistics, and its steps to a target at the best step size.

use std::collections::BTreeSet;

use harness_cell::Outcome;
use harness_numerics::kernels::axpy;
use harness_numerics::random::shuffle;
use harness_testkit::{Cells, near};
use hessian_density_slq::training::{Descent, Landscape, Problem, Statistics};
use kit_nets::{Targets, Workspace};
use kit_training::Examples;

use super::networks::{SIZE, STEP_SIZE, cells, pooled_problem, problem};

const STEP_SIZES: [f64; 4] = [1.0, 3.0, 0.3, 0.1];
const BUDGET: usize = 300;

#[test]
fn sgd_reshuffles_in_each_epoch_and_renews_held_statistics_when_due() {
    let cells = cells();
    let problem = problem(&cells, "normalised", "raw");
    let Problem {
        network, images, ..
    } = &problem;

    for (statistics, period) in [
        (Statistics::Batch, None),
        (Statistics::Epoch, Some(4)),
        (Statistics::Step, Some(1)),
    ] {
        let mut rng = cells.stream("order");
        let mut descent = Descent::new(&problem, STEP_SIZE, statistics, rng.clone());
        let mut point = problem.start.clone();
        let mut rows: Vec<u32> = (0..100).collect();
        let mut workspace = Workspace::default();

        for step in 0..10 {
            if step % 4 == 0 {
                shuffle(&mut rng, &mut rows);
            }
            if period.is_some_and(|period| step % period == 0) {
                workspace = Workspace::default();
                network.forward(&point, &images.inputs, &mut workspace);
                workspace.hold_statistics(true);
            }

            let batch = images.select(&rows[step % 4 * 25..][..25]);
            let targets = Targets::Classes(&batch.classes);
            let mut sum = vec![0.0; point.len()];
            network.add_gradient(
                &point,
                &batch.inputs,
                targets,
                1.0,
                &mut workspace,
                &mut sum,
            );
            axpy(-STEP_SIZE / 25.0, &sum, &mut point);
            descent.step();
        }
        near(&descent.parameters, &point, 1e-10);

        // The training loss always uses the current statistics of all examples.
        let mut workspace = Workspace::default();
        network.forward(&point, &images.inputs, &mut workspace);
        let loss = Examples::from(images).mean_loss(&mut workspace);
        near(
            &[Landscape::new(&problem, period.is_some()).visit(&point)],
            &[loss],
            1e-12,
        );
    }
}

/// Returns the training loss after 0, 10, 20, … steps, up to the budget.
fn losses(cells: &Cells, problem: &Problem, statistics: Statistics, step_size: f64) -> Vec<f64> {
    let mut descent = Descent::new(problem, step_size, statistics, cells.stream("order"));
    let mut landscape = Landscape::new(problem, false);
    let mut losses = Vec::new();
    for _ in 0..=BUDGET / 10 {
        losses.push(landscape.visit(&descent.parameters));
        (0..10).for_each(|_| descent.step());
    }
    losses
}

#[test]
fn abandoning_slow_runs_finds_the_same_step_size_as_finishing_them_all() {
    let mut winners = BTreeSet::new();
    let mut margins = BTreeSet::new();
    let networks = [
        ("plain", Statistics::Batch),
        ("normalised", Statistics::Batch),
        ("held-by-epoch", Statistics::Epoch),
        ("held-by-step", Statistics::Step),
    ];

    for (replicate, &(network, statistics)) in (0..12).zip(networks.iter().cycle()) {
        let cells = cells().with_replicate(replicate);
        let problem = pooled_problem(&cells, network, "raw", 1);
        let curves = STEP_SIZES.map(|step_size| losses(&cells, &problem, statistics, step_size));

        for (target, tried) in [(1.4, 4), (1.0, 4), (1.0, 1), (0.3, 3), (0.3, 2), (0.6, 4)] {
            // Pairs of steps and candidates, so that a tie goes to the earlier candidate.
            let mut arrivals: Vec<(usize, usize)> = (0..tried)
                .filter_map(|index| {
                    Some((
                        10 * curves[index].iter().position(|loss| *loss <= target)?,
                        index,
                    ))
                })
                .collect();
            arrivals.sort_unstable();

            let axes = format!("network={network} inputs=raw target={target} step-sizes={tried}");
            let run = cells.run(
                "speed",
                &format!("pixels=64 parameters=330 samples=100 {axes} most-steps={BUDGET}"),
                &[],
            );
            let Some(&(steps, index)) = arrivals.first() else {
                assert_eq!(
                    run.outcome,
                    Outcome::OutOfBudget {
                        step: BUDGET as u64
                    }
                );
                continue;
            };
            run.assert("steps", steps as f64);
            run.assert("best-step-size", STEP_SIZES[index]);

            winners.insert(index);
            margins.extend(
                arrivals
                    .iter()
                    .filter(|other| other.1 < index)
                    .map(|other| other.0 - steps),
            );
        }
    }

    assert!(winners.len() >= 3, "only {winners:?} win");
    assert!(
        margins.contains(&10),
        "no later candidate wins by the smallest margin"
    );
}

#[test]
fn a_network_that_misses_its_target_in_10000_steps_has_no_spectrum() {
    let axes =
        format!("{SIZE} network=plain inputs=raw noise=on step-size=0.0001 loss=0.6 products=20");
    let run = cells().run("evolution", &axes, &[]);
    assert_eq!(run.outcome, Outcome::OutOfBudget { step: 10_000 });
}
