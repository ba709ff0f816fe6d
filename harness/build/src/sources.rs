//! Hashes the sources of one local crate.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use crate::code::{self, TokenisedFile, count};
use crate::error::{BuildError, path_error};
use crate::included::included;
use crate::judging::{statistics_modules, uses_own_module};
use crate::metadata::Package;

/// Files that may be included but do not affect cells: they are documentation, or are read again at
/// run time.
const NOT_SOURCES: [&str; 3] = ["paper.toml", "README.md", "SHEET.md"];

/// The kinds that Cargo gives to a package's library, one for each `crate-type`, and then that of a program.
const CRATE_TYPES: [&str; 7] = [
    "lib",
    "rlib",
    "dylib",
    "cdylib",
    "staticlib",
    "proc-macro",
    "bin",
];

/// The digest and properties of a crate's sources.
#[derive(Clone, Debug)]
pub(crate) struct Sources {
    /// A hash of file names with their tokens (or bytes, for other files), in name order.
    pub(crate) digest: String,
    /// The files and directories that the digest covers.
    pub(crate) watched: Vec<PathBuf>,
    /// The files that the digest covers.
    pub(crate) files: Vec<PathBuf>,
    /// The modules excluded because they only evaluate claims.
    pub(crate) left_out: Vec<String>,
}

/// Reads a crate.
pub(crate) fn sources(package: &Package) -> Result<Sources, BuildError> {
    let folder = package.folder();
    let root_file = CRATE_TYPES
        .iter()
        .find_map(|kind| package.root_file(kind))
        .ok_or_else(|| path_error(&package.manifest_path, "it has neither lib nor bin"))?;
    let source_folder = root_file.parent().unwrap_or(folder);

    let mut files = Files::default();
    let only_rust = true;
    files.add_folder(source_folder, only_rust)?;
    let mut watched = vec![source_folder.to_owned(), package.manifest_path.clone()];
    if package.root_file("custom-build").is_some() {
        // A build script may read any file in the package.
        let only_rust = false;
        files.add_folder(folder, only_rust)?;
        watched.push(folder.to_owned());
    }

    files.remove_tests();
    let left_out = files.remove_statistics(root_file);
    watched.extend(files.add_included(folder)?);

    Ok(Sources {
        digest: files.digest(folder),
        watched,
        files: files.0.into_keys().collect(),
        left_out,
    })
}

/// Returns the digest of a directory's sources, with paths relative to `base`, and the files that it covers.
pub(crate) fn folder_digest(
    base: &Path,
    folder: &Path,
) -> Result<(String, Vec<PathBuf>), BuildError> {
    let mut files = Files::default();
    let only_rust = true;
    files.add_folder(folder, only_rust)?;
    files.remove_tests();
    files.add_included(base)?;
    Ok((files.digest(base), files.0.into_keys().collect()))
}

/// Returns a file's path inside a folder; `None` if it lies outside.
fn relative_name(file: &Path, folder: &Path) -> Option<String> {
    let parent = file.parent()?.canonicalize().ok()?;
    let inside = parent.strip_prefix(folder.canonicalize().ok()?).ok()?;
    Some(inside.join(file.file_name()?).to_str()?.to_owned())
}

/// Returns whether the `paper.toml` in a folder lists a file under `include`.
fn is_in_manifest(folder: &Path, name: &str) -> bool {
    let text = fs::read_to_string(folder.join("paper.toml")).unwrap_or_default();
    let head = text
        .lines()
        .take_while(|line| !line.trim_start().starts_with('['));
    let code: String = head.filter_map(|line| line.split('#').next()).collect();

    let names = code.split_once("include").map_or("", |(_, rest)| rest);
    let names = names.split(']').next().unwrap_or_default();
    names.split(['"', '\'']).any(|word| word == name)
}

#[derive(Debug)]
enum File {
    Rust(TokenisedFile),
    Other(Vec<u8>),
}

impl File {
    fn read(path: &Path) -> Result<Self, BuildError> {
        let bytes = fs::read(path).map_err(|error| path_error(path, error))?;
        if path.extension().is_some_and(|extension| extension == "rs")
            && let Ok(text) = std::str::from_utf8(&bytes)
            && let Some(code) = TokenisedFile::parse(text)
        {
            return Ok(Self::Rust(code));
        }
        Ok(Self::Other(bytes))
    }

    const fn code(&self) -> Option<&TokenisedFile> {
        match self {
            Self::Rust(code) => Some(code),
            Self::Other(_) => None,
        }
    }
}

/// Files by path.
#[derive(Debug, Default)]
struct Files(BTreeMap<PathBuf, File>);

