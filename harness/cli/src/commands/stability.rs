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
    let (size, folder) = match arguments.size {
        _ if arguments.confirm => (Size::Paper, "confirmation"),
        size => (size, size.name()),
    };
    let mut request = StabilityRequest::new(arguments.seeds, size);
    request.papers = arguments.papers;
    request.jobs = arguments.jobs;
    let (mut fragile, mut lines) = (Vec::new(), Vec::new());
    let project = session.project()?;
    let entries = if arguments.confirm {
        project.confirm(&request)?
    } else {
        project.stability(&request)?
    };
    for entry in entries {
        let (slug, claim, seeds) = (entry.paper, entry.claim, entry.flipped);
        let verdict = entry.verdict.name();
        lines.push(format!(
            "{slug}: {claim} is {verdict}; other seeds give {}",
            entry.verdicts
        ));
        fragile
            .push(json!({ "paper": slug, "claim": claim, "verdict": verdict, "flipped": seeds }));
    }
    if session.json {
        output::line(&json!({ "schema": 1, "size": size.name(), "fragile": fragile }).to_string())?;
    } else if !session.quiet {
        lines.iter().try_for_each(|line| output::line(line))?;
        output::line(&format!("written: reports/stability/{folder}"))?;
    }
    Ok(Status::Success)
}
