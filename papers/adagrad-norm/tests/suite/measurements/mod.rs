//! The metrics of tiny cells, recomputed from their definitions.
//!
//! A test draws its problem and its noise from the same random streams as the cell.

mod adaptation;
mod landscapes;
mod networks;
mod rates;
mod regression;

fn mean(values: &[f64]) -> f64 {
    values.iter().sum::<f64>() / values.len() as f64
}

fn min(values: impl IntoIterator<Item = f64>) -> f64 {
    values.into_iter().fold(f64::INFINITY, f64::min)
}

fn max(values: impl IntoIterator<Item = f64>) -> f64 {
    values.into_iter().fold(f64::NEG_INFINITY, f64::max)
}

/// Draws standard normal numbers by inversion, as the generators of problems do.
fn normals(rng: &mut rand_chacha::ChaCha8Rng, count: usize) -> Vec<f64> {
    let mut values = vec![0.0; count];
    harness_numerics::normal::fill_inverted(rng, &mut values);
    values
}
