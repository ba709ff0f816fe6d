//! The sequences of depths that the experiments use.

use harness_cell::AxisError;

/// Returns the distinct values ⌊ratioⁿ + 10⁻⁹⌋ from `min` to `max`, in increasing order.
pub fn depths(ratio: f64, min: usize, max: usize) -> Vec<usize> {
    let powers = std::iter::successors(Some(1.0), |power| Some(power * ratio));
    let rounded = powers.map(|power: f64| (power + 1e-9).floor() as usize);
    let within = rounded.skip_while(|depth| *depth < min);
    let mut depths: Vec<usize> = within.take_while(|depth| *depth <= max).collect();
    depths.dedup();
    depths
}

/// Returns the powers of two from `min` to `max`.
pub(crate) fn powers_of_two(min: usize, max: usize) -> Vec<usize> {
    let depths = std::iter::successors(Some(min), |depth| Some(2 * depth));
    depths.take_while(|depth| *depth <= max).collect()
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
