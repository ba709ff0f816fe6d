//! The demo's metrics.

use harness_numerics::random::standard_normal;
use sgd_max_margin::problems::losses::Loss;
use sgd_max_margin::problems::sampler::{Order, Sampler};

use super::naive::{epoch, relative_margin, total_loss};
use super::real_data::instance;
use super::{assert_recorded, run, stream};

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
