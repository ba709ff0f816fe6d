//! Determines the sources and packages on which each registered paper's cells depend.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use crate::error::{BuildError, path_error};
use crate::inputs::Inputs;
use crate::metadata::{Metadata, Package};
use crate::sources::{Sources, folder_digest, sources};

/// The crate on which every cell depends.
const CELL_CRATE: &str = "harness-cell";
/// The crate and directory of the dataset readers.
const READERS_CRATE: &str = "harness-scheduler";
const READERS_FOLDER: &str = "src/datasets";
/// The crate that reads data files whose path is an axis value. Only cells with such an axis call it.
const FILES_CRATE: &str = "kit-files";

/// The build digests of a program's papers.
#[derive(Clone, Debug)]
pub struct Facts {
    /// The papers that the program depends on, sorted by slug.
    pub papers: Vec<PaperSources>,
    /// A digest of the readers for data files whose path is an axis value, or empty if there are none.
    pub files: String,
    /// The files and directories whose changes can affect the digests.
    pub watched: Vec<PathBuf>,
}

/// The digests of the code on which one paper's cells depend.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PaperSources {
    /// The paper's package name.
    pub slug: String,
    /// A digest of its own sources.
    pub sources: String,
    /// A digest of the sources that it shares with other papers.
    pub shared: String,
    /// A digest of its registry dependencies.
    pub packages: String,
    /// The crates that make up the shared sources, sorted.
    pub reached: Vec<String>,
    /// The paper's modules that are excluded because they only evaluate claims.
    pub left_out: Vec<String>,
}

/// Computes the digests for the program with the given `Cargo.toml`. Its papers are the normal
/// dependencies that have a `paper.toml`.
///
/// # Errors
/// Fails if cargo cannot resolve the workspace, a file is unreadable, or an included file is not
/// named by a literal.
pub fn facts_of(cargo: &Path, manifest: &Path, target: &str) -> Result<Facts, BuildError> {
    Ok(facts_and_inputs(cargo, manifest, target)?.0)
}

/// Computes the digests, and lists what they were computed from.
pub(crate) fn facts_and_inputs(
    cargo: &Path,
    manifest: &Path,
    target: &str,
) -> Result<(Facts, Inputs), BuildError> {
    let metadata = Metadata::read(cargo, manifest, target)?;
    let program = find_program(&metadata, manifest)?;
    let mut builder = FactsBuilder::new(&metadata)?;

    let mut papers = Vec::new();
    for (edge, package) in metadata.dependencies(program) {
        if edge.is_normal() && package.folder().join("paper.toml").is_file() {
            papers.push(builder.paper(package)?);
        }
    }
    papers.sort_by(|a, b| a.slug.cmp(&b.slug));

    let files = match metadata.find(|package| package.name == FILES_CRATE) {
        Some(package) => {
            let digests = builder.paper(package)?;
            digest(&[digests.sources, digests.shared, digests.packages])
        }
        None => String::new(),
    };

    let mut watched = builder.watched;
    // Cargo unifies features, so any member can change how the others are built.
    let members = metadata
        .packages
        .iter()
        .filter(|package| package.is_local());
    watched.extend(members.map(|package| package.manifest_path.clone()));
    watched.sort();
    watched.dedup();

    let mut covered = builder.covered;
    covered.extend(watched.iter().filter(|path| path.is_file()).cloned());
    let keyed: Vec<&str> = builder.cache.into_keys().collect();
    let inputs = Inputs::new(&metadata, program, &keyed, covered);
    let facts = Facts {
        papers,
        files,
        watched,
    };
    Ok((facts, inputs))
}

/// Returns the package with this `Cargo.toml`.
fn find_program<'a>(metadata: &'a Metadata, manifest: &Path) -> Result<&'a Package, BuildError> {
    let canonical = manifest
        .canonicalize()
        .map_err(|error| path_error(manifest, error))?;
    metadata
        .find(|package| {
            package
                .manifest_path
                .canonicalize()
                .is_ok_and(|path| path == canonical)
        })
        .ok_or_else(|| path_error(manifest, "not a package of its workspace"))
}

