//! The template data on published curves: the table of repeated figures, and a claim's figures of differences.

use harness_core::claims::{Claim, Finding};
use harness_formats::error::ReportError;
use minijinja::{Value, context};

use super::Renderer;
use crate::figure::{Plot, WIDTH};
use crate::results::{Results, file_stem};
use crate::templates::escape_markdown;

/// Returns the count of the repeated figures, and a row for each.
pub(super) fn figures_view(results: &Results<'_>) -> Value {
    let rows = results.repeated_figures().into_iter().map(|figure| {
        let mut differences = Vec::new();
        for curve in &figure.curves {
            for difference in results.largest_differences(curve) {
                let metric = difference.test.statistic.metric().unwrap_or_default();
                differences.push(format!(
                    "`{metric}`: {}",
                    escape_markdown(&difference.describe(results, false))
                ));
            }
        }

        let mut settings = Vec::new();
        for curve in &figure.curves {
            for (label, phrase) in [("Inferred", &curve.inferred), ("Fitted", &curve.fitted)] {
                let sentence = phrase
                    .as_ref()
                    .map(|it| format!("{label}: {}.", escape_markdown(it)));
                settings.extend(sentence.filter(|it| !settings.contains(it)));
            }
        }

        context! {
            source => escape_markdown(figure.source),
            result => figure.agreement.name(),
            claims => figure.claims.iter().map(|claim| &claim.id).collect::<Value>(),
            differences,
            settings,
        }
    });
    context! {
        figure_counts => results.describe_figures().as_deref().map(escape_markdown),
        repeated_figures => rows.collect::<Value>(),
    }
}

impl Renderer<'_> {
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
