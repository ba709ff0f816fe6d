//! Programs made of ReLU, differentiated forwards and backwards.

use std::cell::{Cell, RefCell};

use harness_cell::ranges::{BoundedInt, Finite, NonNegative};
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use harness_numerics::normal::fill_inverted;
use rand::Rng;
use serde::Deserialize;

/// What a program calculates with: a number, and what differentiation needs.
pub(crate) trait Number: Copy {
    fn value(self) -> f64;

    /// A number that was made from others, with its derivatives in them.
    fn made<const N: usize>(value: f64, from: [(Self, f64); N]) -> Self;

    fn plus(self, other: Self) -> Self {
        Self::made(self.value() + other.value(), [(self, 1.0), (other, 1.0)])
    }

    fn by(self, other: Self) -> Self {
        let (a, b) = (self.value(), other.value());
        Self::made(a * b, [(self, b), (other, a)])
    }

    /// factor · t + constant.
    fn linear(self, factor: f64, constant: f64) -> Self {
        Self::made(self.value() * factor + constant, [(self, factor)])
    }

    /// factor · t.
    fn times(self, factor: f64) -> Self {
        Self::made(self.value() * factor, [(self, factor)])
    }

    /// max(t, 0), whose derivative at 0 counts as s.
    fn relu(self, s: f64) -> Self {
        let value = self.value();
        if value > 0.0 {
            Self::made(value, [(self, 1.0)])
        } else {
            Self::made(0.0, [(self, if value == 0.0 { s } else { 0.0 })])
        }
    }
}

/// relu(−t) + t, which is relu(t).
pub(crate) fn relu2<N: Number>(t: N, s: f64) -> N {
    t.times(-1.0).relu(s).plus(t)
}

/// ½(relu(t) + relu2(t)), which is relu(t).
pub(crate) fn relu3<N: Number>(t: N, s: f64) -> N {
    t.relu(s).plus(relu2(t, s)).times(0.5)
}

/// relu2(t) − relu(t), which is 0.
fn zero<N: Number>(t: N, s: f64) -> N {
    relu2(t, s).plus(t.relu(s).times(-1.0))
}

/// t − zero(t), which is t.
pub(crate) fn id2<N: Number>(t: N, s: f64) -> N {
    t.plus(zero(t, s).times(-1.0))
}

/// relu(t) + relu(−t), which is |t|.
pub(crate) fn magnitude<N: Number>(t: N, s: f64) -> N {
    t.relu(s).plus(t.times(-1.0).relu(s))
}

/// Σ weight · unit, over the weights.
pub(crate) fn combination<N: Number>(units: &[N], weights: &[f64]) -> N {
    let first = units[0].times(weights[0]);
    let others = units.iter().zip(weights).skip(1);
    others.fold(first, |sum, (unit, weight)| sum.plus(unit.times(*weight)))
}

/// Forward mode: a value with its derivative in the program's argument.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Dual {
    pub(crate) value: f64,
    pub(crate) slope: f64,
}

impl Dual {
    /// The argument of a program.
    pub(crate) const fn variable(value: f64) -> Self {
        Self { value, slope: 1.0 }
    }
}

impl Number for Dual {
    fn value(self) -> f64 {
        self.value
    }

    fn made<const N: usize>(value: f64, from: [(Self, f64); N]) -> Self {
        let slope = from.iter().map(|(used, slope)| used.slope * slope).sum();
        Self { value, slope }
    }
}

/// Reverse mode: what a program did, in its order.
#[derive(Debug, Default)]
pub(crate) struct Tape {
    steps: Cell<u32>,
    /// A step, an earlier one that it was made from, and its derivative in that.
    uses: RefCell<Vec<(u32, u32, f64)>>,
    slopes: Vec<f64>,
}

/// A step of a program on a tape.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Step<'t> {
    tape: &'t Tape,
    place: u32,
    value: f64,
}

impl Tape {
    /// An argument of the program, or its next step.
    pub(crate) fn next(&self, value: f64) -> Step<'_> {
        let (tape, place) = (self, self.steps.get());
        self.steps.set(place + 1);
        Step { tape, place, value }
    }

    /// The derivatives of the last step in every step; empties the tape. The parts of a step that
    /// is used more than once add up; a sweep that overwrites keeps one of them.
    pub(crate) fn sweep(&mut self, overwrites: bool) -> &[f64] {
        let (count, slopes) = (self.steps.take() as usize, &mut self.slopes);
        slopes.clear();
        slopes.resize(count, 0.0);
        slopes[count - 1] = 1.0;
        for (step, earlier, slope) in self.uses.get_mut().drain(..).rev() {
            let (part, whole) = (slopes[step as usize] * slope, &mut slopes[earlier as usize]);
            *whole = if overwrites { part } else { *whole + part };
        }
        slopes
    }
}

