//! `reproduce new --python`: a paper that needs neither Rust nor a workspace.

use std::path::{Path, PathBuf, absolute};

use anyhow::Result;
use harness_core::manifest;
use harness_project::{Installation, usage_error};
use serde_json::json;

use super::files::{ATTRIBUTES, Changes, read};
use crate::exit::Status;
use crate::session::Session;

/// The manifest that a new paper starts from, below `examples/`, and its title.
const MANIFEST: &str = "python-starter/paper.toml";
const TITLE: &str = "\"Averaged SGD on a noisy quadratic\"";
/// The files that are copied unchanged, each with its folder below `examples/`.
const FILES: [(&str, &str); 3] = [
    ("python-starter", "experiment.py"),
    ("python-paper", "requirements.txt"),
    ("python-paper", "worker.py"),
];

/// Writes a small paper into a new folder with this name.
pub(super) fn new(
    session: &Session,
    slug: &str,
    title: Option<&str>,
    links: &str,
) -> Result<Status> {
    let examples = examples(session)?;
    let folder = Path::new(slug);
    if folder.exists() {
        return usage_error(format!("{slug} already exists"));
    }

    let mut text = read(&examples.join(MANIFEST))?.replacen("../../", "", 1);
    // Seeds and reports go by this name, which is otherwise the folder's.
    let keys = format!("{TITLE}{links}\npaper.slug = {}", json!(slug));
    text = text.replacen(TITLE, &keys, 1);
    if let Some(title) = title {
        // A JSON string is also a TOML string.
        text = text.replacen(TITLE, &json!(title).to_string(), 1);
    }

    let mut changes = Changes::default();
    changes.write(&folder.join("paper.toml"), &text)?;
    for (example, name) in FILES {
        changes.write(
            &folder.join(name),
            &read(&examples.join(example).join(name))?,
        )?;
    }
    changes.write(&folder.join(".gitignore"), "/runs\n/scratch\n__pycache__\n")?;
    changes.write(&folder.join(".gitattributes"), ATTRIBUTES)?;
    changes.write(&folder.join("manifest.schema.json"), &manifest::schema())?;
    changes.keep();

    let value = json!({ "schema": 1, "paper": slug, "folder": absolute(folder)? });
    let message = format!(
        "wrote {slug}; edit its paper.toml and experiment.py, and run it with\n\
         pip install -r {slug}/requirements.txt\n\
         cargo reproduce --root {slug} run"
    );
    session.print_result(&value, &message)?;
    Ok(Status::Success)
}

/// Returns the project's `examples` folder, or else that of the release.
fn examples(session: &Session) -> Result<PathBuf> {
    let in_project = session.project()?.root().join("examples");
    if in_project.join(MANIFEST).is_file() {
        return Ok(in_project);
    }
    match Installation::open(&session.config, Path::new(""))? {
        Some(installation) => Ok(installation.release.join("examples")),
        None => usage_error("this program contains no Python example; use a released one"),
    }
}
