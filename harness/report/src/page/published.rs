//! The template data on published curves: the page of repeated figures, and a claim's figures of differences.

use harness_core::claims::{Claim, Finding};
use harness_core::manifest::PublishedCurve;
use harness_formats::error::ReportError;
use harness_formats::escape::anchor;
use minijinja::{Value, context};

use super::Renderer;
use super::bands::band_chart;
use super::plots::styles;
use crate::figure::{Plot, Styles, WIDTH};
use crate::files::FIGURES_PAGE;
use crate::number::significant;
use crate::published::{RepeatedFigure, percent};
use crate::results::{Results, file_stem};
use crate::templates::{escape_link_text, escape_markdown};

/// The number of points that a figure's section lists.
const WORST_POINTS: usize = 5;

/// Returns the count of the repeated figures, and a row for each.
pub(super) fn figures_view(results: &Results<'_>) -> Value {
    let rows = results.repeated_figures().into_iter();
    context! {
        figure_counts => results.describe_figures().as_deref().map(escape_markdown),
        repeated_figures => rows.map(|figure| figure_view(results, &figure)).collect::<Value>(),
    }
}

fn figure_view(results: &Results<'_>, figure: &RepeatedFigure<'_>) -> Value {
    let explanation = (!results.has_full_size()).then(|| results.explain_figure(figure));
    context! {
        source => escape_markdown(figure.source),
        link => link(figure.source),
        result => results.shown_result(figure),
        explanation => explanation.as_deref().map(escape_markdown),
        claims => figure.claims.iter().map(|claim| &claim.id).collect::<Value>(),
        settings => figure.settings().iter().map(|it| escape_markdown(it)).collect::<Value>(),
    }
}

/// Returns the address of a figure's section, relative to the report's folder.
fn link(source: &str) -> String {
    format!("{FIGURES_PAGE}#{}", anchor(source))
}

/// Returns the sentences of a caption on a published curve as Markdown, with the figure's result as a link.
pub(super) fn linked_caption(
    results: &Results<'_>,
    curve: &PublishedCurve,
    subject: &str,
) -> String {
    let [origin, result] = results.describe_curve(curve, subject);
    format!(
        "{origin} [{}]({}).",
        escape_link_text(&result),
        link(&curve.source)
    )
}

/// Returns the cells of the table of a figure's worst points.
fn worst_rows(results: &Results<'_>, figure: &RepeatedFigure<'_>) -> Value {
    let points = figure.worst_points().into_iter().take(WORST_POINTS);
    let rows = points.map(|(curve, point)| {
        let [theirs, ours] = point.values();
        let [low, high] = point
            .comparison
            .band
            .map(|end| significant(end, point.digits()));
        let (ours, gap) = match point.comparison.gap {
            Ok(gap) if gap.is_infinite() => {
                ("diverged or off the scale".to_owned(), "–".to_owned())
            }
            Ok(gap) if gap > 0.0 => (format!("{ours} [{low}, {high}]"), percent(gap)),
            _ => (format!("{ours} [{low}, {high}]"), "no".to_owned()),
        };
        let place = escape_markdown(&results.describe_point(curve, point));
        Value::from_iter([place, theirs, ours, gap])
    });
    rows.collect()
}

impl Renderer<'_> {
    /// Adds the page with a section for each repeated figure, and the plots of their bands.
    pub(super) fn add_repeated_figures(&mut self) -> Result<(), ReportError> {
        let results = self.results;
        let figures = results.repeated_figures();
        if figures.is_empty() {
            return Ok(());
        }

        let styles = styles(results, Styles::default());
        let mut sections = Vec::new();
        for figure in &figures {
            // A smaller run leaves the comparison to its full-size report.
            let is_own = !results.has_full_size();
            let mut pictures = Vec::new();
            for curve in figure.curves.iter().filter(|_| is_own) {
                if let Some(chart) = band_chart(results, curve, &styles) {
                    let file = format!("figures/{}.svg", chart.stem);
                    self.add_plot(&file, &chart.plot, chart.plot.width())?;
                    let (title, caption) = (
                        escape_link_text(&chart.plot.title),
                        escape_markdown(&chart.caption),
                    );
                    pictures.push(context! { file, title, caption });
                } else if let Some(file) = results.picture_of(curve) {
                    pictures.push(
                        context! { file, title => escape_link_text(figure.source), caption => "" },
                    );
                }
            }
            let worst = is_own.then(|| worst_rows(results, figure));
            sections.push(context! { pictures => Value::from(pictures), worst, ..figure_view(results, figure) });
        }
        self.add_page(
            FIGURES_PAGE,
            "figures.md",
            context! { sections => Value::from(sections) },
        )
    }

    /// Adds a figure of the differences for each of a claim's matches, and returns their template data.
    pub(super) fn add_differences(
        &mut self,
        claim: &Claim,
        finding: &Finding,
    ) -> Result<Vec<Value>, ReportError> {
        let (manifest, plots) = (self.results.manifest, self.plots);
        let mut views = Vec::new();
        for (number, test) in (1..).zip(&claim.tests) {
            let Some(curve_match) = test.statistic.curve_match() else {
                continue;
            };
            let mut figures = manifest
                .experiment(&test.experiment)
                .into_iter()
                .flat_map(|it| &it.figures);
            let figure = figures.find(|it| it.published.as_ref() == Some(&curve_match.curve));
            let shown = figure.and_then(|it| plots.get(&file_stem(&test.experiment, &it.id)));
            let Some(plot) = Plot::of_match(manifest, test, finding, shown) else {
                continue;
            };

            let file = format!("claims/{}-difference-{number}.svg", claim.id);
            self.add_plot(&file, &plot, WIDTH)?;
            let (title, omitted) = (
                escape_markdown(&plot.title),
                escape_markdown(&plot.omitted()),
            );
            views.push(context! { file, title, omitted });
        }
        Ok(views)
    }
}
