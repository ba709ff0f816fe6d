//! Gaussian sampling. The three algorithms produce different sequences: [`random::standard_normal`]
//! discards the second value of each pair from the polar method, [`Paired`] uses both, and
//! [`fill_inverted`] inverts the CDF with one random word per sample.
//!
//! [`random::standard_normal`]: crate::random::standard_normal

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use rand::Rng;

use crate::elementary;
use crate::kernels::vectorised_call;
use crate::random::uniform;

/// Draws two standard normal samples by Marsaglia's polar method. Each trial consumes two 64-bit
/// words and succeeds with probability π/4.
pub(crate) fn pair(rng: &mut impl Rng) -> [f64; 2] {
    loop {
        if let (point, true) = trial(rng) {
            return to_normal(point);
        }
    }
}

/// Draws a point from the square (−1, 1)² and reports whether it lies in the punctured unit disc.
#[inline]
fn trial(rng: &mut impl Rng) -> ([f64; 2], bool) {
    let x = uniform(rng, -1.0, 1.0);
    let y = uniform(rng, -1.0, 1.0);
    let square = x * x + y * y;
    ([x, y], square > 0.0 && square < 1.0)
}

/// Maps a uniform point in the unit disc to two standard normal samples.
#[inline(always)]
fn to_normal([x, y]: [f64; 2]) -> [f64; 2] {
    let square = x * x + y * y;
    let factor = (-2.0 * elementary::ln(square) / square).sqrt();
    [x * factor, y * factor]
}

/// A standard normal sampler that uses both values of each pair from the polar method.
#[derive(Clone, Copy, Debug, Default)]
pub struct Paired {
    spare: Option<f64>,
}

impl Paired {
    /// Draws the next sample.
    pub fn draw(&mut self, rng: &mut impl Rng) -> f64 {
        if let Some(value) = self.spare.take() {
            return value;
        }
        let [first, second] = pair(rng);
        self.spare = Some(second);
        first
    }
}

/// Fills `out` with independent N(0, deviation²) samples, in the sequence of a new [`Paired`].
pub fn fill_normal(rng: &mut impl Rng, deviation: f64, out: &mut [f64]) {
    let (pairs, rest) = out.as_chunks_mut::<2>();
    // The next trial overwrites a rejected one, which avoids an unpredictable branch.
    let mut filled = 0;
    while let Some(slot) = pairs.get_mut(filled) {
        let (point, is_inside) = trial(rng);
        *slot = point;
        filled += usize::from(is_inside);
    }

    to_scaled_normals(pairs, deviation);
    if let [last] = rest {
        *last = deviation * pair(rng)[0];
    }
}

fn to_scaled_normals(points: &mut [[f64; 2]], deviation: f64) {
    vectorised_call(
        #[inline(always)]
        || {
            for point in &mut *points {
                let [x, y] = to_normal(*point);
                *point = [deviation * x, deviation * y];
            }
        },
    );
}

/// Returns `count` independent N(0, deviation²) samples, using [`fill_normal`].
pub fn normal_vector(rng: &mut impl Rng, deviation: f64, count: usize) -> Vec<f64> {
    let mut values = vec![0.0; count];
    fill_normal(rng, deviation, &mut values);
    values
}

/// Draws uniformly from the open interval (−½, ½): the midpoint of one of 2⁵² equal subintervals.
#[inline]
fn centred(rng: &mut impl Rng) -> f64 {
    const STEP: f64 = 1.0 / 4_503_599_627_370_496.0;
    ((rng.next_u64() >> 12) as f64 + 0.5) * STEP - 0.5
}

/// Fills `out` with independent standard normal samples by inverting the CDF. Consumes one 64-bit
/// word per sample.
pub fn fill_inverted(rng: &mut impl Rng, out: &mut [f64]) {
    for value in out.iter_mut() {
        *value = centred(rng);
    }
    invert(out);
}

/// Half-width of the central region of Wichura's approximation.
const CENTRE: f64 = 0.425;

/// The value of √(−ln p) at which the tail approximation switches: p = exp(−25).
const FAR_TAIL: f64 = 5.0;

