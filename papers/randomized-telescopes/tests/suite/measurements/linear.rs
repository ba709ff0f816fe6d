//! The excess loss and the compute on linear loops.

use harness_numerics::random::unit;
use harness_testkit::Cells;
use randomized_telescopes::PAPER;
use randomized_telescopes::descent::Objective;
use randomized_telescopes::linear::LinearLoop;
use randomized_telescopes::telescope::{Costs, Telescope};

use super::naive_sgd::{Settings, Sgd};

const COSTS: Costs = Costs {
    last: 5,
    nested: true,
};
const CHAINS: usize = 3;

/// Returns a problem whose rate is uniform between 0.75 and 0.75 + `spread`, and that rate.
fn draw_problem(spread: f64) -> (LinearLoop, f64) {
    let rng = &mut Cells::new(&PAPER).stream("problems");
    let rate = 0.75 + spread * unit(rng);
    (LinearLoop::random(rate, COSTS.last, rng), rate)
}

fn settings(method: &'static str, telescope: Telescope) -> Settings<4> {
    Settings {
        method,
        telescope,
        costs: COSTS,
        step_size: 0.1,
        half_life: 64.0,
        is_clipped: false,
        start: [0.0; 4],
        bounds: [(f64::NEG_INFINITY, f64::INFINITY); 4],
    }
}

/// Doubles the steps, and returns the mean of the iterates that the sampled steps of the second half reached.
fn tail_average(sgd: &mut Sgd<4>, problem: &LinearLoop, _record: usize) -> [f64; 4] {
    let half = sgd.norms.len().max(1);
    let mut tail = Vec::new();
    while sgd.norms.len() < 2 * half {
        if sgd.settings.method == "growing" {
            // Step k uses the shortest loop of at least √k steps.
            let level = (0..COSTS.last).find(|level| 1 << (2 * level) > sgd.norms.len());
            sgd.settings.telescope = Telescope::fixed(level.unwrap_or(COSTS.last), &COSTS);
        }
        sgd.step(problem);
        if sgd.norms.len() > half {
            tail.push(sgd.x);
        }
    }
    [0, 1, 2, 3].map(|i| tail.iter().map(|x| x[i]).sum::<f64>() / tail.len() as f64)
}

/// Compares a cell's seven records with the means over its chains. `advance` returns the point that is measured.
fn check(
    axes: &str,
    problem: &LinearLoop,
    settings: &Settings<4>,
    advance: fn(&mut Sgd<4>, &LinearLoop, usize) -> [f64; 4],
) {
    let cells = Cells::new(&PAPER).with_tolerance(1e-8, 0.0);
    let axes = format!(
        "rate=0.75 length=32 chains={CHAINS} doublings=7 method={} {axes}",
        settings.method
    );
    let metrics = cells.run("linear", &axes, &[1, 2, 3, 4, 5, 6, 7]);

    let mut chains: Vec<_> = (0..CHAINS)
        .map(|index| Sgd::new(&cells, index, settings))
        .collect();
    for record in 1..=7 {
        let excess: f64 = chains
            .iter_mut()
            .map(|sgd| problem.loss(&advance(sgd, problem, record)))
            .sum();
        let compute: f64 = chains.iter().map(|sgd| sgd.compute).sum();
        metrics.assert_at(record as u64, "excess", excess / CHAINS as f64);
        metrics.assert_at(record as u64, "compute", compute / CHAINS as f64);
    }
    metrics.assert(
        "needed",
        metrics.value_at(7, "excess") * metrics.value_at(7, "compute"),
    );
}

#[test]
fn every_method_is_measured_at_the_average_of_its_second_half() {
    let (problem, rate) = draw_problem(0.8);
    let fixed = |level| Telescope::fixed(level, &COSTS);
    for (method, telescope) in [
        ("known-rate", Telescope::geometric(rate + 0.5, &COSTS)),
        ("untuned", Telescope::geometric(1.0, &COSTS)),
        ("full", fixed(5)),
        ("eight-steps", fixed(3)),
        ("growing", fixed(0)),
        ("single-sample", fixed(5)),
        ("roulette", fixed(5)),
        ("released-roulette", fixed(5)),
    ] {
        check(
            "rate-spread=0.8",
            &problem,
            &settings(method, telescope),
            tail_average,
        );
    }
}

#[test]
fn the_control_gives_each_level_its_own_noise() {
    let (mut problem, _) = draw_problem(0.0);
    problem.shared_data = false;
    let settings = settings("single-sample", Telescope::fixed(5, &COSTS));
    check("shared-data=false", &problem, &settings, tail_average);
}
