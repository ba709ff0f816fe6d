//! `reproduce verify`: reruns cells and compares them with the committed reports.

use anyhow::Result;
use harness_project::VerifyRequest;
use harness_project::text::count;
use serde_json::json;

use crate::args::VerifyArguments;
use crate::exit::Status;
use crate::output;
use crate::session::Session;

/// Verifies the reports and prints every difference.
pub(crate) fn verify(session: &Session, arguments: VerifyArguments) -> Result<Status> {
    let mut request = VerifyRequest::default();
    request.papers = arguments.papers;
    request.size = arguments.size;
    request.minutes = arguments.minutes;
    request.pick = arguments.pick;
    request.stamp = arguments.stamp;
    request.jobs = arguments.jobs;
    let result = session.project()?.verify(&request)?;
    let cells = result.cells;
    let files = result.files;

    if !session.json {
        for line in &result.not_compared {
            output::line(&format!("not compared: {line}"))?;
        }
        for line in &result.differences {
            output::error_line(&format!("differs: {line}"));
        }
        if !session.quiet {
            for line in &result.notes {
                output::line(line)?;
            }
        }
    }

    let value = json!({
        "schema": 1, "size": request.size.name(), "cells": cells, "files": files,
        "not_compared": result.not_compared, "differences": result.differences, "notes": result.notes,
        "uncommitted": result.uncommitted,
    });
    let differences = count(result.differences.len(), "difference");
    let mut text = format!("{cells} cells and {files} files compared");
    if result.uncommitted.is_empty() {
        text = format!("{text}: {differences}");
    } else {
        let warning = format!(
            "the reference differs from Git's HEAD in {}; `{} compare HEAD` shows the changed numbers",
            result.uncommitted.join(", "),
            session.project()?.call()
        );
        if session.quiet || session.json {
            output::error_line(&warning);
        }
        text = match result.differences.len() {
            0 => format!("{text}; they equal the files on disk, but {warning}"),
            _ => format!("{text}: {differences}; {warning}"),
        };
    }
    session.print_result(&value, &output::wrapped(&text))?;

    if cells == 0 {
        output::error_line("nothing was compared");
    }
    for (slug, problem) in &result.unstamped {
        output::error_line(&format!("{slug}: not stamped: {problem}"));
    }
    Ok(Status::success_if(result.is_success()))
}
