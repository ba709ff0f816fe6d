//! The paper's figures and tables that a report repeats, with their results.

mod stored;
mod words;

use harness_core::claims::Claim;
use harness_core::manifest::{PublishedCurve, PublishedPoint};
use harness_core::published::hints::{Hint, hints};
use harness_core::published::rule::{self, Comparison, Coverage, Ours, Outcome};

pub use self::stored::CurveCells;
pub(crate) use self::stored::{BAND_RULE, EARLIER_RULE, collect, read_earlier_figures};
pub(crate) use self::words::{count_agreements, describe_tolerance, noun, percent};
use crate::figure::{Plot, Styles};
use crate::results::{Results, file_stem};

/// The result of repeating one figure or table, as pages count it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Agreement {
    /// Every point lies inside the band.
    Matched,
    /// It matched, but settings were fitted to it, so it is no evidence.
    Fitted,
    /// A point lies outside the band, but none by much.
    Close,
    /// A point lies clearly outside the band.
    Missed,
    /// The band is too wide to tell.
    Inconclusive,
    /// No point misses, but one could not be tested.
    Untested,
}

impl Agreement {
    const ALL: [Self; 6] = [
        Self::Matched,
        Self::Fitted,
        Self::Close,
        Self::Missed,
        Self::Inconclusive,
        Self::Untested,
    ];

    /// Returns the words for tables and `conclusion.json`.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Matched => "matched",
            Self::Fitted => "matched with fitted settings",
            Self::Close => "close",
            Self::Missed => "missed",
            Self::Inconclusive => "inconclusive",
            Self::Untested => "not tested",
        }
    }
}

/// One figure or table of the paper, with all its curves.
pub(crate) struct RepeatedFigure<'a> {
    pub(crate) source: &'a str,
    pub(crate) curves: Vec<RepeatedCurve<'a>>,
    /// The claims that read it or test its message, without those that were withdrawn or replaced.
    pub(crate) claims: Vec<&'a Claim>,
    pub(crate) agreement: Agreement,
    /// Whether the result is that of version 0.16, which the report keeps until it runs again. No point is then compared.
    pub(crate) is_earlier: bool,
    /// The median width of the band, over the height.
    pub(crate) width: f64,
}

/// One curve of a repeated figure.
pub(crate) struct RepeatedCurve<'a> {
    pub(crate) cells: CurveCells<'a>,
    /// Whether the report has our runs at its present points.
    pub(crate) is_measured: bool,
    pub(crate) points: Vec<ComparedPoint<'a>>,
    pub(crate) hints: Vec<Hint>,
}

/// A published point beside our runs.
pub(crate) struct ComparedPoint<'a> {
    pub(crate) published: &'a PublishedPoint,
    pub(crate) ours: Ours,
    pub(crate) comparison: Comparison,
}

impl ComparedPoint<'_> {
    /// Returns the mean of our runs at the point; `None` if they do not reach it, or diverged.
    pub(crate) fn our_value(&self) -> Option<f64> {
        let is_reached = self.ours.coverage < Coverage::Beyond;
        Some(self.comparison.ours).filter(|it| is_reached && it.is_finite())
    }
}

impl<'a> RepeatedFigure<'a> {
    /// Returns every compared point with its curve.
    pub(crate) fn points(&self) -> impl Iterator<Item = (&RepeatedCurve<'a>, &ComparedPoint<'a>)> {
        let curves = self.curves.iter();
        curves.flat_map(|curve| curve.points.iter().map(move |point| (curve, point)))
    }

    /// Returns the tested points, those furthest outside the band first, and then those furthest from our mean.
    pub(crate) fn worst_points(&self) -> Vec<(&RepeatedCurve<'a>, &ComparedPoint<'a>)> {
        let mut points: Vec<_> = self.points().collect();
        points.retain(|(_, it)| it.comparison.gap.is_ok());
        points.sort_by(|(_, a), (_, b)| {
            let [a, b] =
                [a, b].map(|it| (it.comparison.gap.unwrap_or(0.0), it.comparison.difference));
            b.0.total_cmp(&a.0).then(b.1.total_cmp(&a.1))
        });
        points
    }

    /// Returns the declarations of its curves.
    pub(crate) fn declared(&self) -> impl Iterator<Item = &'a PublishedCurve> {
        self.curves.iter().map(|it| it.cells.curve)
    }

    /// Returns whether settings were fitted to it.
    pub(crate) fn is_fitted(&self) -> bool {
        self.declared().any(|it| it.fitted.is_some())
    }
}

