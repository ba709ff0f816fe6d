//! The paper's figures and the counterexample, from naive loops and closed forms.

use harness_cell::Outcome;
use harness_numerics::kernels::{dot, norm};
use harness_numerics::random::standard_normal;
use sgd_max_margin::problems::data::{Change, Instance, planted};
use sgd_max_margin::problems::losses::Loss;
use sgd_max_margin::problems::sampler::{Order, Sampler};

use super::naive::{add, epoch, smallest_margin, total_loss};
use super::real_data::instance;
use super::{assert_recorded, run, stream};
use crate::{close, seeded_rng};

/// Returns γ − min w·x/‖w‖ for Figures 2 and 3, whose support vectors give γ = √2.
fn margin_gap(set: &Instance, w: &[f64]) -> f64 {
    f64::sqrt(2.0) - smallest_margin(set, w) / norm(w)
}

#[test]
fn figure_2_with_and_without_momentum() {
    let first = [
        0.5, 0.5, 1.5, 1.5, 1.44, 2.84, 1.54, 1.86, 1.87, 1.74, 2.18, 1.28, 2.48, 1.09, 2.76, 1.08,
    ];
    let second = [
        1.5, 1.5, 0.5, 0.5, 1.04, 1.77, 1.63, 1.97, 2.07, 1.78, 1.61, 1.08, 1.01, 1.96, 2.02, 2.17,
    ];
    let set = instance(&std::array::from_fn::<_, 16, _>(|i| {
        vec![first[i], second[i]]
    }));
    // NumPy's σ².
    let s = 1.0 / 85.704_715_824_625_17;
    for (method, momentum) in [("sgd", 0.0), ("momentum", 0.9)] {
        let mut sampler = Sampler::new(Order::WithReplacement, 16, 4, stream("order"));
        let (mut w, mut average, mut path) = (vec![0.0; 2], vec![0.0; 2], Vec::new());
        for _ in 0..9 {
            for batch in sampler.next_epoch().chunks(4) {
                let step = add(&epoch(&set, Loss::Logistic, s, 4, batch, &w), -1.0, &w);
                average = add(&step, momentum, &add(&average, -1.0, &step));
                w = add(&w, 1.0, &average);
            }
            path.push(w.clone());
        }

        let run = run(&format!("figure-2 method={method}"), &[1, 4, 9], None);
        for t in [1, 4, 9] {
            let now = &path[t as usize - 1];
            let expected = [
                ("normalised-norm", norm(now) / norm(&w)),
                ("mean-loss", total_loss(&set, Loss::Logistic, now) / 16.0),
                (
                    "angle-gap",
                    1.0 - (now[0] + now[1]) / (f64::sqrt(2.0) * norm(now)),
                ),
                ("margin-gap", margin_gap(&set, now)),
                ("log-epochs", libm::log(t as f64)),
            ];
            assert_recorded(&run, t, &expected);
        }
    }
}

#[test]
fn figure_3_starts_at_epoch_1_in_both_forms() {
    let mut rows = [
        [0.5, 1.5],
        [0.5, 1.5],
        [1.5, 0.5],
        [1.5, 0.5],
        [0.67, 6.07],
        [0.11, 4.18],
    ]
    .map(Vec::from)
    .to_vec();
    let rng = &mut stream("instance");
    // These two directions give the variances 1.5 and the covariance −0.5.
    let directions = [[f64::sqrt(0.5); 2], [1.0, -1.0]];
    let draw = || {
        directions.iter().fold(vec![4.0; 2], |x, direction| {
            add(&x, standard_normal(rng), direction)
        })
    };
    let is_kept = |x: &Vec<f64>| x[0] + x[1] > 2.0 && x[0] > 0.2 && x[1] - 3.4 * x[0] < 3.8;
    rows.extend(std::iter::repeat_with(draw).filter(is_kept).take(2042));
    let set = instance(&rows);

    let rng = &mut stream("start");
    let normal = [standard_normal(rng), standard_normal(rng)];
    for (axes, batch, divisor, start) in [
        ("scaling=proportional initial=fitted", 1, 1.0, [1.25, -0.52]),
        ("scaling=proportional initial=normal", 2048, 1.0, normal),
        ("scaling=fixed initial=fitted", 16, 16.0, [1.25, -0.52]),
    ] {
        // Equation 4 with γ² = 2 and β = ¼.
        let s = 16.0 / (set.sigma * set.sigma) / divisor;
        for optimised in [false, true] {
            let run = run(
                &format!("figure-3 {axes} batch={batch} optimised={optimised}"),
                &[1, 2, 3],
                None,
            );
            let mut sampler = Sampler::new(Order::WithReplacement, 2048, batch, stream("order"));
            let mut w = start.to_vec();
            for t in 1..=3 {
                let loss = total_loss(&set, Loss::Logistic, &w);
                assert_recorded(
                    &run,
                    t,
                    &[("loss", loss), ("margin-gap", margin_gap(&set, &w))],
                );
                w = epoch(&set, Loss::Logistic, s, batch, sampler.next_epoch(), &w);
            }
        }
    }
}

#[test]
fn figure_4_counts_iterations() {
    let rows = planted([5, 5, 16], [0.5, 2.0], &mut stream("instance"));
    let set = Instance::new(rows, Change::None, &mut seeded_rng(0)).expect("separable");
    let mut sampler = Sampler::new(Order::WithReplacement, 16, 4, stream("order"));
    let s = 1.0 / (set.sigma * set.sigma);
    let w = (0..3).fold(vec![0.0; 5], |w, _| {
        epoch(&set, Loss::Logistic, s, 4, sampler.next_epoch(), &w)
    });
    let expected = [
        ("iterations", 12.0),
        ("loss", total_loss(&set, Loss::Logistic, &w)),
        ("relative-norm", norm(&w) / norm(&set.separator.weights)),
    ];
    assert_recorded(&run("figure-4 dimension=5", &[1, 3], None), 3, &expected);
}

#[test]
fn the_counterexample_overshoots_in_its_first_step() {
    let cell = "equation-4 loss=smooth-exponential scale=10 batch=2 step-factor=0.9 step-unit=";
    // γ = 10, β = 1 and σ² = 100 (11 + √85). At w = 0 both derivatives are −1, so w = s (20, 20).
    let s = 1.8 / (11.0 + f64::sqrt(85.0));
    let violation = -dot(&[20.0 * s; 2], &[10.0, -20.0]);
    let printed = run(&format!("{cell}printed"), &[1, 100], None);
    assert!(close(
        printed.records.curves["loss"].values[0],
        1.0 + violation + violation * violation / 2.0,
        1e-7
    ));
    assert!(matches!(printed.outcome, Outcome::Diverged { .. }));

    let corrected = run(&format!("{cell}limit"), &[100], None);
    assert!(corrected.records.curves["loss"].values[0] < 2.0);
}
