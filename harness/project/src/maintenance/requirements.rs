//! The requirements that this repository's tests place on a Rust paper, so that `check` reports them first.

use std::fs;
use std::path::{Path, PathBuf};

use harness_core::manifest::{self, Manifest};
use toml::{Table, Value};

use crate::workspace::layout::COMMITTED;
use crate::workspace::{LoadedPaper, Project};

/// Returns one message for each requirement that a paper under `papers/` misses.
pub(crate) fn unmet(project: &Project, paper: &LoadedPaper) -> Vec<String> {
    let slug = paper.slug();
    let folder = format!("papers/{slug}");
    if !project.root.join(&folder).join("paper.toml").is_file() {
        return Vec::new();
    }

    let file = project.manifest_name(slug);
    let documented = manifest::parse_documented(&file, paper.paper.manifest, &project.tables());
    let diagnostics = documented.err().into_iter().flat_map(|all| all.0);
    let mut problems: Vec<String> = diagnostics.map(|one| one.to_string()).collect();
    for key in missing_keys(&paper.manifest) {
        problems.push(format!("{file} needs {key}; see docs/manifest.md"));
    }
    if let Some(package) = package(project, slug) {
        problems.extend(crate_problems(&project.root, &folder, &package));
    }
    problems
}

/// Returns a message for each missing document and each undeclared benchmark of a paper's crate.
fn crate_problems(root: &Path, folder: &str, package: &Table) -> Vec<String> {
    let mut problems = Vec::new();
    for (name, content) in [
        ("README.md", "the idea, the notation and your choices"),
        ("SHEET.md", "the paper's results and your criteria"),
    ] {
        let path = format!("{folder}/{name}");
        let text = fs::read_to_string(root.join(&path)).unwrap_or_default();
        if text
            .lines()
            .all(|line| line.trim().is_empty() || line.starts_with('#'))
        {
            problems.push(format!(
                "{path} is missing or has only headings; describe {content} there"
            ));
        }
    }

    for name in undeclared_benchmarks(&root.join(folder), package) {
        problems.push(format!(
            "{folder}/Cargo.toml does not let criterion run benches/{name}.rs; add\n\
             [[bench]]\nname = \"{name}\"\nharness = false"
        ));
    }
    problems
}

/// Returns a message for each Rust paper that the program does not list.
pub(crate) fn unregistered(project: &Project) -> Vec<String> {
    let Ok(list) = fs::read_to_string(project.root.join("reproduce/src/main.rs")) else {
        return Vec::new();
    };

    let entries = fs::read_dir(project.root.join("papers")).into_iter();
    let entries = entries.flatten().flatten();
    let crates = entries.filter(|entry| entry.path().join("Cargo.toml").is_file());
    let mut problems: Vec<String> = crates
        .filter_map(|entry| {
            let slug = entry.file_name().into_string().ok()?;
            let line = format!("&{}::PAPER,", slug.replace('-', "_"));
            (!list.contains(&line)).then(|| {
                format!(
                    "papers/{slug} is not registered; add `{line}` to reproduce/src/main.rs and \
                     `{slug}.path = \"../papers/{slug}\"` to reproduce/Cargo.toml"
                )
            })
        })
        .collect();
    problems.sort();
    problems
}

/// Returns a message for each committed report whose paper no longer exists.
pub(super) fn orphaned_reports(project: &Project) -> Vec<String> {
    let has_folder = |slug: &str| {
        ["papers", "races"]
            .iter()
            .any(|parent| project.root.join(parent).join(slug).is_dir())
    };

    let remedy = match project.papers.renamed_folder() {
        Some(_) => "set `paper.slug` to its name, or delete it",
        None => "delete or rename it",
    };

    let mut problems = Vec::new();
    for size in COMMITTED {
        for entry in fs::read_dir(project.own_reports(size))
            .into_iter()
            .flatten()
            .flatten()
        {
            let slug = entry.file_name().to_string_lossy().into_owned();
            if entry.path().join("cells.csv").is_file()
                && !project.has_paper(&slug)
                && !has_folder(&slug)
            {
                problems.push(format!(
                    "reports/{size}/{slug} belongs to no paper; {remedy}"
                ));
            }
        }
    }
    problems.sort();
    problems
}

