//! The sentences on repeated figures, in plain text.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::manifest::{FigureX, PublishedCurve, Tolerance};
use harness_core::published::hints::Hint;
use harness_core::published::rule::{MIN_RUNS, Untested, WIDE};
use harness_core::statistics::median;
use harness_core::{Size, grid};

use super::{Agreement, ComparedPoint, RepeatedCurve, RepeatedFigure};
use crate::figure::label_in;
use crate::index::counts::is_unread;
use crate::names::Names;
use crate::number::significant;
use crate::page::text::list;
use crate::results::Results;

/// The number of runs beyond which a band hardly narrows.
const ENOUGH_RUNS: usize = 10;
/// Advice names at most this many positions.
const MAX_POSITIONS: usize = 5;

impl RepeatedFigure<'_> {
    /// Returns the result in words, such as `matched` or `missed in version 0.16`.
    pub(crate) fn result(&self) -> String {
        let version = if self.is_earlier {
            " in version 0.16"
        } else {
            ""
        };
        format!("{}{version}", self.agreement.name())
    }

    const fn has_matched(&self) -> bool {
        matches!(self.agreement, Agreement::Matched | Agreement::Fitted)
    }

    /// Returns a sentence for each setting that was inferred or fitted.
    pub(crate) fn settings(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        for curve in self.declared() {
            let inferred = curve
                .inferred
                .as_ref()
                .map(|it| format!("We inferred {it}."));
            let fitted = curve.fitted.as_ref();
            let fitted = fitted.map(|it| format!("We fitted {it} to the published points."));
            for sentence in inferred.into_iter().chain(fitted) {
                if !sentences.contains(&sentence) {
                    sentences.push(sentence);
                }
            }
        }
        sentences
    }
}

