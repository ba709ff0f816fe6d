//! A project: its folders, its papers and their manifests.

pub(crate) mod config;
mod datasets;
mod dispatch;
pub(crate) mod edits;
mod engine;
pub(crate) mod git;
pub(crate) mod gitignore;
mod judging;
pub mod layout;
pub(crate) mod manifest_text;
mod memo;
pub(crate) mod observer;
pub mod outline;
mod papers;
mod paths;
pub(crate) mod plugin;
mod points_file;
pub(crate) mod processor;
pub(crate) mod provenance;
pub(crate) mod release;
pub(crate) mod scratch;
mod source_files;
pub(crate) mod typed_paths;
mod unpack;
pub(crate) mod versions;
pub(crate) mod writable;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use anyhow::{Context as _, Result};
use harness_core::claims::Evidence;
use harness_core::manifest::{ExperimentSpec, Manifest};
use harness_core::seeds::ROOT_SEED;
use harness_core::user_file::{EnteredScope, FileScope};
use harness_core::{Cell, Paper, Size};
use harness_report::JudgedSeeds;
use harness_scheduler::Work;

use self::config::Config;
use self::memo::Memos;
use self::observer::Observer;
use self::papers::{Papers, is_project};
use self::release::Installation;
use crate::error::{UsageError, unknown, usage_error};

/// Stability results by paper and size; `None` where none were measured.
type SeedCache = BTreeMap<(String, Size), Option<Arc<JudgedSeeds>>>;

/// A folder with papers, datasets and reports.
///
/// Each manifest is read once, so that all operations see the same one. Open the project again to
/// pick up edits.
#[derive(Debug)]
pub struct Project {
    pub(crate) root: PathBuf,
    pub(crate) config: Config,
    /// The output folders of an installed program without a project. Otherwise output goes to `root`.
    pub(crate) installed: Option<Installation>,
    pub(crate) papers: Papers,
    /// The time from which edits of the sources are not picked up.
    pub(crate) opened: Instant,
    datasets: PathBuf,
    /// Papers with validated manifests, by slug.
    pub(crate) loaded: Mutex<BTreeMap<&'static str, Loaded>>,
    /// Manifest texts that were leaked, so that each is leaked only once.
    pub(crate) texts: Mutex<Vec<&'static str>>,
    pub(crate) judged_seeds: Mutex<SeedCache>,
    /// The answers that other modules have computed.
    pub(crate) memos: Memos,
    /// The `jobs` of the latest request. Any page may ask whether a report is current, and so start smoke cells.
    job_limit: Mutex<Option<u32>>,
}

/// A paper with its validated manifest and its recorded evidence. It is cheap to clone.
#[derive(Clone, Debug)]
pub struct LoadedPaper {
    /// The code, with the text that the manifest was parsed from.
    pub paper: Paper,
    /// The parsed manifest.
    pub manifest: Arc<Manifest>,
    /// The results that are recorded beside its reports.
    pub evidence: Arc<Evidence>,
}

impl LoadedPaper {
    /// Creates a paper without evidence, which belongs only to the paper's own run.
    pub(crate) fn new(paper: Paper, manifest: Manifest) -> Self {
        Self {
            paper,
            manifest: manifest.into(),
            evidence: Arc::default(),
        }
    }

    /// Returns the paper's slug.
    pub const fn slug(&self) -> &'static str {
        self.paper.slug
    }

    /// Selects these cells, with the default root seed.
    pub(crate) fn work(&self, cells: Vec<Cell>) -> Work<'_> {
        Work {
            paper: &self.paper,
            manifest: &self.manifest,
            cells,
            root_seed: ROOT_SEED,
        }
    }
}

/// A paper as the project keeps it.
#[derive(Clone, Debug)]
pub(crate) struct Loaded {
    /// The paper of its own run and pages.
    pub(crate) own: LoadedPaper,
    /// The manifest that also has the experiments that run only on request.
    pub(crate) whole: Arc<Manifest>,
}

impl Project {
    /// Opens the project in a folder.
    pub fn open(root: impl AsRef<Path>, config: Config) -> Result<Self> {
        let root = root.as_ref();
        if !is_project(root) {
            return usage_error(format!("--root {}: no papers found", root.display()));
        }
        Self::new(root, config, None)
    }

    /// Opens the nearest project at or above the current folder, or else [`Config::release`].
    pub fn discover(config: Config) -> Result<Self> {
        let here = std::env::current_dir().context("cannot determine the current folder")?;
        if let Some(root) = here.ancestors().find(|path| is_project(path)) {
            return Self::new(root, config, None);
        }
        let Some(installed) = Installation::open(&config, &here)? else {
            return usage_error(format!(
                "no papers in {} or above it: neither papers/*/paper.toml nor a paper.toml with \
                 [worker]; run inside a project or pass --root",
                here.display()
            ));
        };
        Self::new(&installed.release.clone(), config, Some(installed))
    }

