//! Suggests values that widen or refine a grid. A grid of positive numbers is taken to be geometric.

/// Parts of the names of axes whose values lie below 1.
const FRACTIONS: [&str; 3] = ["momentum", "beta", "dropout"];
/// Parts of the names of axes that accept any positive number, even if their grid has only integers.
const STEP_SIZES: [&str; 4] = ["lr", "rate", "step-size", "stepsize"];

/// The values of one tuned axis.
pub(super) struct Grid {
    /// Ascending, and at least two.
    values: Vec<f64>,
    are_integers: bool,
    /// Whether the axis may accept nothing but integers.
    is_count: bool,
    /// Whether it is a momentum or a decay factor, which must not pass 1.
    is_fraction: bool,
}

impl Grid {
    /// Returns `None` for fewer than two values.
    pub(super) fn new(axis: &str, values: Vec<f64>) -> Option<Self> {
        let &[.., previous, last] = values.as_slice() else {
            return None;
        };
        let is_named = |parts: &[&str]| parts.iter().any(|part| axis.contains(part));
        let are_integers = values.iter().all(|value| value.fract() == 0.0);

        // No step size is 0.
        let looks_like_fraction =
            values[0] == 0.0 || (previous >= 0.5 && (0.9..1.0).contains(&last));
        Some(Self {
            is_count: are_integers && !is_named(&STEP_SIZES),
            is_fraction: !are_integers
                && values[0] >= 0.0
                && last <= 1.0
                && (is_named(&FRACTIONS) || looks_like_fraction),
            are_integers,
            values,
        })
    }

    /// Returns the values on the scale on which the grid has even steps.
    pub(super) fn positions(&self) -> Vec<f64> {
        let last = self.values[self.values.len() - 1];
        let position = |(index, value): (usize, &f64)| {
            if self.is_fraction && (0.5..1.0).contains(&last) && self.values[1] >= 0.1 {
                -libm::log1p(-value)
            } else if self.values[0] > 0.0 {
                libm::log(*value)
            } else {
                index as f64
            }
        };
        self.values.iter().enumerate().map(position).collect()
    }

    /// Returns up to two values that continue the grid; none at a natural limit, such as 0.
    pub(super) fn beyond(&self, upwards: bool) -> Vec<f64> {
        let count = self.values.len();
        let [edge, neighbour] = if upwards {
            [count - 1, count - 2]
        } else {
            [0, 1]
        }
        .map(|index| self.values[index]);
        if edge == 0.0 || (self.is_fraction && edge >= 1.0) {
            return Vec::new();
        }

        let continued = |steps: f64| {
            if edge > 0.0 && neighbour > 0.0 {
                edge * libm::pow(edge / neighbour, steps)
            } else {
                edge + steps * (edge - neighbour)
            }
        };
        let approaches_one = self.is_fraction && upwards && continued(2.2) >= 1.0;
        let at = |steps: f64| {
            if approaches_one {
                1.0 - (1.0 - edge) * libm::pow((1.0 - edge) / (1.0 - neighbour), steps)
            } else {
                continued(steps)
            }
        };
        self.accepted([1.0, 2.0].map(|steps| {
            round_within(
                at(steps),
                at(steps - 0.2),
                at(steps + 0.2),
                self.are_integers,
            )
        }))
    }

    /// Returns a value halfway between the one at this index and the next, if the axis has one.
    pub(super) fn after(&self, index: usize) -> Vec<f64> {
        let (a, b) = (self.values[index], self.values[index + 1]);
        let at = |fraction: f64| {
            if a > 0.0 {
                a * libm::pow(b / a, fraction)
            } else {
                a + fraction * (b - a)
            }
        };
        let is_integer = self.are_integers && b - a > 1.0;
        self.accepted([round_within(at(0.5), at(0.42), at(0.58), is_integer)])
    }

    /// Keeps the values that are new, and that the axis accepts.
    fn accepted(&self, values: impl IntoIterator<Item = f64>) -> Vec<f64> {
        let mut accepted = Vec::new();
        for value in values {
            let is_new = !self.values.contains(&value) && !accepted.contains(&value);
            if is_new && (!self.is_count || value.fract() == 0.0) {
                accepted.push(value);
            }
        }
        accepted
    }
}

/// Rounds a value to the fewest digits that keep it between two ends. An axis of integers may accept nothing else.
fn round_within(value: f64, one_end: f64, other_end: f64, is_integer: bool) -> f64 {
    if is_integer && value.abs() >= 1.0 {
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

    fn grid(axis: &str, values: &[f64]) -> Grid {
        Grid::new(axis, values.to_vec()).expect("two values")
    }

    #[test]
    fn a_grid_continues_in_its_own_steps() {
        assert_eq!(grid("lr", &[0.01, 0.03]).beyond(false), [0.003, 0.001]);
        assert_eq!(grid("lr", &[0.1, 0.3]).beyond(true), [0.9, 3.0]);
        assert_eq!(grid("width", &[32.0, 64.0]).beyond(true), [128.0, 256.0]);
        assert_eq!(grid("power", &[-4.0, -3.0]).beyond(false), [-5.0, -6.0]);
        assert_eq!(grid("decay", &[0.0, 1e-4, 1e-3]).beyond(true), [0.01, 0.1]);
    }

    #[test]
    fn no_value_passes_a_natural_limit() {
        assert_eq!(grid("gamma", &[0.9, 0.99]).beyond(true), [0.999, 0.9999]);
        assert_eq!(grid("mu", &[0.0, 0.5]).beyond(true), [0.75, 0.88]);
        assert_eq!(grid("momentum", &[0.5, 0.8]).beyond(true), [0.92, 0.97]);
        assert!(grid("momentum", &[0.5, 1.0]).beyond(true).is_empty());
        assert!(grid("mu", &[0.0, 0.1]).beyond(false).is_empty());
        assert!(grid("batch", &[1.0, 2.0]).beyond(false).is_empty());
        assert_eq!(grid("lr", &[1.0, 2.0]).beyond(false), [0.5, 0.25]);
    }

    #[test]
    fn a_finer_grid_has_short_new_values() {
        assert_eq!(grid("lr", &[0.2, 0.4]).after(0), [0.28]);
        assert_eq!(grid("lr", &[1.0, 2.0]).after(0), [1.4]);
        assert_eq!(grid("mu", &[0.0, 0.1]).after(0), [0.05]);
        assert_eq!(grid("batch", &[4.0, 8.0]).after(0), [6.0]);
        assert!(grid("batch", &[1.0, 2.0]).after(0).is_empty());
    }
}
