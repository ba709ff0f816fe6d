//! `reproduce stability`: evaluates every claim under other root seeds, or runs the held-out problems.

use anyhow::Result;
use harness_project::{Size, StabilityRequest};
use harness_report::held_out::Entry;
use serde_json::json;

use crate::args::StabilityArguments;
use crate::exit::Status;
use crate::output;
use crate::session::Session;

/// Runs the other seeds and prints the claims whose verdicts they change.
pub(crate) fn stability(session: &Session, arguments: StabilityArguments) -> Result<Status> {
    let size = if arguments.confirm {
        Size::Paper
    } else {
        arguments.size
    };
    let mut request = StabilityRequest::new(arguments.seeds, size);
    request.papers = arguments.papers;
    request.jobs = arguments.jobs;
    if arguments.held_out {
        return held_out(session, &request, &arguments.rerun);
    }

    let project = session.project()?;
    let entries = if arguments.confirm {
        project.confirm(&request)?
    } else {
        project.stability(&request)?
    };

    if session.json {
        let fragile: Vec<_> = entries
            .iter()
            .map(|entry| {
                json!({
                    "paper": entry.paper, "claim": entry.claim,
                    "verdict": entry.verdict.name(), "flipped": entry.flipped,
                })
            })
            .collect();
        output::line(&json!({ "schema": 1, "size": size.name(), "fragile": fragile }).to_string())?;
    } else if !session.quiet {
        for entry in &entries {
            output::line(&format!(
                "{}: {} is {}; other seeds give {}",
                entry.paper,
                entry.claim,
                entry.verdict.name(),
                entry.verdicts
            ))?;
        }
        let folder = if arguments.confirm {
            "confirmation"
        } else {
            size.name()
        };
        output::line(&format!("written: reports/stability/{folder}"))?;
    }
    Ok(Status::Success)
}

/// Runs the held-out problems and prints each paper's counts. A problem that failed is a result, and no error.
fn held_out(session: &Session, request: &StabilityRequest, rerun: &[String]) -> Result<Status> {
    let outcome = session.project()?.held_out(request, rerun)?;
    if session.json {
        let papers = outcome.papers.iter().map(|(slug, summary)| {
            let entries = summary.entries.iter();
            let problems =
                entries.map(|entry| json!({ "name": entry.name, "result": entry.result() }));
            json!({ "paper": slug, "problems": problems.collect::<Vec<_>>() })
        });
        let papers: Vec<_> = papers.collect();
        output::line(
            &json!({ "schema": 1, "papers": papers, "errors": outcome.errors }).to_string(),
        )?;
    } else if !session.quiet {
        for (slug, summary) in &outcome.papers {
            let sentences = summary.sentences(str::to_owned);
            output::line(&output::wrapped(&format!("{slug}: {sentences}")))?;
            if summary.entries.iter().any(Entry::is_current) {
                output::line(&format!("Numbers: reports/stability/held-out/{slug}.csv"))?;
            }
        }
    }

    for error in &outcome.errors {
        output::error_line(&format!("error: {error}"));
    }
    Ok(Status::success_if(outcome.errors.is_empty()))
}
