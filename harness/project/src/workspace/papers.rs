//! Finds the papers of a project: those compiled into the program, and those with an external worker.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use anyhow::Result;
use harness_core::manifest::{Plugins, Worker, extends, join_files, plugin_table, worker};
use harness_core::{Paper, user_file};
use harness_scheduler::source::Sources;
use harness_scheduler::{Program, Store};

use crate::error::usage_error;
use crate::workspace::config::Config;
use crate::workspace::layout::{COLLECTIONS, COMMITTED};
use crate::workspace::plugin::{self, Plugin};

/// The papers of a project.
#[derive(Debug)]
pub(crate) struct Papers {
    root: PathBuf,
    /// All papers, sorted by slug.
    pub(crate) all: Vec<Paper>,
    /// Whether the project contains one of the compiled papers.
    pub(crate) has_builtin_paper: bool,
    /// The folders of papers that this program was built without.
    pub(crate) uncompiled: Vec<PathBuf>,
    folders: BTreeMap<&'static str, PathBuf>,
    workers: Vec<(&'static str, Worker)>,
    plugins: Vec<&'static dyn Plugin>,
    /// Created on first use, because that reads their sources and starts processes.
    programs: OnceLock<Vec<Arc<Program>>>,
}

impl Papers {
    /// Scans a project. Fails if two folders hold papers with the same slug.
    pub(crate) fn scan(root: &Path, config: &Config) -> Result<Self> {
        let compiled = &config.papers;
        let mut papers = Self {
            root: root.to_owned(),
            all: Vec::new(),
            has_builtin_paper: false,
            uncompiled: Vec::new(),
            folders: BTreeMap::new(),
            workers: Vec::new(),
            plugins: config.plugins.clone(),
            programs: OnceLock::new(),
        };
        for folder in folders(root) {
            papers.add_folder(&folder, compiled)?;
        }

        // In an unrelated project, the program only runs that project's workers.
        if papers.has_builtin_paper {
            papers.add_compiled(compiled);
        }
        papers.all.sort_by_key(|paper| paper.slug);
        Ok(papers)
    }

    /// Classifies a folder with a manifest as a worker, a compiled paper, or a paper that this program lacks.
    fn add_folder(&mut self, folder: &Path, compiled: &[&Paper]) -> Result<()> {
        let is_subfolder = folder != self.root;
        let compiled = compiled
            .iter()
            .find(|paper| is_subfolder && folder.ends_with(paper.slug));
        let is_crate = compiled.is_some() || (is_subfolder && folder.join("Cargo.toml").exists());

        let slug = if let Some((paper, worker)) =
            external(folder, is_crate, &plugin::tables(&self.plugins))
        {
            self.all.push(paper);
            self.workers.push((paper.slug, worker));
            paper.slug
        } else if let Some(paper) = compiled {
            self.has_builtin_paper = true;
            paper.slug
        } else {
            self.uncompiled.push(folder.to_owned());
            return Ok(());
        };

        match self.folders.insert(slug, folder.to_owned()) {
            None => Ok(()),
            Some(first) => usage_error(format!(
                "{} and {} both hold the paper `{slug}`; rename one with `slug` in [paper]",
                first.display(),
                folder.display()
            )),
        }
    }

    /// Adds the compiled papers that no worker replaces.
    fn add_compiled(&mut self, compiled: &[&Paper]) {
        for paper in compiled {
            let is_replaced = self.workers.iter().any(|(slug, _)| *slug == paper.slug);
            // Projects from before a plug-in existed have no folders for its papers.
            let is_absent =
                !self.folders.contains_key(paper.slug) && plugin_table(paper.manifest).is_some();
            if !is_replaced && !is_absent {
                self.all.push(**paper);
            }
        }
    }