impl<'a> Results<'a> {
    /// Returns the paper's figures and tables that this report repeats, in the order of their curves.
    pub(crate) fn repeated_figures(&self) -> Vec<RepeatedFigure<'a>> {
        let mut sources: Vec<&str> = Vec::new();
        for curve in &self.manifest.curves {
            if !sources.contains(&curve.source.as_str()) {
                sources.push(&curve.source);
            }
        }
        let figures = sources.into_iter();
        figures.filter_map(|it| self.repeated_figure(it)).collect()
    }

    /// Judges the curves with one source; `None` if this report has the experiment of none of them.
    pub(crate) fn repeated_figure(&self, source: &str) -> Option<RepeatedFigure<'a>> {
        let declared = self.manifest.curves.iter().filter(|it| it.source == source);
        let source = &declared.clone().next()?.source;
        let curves = declared.map(|curve| RepeatedCurve {
            cells: CurveCells::new(self.manifest, curve, self.size),
            is_measured: false,
            points: Vec::new(),
            hints: Vec::new(),
        });
        let mut figure = RepeatedFigure {
            source,
            curves: curves.collect(),
            claims: Vec::new(),
            agreement: Agreement::Untested,
            is_earlier: false,
            width: f64::NAN,
        };
        if figure.curves.iter().all(|it| it.cells.sources.is_empty()) {
            return None;
        }

        let is_about_it = |claim: &&Claim| {
            let mut curves = figure.declared();
            let is_current = claim.withdrawn.is_none() && claim.superseded_by.is_none();
            is_current && curves.any(|curve| curve.is_subject_of(claim))
        };
        let claims = self.manifest.claims.iter().filter(is_about_it);
        figure.claims = claims.collect();

        if let Some(earlier) = self.report.earlier_result(self.manifest, source) {
            (figure.agreement, figure.is_earlier) = (earlier, true);
        } else {
            self.apply_rule(&mut figure);
        }
        Some(figure)
    }

    /// Returns the file of the first figure that draws a curve, relative to the report's folder.
    pub(crate) fn picture_of(&self, curve: &RepeatedCurve<'_>) -> Option<String> {
        let mut figures = self.figure_rows();
        figures.find_map(|(spec, figure, rows)| {
            let is_drawn = figure.published.as_ref() == Some(&curve.cells.curve.id)
                && Plot::new(self.manifest, spec, figure, rows, &Styles::default())
                    .shows_something();
            is_drawn.then(|| format!("figures/{}.svg", file_stem(&spec.name, &figure.id)))
        })
    }

    /// Compares every point of a figure with our runs, and sets the result.
    fn apply_rule(&self, figure: &mut RepeatedFigure<'a>) {
        let mut inputs = Vec::new();
        for curve in &mut figure.curves {
            let declared = curve.cells.curve;
            let stored = self.report.bands_of(&curve.cells);
            curve.is_measured = stored.is_some();
            inputs.push(rule::Curve {
                published: declared.data.clone(),
                ours: match stored {
                    Some(rows) => rows.iter().map(|row| row.ours).collect(),
                    None => vec![Ours::ABSENT; declared.data.points.len()],
                },
                averaged: declared.averaged,
                reading_error: declared.reading_tolerance(),
            });
        }

        let judgement = rule::judge(&inputs);
        let judged = inputs.iter().zip(judgement.curves);
        for (curve, (input, comparisons)) in figure.curves.iter_mut().zip(judged) {
            let points = curve.cells.curve.data.points.iter().zip(&input.ours);
            let points = points
                .zip(comparisons)
                .map(|((published, ours), comparison)| ComparedPoint {
                    published,
                    ours: *ours,
                    comparison,
                });
            curve.points = points.collect();
            curve.hints = hints(input, rule::count_points(&inputs));
        }

        figure.width = judgement.width;
        figure.agreement = match judgement.outcome {
            Outcome::Matched if figure.is_fitted() => Agreement::Fitted,
            Outcome::Matched => Agreement::Matched,
            Outcome::Close => Agreement::Close,
            Outcome::Missed => Agreement::Missed,
            Outcome::Inconclusive => Agreement::Inconclusive,
            Outcome::Untested => Agreement::Untested,
        };
    }
}
