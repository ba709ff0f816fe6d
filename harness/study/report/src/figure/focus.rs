//! Fits an axis to the bulk of a study's results, so that a few very bad values cannot flatten the rest.

use harness_formats::summaries::Summary;
use harness_report::figure::{Curve, Plot, coordinate};

/// The fraction of the values, from the best on, that is always shown. The rest allows for one bad curve in four.
const BULK: f64 = 0.7;
/// The axis may be this many times as long as the bulk.
const MAX_STRETCH: f64 = 4.0;
/// A positive bulk that spans this factor gets a logarithmic axis.
const LOG_SPAN: f64 = 100.0;

/// Values with the ends of their intervals or bands, best first.
pub(super) struct Spread {
    values: Vec<[f64; 3]>,
    /// The factor that makes lower values better.
    sign: f64,
}

impl Spread {
    pub(super) fn new(values: impl Iterator<Item = [f64; 3]>, higher_is_better: bool) -> Self {
        let sign = if higher_is_better { -1.0 } else { 1.0 };
        let mut values: Vec<_> = values.filter(|value| value[0].is_finite()).collect();
        values.sort_by(|a, b| (sign * a[0]).total_cmp(&(sign * b[0])));
        Self { values, sign }
    }

    fn bulk(&self) -> &[[f64; 3]] {
        let count = (BULK * self.values.len() as f64) as usize;
        &self.values[..count.max(3).min(self.values.len())]
    }

    pub(super) fn is_positive(&self) -> bool {
        self.values.iter().all(|value| value[0] > 0.0)
    }

    pub(super) fn spans_decades(&self) -> bool {
        let ends = self.bulk().first().zip(self.bulk().last());
        ends.is_some_and(|(a, b)| a[0].max(b[0]) > LOG_SPAN * a[0].min(b[0]))
    }

    /// Returns the worst value that the axis should show, if a cut would at least halve the axis.
    pub(super) fn limit(&self, log: bool) -> Option<f64> {
        let cost = |value: f64| Some(self.sign * coordinate(value, log)?);
        let best = cost(self.values.first()?[0])?;
        let widths = self
            .bulk()
            .iter()
            .filter_map(|&[_, low, high]| Some((cost(high)? - cost(low)?).abs()));
        let width = harness_core::statistics::median(&widths.collect::<Vec<_>>());

        let length = MAX_STRETCH * (cost(self.bulk().last()?[0])? - best).max(width);
        let worst = cost(self.values.last()?[0])?;
        let is_worth_cutting = length > 0.0 && worst > best + 2.0 * length;
        let limit = self.sign * (best + length);
        is_worth_cutting.then(|| if log { libm::exp10(limit) } else { limit })
    }

    pub(super) fn is_beyond(&self, value: f64, limit: f64) -> bool {
        self.sign * value > self.sign * limit
    }
}

/// Chooses the vertical scale, and cuts the curves where they are far worse than the bulk of their panel.
pub(crate) fn focus(plot: &mut Plot, higher_is_better: bool) {
    let spreads: Vec<Spread> = plot
        .panels
        .iter()
        .map(|panel| {
            let points = panel.measured().flat_map(|curve| &curve.points);
            Spread::new(
                points.map(|(_, y)| [y.median, y.low, y.high]),
                higher_is_better,
            )
        })
        .collect();
    plot.y_log = !higher_is_better
        && spreads.iter().all(Spread::is_positive)
        && spreads.iter().any(Spread::spans_decades);

    let mut is_cut = false;
    for (panel, spread) in plot.panels.iter_mut().zip(&spreads) {
        if let Some(limit) = spread.limit(plot.y_log) {
            for curve in &mut panel.curves {
                cut(curve, spread, limit);
            }
            is_cut = true;
        }
    }
    if is_cut {
        plot.y_label.push_str(" (the worst values are cut off)");
    }
}

/// Lets a curve enter and leave at the limit. One that never enters keeps a cross there.
fn cut(curve: &mut Curve, spread: &Spread, limit: f64) {
    let is_beyond = |value: f64| spread.is_beyond(value, limit);
    let clamped = |value: f64| if is_beyond(value) { limit } else { value };
    let hidden = Summary::of_one(f64::INFINITY);

    let mut points = Vec::new();
    let mut previous: Option<(f64, f64)> = None;
    for &(x, y) in &curve.points {
        if let Some((x0, y0)) = previous
            && is_beyond(y0) != is_beyond(y.median)
        {
            let crossing = x0 + (x - x0) * (limit - y0) / (y.median - y0);
            if crossing.is_finite() {
                points.push((crossing, Summary::of_one(limit)));
            }
        }

        if !is_beyond(y.median) {
            points.push((
                x,
                Summary {
                    low: clamped(y.low),
                    high: clamped(y.high),
                    ..y
                },
            ));
        } else if !points.is_empty() {
            points.push((x, hidden));
        }
        previous = Some((x, y.median));
    }

    if points.is_empty()
        && let Some((x, _)) = previous
    {
        points = vec![(x, Summary::of_one(limit)), (x, hidden)];
    }
    curve.points = points;
}
