//! The errors of the average on least squares.

use harness_numerics::kernels::{axpy, dot};
use harness_numerics::random::{standard_normal, uniform, uniform_below};
use harness_testkit::{Cells, near};
use swalp::PAPER;
use swalp::regression::Regression;
use swalp::rounding::{Grid, Rounder, Rounding};

use super::{average, minimum, squared_distance};
use crate::seeded_rng;

#[test]
fn regression_targets_are_noisy_linear_functions_of_rows_of_about_unit_length() {
    let data = Regression::draw(7, 3, &mut seeded_rng(1)).unwrap();

    let mut rng = seeded_rng(1);
    let rows = [[(); 3]; 7].map(|row| row.map(|()| standard_normal(&mut rng) / 3_f64.sqrt()));
    let truth = [(); 3].map(|()| uniform(&mut rng, -1.0, 1.0));
    let noise = uniform(&mut rng, 0.05, 0.3);
    let targets = rows.map(|row| dot(&row, &truth) + noise * standard_normal(&mut rng));

    near(&data.inputs, rows.as_flattened(), 1e-12);
    near(&data.targets, &targets, 1e-12);
}

const LEAST_SQUARES: &str =
    "rows=23 dimension=6 word-length=4 spacing=0.0625 step-size=0.4 averaged-steps=300";
/// The numbers of four bits.
const GRID: Grid = Grid {
    spacing: 0.0625,
    limit: 0.5,
};

/// Returns one chain's estimate after each averaged step.
fn estimates(
    cells: &Cells,
    data: &Regression,
    rounding: Rounding,
    estimate: &str,
    chain: u32,
) -> Vec<Vec<f64>> {
    /// 10d/α.
    const WARM_UP: usize = 150;

    let mut order = cells.substream("order", &chain.to_string());
    let mut rounder = Rounder::new(rounding, cells.substream("rounding", &chain.to_string()));
    let mut w = vec![0.0; 6];
    let mut iterates = Vec::new();
    for _ in 0..WARM_UP + 300 {
        let row = uniform_below(&mut order, 23) as usize;
        let x = &data.inputs[6 * row..][..6];
        axpy(0.4 * (data.targets[row] - dot(x, &w)), x, &mut w);
        rounder.onto_grid(&GRID, &mut w);
        iterates.push(w.clone());
    }
    iterates.drain(..WARM_UP);

    match estimate {
        "iterate" => iterates,
        "average" => (1..=300).map(|t| average(&iterates[..t])).collect(),
        _ => {
            let rng = cells.substream("rounding", &format!("average {chain}"));
            let mut rounder = Rounder::new(rounding, rng);
            for (iterate, t) in iterates.iter_mut().zip(1..) {
                for (new, old) in iterate.iter_mut().zip(&w) {
                    *new = (f64::from(t - 1) * old + *new) / f64::from(t);
                }
                rounder.onto_grid(&GRID, iterate);
                w.clone_from(iterate);
            }
            iterates
        }
    }
}

#[test]
fn least_squares_reports_the_mean_squared_distance_of_two_chains() {
    let cells = Cells::new(&PAPER);
    let data = Regression::draw(23, 6, &mut cells.stream("instance")).unwrap();
    let clipped = data.minimiser.iter().filter(|w| w.abs() > GRID.limit);
    assert!((1..6).contains(&clipped.count()));

    let nearest = |w: &f64| minimum((-8..8).map(|k| libm::pow(w - f64::from(k) / 16.0, 2.0)));
    let grid_point: f64 = data.minimiser.iter().map(nearest).sum();
    // Four per decade, from T/100 to T.
    let checkpoints = [3, 5, 9, 17, 30, 53, 95, 169, 300];

    for (estimate, name, rounding) in [
        ("average", "stochastic", Rounding::Stochastic),
        ("iterate", "stochastic", Rounding::Stochastic),
        ("coarse-average", "stochastic", Rounding::Stochastic),
        ("average", "nearest", Rounding::Nearest),
        ("average", "none", Rounding::None),
    ] {
        let chains = [0, 1].map(|chain| estimates(&cells, &data, rounding, estimate, chain));
        let axes = format!("{LEAST_SQUARES} estimate={estimate} rounding={name}");
        let metrics = cells.run("least-squares", &axes, &checkpoints);

        for t in checkpoints {
            let error = |k: usize| squared_distance(&chains[k][t as usize - 1], &data.minimiser);
            let distance = f64::midpoint(error(0), error(1));
            metrics.assert_at(t, "distance", distance);
            metrics.assert_at(t, "grid-point", grid_point);
            metrics.assert_at(t, "against-grid", distance / grid_point);
        }
    }
}
