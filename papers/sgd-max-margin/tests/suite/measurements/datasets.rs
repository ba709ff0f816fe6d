//! The random datasets have the shapes and distributions that their names promise.

use std::collections::BTreeSet;

use harness_numerics::kernels::{dot, norm};
use harness_numerics::spectrum::symmetric_eigenvalues;
use harness_testkit::near;
use libm::log;
use sgd_max_margin::problems::data::Instance;

use super::datasets;
use super::naive::add;

/// Returns the 1,600 datasets of 200 replicates, which must all differ.
fn sample(axes: &str) -> Vec<Instance> {
    let sets: Vec<Instance> = (0..200)
        .flat_map(|replicate| datasets(axes, replicate))
        .collect();
    let distinct: BTreeSet<u64> = sets
        .iter()
        .map(|set| norm(&set.rows.values).to_bits())
        .collect();
    assert_eq!(distinct.len(), 1600);
    sets
}

/// Asserts that independent values have this mean, within five standard errors.
#[track_caller]
fn assert_mean(values: &[f64], expected: f64) {
    let deviations: Vec<f64> = values.iter().map(|value| value - expected).collect();
    near(
        &[deviations.iter().sum::<f64>() / norm(&deviations)],
        &[0.0],
        5.0,
    );
}

/// Asserts that the values fill an interval, and are centred in it.
#[track_caller]
fn assert_fills(mut values: Vec<f64>, low: f64, high: f64) {
    values.sort_by(f64::total_cmp);
    near(
        &[values[0], values[values.len() - 1]],
        &[low, high],
        0.01 * (high - low),
    );
    assert_mean(&values, f64::midpoint(low, high));
}

/// Returns the eigenvalues of Σ cₙxₙxₙᵀ in increasing order, for pairs of n and cₙ.
fn spectrum(set: &Instance, terms: &[(usize, f64)]) -> Vec<f64> {
    let d = set.rows.dimension;
    let mut matrix = vec![0.0; d * d];
    for &(n, c) in terms {
        let x = set.rows.row(n);
        for (index, entry) in matrix.iter_mut().enumerate() {
            *entry += c * x[index / d] * x[index % d];
        }
    }
    symmetric_eigenvalues(&matrix, d).expect("finite")
}

#[test]
fn planted_data_have_their_support_and_curvatures() {
    let spanning = [(2, 2), (3, 3), (4, 4)];
    let smaller = [(2, 1), (3, 1), (3, 2), (4, 1), (4, 2), (4, 3)];
    for (data, expected_shapes, low, high) in [
        ("planted", &spanning[..], 0.5, 2.0),
        ("planted-part", &smaller[..], 0.5, 2.0),
        ("conflicting", &spanning[..], 4.0, 9.0),
    ] {
        let mut shapes = BTreeSet::new();
        let mut curvatures = Vec::new();
        for set in sample(&format!("data={data} dimension=4 rows=7")) {
            assert_eq!(set.rows.count(), 7);
            shapes.insert((set.rows.dimension, set.separator.support.len()));
            curvatures.extend(spectrum(&set, &set.separator.support));
        }
        assert_eq!(Vec::from_iter(shapes), expected_shapes);

        // The curvature is 1 along ŵ, and 0 outside the span of the support vectors.
        curvatures.retain(|value| *value > 1e-4 && (value - 1.0).abs() > 1e-4);
        assert_fills(
            curvatures.into_iter().map(log).collect(),
            log(low),
            log(high),
        );
    }
}

