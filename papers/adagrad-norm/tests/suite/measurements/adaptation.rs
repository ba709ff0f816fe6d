//! The worst ratio to SGD that is tuned for each smoothness L and noise level σ.

use std::collections::BTreeMap;

use adagrad_norm::PAPER;
use adagrad_norm::landscapes::{Ripple, Robust};
use adagrad_norm::methods::{Descent, Method, Problem, Seen};
use harness_testkit::Cells;
use libm::ldexp;

use super::rates::Trace;
use super::{max, min};

const LOG_SMOOTHNESS: [i32; 4] = [-4, 2, 8, 14];

/// A problem whose gradients are multiplied by L. Its measurements stay in units of L.
struct Scaled<'a>(&'a mut dyn Problem, f64);

impl Problem for Scaled<'_> {
    fn start(&self) -> Vec<f64> {
        self.0.start()
    }

    fn sample(&mut self, step: u64, point: &[f64], gradient: &mut [f64]) -> Seen {
        let seen = self.0.sample(step, point, gradient);
        gradient.iter_mut().for_each(|g| *g *= self.1);
        seen
    }
}

/// Checks every method on one family, which has a problem for each noise level.
fn assert_ratios(cells: &Cells, family: &str, doublings: usize, problems: &[impl Problem + Clone]) {
    let assert_ratio = |setting: &str, ratio| {
        let axes = format!("{family} doublings={doublings} step-size=0.7 start=0.1 {setting}");
        cells
            .run("adaptation", &axes, &[])
            .assert("worst-ratio", ratio);
    };
    let means = |method, step_size, start, log_smoothness| -> Vec<f64> {
        let runs = problems.iter().cloned().map(|mut problem| {
            let mut scaled = Scaled(&mut problem, ldexp(1.0, log_smoothness));
            Trace::record(
                &mut scaled,
                Descent::new(method, step_size, start),
                doublings,
            )
        });
        runs.map(|trace| trace.mean_gradient()).collect()
    };

    // The 42 baselines, by the base-2 logarithm of their first step size.
    let [constant, decaying] =
        [(Method::Constant, 0), (Method::Decaying, 2)].map(|(method, offset)| {
            let exponents = (-12..=3).chain((5..=17).step_by(3)).map(|e| e + offset);
            exponents
                .map(|e| (e, means(method, ldexp(1.0, e), 1.0, 0)))
                .collect::<BTreeMap<_, _>>()
        });
    let tuned = |noise: usize| {
        min(constant
            .values()
            .chain(decaying.values())
            .map(|means| means[noise]))
    };
    let worst = |means: &Vec<f64>| max((0..means.len()).map(|noise| means[noise] / tuned(noise)));

    // A short step is worst at the smallest L and without noise, and a long one at a large L and with noise.
    for (step_size, start) in [(0.3, 0.1), (1.5, 0.01), (4.0, 0.1), (40.0, 3.0)] {
        let ratios = LOG_SMOOTHNESS.map(|l| worst(&means(Method::Norm, step_size, start, l)));
        assert_ratio(
            &format!("method=norm step-size={step_size} start={start}"),
            max(ratios),
        );
    }

    let ratios =
        [0.0625, 0.25, 1.0, 4.0, 16.0].map(|eta| worst(&means(Method::Normalised, eta, 1.0, 0)));
    assert_ratio("method=normalised", min(ratios));

    for (name, grid) in [("constant", &constant), ("decaying", &decaying)] {
        assert_ratio(
            &format!("method={name} known=true"),
            min(grid.values().map(worst)),
        );

        // A step size outside the grid gets the result of the nearest one.
        let nearest = |e: i32| {
            grid.iter()
                .min_by_key(|(tried, _)| tried.abs_diff(e))
                .expect("the grid is not empty")
                .1
        };
        let ratios = (-26..=9).map(|e| max(LOG_SMOOTHNESS.map(|l| worst(nearest(e + l)))));
        assert_ratio(&format!("method={name}"), min(ratios));
    }
}

#[test]
fn on_rippled_valleys_the_ratio_is_the_worst_over_smoothness_and_noise() {
    for (replicate, doublings) in [(0, 5), (1, 2), (2, 3), (3, 2)] {
        let cells = Cells::new(&PAPER).with_replicate(replicate);
        let ripple = Ripple::draw(&mut cells.stream("instance"));
        let noise = ripple.noise(64, cells.stream("noise"));
        let problems = [0.0, 0.1, 1.0, 10.0].map(|sigma| ripple.with_noise(sigma, &noise));
        assert_ratios(&cells, "", doublings, &problems);
    }
}

#[test]
fn with_outliers_each_block_is_weighted_by_its_length() {
    let cells = Cells::new(&PAPER);
    let robust = Robust::draw(21, &mut cells.stream("instance"), cells.stream("noise")).unwrap();
    assert_ratios(&cells, "family=robust rows=21", 6, &[robust]);
}
