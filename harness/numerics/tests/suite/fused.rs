use harness_numerics::fused::{mul_add, sigmoid};
use harness_numerics::kernels::vectorised_call;

use crate::sequence;

#[test]
fn a_product_is_not_rounded() {
    let tiny = f64::EPSILON;
    let found = mul_add(1.0 + tiny, 1.0 - tiny, -1.0);
    assert_eq!(found.to_bits(), (-tiny * tiny).to_bits());
}

#[test]
fn the_sigmoid_is_accurate_in_both_tails_and_has_the_same_bits_in_vectors() {
    for bound in [1.0, 40.0, 708.0] {
        let points = || sequence(1).take(300_000).map(|u| bound * (2.0 * u - 1.0));
        let mut values: Vec<f64> = points().collect();
        vectorised_call(
            #[inline(always)]
            || {
                for value in &mut values {
                    *value = sigmoid(*value);
                }
            },
        );
        for (x, value) in points().zip(values) {
            assert!((value * (1.0 + libm::exp(-x)) - 1.0).abs() < 1e-15, "{x}");
            assert_eq!(value.to_bits(), sigmoid(x).to_bits(), "{x}");
        }
    }
}

#[test]
fn the_sigmoid_saturates_and_propagates_nan() {
    for x in [709.5, 710.0, 1e300, f64::INFINITY] {
        let found = [-x, 0.0, x].map(sigmoid);
        assert_eq!(found.map(f64::to_bits), [0.0, 0.5, 1.0].map(f64::to_bits));
    }
    assert!(sigmoid(f64::NAN).is_nan());
}
