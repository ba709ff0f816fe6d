//! Input validation and the algorithms.

mod axes;
mod demo;
mod kernels;
mod measurements;
mod method;
mod oracles;
mod plain;
mod reference;
mod vectors;

fn near(found: &[f64], expected: &[f64], tolerance: f64) {
    assert_eq!(found.len(), expected.len());
    for (found, expected) in found.iter().zip(expected) {
        let difference = (found - expected).abs();
        assert!(difference <= tolerance, "{found}, not {expected}");
    }
}

/// Asserts agreement up to a relative tolerance.
fn close(found: f64, expected: f64, tolerance: f64) {
    near(&[found], &[expected], tolerance * expected.abs());
}
