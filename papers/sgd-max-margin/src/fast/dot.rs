//! A dot product for short rows.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

const LANES: usize = 8;

/// Returns Σ xᵢ yᵢ over the shorter of the two lengths, with the bits of
/// [`harness_numerics::kernels::dot`].
///
/// That function adds the last entries to its partial sums in memory, and reloading them stalls the
/// processor for longer than a short product takes. A loop of fixed length keeps them in registers.
#[inline(always)]
pub(super) fn dot(x: &[f64], y: &[f64]) -> f64 {
    let length = x.len().min(y.len());
    let (x_blocks, x_rest) = x[..length].as_chunks::<LANES>();
    let (y_blocks, y_rest) = y[..length].as_chunks::<LANES>();
    let mut sums = [0.0; LANES];
    for (x_block, y_block) in x_blocks.iter().zip(y_blocks) {
        for lane in 0..LANES {
            sums[lane] += x_block[lane] * y_block[lane];
        }
    }
    for lane in 0..LANES {
        if lane < x_rest.len() {
            sums[lane] += x_rest[lane] * y_rest[lane];
        }
    }
    ((sums[0] + sums[1]) + (sums[2] + sums[3])) + ((sums[4] + sums[5]) + (sums[6] + sums[7]))
}

#[cfg(test)]
mod tests {
    use harness_numerics::kernels;
    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;

    use super::*;
    use crate::problems::data::normals;

    #[test]
    fn has_the_bits_of_the_shared_product() {
        let rng = &mut ChaCha8Rng::seed_from_u64(1);
        for length in 0..70 {
            let (x, y) = (normals(length, rng), normals(length + length % 3, rng));
            assert_eq!(dot(&x, &y).to_bits(), kernels::dot(&x, &y).to_bits());
        }
    }
}
