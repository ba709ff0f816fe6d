//! The softmax of attention and of the loss, with its own exponential.

use crate::lanes::Lanes;
use crate::vector::{Cpu, Vector};

/// Below this, the exponential is zero instead of 4 · 10⁻¹⁸ or less. That is invisible beside the
/// largest term, 1, and keeps subnormal numbers, which are slow, out of the backward pass.
const CUTOFF: f32 = -40.0;

/// Returns eˣ for x ≤ 0, at most one step from the correctly rounded value. NaN stays NaN.
#[inline(always)]
pub(crate) fn exp<C: Cpu>(cpu: C, x: Vector<C>) -> Vector<C> {
    // Adding 1.5 · 2²³ rounds to an integer n; 127 more leaves 2ⁿ's exponent in the low bits.
    const SHIFT: f32 = 12_582_912.0 + 127.0;
    const LN_2_REST: f32 = (std::f64::consts::LN_2 - std::f32::consts::LN_2 as f64) as f32;

    // Write x = n ln 2 + r, so that eˣ = 2ⁿ eʳ. For accuracy, ln 2 is subtracted in two parts.
    let bounded = cpu.splat(CUTOFF).max(x);
    let shifted = bounded.fma(cpu.splat(std::f32::consts::LOG2_E), cpu.splat(SHIFT));
    let n = shifted - cpu.splat(SHIFT);
    let r = n.fma(cpu.splat(-std::f32::consts::LN_2), bounded);
    let r = n.fma(cpu.splat(-LN_2_REST), r);

    // The Taylor series of eʳ to degree 7, by Horner's rule.
    let mut series = cpu.splat(1.0 / 5040.0);
    for factorial in [720.0, 120.0, 24.0, 6.0, 2.0, 1.0, 1.0] {
        series = series.fma(r, cpu.splat(1.0 / factorial));
    }
    let value = series * shifted.shift_to_exponent();
    x.if_less(cpu.splat(CUTOFF), cpu.splat(0.0), value)
}

/// Replaces each x by exp(scale · (x − max x)), and returns the maximum and the sum of the results.
#[inline(always)]
pub(crate) fn exponentiate<C: Cpu>(cpu: C, scale: f32, row: &mut [Lanes]) -> [Vector<C>; 2] {
    let mut maximum = cpu.splat(f32::NEG_INFINITY);
    for x in &*row {
        maximum = cpu.load(x).max(maximum);
    }

    let mut sum = cpu.splat(0.0);
    for x in row {
        let value = exp(cpu, (cpu.load(x) - maximum) * cpu.splat(scale));
        sum = sum + value;
        *x = value.lanes();
    }
    [maximum, sum]
}
