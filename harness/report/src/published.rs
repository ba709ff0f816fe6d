//! Which of the paper's figures and tables were repeated, and how closely each matched.

use harness_core::Value;
use harness_core::claims::{Claim, Part, Test, Verdict, verdict_of};
use harness_core::manifest::{CurveMatch, POSITION, PublishedCurve, PublishedPoint, Tolerance};

use crate::figure::label_in;
use crate::number::significant;
use crate::page::text::list;
use crate::results::Results;

/// The result of repeating one figure or table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Agreement {
    Matched,
    /// It matched, but settings were fitted to it, so it is no evidence.
    Fitted,
    Missed,
    Inconclusive,
    /// It has no test, or its test did not run.
    Untested,
}

impl Agreement {
    const ALL: [Self; 5] = [
        Self::Matched,
        Self::Fitted,
        Self::Missed,
        Self::Inconclusive,
        Self::Untested,
    ];

    /// Returns the words for tables and `conclusion.json`.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Matched => "matched",
            Self::Fitted => "matched with fitted settings",
            Self::Missed => "missed",
            Self::Inconclusive => "inconclusive",
            Self::Untested => "not tested",
        }
    }
}

/// One figure or table of the paper, with all its curves.
pub(crate) struct RepeatedFigure<'a> {
    pub(crate) source: &'a str,
    pub(crate) curves: Vec<&'a PublishedCurve>,
    /// The claims that compare it, without those that were withdrawn or replaced.
    pub(crate) claims: Vec<&'a Claim>,
    pub(crate) agreement: Agreement,
}

impl<'a> Results<'a> {
    /// Returns the paper's figures and tables that this report repeats, in the order of their curves.
    pub(crate) fn repeated_figures(&self) -> Vec<RepeatedFigure<'a>> {
        let mut sources: Vec<Vec<&PublishedCurve>> = Vec::new();
        for curve in self.manifest.used_curves() {
            match sources.iter_mut().find(|it| it[0].source == curve.source) {
                Some(curves) => curves.push(curve),
                None => sources.push(vec![curve]),
            }
        }
        let figures = sources.into_iter();
        figures.map(|curves| self.repeated_figure(curves)).collect()
    }

    fn repeated_figure(&self, curves: Vec<&'a PublishedCurve>) -> RepeatedFigure<'a> {
        let is_own = |it: &CurveMatch| curves.iter().any(|curve| curve.id == it.curve);
        let (mut claims, mut verdicts) = (Vec::new(), Vec::new());
        for (claim, finding) in self.judged().filter(|(claim, _)| is_current(claim)) {
            let is_listed = curves.iter().any(|it| it.claims.contains(&claim.id));
            if !is_listed && !claim.matches().any(is_own) {
                continue;
            }

            // One claim may compare several figures.
            let mut parts = finding.parts.clone();
            parts.retain(|part| {
                let test = claim.test(&part.test);
                test.and_then(|it| it.statistic.curve_match())
                    .is_some_and(is_own)
            });
            let is_whole = is_listed || parts.is_empty() || !finding.cause.is_empty();
            verdicts.push(if is_whole {
                finding.verdict
            } else {
                verdict_of(&parts)
            });
            claims.push(claim);
        }

        let agreement = if verdicts.contains(&Verdict::NotReproduced) {
            Agreement::Missed
        } else if verdicts.is_empty() || verdicts.contains(&Verdict::Untested) {
            Agreement::Untested
        } else if verdicts.contains(&Verdict::Inconclusive) {
            Agreement::Inconclusive
        } else if curves.iter().any(|curve| curve.fitted.is_some()) {
            Agreement::Fitted
        } else {
            Agreement::Matched
        };
        RepeatedFigure {
            source: &curves[0].source,
            curves,
            claims,
            agreement,
        }
    }

    /// Counts the repeated figures by result in one sentence of plain text; `None` if there are none.
    pub fn describe_figures(&self) -> Option<String> {
        let figures = self.repeated_figures();
        let counts = count_agreements(&figures, |sources| format!(" ({})", list(sources)));
        match &figures[..] {
            [] => None,
            [only] => Some(format!(
                "We repeated the paper's {}, and it {}.",
                only.source,
                predicate(only.agreement, 1)
            )),
            _ => Some(format!(
                "We repeated {} of the paper's {}: {counts}.",
                figures.len(),
                noun(&figures)
            )),
        }
    }

    /// Returns the sentences of a caption on a published curve: its source, settings and largest differences. `subject`
    /// says how the figure or table shows it.
    pub(crate) fn describe_curve(
        &self,
        curve: &PublishedCurve,
        experiment: &str,
        subject: &str,
    ) -> String {
        let error = curve.reading_error.as_ref();
        let error = error.map_or_else(String::new, |it| format!(", read to within {it}"));
        let mut sentences = vec![format!(
            "{subject} from the paper's {}{error}.",
            curve.source
        )];
        sentences.extend(
            curve
                .inferred
                .as_ref()
                .map(|it| format!("We inferred {it}.")),
        );
        let fitted = curve.fitted.as_ref();
        sentences.extend(fitted.map(|it| format!("We fitted {it} to the published points.")));

        let differences = self.largest_differences(curve).into_iter();
        let differences = differences.filter(|it| it.test.experiment == experiment);
        let differences = one_per_tolerance(differences);
        let is_only = differences.len() == 1;
        sentences.extend(differences.iter().map(|it| it.describe(self, is_only)));
        sentences.join(" ")
    }

    /// Returns the largest difference of each measured test of a curve.
    pub(crate) fn largest_differences(&self, curve: &PublishedCurve) -> Vec<Difference<'_>> {
        let mut differences = Vec::new();
        for (claim, finding) in self.judged() {
            if !is_current(claim) || finding.verdict == Verdict::Untested {
                continue;
            }
            for test in &claim.tests {
                let parts = finding.parts.iter().filter(|part| part.test == test.name);
                if let Some(curve_match) = test.statistic.curve_match()
                    && curve_match.curve == curve.id
                    && let Some(part) = curve_match.furthest(parts)
                {
                    differences.push(Difference {
                        test,
                        curve_match,
                        part,
                        tested: curve_match.published.points.iter().collect(),
                        total: curve.data.points.len(),
                    });
                }
            }
        }
        differences
    }
}

