//! The experiments on random matrices and convolutions.

use std::f64::consts::PI;

use harness_numerics::kernels::norm;
use harness_numerics::normal::normal_vector;
use harness_testkit::{Cells, near};
use kit_spectra::Matrix;
use libm::cbrt;
use lipschitz_seqlip::PAPER;
use lipschitz_seqlip::chain::Chain;
use lipschitz_seqlip::convolution::{Convolution, Linear};
use lipschitz_seqlip::interface::Interface;
use lipschitz_seqlip::networks::spiked;
use lipschitz_seqlip::released::released_function;

use super::naive::{corrected, estimate, max_over_patterns, theorem};
use crate::{climbed, gaussian, seeded_rng};

/// fₙ = ½n·cₙ² + ½cₙ in five dimensions, where c₅ = 3/8.
const F_5: f64 = 69.0 / 128.0;

fn gaussian_pairs(cells: &Cells, width: usize, count: usize) -> Vec<[Matrix; 2]> {
    let mut rng = cells.stream("matrices");
    let mut draw = || Matrix::new(width, normal_vector(&mut rng, 1.0, width * width));
    (0..count).map(|_| [draw(), draw()]).collect()
}

#[test]
fn a_spiked_matrix_has_one_singular_value_above_the_others() {
    let matrix = spiked(5, 3, 0.2, &mut seeded_rng(1)).matrix();
    assert_eq!((matrix.rows, matrix.columns), (5, 3));
    near(&matrix.svd().values, &[1.0, 0.2, 0.2], 1e-12);
}

#[test]
fn the_exact_search_finds_the_maxima_that_the_greedy_one_misses() {
    let mut misses = 0;
    for seed in 0..100 {
        let pair = [gaussian(9, 4, seed), gaussian(3, 9, seed + 100)];
        let interface = Interface::new(pair[1].transposed(), pair[0].clone());
        let expected = [max_over_patterns(&pair), climbed(&interface, false)];

        near(&[interface.exact(), interface.greedy()], &expected, 1e-9);
        misses += u32::from(expected[1] < 0.9999 * expected[0]);
    }
    assert!(misses >= 10, "{misses}");
}

#[test]
fn a_violation_is_a_value_below_the_exact_constant() {
    let cells = Cells::new(&PAPER);
    let pairs = gaussian_pairs(&cells, 4, 150);
    let released: fn(&[Matrix]) -> f64 =
        |pair| released_function(&Chain::new(pair)).expect("full rank");

    for (name, function) in [("released", released), ("corrected", corrected)] {
        let ratios: Vec<f64> = pairs
            .iter()
            .map(|pair| function(pair) / max_over_patterns(pair))
            .collect();
        let violations = ratios.iter().filter(|ratio| **ratio < 1.0).count();
        assert_eq!(violations > 0, name == "released");

        let metrics = cells.run(
            "released-two-layers",
            &format!("function={name} width=4 networks=150"),
            &[],
        );
        metrics.assert("violations", violations as f64 / 150.0);
        metrics.assert(
            "smallest-ratio",
            ratios.into_iter().fold(f64::INFINITY, f64::min),
        );
    }
}

#[test]
fn each_depth_has_the_bounds_of_its_whole_network() {
    let cells = Cells::new(&PAPER);
    let axes = "width=5 layers=4 second-value=0.2 bases=own second-terms=true";
    let run = |change: &str| cells.run("independent-bases", &format!("{axes} {change}"), &[4]);
    let (metrics, rank_one) = (run(""), run("second-terms=false"));

    // Every layer has norm 1, and new layers are inserted before the output.
    let mut rng = cells.stream("matrices");
    let mut maps = vec![spiked(1, 5, 0.2, &mut rng).matrix()];
    for (depth, inputs) in [(2, 2), (3, 5), (4, 5)] {
        maps.insert(maps.len() - 1, spiked(5, inputs, 0.2, &mut rng).matrix());
        metrics.assert_at(depth, "seqlip", estimate(&maps, 5, Interface::greedy));
        metrics.assert_at(depth, "theorem", theorem(&maps));
        rank_one.assert_at(depth, "theorem", estimate(&maps, 1, Interface::exact));
    }
    metrics.assert_at(3, "law", F_5 * F_5);
    metrics.assert_at(3, "limit", 1.0 / (PI * PI));

    let greedy = estimate(&maps, 5, Interface::greedy);
    metrics.assert("seqlip-over-law", cbrt(greedy) / F_5);
    metrics.assert("theorem-over-law", cbrt(theorem(&maps)) / F_5);
    metrics.assert("seqlip-over-theorem", greedy / theorem(&maps));
    run("bases=aligned").assert_at(4, "seqlip", 1.0);
}

/// Returns 1 − ‖Av‖/(‖A‖·‖v‖) for v = (AᵀA)ᵏ·start and k = 0, …, 60.
fn power_errors(map: &mut Convolution, mut v: Vec<f64>) -> Vec<f64> {
    let exact = map.norm();
    let mut image = v.clone();
    let mut errors = Vec::new();
    for _ in 0..=60 {
        map.apply(&v, &mut image);
        errors.push(1.0 - norm(&image) / (exact * norm(&v)));
        map.pull_back(&image, &mut v);
    }
    errors
}

#[test]
fn iterations_are_counted_to_one_per_cent_for_each_kernel() {
    let cells = Cells::new(&PAPER);
    let (mut kernels, mut starts) = (cells.stream("matrices"), cells.stream("weights"));
    let mut reshaped_error = 0.0;
    let errors = [(); 3].map(|()| {
        let kernel = Matrix::new(4 * 9, normal_vector(&mut kernels, 1.0, 4 * 4 * 9));
        let mut map = Convolution::new(kernel.entries.clone(), 4, 5);
        reshaped_error += (kernel.norm() / map.norm() - 1.0).abs() / 3.0;
        power_errors(&mut map, normal_vector(&mut starts, 1.0, 4 * 5 * 5))
    });

    // The errors decrease, so those above the target come first.
    let counts = errors
        .each_ref()
        .map(|errors| errors.iter().filter(|error| **error > 0.01).count());
    assert!(
        counts.iter().all(|count| (3..60).contains(count)),
        "{counts:?}"
    );

    let run = |axes: &str, steps: &[u64]| {
        cells.run("convolutions", &format!("side=5 kernels=3 {axes}"), steps)
    };
    let metrics = run("reshaped-kernel=false", &[7, 60]);
    metrics.assert("rounds-needed", counts.iter().sum::<usize>() as f64 / 3.0);
    metrics.assert_at(
        7,
        "error",
        errors.iter().map(|errors| errors[7] / 3.0).sum(),
    );
    run("reshaped-kernel=false", &[2]).assert("rounds-needed", 2.0);
    run("reshaped-kernel=true", &[2]).assert_at(2, "error", reshaped_error);
}