    /// Returns a remedy if the root's paper takes its slug from the folder's name, but has reports under another one.
    pub(crate) fn renamed_folder(&self) -> Option<String> {
        let is_in_root = |paper: &&Paper| self.folders.get(paper.slug) == Some(&self.root);
        let paper = self.all.iter().find(is_in_root)?;

        let sizes = COMMITTED.map(|size| self.root.join("reports").join(size.name()));
        let entries = sizes.iter().flat_map(fs::read_dir).flatten().flatten();
        let reports = entries.filter(|entry| entry.path().join("cells.csv").is_file());
        let other = reports
            .filter_map(|entry| entry.file_name().into_string().ok())
            .filter(|name| !self.folders.contains_key(name.as_str()))
            .filter(|name| !self.uncompiled.iter().any(|folder| folder.ends_with(name)))
            .min()?;
        extends(paper.manifest).paper.is_empty().then(|| {
            format!(
                "paper.toml has no `paper.slug`, so the folder's name decides the seeds and makes this paper `{}`, \
                 but there is a report of `{other}`; if that is the same paper, add `paper.slug = \"{other}\"` (in \
                 a [paper] table, `slug = \"{other}\"`)",
                paper.slug
            )
        })
    }

    /// Returns the folder of a paper.
    pub(crate) fn folder(&self, slug: &str) -> PathBuf {
        let found = self.folders.get(slug).cloned();
        found.unwrap_or_else(|| self.root.join("papers").join(slug))
    }

    /// Returns the external workers, and the sources with which plug-ins replace them.
    pub(crate) fn programs(&self) -> &[Arc<Program>] {
        self.programs.get_or_init(|| {
            let program = |(slug, worker): &(&'static str, Worker)| {
                let root = self.root.clone();
                let filter = move |path: &Path| is_output(&root, path);
                let folder = self.folder(slug);
                let paper = self.all.iter().find(|paper| paper.slug == *slug);
                let source = paper.and_then(|paper| {
                    let plugin = plugin::find(&self.plugins, plugin_table(paper.manifest)?)?;
                    plugin.open_source(paper, &folder, worker, &filter)
                });
                Arc::new(match source {
                    Some(source) => Program::with_source(slug, folder, worker.clone(), source),
                    None => Program::new(slug, folder, worker.clone(), filter),
                })
            };
            self.workers.iter().map(program).collect()
        })
    }

    /// Returns the names of the files in a program's folder that its manifest lists as sources.
    pub(crate) fn source_names(&self, folder: &Path, worker: &Worker) -> Vec<String> {
        // A script's folder may lie above the root, so both paths must be canonical.
        let root = self.root.canonicalize().unwrap_or_default();
        let folder = folder.canonicalize().unwrap_or_default();
        Sources::names(&folder, worker, &|path| {
            path == root || is_output(&root, path)
        })
    }

    /// Returns the command that prints the versions of a paper's program; `None` for Rust code.
    pub(crate) fn version_command(&self, slug: &str) -> Option<&[String]> {
        let (_, worker) = self.workers.iter().find(|(other, _)| *other == slug)?;
        Some(&worker.version)
    }

