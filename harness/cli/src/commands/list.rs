//! `reproduce list`: what there is.

use anyhow::Result;
use harness_core::{Size, grid};
use harness_project::LoadedPaper;
use serde_json::json;

use crate::exit::Status;
use crate::output;
use crate::session::Session;

/// Lists papers in short, or the named ones with their experiments and claims.
pub(crate) fn list(session: &Session, slugs: &[String]) -> Result<Status> {
    let project = session.project()?;
    if session.json {
        let papers = project.outlines(slugs)?;
        let papers = papers.iter().map(|(slug, outline)| {
            json!({
                "slug": slug, "title": outline.paper.title, "year": outline.paper.year,
                "experiments": outline.experiments, "claims": outline.claims,
            })
        });
        let papers: Vec<_> = papers.collect();
        output::json(&json!({ "schema": 1, "papers": papers }))?;
    } else if slugs.is_empty() {
        let mut rows = vec![
            ["paper", "year", "claims", "title"]
                .map(str::to_owned)
                .to_vec(),
        ];
        for (slug, outline) in project.outlines(slugs)? {
            rows.push(vec![
                slug.to_owned(),
                outline
                    .paper
                    .year
                    .map(|year| year.to_string())
                    .unwrap_or_default(),
                outline.claims.len().to_string(),
                outline.paper.title,
            ]);
        }
        output::line(output::columns(&rows).trim_end())?;
    } else {
        project.load(slugs)?.iter().try_for_each(in_full)?;
    }
    Ok(Status::Success)
}

fn in_full(paper: &LoadedPaper) -> Result<()> {
    let LoadedPaper { manifest, .. } = paper;
    let info = &manifest.paper;
    let year = info.year.to_string();
    let published = match (info.venue.as_str(), info.year) {
        ("", 0) => String::new(),
        ("", _) => format!(" ({year})"),
        (venue, number) if number == 0 || venue.contains(&year) => format!(" ({venue})"),
        (venue, _) => format!(" ({venue}, {year})"),
    };
    let title = format!("{}: {}{published}\n", info.slug, info.title);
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
