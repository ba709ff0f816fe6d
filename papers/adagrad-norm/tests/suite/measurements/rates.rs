//! The block means of the exact squared gradient norm, to which the rates are fitted.

use adagrad_norm::PAPER;
use adagrad_norm::landscapes::{Ripple, Robust, Tail};
use adagrad_norm::methods::{Descent, Facts, Method, Problem};
use harness_numerics::kernels::squared_norm;
use harness_testkit::{Cells, Metrics};
use libm::{log, pow};

use super::{max, mean, min};
use crate::near;

const BLOCKS: [u64; 8] = [0, 1, 2, 3, 4, 5, 6, 7];
const METHODS: [(&str, Method); 3] = [
    ("norm", Method::Norm),
    ("decaying", Method::Decaying),
    ("coordinate", Method::Coordinate),
];

/// The measurements of a run, before each of its steps.
pub(super) struct Trace {
    /// ‖∇F‖² in each block, at the steps at which the problem evaluates it.
    blocks: Vec<Vec<f64>>,
    values: Vec<f64>,
    /// b₀², followed by the squared norm of each stochastic gradient.
    increments: Vec<f64>,
}

impl Trace {
    pub(super) fn record(
        problem: &mut dyn Problem,
        mut descent: Descent,
        doublings: usize,
    ) -> Self {
        let mut trace = Self {
            blocks: vec![Vec::new(); doublings + 1],
            values: Vec::new(),
            increments: vec![descent.start * descent.start],
        };
        let mut x = problem.start();
        let mut gradient = x.clone();
        for (k, block) in trace.blocks.iter_mut().enumerate() {
            for step in 1 << k..2 << k {
                if let Some([value, square]) = problem.sample(step - 1, &x, &mut gradient).exact {
                    trace.values.push(value);
                    block.push(square);
                }
                trace.increments.push(squared_norm(&gradient));
                descent.step(&mut x, &gradient, squared_norm(&gradient));
            }
        }
        trace
    }

    /// Returns the mean of ‖∇F‖² over the run, in which each step counts with the mean of its block.
    pub(super) fn mean_gradient(&self) -> f64 {
        let steps = self
            .blocks
            .iter()
            .enumerate()
            .flat_map(|(k, block)| vec![mean(block); 1 << k]);
        mean(&steps.collect::<Vec<_>>())
    }

    fn root_after(&self, steps: usize) -> f64 {
        self.increments[..=steps].iter().sum::<f64>().sqrt()
    }

    fn assert_matches(&self, metrics: &Metrics) {
        for (k, block) in BLOCKS.into_iter().zip(&self.blocks) {
            metrics.assert_at(k, "steps", f64::from(1 << k));
            metrics.assert_at(k, "gradient", mean(block));
        }
        metrics.assert("final-root", self.root_after(255));
        metrics.assert("highest", max(self.values.clone()));
    }
}

#[test]
fn rippled_valleys_record_the_exact_gradient_of_a_noisy_run() {
    let cells = Cells::new(&PAPER);
    let ripple = Ripple::draw(&mut cells.stream("instance"));
    let moment = ripple.largest_square() + 0.7 * 0.7;
    let bound = |steps| {
        ripple
            .facts()
            .stochastic_bound((1.5, 0.4), 0.7, moment, steps)
    };
    // The mean of ησH̄/(2√N) over the last block, as an integral.
    let predicted =
        1.5 * 0.7 * ripple.noise_curvature() * (256_f64.sqrt() - 128_f64.sqrt()) / 128.0;

    for (name, method) in METHODS {
        let mut problem = ripple.noisy(0.7, cells.stream("noise"));
        let trace = Trace::record(&mut problem, Descent::new(method, 1.5, 0.4), 7);
        let metrics = cells.run(
            "ripple",
            &format!("method={name} step-size=1.5 start=0.4 noise=0.7 doublings=7"),
            &BLOCKS,
        );
        trace.assert_matches(&metrics);
        metrics.assert("mean-gradient", trace.mean_gradient());
        metrics.assert("mean-share", trace.mean_gradient() / bound(255.0));
        assert!(trace.mean_gradient() < bound(255.0));
        metrics.assert("level-share", mean(&trace.blocks[7]) / predicted);
        metrics.assert("root-growth", trace.root_after(255) / trace.root_after(127));
        metrics.assert_at(7, "law", predicted);
        metrics.assert_at(4, "bound", bound(31.0));
    }
}

