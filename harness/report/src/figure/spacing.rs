//! Spaces a sweep's values evenly if a linear axis would draw them on top of each other.
//!
//! A sweep over 0, 1, 10, 100 and 1,000 needs this, because a logarithmic axis cannot show 0.

use super::plot::Plot;
use crate::number::significant;

/// Markers that are closer than this fraction of the axis touch.
const MIN_GAP: f64 = 0.02;
/// Even spacing must widen the smallest gap by this factor, so that a fine regular grid keeps its scale.
const MIN_GAIN: f64 = 3.0;
/// The end of the label of an evenly spaced axis.
pub(super) const NOT_TO_SCALE: &str = " (not to scale)";

/// Returns whether some of these increasing values overlap on a linear axis, and even spacing would help.
fn are_crowded(values: &[f64]) -> bool {
    let [first, .., last] = values else {
        return false;
    };
    let length = last - first;
    let even_gap = length / (values.len() - 1) as f64;
    let limit = (MIN_GAP * length).min(even_gap / MIN_GAIN);
    values.windows(2).any(|pair| pair[1] - pair[0] < limit)
}

impl Plot {
    /// Moves crowded values of a grid axis to the positions 0, 1, and so on, and labels those with the values.
    ///
    /// Every point must lie at one of the values, so the plot must have no reference line.
    pub(crate) fn spread_crowded_values(&mut self) {
        if self.x_log || !are_crowded(&self.x_values) {
            return;
        }

        let values = std::mem::take(&mut self.x_values);
        for curve in self.panels.iter_mut().flat_map(|panel| &mut panel.curves) {
            for (x, _) in &mut curve.points {
                *x = values.partition_point(|value| *value < *x) as f64;
            }
        }

        self.x_names = values.iter().map(|value| significant(*value, 6)).collect();
        self.x_limits = None;
        self.x_label.push_str(NOT_TO_SCALE);
    }
}
