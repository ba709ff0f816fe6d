//! Lists a paper's files that differ from Git's `HEAD`, by their paths from the project's root.

use std::path::{Component, Path, PathBuf};

use harness_core::manifest::Manifest;

use super::{Project, git};

/// The folders with code that all Rust papers share.
const SHARED_CODE: [&str; 3] = ["harness/cell", "harness/numerics", "harness/kits"];

/// Returns the edited sources and manifest files, sorted.
pub(crate) fn of_paper(project: &Project, manifest: &Manifest) -> Vec<String> {
    let mut paths = of_code(project, manifest, []);
    paths.extend(of_manifest(project, &manifest.paper.slug));
    paths.sort();
    paths.dedup();
    paths
}

/// Returns the edited TOML files in a paper's folder.
pub(crate) fn of_manifest(project: &Project, slug: &str) -> Vec<String> {
    edited(project, &[folder(project, slug).join("**/*.toml")], &[])
}

/// Returns the edited sources. Those of a program include the files that its command names, and the `tracked` ones.
pub(crate) fn of_code<'a>(
    project: &Project,
    manifest: &'a Manifest,
    tracked: impl IntoIterator<Item = &'a String>,
) -> Vec<String> {
    let mut folder = folder(project, &manifest.paper.slug);
    let Some(worker) = &manifest.worker else {
        let mut patterns = vec![folder.join("**")];
        patterns.extend(SHARED_CODE.map(PathBuf::from));
        return edited(
            project,
            &patterns,
            &[":!*/tests/*", ":!*/benches/*", ":!*.md"],
        );
    };

    folder.extend(manifest.properties().folder);
    let names = worker.command.iter().chain(tracked);
    let mut patterns: Vec<PathBuf> = names.map(|name| folder.join(name)).collect();
    patterns.retain(|path| path.is_relative() && project.root.join(path).is_file());
    patterns.extend(worker.sources.iter().map(|pattern| folder.join(pattern)));
    edited(project, &patterns, &[])
}

fn folder(project: &Project, slug: &str) -> PathBuf {
    Path::new(&project.manifest_name(slug)).with_file_name("")
}

/// Returns the edited files that match one of the patterns, and none of the excluding pathspecs.
fn edited(project: &Project, patterns: &[PathBuf], excluded: &[&str]) -> Vec<String> {
    let root = project.root.canonicalize().unwrap_or_default();
    let Some(top) = git::top(&root).filter(|_| !project.is_release()) else {
        return Vec::new();
    };

    // Git refuses the whole command if one pattern lies outside the repository.
    let depth = root.components().count() - top.components().count();
    let inside = patterns.iter().filter(|path| !climbs_above(path, depth));
    let globs: Vec<String> = inside
        .map(|path| format!(":(glob){}", path.display()))
        .collect();
    if globs.is_empty() {
        return Vec::new();
    }
    let mut pathspecs: Vec<&str> = globs.iter().map(String::as_str).collect();
    pathspecs.extend([":!reports"].iter().chain(excluded));

    let ask = |command, arguments: &[&str]| {
        git::text(&project.root, command, arguments)
            .ok()
            .flatten()
            .unwrap_or_default()
    };
    let names = ask("diff --name-only -z HEAD --", &pathspecs);
    if names.is_empty() {
        return Vec::new();
    }

    // A study's script may lie above the project's root, and `--relative` would omit it.
    let prefix = ask("rev-parse --show-prefix", &[]);
    let from_root = |name: &str| match name.strip_prefix(&prefix) {
        Some(below) => below.to_owned(),
        None => "../".repeat(prefix.matches('/').count()) + name,
    };
    names.split_terminator('\0').map(from_root).collect()
}

/// Returns whether a relative path leads more than `depth` folders up.
fn climbs_above(path: &Path, depth: usize) -> bool {
    let step = |depth: usize, component| match component {
        Component::ParentDir => depth.checked_sub(1),
        Component::CurDir => Some(depth),
        _ => Some(depth + 1),
    };
    path.components().try_fold(depth, step).is_none()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_leaves_the_repository_if_any_of_its_prefixes_does() {
        for (path, depth, leaves) in [
            ("./train.py", 0, false),
            ("papers/a/../../lib/*.py", 0, false),
            ("../venv/bin/python", 0, true),
            ("../venv/bin/python", 1, false),
            ("a/../../b/c/d", 0, true),
        ] {
            assert_eq!(climbs_above(Path::new(path), depth), leaves, "{path}");
        }
    }
}