#[test]
fn noise_makes_the_accumulator_grow_as_the_root_of_the_steps() {
    let axes = "method=norm step-size=1 start=0.1 noise=1 doublings=15";
    let metrics = Cells::new(&PAPER).run("ripple", axes, &[15]);
    near(metrics.value("root-share"), 1.0, 0.02);
    near(metrics.value("level-share"), 1.0, 0.3);
}

#[test]
fn a_tuned_constant_step_has_the_lowest_level_of_eight() {
    let cells = Cells::new(&PAPER);
    let ripple = Ripple::draw(&mut cells.stream("instance"));
    let mut winners = Vec::new();
    for noise in [1e-6, 0.1, 4.0, 3000.0] {
        let levels = [2.0, 16.0, 32.0, 64.0, 128.0, 256.0, 512.0, 1024.0].map(|start| {
            let mut problem = ripple.noisy(noise, cells.stream("noise"));
            mean(
                &Trace::record(&mut problem, Descent::new(Method::Constant, 1.0, start), 7).blocks
                    [7],
            )
        });
        winners.extend(levels.iter().position(|level| *level <= min(levels)));

        let axes =
            format!("method=constant step-size=3 start=6 tuned=true noise={noise} doublings=7");
        cells
            .run("ripple", &axes, &BLOCKS)
            .assert_at(7, "gradient", min(levels));
    }
    assert!(matches!(winners[..], [0, _, 1..7, 7]), "{winners:?}");
}

#[test]
fn regression_with_outliers_averages_the_evaluated_steps_of_each_block() {
    let cells = Cells::new(&PAPER);
    for (name, method) in METHODS {
        let mut problem =
            Robust::draw(27, &mut cells.stream("instance"), cells.stream("noise")).unwrap();
        let trace = Trace::record(&mut problem, Descent::new(method, 1.5, 0.4), 7);
        let axes = format!("method={name} step-size=1.5 start=0.4 rows=27 doublings=7");
        trace.assert_matches(&cells.run("robust", &axes, &BLOCKS));

        let mut gradient = problem.start();
        for step in 127..255 {
            let seen = problem.sample(step, &problem.start(), &mut gradient);
            assert_eq!(seen.exact.is_some(), step % 4 == 3);
        }
    }
}

#[test]
fn the_tail_records_its_gradients_and_their_bounds() {
    let cells = Cells::new(&PAPER);
    let mut tail = Tail::draw(&mut cells.stream("instance"));
    let facts = tail.facts();
    let bound = facts.batch_bound(1.5, 0.4);

    for (name, method) in METHODS {
        let trace = Trace::record(&mut tail, Descent::new(method, 1.5, 0.4), 7);
        let metrics = cells.run(
            "tail",
            &format!("method={name} step-size=1.5 start=0.4 doublings=7"),
            &BLOCKS,
        );
        trace.assert_matches(&metrics);
        metrics.assert("sum-share", 255.0 * trace.mean_gradient() / bound);
        metrics.assert(
            "highest-share",
            facts.gap / (facts.gap + facts.rise(1.5, 0.4)),
        );
        metrics.assert_at(4, "bound", bound / 31.0);
    }
}

#[test]
fn the_bounds_follow_the_fact_sheet_when_no_constant_is_one() {
    let facts = Facts {
        gap: 5.0,
        smoothness: 3.0,
    };
    let raised_gap = 5.0 + 12.0 * log(1.5);
    near(facts.batch_bound(2.0, 7.0), 5.0 * 12.0, 1e-12);
    near(
        facts.batch_bound(2.0, 4.0),
        20.0 + raised_gap * (6.0 + raised_gap),
        1e-12,
    );

    let q = 2.5 + 4.4 * log(4.0);
    near(
        facts.stochastic_bound((2.0, 4.0), 0.7, 8.0, 6.0),
        16.0 * q / (6.0 * pow(0.5, 1.5)),
        1e-12,
    );
}
