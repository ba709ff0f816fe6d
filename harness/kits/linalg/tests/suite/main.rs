//! Closed forms, invariants, and the hand-written factorisations against faer.

mod fixed_order;
mod ordered;

use std::f64::consts::PI;

use harness_numerics::normal::normal_vector;
use harness_testkit::near;
use kit_linalg::{
    LinalgError, cholesky, least_squares, qr, solve, solve_positive_definite, symmetric_eigen,
};
use kit_spectra::Matrix;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

/// Orders on both sides of the sizes at which faer changes its algorithms.
const ORDERS: [usize; 8] = [1, 2, 3, 8, 17, 33, 65, 140];

fn gaussian(rows: usize, columns: usize) -> Matrix {
    let rng = &mut ChaCha8Rng::seed_from_u64((1000 * rows + columns) as u64);
    Matrix::new(columns, normal_vector(rng, 1.0, rows * columns))
}

fn positive_definite(order: usize) -> Matrix {
    let root = gaussian(order, 2 * order);
    root.times(&root.transposed())
}

/// Returns the Laplacian of a cycle, most of whose eigenvalues are double.
fn cycle(order: usize) -> Matrix {
    let mut matrix = Matrix::new(order, vec![0.0; order * order]);
    for node in 0..order {
        for (offset, weight) in [(0, 2.0), (1, -1.0), (order - 1, -1.0)] {
            matrix.row_mut(node)[(node + offset) % order] += weight;
        }
    }
    matrix
}

#[test]
fn closed_forms_are_exact() {
    // A multiple of the Hilbert matrix, whose condition number of 1.5e10 would cost `f64` ten digits.
    let entry = |index: u32| f64::from(360_360 / (index / 8 + index % 8 + 1));
    let hilbert = Matrix::new(8, (0..64).map(entry).collect());
    let x = vec![1.0, -2.0, 0.0, 4.0, 0.5, 0.0, 7.0, -8.0];
    let b = hilbert.times(&Matrix::new(1, x.clone())).entries;
    assert_eq!(solve(&hilbert.entries, &b), Ok(x.clone()));
    assert_eq!(solve_positive_definite(&hilbert.entries, &b), Ok(x));
    assert_eq!(
        cholesky(&[4.0, 99.0, 2.0, 10.0], 2),
        Ok(vec![2.0, 0.0, 1.0, 3.0])
    );
    assert_eq!(least_squares(&[1.0; 3], 1, &[1.0, 2.0, 6.0]), Ok(vec![3.0]));
    assert_eq!(
        least_squares(&[1.0; 3], 1, &[1.0, 2.0, -3.0]),
        Ok(vec![0.0])
    );
    assert_eq!(least_squares(&[3.0, 4.0], 2, &[25.0]), Ok(vec![3.0, 4.0]));
    let values = symmetric_eigen(&[2.0, 99.0, 1.0, 2.0], 2).map(|eigen| eigen.values);
    assert_eq!(values, Ok(vec![1.0, 3.0]));
}

/// Reversing the rows changes every rounding error, as another processor would.
#[test]
fn the_order_of_summation_changes_no_bit() {
    let reversed = |a: &Matrix| a.select(&(0..a.rows).rev().collect::<Vec<_>>()).entries;
    for order in ORDERS {
        let (a, b) = (gaussian(order + 5, order), gaussian(order + 5, 1));
        let x = least_squares(&a.entries, order, &b.entries).expect("full rank");
        assert_eq!(least_squares(&reversed(&a), order, &reversed(&b)), Ok(x));
        let [first, second] = [&a.entries, &reversed(&a)]
            .map(|entries| qr(entries, a.rows, order).expect("full rank"));
        let (q, r) = (Matrix::new(order, first.q), Matrix::new(order, first.r));
        near(&q.times(&r).entries, &a.entries, 1e-13);
        assert_eq!((second.q, second.r), (reversed(&q), r.entries));
    }
}

#[test]
fn repeated_eigenvalues_get_a_reproducible_orthonormal_basis() {
    for order in ORDERS {
        let mut matrix = cycle(order);
        let eigen = symmetric_eigen(&matrix.entries, order).expect("symmetric");
        let value =
            |k: usize| 2.0 - 2.0 * libm::cos(2.0 * PI * k.div_ceil(2) as f64 / order as f64);
        near(
            &eigen.values,
            &(0..order).map(value).collect::<Vec<_>>(),
            1e-14,
        );
        let vectors = Matrix::new(order, eigen.vectors);
        let mut diagonal = Matrix::identity(order);
        near(
            &vectors.times(&vectors.transposed()).entries,
            &diagonal.entries,
            1e-14,
        );
        diagonal = diagonal.scaled(&eigen.values);
        near(
            &vectors.times(&matrix).entries,
            &diagonal.times(&vectors).entries,
            1e-14,
        );
        // A multiple has the same eigenvectors, and other rounding errors.
        matrix.entries.iter_mut().for_each(|entry| *entry *= 7.0);
        let again = symmetric_eigen(&matrix.entries, order).expect("symmetric");
        assert_eq!(again.vectors, vectors.entries, "order {order}");
    }
}

#[test]
fn a_complete_graph_has_one_large_eigenspace() {
    let entry = |index: usize| if index.is_multiple_of(71) { 69.0 } else { -1.0 };
    let eigen = symmetric_eigen(&(0..4900).map(entry).collect::<Vec<_>>(), 70);
    let expected = [vec![0.0], vec![70.0; 69]].concat();
    assert_eq!(eigen.map(|eigen| eigen.values), Ok(expected));
}

#[test]
fn invalid_matrices_are_refused_and_empty_ones_are_not() {
    let b = [1.0, 1.0];
    for singular in [
        [0.0; 4],
        [0.0, 0.0, 0.0, 1.0],
        [3.0; 4],
        [0.1, 0.3, 0.3, 0.9],
    ] {
        assert_eq!(solve(&singular, &b), Err(LinalgError::RankDeficient));
        assert_eq!(
            cholesky(&singular, 2),
            Err(LinalgError::NotPositiveDefinite)
        );
    }
    assert_eq!(qr(&b, 1, 2), Err(LinalgError::RankDeficient));
    for entry in [f64::NAN, f64::INFINITY, 1e200, 1e-200] {
        assert_eq!(symmetric_eigen(&[entry], 1), Err(LinalgError::Range));
    }
    let error = solve(&[1.0; 3], &b).expect_err("one entry short");
    assert_eq!(error.to_string(), "expected 2 × 2 entries, found 3");
    let values = symmetric_eigen(&[], 0).map(|eigen| eigen.values);
    for empty in [solve(&[], &[]), cholesky(&[], 0), values] {
        assert_eq!(empty, Ok(Vec::new()));
    }
}
