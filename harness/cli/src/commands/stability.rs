//! `reproduce stability`: evaluates every claim under other root seeds.

use anyhow::Result;
use harness_project::{Size, StabilityRequest};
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
