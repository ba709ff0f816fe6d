//! The template data of the short page of a paper with statements.

use harness_core::claims::{Claim, Holds, Verdict};
use harness_core::manifest::{Placement, Quantity, Sentence};
use minijinja::{Value, context};

use super::example::{link_sources, unlink_manual};
use super::experiment::figure_view;
use super::failures::{failed_self_tests, unconfirmed_failures};
use super::prose::Part;
use super::row::row_view;
use super::trust::trust;
use super::{Origin, front_figures};
use crate::command::Command;
use crate::kind::PaperReport;
use crate::results::{Results, file_stem};
use crate::templates::escape_markdown;
use crate::tuning::Check;

/// Returns the template data of the page; every text is Markdown.
pub(super) fn summary_view(results: &Results<'_>, origin: &Origin) -> Value {
    let explanation = &results.manifest.paper.explanation;
    let text = results.prose();

    let statements = results.statements();
    let unconfirmed = unconfirmed_failures(results, &statements);
    let has_passed =
        |claim: &&Claim| results.evidence.second_verdict(&claim.id) == Some(Verdict::Reproduced);
    let is_contradicted = unconfirmed.iter().any(has_passed);
    let result = Some(&text.result).filter(|text| !text.is_empty() && !is_contradicted);
    let conclusion = results.conclusion();
    // The manifest's own words can describe only the failures that its author knew.
    let is_described = !explanation.result.is_empty() && result.is_some() && unconfirmed.is_empty();

    let is_committed = origin.method.starts_with("../../../docs");
    let program = Command::parse(&origin.command).program();
    let localise = |text: &str| {
        let text = text.replace("just reproduce ", &format!("{program} "));
        if is_committed && program == "cargo reproduce" {
            text
        } else {
            unlink_manual(&text)
        }
    };
    let linked = link_sources(&text.try_it, &explanation.algorithm).filter(|_| is_committed);

    let figures = figure_views(results, &unconfirmed);
    let names: Vec<&Placement> = figures.iter().map(|(name, _)| name).collect();
    let (first_figure, discussion) = text.layout(&names);
    let figure = |name: &Placement| {
        let (_, view) = figures.iter().find(|(other, _)| other == name)?;
        Some(view.clone())
    };
    let parts = |parts: &[Part]| {
        let views = parts.iter().filter_map(|part| match part {
            Part::Text(text) => Some(context! { text => localise(text) }),
            Part::Placed(Placement::Table) => Some(context! { is_table => true }),
            Part::Placed(name) => Some(context! { figure => figure(name)? }),
        });
        views.collect::<Value>()
    };

    context! {
        result,
        answer => results.page_answer(),
        failures => (!is_described).then(|| escape_markdown(&conclusion.failures())),
        is_contradicted,
        is_scope_first => conclusion.answer == Holds::NotTestedAsPublished,
        first_figure => first_figure.and_then(figure),
        method_heading => escape_markdown(&explanation.method_heading),
        why => parts(&text.why),
        discussion => parts(&discussion),
        rows => statements.iter().map(|row| row_view(results, row)).collect::<Value>(),
        has_discussion => !explanation.discussion.is_empty(),
        has_prose => explanation.has_prose(),
        has_gaps => text.has_gaps,
        has_doubt => explanation.has_prose() && shows_doubtful_result(results),
        judgement => text.trust.as_deref().map(localise),
        trust => trust(results, &text.limits).iter().map(|item| localise(item)).collect::<Value>(),
        try_it => localise(linked.as_ref().unwrap_or(&text.try_it)),
        links_source => linked.is_some(),
    }
}

/// Returns the name and the template data of each figure that has data.
fn figure_views(results: &Results<'_>, unconfirmed: &[&Claim]) -> Vec<(Placement, Value)> {
    let failed = [failed_self_tests(results).as_slice(), unconfirmed].concat();
    let figures = front_figures(results.manifest).into_iter();
    let views = figures.filter_map(|(experiment, figure)| {
        let view = figure_view(results, &PaperReport, experiment, figure);
        let is_empty = view.get_attr("is_empty").ok()?.is_true();
        let is_drawn = |name: &String| *name == experiment.name || figure.with.contains(name);
        let mut tests = failed.iter().flat_map(|claim| &claim.tests);
        let view = context! {
            title => escape_markdown(figure.title.trim().trim_end_matches('.')),
            plain_title => &figure.title,
            has_failed => tests.any(|test| is_drawn(&test.experiment)),
            stem => file_stem(&experiment.name, &figure.id),
            ..view
        };
        let name = format!("{}/{}", experiment.name, figure.id);
        (!is_empty).then_some((Placement::Figure(name), view))
    });
    views.collect()
}

/// Returns whether the text or a figure shows the runs of a claim that has a warning, and that decides no statement.
fn shows_doubtful_result(results: &Results<'_>) -> bool {
    let manifest = results.manifest;
    let passages = manifest.paper.explanation.passages().into_iter();
    let mut passages: Vec<_> = passages.map(|(_, passage)| passage).collect();
    passages.extend_from_slice(&manifest.paper.explanation.limits);
    let figures = front_figures(manifest);

    let is_shown = |claim: &Claim| {
        let mut quantities = passages.iter().flat_map(Sentence::quantities);
        figures.iter().any(|(spec, _)| claim.reads(&spec.name))
            || quantities.any(|quantity| match quantity {
                Quantity::Estimate { claim: id, .. } => *id == claim.id,
                Quantity::Last { experiment, .. } => claim.reads(experiment),
                Quantity::One | Quantity::Own => false,
            })
    };
    let deciding = manifest.deciding_claims();
    let warnings = Check::of(results).all();
    manifest.claims.iter().any(|claim| {
        let id = claim.id.as_str();
        let has_warning = warnings.iter().any(|one| one.claim.as_deref() == Some(id));
        has_warning && !deciding.contains(id) && is_shown(claim)
    })
}
