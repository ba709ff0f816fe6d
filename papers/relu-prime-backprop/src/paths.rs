//! The chain rule along paths in weight space that stay inside kinks.
//!
//! Corners, inputs and weights are integers, so along a segment every pre-activation is an affine
//! function of the position with integer coefficients. At positions with few bits they are computed
//! exactly, and are 0 when a unit is at its kink. Between two sign changes, the derivative is
//! linear.
//!
//! s is the value of ReLU′(0), and γ the path.

use harness_cell::ranges::{BoundedInt, Finite};
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use harness_numerics::kernels::{inlined::axpy, inlined::dot, norm};
use harness_numerics::random::{standard_normal, uniform_below, unit};
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::programs::{Number, Tape, combination};

const INPUTS: usize = 4;
const FIRST_WIDTH: usize = 6;
const SECOND_WIDTH: usize = 4;
const SAMPLES: usize = 3;
/// The half-width of a kink that is not thin.
const KINK_RADIUS: f64 = 0.01;
/// The probability that an entry is redrawn between two corners of a loop.
const REDRAW_PROBABILITY: f64 = 0.3;

/// The matrix `W_1`, with one row per unit.
type Weights = [f64; FIRST_WIDTH * INPUTS];

/// The first layer's pre-activations along a segment, each as its initial value and total change.
type Segment = [[[f64; 2]; FIRST_WIDTH]; SAMPLES];

/// The derivative assigned to a first-layer ReLU.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Kink {
    /// s at exactly 0.
    Thin,
    /// s wherever |z| ≤ 0.01.
    Thick,
    /// Like `Thin`, but also 1 for −0.01 < z < 0.
    StraightThrough,
}

impl Kink {
    /// Returns the points at which the derivative changes.
    const fn edges(self) -> &'static [f64] {
        match self {
            Self::Thin => &[0.0],
            Self::Thick => &[-KINK_RADIUS, 0.0, KINK_RADIUS],
            Self::StraightThrough => &[-KINK_RADIUS, 0.0],
        }
    }

    fn relu<N: Number>(self, z: N, s: f64) -> N {
        let value = z.value();
        match self {
            Self::Thick if value.abs() <= KINK_RADIUS => {
                N::from_operation(value.max(0.0), [(z, s)])
            }
            Self::StraightThrough if value > -KINK_RADIUS && value < 0.0 => {
                N::from_operation(0.0, [(z, 1.0)])
            }
            _ => z.relu(s),
        }
    }
}

/// f(`W_1`) = ½ Σ (w₃ · relu(`W_2` relu(`W_1` x)) − y)² over three samples.
#[derive(Clone, Debug)]
struct NetworkLoss {
    inputs: [[f64; INPUTS]; SAMPLES],
    second: [[f64; FIRST_WIDTH]; SECOND_WIDTH],
    last: [f64; SECOND_WIDTH],
    targets: [f64; SAMPLES],
}

/// The measurements along one segment.
#[derive(Clone, Copy, Debug, Default)]
struct PathIntegral {
    /// The line integral ∫ ⟨backpropagated gradient, γ′⟩.
    value: f64,
    /// f at both ends.
    end_values: [f64; 2],
    /// The segment's length.
    length: f64,
    /// The length of the part on which s = 0 and s = 1 give different gradients.
    ambiguous_length: f64,
}

fn evaluate_affine([start, change]: [f64; 2], position: f64) -> f64 {
    start + change * position
}

/// Adds `position` if it lies inside the piece. A constant pre-activation gives NaN or a position
/// outside it.
fn add_breakpoint(breakpoints: &mut Vec<f64>, position: f64, piece: &[f64]) {
    if position > piece[0] && position < piece[1] {
        breakpoints.push(position);
    }
}

/// Draws −1, 0 or 1.
fn sign(rng: &mut ChaCha8Rng) -> f64 {
    f64::from(uniform_below(rng, 3)) - 1.0
}

impl NetworkLoss {
    /// Draws the inputs and `W_2` from {−1, 0, 1}, w₃ from ±1, and normal targets.
    fn draw(rng: &mut ChaCha8Rng) -> Self {
        Self {
            inputs: [(); SAMPLES].map(|()| [(); INPUTS].map(|()| sign(rng))),
            second: [(); SECOND_WIDTH].map(|()| [(); FIRST_WIDTH].map(|()| sign(rng))),
            last: [(); SECOND_WIDTH].map(|()| 2.0 * f64::from(uniform_below(rng, 2)) - 1.0),
            targets: [(); SAMPLES].map(|()| standard_normal(rng)),
        }
    }

    /// Returns f and its backpropagated gradient at a position on a segment.
    fn backward(&self, segment: &Segment, position: f64, kink: Kink, s: f64) -> (f64, Weights) {
        let mut tape = Tape::default();
        let first =
            segment.map(|units| units.map(|unit| tape.record(evaluate_affine(unit, position))));
        let losses = first.iter().zip(self.targets).map(|(units, target)| {
            let units = units.map(|z| kink.relu(z, s));
            let units = self.second.map(|row| combination(&units, &row).relu(s));
            let error = combination(&units, &self.last).linear(1.0, -target);
            error.multiply(error).scale(0.5)
        });
        let total = losses.reduce(Number::plus);
        let value = total.map_or(0.0, Number::value);

        let adjoints = tape.sweep().chunks(FIRST_WIDTH);
        let mut gradient = [0.0; FIRST_WIDTH * INPUTS];
        for (inputs, adjoints) in self.inputs.iter().zip(adjoints) {
            for (row, adjoint) in gradient.chunks_exact_mut(INPUTS).zip(adjoints) {
                axpy(*adjoint, inputs, row);
            }
        }
        (value, gradient)
    }

