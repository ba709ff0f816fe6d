//! Creates a workspace for papers outside the repository.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;
use harness_core::manifest;
use harness_project::{Config, FRONT_PAGE, Installation, usage_error};
use harness_scheduler::Datasets;

use super::files::{ATTRIBUTES, Changes, read};

/// The dependencies copied from the repository's `Cargo.toml`, besides the harness.
const PACKAGES: [&str; 6] = ["faer", "libm", "mimalloc", "rand", "rand_chacha", "serde"];

/// The profile of a paper that is being edited, as it follows the paper's name.
const INCREMENTAL: &str = " = { incremental = true, codegen-units = 256 }";

/// The justfile, and the scripts that its recipes call.
const RECIPES: [(&str, &str); 9] = [
    (
        "justfile",
        include_str!("../../../written/program/justfile"),
    ),
    (
        "scripts/bench",
        include_str!("../../../written/scripts/bench"),
    ),
    (
        "scripts/compare.py",
        include_str!("../../../written/scripts/compare.py"),
    ),
    (
        "scripts/discard-outdated",
        include_str!("../../../written/scripts/discard-outdated"),
    ),
    (
        "scripts/executables.py",
        include_str!("../../../written/scripts/executables.py"),
    ),
    (
        "scripts/timing.py",
        include_str!("../../../written/scripts/timing.py"),
    ),
    (
        "scripts/history.py",
        include_str!("../../../written/scripts/history.py"),
    ),
    (
        "scripts/records.py",
        include_str!("../../../written/scripts/records.py"),
    ),
    (
        "scripts/selection.py",
        include_str!("../../../written/scripts/selection.py"),
    ),
];

/// The location of the harness that a workspace depends on.
pub(super) struct HarnessSource {
    /// The repository, or an installed program's unpacked release.
    pub(super) folder: PathBuf,
    /// The git source in `Cargo.toml` syntax; `None` for a path dependency on `folder`.
    git: Option<String>,
}

impl HarnessSource {
    /// Uses the given URL, else the folder that the program was built in, else the URL it was installed from.
    pub(super) fn find(config: &Config, url: Option<&str>) -> Result<Self> {
        let build_folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        let release = config.release;
        // Cargo eventually deletes the checkouts that it makes for `cargo install`.
        let is_kept = release.is_none() || !build_folder.join(".cargo-ok").exists();
        if url.is_none()
            && is_kept
            && let Ok(folder) = build_folder.canonicalize()
        {
            return Ok(Self { folder, git: None });
        }

        let (Some(release), Some(installation)) =
            (release, Installation::open(config, Path::new(""))?)
        else {
            return usage_error(
                "this program embeds no release, so it cannot use a repository URL; build it in a clone",
            );
        };
        let url = url.unwrap_or(release.repository);
        if url.is_empty() {
            return usage_error("repository URL is unknown; pass `--repository URL`");
        }

        let revision = match release.revision {
            "" => String::new(),
            revision => format!(", rev = \"{revision}\""),
        };
        Ok(Self {
            folder: installation.release,
            git: Some(format!("git = \"{url}\"{revision}")),
        })
    }
}

/// Creates a workspace with the repository's packages, compiler and profile, so that build products are shared.
pub(super) fn create_workspace(
    changes: &mut Changes,
    folder: &Path,
    sources: &HarnessSource,
) -> Result<()> {
    if fs::read_dir(folder).is_ok_and(|mut entries| entries.next().is_some()) {
        return usage_error(format!("--outside {}: not empty", folder.display()));
    }

    let shared = match sources.git {
        Some(_) => String::new(),
        None => BUILD_FOLDER.replace("SOURCES", &sources.folder.display().to_string()),
    };
    let read_source = |name: &str| read(&sources.folder.join(name));
    let files = [
        (
            "Cargo.toml",
            manifest_outside(&read_source("Cargo.toml")?, sources),
        ),
        ("Cargo.lock", read_source("Cargo.lock")?),
        ("clippy.toml", read_source("clippy.toml")?),
        ("rust-toolchain.toml", read_source("rust-toolchain.toml")?),
        (
            ".gitignore",
            "/target\n/runs\n/scratch\n__pycache__\n".to_owned(),
        ),
        (".gitattributes", ATTRIBUTES.to_owned()),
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
        changes.write(&folder.join(name), &text)?;
    }
    for (name, text) in RECIPES {
        changes.write(&folder.join(name), text)?;
    }
    copy_datasets(
        changes,
        &sources.folder.join("datasets"),
        &folder.join("datasets"),
    )
}

/// Gives a paper the incremental profile, unless the workspace has no profiles by package or has one for it.
pub(super) fn compile_incrementally(changes: &mut Changes, root: &Path, slug: &str) -> Result<()> {
    let path = root.join("Cargo.toml");
    let text = read(&path)?;
    let mut lines: Vec<&str> = text.lines().collect();
    let Some(table) = lines
        .iter()
        .position(|line| *line == "[profile.release.package]")
    else {
        return Ok(());
    };

    let has_entry = lines[table..]
        .iter()
        .any(|line| line.split([' ', '.', '=']).next() == Some(slug));
    if has_entry || text.contains(&format!("[profile.release.package.{slug}]")) {
        return Ok(());
    }

    let entry = format!("{slug}{INCREMENTAL}");
    lines.insert(table + 1, &entry);
    changes.write(&path, &(lines.join("\n") + "\n"))
}

/// Copies the shipped datasets, and only the descriptions of those that must be fetched.
fn copy_datasets(changes: &mut Changes, from: &Path, to: &Path) -> Result<()> {
    let datasets = Datasets::new(from);
    let mut files = vec![PathBuf::from("LICENSE-scikit-learn")];
    for name in datasets.names() {
        let meta = datasets.meta(&name)?;
        let folder = Path::new(&name);
        if !meta.optional {
            files.extend(meta.files.iter().map(|file| folder.join(&file.path)));
        }
        files.push(folder.join("meta.toml"));
    }

    for file in files {
        changes.write(&to.join(&file), &fs::read(from.join(&file))?)?;
    }
    Ok(())
}

/// Adapts the repository's `Cargo.toml` to another workspace.
fn manifest_outside(manifest: &str, sources: &HarnessSource) -> String {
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
                let is_harness = name.starts_with("harness-") || name.starts_with("kit-");
                line == section || is_harness || PACKAGES.contains(&name)
            }
            "[workspace.package]" => !line.is_empty() && name != "readme",
            other => {
                other.starts_with("[profile") && !line.is_empty() && !line.ends_with(INCREMENTAL)
            }
        };
        if is_kept {
            let space = if line == section { "\n" } else { "" };
            text.extend([space, &rewrite_dependency(line, sources), "\n"]);
        }
    }
    text
}

/// Rewrites a path dependency so that the other workspace finds the crate.
fn rewrite_dependency(line: &str, sources: &HarnessSource) -> String {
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

/// The `cargo reproduce` alias, for `.cargo/config.toml`.
const ALIAS: &str = "[alias]
reproduce = \"run --release -p reproduce --bin reproduce --\"
";

const BUILD_FOLDER: &str = "
[build]
# Reuse the repository's build products.
build-dir = \"SOURCES/target\"
";
