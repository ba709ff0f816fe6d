//! `reproduce list`: lists papers, experiments and claims.

use anyhow::Result;
use harness_core::claims::{Claim, Holds, Kind};
use harness_core::manifest::{ExperimentSpec, Manifest, Quantity, Sentence};
use harness_core::{Size, grid};
use harness_project::Project;
use harness_project::outline::Outline;
use harness_project::text::count;
use serde_json::json;

use crate::exit::Status;
use crate::output;
use crate::session::Session;

/// The experiment with which a reader starts, if the paper has one of this name.
const DEMO: &str = "demo";

/// Lists all papers or the core ones briefly, or the named ones with their experiments and claims.
pub(crate) fn list(session: &Session, slugs: &[String]) -> Result<Status> {
    let project = session.project()?;
    let named = project.expand_core(slugs)?;
    let is_core_alone = slugs.len() == 1 && named != slugs;
    let is_brief = slugs.is_empty() || is_core_alone;
    let mut papers = project.outlines(&named)?;
    let core = project.core_slugs();
    let mut sentences = Vec::new();
    if named.is_empty() {
        let plugins = session.plugins.iter();
        for (apart, sentence) in plugins.filter_map(|plugin| plugin.listed_apart(project)) {
            papers.retain(|(slug, _)| !apart.contains(slug));
            sentences.push(sentence);
        }
    }

    if session.json {
        let papers = papers.iter().map(|(slug, outline)| {
            let written = project.written_answer(slug);
            let (answer, reservations) = written.map(|(answer, all, _)| (answer, all)).unzip();
            json!({
                "slug": slug, "title": outline.paper.title, "year": outline.paper.year,
                "experiments": outline.experiments, "claims": outline.claims,
                "core": core.contains(slug), "answer": answer, "reservations": reservations.unwrap_or_default(),
            })
        });
        let papers: Vec<_> = papers.collect();
        output::json(&json!({ "schema": 1, "papers": papers }))?;
    } else if is_brief {
        output::line(table_of_papers(project, papers, &core).trim_end())?;
        let call = project.call();
        if !core.is_empty() {
            output::line(&format!("\n* Core paper; `{call} core` runs them all."))?;
        }
        for sentence in sentences {
            output::line(&output::wrapped(&sentence))?;
        }
    } else {
        for (slug, _) in papers {
            let shows_all = true;
            print_details(project, slug, shows_all)?;
        }
    }
    Ok(Status::Success)
}

/// Formats one row for each paper, with the core papers first.
fn table_of_papers(project: &Project, mut papers: Vec<(&str, Outline)>, core: &[&str]) -> String {
    papers.sort_by_key(|(slug, _)| {
        core.iter()
            .position(|other| other == slug)
            .unwrap_or(core.len())
    });

    let mut rows = output::headed(&["paper", "does it hold?", "title"]);
    for (slug, outline) in papers {
        let mark = if core.contains(&slug) { " *" } else { "" };
        let title = match outline.paper.year {
            Some(year) => format!("{} ({year})", outline.paper.title),
            None => outline.paper.title,
        };
        let (mut answer, reservations, has_central_held) =
            project.written_answer(slug).unwrap_or_default();
        if !reservations.is_empty() {
            answer.push_str(", with reservations");
        } else if has_central_held
            && [Holds::Partly, Holds::Undecided]
                .map(Holds::name)
                .contains(&&*answer)
        {
            answer.push_str("; the main result held");
        }
        rows.push(vec![format!("{slug}{mark}"), answer, title]);
    }
    output::columns(&rows)
}

/// Prints a paper's experiments and claims. Without `shows_all`, those that its page does not show are only named.
pub(crate) fn print_details(project: &Project, slug: &str, shows_all: bool) -> Result<()> {
    let manifest = &project.load_whole(slug)?.manifest;
    let title = format!("{slug}: {}\n", harness_report::citation(manifest));
    output::line(&output::wrapped(&title))?;

    let deciding = deciding_claims(manifest);
    let shows_all = shows_all || deciding.is_empty();
    let (specs, on_page) = rank_experiments(manifest, &deciding);
    let (described, only_named) = specs.split_at(if shows_all { specs.len() } else { on_page });
    let rows: Vec<_> = described
        .iter()
        .map(|spec| experiment_row(manifest, spec))
        .collect();
    output::line(&format!(
        "experiments at size quick\n{}",
        output::columns(&rows)
    ))?;

    if shows_all {
        let rows: Vec<_> = manifest.claims.iter().map(claim_row).collect();
        output::line(&format!("claims\n{}", output::columns(&rows)))?;
    } else {
        let names: Vec<&str> = only_named.iter().map(|spec| spec.name.as_str()).collect();
        let others = if names.is_empty() {
            String::new()
        } else {
            format!("Not behind the page: {}.\n", names.join(", "))
        };
        output::line(&output::wrapped(&format!(
            "{others}--verbose describes all {} and {}, of which {} decide the answer.\n",
            count(specs.len(), "experiment"),
            count(manifest.claims.len(), "claim"),
            deciding.len(),
        )))?;
    }

    let call = crate::call::of(project);
    let name = &specs[0].name;
    output::line(&format!(
        "see its axes: {call} show {slug}/{name}{options}\nchange one:   {call} run {slug}/{name} --set AXIS=V1,V2{options}",
        options = crate::remedies::options()
    ))
}

