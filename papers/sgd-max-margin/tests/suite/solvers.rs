//! The library's solvers and sparse SGD, against the experiments' solver and a naive loop.

use std::error::Error;

use harness_numerics::kernels::{axpy, dot, norm};
use harness_numerics::random::{shuffle, standard_normal, unit};
use harness_testkit::conformance::dataset;
use kit_tables::views::BREAST_CANCER;
use kit_tables::{Scaling, View};
use sgd_max_margin::fast::active_set::ActiveSet;
use sgd_max_margin::fast::coordinate_descent::CoordinateDescent;
use sgd_max_margin::method::{Dataset, Loss, Matrix, NoSeparator};
use sgd_max_margin::problems::separator::{Rows, separate};

use super::{close, seeded_rng, vectors_close};

/// Returns Gaussian rows with a fraction `density` of non-zero entries. The first entry is never zero,
/// and is positive if the rows are to be separable.
fn gaussian(count: usize, dimension: usize, density: f64, is_separable: bool) -> Rows {
    let rng = &mut seeded_rng(1);
    let entry = |index: usize| match (index % dimension, standard_normal(rng)) {
        (0, x) if is_separable => x.abs(),
        (0, x) => x,
        (_, x) if unit(rng) < density => x,
        _ => 0.0,
    };
    let values = (0..count * dimension).map(entry).collect();
    Rows { dimension, values }
}

/// Calls `check` with the rows as a dense matrix, and as a sparse one.
fn in_both_forms(rows: &Rows, check: impl Fn(Matrix<'_>)) {
    let (mut starts, mut columns, mut values) = (vec![0], Vec::new(), Vec::new());
    for row in rows.each() {
        for (column, value) in (0..).zip(row).filter(|(_, value)| value.abs() > 0.0) {
            columns.push(column);
            values.push(*value);
        }
        starts.push(values.len());
    }
    check(Matrix::Dense {
        dimension: rows.dimension,
        values: &rows.values,
    });
    check(Matrix::Sparse {
        dimension: rows.dimension,
        starts: &starts,
        columns: &columns,
        values: &values,
    });
}

fn solve(rows: Matrix<'_>) -> Result<ActiveSet, NoSeparator> {
    let mut solver = ActiveSet::new(rows);
    while !solver.step(rows)? {}
    Ok(solver)
}

#[test]
fn the_active_set_agrees_with_non_negative_least_squares() {
    for (count, dimension) in [(1, 1), (50, 1), (600, 6), (60, 30), (20, 80)] {
        let rows = gaussian(count, dimension, 0.5, true);
        let expected = separate(&rows).expect("separable");
        let support: Vec<usize> = expected.support.iter().map(|(row, _)| *row).collect();
        in_both_forms(&rows, |matrix| {
            let solver = solve(matrix).expect("separable");
            assert!(vectors_close(solver.weights(), &expected.weights, 1e-9));
            let mut found = solver.support().to_vec();
            found.sort_unstable();
            assert_eq!(found, support);
        });
    }
}

#[test]
fn inseparable_rows_get_a_convex_combination_that_vanishes() {
    let zeros = Rows {
        dimension: 2,
        values: vec![0.0; 4],
    };
    for rows in [gaussian(200, 5, 0.5, false), zeros] {
        in_both_forms(&rows, |matrix| {
            let Err(NoSeparator::Combination(z)) = solve(matrix) else {
                panic!("expected a certificate");
            };
            let mut sum = vec![0.0; rows.dimension];
            for (z, row) in z.iter().zip(rows.each()) {
                axpy(*z, row, &mut sum);
            }
            assert!(z.iter().all(|z| *z >= 0.0) && close(z.iter().sum(), 1.0, 1e-12));
            assert!(norm(&sum) < 1e-12);
        });
    }
}

#[test]
fn raw_breast_cancer_has_the_margin_that_scipy_finds() -> Result<(), Box<dyn Error>> {
    let view = View {
        scaling: Scaling::Raw,
        ..BREAST_CANCER
    };
    let rows = view.of(&dataset("breast-cancer")).absorbed();
    let data = Dataset::new(&rows, &[true; 569])?;
    let margin = data.margin(&data.max_margin_weights()?);
    assert!(close(margin, 4.137e-5, 2e-4), "{margin}");
    Ok(())
}

#[test]
fn coordinate_descent_agrees_with_non_negative_least_squares() {
    let rows = gaussian(60, 200, 0.05, true);
    let expected = separate(&rows).expect("separable");
    in_both_forms(&rows, |matrix| {
        let mut solver = CoordinateDescent::new(matrix);
        assert!((0..3000).any(|_| solver.pass(matrix)));
        assert!(vectors_close(solver.weights(), &expected.weights, 1e-8));
    });
}

#[test]
fn coordinate_descent_never_accepts_inseparable_rows() {
    let mut with_zero_row = gaussian(5, 20, 0.5, true);
    with_zero_row.values[..20].fill(0.0);
    for rows in [gaussian(50, 3, 1.0, false), with_zero_row] {
        in_both_forms(&rows, |matrix| {
            let mut solver = CoordinateDescent::new(matrix);
            assert!(!(0..300).any(|_| solver.pass(matrix)));
        });
    }
}

#[test]
fn the_smallest_margins_agree_with_the_naive_loop() {
    let rows = gaussian(30, 13, 0.3, false);
    for count in [0, 3, 4, 10] {
        let mut path = gaussian(count, 13, 1.0, false);
        let smallest = |w| rows.margins(w).into_iter().fold(f64::INFINITY, f64::min);
        let expected: Vec<f64> = path.each().map(smallest).collect();
        in_both_forms(&rows, |matrix| {
            let found = matrix.smallest_margins(&path.values);
            assert_eq!(found.len(), count);
            assert!(
                found
                    .iter()
                    .zip(&expected)
                    .all(|(a, b)| close(*a, *b, 1e-12))
            );
        });
        path.values.fill(f64::NAN);
        in_both_forms(&rows, |matrix| {
            let found = matrix.smallest_margins(&path.values);
            assert!(found.iter().all(|margin| margin.is_nan()));
        });
    }
}

#[test]
fn an_epoch_agrees_with_the_naive_loop() {
    // The last matrix is large enough to be prefetched.
    for (count, dimension) in [(1, 3), (100, 4), (45, 70), (7001, 20)] {
        let rows = gaussian(count, dimension, 0.3, true);
        let mut order: Vec<u32> = (0..count as u32).collect();
        shuffle(&mut seeded_rng(2), &mut order);
        for (loss, batch) in [
            (Loss::Logistic, 1),
            (Loss::Sigmoid, 7),
            (Loss::Logistic, 200),
        ] {
            let mut expected = vec![0.1; dimension];
            for indices in order.chunks(batch) {
                let start = expected.clone();
                for row in indices.iter().map(|index| rows.row(*index as usize)) {
                    axpy(0.01 * loss.pull(dot(row, &start)), row, &mut expected);
                }
            }
            in_both_forms(&rows, |matrix| {
                let mut found = vec![0.1; dimension];
                matrix.sgd_epoch(loss, 0.01, batch, &order, &mut found);
                assert!(vectors_close(&found, &expected, 1e-12), "{count}, {batch}");
            });
        }
    }
}
