//! `InPlaceTopK` against sorting, in both precisions.

use harness_numerics::real::Real;
use sparsified_sgd::method::{InPlaceTopK, NotFinite};

use super::kernels::by_sorting;
use super::normals;

fn agrees_with_sorting<T: Real>() {
    for (length, k) in [(1, 1), (5, 9), (30, 3), (650, 7), (5000, 2), (5000, 300)] {
        let mut worker = InPlaceTopK::default();
        let (mut residual, mut expected) = (vec![T::ZERO; length], vec![T::ZERO; length]);
        // The changes of scale defeat the cached threshold, and the rounding gives ties.
        for (seed, scale) in (0..).zip([0.0, 1e3, 1e3, 1e-3, 1.0, 1e6, 0.0, 1.0]) {
            let entry = |x: f64| T::from_f64(scale * (4.0 * x).round());
            let gradient: Vec<T> = normals(length, seed).into_iter().map(entry).collect();
            let step_size = T::from_f64(0.1);
            for (entry, g) in expected.iter_mut().zip(&gradient) {
                *entry += step_size * *g;
            }
            let widened: Vec<f64> = expected.iter().map(|entry| entry.to_f64()).collect();
            let indices = by_sorting(&widened, k);
            let take = |index: &u32| std::mem::take(&mut expected[*index as usize]);
            let values: Vec<T> = indices.iter().map(take).collect();

            let update = worker.compress(k, step_size, &gradient, &mut residual);
            assert_eq!(update, Ok((&indices[..], values)), "{length}, {k}, {seed}");
            assert_eq!(residual, expected);
        }
    }
}

#[test]
fn steps_agree_with_sorting_in_both_precisions() {
    agrees_with_sorting::<f32>();
    agrees_with_sorting::<f64>();
}

#[test]
fn a_gradient_that_is_not_finite_leaves_the_residual() {
    for bad in [f32::NAN, f32::NEG_INFINITY] {
        let (mut worker, mut residual) = (InPlaceTopK::default(), vec![1.0, 2.0]);
        let update = worker.compress(1, 1.0, &[3.0, bad], &mut residual);
        assert_eq!(update, Err(NotFinite));
        assert_eq!(residual, vec![1.0, 2.0]);
    }
}