impl Results<'_> {
    /// Counts the repeated figures by result in one sentence; `None` if there are none. A smaller run gives the count of
    /// its full-size report, because it need not have the paper's settings.
    pub fn describe_figures(&self) -> Option<String> {
        if self.has_full_size() {
            let counts = self.full_size()?.figure_counts.as_ref()?;
            return Some(counts.replacen("We", "At full size, we", 1));
        }
        let figures = self.repeated_figures();
        let counts = count_agreements(&figures);
        let [_, owner] = self.origin_of_points();
        match &figures[..] {
            [] => None,
            [only] => Some(format!(
                "We repeated {owner} {}, and it {}{}.",
                only.source,
                predicate(only.agreement, 1),
                if only.is_earlier {
                    " in version 0.16"
                } else {
                    ""
                }
            )),
            _ => Some(format!(
                "We repeated {} of {owner} {}: {counts}.",
                figures.len(),
                noun(&figures)
            )),
        }
    }

    /// Names the origin of the published points, and its possessive. Without the text, they come from a talk or code.
    pub(crate) fn origin_of_points(&self) -> [&'static str; 2] {
        if is_unread(self.manifest) {
            ["the authors", "the authors'"]
        } else {
            ["the paper", "the paper's"]
        }
    }

    /// Returns a paragraph for each repeated figure that did not match in this run, or whose band omits runs.
    pub fn explain_figures(&self) -> Vec<String> {
        let mut figures = self.repeated_figures();
        figures.retain(|it| !it.has_matched() || describe_omitted_runs(it).is_some());
        let paragraphs = figures.iter().filter(|_| !self.has_full_size());
        paragraphs
            .map(|it| format!("{}: {}", it.source, self.explain_figure(it)))
            .collect()
    }

    /// Returns a figure's result as pages show it. A smaller run shows that of its full-size report, if that is current.
    pub(crate) fn shown_result(&self, figure: &RepeatedFigure<'_>) -> String {
        let full = self
            .full_size()
            .and_then(|it| it.figures.get(figure.source));
        match full {
            _ if !self.has_full_size() => figure.result(),
            Some(result) => format!("at full size, {result}"),
            None => "decided at full size".to_owned(),
        }
    }

    /// Returns the two parts of a caption on a published curve. The first says where the points come from, and starts
    /// with `subject`. The second is the figure's result, without a full stop.
    pub(crate) fn describe_curve(&self, curve: &PublishedCurve, subject: &str) -> [String; 2] {
        let figure = self.repeated_figure(&curve.source);
        let result = figure.map_or(Agreement::Untested.name().to_owned(), |it| {
            self.shown_result(&it)
        });
        let settings = match (&curve.inferred, &curve.fitted) {
            _ if result.contains(Agreement::Fitted.name()) => "",
            (_, Some(_)) => " We fitted settings to them.",
            (Some(_), None) => " We inferred some settings.",
            (None, None) => "",
        };
        let [origin, _] = self.origin_of_points();
        [
            format!("{subject} from {origin}.{settings}"),
            format!("{} of {origin}: {result}", curve.source),
        ]
    }

    /// Explains a figure's result: its worst point, any simple cause, and what would decide it.
    pub(crate) fn explain_figure(&self, figure: &RepeatedFigure<'_>) -> String {
        if figure.is_earlier {
            return "That version tested chosen points against a chosen tolerance. The report keeps its result until the \
                    figure runs again."
                .to_owned();
        }
        let mut sentences = Vec::from_iter(self.describe_worst_point(figure));
        let has_matched = figure.has_matched();
        for curve in &figure.curves {
            sentences.extend(
                curve
                    .hints
                    .iter()
                    .map(|hint| describe_hint(figure, curve, *hint)),
            );
            let declared = curve.cells.curve;
            if let Some(words) = &declared.reading_error
                && declared.reading_tolerance().is_none()
                && !has_matched
            {
                sentences.push(format!(
                    "The band omits the reading error “{words}”; write it like `\"2 %\"`, `\"1.5x\"` or `0.01`."
                ));
            }
        }

        sentences.extend(describe_omitted_runs(figure));
        sentences.extend(self.describe_untested(figure));
        if figure.agreement == Agreement::Inconclusive {
            sentences.push(describe_width(figure));
        }
        if !has_matched && self.is_reduced(figure) {
            sentences
                .push("This run is smaller than the full size, so try `--size full`.".to_owned());
        }
        sentences.dedup();
        sentences.join(" ")
    }

    /// Describes the point that lies furthest outside the band, or else furthest from our runs.
    pub(crate) fn describe_worst_point(&self, figure: &RepeatedFigure<'_>) -> Option<String> {
        let (curve, point) = *figure.worst_points().first()?;
        let (comparison, place) = (&point.comparison, self.describe_point(curve, point));
        let [theirs, ours] = point.values();
        let both = format!("{place}, where the paper has {theirs} and we have {ours}");
        Some(match comparison.gap.ok()? {
            gap if gap.is_infinite() => format!(
                "The worst point is at {place}, where the paper has {theirs}, but most of our runs diverged or left its scale."
            ),
            gap if gap > 0.0 => format!(
                "The worst point is at {both}. It lies outside our band by {} of the figure's height.",
                percent(gap)
            ),
            _ => format!("The largest difference is at {both}. That is inside our band."),
        })
    }

    /// Names a point, as in `step 50 (loss, SGD)`.
    pub(crate) fn describe_point(
        &self,
        curve: &RepeatedCurve<'_>,
        point: &ComparedPoint<'_>,
    ) -> String {
        let (series, x) = (&point.published.series, point.published.x);
        let Some(source) = curve.cells.source_of(series) else {
            return format!("x = {}", significant(x, 4));
        };
        let mut labels = vec![
            source.metric.replace('-', " "),
            label_in(self.manifest, &source.experiment.name, series),
        ];
        labels.retain(|label| !label.is_empty());
        format!(
            "{} ({})",
            self.describe_positions(curve, &[x]),
            labels.join(", ")
        )
    }

    /// Names positions of a curve, as in `step 50` or `width = 16 and 64`.
    fn describe_positions(&self, curve: &RepeatedCurve<'_>, positions: &[f64]) -> String {
        let mut numbers: Vec<String> = positions.iter().map(|x| significant(*x, 6)).collect();
        if numbers.len() > MAX_POSITIONS {
            let more = numbers.split_off(MAX_POSITIONS - 1).len();
            numbers.push(format!("{more} more"));
        }

        let source = curve.cells.sources.first();
        let names = Names::new(self.manifest, source.map_or("", |it| &it.experiment.name));
        let label = source
            .and_then(|it| it.figure)
            .map(|it| it.x_label.as_str());
        let name = match (&curve.cells.curve.data.x, label) {
            (FigureX::Axis(name) | FigureX::Metric(name), _) => {
                format!("{} =", names.heading(name))
            }
            (FigureX::Step, Some(label)) if !["", "step"].contains(&label) => format!("{label} ="),
            (FigureX::Step, _) if positions.len() > 1 => "steps".to_owned(),
            (FigureX::Step, _) => "step".to_owned(),
        };
        format!("{name} {}", list(numbers))
    }

    /// Counts a figure's untested points, and says what would test them.
    fn describe_untested(&self, figure: &RepeatedFigure<'_>) -> Vec<String> {
        let mut sentences = Vec::new();
        let mut count = 0;
        for curve in &figure.curves {
            let mut by_reason: BTreeMap<Untested, Vec<&ComparedPoint<'_>>> = BTreeMap::new();
            for point in &curve.points {
                if let Err(reason) = point.comparison.gap {
                    by_reason.entry(reason).or_default().push(point);
                    count += 1;
                }
            }
            for (reason, points) in by_reason {
                let advice = self.advise(curve, reason, &points);
                sentences.extend(Some(advice).filter(|it| !sentences.contains(it)));
            }
        }

        let total = figure.points().count();
        if count == total {
            sentences.insert(0, "No point could be tested.".to_owned());
        } else if count > 0 {
            sentences.insert(
                0,
                format!("We could not test {count} of its {total} points."),
            );
        }
        sentences
    }

    /// Says what would test some points of a curve.
    fn advise(
        &self,
        curve: &RepeatedCurve<'_>,
        reason: Untested,
        points: &[&ComparedPoint<'_>],
    ) -> String {
        let declared = curve.cells.curve;
        let id = &declared.id;
        let mut positions: Vec<f64> = points.iter().map(|it| it.published.x).collect();
        positions.sort_by(f64::total_cmp);
        positions.dedup();
        let places = self.describe_positions(curve, &positions);

        let sources = curve.cells.sources.iter();
        let ambiguous: BTreeSet<_> = sources.flat_map(|it| &it.ambiguous).collect();
        let is_over_steps = declared.data.x == FigureX::Step;
        let are_steps_adjacent =
            |it: &&ComparedPoint<'_>| it.ours.neighbour_x[1] - it.ours.neighbour_x[0] <= 1.0;
        match reason {
            Untested::NoRuns if !curve.is_measured && !curve.cells.sources.is_empty() => {
                format!(
                    "The report was written before curve `{id}` had these points and settings, so run the paper again."
                )
            }
            Untested::NoRuns if !ambiguous.is_empty() => format!(
                "Several of our curves could be meant, so give the file of curve `{id}` a column {}.",
                list(ambiguous.iter().map(|axis| format!("`{axis}`")))
            ),
            Untested::NoRuns => format!("This run has no results for a series of curve `{id}`."),
            Untested::FewRuns => format!(
                "A band needs {MIN_RUNS} runs with finite values, and we recommend `replicates = {ENOUGH_RUNS}`."
            ),
            Untested::Beyond if is_over_steps && positions == [0.0] => {
                "Add `from-zero = true` to `record`, and record step 0.".to_owned()
            }
            Untested::Beyond | Untested::Interpolated
                if matches!(declared.data.x, FigureX::Axis(_)) =>
            {
                format!("Run the experiment at {places}.")
            }
            Untested::Beyond
                if points
                    .iter()
                    .any(|it| it.published.x > it.ours.neighbour_x[1]) =>
            {
                format!("Extend the runs to {places}.")
            }
            Untested::Interpolated if is_over_steps && points.iter().all(are_steps_adjacent) => {
                format!(
                    "Our curve is too steep at {places}, between two consecutive steps, so check that the paper's x counts steps."
                )
            }
            Untested::Beyond | Untested::Interpolated => format!("Record our curve at {places}."),
        }
    }

    /// Returns whether the full size has other cells for a figure than this run.
    fn is_reduced(&self, figure: &RepeatedFigure<'_>) -> bool {
        let mut sources = figure.curves.iter().flat_map(|it| &it.cells.sources);
        self.size < Size::Paper
            && sources.any(|source| {
                let spec = source.experiment;
                let has_fewer_runs =
                    spec.replicates.at(self.size) < spec.replicates.at(Size::Paper);
                let waits =
                    spec.waits_for(self.size).is_some() && spec.waits_for(Size::Paper).is_none();
                has_fewer_runs
                    || waits
                    || grid::points(spec, self.size) != grid::points(spec, Size::Paper)
            })
    }
}

