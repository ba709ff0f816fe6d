//! Selects the instruction set of the passes, which gain from AVX-512.
//!
//! pulp's feature for it would also widen every loop of faer. `multiversion` leaves out the processors before Ice Lake,
//! which lower their clock rate for these instructions.

use harness_numerics::kernels::vectorised_call;
use harness_numerics::real::Real;
use multiversion::multiversion;
use multiversion::target::match_target;

/// Like [`vectorised_call`], but uses AVX-512 if the processor has it.
#[inline]
#[multiversion(targets("x86_64+avx512f"))]
pub(crate) fn widest_call<R, F: FnMut() -> R>(code: F) -> R {
    match_target! {
        "x86_64+avx512f" => {
            let mut code = code;
            code()
        },
        _ => vectorised_call(code),
    }
}

/// Sets s ← tanh(z). With AVX-512, one loop is faster than the stages of `tanh_in_place`.
#[inline]
#[multiversion(targets("x86_64+avx512f"))]
pub(super) fn tanh<T: Real>(z: &[T], s: &mut [T]) {
    match_target! {
        "x86_64+avx512f" => {
            for (s, z) in s.iter_mut().zip(z) {
                *s = z.tanh();
            }
        },
        _ => {
            s.copy_from_slice(z);
            T::tanh_in_place(s);
        },
    }
}
