//! `reproduce report`: renders the committed reports from their CSV files.

use anyhow::Result;
use harness_core::Size;
use serde_json::json;

use crate::exit::Status;
use crate::output;
use crate::session::Session;

/// Renders the reports or, with `check`, lists the files that would change.
pub(crate) fn report(
    session: &Session,
    slugs: &[String],
    size: Option<Size>,
    check: bool,
) -> Result<Status> {
    let project = session.project()?;
    let changed = project.render(slugs, size, check)?;
    project.warn_if_stale(slugs);
    let changed: Vec<String> = changed
        .iter()
        .map(|path| path.display().to_string())
        .collect();

    if session.json {
        output::json(&json!({ "schema": 1, "changed": changed }))?;
    }
    for path in &changed {
        if check {
            output::error_line(&format!("out of date: {path}"));
        } else if !session.quiet && !session.json {
            output::line(&format!("wrote {path}"))?;
        }
    }

    if check && !changed.is_empty() {
        output::error_line(&format!("`{} report` regenerates them", project.call()));
        return Ok(Status::Difference);
    }
    Ok(Status::Success)
}
