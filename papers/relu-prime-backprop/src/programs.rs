//! ReLU programs with forward- and reverse-mode automatic differentiation.

use std::cell::{Cell, RefCell};

use harness_cell::ranges::{BoundedInt, Finite, NonNegative};
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use harness_numerics::normal::fill_inverted;
use rand::Rng;
use serde::Deserialize;

/// A number that carries the information needed for automatic differentiation.
pub(crate) trait Number: Copy {
    fn value(self) -> f64;

    /// Creates the result of an operation from its operands and the partial derivatives with
    /// respect to them.
    fn from_operation<const N: usize>(value: f64, operands: [(Self, f64); N]) -> Self;

    fn plus(self, other: Self) -> Self {
        Self::from_operation(self.value() + other.value(), [(self, 1.0), (other, 1.0)])
    }

    fn multiply(self, other: Self) -> Self {
        let (a, b) = (self.value(), other.value());
        Self::from_operation(a * b, [(self, b), (other, a)])
    }

    /// Returns factor · t + constant.
    fn linear(self, factor: f64, constant: f64) -> Self {
        Self::from_operation(self.value() * factor + constant, [(self, factor)])
    }

    /// Returns factor · t.
    fn scale(self, factor: f64) -> Self {
        Self::from_operation(self.value() * factor, [(self, factor)])
    }

    /// Returns max(t, 0), with derivative s at 0.
    fn relu(self, s: f64) -> Self {
        let value = self.value();
        if value > 0.0 {
            Self::from_operation(value, [(self, 1.0)])
        } else {
            Self::from_operation(0.0, [(self, if value == 0.0 { s } else { 0.0 })])
        }
    }
}

/// Computes relu(−t) + t, which equals relu(t).
pub(crate) fn relu2<N: Number>(t: N, s: f64) -> N {
    t.scale(-1.0).relu(s).plus(t)
}

/// Computes ½(relu(t) + relu2(t)), which equals relu(t).
pub(crate) fn relu3<N: Number>(t: N, s: f64) -> N {
    t.relu(s).plus(relu2(t, s)).scale(0.5)
}

/// Computes relu2(t) − relu(t), which equals 0.
fn zero<N: Number>(t: N, s: f64) -> N {
    relu2(t, s).plus(t.relu(s).scale(-1.0))
}

/// Computes t − zero(t), which equals t.
pub(crate) fn id2<N: Number>(t: N, s: f64) -> N {
    t.plus(zero(t, s).scale(-1.0))
}

/// Computes relu(t) + relu(−t), which equals |t|.
pub(crate) fn magnitude<N: Number>(t: N, s: f64) -> N {
    t.relu(s).plus(t.scale(-1.0).relu(s))
}

/// Returns Σ weight · unit over the given weights.
pub(crate) fn combination<N: Number>(units: &[N], weights: &[f64]) -> N {
    let first = units[0].scale(weights[0]);
    let others = units.iter().zip(weights).skip(1);
    others.fold(first, |sum, (unit, weight)| sum.plus(unit.scale(*weight)))
}

/// A dual number for forward mode: a value and its derivative with respect to the program's input.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Dual {
    pub(crate) value: f64,
    pub(crate) derivative: f64,
}

impl Dual {
    /// Creates the program's input variable.
    pub(crate) const fn variable(value: f64) -> Self {
        Self {
            value,
            derivative: 1.0,
        }
    }
}

impl Number for Dual {
    fn value(self) -> f64 {
        self.value
    }

    fn from_operation<const N: usize>(value: f64, operands: [(Self, f64); N]) -> Self {
        let derivative = operands
            .iter()
            .map(|(operand, derivative)| operand.derivative * derivative)
            .sum();
        Self { value, derivative }
    }
}

/// A tape for reverse mode, which records a program's operations in order.
#[derive(Debug, Default)]
pub(crate) struct Tape {
    steps: Cell<u32>,
    /// Triples of a step, one of its operands, and the partial derivative with respect to that
    /// operand.
    uses: RefCell<Vec<(u32, u32, f64)>>,
    adjoints: Vec<f64>,
}

/// A value recorded on a tape.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TapeValue<'t> {
    tape: &'t Tape,
    index: u32,
    value: f64,
}

impl Tape {
    /// Records an input or the next intermediate value.
    pub(crate) fn record(&self, value: f64) -> TapeValue<'_> {
        let index = self.steps.get();
        self.steps.set(index + 1);
        TapeValue {
            tape: self,
            index,
            value,
        }
    }

    /// Returns the derivatives of the last step with respect to every step, and clears the tape.
    ///
    /// The contributions of a step that is used several times are summed.
    pub(crate) fn sweep(&mut self) -> &[f64] {
        let count = self.steps.take() as usize;
        let adjoints = &mut self.adjoints;
        adjoints.clear();
        adjoints.resize(count, 0.0);
        adjoints[count - 1] = 1.0;

        for (step, earlier, derivative) in self.uses.get_mut().drain(..).rev() {
            let contribution = adjoints[step as usize] * derivative;
            adjoints[earlier as usize] += contribution;
        }
        adjoints
    }
}

impl Number for TapeValue<'_> {
    fn value(self) -> f64 {
        self.value
    }

    fn from_operation<const N: usize>(value: f64, operands: [(Self, f64); N]) -> Self {
        let step = operands[0].0.tape.record(value);
        let uses = operands.map(|(operand, derivative)| (step.index, operand.index, derivative));
        step.tape.uses.borrow_mut().extend(uses);
        step
    }
}

// ── Random programs (E1) ─────────────────────────────────────────────────────────────────────────

/// The maximum width of [`LayeredProgram`].
const MAX_WIDTH: usize = 32;

