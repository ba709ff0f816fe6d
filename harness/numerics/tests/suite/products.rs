//! Tests that matrix products match naive sums bit for bit.

use harness_numerics::products::{View, add_product};
use harness_numerics::real::Real;

use super::sequence;

fn numbers<T: Real>(count: usize, seed: u64) -> Vec<T> {
    let numbers = sequence(seed).map(|x| T::from_f64(2.0 * x - 1.0));
    numbers.take(count).collect()
}

fn check<T: Real>() {
    // Cover every tiling of a row, for SIMD widths up to sixteen, and every height of a strip.
    let shapes = (1..=200).flat_map(|columns| [(1, 1, columns), (6, 0, columns), (22, 5, columns)]);
    for (rows, inner, columns) in shapes {
        let left: Vec<T> = numbers(rows * inner, 1);
        let right: Vec<T> = numbers(inner * columns, 2);
        let start: Vec<T> = numbers(rows * columns, 3);
        let expected = |i: usize, j: usize| {
            let terms = (0..inner).map(|k| left[i * inner + k] * right[k * columns + j]);
            terms.fold(start[i * columns + j], |sum, term| sum + term)
        };
        let flipped: Vec<T> = (0..inner)
            .flat_map(|k| (0..rows).map(move |i| i * inner + k))
            .map(|index| left[index])
            .collect();
        let doubled: Vec<T> = left.iter().flat_map(|entry| [*entry, T::ONE]).collect();
        let spread = View {
            entries: &doubled,
            row_stride: 2 * inner,
            column_stride: 2,
        };
        for view in [
            View::rows(&left, inner),
            View::transposed(&flipped, rows),
            spread,
        ] {
            let mut out = start.clone();
            add_product(view, &right, inner, columns, &mut out);
            for i in 0..rows {
                for j in 0..columns {
                    let (found, expected) = (out[i * columns + j], expected(i, j));
                    assert_eq!(found.to_f64().to_bits(), expected.to_f64().to_bits());
                }
            }
        }
    }
}

#[test]
fn products_have_the_bits_of_plain_sums_for_all_shapes() {
    check::<f64>();
    check::<f32>();
}
