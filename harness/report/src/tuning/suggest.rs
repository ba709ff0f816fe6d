//! Suggests values that widen or refine a grid. A grid of positive numbers is taken to be geometric.

/// Returns up to two values that continue a grid beyond its `edge`; none if the edge is 0, a natural limit.
pub(super) fn beyond(edge: f64, neighbour: f64, are_integers: bool) -> Vec<f64> {
    if edge == 0.0 {
        return Vec::new();
    }

    // A momentum or a decay factor approaches 1, and must not pass it.
    let approaches_one = (0.9..1.0).contains(&edge) && (0.5..edge).contains(&neighbour);
    let at = |steps: f64| {
        if approaches_one {
            1.0 - (1.0 - edge) * libm::pow((1.0 - edge) / (1.0 - neighbour), steps)
        } else if edge > 0.0 && neighbour > 0.0 {
            edge * libm::pow(edge / neighbour, steps)
        } else {
            edge + steps * (edge - neighbour)
        }
    };
    let rounded = [1.0, 2.0]
        .map(|steps| round_within(at(steps), at(steps - 0.2), at(steps + 0.2), are_integers));
    rounded.to_vec()
}

/// Returns a value halfway between two neighbours.
pub(super) fn between(a: f64, b: f64, are_integers: bool) -> f64 {
    let at = |fraction: f64| {
        if a > 0.0 && b > 0.0 {
            a * libm::pow(b / a, fraction)
        } else {
            a + fraction * (b - a)
        }
    };
    round_within(
        at(0.5),
        at(0.42),
        at(0.58),
        are_integers && (a - b).abs() > 1.0,
    )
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

    #[test]
    fn a_grid_continues_in_its_own_steps() {
        assert_eq!(beyond(0.01, 0.03, false), [0.003, 0.001]);
        assert_eq!(beyond(64.0, 32.0, true), [128.0, 256.0]);
        assert_eq!(beyond(0.99, 0.9, false), [0.999, 0.9999]);
        assert_eq!(beyond(-4.0, -3.0, true), [-5.0, -6.0]);
        assert!(beyond(0.0, 0.1, false).is_empty());
    }

    #[test]
    fn a_finer_grid_has_short_new_values() {
        let pairs = [
            (2.0, 4.0, false),
            (4.0, 8.0, true),
            (1.0, 2.0, true),
            (0.0, 0.1, false),
        ];
        let values = pairs.map(|(a, b, are_integers)| between(a, b, are_integers));
        assert_eq!(values.to_vec(), [2.8, 6.0, 1.4, 0.05]);
    }
}
