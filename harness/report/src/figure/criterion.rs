//! A claim's criterion, drawn into the figure that the claim names.

use harness_core::claims::{At, Claim, Statistic, Test};
use harness_core::manifest::{Figure, FigureX};

use super::plot::{Curve, Panel, Plot, Series};
use super::scale::coordinate;
use crate::number::significant;
use harness_formats::summaries::Summary;

/// The shape in which a criterion is drawn.
#[derive(Clone, Copy, Debug)]
enum CriterionShape {
    /// A horizontal line.
    Level,
    /// A line with the criterion's slope.
    Slope(SlopeFit),
}

/// The coordinates and the part of a curve in which a slope is measured.
#[derive(Clone, Copy, Debug)]
struct SlopeFit {
    x_log: bool,
    y_log: bool,
    /// The start and the end, as fractions of the curve's last position.
    window: (f64, f64),
}

/// Returns the shape of a test's criterion in a figure; `None` if the figure shows another quantity.
fn shape(test: &Test, figure: &Figure) -> Option<CriterionShape> {
    match &test.statistic {
        Statistic::Value(reading) => {
            let is_shown = reading.metric == figure.y && !matches!(reading.at, At::RatioFrom(_));
            is_shown.then_some(CriterionShape::Level)
        }
        Statistic::Slope {
            metric,
            against: None,
            x_log,
            y_log,
            window,
            ..
        } if *metric == figure.y && figure.x == FigureX::Step => {
            Some(CriterionShape::Slope(SlopeFit {
                x_log: *x_log,
                y_log: *y_log,
                window: *window,
            }))
        }
        Statistic::SlopeOverAxis {
            reading,
            axis,
            x_log,
            y_log,
        } if reading.metric == figure.y && figure.x == FigureX::Axis(axis.clone()) => {
            Some(CriterionShape::Slope(SlopeFit {
                x_log: *x_log,
                y_log: *y_log,
                window: (0.0, 1.0),
            }))
        }
        _ => None,
    }
}

impl Plot {
    /// Returns the plot with the criterion of the claim's first test of the plotted metric; `None` if there is no
    /// such test.
    pub(crate) fn with_criterion(&self, claim: &Claim, figure: &Figure) -> Option<Self> {
        if self.is_divided {
            return None;
        }
        let (test, shape) = claim
            .tests
            .iter()
            .find_map(|test| Some((test, shape(test, figure)?)))?;
        // A slope has no meaning on an axis that is not to scale.
        if matches!(shape, CriterionShape::Slope(_)) && !self.x_names.is_empty() {
            return None;
        }

        let mut plot = self.clone();
        for limit in [test.criterion.low, test.criterion.high] {
            if limit.is_finite() {
                plot.add_limit(test, shape, limit);
            }
        }
        (plot.overlays.len() > self.overlays.len()).then_some(plot)
    }

    /// Adds one limit of a criterion as an overlay, if any panel can show it.
    fn add_limit(&mut self, test: &Test, shape: CriterionShape, limit: f64) {
        let overlay = Some(self.overlays.len());
        let mut is_drawn = false;
        for panel in &mut self.panels {
            let curves: Vec<Curve> = match shape {
                CriterionShape::Level => level(panel, limit, self.y_log).into_iter().collect(),
                CriterionShape::Slope(fit) => panel
                    .measured()
                    .filter(|curve| is_tested(curve, &self.series, test))
                    .filter_map(|curve| slope_line(curve, fit, limit))
                    .collect(),
            };
            is_drawn |= !curves.is_empty();
            panel
                .curves
                .extend(curves.into_iter().map(|curve| Curve { overlay, ..curve }));
        }

        if is_drawn {
            let limit = significant(limit, 3);
            self.overlays.push(match shape {
                CriterionShape::Level => format!("criterion: {limit}"),
                CriterionShape::Slope(_) => format!("criterion: slope {limit}"),
            });
        }
    }
}

/// Returns a horizontal line across a panel.
fn level(panel: &Panel, height: f64, y_log: bool) -> Option<Curve> {
    coordinate(height, y_log)?;
    let mut xs: Vec<f64> = panel
        .curves
        .iter()
        .flat_map(|curve| &curve.points)
        .map(|(x, _)| *x)
        .collect();
    xs.sort_by(f64::total_cmp);
    xs.dedup_by(|a, b| a.total_cmp(b).is_eq());

    Some(Curve {
        series: None,
        overlay: None,
        points: xs
            .into_iter()
            .map(|x| (x, Summary::of_one(height)))
            .collect(),
        ..Curve::default()
    })
}

/// Returns whether a test selects the runs of a curve.
fn is_tested(curve: &Curve, series: &[Series], test: &Test) -> bool {
    test.select.0.iter().all(|(name, choice)| {
        let value = curve.series.and_then(|index| series[index].axes.get(name));
        value.is_none_or(|value| choice.takes(value))
    })
}

/// Returns a line with a given slope, which starts where a curve enters the window.
fn slope_line(curve: &Curve, fit: SlopeFit, slope: f64) -> Option<Curve> {
    let (last, _) = *curve.points.last()?;
    let window = fit.window.0 * last..=fit.window.1 * last;

    // Each point is its position x, and its coordinates u and v in the fit.
    let scaled = |value: f64, log| if log { libm::log(value) } else { value };
    let points: Vec<(f64, f64, f64)> = curve
        .points
        .iter()
        .filter(|(x, _)| window.contains(x))
        .map(|(x, y)| (*x, scaled(*x, fit.x_log), scaled(y.median, fit.y_log)))
        .filter(|(_, u, v)| u.is_finite() && v.is_finite())
        .collect();
    if points.len() < 2 {
        return None;
    }

    let (_, u0, v0) = points[0];
    let line = points.iter().map(|(x, u, _)| {
        let v = v0 + slope * (u - u0);
        let y = if fit.y_log { libm::exp(v) } else { v };
        (*x, Summary::of_one(y))
    });
    Some(Curve {
        series: curve.series,
        overlay: None,
        points: line.collect(),
        ..Curve::default()
    })
}
