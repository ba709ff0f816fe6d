//! Finds the source files that a command reaches, and the paths that they mention.
//!
//! This reads text and runs nothing, so it errs towards including a file. Receipts cover the files that it misses.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use harness_scheduler::source::short_digest;

use super::{Listing, content, has_extension, is_code};

/// The extensions of configurations, which may hold paths.
const CONFIGURATIONS: [&str; 7] = ["yaml", "yml", "toml", "json", "ini", "cfg", "gin"];
/// The number of configurations that are searched, and the maximum size of each.
const MAX_CONFIGURATIONS: (usize, u64) = (500, 1 << 16);
/// The usual ways to reach a folder above the script's.
const WAYS_UP: [&str; 9] = [
    "../",
    "..\"",
    "..'",
    ".parent.parent",
    ".parents[",
    "cwd().parent",
    "pardir",
    "dirname(os.path.dirname(",
    "dirname(os.getcwd(",
];

/// The code of a script.
#[derive(Debug)]
pub(crate) struct Code {
    /// Every source file of the folder.
    all: Vec<PathBuf>,
    /// Those that the command reaches.
    reached: Vec<PathBuf>,
    /// The command's arguments in quotes, the reached code and the configurations.
    text: String,
}

impl Code {
    /// Follows imports and file names from the `arguments`. If they name no source file, all count.
    pub(crate) fn new(listing: &Listing, arguments: &[String]) -> Self {
        let read = |name: &Path| {
            String::from_utf8_lossy(&fs::read(listing.root.join(name)).unwrap_or_default())
                .into_owned()
        };
        let all: Vec<PathBuf> = listing
            .copied
            .iter()
            .filter(|name| is_code(name))
            .cloned()
            .collect();
        let mut names = Names::default();
        arguments
            .iter()
            .for_each(|argument| names.files.extend(words(argument)));
        let is_entry_known = all.iter().any(|name| names.has(name));
        // An installed package is imported from the user's folder, where reads go unseen.
        if ["pyproject.toml", "setup.py"]
            .iter()
            .any(|name| listing.root.join(name).exists())
        {
            let packages = all.iter().filter(|name| name.ends_with("__init__.py"));
            names
                .packages
                .extend(packages.map(|name| module(name)).chain(["src".to_owned()]));
        }
        let (mut text, mut rest) = (format!("\"{}\"\n", arguments.join("\" \"")), all.clone());
        while let Some(index) = rest
            .iter()
            .position(|name| !is_entry_known || names.has(name))
        {
            let name = rest.swap_remove(index);
            let source = read(&name);
            names.add(&source, has_extension(&name, &["py"]));
            text.extend([&source, "\n"]);
        }
        let is_small = |name: &Path| {
            listing
                .root
                .join(name)
                .metadata()
                .is_ok_and(|file| file.len() <= MAX_CONFIGURATIONS.1)
        };
        let configurations = listing
            .copied
            .iter()
            .filter(|name| has_extension(name, &CONFIGURATIONS) && is_small(name));
        text.extend(
            configurations
                .take(MAX_CONFIGURATIONS.0)
                .map(|name| read(name) + "\n"),
        );
        let rest = BTreeSet::from_iter(rest);
        Self {
            reached: all
                .iter()
                .filter(|name| !rest.contains(*name))
                .cloned()
                .collect(),
            all,
            text,
        }
    }

    /// Fingerprints the reached files as they are now.
    pub(crate) fn fingerprints(&self, root: &Path) -> impl Iterator<Item = (PathBuf, String)> {
        self.reached
            .iter()
            .map(move |name| (name.clone(), content(&root.join(name))))
    }

    /// Returns digests of the reached files and of all, by which version 0.2 named the folder of kept runs.
    pub(crate) fn digests(&self, root: &Path) -> [u64; 2] {
        [&self.reached, &self.all].map(|names| {
            let describe =
                |name: &PathBuf| format!("{} {}", name.display(), content(&root.join(name)));
            let files: Vec<String> = names.iter().map(describe).collect();
            short_digest(files.iter().map(String::as_str))
        })
    }

    /// Returns whether the script may use a hidden folder, or a path such as `../out`.
    pub(crate) fn mentions(&self, path: &Path) -> bool {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let is_hidden = !path.starts_with("..");
        let is_path = |(start, _): (usize, &str)| {
            let (before, after) = (&self.text[..start], &self.text[start + name.len()..]);
            let is_whole = !after.starts_with(|c: char| c.is_alphanumeric() || "_-.".contains(c));
            is_whole
                && (before.ends_with("../")
                    || before.ends_with(['"', '\''])
                    || is_hidden && before.ends_with([' ', '/', '=']))
        };
        self.text.match_indices(&*name).any(is_path)
            && (is_hidden || WAYS_UP.iter().any(|way| self.text.contains(way)))
    }

    /// Returns the code and configurations.
    pub(crate) fn text(&self) -> &str {
        &self.text
    }

    /// Returns the reached shell scripts.
    pub(crate) fn shell_scripts(&self) -> impl Iterator<Item = &PathBuf> {
        self.reached
            .iter()
            .filter(|name| has_extension(name, &["sh"]))
    }
}

/// The names by which code is reached.
#[derive(Default)]
struct Names {
    files: BTreeSet<String>,
    packages: BTreeSet<String>,
}

impl Names {
    fn has(&self, name: &Path) -> bool {
        let mut folders = name.parent().into_iter().flatten();
        self.files.contains(&module(name))
            || folders.any(|folder| self.packages.contains(&*folder.to_string_lossy()))
    }

    fn add(&mut self, source: &str, is_python: bool) {
        for line in source.lines() {
            let is_import = words(line)
                .any(|word| ["import", "import_module", "require"].contains(&word.as_str()));
            if is_import {
                self.packages.extend(words(line));
            }
            if is_import || !is_python {
                self.files.extend(words(line));
            }
            let files = line
                .split([' ', '"', '\''])
                .map(Path::new)
                .filter(|name| is_code(name));
            self.files.extend(files.map(module));
        }
    }
}

/// Returns the name under which a file is imported or run.
fn module(name: &Path) -> String {
    let is_package = name.ends_with("__init__.py") || name.ends_with("__main__.py");
    let path = name.parent().filter(|_| is_package).unwrap_or(name);
    let stem = path.file_stem().unwrap_or_default().to_string_lossy();
    words(&stem).next().unwrap_or_default()
}

fn words(text: &str) -> impl Iterator<Item = String> {
    let words = text.split(|c: char| !c.is_alphanumeric() && !"_-".contains(c));
    words.filter(|word| !word.is_empty()).map(str::to_owned)
}