/// Replaces each p − ½ with the normal quantile of p (Wichura's algorithm AS 241, relative error
/// about 1e-16).
fn invert(centred: &mut [f64]) {
    const BLOCK: usize = 64;
    let mut indices = [0; BLOCK];
    let mut tails = [0.0; BLOCK];
    let mut roots = [0.0; BLOCK];
    let mut sizes = [0.0; BLOCK];

    for block in centred.chunks_mut(BLOCK) {
        // Collect the tail values without branching: the next value overwrites a central one.
        let mut count = 0;
        for (index, &q) in block.iter().enumerate() {
            (indices[count], tails[count]) = (index, q);
            count += usize::from(q.abs() > CENTRE);
        }

        vectorised_call(
            #[inline(always)]
            || {
                for value in block.iter_mut() {
                    *value = central(*value);
                }
                // Round up to full SIMD vectors. Entries beyond `count` are ignored.
                for k in 0..count.next_multiple_of(4).min(BLOCK) {
                    roots[k] = (-elementary::ln(0.5 - tails[k].abs())).sqrt();
                    sizes[k] = tail(roots[k]);
                }
            },
        );

        for k in 0..count {
            let size = if roots[k] > FAR_TAIL {
                far_tail(roots[k])
            } else {
                sizes[k]
            };
            block[indices[k]] = size.copysign(tails[k]);
        }
    }
}

#[inline(always)]
fn polynomial<const N: usize>(coefficients: [f64; N], x: f64) -> f64 {
    let mut sum = coefficients[N - 1];
    for &coefficient in coefficients[..N - 1].iter().rev() {
        sum = sum * x + coefficient;
    }
    sum
}

#[inline(always)]
fn central(q: f64) -> f64 {
    let r = 0.180_625 - q * q;
    q * polynomial(
        [
            3.387_132_872_796_366_5,
            133.141_667_891_784_38,
            1_971.590_950_306_551_3,
            13_731.693_765_509_46,
            45_921.953_931_549_87,
            67_265.770_927_008_7,
            33_430.575_583_588_13,
            2_509.080_928_730_122_7,
        ],
        r,
    ) / polynomial(
        [
            1.0,
            42.313_330_701_600_91,
            687.187_007_492_057_9,
            5_394.196_021_424_751,
            21_213.794_301_586_597,
            39_307.895_800_092_71,
            28_729.085_735_721_943,
            5_226.495_278_852_854,
        ],
        r,
    )
}

/// Returns the quantile's magnitude for √(−ln p) ≤ [`FAR_TAIL`].
#[inline(always)]
fn tail(root: f64) -> f64 {
    let r = root - 1.6;
    polynomial(
        [
            1.423_437_110_749_683_5,
            4.630_337_846_156_546,
            5.769_497_221_460_691,
            3.647_848_324_763_204_5,
            1.270_458_252_452_368_4,
            0.241_780_725_177_450_6,
            0.022_723_844_989_269_184,
            7.745_450_142_783_414e-4,
        ],
        r,
    ) / polynomial(
        [
            1.0,
            2.053_191_626_637_759,
            1.676_384_830_183_803_8,
            0.689_767_334_985_1,
            0.148_103_976_427_480_08,
            0.015_198_666_563_616_457,
            5.475_938_084_995_345e-4,
            1.050_750_071_644_416_9e-9,
        ],
        r,
    )
}

/// Returns the quantile's magnitude for √(−ln p) > [`FAR_TAIL`].
#[cold]
fn far_tail(root: f64) -> f64 {
    let r = root - FAR_TAIL;
    polynomial(
        [
            6.657_904_643_501_103,
            5.463_784_911_164_114,
            1.784_826_539_917_291_3,
            0.296_560_571_828_504_87,
            0.026_532_189_526_576_124,
            0.001_242_660_947_388_078_4,
            2.711_555_568_743_487_6e-5,
            2.010_334_399_292_288_1e-7,
        ],
        r,
    ) / polynomial(
        [
            1.0,
            0.599_832_206_555_888,
            0.136_929_880_922_735_8,
            0.014_875_361_290_850_615,
            7.868_691_311_456_133e-4,
            1.846_318_317_510_054_8e-5,
            1.421_511_758_316_446e-7,
            2.044_263_103_389_939_8e-15,
        ],
        r,
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use harness_testkit::statrs::distribution::{ContinuousCDF, Normal};

    #[test]
    fn inversion_agrees_with_an_independent_quantile() {
        let normal = Normal::standard();
        for p in [
            1e-15,
            1e-9,
            1e-3,
            0.07,
            0.0751,
            0.3,
            0.5,
            0.7,
            0.93,
            0.999,
            1.0 - 1e-9,
        ] {
            let mut value = [p - 0.5];
            invert(&mut value);
            let expected = normal.inverse_cdf(p);
            let allowed = 1e-9 * (1.0 + expected.abs()) + 2e-16 / p.min(1.0 - p);
            assert!(
                (value[0] - expected).abs() <= allowed,
                "{p}: {value:?} {expected}"
            );
        }
    }
}
