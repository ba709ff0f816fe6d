//! faer's factorisations without blocking. Its matrix–matrix product panics on double-double numbers
//! (faer 0.24.4), so the high-level functions fail above a few dozen rows.

use faer::diag::Diag;
use faer::dyn_stack::{MemBuffer, MemStack};
use faer::linalg::cholesky::llt::factor::{LltParams, LltRegularization, cholesky_in_place};
use faer::linalg::evd::tridiag::tridiag_in_place;
use faer::linalg::evd::{SelfAdjointEvdParams, tridiagonal_self_adjoint_evd};
use faer::linalg::householder::apply_block_householder_sequence_on_the_left_in_place_with_conj as reflect;
use faer::linalg::qr::no_pivoting::factor::qr_in_place;
use faer::linalg::temp_mat_scratch;
use faer::{Auto, Conj, Mat, MatRef, Par, Spec, fx128};

/// Returns scratch space for sixteen vectors, which is more than any function here needs.
fn scratch(length: usize) -> MemBuffer {
    MemBuffer::new(temp_mat_scratch::<fx128>(length, 1).array(16))
}

/// Returns the product, column by column.
pub(crate) fn product(left: MatRef<'_, fx128>, right: MatRef<'_, fx128>) -> Mat<fx128> {
    let mut product = Mat::zeros(left.nrows(), right.ncols());
    for (mut out, column) in product.col_iter_mut().zip(right.col_iter()) {
        out.copy_from(left * column);
    }
    product
}

/// Returns the thin factors Q and R of a matrix with no more columns than rows.
pub(crate) fn qr(a: MatRef<'_, fx128>) -> [Mat<fx128>; 2] {
    let (rows, columns) = a.shape();
    let mut packed = a.to_owned();
    let mut scales = Mat::zeros(1, columns);
    let mut buffer = scratch(rows);
    let stack = MemStack::new(&mut buffer);
    qr_in_place(
        packed.as_mut(),
        scales.as_mut(),
        Par::Seq,
        stack,
        Spec::default(),
    );

    // `packed` now holds R, and below it the reflections whose product is Q.
    let mut q = Mat::identity(rows, columns);
    let mut r = Mat::zeros(columns, columns);
    reflect(
        packed.as_ref(),
        scales.as_ref(),
        Conj::No,
        q.as_mut(),
        Par::Seq,
        stack,
    );
    r.copy_from_triangular_upper(packed.subrows(0, columns));
    [q, r]
}

/// Returns the lower Cholesky factor, or `None` if a pivot is not positive.
pub(crate) fn cholesky(a: MatRef<'_, fx128>) -> Option<Mat<fx128>> {
    let order = a.nrows();
    let mut parameters: LltParams = Auto::<fx128>::auto();
    parameters.recursion_threshold = usize::MAX;

    // Row-major storage selects the kernel that has no limit on the order.
    let mut upper = Mat::zeros(order, order);
    upper.copy_from_triangular_upper(a.transpose());

    let mut buffer = scratch(order);
    let stack = MemStack::new(&mut buffer);
    cholesky_in_place(
        upper.transpose_mut(),
        LltRegularization::default(),
        Par::Seq,
        stack,
        parameters.into(),
    )
    .ok()?;
    Some(upper.transpose().to_owned())
}

/// Returns the ascending eigenvalues of a non-empty symmetric matrix, and its eigenvectors as columns.
pub(crate) fn eigen(mut a: Mat<fx128>) -> Option<(Diag<fx128>, Mat<fx128>)> {
    let order = a.nrows();
    let mut scales = Mat::zeros(1, order - 1);
    let mut buffer = scratch(order);
    let stack = MemStack::new(&mut buffer);
    tridiag_in_place(
        a.as_mut(),
        scales.as_mut(),
        Par::Seq,
        stack,
        Spec::default(),
    );

    let below = a.submatrix(1, 0, order - 1, order - 1);
    let mut parameters: SelfAdjointEvdParams = Auto::<fx128>::auto();
    parameters.recursion_threshold = usize::MAX;
    let mut values = Diag::zeros(order);
    let mut vectors = Mat::zeros(order, order);
    tridiagonal_self_adjoint_evd(
        a.diagonal(),
        below.diagonal(),
        values.as_mut(),
        Some(vectors.as_mut()),
        Par::Seq,
        stack,
        parameters.into(),
    )
    .ok()?;

    // Undo the reflections that made the matrix tridiagonal.
    let rest = vectors.subrows_mut(1, order - 1);
    reflect(below, scales.as_ref(), Conj::No, rest, Par::Seq, stack);
    Some((values, vectors))
}
