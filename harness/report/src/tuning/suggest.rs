//! Suggests values that widen or refine a grid. Only 0 and the limits of its [`Domain`] end an axis.

use harness_core::manifest::Domain;
use libm::{asinh, log, pow};

/// The values of one tuned axis.
pub(super) struct Grid {
    /// Ascending, and at least two.
    pub(super) values: Vec<f64>,
    pub(super) domain: Domain,
}

impl Grid {
    fn has_only_integers(&self) -> bool {
        self.values.iter().all(|value| value.fract() == 0.0)
    }

    /// Returns the values on a logarithmic scale, which is linear near a 0. Negative values may be exponents already.
    pub(super) fn positions(&self) -> Vec<f64> {
        let position = |(index, value): (usize, &f64)| match self.values[0] {
            0.0 => asinh(value / self.values[1]),
            ..0.0 => index as f64,
            _ => log(*value),
        };
        self.values.iter().enumerate().map(position).collect()
    }

    /// Returns up to two values beyond an edge; none at a known limit. They are at least 2 and 8 times the edge, so
    /// that a grid with equal steps does not creep.
    pub(super) fn beyond(&self, upwards: bool) -> Vec<f64> {
        let (sign, edge, neighbour) = match self.values[..] {
            [.., neighbour, edge] if upwards => (1.0, edge, neighbour),
            _ => (-1.0, self.values[0], self.values[1]),
        };
        if edge == 0.0 {
            return Vec::new();
        }

        let ratio = (edge / neighbour).max(neighbour / edge).clamp(2.0, 10.0);
        let steps = [1.0, (log(8.0) / log(ratio)).max(2.0)];
        let continued = |steps: f64| {
            if edge > 0.0 {
                edge * pow(ratio, sign * steps)
            } else {
                edge + sign * steps * (edge - neighbour).abs().min(-edge)
            }
        };

        // A limit that these values would pass is approached instead.
        let furthest = continued(steps[1] + 0.2);
        let is_near = |limit: &f64| (sign * edge..=sign * furthest).contains(&(sign * limit));
        let limit = self.domain.limit(upwards).filter(is_near);
        let at = |steps: f64| match limit {
            Some(limit) => limit + (edge - limit) * pow(ratio, -steps),
            None => continued(steps),
        };
        let is_integer = |steps| {
            self.domain.is_whole
                || (limit.is_none() && self.has_only_integers() && at(steps) >= 1.0)
        };
        self.unseen(steps.map(|it| round([it, it - 0.2, it + 0.2].map(at), is_integer(it))))
    }

    /// Returns a value halfway between the one at this index and the next, if the axis has one.
    pub(super) fn after(&self, index: usize) -> Vec<f64> {
        let (a, b) = (self.values[index], self.values[index + 1]);
        let at = |fraction: f64| {
            if a > 0.0 {
                a * pow(b / a, fraction)
            } else {
                a + fraction * (b - a)
            }
        };
        let is_integer = self.domain.is_whole || (self.has_only_integers() && b - a > 1.0);
        self.unseen([round([0.5, 0.42, 0.58].map(at), is_integer)])
    }

    /// Returns the entry of a declared range that would exclude some new values, if they pass or lie between integers.
    pub(super) fn excluding(&self, values: &[f64]) -> Option<String> {
        let (low, high) = (self.values[0].floor(), self.values.last()?.ceil());
        match *values.last()? {
            value if value < low => Some(format!("at-least = {low}")),
            value if value > high => Some(format!("at-most = {high}")),
            value => (self.has_only_integers() && value.fract() != 0.0)
                .then(|| "whole = true".to_owned()),
        }
    }

    fn unseen(&self, values: impl IntoIterator<Item = f64>) -> Vec<f64> {
        let mut values = Vec::from_iter(values);
        values.retain(|value| !self.values.contains(value));
        values.dedup();
        values
    }
}

/// Rounds a value to an integer, or else to the fewest digits that keep it between two ends.
fn round([value, one_end, other_end]: [f64; 3], is_integer: bool) -> f64 {
    if is_integer {
        return value.round();
    }
    let range = one_end.min(other_end)..=one_end.max(other_end);
    (0..f64::DIGITS as usize)
        .filter_map(|decimals| format!("{value:.decimals$e}").parse().ok())
        .find(|rounded| range.contains(rounded))
        .unwrap_or(value)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn grid(values: &[f64]) -> Grid {
        Grid {
            values: values.to_vec(),
            domain: Domain::default(),
        }
    }

    fn limited(values: &[f64], upwards: bool, is_whole: bool) -> Vec<f64> {
        let mut grid = grid(values);
        grid.domain.declare(upwards, Some(1.0));
        grid.domain.is_whole = is_whole;
        grid.beyond(upwards)
    }

    #[test]
    fn a_grid_continues_in_its_own_steps_unless_they_are_small() {
        assert_eq!(grid(&[0.01, 0.03]).beyond(false), [0.003, 0.001]);
        assert_eq!(grid(&[32.0, 64.0]).beyond(true), [128.0, 512.0]);
        assert_eq!(grid(&[0.004, 0.005]).beyond(true), [0.01, 0.04]);
        assert_eq!(grid(&[-4.0, -3.0]).beyond(false), [-5.0, -7.0]);
        assert_eq!(grid(&[1.0, 10.0]).beyond(false), [0.1, 0.01]);
        assert_eq!(grid(&[0.0, 1.0]).beyond(true), [10.0, 100.0]);
    }

    #[test]
    fn no_value_passes_a_known_limit() {
        assert!(grid(&[0.0, 0.1]).beyond(false).is_empty());
        assert!(limited(&[0.5, 1.0], true, false).is_empty());
        assert_eq!(limited(&[0.5, 0.9], true, false), [0.95, 0.988]);
        assert_eq!(limited(&[3.0, 5.0], false, true), [2.0, 1.0]);
    }

    #[test]
    fn a_finer_grid_has_short_new_values() {
        assert_eq!(grid(&[0.2, 0.4]).after(0), [0.28]);
        assert_eq!(grid(&[1.0, 2.0]).after(0), [1.4]);
        assert_eq!(grid(&[0.0, 0.1]).after(0), [0.05]);
        assert_eq!(grid(&[4.0, 8.0]).after(0), [6.0]);
    }
}