fn is_current(claim: &Claim) -> bool {
    claim.withdrawn.is_none() && claim.superseded_by.is_none()
}

/// Names what is counted: a source such as `Figure 3b` is a panel, and several of them may belong to one figure.
pub(crate) fn noun(figures: &[RepeatedFigure<'_>]) -> &'static str {
    let is_panel = |source: &str| {
        let number = source.strip_suffix(|last: char| last.is_ascii_alphabetic());
        number.is_some_and(|number| number.ends_with(|last: char| last.is_ascii_digit()))
    };
    let has_panel = figures.iter().any(|it| is_panel(it.source));
    let has_table = figures.iter().any(|it| it.source.starts_with("Table"));
    match (has_panel, has_table) {
        (false, false) => "figures",
        (false, true) => "figures and tables",
        (true, false) => "figures and panels",
        (true, true) => "figures, panels and tables",
    }
}

/// Counts figures by result, as in `2 matched and 1 missed`. `detail` follows each count, and receives its sources.
pub(crate) fn count_agreements(
    figures: &[RepeatedFigure<'_>],
    detail: impl Fn(Vec<&str>) -> String,
) -> String {
    list(Agreement::ALL.into_iter().filter_map(|agreement| {
        let alike = figures.iter().filter(|it| it.agreement == agreement);
        let sources: Vec<&str> = alike.map(|it| it.source).collect();
        let count = sources.len();
        (count > 0).then(|| format!("{count} {}{}", predicate(agreement, count), detail(sources)))
    }))
}

fn predicate(agreement: Agreement, count: usize) -> String {
    let verb = match agreement {
        Agreement::Inconclusive | Agreement::Untested if count == 1 => "was ",
        Agreement::Inconclusive | Agreement::Untested => "were ",
        _ => "",
    };
    format!("{verb}{}", agreement.name())
}

/// The point at which a test is furthest from its published curve.
pub(crate) struct Difference<'a> {
    pub(crate) test: &'a Test,
    curve_match: &'a CurveMatch,
    part: &'a Part,
    tested: Vec<&'a PublishedPoint>,
    /// The number of points of the whole curve.
    total: usize,
}

/// Merges the tests that have the same tolerance, because a caption needs only their largest difference.
fn one_per_tolerance<'a>(differences: impl Iterator<Item = Difference<'a>>) -> Vec<Difference<'a>> {
    let mut merged: Vec<Difference<'a>> = Vec::new();
    for next in differences {
        let tolerance = next.curve_match.tolerance;
        let mut earlier = merged.iter_mut();
        let Some(alike) = earlier.find(|it| it.curve_match.tolerance == tolerance) else {
            merged.push(next);
            continue;
        };
        if tolerance.needed_for(next.part.estimate) > tolerance.needed_for(alike.part.estimate) {
            alike.part = next.part;
        }
        for point in next.tested {
            if !alike.tested.contains(&point) {
                alike.tested.push(point);
            }
        }
    }
    merged
}

impl Difference<'_> {
    /// Describes the difference, its position and the tolerance in plain text. `is_only` says that the curve
    /// has no other tested points.
    pub(crate) fn describe(&self, results: &Results<'_>, is_only: bool) -> String {
        let tolerance = &self.curve_match.tolerance;
        let start = match self.tested.len() {
            count if count == self.total => "The".to_owned(),
            count if is_only => {
                format!("At the {count} of {} points that we test, the", self.total)
            }
            count => format!("At {count} of the {} points, the", self.total),
        };

        let group = &self.part.group;
        let series = group.without(&[POSITION.to_owned()]);
        let series = label_in(results.manifest, &self.test.experiment, &series);
        let x = group
            .get(POSITION)
            .and_then(Value::as_f64)
            .unwrap_or(f64::NAN);
        let position = format!("{series} at x = {}", significant(x, 4));
        // A large difference reads better as a factor.
        let estimate = self.part.estimate;
        let is_far = tolerance.is_ratio() && estimate > 0.0 && !(0.5..=2.0).contains(&estimate);
        let unit = if is_far {
            Tolerance::Factor(1.0)
        } else {
            *tolerance
        };
        let size = match unit.needed_for(estimate) {
            size if size.is_finite() => describe_size(unit, size, 2),
            _ => "unbounded".to_owned(),
        };
        format!(
            "{start} largest difference is {size} ({}), and the tolerance is {}.",
            position.trim_start(),
            describe_tolerance(*tolerance)
        )
    }
}

/// Formats a tolerance as `15 %`, `a factor of 2` or `0.01`.
pub(crate) fn describe_tolerance(tolerance: Tolerance) -> String {
    let (Tolerance::Relative(size) | Tolerance::Factor(size) | Tolerance::Absolute(size)) =
        tolerance;
    describe_size(tolerance, size, 5)
}

/// Formats a distance in the unit of a tolerance.
fn describe_size(unit: Tolerance, size: f64, digits: i32) -> String {
    match unit {
        Tolerance::Relative(_) => format!("{}\u{a0}%", significant(100.0 * size, digits)),
        Tolerance::Factor(_) => format!("a factor of {}", significant(size, digits + 1)),
        Tolerance::Absolute(_) => significant(size, digits),
    }
}