    /// Returns the positions between which no unit changes sign or enters its kink.
    fn breakpoints(&self, segment: &Segment, kink: Kink) -> Vec<f64> {
        let mut breakpoints = vec![0.0, 1.0];
        for [start, change] in segment.iter().flatten() {
            for edge in kink.edges() {
                add_breakpoint(&mut breakpoints, (edge - start) / change, &[0.0, 1.0]);
            }
        }
        breakpoints.sort_by(f64::total_cmp);

        // Between the first layer's breakpoints, the second layer's pre-activations are affine too.
        for piece in breakpoints.clone().windows(2) {
            let middle = 0.5 * (piece[0] + piece[1]);
            for units in segment {
                for row in self.second {
                    let (mut start, mut change) = (0.0, 0.0);
                    for (unit, weight) in units.iter().zip(row) {
                        if evaluate_affine(*unit, middle) > 0.0 {
                            start += weight * unit[0];
                            change += weight * unit[1];
                        }
                    }
                    add_breakpoint(&mut breakpoints, -start / change, piece);
                }
            }
        }
        breakpoints.sort_by(f64::total_cmp);
        breakpoints
    }

    /// Returns the first layer's pre-activations as the weights move from `start` by `change`.
    fn segment(&self, start: &Weights, change: &Weights) -> Segment {
        self.inputs.map(|inputs| {
            let mut units = [[0.0; 2]; FIRST_WIDTH];
            let rows = start.chunks(INPUTS).zip(change.chunks(INPUTS));
            for (unit, (start, change)) in units.iter_mut().zip(rows) {
                *unit = [dot(start, &inputs), dot(change, &inputs)];
            }
            units
        })
    }

    /// Integrates along the straight segment from `start` to `end`.
    fn integrate(&self, start: &Weights, end: &Weights, kink: Kink, s: f64) -> PathIntegral {
        /// A grid far finer than the pieces, whose ends are ratios of small integers.
        const GRID: f64 = 1_048_576.0;

        let mut change = *end;
        axpy(-1.0, start, &mut change);
        let segment = self.segment(start, &change);
        let gradient = |position, s| self.backward(&segment, position, kink, s).1;

        let mut integral = PathIntegral {
            end_values: [0.0, 1.0].map(|end| self.backward(&segment, end, kink, s).0),
            length: norm(&change),
            ..PathIntegral::default()
        };
        for piece in self.breakpoints(&segment, kink).windows(2) {
            let length = piece[1] - piece[0];
            // Interpolate the midpoint value from two positions with few bits.
            let inner =
                [0.25, 0.75].map(|offset| ((piece[0] + offset * length) * GRID).round() / GRID);
            // Skip a piece whose ends coincide up to rounding.
            if inner[0] >= inner[1] {
                continue;
            }
            let [low, high] = inner.map(|position| dot(&gradient(position, s), &change));
            let fraction = (piece[0] + 0.5 * length - inner[0]) / (inner[1] - inner[0]);
            integral.value += length * (low + fraction * (high - low));

            let [zero, one] = [0.0, 1.0].map(|s| gradient(inner[0], s));
            if zero.iter().zip(&one).any(|(a, b)| (a - b).abs() > 1e-12) {
                integral.ambiguous_length += length * integral.length;
            }
        }
        integral
    }
}

// ── The experiment ───────────────────────────────────────────────────────────────────────────────

/// Tests whether the chain rule holds along closed paths (E2).
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct ChainRuleOnLoops {
    loops: BoundedInt<1, 1000>,
    segments: BoundedInt<2, 10_000>,
    slope_at_zero: Finite,
    kink: Kink,
    /// Whether the corners are drawn from a normal distribution instead of {−1, 0, 1}.
    #[serde(default)]
    real_corners: bool,
}

impl ChainRuleOnLoops {
    fn draw_entry(&self, rng: &mut ChaCha8Rng) -> f64 {
        if self.real_corners {
            standard_normal(rng)
        } else {
            sign(rng)
        }
    }

    fn next_corner(&self, mut corner: Weights, rng: &mut ChaCha8Rng) -> Weights {
        for entry in &mut corner {
            if unit(rng) < REDRAW_PROBABILITY {
                *entry = self.draw_entry(rng);
            }
        }
        corner
    }
}

impl Experiment for ChainRuleOnLoops {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut rng = cell.stream("data")?;
        let mut error = 0.0_f64;
        let mut loop_error = 0.0_f64;
        let mut ambiguous_length = 0.0;
        let mut length = 0.0;

        for _ in 0..self.loops.get() {
            let loss = NetworkLoss::draw(&mut rng);
            let corner: Weights = [(); FIRST_WIDTH * INPUTS].map(|()| self.draw_entry(&mut rng));

            let mut start = corner;
            let mut loop_integral = 0.0;
            let mut scale = 1.0;
            for segment in 1..=self.segments.get() {
                let mut end = self.next_corner(start, &mut rng);
                if segment == self.segments.get() {
                    end = corner;
                }

                let integral = loss.integrate(&start, &end, self.kink, *self.slope_at_zero);
                let [start_value, end_value] = integral.end_values;
                scale = 1.0 + start_value;
                error = error.max((integral.value - (end_value - start_value)).abs() / scale);

                loop_integral += integral.value;
                ambiguous_length += integral.ambiguous_length;
                length += integral.length;
                start = end;
            }
            loop_error = loop_error.max(f64::abs(loop_integral) / scale);
        }

        cell.scalars(&[
            ("error", error),
            ("loop-error", loop_error),
            // The fraction of the paths' length on which s affects the gradient.
            ("decided", ambiguous_length / length),
        ])?;
        Ok(Outcome::Done)
    }
}
