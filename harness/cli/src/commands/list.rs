//! `reproduce list`: lists papers, experiments and claims.

use anyhow::Result;
use harness_core::claims::{Claim, Kind};
use harness_core::manifest::ExperimentSpec;
use harness_core::{Size, grid};
use harness_project::Project;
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
    let is_brief = slugs.is_empty() || slugs.len() == 1 && named != slugs;
    let mut papers = project.outlines(&named)?;
    let core = project.core_slugs();
    let races = project.races()?;
    papers.retain(|(slug, _)| !named.is_empty() || !races.contains(slug));
    if session.json {
        let papers = papers.iter().map(|(slug, outline)| {
            json!({
                "slug": slug, "title": outline.paper.title, "year": outline.paper.year,
                "experiments": outline.experiments, "claims": outline.claims,
                "core": core.contains(slug), "answer": project.written_answer(slug),
            })
        });
        let papers: Vec<_> = papers.collect();
        output::json(&json!({ "schema": 1, "papers": papers }))?;
    } else if is_brief {
        let rank = |slug: &str| core.iter().position(|other| *other == slug);
        papers.sort_by_key(|(slug, _)| rank(slug).unwrap_or(core.len()));
        let mut rows = vec![
            ["paper", "does it hold?", "title"]
                .map(str::to_owned)
                .to_vec(),
        ];
        for (slug, outline) in papers {
            let mark = if core.contains(&slug) { " *" } else { "" };
            rows.push(vec![
                format!("{slug}{mark}"),
                project.written_answer(slug).unwrap_or_default(),
                match outline.paper.year {
                    Some(year) => format!("{} ({year})", outline.paper.title),
                    None => outline.paper.title,
                },
            ]);
        }
        output::line(output::columns(&rows).trim_end())?;
        let call = project.call();
        if !core.is_empty() {
            output::line(&format!("\n* Core paper; `{call} core` runs them all."))?;
        }
        if named.is_empty() && !races.is_empty() {
            let text = format!("Races: {}; `{call} race` describes them.", races.join(", "));
            output::line(&output::wrapped(&text))?;
        }
    } else {
        for (slug, _) in papers {
            let shows_all = true;
            print_details(project, slug, shows_all)?;
        }
    }
    Ok(Status::Success)
}

/// Prints a paper's experiments and claims. Without `shows_all`, those that its page does not show are only named.
pub(crate) fn print_details(project: &Project, slug: &str, shows_all: bool) -> Result<()> {
    let manifest = &project.load_whole(slug)?.manifest;
    let annotations = manifest.annotations();
    let title = format!("{slug}: {}\n", harness_report::citation(manifest));
    output::line(&output::wrapped(&title))?;

    let deciding = annotations.deciding_claims();
    let is_main = |claim: &&Claim| match annotations.statements.as_slice() {
        [] => claim.kind == Kind::Headline,
        _ => deciding.contains(claim.id.as_str()),
    };
    let (main, others): (Vec<_>, Vec<_>) = manifest.claims.iter().partition(is_main);
    let shows_all = shows_all || main.is_empty();
    let figures = manifest
        .paper
        .lead
        .iter()
        .chain(&annotations.explanation.figures);
    let mut drawn = vec![DEMO];
    drawn.extend(figures.map(|(name, _)| name.as_str()));
    let tests = main.iter().flat_map(|claim| &claim.tests);
    let read: Vec<&String> = tests.map(|test| &test.experiment).collect();
    let mut specs: Vec<&ExperimentSpec> = manifest.experiments.iter().collect();
    let rank = |spec: &ExperimentSpec| {
        let rank = drawn.iter().position(|name| *name == spec.name);
        rank.or(read.contains(&&spec.name).then_some(drawn.len()))
    };
    specs.sort_by_key(|spec| rank(spec).unwrap_or(usize::MAX));
    let (first, rest) = specs.split_at(specs.partition_point(|it| shows_all || rank(it).is_some()));

    let rows = first.iter().map(|spec| {
        let points = grid::points(spec, Size::Quick).len();
        let cells = match spec
            .later
            .values()
            .max()
            .filter(|from| **from > Size::Quick)
        {
            Some(from) => format!("size {}", from.word()),
            None => format!("{points} points × {}", spec.replicates.at(Size::Quick)),
        };
        let note = manifest
            .is_on_request(&spec.name)
            .then_some(" Runs only when named.");
        let question = output::one_line(&spec.question) + note.unwrap_or_default();
        vec![format!("  {}", spec.name), cells, question]
    });
    let rows = output::columns(&rows.collect::<Vec<_>>());
    output::line(&format!("experiments at size quick\n{rows}"))?;
    if shows_all {
        let rows = manifest.claims.iter().map(|claim| {
            let kind = claim.kind.name().to_owned();
            vec![format!("  {}", claim.id), kind, claim.says.clone()]
        });
        output::line(&format!(
            "claims\n{}",
            output::columns(&rows.collect::<Vec<_>>())
        ))?;
    } else {
        let names: Vec<&str> = rest.iter().map(|spec| spec.name.as_str()).collect();
        let more =
            (!names.is_empty()).then(|| format!("Not behind the page: {}.\n", names.join(", ")));
        output::line(&output::wrapped(&format!(
            "{}--verbose describes all {} and {}, of which {} decide the answer.\n",
            more.unwrap_or_default(),
            count(specs.len(), "experiment"),
            count(main.len() + others.len(), "claim"),
            main.len(),
        )))?;
    }
    let (call, name) = (project.call(), &specs[0].name);
    output::line(&format!(
        "see its axes: {call} show {slug}/{name}\nchange one:   {call} run {slug}/{name} --set AXIS=V1,V2"
    ))
}
