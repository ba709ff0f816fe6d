//! `reproduce site`: builds the static website.

use std::path::Path;

use anyhow::Result;
use serde_json::json;

use crate::exit::Status;
use crate::session::Session;

/// Builds the site and prints the path of its start page.
pub(crate) fn site(session: &Session, out: Option<&Path>) -> Result<Status> {
    let project = session.project()?;
    let folder = out.map_or_else(|| project.site_folder(), Path::to_owned);
    project.warn_if_stale(&[]);
    let files = project.build_site(&folder)?;
    let index = folder.join("index.html");
    let value = json!({ "schema": 1, "index": index, "files": files });
    session.print_result(
        &value,
        &format!("wrote {files} files; open {}", index.display()),
    )?;
    Ok(Status::Success)
}
