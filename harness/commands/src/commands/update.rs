//! `reproduce update`: updates a committed full-size report.

use anyhow::Result;
use harness_project::UpdateRequest;
use serde_json::json;

use super::plan::print_plan;
use crate::args::UpdateArguments;
use crate::exit::Status;
use crate::session::Session;

/// Runs the affected cells and prints the paper's answer.
pub(crate) fn update(session: &Session, arguments: UpdateArguments) -> Result<Status> {
    let mut request = UpdateRequest::new(arguments.paper);
    request.rerun = arguments.rerun;
    request.jobs = arguments.jobs;
    let project = session.project()?;
    if arguments.plan {
        return print_plan(session, &project.plan_update(&request)?);
    }

    let updated = project.update(&request)?;
    let read = updated.read;
    let kept = updated.kept;
    let value = json!({ "schema": 1, "read": read, "kept": kept, "problems": updated.problems });
    let mut text = format!(
        "{read} cells read, {kept} kept from the committed report\nDoes it hold? {}",
        updated.answer
    );
    for problem in &updated.problems {
        text.push_str("\nproblem: ");
        text.push_str(problem);
    }
    session.print_result(&value, &text)?;
    Ok(Status::success_if(updated.problems.is_empty()))
}
