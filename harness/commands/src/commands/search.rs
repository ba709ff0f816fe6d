//! `reproduce search`: finds papers and claims by keyword.

use anyhow::Result;
use harness_core::manifest::Manifest;
use harness_project::text::count;
use harness_report::SearchHit;
use serde_json::{Value, json};

use crate::exit::Status;
use crate::output;
use crate::session::Session;

/// The maximum number of partial matches that are listed.
const MAX_PARTIAL: usize = 5;

/// Prints the papers that match every word, best first, or else those that match some.
pub(crate) fn search(session: &Session, words: &[String]) -> Result<Status> {
    let project = session.project()?;
    let papers = project.load(&[])?;
    let manifests: Vec<&Manifest> = papers.iter().map(|paper| &*paper.manifest).collect();

    let query = words.join(" ");
    let hits = harness_report::search(&manifests, &query);
    let program = project.call();
    let partial = if hits.is_empty() {
        partial_matches(&manifests, &query)
    } else {
        Vec::new()
    };

    let text = match hits.first() {
        None if !partial.is_empty() => {
            let rows = partial.iter().flat_map(|(hit, words)| {
                let mut rows = rows(hit, session.verbose);
                rows.insert(
                    1,
                    vec![String::new(), format!("Matches: {}", words.join(", "))],
                );
                rows
            });
            format!(
                "no paper matches every word of `{query}`; these match some:\n{}",
                output::columns(&rows.collect::<Vec<_>>())
            )
        }
        None => format!("no paper matches `{query}`; try fewer words, or `{program} list`"),
        Some(best) => {
            let rows: Vec<_> = hits
                .iter()
                .flat_map(|hit| rows(hit, session.verbose))
                .collect();
            format!(
                "{}\n{} found; `{program} open {}` shows a paper's page",
                output::columns(&rows),
                count(hits.len(), "paper"),
                best.manifest.paper.slug
            )
        }
    };

    let complete: Vec<Value> = hits.iter().map(as_json).collect();
    let partial: Vec<Value> = partial.iter().map(|(hit, _)| as_json(hit)).collect();
    session.print_result(
        &json!({ "schema": 1, "query": query, "papers": complete, "partial": partial }),
        &text,
    )?;
    Ok(Status::success_if(!hits.is_empty()))
}

/// Returns the best papers that match some words of a query, with those words. A word that few
/// papers have counts more, and one in the title counts double.
fn partial_matches<'a>(
    manifests: &[&'a Manifest],
    query: &'a str,
) -> Vec<(SearchHit<'a>, Vec<&'a str>)> {
    let mut scored: Vec<(f64, SearchHit<'a>, Vec<&str>)> = Vec::new();
    for word in query.split([' ', '-']) {
        let hits = harness_report::search(manifests, word);
        let rarity = libm::log((manifests.len() + 1) as f64 / hits.len() as f64);
        for hit in hits {
            let slug = &hit.manifest.paper.slug;
            let title = hit.manifest.paper.title.to_lowercase();
            let is_in_title = title.contains(&word.to_lowercase());
            let weight = if is_in_title { rarity * 2.0 } else { rarity };
            match scored
                .iter_mut()
                .find(|(_, other, _)| other.manifest.paper.slug == *slug)
            {
                Some((score, _, words)) => {
                    *score += weight;
                    words.push(word);
                }
                None => scored.push((weight, hit, vec![word])),
            }
        }
    }

    scored.sort_by(|a, b| b.0.total_cmp(&a.0));
    scored
        .into_iter()
        .take(MAX_PARTIAL)
        .map(|(_, hit, words)| (hit, words))
        .collect()
}

fn rows(hit: &SearchHit<'_>, verbose: bool) -> Vec<Vec<String>> {
    let paper = &hit.manifest.paper;
    let mut rows = vec![vec![paper.slug.clone(), paper.title.clone()]];
    let intro = &paper.intro;
    if !intro.is_empty() {
        rows.push(vec![String::new(), output::one_line(intro)]);
    }

    if verbose {
        let claims = hit.claims.iter();
        rows.extend(
            claims.map(|claim| vec![format!("  {}", claim.id), output::one_line(&claim.says)]),
        );
    } else if !hit.claims.is_empty() {
        let ids: Vec<&str> = hit.claims.iter().map(|claim| claim.id.as_str()).collect();
        rows.push(vec![
            String::new(),
            format!("Matching claims: {}", ids.join(", ")),
        ]);
    }
    rows
}

fn as_json(hit: &SearchHit<'_>) -> Value {
    let paper = &hit.manifest.paper;
    let claims: Vec<Value> = hit
        .claims
        .iter()
        .map(|claim| json!({ "id": claim.id, "says": claim.says }))
        .collect();
    json!({ "slug": paper.slug, "title": paper.title, "claims": claims })
}
