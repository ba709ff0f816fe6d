//! The page's picture and its demo.

use harness_numerics::random::standard_normal;
use harness_testkit::near;
use sgd_max_margin::problems::losses::Loss;
use sgd_max_margin::problems::sampler::{Order, Sampler};

use super::naive::{epoch, relative_margin, total_loss};
use super::real_data::instance;
use super::{assert_recorded, datasets, run, stream};

#[test]
fn the_picture_shows_the_samples_and_the_path_of_the_same_dataset() {
    let set = &datasets("data=asymmetric", 0)[0];
    for (shown, label, rows) in [
        ("positive", 1.0, [0, 2, 4, 6]),
        ("negative", -1.0, [1, 3, 5, 7]),
    ] {
        let run = run(&format!("picture data=asymmetric shown={shown}"), &[], None);
        for (axis, metric) in ["first", "second"].into_iter().enumerate() {
            let expected = rows.map(|row| [label * set.rows.row(row)[axis], f64::NAN]);
            near(
                &run.records.curves[metric].values,
                expected.as_flattened(),
                0.0,
            );
        }
    }

    let checkpoints = [0, 2, 3, 11];
    let run = run("picture data=asymmetric shown=weights", &checkpoints, None);
    let mut sampler = Sampler::new(Order::WithReplacement, 8, 1, stream("order"));
    let eta = 4.0 / (set.sigma * set.sigma);
    let mut w = vec![0.0; 2];
    for t in 0..=11 {
        if checkpoints.contains(&t) {
            assert_recorded(&run, t, &[("first", w[0]), ("second", w[1])]);
        }
        w = epoch(set, Loss::Logistic, eta, 1, sampler.next_epoch(), &w);
    }
}

#[test]
fn the_demo_reports_the_mean_loss_and_the_relative_margin() {
    // The features are drawn column by column. The first gives the label, and is moved outwards by ¼.
    let rng = &mut stream("instance");
    let [a, b, c] = [(); 3].map(|()| [(); 64].map(|()| standard_normal(rng)));
    let rows: Vec<_> = (0..64)
        .map(|i| {
            vec![
                a[i].abs() + 0.25,
                a[i].signum() * b[i],
                a[i].signum() * c[i],
            ]
        })
        .collect();
    let set = instance(&rows);

    let checkpoints = [1, 2, 9];
    for (sampling, order) in [
        ("with-replacement", Order::WithReplacement),
        ("reshuffled", Order::Reshuffled),
    ] {
        for (method, power) in [("constant", 0.0), ("decaying", -0.5)] {
            let cell = format!(
                "demo method={method} sampling={sampling} learning-rate=0.7 batch=5 dimension=3"
            );
            let run = run(&cell, &checkpoints, None);
            let mut sampler = Sampler::new(order, 64, 5, stream("order"));
            let mut w = vec![0.0; 3];
            for t in 1..=9 {
                let eta = 0.7 * libm::pow(t as f64, power);
                w = epoch(&set, Loss::Logistic, eta / 5.0, 5, sampler.next_epoch(), &w);
                if checkpoints.contains(&t) {
                    let loss = total_loss(&set, Loss::Logistic, &w) / 64.0;
                    assert_recorded(
                        &run,
                        t,
                        &[("loss", loss), ("margin", relative_margin(&set, &w))],
                    );
                }
            }
        }
    }
}