/// Computes the digests of papers, and reads each local crate only once.
struct FactsBuilder<'a> {
    metadata: &'a Metadata,
    cache: BTreeMap<&'a str, Sources>,
    watched: Vec<PathBuf>,
    /// The files that the digests cover.
    covered: BTreeSet<PathBuf>,
    /// The digest of the dataset readers.
    readers: String,
}

impl<'a> FactsBuilder<'a> {
    fn new(metadata: &'a Metadata) -> Result<Self, BuildError> {
        let root = &metadata.workspace_root;
        let mut builder = Self {
            metadata,
            cache: BTreeMap::new(),
            watched: vec![root.join("Cargo.toml"), root.join("Cargo.lock")],
            covered: BTreeSet::new(),
            readers: String::new(),
        };

        if let Some(scheduler) = metadata.find(|package| package.name == READERS_CRATE) {
            let folder = scheduler.folder().join(READERS_FOLDER);
            let (digest, files) = folder_digest(scheduler.folder(), &folder)?;
            builder.readers = digest;
            builder.covered.extend(files);
            builder.watched.push(folder);
        }
        Ok(builder)
    }

    /// Computes separate digests of a paper's own crate, its local dependencies and its external
    /// ones.
    fn paper(&mut self, paper: &'a Package) -> Result<PaperSources, BuildError> {
        let dependencies = self.transitive_dependencies(paper)?;

        let mut sources = Vec::new();
        let mut shared = vec![self.readers.clone()];
        let mut packages = Vec::new();
        let mut reached = Vec::new();
        for package in dependencies.into_values() {
            let description = self.describe(package);
            if package.name == paper.name {
                sources.extend(description);
            } else if package.is_local() {
                shared.extend(description);
                reached.push(package.name.clone());
            } else {
                packages.extend(description);
            }
        }

        Ok(PaperSources {
            slug: paper.name.clone(),
            sources: digest(&sources),
            shared: digest(&shared),
            packages: digest(&packages),
            reached,
            left_out: self
                .cache
                .get(&*paper.name)
                .map_or(Vec::new(), |sources| sources.left_out.clone()),
        })
    }

    /// Returns the texts by which a package enters a digest: its identity and, if it is local, its sources and imports.
    fn describe(&self, package: &Package) -> Vec<String> {
        let mut texts = vec![self.metadata.identity(package)];
        if let Some(sources) = self.cache.get(&*package.name) {
            texts.push(sources.digest.clone());
            for (edge, dependency) in self.metadata.dependencies(package) {
                texts.push(format!("{} = {}", edge.name, dependency.name));
            }
        }
        texts
    }

    /// Returns the packages on which a paper's cells depend, keyed by their identity string.
    fn transitive_dependencies(
        &mut self,
        paper: &'a Package,
    ) -> Result<BTreeMap<String, &'a Package>, BuildError> {
        let mut visited = BTreeMap::new();
        let mut pending = vec![paper];
        pending.extend(self.metadata.find(|package| package.name == CELL_CRATE));
        while let Some(package) = pending.pop() {
            let identity = self.metadata.identity(package);
            if visited.insert(identity, package).is_some() {
                continue;
            }

            if package.is_local() {
                self.read_sources(package)?;
            }
            for (_, dependency) in self.metadata.dependencies(package) {
                if dependency.name != FILES_CRATE {
                    pending.push(dependency);
                }
            }
        }
        Ok(visited)
    }

    fn read_sources(&mut self, package: &'a Package) -> Result<(), BuildError> {
        if !self.cache.contains_key(&*package.name) {
            let computed = sources(package)?;
            self.watched.extend(computed.watched.iter().cloned());
            self.covered.extend(computed.files.iter().cloned());
            self.cache.insert(&package.name, computed);
        }
        Ok(())
    }
}

/// Hashes strings with length prefixes, so that different lists never yield the same bytes.
fn digest(texts: &[String]) -> String {
    let mut hasher = blake3::Hasher::new();
    for text in texts {
        hasher.update(&(text.len() as u64).to_le_bytes());
        hasher.update(text.as_bytes());
    }
    hasher.finalize().to_hex()[..32].to_owned()
}
