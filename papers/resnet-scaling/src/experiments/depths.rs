//! The sequences of depths that the experiments use.

use harness_cell::AxisError;

/// Keeps rounding errors from turning an exact power such as 8 into 7.
const ROUNDING_MARGIN: f64 = 1e-9;

/// Returns the distinct values ⌊ratioⁿ + 10⁻⁹⌋ from `min` to `max`, in increasing order.
pub fn depths(ratio: f64, min: usize, max: usize) -> Vec<usize> {
    let mut depths: Vec<usize> = std::iter::successors(Some(1.0), |power| Some(power * ratio))
        .map(|power: f64| (power + ROUNDING_MARGIN).floor() as usize)
        .skip_while(|depth| *depth < min)
        .take_while(|depth| *depth <= max)
        .collect();
    depths.dedup();
    depths
}

/// Returns the powers of two from `min` to `max`.
pub(crate) fn powers_of_two(min: usize, max: usize) -> Vec<usize> {
    std::iter::successors(Some(min), |depth| Some(2 * depth))
        .take_while(|depth| *depth <= max)
        .collect()
}

/// Checks that both depths are powers of two and form a non-empty range.
pub(crate) fn check_depths(min: usize, max: usize) -> Result<(), AxisError> {
    for (axis, depth) in [("max-depth", max), ("min-depth", min)] {
        if !depth.is_power_of_two() || depth > max {
            let message = format!("{depth} is not a power of two up to max-depth, {max}");
            return Err(AxisError::invalid(axis, message));
        }
    }
    Ok(())
}

/// Checks that every layer ends at a point of the grid on which a limit equation is solved.
pub(crate) fn check_fine_grid(steps: usize, max_depth: usize) -> Result<(), AxisError> {
    if !steps.is_multiple_of(max_depth) {
        let message = format!("{steps} is not a multiple of max-depth");
        return Err(AxisError::invalid("fine-grid", message));
    }
    Ok(())
}