impl Number for Step<'_> {
    fn value(self) -> f64 {
        self.value
    }

    fn made<const N: usize>(value: f64, from: [(Self, f64); N]) -> Self {
        let step = from[0].0.tape.next(value);
        let uses = from.map(|(used, slope)| (step.place, used.place, slope));
        step.tape.uses.borrow_mut().extend(uses);
        step
    }
}

// ── Random programs (E1) ─────────────────────────────────────────────────────────────────────────

/// The widest layer of [`Layers`].
const MOST_WIDTH: usize = 32;

/// t ↦ v · relu(`W_L` … relu(`W_1` t)): without biases, all layers of one width.
struct Layers {
    /// H, up to 32.
    width: usize,
    /// `W_1`, the matrices `W_2` … `W_L` row by row, v.
    entries: Vec<f64>,
}

impl Layers {
    /// Runs the program. A unit of the first layer is relu2 where its bit is set, else relu.
    fn run<N: Number>(&self, rewritten: u32, t: N, s: f64) -> N {
        let (first, rest) = self.entries.split_at(self.width);
        let (matrices, last) = rest.split_at(rest.len() - self.width);
        let mut units = [t; MOST_WIDTH];
        for (place, (unit, weight)) in units.iter_mut().zip(first).enumerate() {
            let z = t.times(*weight);
            let is_rewritten = (rewritten >> place) & 1 == 1;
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
}

/// What does automatic differentiation give for random programs at a kink?
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Programs {
    count: BoundedInt<1, 10_000_000>,
    width: BoundedInt<1, 32>,
    hidden_layers: BoundedInt<1, 8>,
    slope_at_zero: Finite,
    /// Where the programs are differentiated.
    point: NonNegative,
    /// Whether the reverse sweep overwrites.
    #[serde(default)]
    overwrites: bool,
}

/// The largest distance from the derivatives at 0 that the chain rule gives by hand.
fn table_gap(point: f64, s: f64) -> f64 {
    let t = Dual::variable(point);
    let seen = [t.relu(s), relu2(t, s), relu3(t, s), zero(t, s), id2(t, s)];
    let expected = [s, 1.0 - s, 0.5, 1.0 - 2.0 * s, 2.0 * s];
    let gaps = seen.iter().zip(expected).map(|(a, b)| (a.slope - b).abs());
    gaps.fold(0.0, f64::max)
}

impl Experiment for Programs {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        /// Programs that are differentiated backwards too.
        const COMPARED: u64 = 100;
        let mut rng = cell.stream("data")?;
        let (point, s, width) = (*self.point, *self.slope_at_zero, self.width.size());
        let count = 2 * width + (self.hidden_layers.size() - 1) * width * width;
        let mut layers = Layers {
            width,
            entries: vec![0.0; count],
        };
        let mut tape = Tape::default();
        let (mut outside, mut changed, mut mode_gap) = (0_u64, 0_u64, 0.0_f64);
        for number in 0..self.count.get() {
            fill_inverted(&mut rng, &mut layers.entries);
            let rewritten = rng.next_u32();
            let at = |t, rewritten| layers.run(rewritten, Dual::variable(t), s);
            // The function is linear on either side of 0, with these slopes.
            let right = at(1.0, 0).value;
            let left = if point > 0.0 {
                right
            } else {
                -at(-1.0, 0).value
            };
            let slack = 1e-9 * (1.0 + left.abs() + right.abs());
            let (plain, other) = (at(point, 0).slope, at(point, rewritten).slope);
            let is_inside = plain >= left.min(right) - slack && plain <= left.max(right) + slack;
            outside += u64::from(!is_inside);
            changed += u64::from((plain - other).abs() > slack);
            if number < COMPARED {
                layers.run(rewritten, tape.next(point), s);
                let slope = tape.sweep(self.overwrites)[0];
                mode_gap = mode_gap.max((slope - other).abs() / (1.0 + other.abs()));
            }
        }
        let share = |count: u64| count as f64 / self.count.get() as f64;
        cell.scalars(&[
            ("outside", share(outside)),
            ("changed", share(changed)),
            ("table-gap", table_gap(point, s)),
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
            for seen in [relu2(dual, 0.0).value, relu3(dual, 0.0).value] {
                assert_eq!(seen.to_bits(), expected.to_bits(), "{t}");
            }
            assert_eq!(id2(dual, 0.0).value.to_bits(), t.to_bits());
        }
    }

    #[test]
    fn at_zero_a_network_has_s_to_the_depth_times_its_matrices() {
        let entries = vec![1.0, 2.0, 3.0, -1.0, 0.5, 4.0, 2.0, -3.0];
        let layers = Layers { width: 2, entries };
        let slope = layers.run(0, Dual::variable(0.0), 0.5).slope;
        // ¼ · (2, −3) · [[3, −1], [½, 4]] · (1, 2).
        let expected = 0.25 * (2.0 * (3.0 - 2.0) - 3.0 * (0.5 + 8.0));
        assert!((slope - expected).abs() < 1e-15, "{slope}");
    }
}
