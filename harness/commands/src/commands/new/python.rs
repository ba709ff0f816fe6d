//! `reproduce new --python`: a paper that needs neither Rust nor a workspace.

use std::path::{Path, PathBuf, absolute};

use anyhow::Result;
use harness_core::manifest;
use harness_project::{Installation, usage_error};
use serde_json::json;

use super::files::{ATTRIBUTES, Changes, read};
use crate::args::NewArguments;
use crate::exit::Status;
use crate::session::Session;

/// The folders below `examples/` from which a paper in Python starts.
struct Starter {
    /// The folder of its manifest.
    folder: &'static str,
    /// The title as the manifest spells it.
    title: &'static str,
    /// The files that are copied unchanged.
    files: &'static [&'static str],
    /// The file that the user edits besides the manifest.
    code: &'static str,
    /// The arguments of its first run.
    arguments: &'static str,
}

const PAPER: Starter = Starter {
    folder: "python-starter",
    title: "\"Averaged SGD on a noisy quadratic\"",
    files: &[
        "python-starter/experiment.py",
        "python-paper/requirements.txt",
        "python-paper/worker.py",
    ],
    code: "experiment.py",
    arguments: "run",
};

const SOLVERS: Starter = Starter {
    folder: "python-solvers",
    title: "\"Solvers for the Lasso\"",
    files: &[
        "python-solvers/README.md",
        "python-solvers/datafiles.py",
        "python-solvers/experiment.py",
        "python-solvers/problem.py",
        "python-solvers/requirements.txt",
        "python-solvers/solvers.py",
        "python-paper/worker.py",
    ],
    code: "solvers.py",
    arguments: "run --time",
};

/// Writes a small paper or a benchmark into a new folder with this name.
pub(super) fn new(session: &Session, arguments: &NewArguments, links: &str) -> Result<Status> {
    let slug = arguments.slug.as_str();
    let starter = if arguments.solvers { &SOLVERS } else { &PAPER };
    let manifest = Path::new(starter.folder).join("paper.toml");
    let examples = examples(session, &manifest)?;
    let folder = Path::new(slug);
    if folder.exists() {
        return usage_error(format!("{slug} already exists"));
    }

    let mut text = read(&examples.join(manifest))?.replacen("../../", "", 1);
    // Seeds and reports go by this name, which is otherwise the folder's.
    let keys = format!("{}{links}\npaper.slug = {}", starter.title, json!(slug));
    text = text.replacen(starter.title, &keys, 1);
    if let Some(title) = &arguments.title {
        // A JSON string is also a TOML string.
        text = text.replacen(starter.title, &json!(title).to_string(), 1);
    }

    let mut changes = Changes::default();
    changes.write(&folder.join("paper.toml"), &text)?;
    for path in starter.files {
        let name = Path::new(path).file_name().unwrap_or_default();
        changes.write(&folder.join(name), &read(&examples.join(path))?)?;
    }
    changes.write(&folder.join(".gitignore"), "/runs\n/scratch\n__pycache__\n")?;
    changes.write(&folder.join(".gitattributes"), ATTRIBUTES)?;
    changes.write(&folder.join("manifest.schema.json"), &manifest::schema())?;
    changes.keep();

    let value = json!({ "schema": 1, "paper": slug, "folder": absolute(folder)? });
    let message = format!(
        "wrote {slug}; edit its paper.toml and {}, and run it with\n\
         pip install -r {slug}/requirements.txt\n\
         cargo reproduce --root {slug} {}",
        starter.code, starter.arguments
    );
    session.print_result(&value, &message)?;
    Ok(Status::Success)
}

/// Returns the project's `examples` folder if it has this manifest, or else that of the release.
fn examples(session: &Session, manifest: &Path) -> Result<PathBuf> {
    let in_project = session.project()?.root().join("examples");
    if in_project.join(manifest).is_file() {
        return Ok(in_project);
    }
    match Installation::open(&session.config, Path::new(""))? {
        Some(installation) => Ok(installation.release.join("examples")),
        None => usage_error("this program contains no Python example; use a released one"),
    }
}