/// Returns why a paper's use of faer would give other results on another machine, if it would.
pub(crate) fn arithmetic(project: &Project, paper: &LoadedPaper) -> Option<String> {
    let slug = paper.slug();
    let package = package(project, slug)?;
    let faer = package.get("dependencies")?.get("faer")?;
    let file = project.manifest_name(slug);

    let flag = |key: &str| faer.get(key).and_then(Value::as_bool);
    let has_defaults = flag("workspace") != Some(true) && flag("default-features") != Some(false);
    let mut features = faer
        .get("features")
        .and_then(Value::as_array)
        .into_iter()
        .flatten();
    if has_defaults || features.any(|feature| feature.as_str() == Some("rayon")) {
        return Some(format!(
            "{}: faer's feature `rayon` makes results depend on the number of threads; write `faer.workspace = true`",
            Path::new(&file).with_file_name("Cargo.toml").display()
        ));
    }

    let sources = project.manifest_file(slug).with_file_name("src");
    let mut references = vec![sources.join("method")];
    if paper.manifest.is_on_request("demo") {
        references.push(sources.join("experiments/demo.rs"));
    }
    let is_portable = limits_faer_to_references(&package) && !calls_faer(&sources, &references);
    if is_portable || paper.manifest.paper.native_arithmetic.is_some() {
        return None;
    }

    Some(format!(
        "{file}: the paper calls faer, whose last bits depend on the processor; add \
         `native-arithmetic = {{ relative = 1e-9, absolute = 1e-12 }}` to [paper]"
    ))
}

/// Returns whether a `Cargo.toml` declares that faer serves only the plain forms, and that committed reports use only
/// its portable operations.
fn limits_faer_to_references(package: &Table) -> bool {
    let declared = || {
        package
            .get("package")?
            .get("metadata")?
            .get("faer-in-references-only")
    };
    declared().and_then(Value::as_bool) == Some(true)
}

/// Returns whether a file at or below `path` names an item of faer, apart from the `skipped` paths.
fn calls_faer(path: &Path, skipped: &[PathBuf]) -> bool {
    if skipped.iter().any(|skipped| skipped == path) {
        return false;
    }
    match fs::read_dir(path) {
        Ok(entries) => entries
            .flatten()
            .any(|entry| calls_faer(&entry.path(), skipped)),
        Err(_) => fs::read_to_string(path).is_ok_and(|text| text.contains("faer::")),
    }
}

/// Reads a paper's `Cargo.toml`, if it has one.
fn package(project: &Project, slug: &str) -> Option<Table> {
    let path = project.manifest_file(slug).with_file_name("Cargo.toml");
    toml::from_str(&fs::read_to_string(path).ok()?).ok()
}

/// Lists what the manifest lacks for a complete page.
pub(super) fn missing_keys(manifest: &Manifest) -> Vec<&'static str> {
    let paper = &manifest.paper;
    let explanation = &manifest.paper.explanation;
    let statements = manifest.statements.len();
    let has_figures = (1..=2).contains(&explanation.figures.len());

    let keys = [
        (paper.lead.is_some(), "`lead` in [paper]"),
        (
            paper.formula.is_some() || !explanation.why.is_empty(),
            "`why` or `formula` in [paper]",
        ),
        (
            !explanation.pseudocode.is_empty(),
            "`pseudocode` in [paper]",
        ),
        (!explanation.limits.is_empty(), "`limits` in [paper]"),
        (
            (1..=5).contains(&statements),
            "one to five [[statement]] tables",
        ),
        (
            manifest.paper.featured.is_none() || has_figures,
            "one or two `figures` in [paper], because it is `featured`",
        ),
    ];

    let missing = keys.into_iter().filter(|(is_present, _)| !is_present);
    missing.map(|(_, key)| key).collect()
}

/// Returns the benchmarks with their own `main` that cargo would run with Rust's test harness instead.
fn undeclared_benchmarks(folder: &Path, package: &Table) -> Vec<String> {
    let declared = package.get("bench").and_then(Value::as_array);
    let is_declared = |name: &str| {
        declared.into_iter().flatten().any(|bench| {
            bench.get("name").and_then(Value::as_str) == Some(name)
                && bench.get("harness").and_then(Value::as_bool) == Some(false)
        })
    };

    let mut names: Vec<String> = fs::read_dir(folder.join("benches"))
        .into_iter()
        .flatten()
        .flatten()
        .filter_map(|entry| {
            let file = entry.file_name().into_string().ok()?;
            let name = file.strip_suffix(".rs")?;
            let uses_criterion = fs::read_to_string(entry.path())
                .ok()?
                .contains("criterion_main!");
            (uses_criterion && !is_declared(name)).then(|| name.to_owned())
        })
        .collect();
    names.sort();
    names
}
