//! `reproduce export`: writes results for other tools.

use anyhow::Result;
use harness_project::ExportRequest;
use harness_project::text::count;
use serde_json::json;

use crate::args::ExportArguments;
use crate::exit::Status;
use crate::session::Session;

/// Exports the cached results of a paper or a named variant.
pub(crate) fn export(session: &Session, arguments: &ExportArguments) -> Result<Status> {
    let folder = &arguments.folder;
    let mut request = ExportRequest::new(&arguments.paper, arguments.format, folder);
    request.size = arguments.size;
    let exported = session.project()?.export(&request)?;
    let value = json!({ "schema": 1, "folder": folder, "files": exported.files });
    let contents = if exported.is_summary {
        "the results of the committed report".to_owned()
    } else {
        count(exported.cells, "cell")
    };
    session.print_result(&value, &format!("wrote {contents} to {}", folder.display()))?;
    Ok(Status::Success)
}
