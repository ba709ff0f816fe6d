//! The comparisons at equal time that tune over a grid: the demo, and the supplementary ones on real data.

use harness_testkit::conformance::dataset;
use harness_testkit::near;
use mspd::fast::gossip::Gossip;
use mspd::problems::LocalFunctions;
use mspd::problems::hinge::{Hinge, Split, Table};

use super::naive::{PathGossip, Trajectory, root_gap};
use super::{assert_scalars, cells, maximum, minimum, run, run_with, stream, tables};
use crate::method::path;

#[test]
fn the_demo_reports_the_best_step_size_at_each_time() {
    let [w, ..] = PathGossip::all(5);
    // A round takes 7 + 3 units of time.
    let times = [19, 40, 128, 1205];
    for data in [tables::small(), dataset("breast-cancer")] {
        let f = Hinge::new(
            Table::BreastCancer,
            &data,
            5,
            Split::ByClass,
            &mut stream("instance"),
        );
        for method in ["mspd", "descent"] {
            let error = |eta: f64, time: u64| {
                let mut x = Trajectory::new(&f);
                for _ in 0..time / 10 {
                    match method {
                        "mspd" => x.mspd(&w, eta, 3, 1.0, 0.0),
                        _ => x.heavy_ball(&w, eta / 3.0, 3, 1.0, 0.0),
                    }
                }
                x.error_of_mean()
            };

            let cell = format!("demo method={method} graph=path nodes=5 delay=7 local-steps=3");
            let curves = &run_with(&cell, &times, &cells(data.clone())).records.curves;
            assert_eq!(curves["error"].steps, times);
            for (index, time) in times.into_iter().enumerate() {
                let errors: Vec<f64> = (-2..=8)
                    .map(|power| error(libm::ldexp(1.0, power), time))
                    .collect();
                let at_reported_step = error(curves["step-size"].values[index], time);
                near(
                    &[curves["error"].values[index], at_reported_step],
                    &[minimum(&errors); 2],
                    1e-8,
                );
            }
        }
    }
}

/// Asserts a method's error after 30 messages with τ = 7, which is a time of 240.
#[track_caller]
fn assert_error(method: &str, expected: f64) {
    let axes = "graph=path nodes=6 table=breast-cancer split=random delay=7 descent-steps=30";
    let run = run(&format!("real-data {axes} method={method}"));
    assert_scalars(&run, &[("worst-error", expected)]);
}

fn problem() -> Hinge {
    Hinge::new(
        Table::BreastCancer,
        &tables::small(),
        6,
        Split::Random,
        &mut stream("instance"),
    )
}

#[test]
fn mspd_has_the_printed_schedule_or_the_best_of_its_grid() {
    let f = problem();
    let [w, ..] = PathGossip::all(6);
    let eta = 5.0 / f.local_lipschitz() * root_gap(6);
    let train = |factor: f64, inner: u64| {
        let mut x = Trajectory::new(&f);
        (0..240 / (7 + inner)).for_each(|_| x.mspd(&w, factor * eta, inner, 1.0, 0.0));
        x
    };
    // M = 2 is the smallest integer with M (M + τ) ≥ 240γ = 17.2.
    assert_error("journal", maximum(&train(1.0, 2).errors_of_averages()));
    assert_error("journal-last", maximum(&train(1.0, 2).errors_of_last()));

    let errors = [1.0, 3.0, 10.0, 30.0, 100.0, 300.0]
        .map(|factor| [1, 2, 4, 16].map(|inner| train(factor, inner).worst_error()));
    assert_error("tuned-journal", minimum(errors.as_flattened()));
}

#[test]
fn descent_has_the_best_of_its_grid() {
    let f = problem();
    let once = Gossip::chebyshev(&path(6)).averaging();
    let mut errors = Vec::new();
    for (q, rounds) in [(once.clone(), 3), (once.twice(), 6)] {
        for local in [1, 4, 16] {
            let count = 240 / (7 * rounds + local);
            let unit = 5.0 / (f.local_lipschitz() * local as f64);
            let error = |size: &dyn Fn(f64) -> f64| {
                let mut x = Trajectory::new(&f);
                (0..count).for_each(|t| x.descent(&q, unit * size(t as f64), local));
                x.worst_error()
            };
            errors
                .extend([0.01, 0.03, 0.1, 0.3, 1.0, 3.0].map(|a| error(&|t| a / (t + 1.0).sqrt())));
            errors.extend(
                [0.03, 0.1, 0.3, 1.0, 3.0, 10.0].map(|a| error(&|t| a - a * t / count as f64)),
            );
        }
    }
    assert_error("chebyshev-descent", minimum(&errors));
}