impl Files {
    /// Adds files recursively: all Rust files if `only_rust`, and otherwise all files except tests,
    /// benchmarks, examples and build output.
    fn add_folder(&mut self, folder: &Path, only_rust: bool) -> Result<(), BuildError> {
        for entry in fs::read_dir(folder).map_err(|error| path_error(folder, error))? {
            let path = entry.map_err(|error| path_error(folder, error))?.path();
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            let is_rust = path.extension().is_some_and(|extension| extension == "rs");
            if path.is_dir() {
                let is_excluded = ["tests", "benches", "examples", "target"].contains(&&*name);
                if only_rust || !(is_excluded || name.starts_with('.')) {
                    self.add_folder(&path, only_rust)?;
                }
            } else if is_rust || (!only_rust && !NOT_SOURCES.contains(&&*name)) {
                let file = File::read(&path)?;
                self.0.insert(path, file);
            }
        }
        Ok(())
    }

    /// Removes the files of test-only modules.
    fn remove_tests(&mut self) {
        let mut modules = Vec::new();
        for (path, file) in &self.0 {
            let Some(code) = file.code() else { continue };
            for name in &code.test_modules {
                modules.push(module_folder(path).join(name));
            }
        }
        self.0
            .retain(|path, _| !modules.iter().any(|module| is_in_module(path, module)));
    }

    /// Removes the statistics modules that no other code uses, and returns their names.
    fn remove_statistics(&mut self, lib: &Path) -> Vec<String> {
        let modules = match self.0.get(lib).and_then(File::code) {
            Some(code) => statistics_modules(&code.tokens),
            None => Vec::new(),
        };

        let mut left_out = Vec::new();
        for (name, expected) in modules {
            let module = module_folder(lib).join(&name);
            let is_used = self.0.iter().any(|(path, file)| match file.code() {
                Some(code) if path == lib => count(&code.tokens, &name) != expected,
                Some(code) => !is_in_module(path, &module) && uses_own_module(&code.tokens, &name),
                None => false,
            });
            if !is_used {
                self.0.retain(|path, _| !is_in_module(path, &module));
                left_out.push(name);
            }
        }
        left_out
    }

    /// Adds all transitively included files and returns their paths.
    fn add_included(&mut self, folder: &Path) -> Result<Vec<PathBuf>, BuildError> {
        let mut done = BTreeSet::new();
        let mut added = Vec::new();
        while let Some(path) = self.0.keys().find(|path| !done.contains(*path)).cloned() {
            done.insert(path.clone());
            let Some(code) = self.0[&path].code() else {
                continue;
            };

            let mut referenced = included(&code.tokens, &path, folder)?;
            if added.contains(&path) {
                referenced.extend(declared_module_files(code, &path));
            }
            for file in referenced {
                let is_excluded = relative_name(&file, folder).is_some_and(|name| {
                    NOT_SOURCES.contains(&&*name) || is_in_manifest(folder, &name)
                });
                if !is_excluded && !self.0.contains_key(&file) {
                    self.0.insert(file.clone(), File::read(&file)?);
                    added.push(file);
                }
            }
        }
        Ok(added)
    }

    fn digest(&self, base: &Path) -> String {
        let mut hasher = blake3::Hasher::new();
        for (path, file) in &self.0 {
            let name = path
                .strip_prefix(base)
                .unwrap_or(path)
                .to_string_lossy()
                .replace('\\', "/");
            hasher.update(&(name.len() as u64).to_le_bytes());
            hasher.update(name.as_bytes());

            match file {
                File::Rust(code) => {
                    code::hash(&code.tokens, &mut hasher);
                    hasher.update(&[u8::MAX]);
                }
                File::Other(bytes) => {
                    hasher.update(&(bytes.len() as u64).to_le_bytes());
                    hasher.update(bytes);
                }
            }
        }
        hasher.finalize().to_hex()[..32].to_owned()
    }
}

/// Returns the directory that holds a file's submodules.
fn module_folder(file: &Path) -> PathBuf {
    let folder = file.parent().unwrap_or(Path::new(""));
    match file.file_stem().and_then(|stem| stem.to_str()) {
        None | Some("lib" | "main" | "mod") => folder.to_owned(),
        Some(stem) => folder.join(stem),
    }
}

/// Returns whether `path` is `module.rs` or lies in the directory `module`.
fn is_in_module(path: &Path, module: &Path) -> bool {
    path.starts_with(module) || path == module.with_extension("rs")
}

/// Returns the files of the modules that an included file declares.
fn declared_module_files(code: &TokenisedFile, path: &Path) -> Vec<PathBuf> {
    let parent = path.parent().unwrap_or(Path::new(""));
    let mut files = Vec::new();
    for name in code.tokens.windows(3).filter_map(code::declared_module) {
        for module in [parent.join(&name), module_folder(path).join(&name)] {
            files.push(module.with_extension("rs"));
            files.push(module.join("mod.rs"));
        }
    }
    files.retain(|file| file.is_file());
    files
}
