//! Vectors with few bits per entry: odd multiples of one scale.

use harness_numerics::kernels::vectorised_call;

use crate::bits::{BitReader, BitWriter, round_to_bfloat16};

/// The bits of a vector's scale.
pub(super) const SCALE_BITS: usize = 16;

/// The widest entry. The scale is no more precise than this.
pub(super) const MAX_WIDTH: usize = 8;

/// Returns the maximum norm.
pub(super) fn largest_magnitude(values: &[f64]) -> f64 {
    // Magnitudes order like their bits, and a maximum of integers is vectorised.
    let bits = vectorised_call(
        #[inline(always)]
        || values.iter().fold(0, |max, x| x.abs().to_bits().max(max)),
    );
    f64::from_bits(bits)
}

/// Rounds `values` in place to `width` bits each, and writes them.
///
/// The scale is fitted by least squares, so the rounding error is never longer than the vector and
/// error feedback stays bounded. With one bit, this sends the signs and the mean magnitude.
pub(super) fn write(writer: &mut BitWriter<'_>, values: &mut [f64], width: usize) {
    let levels = 1_i32 << (width - 1);
    let inverse = f64::from(levels) / largest_magnitude(values);

    let (mut product, mut square) = (0.0, 0.0);
    for value in values.iter_mut() {
        let level = ((value.abs() * inverse) as i32).min(levels - 1);
        let odd = f64::from(2 * level + 1).copysign(*value);
        product += odd * *value;
        square += odd * odd;
        *value = odd;
    }

    let scale = round_to_bfloat16(product / square);
    writer.write_bfloat16(scale);
    for value in values {
        writer.write(((*value as i32 >> 1) + levels) as u32, width as u32);
        *value *= scale;
    }
}

/// Reads what [`write`] wrote.
pub(super) fn read(reader: &mut BitReader<'_>, values: &mut [f64], width: usize) {
    let scale = reader.read_bfloat16();
    let offset = f64::from((1 << width) - 1);
    values.fill_with(|| (2.0 * f64::from(reader.read(width as u32)) - offset) * scale);
}

#[cfg(test)]
mod tests {
    use harness_numerics::kernels::{axpy, norm};
    use harness_numerics::normal::normal_vector;
    use harness_testkit::near;

    use super::*;

    #[test]
    fn both_sides_agree_and_the_error_shrinks_with_the_width() {
        let normal = normal_vector(&mut kit_race::seeded(0, 0), 1.0, 200);
        let mut peaked = vec![0.0; 200];
        peaked[3] = -1.0;
        for original in [normal, peaked] {
            let mut bound = norm(&original);
            for width in 1..=MAX_WIDTH {
                let (mut rounded, mut message) = (original.clone(), Vec::new());
                write(&mut BitWriter::new(&mut message), &mut rounded, width);
                assert_eq!(8 * message.len(), SCALE_BITS + 200 * width);
                let mut decoded = vec![0.0; 200];
                read(&mut BitReader::new(&message), &mut decoded, width);
                near(&decoded, &rounded, 0.0);
                axpy(-1.0, &original, &mut decoded);
                assert!(norm(&decoded) < bound, "{width}");
                bound = norm(&decoded);
            }
        }
    }
}
