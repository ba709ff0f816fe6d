//! `reproduce list`: lists papers, experiments and claims.

use anyhow::Result;
use harness_core::{Size, grid};
use harness_project::LoadedPaper;
use serde_json::json;

use crate::exit::Status;
use crate::output;
use crate::session::Session;
use crate::summary::citation;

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
        project.load(slugs)?.iter().try_for_each(print_details)?;
    }
    Ok(Status::Success)
}

fn print_details(paper: &LoadedPaper) -> Result<()> {
    let LoadedPaper { manifest, .. } = paper;
    let title = format!("{}: {}\n", manifest.paper.slug, citation(manifest));
    output::line(&output::wrapped(&title))?;
    let rows: Vec<Vec<String>> = manifest
        .experiments
        .iter()
        .map(|experiment| {
            let points = grid::points(experiment, Size::Quick).len();
            let replicates = experiment.replicates.at(Size::Quick);
            vec![
                format!("  {}", experiment.name),
                format!("{points} points × {replicates}"),
                experiment.question.clone(),
            ]
        })
        .collect();
    output::line(&format!(
        "experiments at size quick\n{}",
        output::columns(&rows)
    ))?;
    let rows: Vec<Vec<String>> = manifest
        .claims
        .iter()
        .map(|claim| {
            vec![
                format!("  {}", claim.id),
                claim.kind.name().to_owned(),
                claim.says.clone(),
            ]
        })
        .collect();
    output::line(&format!("claims\n{}", output::columns(&rows)))
}