/// Returns the claims that decide a paper's answer: those of its statements, or else its main claims.
fn deciding_claims(manifest: &Manifest) -> Vec<&Claim> {
    let ids = manifest.deciding_claims();
    manifest
        .claims
        .iter()
        .filter(|claim| match manifest.statements.as_slice() {
            [] => claim.kind == Kind::Headline,
            _ => ids.contains(claim.id.as_str()),
        })
        .collect()
}

/// Returns the experiments whose numbers these sentences quote.
fn quoted_experiments(manifest: &Manifest, sentences: &[Sentence]) -> Vec<String> {
    let mut names = Vec::new();
    for sentence in sentences {
        for quantity in sentence.resolved(manifest).quantities() {
            match quantity {
                Quantity::Last { experiment, .. } => names.push(experiment.clone()),
                Quantity::Estimate { claim, test, .. } => {
                    let claims = manifest.claims.iter().filter(|one| one.id == *claim);
                    let tests = claims.flat_map(|one| &one.tests);
                    let named = tests.filter(|one| one.name == *test);
                    names.extend(named.map(|one| one.experiment.clone()));
                }
                Quantity::One | Quantity::Own => {}
            }
        }
    }
    names
}

/// Sorts the experiments: the demo, those of the page's figures, those that deciding claims read or the page quotes,
/// and the others. Also returns how many precede the others.
fn rank_experiments<'a>(
    manifest: &'a Manifest,
    deciding: &[&Claim],
) -> (Vec<&'a ExperimentSpec>, usize) {
    let explanation = &manifest.paper.explanation;
    let mut sentences = explanation.limits.clone();
    sentences.extend(explanation.passages().into_iter().map(|(_, text)| text));
    for statement in &manifest.statements {
        sentences.extend_from_slice(&statement.measured);
    }
    if explanation.discussion.is_empty()
        && let Some(answers) = &manifest.paper.answers
    {
        sentences.extend(answers.gain.says.iter().chain(&answers.usage.says).cloned());
    }

    let mut drawn = vec![DEMO];
    for (name, id) in manifest.paper.lead.iter().chain(&explanation.figures) {
        drawn.push(name.as_str());
        let specs = manifest.experiment(name).into_iter();
        if let Some(figure) = specs.flat_map(|spec| &spec.figures).find(|it| it.id == *id) {
            drawn.extend(figure.with.iter().map(String::as_str));
            sentences.extend(Sentence::parse(&figure.caption));
        }
    }

    let quoted = quoted_experiments(manifest, &sentences);
    let (mut specs, others): (Vec<_>, Vec<_>) = manifest.experiments.iter().partition(|spec| {
        let mut tests = deciding.iter().flat_map(|claim| &claim.tests);
        drawn.contains(&&*spec.name)
            || quoted.contains(&spec.name)
            || tests.any(|test| test.experiment == spec.name)
    });
    specs.sort_by_key(|spec| {
        drawn
            .iter()
            .position(|name| *name == spec.name)
            .unwrap_or(drawn.len())
    });

    let on_page = specs.len();
    specs.extend(others);
    (specs, on_page)
}

fn experiment_row(manifest: &Manifest, spec: &ExperimentSpec) -> Vec<String> {
    let cells = match spec.later.values().max() {
        Some(first_size) if *first_size > Size::Quick => format!("size {}", first_size.word()),
        _ => format!(
            "{} points × {}",
            grid::points(spec, Size::Quick).len(),
            spec.replicates.at(Size::Quick)
        ),
    };

    let mut question = output::one_line(&spec.question);
    if manifest.is_on_request(&spec.name) {
        question.push_str(" Runs only when named.");
    }
    vec![format!("  {}", spec.name), cells, question]
}

fn claim_row(claim: &Claim) -> Vec<String> {
    vec![
        format!("  {}", claim.id),
        claim.kind.name().to_owned(),
        claim.says.clone(),
    ]
}
