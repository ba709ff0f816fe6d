//! Compiles the tiled product once per precision and instruction set, and selects the widest vectors
//! that the processor has and a row of the result fills.

/// One of pulp's instruction sets, which end at AVX2. `kernels::widest_call` gives the reason.
#[derive(Clone, Copy)]
struct Portable<S>(S);

/// AVX-512, as a closure that returns sum + a · b. Unlike a trait's method, a closure may call the
/// intrinsics of the function that defines it without `unsafe`.
#[cfg(target_arch = "x86_64")]
#[derive(Clone, Copy)]
struct Avx512<F>(F);

macro_rules! precision {
    (
        $module:ident, $number:ty,
        pulp: [$vector:ident, $splat:ident, $add:ident, $mul:ident],
        avx512: [$splat512:ident, $add512:ident, $mul512:ident]
    ) => {
        pub(crate) mod $module {
            use multiversion::multiversion;
            use multiversion::target::match_target;
            use pulp::{Arch, Scalar, WithSimd};

            #[cfg(target_arch = "x86_64")]
            use super::Avx512;
            use super::Portable;
            use crate::products::View;
            use crate::products::tiles::{Factors, Simd};

            const AVX512_LANES: usize = 64 / size_of::<$number>();

            /// Computes out ← out + left · right for row-major `right` and `out` with `columns` ≥ 1 columns.
            pub(crate) fn add_product(
                left: View<'_, $number>,
                right: &[$number],
                columns: usize,
                out: &mut [$number],
            ) {
                let factors = Factors {
                    left,
                    right,
                    columns,
                };
                if columns < AVX512_LANES {
                    portable(&factors, out);
                } else {
                    widest(&factors, out);
                }
            }

            #[multiversion(targets("x86_64+avx512f+avx512bw+avx512cd+avx512dq+avx512vl"))]
            fn widest(factors: &Factors<'_, $number>, out: &mut [$number]) {
                match_target! {
                    "x86_64+avx512f" => {
                        use std::arch::x86_64::{$add512, $mul512, $splat512};
                        use zerocopy::transmute;

                        let simd = Avx512(|sum: Wide, a: $number, b: Wide| -> Wide {
                            let product = $mul512($splat512(a), transmute!(b));
                            transmute!($add512(transmute!(sum), product))
                        });
                        factors.add_to(simd, out);
                    },
                    _ => portable(factors, out),
                }
            }

            #[inline(never)]
            pub(super) fn portable(factors: &Factors<'_, $number>, out: &mut [$number]) {
                Arch::new().dispatch(Call(*factors, out));
            }

            struct Call<'a>(Factors<'a, $number>, &'a mut [$number]);

            impl WithSimd for Call<'_> {
                type Output = ();

                #[inline(always)]
                fn with_simd<S: pulp::Simd>(self, simd: S) {
                    let Self(factors, out) = self;
                    if factors.columns < <Portable<S> as Simd<$number>>::LANES {
                        factors.add_to(Portable(Scalar::new()), out);
                    } else {
                        factors.add_to(Portable(simd), out);
                    }
                }
            }

            impl<S: pulp::Simd> Simd<$number> for Portable<S> {
                type Vector = S::$vector;
                const HAS_32_REGISTERS: bool = false;

                #[inline(always)]
                fn add_product(self, sum: S::$vector, a: $number, b: S::$vector) -> S::$vector {
                    let Self(simd) = self;
                    simd.$add(sum, simd.$mul(simd.$splat(a), b))
                }
            }

            #[cfg(target_arch = "x86_64")]
            type Wide = [$number; AVX512_LANES];

            #[cfg(target_arch = "x86_64")]
            impl<F: Fn(Wide, $number, Wide) -> Wide + Copy> Simd<$number> for Avx512<F> {
                type Vector = Wide;
                const HAS_32_REGISTERS: bool = true;

                #[inline(always)]
                fn add_product(self, sum: Wide, a: $number, b: Wide) -> Wide {
                    (self.0)(sum, a, b)
                }
            }
        }
    };
}

precision!(
    single, f32,
    pulp: [f32s, splat_f32s, add_f32s, mul_f32s],
    avx512: [_mm512_set1_ps, _mm512_add_ps, _mm512_mul_ps]
);
precision!(
    double, f64,
    pulp: [f64s, splat_f64s, add_f64s, mul_f64s],
    avx512: [_mm512_set1_pd, _mm512_add_pd, _mm512_mul_pd]
);

#[cfg(test)]
mod tests {
    use super::{double, single};
    use crate::products::View;
    use crate::products::tiles::Factors;
    use crate::real::Real;

    /// With AVX-512, the suite's comparison with plain sums reaches the narrower vectors only on short rows.
    #[test]
    fn narrower_vectors_give_the_same_bits() {
        fn check<T: Real>(portable: fn(&Factors<'_, T>, &mut [T])) {
            let (rows, inner) = (13, 5);
            let wave = |count: usize| -> Vec<T> {
                let entry = |i: usize| T::from_f64(1.0 / ((i % 23) as f64 - 11.3));
                (0..count).map(entry).collect()
            };
            let entries = wave(rows * inner);
            for columns in 1..=100 {
                let right = &wave(inner * columns);
                for left in [
                    View::rows(&entries, inner),
                    View::transposed(&entries, rows),
                ] {
                    let [mut narrow, mut widest] = [0; 2].map(|_| wave(rows * columns));
                    portable(
                        &Factors {
                            left,
                            right,
                            columns,
                        },
                        &mut narrow,
                    );
                    T::add_product(left, right, columns, &mut widest);
                    assert_eq!(narrow, widest, "{columns} columns");
                }
            }
        }
        check(single::portable);
        check(double::portable);
    }
}
