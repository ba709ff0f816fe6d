//! The spectral norm of a convolution.

use libm::sincos;

use crate::matrix::Matrix;

/// Returns the largest singular value of a circular, stride-1 convolution on square images. As in
/// deep-learning libraries, the convolution is a cross-correlation.
///
/// `kernel` is indexed by output channel, input channel, row and column. `channels` is
/// `[outputs, inputs]`, and `sides` is `[kernel side, image side]`. The Fourier transform
/// block-diagonalises the map into one complex outputs × inputs matrix per frequency (Sedghi, Gupta
/// and Long 2019).
pub fn convolution_norm(kernel: &[f64], channels: [usize; 2], sides: [usize; 2]) -> f64 {
    let [outputs, inputs] = channels;
    let [width, side] = sides;
    let twiddles: Vec<(f64, f64)> = (0..side)
        .map(|k| sincos(std::f64::consts::TAU * (k as f64 / side as f64)))
        .collect();

    // The real matrix [Re, −Im; Im, Re] has the same norm as Re + i Im.
    let mut symbol = Matrix::new(2 * inputs, vec![0.0; 4 * outputs * inputs]);
    let mut largest = 0.0_f64;
    // The remaining frequencies are complex conjugates of these, with the same norms.
    for frequency in (0..side).flat_map(|row| (0..=side / 2).map(move |column| [row, column])) {
        symbol.entries.fill(0.0);
        for (pair, weights) in kernel.chunks_exact(width * width).enumerate() {
            let (output, input) = (pair / inputs, pair % inputs);
            for (index, weight) in weights.iter().enumerate() {
                let turns = frequency[0] * (index / width) + frequency[1] * (index % width);
                let (sine, cosine) = twiddles[turns % side];

                let (upper, lower) = symbol.entries.split_at_mut(2 * outputs * inputs);
                let upper = &mut upper[2 * output * inputs..];
                let lower = &mut lower[2 * output * inputs..];
                upper[input] += weight * cosine;
                upper[inputs + input] -= weight * sine;
                lower[input] += weight * sine;
                lower[inputs + input] += weight * cosine;
            }
        }
        largest = largest.max(symbol.norm());
    }
    largest
}