/// The program t ↦ v · relu(`W_L` … relu(`W_1` t)), without biases and with equal widths.
struct LayeredProgram {
    /// The width H, at most 32.
    width: usize,
    /// `W_1`, then the row-major matrices `W_2` … `W_L`, then v.
    entries: Vec<f64>,
}

impl LayeredProgram {
    /// Runs the program. A first-layer unit uses relu2 if its bit in `rewritten` is set, and relu
    /// otherwise.
    fn run<N: Number>(&self, rewritten: u32, t: N, s: f64) -> N {
        let (first, rest) = self.entries.split_at(self.width);
        let (matrices, last) = rest.split_at(rest.len() - self.width);

        let mut units = [t; MAX_WIDTH];
        for (index, (unit, weight)) in units.iter_mut().zip(first).enumerate() {
            let z = t.scale(*weight);
            let is_rewritten = (rewritten >> index) & 1 == 1;
            *unit = if is_rewritten { relu2(z, s) } else { z.relu(s) };
        }

        for matrix in matrices.chunks_exact(self.width * self.width) {
            let before = units;
            for (unit, row) in units.iter_mut().zip(matrix.chunks_exact(self.width)) {
                *unit = combination(&before, row).relu(s);
            }
        }
        combination(&units, last)
    }

    /// Returns the true left and right derivatives at a non-negative point. The function is linear
    /// on either side of 0, so its values at ±1 give them.
    fn one_sided_derivatives(&self, point: f64, s: f64) -> (f64, f64) {
        let right = self.run(0, Dual::variable(1.0), s).value;
        if point > 0.0 {
            return (right, right);
        }
        let left = -self.run(0, Dual::variable(-1.0), s).value;
        (left, right)
    }
}

/// Examines the results of automatic differentiation on random programs at a kink.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct RandomPrograms {
    count: BoundedInt<1, 10_000_000>,
    width: BoundedInt<1, 32>,
    hidden_layers: BoundedInt<1, 8>,
    slope_at_zero: Finite,
    /// The point at which the programs are differentiated.
    point: NonNegative,
}

/// Returns the largest deviation from the derivatives at 0 that follow analytically from the chain
/// rule.
fn table_gap(point: f64, s: f64) -> f64 {
    let t = Dual::variable(point);
    let actual = [t.relu(s), relu2(t, s), relu3(t, s), zero(t, s), id2(t, s)];
    let expected = [s, 1.0 - s, 0.5, 1.0 - 2.0 * s, 2.0 * s];
    actual
        .iter()
        .zip(expected)
        .map(|(a, b)| (a.derivative - b).abs())
        .fold(0.0, f64::max)
}

impl Experiment for RandomPrograms {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        /// The number of programs that are also differentiated in reverse mode.
        const COMPARED_PROGRAMS: u64 = 100;

        let mut rng = cell.stream("data")?;
        let point = *self.point;
        let s = *self.slope_at_zero;
        let width = self.width.size();
        let count = 2 * width + (self.hidden_layers.size() - 1) * width * width;
        let mut program = LayeredProgram {
            width,
            entries: vec![0.0; count],
        };
        let mut tape = Tape::default();

        let mut outside = 0_u64;
        let mut changed = 0_u64;
        let mut mode_gap = 0.0_f64;
        for number in 0..self.count.get() {
            fill_inverted(&mut rng, &mut program.entries);
            let rewritten = rng.next_u32();
            let plain = program.run(0, Dual::variable(point), s).derivative;
            let other = program.run(rewritten, Dual::variable(point), s).derivative;

            let (left, right) = program.one_sided_derivatives(point, s);
            let slack = 1e-9 * (1.0 + left.abs() + right.abs());
            let is_inside = plain >= left.min(right) - slack && plain <= left.max(right) + slack;
            outside += u64::from(!is_inside);
            changed += u64::from((plain - other).abs() > slack);

            if number < COMPARED_PROGRAMS {
                program.run(rewritten, tape.record(point), s);
                let derivative = tape.sweep()[0];
                mode_gap = mode_gap.max((derivative - other).abs() / (1.0 + other.abs()));
            }
        }

        let fraction = |count: u64| count as f64 / self.count.get() as f64;
        cell.scalars(&[
            // The fraction of derivatives outside the Clarke subdifferential.
            ("outside", fraction(outside)),
            ("changed", fraction(changed)),
            ("table-gap", table_gap(point, s)),
            // The largest relative difference between forward and reverse mode.
            ("mode-gap", mode_gap),
        ])?;
        Ok(Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn programs_of_one_function_have_the_same_values() {
        for t in [-1e300, -0.1, 0.0, 1e-310, 0.3, 7.0] {
            let dual = Dual::variable(t);
            let expected = dual.relu(0.0).value;
            for actual in [relu2(dual, 0.0).value, relu3(dual, 0.0).value] {
                assert_eq!(actual.to_bits(), expected.to_bits(), "{t}");
            }
            assert_eq!(id2(dual, 0.0).value.to_bits(), t.to_bits());
        }
    }

    #[test]
    fn at_zero_a_network_has_s_to_the_depth_times_its_matrices() {
        let entries = vec![1.0, 2.0, 3.0, -1.0, 0.5, 4.0, 2.0, -3.0];
        let layers = LayeredProgram { width: 2, entries };
        let derivative = layers.run(0, Dual::variable(0.0), 0.5).derivative;
        // ¼ · (2, −3) · [[3, −1], [½, 4]] · (1, 2).
        let expected = 0.25 * (2.0 * (3.0 - 2.0) - 3.0 * (0.5 + 8.0));
        assert!((derivative - expected).abs() < 1e-15, "{derivative}");
    }
}
