//! Chooses between a logarithmic and a linear axis where the manifest does not.

use harness_core::manifest::{Figure, FigureX};
use harness_formats::summaries::{FigureKind, FigureRow};

/// A negative value below this fraction of the largest value is taken for rounding in a converged gap.
const ROUNDING: f64 = 1e-6;
/// A run of at most this many steps needs no logarithmic axis, so its step 0 is shown on a linear one.
const FEW_STEPS: f64 = 30.0;

/// Returns whether the horizontal and the vertical axis are logarithmic. The default gives way to a linear
/// axis if it would hide negative values, a whole curve, a grid point or the start of a short run.
pub(super) fn log_axes(figure: &Figure, rows: &[FigureRow]) -> (bool, bool) {
    let rows: Vec<&FigureRow> = rows
        .iter()
        .filter(|row| row.kind == FigureKind::Measured)
        .collect();

    let is_grid = matches!(figure.x, FigureX::Axis(_));
    let is_short = matches!(figure.x, FigureX::Step) && rows.iter().all(|row| row.x <= FEW_STEPS);
    let hides_x = rows
        .iter()
        .any(|row| row.x < 0.0 || (is_grid || is_short) && row.x <= 0.0);
    let hides_y = rows
        .chunk_by(|a, b| a.is_same_curve(b))
        .any(is_hidden_by_log_axis);

    let [declares_x, declares_y] = figure.has_declared_scales;
    (
        figure.x_log && (!hides_x || declares_x),
        figure.y_log && (!hides_y || declares_y),
    )
}

/// Returns whether a curve has a clearly negative value, or no positive one.
fn is_hidden_by_log_axis(curve: &[&FigureRow]) -> bool {
    let mut values = curve
        .iter()
        .map(|row| row.y.median)
        .filter(|y| y.is_finite());
    let largest = values.clone().fold(0.0, f64::max);
    values.any(|y| y <= -ROUNDING * largest)
}
