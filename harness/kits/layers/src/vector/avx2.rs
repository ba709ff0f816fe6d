//! The instruction set of x86-64 processors with AVX2 and FMA.

use std::arch::x86_64::{__m128, __m256, _CMP_LT_OQ};

use pulp::NullaryFnOnce;
use pulp::bytemuck::cast;
use pulp::x86::V3;

use super::Cpu;
use crate::lanes::{LANES, Lanes};

#[derive(Clone, Copy)]
pub(crate) struct Avx2(V3);

impl Avx2 {
    #[inline]
    pub(crate) fn detect() -> Option<Self> {
        #[cfg(test)]
        if super::portable::FORCED.get() {
            return None;
        }
        V3::try_new().map(Self)
    }

    /// Runs `code` compiled for AVX2. It is called by reference, because the shim that calls a
    /// closure by value is not inlined.
    #[inline]
    pub(crate) fn run<R>(self, code: impl FnMut() -> R) -> R {
        struct ByReference<F>(F);

        impl<R, F: FnMut() -> R> NullaryFnOnce for ByReference<F> {
            type Output = R;

            #[inline(always)]
            fn call(mut self) -> R {
                (self.0)()
            }
        }

        self.0.vectorize(ByReference(code))
    }
}

macro_rules! on_both_halves {
    ($($method:ident($($operand:ident),*) = $set:ident.$intrinsic:ident;)*) => {$(
        #[inline(always)]
        fn $method(self, $($operand: Self::Raw),*) -> Self::Raw {
            [self.0.$set.$intrinsic($($operand[0]),*), self.0.$set.$intrinsic($($operand[1]),*)]
        }
    )*};
}

impl Cpu for Avx2 {
    type Raw = [__m256; 2];

    on_both_halves! {
        add(a, b) = avx._mm256_add_ps;
        sub(a, b) = avx._mm256_sub_ps;
        mul(a, b) = avx._mm256_mul_ps;
        div(a, b) = avx._mm256_div_ps;
        max(a, b) = avx._mm256_max_ps;
        sqrt(a) = avx._mm256_sqrt_ps;
        fma(a, b, c) = fma._mm256_fmadd_ps;
    }

    #[inline(always)]
    fn if_less(self, a: Self::Raw, b: Self::Raw, yes: Self::Raw, no: Self::Raw) -> Self::Raw {
        let avx = self.0.avx;
        [
            avx._mm256_blendv_ps(no[0], yes[0], avx._mm256_cmp_ps::<_CMP_LT_OQ>(a[0], b[0])),
            avx._mm256_blendv_ps(no[1], yes[1], avx._mm256_cmp_ps::<_CMP_LT_OQ>(a[1], b[1])),
        ]
    }

    #[inline(always)]
    fn shift_to_exponent(self, a: Self::Raw) -> Self::Raw {
        [
            cast(self.0.avx2._mm256_slli_epi32::<23>(cast(a[0]))),
            cast(self.0.avx2._mm256_slli_epi32::<23>(cast(a[1]))),
        ]
    }

    #[inline(always)]
    fn broadcast(self, value: f32) -> Self::Raw {
        [self.0.avx._mm256_set1_ps(value); 2]
    }

    #[inline(always)]
    fn transpose<'a>(self, row: impl Fn(usize) -> &'a Lanes, out: &mut [Lanes; LANES]) {
        let avx = self.0.avx;
        // Transpose the 16 × 16 matrix in tiles of eight rows and four columns.
        for half in 0..2 {
            let rows: [&Lanes; 8] = std::array::from_fn(|index| row(8 * half + index));
            for (quarter, out) in out.as_chunks_mut::<4>().0.iter_mut().enumerate() {
                // Each register holds four columns of two rows; shuffles transpose both blocks.
                let mut pairs = [avx._mm256_setzero_ps(); 4];
                for (index, pair) in pairs.iter_mut().enumerate() {
                    let low: __m128 = cast(rows[index].as_chunks::<4>().0[quarter]);
                    let high: __m128 = cast(rows[index + 4].as_chunks::<4>().0[quarter]);
                    *pair = avx._mm256_set_m128(high, low);
                }

                // Interleave adjacent rows: `a` and `b` hold columns 0 and 1, `c` and `d` the rest.
                let a = avx._mm256_unpacklo_ps(pairs[0], pairs[1]);
                let b = avx._mm256_unpacklo_ps(pairs[2], pairs[3]);
                let c = avx._mm256_unpackhi_ps(pairs[0], pairs[1]);
                let d = avx._mm256_unpackhi_ps(pairs[2], pairs[3]);
                // In each block, 0x44 takes both operands' first two values and 0xEE their last two.
                let columns = [
                    avx._mm256_shuffle_ps::<0x44>(a, b),
                    avx._mm256_shuffle_ps::<0xEE>(a, b),
                    avx._mm256_shuffle_ps::<0x44>(c, d),
                    avx._mm256_shuffle_ps::<0xEE>(c, d),
                ];

                for (out, column) in out.iter_mut().zip(columns) {
                    out.as_chunks_mut::<8>().0[half] = cast(column);
                }
            }
        }
    }
}
