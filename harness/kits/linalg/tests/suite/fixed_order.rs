//! The factorisations of `harness-numerics` and `kit-spectra` against faer's.

use harness_numerics::dense::{self, LeastSquares};
use harness_numerics::normal::normal_vector;
use harness_testkit::near;
use kit_linalg::{
    LinalgError, cholesky, least_squares, qr, solve, solve_positive_definite, symmetric_eigen,
};
use kit_spectra::{Matrix, orthonormal, tridiagonalise};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use crate::{ORDERS, gaussian, positive_definite};

#[test]
fn cholesky_and_elimination() -> Result<(), LinalgError> {
    for order in ORDERS {
        let (a, b) = (positive_definite(order).entries, gaussian(order, 1).entries);
        let factor = dense::cholesky(&a, order).expect("positive definite");
        near(&factor, &cholesky(&a, order)?, 1e-12);
        let mut x = b.clone();
        assert!(dense::solve_positive_definite(&a, &mut x));
        near(&x, &solve_positive_definite(&a, &b)?, 1e-12);
        let (a, mut x) = (gaussian(order, order).entries, b.clone());
        assert!(dense::solve_square(&mut a.clone(), &mut x));
        near(&x, &solve(&a, &b)?, 1e-9);
    }
    Ok(())
}

#[test]
fn householder_and_gram_schmidt() -> Result<(), LinalgError> {
    for order in ORDERS {
        let (rows, rng) = (2 * order, ChaCha8Rng::seed_from_u64(1));
        let wide = Matrix::new(rows, normal_vector(&mut rng.clone(), 1.0, rows * order));
        let (tall, b) = (wide.transposed().entries, gaussian(rows, 1).entries);
        let mut solver = LeastSquares::new(rows, 1e-13);
        assert!(wide.entries.chunks(rows).all(|column| solver.push(column)));
        near(&solver.solve(&b), &least_squares(&tall, order, &b)?, 1e-12);
        let shortest = least_squares(&wide.entries, rows, &b[..order])?;
        near(&solver.shortest_solution(&b[..order]), &shortest, 1e-12);
        let basis = orthonormal(order, rows, &mut rng.clone()).transposed();
        near(&basis.entries, &qr(&tall, rows, order)?.q, 1e-12);
    }
    Ok(())
}

#[test]
fn jacobi_and_tridiagonalisation() -> Result<(), LinalgError> {
    for order in ORDERS {
        let mut a = positive_definite(order);
        let expected = symmetric_eigen(&a.entries, order)?.values;
        let singular = a.svd().values;
        let tridiagonal = tridiagonalise(&mut a.entries, &mut vec![1.0; order]);
        for mut found in [singular, tridiagonal.eigenvalues(&mut [])] {
            found.sort_by(f64::total_cmp);
            near(&found, &expected, 1e-9);
        }
    }
    Ok(())
}
