//! The slide's experiment, with explicit local steps and an iterative minimiser.

use dp_fl_normalisation::PAPER;
use harness_numerics::kernels::dot;
use harness_numerics::normal::normal_vector;
use harness_numerics::random::unit;
use harness_testkit::Cells;

use super::federation::{Rule, add, local_update, mean};

#[test]
fn a_round_follows_the_slides() {
    let cells = Cells::new(&PAPER);
    let rng = &mut cells.stream("problem");
    let clients: Vec<[Vec<f64>; 2]> = (0..100)
        .map(|_| [normal_vector(rng, 0.05, 4000), normal_vector(rng, 1.0, 200)])
        .collect();
    let gradient = |[a, m]: &[Vec<f64>; 2], w: &[f64]| {
        let error = add(w, -1.0, m);
        let term = |sum: Vec<f64>, a| add(&sum, dot(a, &error), a);
        a.chunks(200).fold(vec![0.0; 200], term)
    };
    let loss = |w: &[f64]| {
        mean(&clients, |c| {
            0.5 * dot(&add(w, -1.0, &c[1]), &gradient(c, w))
        })
    };
    let optimum = (0..100).fold(vec![0.0; 200], |w, _| {
        let step = |next: Vec<f64>, client| add(&next, -0.2, &gradient(client, &w));
        clients.iter().fold(w.clone(), step)
    });
    let start: Vec<f64> = optimum.iter().map(|w| w + 0.5 * unit(rng)).collect();
    let z = normal_vector(&mut cells.stream("noise"), 1.0, 200);

    // The bound is near the median update norm, so only some updates are clipped.
    for method in ["clip", "normalise"] {
        let rule = Rule {
            method,
            bound: 40.0,
        };
        let sigma = 40.0 * libm::log(1e6).sqrt() / 500.0;
        let mut w = add(&start, -0.01 * sigma, &z);
        for client in &clients {
            let u = local_update(&start, 0.01, 20, |v| gradient(client, v));
            w = add(&w, -0.01 * rule.factor(&u) / 100.0, &u);
        }
        let axes = format!("method={method} bound=40 step-size=0.01 offset=0.5 rounds=1");
        let metrics = cells.run("slide-19", &axes, &[1]);
        metrics.assert_at(1, "excess", loss(&w) - loss(&optimum));
    }
}