#[test]
fn planted_data_have_their_scale_multipliers_and_other_rows() {
    let sets = sample("data=planted dimension=2 rows=3");
    let each = |of: &dyn Fn(&Instance) -> f64| -> Vec<f64> { sets.iter().map(of).collect() };
    assert_fills(each(&|set| log(set.separator.margin)), -0.7, 0.7);

    // The ratio of two numbers from U(½, 3/2) has the mean ln 3, and is at most 3.
    let ratios = each(&|set| set.separator.support[0].1 / set.separator.support[1].1);
    assert_mean(&ratios, log(3.0));
    assert!(ratios.iter().all(|ratio| *ratio < 3.0));

    // In units of the margin, the third row lies at U(2, 3) along ŵ and at N(0, ¼) across it.
    assert_fills(
        each(&|set| dot(set.rows.row(2), &set.separator.weights)),
        2.0,
        3.0,
    );
    let squares = each(&|set| {
        let w_hat = &set.separator.weights;
        libm::pow(dot(set.rows.row(2), &[-w_hat[1], w_hat[0]]), 2.0)
    });
    assert_mean(&squares, 0.25);
}

#[test]
fn gaussian_data_have_random_shapes_and_standard_normal_entries() {
    let sets = sample("data=gaussian dimension=3");
    let shapes: BTreeSet<_> = sets
        .iter()
        .map(|set| (set.rows.dimension, set.rows.count()))
        .collect();
    let expected = (2..=3).flat_map(|d| (d + 2..=3 * d + 2).map(move |rows| (d, rows)));
    assert_eq!(shapes, expected.collect());

    // The teacher is random, so no direction is preferred.
    let first_entries: Vec<f64> = sets.iter().map(|set| set.rows.values[0]).collect();
    assert_mean(&first_entries, 0.0);
    let squares: Vec<f64> = sets
        .iter()
        .flat_map(|set| &set.rows.values)
        .map(|x| x * x)
        .collect();
    assert_mean(&squares, 1.0);

    // Half of a log-uniform distribution from 2 to 18 lies below 6.
    let sets = sample("data=gaussian dimension=17");
    let is_small: Vec<f64> = sets
        .iter()
        .step_by(8)
        .map(|set| f64::from(set.rows.dimension < 6))
        .collect();
    assert_mean(&is_small, 0.5);
}

fn furthest_row(set: &Instance) -> usize {
    let margin = |row: &usize| dot(set.rows.row(*row), &set.separator.weights);
    (0..set.rows.count())
        .max_by(|a, b| margin(a).total_cmp(&margin(b)))
        .expect("a row")
}

#[test]
fn contradicted_data_contain_the_heaviest_support_vector_negated() {
    let axes = "data=planted dimension=2 rows=8";
    let changed = datasets(&format!("{axes} change=contradicted"), 0);
    for (original, set) in datasets(axes, 0).iter().zip(changed.iter()) {
        let support = original.separator.support.iter();
        let (heaviest, _) = support.max_by(|a, b| a.1.total_cmp(&b.1)).expect("a row");
        let x = original.rows.row(*heaviest);
        let mut expected = original.rows.values.clone();
        expected[2 * furthest_row(original)..][..2].copy_from_slice(&[-x[0], -x[1]]);

        assert_eq!(set.rows.values, expected);
        let all_rows: Vec<_> = (0..set.rows.count()).map(|row| (row, 1.0)).collect();
        near(&[set.sigma], &[spectrum(set, &all_rows)[1].sqrt()], 1e-7);
    }
}

#[test]
fn a_touching_row_is_on_the_margin_and_outside_the_span_of_the_support() {
    let [original, touching] = ["none", "touching"].map(|change| {
        sample(&format!(
            "data=planted-part dimension=4 rows=6 change={change}"
        ))
    });
    let mut lengths = Vec::new();
    for (index, set) in original.iter().enumerate() {
        let replaced = furthest_row(set);
        let x = touching[index].rows.row(replaced);

        let w_hat = &set.separator.weights;
        let offset = add(x, -1.0 / dot(w_hat, w_hat), w_hat);
        for &(row, _) in &set.separator.support {
            near(&[dot(&offset, set.rows.row(row))], &[0.0], 1e-8);
        }
        lengths.push(norm(&offset));
    }
    assert_fills(lengths, 0.5, 1.5);
}
