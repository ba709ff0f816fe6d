//! Vector and matrix products with a fixed summation order.
//!
//! A dot product uses eight interleaved partial sums, added pairwise, regardless of the SIMD width,
//! and never uses FMA. Results are therefore bit-identical on every CPU and safe to use inside
//! iterations. Matrices are row-major slices.
//!
//! Use the functions in [`inlined`] inside loops that [`vectorised`] already compiles for wide
//! SIMD. The other functions select the SIMD width on each call.

use multiversion::multiversion;
use multiversion::target::match_target;
use pulp::Arch;
/// A computation that is compiled once per SIMD width. Mark its `call` method `#[inline(always)]`.
/// For a closure, use [`vectorised_call`].
pub use pulp::NullaryFnOnce as Code;

/// Number of partial sums of a dot product.
const LANES: usize = 8;

/// Number of matrix rows processed together.
const ROWS: usize = 4;

/// Runs `code` compiled for this CPU's SIMD, up to AVX2. Everything it calls must be inlined.
#[inline]
pub fn vectorised<R>(code: impl Code<Output = R>) -> R {
    Arch::new().dispatch(code)
}

/// Like [`vectorised`], but for a closure, which must be marked `#[inline(always)]`.
///
/// The closure is called by reference, because the shim that calls it by value is not inlined and
/// would be compiled for the narrowest SIMD width.
#[inline]
pub fn vectorised_call<R>(code: impl FnMut() -> R) -> R {
    struct ByReference<F>(F);

    impl<R, F: FnMut() -> R> Code for ByReference<F> {
        type Output = R;

        #[expect(
            clippy::inline_always,
            reason = "must be inlined into what is compiled for wider vectors"
        )]
        #[inline(always)]
        fn call(mut self) -> R {
            (self.0)()
        }
    }

    vectorised(ByReference(code))
}

/// Like [`vectorised_call`], but uses AVX-512 if the processor has it. The code is compiled once more.
///
/// pulp's feature for AVX-512 would also widen every loop of faer. The target names the five extensions that every
/// server processor with AVX-512 has had since Skylake.
#[inline]
#[multiversion(targets("x86_64+avx512f+avx512bw+avx512cd+avx512dq+avx512vl+bmi1+bmi2"))]
pub fn widest_call<R, F: FnMut() -> R>(code: F) -> R {
    match_target! {
        "x86_64+avx512f" => {
            let mut code = code;
            code()
        },
        _ => vectorised_call(code),
    }
}

/// Starts loading `values` into the cache, for code that will soon need them. It changes no result, and
/// does nothing on processors other than x86-64.
#[inline]
pub fn prefetch<T>(values: &[T]) {
    #[cfg(target_arch = "x86_64")]
    if let Some(simd) = pulp::x86::V1::try_new() {
        const LINE_BYTES: usize = 64;
        let start = values.as_ptr().cast::<i8>();
        for line in 0..size_of_val(values).div_ceil(LINE_BYTES) {
            let address = start.wrapping_add(line * LINE_BYTES);
            simd.sse
                ._mm_prefetch::<{ std::arch::x86_64::_MM_HINT_T0 }>(address);
        }
    }
    #[cfg(not(target_arch = "x86_64"))]
    let _ = values;
}

