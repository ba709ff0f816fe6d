//! A paper in Python: a folder that needs neither Rust nor a workspace.

use std::path::{Path, PathBuf, absolute};

use anyhow::Result;
use harness_core::manifest;
use harness_project::usage_error;
use serde_json::json;

use super::files::{read, write};
use crate::exit::Status;
use crate::session::Session;

/// The example in the repository, with the files that it consists of.
const EXAMPLE: &str = "examples/python-paper";
const FILES: [&str; 4] = [
    "experiment.py",
    "paper.toml",
    "requirements.txt",
    "worker.py",
];

/// Writes the example into a new folder of this name.
pub(super) fn new(session: &Session, slug: &str) -> Result<Status> {
    let example = example(session)?;
    let folder = Path::new(slug);
    if folder.exists() {
        return usage_error(format!("{slug} is there already"));
    }
    for name in FILES {
        let text = read(&example.join(name))?
            .replace("../../manifest.schema.json", "manifest.schema.json");
        write(&folder.join(name), &text.replace("slug = \"fista\"\n", ""))?;
    }
    write(&folder.join("manifest.schema.json"), &manifest::schema())?;
    let value = json!({ "schema": 1, "paper": slug, "folder": absolute(folder)? });
    let words = format!(
        "wrote {slug}: a paper in Python to replace by yours\n\
         pip install -r {slug}/requirements.txt\n\
         cargo reproduce --root {slug} run"
    );
    session.done(&value, &words)?;
    Ok(Status::Success)
}

fn example(session: &Session) -> Result<PathBuf> {
    let example = session.project()?.root().join(EXAMPLE);
    if example.is_dir() {
        return Ok(example);
    }
    usage_error("this project has no example in Python; call this outside of it")
}