    fn new(root: &Path, config: Config, installed: Option<Installation>) -> Result<Self> {
        let papers = Papers::scan(root, &config)?;
        Ok(Self {
            root: root.to_owned(),
            datasets: datasets::folder(root, &papers, &config)?,
            papers,
            opened: harness_scheduler::source::now(),
            config,
            installed,
            loaded: Mutex::default(),
            texts: Mutex::default(),
            judged_seeds: Mutex::default(),
            memos: Memos::default(),
            job_limit: Mutex::default(),
        })
    }

    /// Returns the folder that holds the manifests, datasets and committed reports.
    pub fn root(&self) -> &Path {
        &self.root
    }

    /// Returns whether the program runs outside any project, on the files that are embedded in it.
    pub const fn is_release(&self) -> bool {
        self.installed.is_some()
    }

    /// Returns whether this is a clone of the program's own repository, with its recipes and its requirements on papers.
    pub(crate) fn is_main_repository(&self) -> bool {
        self.root.join("reproduce/tests/suite").is_dir()
    }

    /// Fails in an unpacked release, which `command` would have to modify.
    pub fn require_own(&self, command: &str) -> Result<()> {
        if self.is_release() {
            return usage_error(format!(
                "`{command}` needs a clone of the repository or a project of your own; run it there \
                 or pass --root"
            ));
        }
        Ok(())
    }

    /// Returns all papers, sorted by slug.
    pub fn papers(&self) -> &[Paper] {
        &self.papers.all
    }

    /// Returns whether the project has a paper with this slug.
    pub fn has_paper(&self, slug: &str) -> bool {
        self.papers().iter().any(|paper| paper.slug == slug)
    }

    /// Returns the slugs of the project's papers that this program was built without.
    pub fn uncompiled_slugs(&self) -> impl Iterator<Item = &str> {
        let folders = self.papers.uncompiled.iter();
        folders.filter_map(|folder| folder.file_name()?.to_str())
    }

    /// Returns whether a paper has a committed report, but is not compiled into this program.
    pub(crate) fn has_uncompiled_report(&self) -> bool {
        let reports = self.root.join("reports/quick");
        self.uncompiled_slugs()
            .any(|slug| reports.join(slug).is_dir())
    }

    /// Returns the command that starts the program in this project, for messages.
    pub const fn call(&self) -> &'static str {
        if self.papers.has_builtin_paper && !self.is_release() {
            "cargo reproduce"
        } else {
            "reproduce"
        }
    }

    /// Returns the command that regenerates whatever is stale in a paper's reports.
    pub fn refresh_command(&self, slug: &str) -> String {
        format!("{} check {slug} --fix", self.call())
    }

    /// Returns the observer of this project.
    pub fn observer(&self) -> &dyn Observer {
        &*self.config.observer
    }

    /// Starts an operation, which reads each user's file once and sends notes about it to the
    /// observer. Inside another operation, it continues that one.
    pub(crate) fn enter_file_scope(&self) -> EnteredScope {
        let observer = Arc::clone(&self.config.observer);
        // The notes say how a file was interpreted, which a quiet caller must also see.
        let new = || FileScope::new(move |note| observer.warning(note));
        FileScope::current().unwrap_or_else(new).enter()
    }

    /// Applies a request's number of jobs to all smoke cells, until the next request.
    pub(crate) fn limit_jobs(&self, jobs: Option<u32>) {
        *self.job_limit() = jobs;
    }

    pub(crate) fn job_limit(&self) -> MutexGuard<'_, Option<u32>> {
        self.job_limit
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn notice(&self, message: &str) {
        self.observer().notice(message);
    }

    /// Sends the observer a message that is shown even in quiet mode.
    pub fn warn(&self, message: &str) {
        self.observer().warning(message);
    }
}

/// Returns the named experiment, or a usage error that lists the experiments.
pub fn experiment<'a>(manifest: &'a Manifest, name: &str) -> Result<&'a ExperimentSpec> {
    let unknown = || {
        let specs = manifest.experiments.iter();
        let left_out = manifest
            .on_request()
            .filter(|other| *other != name && manifest.experiment(other).is_none());
        let known: Vec<&str> = specs
            .map(|spec| spec.name.as_str())
            .chain(left_out)
            .collect();
        UsageError(unknown("experiment", name, &known))
    };
    Ok(manifest.experiment(name).ok_or_else(unknown)?)
}
