//! Simple causes of a difference from a published curve. They never change a figure's result.

use super::rule::{Comparison, Curve};
use crate::model::{FigureX, Tolerance};
use crate::statistics::median;

/// Fewer points than this say nothing about a cause.
const MIN_POINTS: usize = 3;

/// A change that would put a curve's points inside our band.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Hint {
    /// Our values are higher than the published ones by this factor.
    Factor(f64),
    /// The paper's x is ours plus this number, which is 1 or −1.
    Shift(f64),
}

/// Returns the causes that would explain the gaps of a curve, in a figure with this number of `points`.
pub fn hints(curve: &Curve, points: usize) -> Vec<Hint> {
    let original = curve.compare(points);
    if !original.iter().any(|it| it.gap.is_ok_and(|gap| gap > 0.0)) {
        return Vec::new();
    }

    let mut candidates = Vec::from_iter(with_factor(curve, &original));
    if !matches!(curve.published.x, FigureX::Axis(_)) {
        candidates.extend([0, 1].map(|side| with_shift(curve, side)));
    }
    candidates.retain(|(_, changed)| {
        let pairs = original.iter().zip(changed.compare(points));
        // A shift can move the first or the last point beyond our runs.
        let tested = pairs.filter(|(before, now)| {
            before
                .gap
                .is_ok_and(|gap| gap.is_infinite() || !now.ours.is_nan())
        });
        let are_inside: Vec<bool> = tested
            .map(|(_, now)| now.gap.is_ok_and(|gap| gap <= 0.0))
            .collect();
        are_inside.len() >= MIN_POINTS && !are_inside.contains(&false)
    });
    candidates.into_iter().map(|(hint, _)| hint).collect()
}

/// Multiplies the published values by the typical ratio of ours to them.
fn with_factor(curve: &Curve, comparisons: &[Comparison]) -> Option<(Hint, Curve)> {
    let pairs = comparisons.iter().zip(&curve.published.points);
    let tested = pairs.filter(|(it, _)| it.gap.is_ok());
    let ratios = tested.map(|(it, point)| it.ours / point.y);
    let ratios: Vec<f64> = ratios.filter(|it| it.is_finite()).collect();
    let factor = median(&ratios);
    // A wide band can admit a factor although the curves cross.
    if ratios
        .iter()
        .any(|ratio| (ratio - 1.0) * (factor - 1.0) < 0.0)
    {
        return None;
    }

    let mut changed = curve.clone();
    for point in &mut changed.published.points {
        point.y *= factor;
        point.error *= factor;
    }
    if let Some(Tolerance::Absolute(difference)) = &mut changed.reading_error {
        *difference *= factor;
    }
    (factor > 0.0).then_some((Hint::Factor(factor), changed))
}

/// Moves our band to our mean at x − 1 (side 0) or at x + 1.
fn with_shift(curve: &Curve, side: usize) -> (Hint, Curve) {
    let mut changed = curve.clone();
    for ours in &mut changed.ours {
        ours.mean = ours.shifted[side];
    }
    (Hint::Shift([1.0, -1.0][side]), changed)
}
