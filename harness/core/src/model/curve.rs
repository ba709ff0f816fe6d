//! Points from a paper's figures and tables, and the tests that compare our runs with them.

use super::{
    Claim, Criterion, Figure, FigureX, Manifest, Selection, Statistic, TableSpec, Test, readable,
};
use crate::axes::Axes;
use crate::interpolation::Scales;
use crate::value::Value;

/// The name under which a published point's position joins the axis values of a part, or of a table's row.
pub const POSITION: &str = "x";

/// The points of one panel or table of the paper: `[[curve]]`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct PublishedCurve {
    /// Unique in the paper.
    pub id: String,
    /// The paper's figure or table. Curves with the same source count as one.
    pub source: String,
    /// The error with which the points were read; `None` for printed numbers.
    pub reading_error: Option<String>,
    /// The number of our runs that one published point averages.
    pub averaged: u32,
    /// The settings that the paper does not state.
    pub inferred: Option<String>,
    /// The settings that were fitted to these points.
    pub fitted: Option<String>,
    /// The claims that test the figure's message. They do not decide its result.
    pub claims: Vec<String>,
    /// The numbers.
    pub data: PublishedPoints,
}

impl PublishedCurve {
    /// Returns whether its source is a table, whose positions are printed and so exact.
    pub fn is_table(&self) -> bool {
        self.source.starts_with("Table")
    }

    /// Returns whether a claim compares this curve, or tests its figure's message.
    pub fn is_subject_of(&self, claim: &Claim) -> bool {
        self.claims.contains(&claim.id) || claim.matches().any(|it| it.curve == self.id)
    }

    /// Returns the size of the reading error; `None` if there is none, or if it is given in words.
    pub fn reading_tolerance(&self) -> Option<Tolerance> {
        Tolerance::parse(self.reading_error.as_ref()?)
    }
}

/// Published points, with the meaning of their positions.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct PublishedPoints {
    /// The quantity on the horizontal axis.
    pub x: FigureX,
    /// The scales in which a curve is read between its points.
    pub scales: Scales,
    /// Ordered by series and position. Empty if the manifest's text lacks their file, as a crate's own copy does.
    pub points: Vec<PublishedPoint>,
}

impl PublishedPoints {
    /// Returns the scales of the paper's picture. An axis is linear if a logarithmic one could not show its points,
    /// except that x may start at 0.
    pub fn picture_scales(&self) -> Scales {
        Scales {
            x_log: self.scales.x_log && self.points.iter().all(|it| it.x >= 0.0),
            y_log: self.scales.y_log && self.points.iter().all(|it| it.y > 0.0),
        }
    }

    /// Returns the axis values and the points of each series.
    pub fn series(&self) -> impl Iterator<Item = (&Axes, Vec<(f64, f64)>)> {
        let series = self.points.chunk_by(|a, b| a.series == b.series);
        series.map(|all| (&all[0].series, all.iter().map(|it| (it.x, it.y)).collect()))
    }
}

/// One published number.
#[derive(Clone, Debug, PartialEq)]
pub struct PublishedPoint {
    /// The axis values of its series; empty if the file has one series.
    pub series: Axes,
    /// Its position.
    pub x: f64,
    /// Its value.
    pub y: f64,
    /// Half the length of its error bar, in the units of y; 0 if it has none.
    pub error: f64,
}

impl PublishedPoint {
    /// Returns whether a selection allows the axis values that this point has.
    pub fn is_in(&self, select: &Selection) -> bool {
        let mut values = self.series.iter();
        values.all(|(axis, value)| select.0.get(axis).is_none_or(|it| it.takes(value)))
    }

    /// Returns whether its series has the same values as `axes`, on the axes that both have.
    pub fn agrees_with(&self, axes: &Axes) -> bool {
        let mut values = self.series.iter();
        values.all(|(axis, value)| axes.get(axis).is_none_or(|other| other == value))
    }

    /// Returns whether it belongs to the series with these axis values.
    pub fn belongs_to(&self, axes: &Axes) -> bool {
        let mut values = self.series.iter();
        values.all(|(axis, value)| axes.get(axis) == Some(value))
    }
}

/// A distance from a published value: the one that a test allows, or a reading error.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Tolerance {
    /// A fraction of the published value: `"15 %"`.
    Relative(f64),
    /// A factor in either direction: `"2x"`.
    Factor(f64),
    /// A difference: `0.01`.
    Absolute(f64),
}

impl Tolerance {
    /// Parses a positive distance: `15 %`, `2x` or `0.01`.
    pub fn parse(text: &str) -> Option<Self> {
        let text = text.trim();
        let number = |text: &str, floor: f64| {
            let number: f64 = text.trim().parse().ok()?;
            (number.is_finite() && number > floor).then_some(number)
        };
        if let Some(percent) = text.strip_suffix('%') {
            number(percent, 0.0).map(|it| Self::Relative(it / 100.0))
        } else if let Some(factor) = text.strip_suffix(['x', '×']) {
            number(factor, 1.0).map(Self::Factor)
        } else {
            number(text, 0.0).map(Self::Absolute)
        }
    }

