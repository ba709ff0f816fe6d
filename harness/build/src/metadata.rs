//! The workspace's packages and dependency graph, as resolved by cargo.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde::Deserialize;

use crate::error::{BuildError, path_error};

/// The relevant part of the output of `cargo metadata`.
#[derive(Debug, Deserialize)]
pub(crate) struct Metadata {
    pub(crate) packages: Vec<Package>,
    resolve: Resolve,
    pub(crate) workspace_root: PathBuf,
    /// Checksum by name, version and source.
    #[serde(skip)]
    checksums: BTreeMap<[String; 3], String>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct Package {
    id: String,
    pub(crate) name: String,
    version: String,
    /// The registry or repository, or `None` for a local path.
    source: Option<String>,
    edition: String,
    pub(crate) manifest_path: PathBuf,
    targets: Vec<Target>,
}

#[derive(Debug, Deserialize)]
struct Target {
    name: String,
    kind: Vec<String>,
    src_path: PathBuf,
}

#[derive(Debug, Deserialize)]
struct Resolve {
    nodes: Vec<Node>,
}

#[derive(Debug, Deserialize)]
struct Node {
    id: String,
    deps: Vec<Edge>,
    features: Vec<String>,
}

/// A resolved dependency.
#[derive(Debug, Deserialize)]
pub(crate) struct Edge {
    /// The name under which the sources import it.
    pub(crate) name: String,
    pkg: String,
    dep_kinds: Vec<DependencyKind>,
}

#[derive(Debug, Deserialize)]
struct DependencyKind {
    /// `dev` or `build`, or `None` for a normal dependency.
    kind: Option<String>,
}

impl Edge {
    fn is_test_only(&self) -> bool {
        self.dep_kinds
            .iter()
            .all(|kind| kind.kind.as_deref() == Some("dev"))
    }

    pub(crate) fn is_for_build(&self) -> bool {
        let mut kinds = self.dep_kinds.iter();
        kinds.any(|kind| kind.kind.as_deref() == Some("build"))
    }

    pub(crate) fn is_normal(&self) -> bool {
        self.dep_kinds.iter().any(|kind| kind.kind.is_none())
    }
}

impl Package {
    /// Returns whether this is a path dependency, whose sources can change without a version
    /// change.
    pub(crate) const fn is_local(&self) -> bool {
        self.source.is_none()
    }

    pub(crate) fn folder(&self) -> &Path {
        self.manifest_path.parent().unwrap_or(Path::new(""))
    }

    fn plain_library(&self) -> Option<&Target> {
        let is_plain = |kind: &String| kind == "lib" || kind == "rlib";
        let mut targets = self.targets.iter();
        targets.find(|target| target.kind.iter().all(is_plain))
    }

    /// Returns whether the package is an ordinary library, and for example no macro.
    pub(crate) fn has_plain_library(&self) -> bool {
        self.plain_library().is_some()
    }

    /// Returns the name of the ordinary library, or an empty one.
    pub(crate) fn library_name(&self) -> &str {
        self.plain_library().map_or("", |target| &target.name)
    }

    /// Returns the root source file of the target of the given kind.
    pub(crate) fn root_file(&self, kind: &str) -> Option<&Path> {
        self.targets
            .iter()
            .find(|target| target.kind.iter().any(|other| other == kind))
            .map(|target| target.src_path.as_path())
    }
}

impl Metadata {
    /// Runs `cargo metadata` for a manifest's workspace, offline if possible.
    ///
    /// Only packages for `target` are requested, because others may never have been fetched.
    pub(crate) fn read(cargo: &Path, manifest: &Path, target: &str) -> Result<Self, BuildError> {
        let mut output = metadata_command(cargo, manifest, target)
            .arg("--offline")
            .output()
            .map_err(|error| path_error(cargo, error))?;
        if !output.status.success() {
            // A partial build may not have fetched everything that the workspace needs.
            output = metadata_command(cargo, manifest, target)
                .output()
                .map_err(|error| path_error(cargo, error))?;
        }
        if !output.status.success() {
            let message = String::from_utf8_lossy(&output.stderr);
            return Err(path_error(
                manifest,
                format!("cargo metadata: {}", message.trim()),
            ));
        }

        let mut metadata: Self = serde_json::from_slice(&output.stdout)
            .map_err(|error| path_error(manifest, format!("cargo metadata: {error}")))?;
        let lock = metadata.workspace_root.join("Cargo.lock");
        let text = std::fs::read_to_string(&lock).map_err(|error| path_error(&lock, error))?;
        metadata.checksums = checksums(&text);
        Ok(metadata)
    }

    /// Returns the first package that satisfies the predicate.
    pub(crate) fn find(&self, predicate: impl Fn(&Package) -> bool) -> Option<&Package> {
        self.packages.iter().find(|package| predicate(package))
    }

    fn node(&self, package: &Package) -> Option<&Node> {
        self.resolve.nodes.iter().find(|node| node.id == package.id)
    }

    /// Returns a package's normal and build dependencies.
    pub(crate) fn dependencies(&self, package: &Package) -> Vec<(&Edge, &Package)> {
        let Some(node) = self.node(package) else {
            return Vec::new();
        };
        node.deps
            .iter()
            .filter(|edge| !edge.is_test_only())
            .filter_map(|edge| Some((edge, self.find(|other| other.id == edge.pkg)?)))
            .collect()
    }

    /// Returns a string that changes whenever a registry package does. For a local package, it
    /// covers what the sources do not: edition and features.
    pub(crate) fn identity(&self, package: &Package) -> String {
        let Package { name, version, .. } = package;
        let mut features = self
            .node(package)
            .map_or(Vec::new(), |node| node.features.clone());
        features.sort_unstable();
        let features = features.join(",");

        let Some(source) = &package.source else {
            // A local package's version does not identify its contents.
            return format!("{name} {} [{features}]", package.edition);
        };
        let entry = [name.clone(), version.clone(), source.clone()];
        let checksum = self.checksums.get(&entry).map_or("", String::as_str);
        format!("{name} {version} {source} {checksum} [{features}]")
    }
}

fn metadata_command(cargo: &Path, manifest: &Path, target: &str) -> Command {
    let mut command = Command::new(cargo);
    command.args(["metadata", "--format-version=1", "--locked"]);
    command.args(["--filter-platform", target, "--manifest-path"]);
    command.arg(manifest);
    // Cargo looks for its configuration relative to the working directory.
    command.current_dir(manifest.parent().unwrap_or(Path::new(".")));
    command
}

/// Parses the checksums of a lock file.
fn checksums(text: &str) -> BTreeMap<[String; 3], String> {
    let mut all = BTreeMap::new();
    for entry in text.split("[[package]]").skip(1) {
        let values = ["name", "version", "source", "checksum"].map(|key| lock_value(entry, key));
        if let [Some(name), Some(version), Some(source), Some(checksum)] = values {
            all.insert([name, version, source], checksum);
        }
    }
    all
}

/// Returns the string under a key in one entry of a lock file.
fn lock_value(entry: &str, key: &str) -> Option<String> {
    let line = entry.lines().find_map(|line| line.strip_prefix(key))?;
    Some(line.strip_prefix(" = ")?.trim_matches('"').to_owned())
}