impl ComparedPoint<'_> {
    /// Returns the fewest digits that tell the published value from ours, and from the ends of the band.
    pub(crate) fn digits(&self) -> i32 {
        let [low, high] = self.comparison.band;
        let are_apart = |digits: &i32| {
            let others = [self.comparison.ours, low, high].map(|it| significant(it, *digits));
            !others.contains(&significant(self.published.y, *digits))
        };
        (3..=6).find(are_apart).unwrap_or(3)
    }

    /// Formats the published value and ours.
    pub(crate) fn values(&self) -> [String; 2] {
        [self.published.y, self.comparison.ours].map(|it| significant(it, self.digits()))
    }
}

fn describe_hint(figure: &RepeatedFigure<'_>, curve: &RepeatedCurve<'_>, hint: Hint) -> String {
    let metric = curve.cells.sources.first().map_or("", |it| it.metric);
    let subject = match figure.curves.len() {
        1 => format!("Our `{metric}`"),
        _ => format!("In curve `{}`, our `{metric}`", curve.cells.curve.id),
    };
    match hint {
        Hint::Factor(factor) => {
            let (size, direction) = if factor > 1.0 {
                (factor, "higher")
            } else {
                (factor.recip(), "lower")
            };
            format!(
                "{subject} is {direction} by a nearly constant factor of {}, so the paper may scale it differently.",
                significant(size, 3)
            )
        }
        Hint::Shift(steps) => format!(
            "{subject} would fit after a shift of x by 1, so the paper may start counting {} than we do.",
            if steps > 0.0 { "higher" } else { "lower" }
        ),
    }
}