    /// Returns whether a test measures the ratio to the published value, and not the difference from it.
    pub const fn is_ratio(self) -> bool {
        !matches!(self, Self::Absolute(_))
    }

    /// Returns the ratio or the difference.
    pub fn compare(self, ours: f64, published: f64) -> f64 {
        if self.is_ratio() {
            ours / published
        } else {
            ours - published
        }
    }

    /// Returns the range in which the ratio or the difference must lie.
    pub fn criterion(self) -> Criterion {
        let (low, high) = match self {
            Self::Relative(fraction) => (1.0 - fraction, 1.0 + fraction),
            Self::Factor(factor) => (factor.recip(), factor),
            Self::Absolute(difference) => (-difference, difference),
        };
        Criterion {
            low,
            high,
            open: false,
        }
    }

    /// Returns the smallest tolerance of this kind that allows a ratio or a difference.
    pub fn needed_for(self, number: f64) -> f64 {
        match self {
            _ if number.is_nan() => f64::INFINITY,
            Self::Relative(_) => (number - 1.0).abs(),
            Self::Factor(_) if number <= 0.0 => f64::INFINITY,
            Self::Factor(_) => number.max(number.recip()),
            Self::Absolute(_) => number.abs(),
        }
    }
}

/// A comparison of a metric with a published curve: `matches = "curve"`. Each point is one part of the claim.
#[derive(Clone, Debug, PartialEq)]
pub struct CurveMatch {
    /// Our metric.
    pub metric: String,
    /// The id of the curve.
    pub curve: String,
    /// The points that are compared.
    pub published: PublishedPoints,
    /// The allowed distance from each.
    pub tolerance: Tolerance,
}

impl CurveMatch {
    /// Returns the point that the part with these values compares.
    pub fn point(&self, group: &Axes) -> Option<&PublishedPoint> {
        let x = group.get(POSITION)?.as_f64()?;
        let mut points = self.published.points.iter();
        points.find(|point| point.x.total_cmp(&x).is_eq() && point.belongs_to(group))
    }
}

impl Claim {
    /// Returns its comparisons with published curves.
    pub fn matches(&self) -> impl Iterator<Item = &CurveMatch> {
        let tests = self.tests.iter();
        tests.filter_map(|test| test.statistic.curve_match())
    }

    /// Returns [`Test::shown_group`] for a part of this claim.
    pub fn shown_group(&self, test: &str, group: &Axes) -> Axes {
        let test = self.test(test);
        test.map_or_else(|| group.clone(), |it| it.shown_group(group))
    }
}

impl Test {
    /// Returns the axis values of a part as a reader sees them: a published point's position has its quantity's name.
    pub fn shown_group(&self, group: &Axes) -> Axes {
        let x = group.get(POSITION).and_then(Value::as_f64);
        match self.statistic.curve_match().zip(x) {
            Some((curve_match, x)) => group
                .without(&[POSITION.to_owned()])
                .with(curve_match.published.x.name(), readable(x)),
            None => group.clone(),
        }
    }
}

impl Statistic {
    /// Returns the comparison with a published curve, if the statistic is one.
    pub const fn curve_match(&self) -> Option<&CurveMatch> {
        match self {
            Self::Match(curve_match) => Some(curve_match),
            _ => None,
        }
    }
}

impl Manifest {
    /// Returns the published curve with this id.
    pub fn curve(&self, id: &str) -> Option<&PublishedCurve> {
        self.curves.iter().find(|curve| curve.id == id)
    }

    /// Returns the published curve that a figure shows.
    pub fn curve_of_figure(&self, figure: &Figure) -> Option<&PublishedCurve> {
        self.curve(figure.published.as_ref()?)
    }

    /// Returns the published curve that a table shows.
    pub fn curve_of_table(&self, table: &TableSpec) -> Option<&PublishedCurve> {
        self.curve(table.published.as_ref()?)
    }

    /// Removes the published points from an experiment that no longer has the paper's settings or data, and leaves
    /// their tests untested.
    pub fn drop_published_points(&mut self, experiment: &str) {
        let specs = self.experiments.iter_mut();
        for spec in specs.filter(|spec| spec.name == experiment) {
            for figure in &mut spec.figures {
                // The paper's range may hide a longer run.
                if figure.published.take().is_some() {
                    figure.x_range = None;
                }
            }
            spec.tables.retain(|table| table.published.is_none());
        }

        for claim in &mut self.claims {
            if claim.reads(experiment) && self.curves.iter().any(|it| it.is_subject_of(claim)) {
                let reason = "the published points belong to the paper's own settings and data";
                claim.untested = Some(reason.to_owned());
            }
        }
    }
}
