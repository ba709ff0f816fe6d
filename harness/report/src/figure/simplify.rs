//! Merges identical curves and panels, and rescales plots whose curves overlap.

use std::collections::{BTreeMap, BTreeSet};

use super::plot::{Curve, Panel, Plot};

/// Curves within this factor of each other are indistinguishable on a long logarithmic axis.
const OVERLAP_RATIO: f64 = 1.08;
/// The fraction of their points that must be that close.
const OVERLAP_FRACTION: f64 = 0.7;
/// The minimum span of such an axis, as a factor.
const MIN_SPAN: f64 = 1e3;

/// Medians this many times above the typical one count as diverged, because they would flatten the
/// other curves. The factors are for a linear and a logarithmic axis.
const OUTLIER_FACTORS: [f64; 2] = [1e4, 1e30];

/// Replaces extreme finite values with infinity.
pub(super) fn cut_outliers(plot: &mut Plot) {
    let mut medians: Vec<f64> = plot
        .panels
        .iter()
        .flat_map(Panel::measured)
        .flat_map(|curve| &curve.points)
        .map(|(_, y)| y.median.abs())
        .filter(|y| *y > 0.0 && y.is_finite())
        .collect();
    medians.sort_by(f64::total_cmp);
    let Some(median) = medians.get(medians.len() / 2) else {
        return;
    };

    let max = median * OUTLIER_FACTORS[usize::from(plot.y_log)];
    let curves = plot.panels.iter_mut().flat_map(|panel| &mut panel.curves);
    for curve in curves.filter(|curve| curve.overlay.is_none()) {
        for (_, y) in &mut curve.points {
            if y.median > max {
                (y.median, y.high) = (f64::INFINITY, f64::INFINITY);
            }
        }
    }
}

fn bits(curve: &Curve) -> Vec<[u64; 2]> {
    curve
        .points
        .iter()
        .map(|(x, y)| [x.to_bits(), y.median.to_bits()])
        .collect()
}

/// Merges a prediction or bound that is the same for every series of a panel.
pub(super) fn merge_equal_overlays(panel: &mut Panel, overlays: usize) {
    for overlay in 0..overlays {
        let mut distinct = BTreeMap::new();
        for (index, curve) in panel.curves.iter().enumerate() {
            if curve.overlay == Some(overlay) {
                distinct
                    .entry(bits(curve))
                    .or_insert_with(Vec::new)
                    .push(index);
            }
        }

        // Series that end earlier draw a part of the longest line.
        let Some((longest, _)) = distinct.iter().max_by_key(|(points, _)| points.len()) else {
            continue;
        };
        let longest_points: BTreeSet<&[u64; 2]> = longest.iter().collect();
        if !distinct
            .keys()
            .flatten()
            .all(|point| longest_points.contains(point))
        {
            continue;
        }

        let keep = distinct[longest].first().copied();
        let mut index = 0;
        panel.curves.retain_mut(|curve| {
            let kept = Some(index) == keep;
            index += 1;
            if kept {
                curve.series = None;
            }
            kept || curve.overlay != Some(overlay)
        });
    }
}

/// Merges panels with identical curves, and joins their titles.
pub(super) fn merge_equal_panels(panels: &mut Vec<Panel>) {
    let mut kept: Vec<Panel> = Vec::new();
    for panel in panels.drain(..) {
        match kept
            .iter_mut()
            .find(|other| have_same_curves(&panel, other))
        {
            Some(duplicate) => {
                duplicate.title.extend([", ", &panel.value]);
                duplicate.value.extend([", ", &panel.value]);
            }
            None => kept.push(panel),
        }
    }
    *panels = kept;
}

fn have_same_curves(one: &Panel, other: &Panel) -> bool {
    one.curves.len() == other.curves.len()
        && one
            .curves
            .iter()
            .zip(&other.curves)
            .all(|(a, b)| a.series == b.series && a.overlay == b.overlay && bits(a) == bits(b))
}

/// Returns the positive values of a panel's overlay by the bits of their position; `None` unless it has exactly one.
fn prediction(panel: &Panel) -> Option<BTreeMap<u64, f64>> {
    let mut overlays = panel.curves.iter().filter(|curve| curve.overlay.is_some());
    let only = overlays.next()?;
    if overlays.next().is_some() {
        return None;
    }

    let points = only
        .points
        .iter()
        .filter(|(_, y)| y.median.is_finite() && y.median > 0.0);
    Some(points.map(|(x, y)| (x.to_bits(), y.median)).collect())
}

/// Divides all curves by their common prediction if they are otherwise indistinguishable.
pub(super) fn divide_by_prediction(plot: &mut Plot) {
    let predictions: Option<Vec<_>> = plot.panels.iter().map(prediction).collect();
    let Some(predictions) = predictions else {
        return;
    };
    if !plot.y_log || plot.overlays.len() != 1 || !plot.panels.iter().any(curves_overlap) {
        return;
    }

    for (panel, predicted) in plot.panels.iter_mut().zip(predictions) {
        for curve in &mut panel.curves {
            let is_measured = curve.overlay.is_none();
            curve.points.retain_mut(|(x, y)| {
                let Some(prediction) = predicted.get(&x.to_bits()) else {
                    plot.unpredicted += usize::from(is_measured);
                    return false;
                };
                y.median /= prediction;
                y.low /= prediction;
                y.high /= prediction;
                true
            });
        }
    }

    plot.y_label = format!(
        "{} ÷ {}",
        as_operand(&plot.y_label),
        as_operand(&plot.overlays[0])
    );
    plot.is_divided = true;
}

/// Puts a label in parentheses unless it is one word.
fn as_operand(text: &str) -> String {
    if text.chars().all(char::is_alphanumeric) {
        text.to_owned()
    } else {
        format!("({text})")
    }
}

/// Returns whether three or more curves mostly coincide on a long logarithmic axis.
fn curves_overlap(panel: &Panel) -> bool {
    let mut range_at_x: BTreeMap<u64, (f64, f64)> = BTreeMap::new();
    for (x, y) in panel.measured().flat_map(|curve| &curve.points) {
        let range = range_at_x
            .entry(x.to_bits())
            .or_insert((y.median, y.median));
        *range = (range.0.min(y.median), range.1.max(y.median));
    }

    let all = range_at_x
        .values()
        .copied()
        .reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)));
    let is_long =
        all.is_some_and(|(low, high)| low > 0.0 && high.is_finite() && high > MIN_SPAN * low);
    let overlapping = range_at_x
        .values()
        .filter(|(low, high)| *high <= OVERLAP_RATIO * low);
    panel.measured().count() > 2
        && is_long
        && overlapping.count() as f64 >= OVERLAP_FRACTION * range_at_x.len() as f64
}