/// Says how wide the band of an inconclusive figure is, and why.
fn describe_width(figure: &RepeatedFigure<'_>) -> String {
    let points = || figure.points().map(|(_, point)| point);
    let rest = points().map(|it| it.comparison.width - it.comparison.scatter);
    let random = points().filter(|it| !it.ours.is_deterministic);
    let cause = if median(&rest.collect::<Vec<_>>()) > WIDE {
        "The reading errors and error bars alone are too large to tell.".to_owned()
    } else if random.map(|it| it.ours.runs).any(|runs| runs < ENOUGH_RUNS) {
        format!("We recommend `replicates = {ENOUGH_RUNS}`.")
    } else {
        "Single runs scatter too much to tell.".to_owned()
    };
    let width = percent(figure.width);
    format!("Our band typically covers {width} of the figure's height. {cause}")
}

/// Says how many runs the band omits, if a minority has no finite value at some point.
fn describe_omitted_runs(figure: &RepeatedFigure<'_>) -> Option<String> {
    let tested = figure.points().map(|(_, point)| point);
    let tested = tested.filter(|it| it.comparison.gap.is_ok_and(f64::is_finite));
    let counts = tested.map(|it| (it.ours.runs - it.ours.finite, it.ours.runs));
    let (omitted, runs) = counts.max().filter(|(omitted, _)| *omitted > 0)?;
    Some(format!(
        "The band omits up to {omitted} of our {runs} runs, which diverged or left the scale."
    ))
}

/// Formats a fraction as a percentage with two digits.
pub(crate) fn percent(fraction: f64) -> String {
    format!("{}\u{a0}%", significant(100.0 * fraction, 2))
}

/// Names what is counted: a source such as `Figure 3b` is a panel, and several of them may belong to one figure.
pub(crate) fn noun(figures: &[RepeatedFigure<'_>]) -> &'static str {
    let is_panel = |source: &str| {
        let number = source.strip_suffix(|last: char| last.is_ascii_alphabetic());
        number.is_some_and(|number| number.ends_with(|last: char| last.is_ascii_digit()))
    };
    let has_panel = figures.iter().any(|it| is_panel(it.source));
    let has_table = figures
        .iter()
        .any(|it| it.declared().any(PublishedCurve::is_table));
    match (has_panel, has_table) {
        (false, false) => "figures",
        (false, true) => "figures and tables",
        (true, false) => "figures and panels",
        (true, true) => "figures, panels and tables",
    }
}

/// Counts figures by result, as in `2 matched and 1 missed`.
pub(crate) fn count_agreements(figures: &[RepeatedFigure<'_>]) -> String {
    let counts = |is_earlier: bool| {
        list(Agreement::ALL.into_iter().filter_map(|agreement| {
            let alike = figures
                .iter()
                .filter(|it| (it.agreement, it.is_earlier) == (agreement, is_earlier));
            let count = alike.count();
            (count > 0).then(|| format!("{count} {}", predicate(agreement, count)))
        }))
    };
    match [false, true].map(counts) {
        [present, earlier] if earlier.is_empty() => present,
        [present, earlier] if present.is_empty() => format!("in version 0.16, {earlier}"),
        [present, earlier] => format!("{present}. Of those that version 0.16 judged, {earlier}"),
    }
}

fn predicate(agreement: Agreement, count: usize) -> String {
    let verb = match agreement {
        Agreement::Matched | Agreement::Fitted | Agreement::Missed => "",
        _ if count == 1 => "was ",
        _ => "were ",
    };
    format!("{verb}{}", agreement.name())
}

/// Formats a tolerance as `15 %`, `a factor of 2` or `0.01`.
pub(crate) fn describe_tolerance(tolerance: Tolerance) -> String {
    match tolerance {
        Tolerance::Relative(size) => format!("{}\u{a0}%", significant(100.0 * size, 5)),
        Tolerance::Factor(size) => format!("a factor of {}", significant(size, 6)),
        Tolerance::Absolute(size) => significant(size, 5),
    }
}
