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

use faer::Col;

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

/// Returns a plain method's iterate after some steps. It starts at 0 with p parameters.
fn after_steps(iterates: impl Iterator<Item = Col<f64>>, p: usize, steps: u64) -> Vec<f64> {
    let last = iterates.take(steps as usize).last();
    last.map_or_else(|| vec![0.0; p], |theta| theta.iter().copied().collect())
}

/// Adapts a gradient on slices to column vectors.
fn on_columns(g: impl Fn(&[f64]) -> Vec<f64>) -> impl Fn(&Col<f64>) -> Col<f64> {
    move |z| {
        let entries: Vec<f64> = z.iter().copied().collect();
        g(&entries).into_iter().collect()
    }
}
