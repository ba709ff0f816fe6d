//! Vectors in blocks of eight SIMD lanes.

use std::hint::black_box;

/// A vector in blocks of eight SIMD lanes, padded with zeros that do not affect the results.
pub(super) type Lanes = Vec<[f64; 8]>;

pub(super) fn lanes(values: impl ExactSizeIterator<Item = f64>) -> Lanes {
    let mut filled = vec![[0.0; 8]; values.len().div_ceil(8)];
    for (index, value) in values.enumerate() {
        filled[index / 8][index % 8] = value;
    }
    filled
}

/// Sums the lanes. `black_box` hides their origin, because the compiler would otherwise optimise
/// the calling loop for this reduction and stop using wide SIMD.
#[inline(always)]
pub(super) fn sum_lanes(lanes: [f64; 8]) -> f64 {
    let l = black_box(lanes);
    ((l[0] + l[1]) + (l[2] + l[3])) + ((l[4] + l[5]) + (l[6] + l[7]))
}

#[inline(always)]
pub(super) fn sum_of_squares(values: &Lanes) -> f64 {
    let mut sums = [0.0; 8];
    for block in values {
        for lane in 0..8 {
            sums[lane] += block[lane] * block[lane];
        }
    }
    sum_lanes(sums)
}
