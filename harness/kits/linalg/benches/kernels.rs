//! The fixed-order factorisations against faer in `f64`, and against this kit.

use faer::linalg::solvers::{Solve, SolveLstsq};
use faer::{ColRef, MatRef, Side};
use harness_numerics::dense::{self, LeastSquares};
use harness_numerics::normal::normal_vector;
use harness_tools::criterion::{Criterion, Throughput, criterion_group, criterion_main};
use kit_spectra::{Matrix, orthonormal, tridiagonalise};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

/// Times implementations of one operation on matrices of order `n`. An element is one of n³.
macro_rules! compare {
    ($criterion:ident, $operation:literal, $n:ident, $($name:literal => $code:expr),+ $(,)?) => {
        let mut group = $criterion.benchmark_group(concat!("linalg/", $operation));
        group.throughput(Throughput::Elements($n.pow(3) as u64));
        $(group.bench_function(format!("n={}/{}", $n, $name), |bencher| bencher.iter(|| $code));)+
        group.finish();
    };
}

fn factorisations(criterion: &mut Criterion) {
    let rng = &mut ChaCha8Rng::seed_from_u64(1);
    for n in [10, 200] {
        let root = Matrix::new(2 * n, normal_vector(rng, 1.0, 2 * n * n));
        let (matrix, b) = (root.times(&root.transposed()), normal_vector(rng, 1.0, n));
        let a = &matrix.entries;
        let (view, target) = (
            MatRef::from_column_major_slice(a, n, n),
            ColRef::from_slice(&b),
        );
        compare!(criterion, "Cholesky", n,
            "fixed order" => dense::cholesky(a, n),
            "faer" => view.llt(Side::Lower),
            "kit" => kit_linalg::cholesky(a, n),
        );
        compare!(criterion, "solve", n,
            "fixed order" => dense::solve_square(&mut a.clone(), &mut b.clone()),
            "faer" => view.partial_piv_lu().solve(target),
        );
        compare!(criterion, "least squares", n,
            "fixed order" => {
                let mut solver = LeastSquares::new(n, 0.0);
                a.chunks(n).all(|column| solver.push(column)).then(|| solver.solve(&b))
            },
            "faer" => view.qr().solve_lstsq(target),
            "kit" => kit_linalg::least_squares(a, n, &b),
        );
        compare!(criterion, "random basis", n,
            "fixed order" => orthonormal(n, n, rng),
            "faer" => MatRef::from_column_major_slice(&normal_vector(rng, 1.0, n * n), n, n).qr().compute_Q(),
        );
        compare!(criterion, "SVD", n, "fixed order" => matrix.svd(), "faer" => view.svd());
        compare!(criterion, "eigenvalues", n,
            "fixed order" => tridiagonalise(&mut a.clone(), &mut b.clone()).eigenvalues(&mut []),
            "faer" => view.self_adjoint_eigenvalues(Side::Lower),
        );
        compare!(criterion, "eigenvectors", n,
            "faer" => view.self_adjoint_eigen(Side::Lower),
            "kit" => kit_linalg::symmetric_eigen(a, n),
        );
    }
}

criterion_group!(benches, factorisations);
criterion_main!(benches);