    /// Returns a paper's external worker, if it has one.
    pub(crate) fn program(&self, slug: &str) -> Option<&Arc<Program>> {
        self.programs()
            .iter()
            .find(|program| program.slug() == slug)
    }
}

/// Returns whether a folder has papers below it, or is itself a paper with an external worker.
pub(crate) fn is_project(folder: &Path) -> bool {
    // The project above reports the faults of the crates in its collections.
    let is_member = COLLECTIONS
        .iter()
        .any(|name| folder.parent().is_some_and(|parent| parent.ends_with(name)));
    let is_crate = is_member && folder.join("Cargo.toml").exists();
    let mut below = folders(folder).into_iter();
    below.any(|below| below != folder || external_manifest(&below, is_crate, &[]).is_some())
}

/// Returns the folders with a manifest: the root and those in its collections.
fn folders(root: &Path) -> Vec<PathBuf> {
    let collections = COLLECTIONS.map(|name| fs::read_dir(root.join(name)));
    let entries = collections.into_iter().flatten().flatten().flatten();
    let all = std::iter::once(root.to_owned()).chain(entries.map(|entry| entry.path()));
    let mut folders: Vec<PathBuf> = all
        .filter(|folder| folder.join("paper.toml").symlink_metadata().is_ok())
        .collect();
    folders.sort();
    folders
}

/// Returns the manifest in a folder if it names a worker. A malformed one counts too, so that loading the paper
/// reports what is wrong with the file. That of a paper's crate is usually not parsed here.
fn external_manifest(
    folder: &Path,
    is_crate: bool,
    plugins: Plugins<'_>,
) -> Option<(String, Worker)> {
    let bytes = user_file::read(&folder.join("paper.toml").to_string_lossy());
    let decoded = bytes.as_deref().ok().map(user_file::decoded);
    let is_text = matches!(decoded, Some(Ok(_)));
    if is_crate && matches!(decoded, Some(Ok(text)) if !may_name_worker(text)) {
        return None;
    }

    let text = match decoded {
        Some(Ok(text)) => text.to_owned(),
        _ => String::from_utf8_lossy(bytes.as_deref().unwrap_or_default()).into_owned(),
    };
    let worker = worker(&text, plugins);
    (worker.is_some() || !is_text || !is_crate && is_malformed(&text))
        .then(|| (text, worker.unwrap_or_default()))
}

/// Returns whether a text without `[worker]` or `[study]` is neither a compiled paper's manifest, as in an export,
/// nor a file for `--with`.
fn is_malformed(text: &str) -> bool {
    let Ok(file) = text.parse::<toml::Table>() else {
        return true;
    };

    // These keys remain if their table's header is misspelt or missing.
    let mut tables = file
        .values()
        .flat_map(|value| {
            value
                .as_array()
                .map_or(std::slice::from_ref(value), Vec::as_slice)
        })
        .filter_map(toml::Value::as_table)
        .chain([&file]);
    let has_source =
        tables.any(|table| table.contains_key("command") || table.contains_key("results"));

    let has_title = file
        .get("paper")
        .is_some_and(|paper| paper.get("title").is_some());
    let has_experiments = file.contains_key("experiment") || file.contains_key("include");
    file.keys().all(|key| key == "schema") || has_source || has_title && !has_experiments
}

/// Rules out most manifests without parsing: in prose, the word follows another word.
fn may_name_worker(text: &str) -> bool {
    let may_be_key = |start: usize| {
        !text[..start]
            .trim_end_matches([' ', '\t'])
            .ends_with(char::is_alphanumeric)
    };
    // Every command searches every manifest, and the searches of `str` would be compiled here without optimisation.
    let starts = |word| memchr::memmem::find_iter(text.as_bytes(), word);
    starts("worker").any(may_be_key)
        || starts("study").next().is_some()
            && text.lines().any(|line| {
                line.trim_start_matches([' ', '\t', '['])
                    .starts_with("study")
            })
}

/// Returns the paper in a folder if it has an external worker.
fn external(folder: &Path, is_crate: bool, plugins: Plugins<'_>) -> Option<(Paper, Worker)> {
    let (text, worker) = external_manifest(folder, is_crate, plugins)?;
    // Loading the paper reports an included file that cannot be read.
    let read = |name: &str| fs::read_to_string(folder.join(name));
    let text = join_files(text.clone(), read).unwrap_or(text);

    let mut slug = extends(&text).paper;
    if slug.is_empty() {
        let folder = folder.canonicalize().ok()?;
        slug = slug_of(&folder.file_name()?.to_string_lossy());
    }

    // `Paper` holds `&'static str`, so these are leaked once per opened project.
    let paper = Paper {
        slug: slug.leak(),
        manifest: text.leak(),
        experiments: &[],
        checks: &[],
    };
    Some((paper, worker))
}

/// Turns a folder's name into a slug, such as `adam-vs-sgd` for `Adam_vs_SGD`. A slug stays as it is.
fn slug_of(name: &str) -> String {
    let allowed = |c: char| {
        if c.is_ascii_alphanumeric() {
            c.to_ascii_lowercase()
        } else {
            '-'
        }
    };
    match name.chars().map(allowed).collect::<String>() {
        slug if slug == name => slug,
        slug if slug.trim_matches('-').is_empty() => "study".to_owned(),
        slug => slug.trim_matches('-').to_owned(),
    }
}

/// Returns whether a path is written by the harness: a generated page, a store or a report.
fn is_output(root: &Path, path: &Path) -> bool {
    let names = [
        "runs",
        "reports",
        "scratch",
        "README.md",
        "docs/artifact.md",
        "docs/methodology.md",
        "docs/glossary.md",
        // Locations used by earlier versions.
        "ARTIFACT.md",
        "METHODOLOGY.md",
        "GLOSSARY.md",
    ];
    names.iter().any(|name| path == root.join(name))
        || Store::has_segments(path)
        || path.join("claims.csv").is_file() && path.join("claims.json").is_file()
}
