//! A workspace of the user's own, for papers outside the repository.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;
use harness_core::manifest;
use harness_project::{Config, FRONT_PAGE, Installation, usage_error};

use super::files::{read, write};

/// What the workspace takes over of the repository's `Cargo.toml`, besides the harness.
const PACKAGES: [&str; 5] = ["faer", "libm", "rand", "rand_chacha", "serde"];

/// Where the workspace finds the harness.
pub(super) struct Sources {
    /// The repository, or those of its files that an installed program carries.
    pub(super) folder: PathBuf,
    /// Where cargo fetches the crates from, as in `Cargo.toml`; `None` for the folder itself.
    git: Option<String>,
}

impl Sources {
    /// The address given, or the folder that this program was built in, or the address that it was
    /// installed from.
    pub(super) fn find(config: &Config, address: Option<&str>) -> Result<Self> {
        let built = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        let carried = config.release;
        // What cargo has cloned for an installation, it removes some day.
        let is_kept = carried.is_none() || !built.join(".cargo-ok").exists();
        if let (None, true, Ok(folder)) = (address, is_kept, built.canonicalize()) {
            return Ok(Self { folder, git: None });
        }
        let (Some(carried), Some(places)) = (carried, Installation::open(config, Path::new(""))?)
        else {
            return usage_error(
                "only the repository's own program can name it by an address; build it in a clone",
            );
        };
        let address = address.unwrap_or(carried.repository);
        if address.is_empty() {
            return usage_error(
                "nobody has said where this program's repository is; --repository URL does",
            );
        }
        let revision = match carried.revision {
            "" => String::new(),
            revision => format!(", rev = \"{revision}\""),
        };
        Ok(Self {
            folder: places.release,
            git: Some(format!("git = \"{address}\"{revision}")),
        })
    }
}

/// Makes a workspace whose packages, compiler and profile are the repository's, so that what is
/// built there need not be built again.
pub(super) fn workspace(folder: &Path, sources: &Sources) -> Result<()> {
    if fs::read_dir(folder).is_ok_and(|mut entries| entries.next().is_some()) {
        return usage_error(format!("--outside {}: not empty", folder.display()));
    }
    let shared = match sources.git {
        Some(_) => String::new(),
        None => BUILD_FOLDER.replace("SOURCES", &sources.folder.display().to_string()),
    };
    let taken = |name: &str| read(&sources.folder.join(name));
    let files = [
        (
            "Cargo.toml",
            manifest_outside(&taken("Cargo.toml")?, sources),
        ),
        ("Cargo.lock", taken("Cargo.lock")?),
        ("rust-toolchain.toml", taken("rust-toolchain.toml")?),
        (".gitignore", "/target\n/runs\n/scratch\n".to_owned()),
        (".cargo/config.toml", ALIAS.to_owned() + &shared),
        ("manifest.schema.json", manifest::schema()),
        ("README.md", FRONT_PAGE.to_owned()),
        (
            "reproduce/Cargo.toml",
            include_str!("../../../written/program/package.toml").to_owned(),
        ),
        (
            "reproduce/build.rs",
            include_str!("../../../written/program/build.rs").to_owned(),
        ),
        (
            "reproduce/src/main.rs",
            include_str!("../../../written/program/main.rs").to_owned(),
        ),
    ];
    for (name, text) in files {
        write(&folder.join(name), &text)?;
    }
    Ok(())
}

/// The repository's `Cargo.toml` for another workspace.
fn manifest_outside(manifest: &str, sources: &Sources) -> String {
    let mut text =
        "[workspace]\nresolver = \"3\"\nmembers = [\"papers/*\", \"reproduce\"]\n".to_owned();
    let mut section = "";
    for line in manifest.lines() {
        if line.starts_with('[') {
            section = line;
        }
        let name = line.split([' ', '.']).next().unwrap_or_default();
        let is_kept = match section {
            "[workspace.dependencies]" => {
                let is_ours = name.starts_with("harness-") || name.starts_with("kit-");
                line == section || is_ours || PACKAGES.contains(&name)
            }
            "[workspace.package]" => !line.is_empty() && name != "readme",
            other => other.starts_with("[profile") && !line.is_empty(),
        };
        if is_kept {
            let space = if line == section { "\n" } else { "" };
            text.extend([space, &found_at(line, sources), "\n"]);
        }
    }
    text
}

/// A line of `Cargo.toml` with the place where the other workspace finds the crate.
fn found_at(line: &str, sources: &Sources) -> String {
    let Some((before, path)) = line.split_once("path = \"harness/") else {
        return line.to_owned();
    };
    match (&sources.git, path.split_once('"')) {
        (Some(git), Some((_, after))) => format!("{before}{git}{after}"),
        _ => format!(
            "{before}path = \"{}/harness/{path}",
            sources.folder.display()
        ),
    }
}

const ALIAS: &str = "[alias]
reproduce = \"run --release --bin reproduce --\"
";

const BUILD_FOLDER: &str = "
[build]
# What the repository has built is not built again.
build-dir = \"SOURCES/target\"
";