/// Kernels to be inlined into a vectorised loop.
pub mod inlined {
    #![expect(
        clippy::inline_always,
        reason = "must be inlined into loops that are compiled for wider vectors"
    )]

    use super::{LANES, ROWS};

    /// Returns Σ xᵢ yᵢ over the shorter of the two lengths.
    #[inline(always)]
    pub fn dot(x: &[f64], y: &[f64]) -> f64 {
        let length = x.len().min(y.len());
        let (x_blocks, x_rest) = x[..length].as_chunks::<LANES>();
        let (y_blocks, y_rest) = y[..length].as_chunks::<LANES>();
        let mut sums = [0.0; LANES];
        for (x_block, y_block) in x_blocks.iter().zip(y_blocks) {
            for lane in 0..LANES {
                sums[lane] += x_block[lane] * y_block[lane];
            }
        }
        finish(sums, x_rest, y_rest)
    }

    /// Computes y ← y + a x over the shorter of the two lengths.
    #[inline(always)]
    pub fn axpy(a: f64, x: &[f64], y: &mut [f64]) {
        for (y, x) in y.iter_mut().zip(x) {
            *y += a * x;
        }
    }

    /// Computes out ← A x for A of shape `(out.len(), x.len())`. Each entry is a [`dot`].
    #[inline(always)]
    pub fn matrix_vector(matrix: &[f64], x: &[f64], out: &mut [f64]) {
        let columns = x.len();
        if columns == 0 {
            return out.fill(0.0);
        }

        let (pairs, rest) = out.as_chunks_mut::<2>();
        let (first, last) = matrix.split_at((2 * pairs.len() * columns).min(matrix.len()));
        for (pair, rows) in pairs.iter_mut().zip(first.chunks_exact(2 * columns)) {
            let (upper, lower) = rows.split_at(columns);
            *pair = two_dots(upper, lower, x);
        }
        for (out, row) in rest.iter_mut().zip(last.chunks_exact(columns)) {
            *out = dot(row, x);
        }
    }

    /// Computes the [`dot`] of two rows with `x`, interleaved to hide latency. All three slices
    /// must have the same length.
    #[inline(always)]
    fn two_dots(upper: &[f64], lower: &[f64], x: &[f64]) -> [f64; 2] {
        let (upper_blocks, upper_rest) = upper.as_chunks::<LANES>();
        let (lower_blocks, lower_rest) = lower.as_chunks::<LANES>();
        let (x_blocks, x_rest) = x.as_chunks::<LANES>();

        let (mut a, mut b) = ([0.0; LANES], [0.0; LANES]);
        for ((upper, lower), x) in upper_blocks.iter().zip(lower_blocks).zip(x_blocks) {
            for lane in 0..LANES {
                a[lane] += upper[lane] * x[lane];
            }
            for lane in 0..LANES {
                b[lane] += lower[lane] * x[lane];
            }
        }
        [finish(a, upper_rest, x_rest), finish(b, lower_rest, x_rest)]
    }

    /// Adds the remainder elements to the partial sums of a [`dot`] and reduces them.
    #[inline(always)]
    fn finish(mut sums: [f64; LANES], x_rest: &[f64], y_rest: &[f64]) -> f64 {
        // A loop of fixed length keeps the sums in registers. Reloading them would take longer than a short product.
        // Without the outer test, a multiple of eight entries would pay for a test in each lane.
        if !x_rest.is_empty() {
            for (lane, sum) in sums.iter_mut().enumerate() {
                if let (Some(x), Some(y)) = (x_rest.get(lane), y_rest.get(lane)) {
                    *sum += x * y;
                }
            }
        }
        ((sums[0] + sums[1]) + (sums[2] + sums[3])) + ((sums[4] + sums[5]) + (sums[6] + sums[7]))
    }

    /// Computes out ← Aᵀ y for A of shape `(y.len(), out.len())`, summing in row order.
    #[inline(always)]
    pub fn transposed_vector(matrix: &[f64], y: &[f64], out: &mut [f64]) {
        out.fill(0.0);
        let columns = out.len().max(1);
        let (blocks, rest) = y.as_chunks::<ROWS>();
        let (first, last) = matrix.split_at((blocks.len() * ROWS * columns).min(matrix.len()));

        for ([a, b, c, d], rows) in blocks.iter().zip(first.chunks_exact(ROWS * columns)) {
            let (upper, lower) = rows.split_at(2 * columns);
            let (first, second) = upper.split_at(columns);
            let (third, fourth) = lower.split_at(columns);
            let upper = first.iter().zip(second);
            let lower = third.iter().zip(fourth);
            for (out, ((p, q), (r, s))) in out.iter_mut().zip(upper.zip(lower)) {
                *out = (((*out + a * p) + b * q) + c * r) + d * s;
            }
        }

        for (y, row) in rest.iter().zip(last.chunks_exact(columns)) {
            axpy(*y, row, out);
        }
    }
}

/// Returns Σ xᵢ yᵢ over the shorter of the two lengths.
pub fn dot(x: &[f64], y: &[f64]) -> f64 {
    vectorised_call(
        #[inline(always)]
        || inlined::dot(x, y),
    )
}

/// Computes y ← y + a x over the shorter of the two lengths.
pub fn axpy(a: f64, x: &[f64], y: &mut [f64]) {
    vectorised_call(
        #[inline(always)]
        || inlined::axpy(a, x, y),
    );
}

/// Computes out ← A x for A of shape `(out.len(), x.len())`.
pub fn matrix_vector(matrix: &[f64], x: &[f64], out: &mut [f64]) {
    vectorised_call(
        #[inline(always)]
        || inlined::matrix_vector(matrix, x, out),
    );
}

/// Computes out ← Aᵀ y for A of shape `(y.len(), out.len())`, summing in row order.
pub fn transposed_vector(matrix: &[f64], y: &[f64], out: &mut [f64]) {
    vectorised_call(
        #[inline(always)]
        || inlined::transposed_vector(matrix, y, out),
    );
}

/// Returns the squared Euclidean norm ‖x‖².
pub fn squared_norm(x: &[f64]) -> f64 {
    dot(x, x)
}

/// Returns the Euclidean norm ‖x‖.
pub fn norm(x: &[f64]) -> f64 {
    squared_norm(x).sqrt()
}
