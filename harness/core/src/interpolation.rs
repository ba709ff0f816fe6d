//! Reads a curve between its points.

/// The error allowed in a position at either end of a curve: a fraction of a linear axis, and of the value on a
/// logarithmic one. Both are about a pixel of a printed figure.
const LINEAR_SLACK: f64 = 0.005;
const LOG_SLACK: f64 = 0.03;

/// The scales in which a curve is nearly straight between neighbouring points.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Scales {
    /// Whether the horizontal axis is logarithmic.
    pub x_log: bool,
    /// Whether the vertical axis is logarithmic.
    pub y_log: bool,
}

/// A curve's value at one position.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Interpolated {
    /// The value on the straight line between the two neighbours.
    pub value: f64,
    /// The values on the parabolas through those and the next point on either side. They show how much the value
    /// depends on the interpolation.
    pub alternatives: [f64; 2],
    /// Whether the position lies just beyond an end, whose value this is.
    pub is_moved: bool,
}

impl Scales {
    /// Returns a position inside a range, or the end that it misses by a reading error; `None` if it lies outside.
    pub fn within(self, x: f64, (first, last): (f64, f64)) -> Option<f64> {
        let nearest = x.max(first).min(last);
        let slack = if self.x_log {
            LOG_SLACK * nearest.abs()
        } else {
            LINEAR_SLACK * (last - first)
        };
        ((x - nearest).abs() <= slack).then_some(nearest)
    }

    /// Interpolates points that are ordered by position; `None` if `x` lies outside them. An axis on which a
    /// neighbour has no logarithm is taken as linear.
    pub fn interpolate(self, points: &[(f64, f64)], x: f64) -> Option<Interpolated> {
        let (first, last) = (points.first()?.0, points.last()?.0);
        let is_moved = !(first..=last).contains(&x);
        let x = self.within(x, (first, last))?;
        let next = points.iter().position(|point| point.0 >= x)?;
        if next == 0 || points[next].0 <= x {
            let value = points[next].1;
            let alternatives = [value; 2];
            return Some(Interpolated {
                value,
                alternatives,
                is_moved,
            });
        }

        let (left, right) = (points[next - 1], points[next]);
        let x_log = self.x_log && left.0 > 0.0;
        let y_log = self.y_log && left.1 > 0.0 && right.1 > 0.0;
        let scale = |value: f64, log: bool| if log { libm::log(value) } else { value };
        let scaled = |(x, y): (f64, f64)| (scale(x, x_log), scale(y, y_log));
        let unscaled = |v: f64| if y_log { libm::exp(v) } else { v };

        // Newton's form: the line, plus a term for a third point.
        let (u, (u0, v0), (u1, v1)) = (scale(x, x_log), scaled(left), scaled(right));
        let slope = (v1 - v0) / (u1 - u0);
        let line = v0 + slope * (u - u0);
        let parabola = |third: Option<&(f64, f64)>| {
            let (u2, v2) = scaled(*third?);
            let curvature = ((v2 - v1) / (u2 - u1) - slope) / (u2 - u0);
            let is_usable = u2.is_finite() && curvature.is_finite();
            is_usable.then(|| unscaled(line + curvature * (u - u0) * (u - u1)))
        };

        let before = parabola(points[..next - 1].last());
        let after = parabola(points.get(next + 1));
        // Two points say nothing about the shape between them.
        let nearer = if u - u0 < u1 - u { left.1 } else { right.1 };
        Some(Interpolated {
            value: unscaled(line),
            alternatives: [before.or(after), after.or(before)].map(|it| it.unwrap_or(nearer)),
            is_moved,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LINEAR: Scales = Scales {
        x_log: false,
        y_log: false,
    };
    const LOG: Scales = Scales {
        x_log: true,
        y_log: true,
    };

    fn assert_reads(scales: Scales, points: &[(f64, f64)], x: f64, expected: [f64; 3]) {
        let read = scales.interpolate(points, x).expect("inside");
        let [before, after] = read.alternatives;
        for (number, expected) in [read.value, before, after].into_iter().zip(expected) {
            assert!((number - expected).abs() < 1e-12, "{read:?} at {x}");
        }
    }

    #[test]
    fn a_power_law_is_exact_on_logarithmic_axes() {
        let points = [1.0, 10.0, 100.0, 1000.0].map(|x| (x, 5.0 / x));
        assert_reads(LOG, &points, 40.0, [0.125; 3]);
    }

    #[test]
    fn the_alternatives_are_exact_for_a_parabola() {
        let points = [0.0, 1.0, 3.0, 7.0].map(|x| (x, x * x));
        assert_reads(LINEAR, &points, 2.0, [5.0, 4.0, 4.0]);
        assert_reads(LINEAR, &points, 0.5, [0.5, 0.25, 0.25]);
        assert_reads(LINEAR, &points, 3.0, [9.0; 3]);
        assert_reads(LINEAR, &points[2..], 4.0, [19.0, 9.0, 9.0]);
    }

    #[test]
    fn a_neighbour_without_a_logarithm_makes_its_axis_linear() {
        let points = [(0.0, 4.0), (2.0, 0.0), (4.0, -4.0)];
        assert_reads(LOG, &points, 1.0, [2.0; 3]);
    }

    #[test]
    fn only_a_reading_error_may_lie_beyond_the_ends() {
        let range = (1.0, 101.0);
        assert_eq!(LINEAR.within(101.4, range), Some(101.0));
        assert_eq!(LINEAR.within(101.6, range), None);
        assert_eq!(LOG.within(0.98, range), Some(1.0));
        assert_eq!(LOG.within(0.9, range), None);
        assert_eq!(LOG.interpolate(&[], 1.0), None);
    }
}
