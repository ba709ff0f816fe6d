//! RMS normalisation: y = gain · x / √(mean x² + 10⁻⁵) for each row, with one gain per feature.

use crate::lanes::Lanes;
use crate::vector::{Cpu, Vector, dispatch};

const EPSILON: f32 = 1e-5;

/// Normalises each row of `x` into `y`.
pub fn forward(gains: &[f32], x: &[Lanes], y: &mut [Lanes]) {
    let width = gains.len();
    assert!(x.len() == y.len() && x.len().is_multiple_of(width));
    dispatch!(
        |cpu| for (x, y) in x.chunks_exact(width).zip(y.chunks_exact_mut(width)) {
            let scale = inverse_rms(cpu, x);
            for ((x, y), gain) in x.iter().zip(y).zip(gains) {
                *y = (cpu.load(x) * scale * cpu.splat(*gain)).lanes();
            }
        }
    );
}

/// Adds the input's gradient to `dx`, and each example's gradient of the gains to `dgains`.
/// [`total`](crate::lanes::total) sums the latter over the examples.
pub fn add_backward(
    gains: &[f32],
    x: &[Lanes],
    dy: &[Lanes],
    dx: &mut [Lanes],
    dgains: &mut [Lanes],
) {
    let width = gains.len();
    assert!(x.len() == dy.len() && x.len() == dx.len() && x.len().is_multiple_of(width));
    let rows = || x.chunks_exact(width).zip(dy.chunks_exact(width));
    dispatch!(
        |cpu| for ((x, dy), dx) in rows().zip(dx.chunks_exact_mut(width)) {
            add_row_backward(cpu, gains, x, dy, dx, dgains);
        }
    );
}

#[inline(always)]
fn inverse_rms<C: Cpu>(cpu: C, x: &[Lanes]) -> Vector<C> {
    let mean = cpu.dot(x, x) * cpu.splat(1.0 / x.len() as f32);
    cpu.splat(1.0) / (mean + cpu.splat(EPSILON)).sqrt()
}

/// With s = `inverse_rms(x)` and u = gains ⊙ dy, adds s (u − s² mean(u ⊙ x) x) to `dx`, and s x ⊙ dy
/// to `dgains`.
#[inline(always)]
fn add_row_backward<C: Cpu>(
    cpu: C,
    gains: &[f32],
    x: &[Lanes],
    dy: &[Lanes],
    dx: &mut [Lanes],
    dgains: &mut [Lanes],
) {
    assert_eq!(gains.len(), dgains.len());
    let scale = inverse_rms(cpu, x);
    let mut along = cpu.splat(0.0);
    for (((x, dy), gain), dgain) in x.iter().zip(dy).zip(gains).zip(dgains) {
        let product = cpu.load(x) * scale * cpu.load(dy);
        *dgain = (cpu.load(dgain) + product).lanes();
        along = along + product * cpu.splat(*gain);
    }

    let radial = along * scale * cpu.splat(-1.0 / gains.len() as f32);
    for (((x, dy), gain), dx) in x.iter().zip(dy).zip(gains).zip(dx) {
        let tangent = cpu.load(x).fma(radial, cpu.load(dy) * cpu.splat(*gain));
        *dx = tangent.fma(scale, cpu.load(dx)).lanes();
    }
}
