//! The sweeps on random chains. `main.rs` checks the solvers against reference values.

use std::collections::BTreeSet;

use harness_numerics::kernels::norm;
use harness_numerics::random::uniform;
use libm::{exp, pow};
use pipeline_parallel_pprs::chains::{Chain, NonConvexChain, sweeps};
use pipeline_parallel_pprs::pprs::{Momentum, Objective, Pprs};
use rand_chacha::ChaCha8Rng;

use super::{argmin, cells, max, min};
use crate::{PLAIN, last, near};

fn draw_links(count: usize, rng: &mut ChaCha8Rng) -> Vec<f64> {
    (0..count).map(|_| uniform(rng, 0.5, 1.5)).collect()
}

/// A strongly convex chain, with the constants that its condition number κ implies.
struct Instance {
    chain: Chain,
    length: usize,
    smoothness: f64,
    momentum: Momentum,
}

impl Instance {
    fn draw(nominal: f64, replicate: u32) -> Self {
        let rng = &mut cells(replicate).stream("instance");
        let kappa = nominal * exp(uniform(rng, -0.3, 0.3));
        let links = draw_links((6.0 * kappa.sqrt()).max(40.0) as usize, rng);

        // Solve β = 4·max w + μ and β = κμ.
        let smoothness = 4.0 * max(&links) / (1.0 - 1.0 / kappa);
        Self {
            length: links.len(),
            chain: Chain::new(links, smoothness / kappa),
            smoothness,
            momentum: Momentum::Constant(1.0 - 2.0 / (kappa.sqrt() + 1.0)),
        }
    }

    /// Returns the ticks to a relative gap of 10⁻⁴ with gradients that are `delay` ticks old.
    fn delayed_ticks(&mut self, delay: usize, step_size: f64) -> f64 {
        let mut path = vec![vec![0.0; self.length]];
        for tick in 0..3000 {
            let mut x = path[tick].clone();
            if self.chain.gap(&x) <= 1e-4 * self.chain.first_gap() {
                return tick as f64;
            }
            self.chain
                .add_subgradient(&path[tick.saturating_sub(delay)], -step_size, &mut x);
            path.push(x);
        }
        f64::INFINITY
    }
}

#[test]
fn a_chain_with_unequal_links_has_no_gap_at_its_minimiser() {
    // f = (x − 1)² + 1.5(y − x)² + 0.25(x² + y²) is stationary at (28, 24)/41.
    let mut chain = Chain::new(vec![2.0, 3.0], 0.5);
    near(chain.gap(&[28.0 / 41.0, 24.0 / 41.0]), 0.0, 1e-15);
    near(chain.first_gap(), 28.0 / 41.0, 1e-15);

    let Instance {
        mut chain,
        smoothness,
        ..
    } = Instance::draw(30.0, 0);
    near(chain.smoothness(), smoothness, 1e-12);
    near(last(400, chain.descent(chain.momentum())), 0.0, 1e-14);
}

#[test]
fn sweeps_are_compared_with_conjugate_gradients_at_three_accuracies() {
    for (replicate, condition) in (0..).zip([7.0, 20.0, 150.0, 900.0]) {
        let Instance {
            mut chain,
            momentum,
            ..
        } = Instance::draw(condition, replicate);
        let floor = sweeps(chain.first_gap(), chain.conjugate_gradients());

        for (method, counts) in [
            ("conjugate-gradients", floor),
            ("nag", sweeps(chain.first_gap(), chain.descent(momentum))),
            (
                "gradient-descent",
                sweeps(chain.first_gap(), chain.descent(PLAIN)),
            ),
        ] {
            let metrics = cells(replicate).run(
                "chain",
                &format!("condition={condition} method={method}"),
                &[],
            );
            let ratios = [0, 1, 2].map(|i| counts[i] / floor[i]);
            metrics.assert("sweeps", counts[1]);
            metrics.assert("most-over-floor", max(&ratios));
            metrics.assert("least-over-floor", min(&ratios));
        }
    }
}

#[test]
fn the_convex_gap_is_divided_by_the_energy_of_springs_in_series() {
    let links = draw_links(15, &mut cells(0).stream("instance"));
    let floor = 0.5 / links[..=7].iter().map(|link| 1.0 / link).sum::<f64>();
    let mut chain = Chain::new(links, 0.0);

    for (method, momentum) in [("nag", Momentum::GROWING), ("gradient-descent", PLAIN)] {
        let metrics = cells(0).run("convex-chain", &format!("sweeps=7 method={method}"), &[]);
        metrics.assert("gap-over-floor", last(7, chain.descent(momentum)) / floor);
    }
}

#[test]
fn delayed_descent_gets_its_best_step_size_and_nag_waits_for_each_sweep() {
    let mut winners = BTreeSet::new();
    for (replicate, (condition, stages)) in (0..).zip([
        (2.0, 5),
        (4.0, 4),
        (12.0, 3),
        (60.0, 3),
        (90.0, 1),
        (150.0, 1),
        (7.0, 2),
    ]) {
        let mut instance = Instance::draw(condition, replicate);
        let round_trip = 2 * stages;
        let unit = 1.0 / (round_trip as f64 * instance.smoothness);
        let ticks = [0.5, 1.0, 1.5, 2.0, 2.5]
            .map(|factor| instance.delayed_ticks(round_trip - 1, factor * unit));
        winners.insert(argmin(&ticks));

        let nag = sweeps(
            instance.chain.first_gap(),
            instance.chain.descent(instance.momentum),
        )[1];
        let metrics = cells(replicate).run(
            "delayed",
            &format!("condition={condition} stages={stages}"),
            &[],
        );
        metrics.assert("time-over-nag", min(&ticks) / (nag * round_trip as f64));
    }
    assert!(winners.len() >= 4, "{winners:?}");
}

#[test]
fn a_non_convex_chain_is_solved_when_the_gradient_is_below_its_weakest_link() {
    let links = draw_links(5, &mut cells(0).stream("instance"));
    let mut chain = NonConvexChain {
        links: links.clone(),
    };

    for (method, momentum, exponent) in [
        ("nag", Momentum::GROWING, 0.0),
        ("gradient-descent", PLAIN, 0.0),
        ("shrinking-steps", PLAIN, -0.25),
    ] {
        let mut run = Pprs::new(&[0.0; 5], 0.0, 0.0, momentum);
        let solved = (1..=2000).map(f64::from).find(|&sweep| {
            run.step_size = pow(sweep, exponent) / (152.0 * max(&links));
            run.step(&mut chain, &[]);
            let mut gradient = [0.0; 5];
            chain.add_subgradient(run.point(), 1.0, &mut gradient);
            norm(&gradient) <= min(&links)
        });

        let metrics = cells(0).run("non-convex-chain", &format!("links=5 method={method}"), &[]);
        metrics.assert("sweeps-per-link", solved.unwrap_or(f64::INFINITY) / 5.0);
    }
}
