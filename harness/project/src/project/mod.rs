//! A project: its folders, its papers and their manifests.

pub(crate) mod config;
pub(crate) mod confirmation;
mod datasets;
pub(crate) mod featured;
pub(crate) mod git;
pub mod layout;
pub(crate) mod observer;
pub mod outline;
mod papers;
pub(crate) mod processor;
pub(crate) mod provenance;
pub(crate) mod release;
pub(crate) mod scratch;
mod unpack;
pub(crate) mod writable;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use anyhow::{Context as _, Result};
use harness_core::manifest::{self, ExperimentSpec, Manifest, Model, Study};
use harness_core::user_file::{EnteredScope, FileScope};
use harness_core::{Paper, Size, user_file};
use harness_engine::{BuildFacts, Datasets, Engine, Recorded, StoreError, par_map};
use harness_report::JudgedSeeds;

use self::config::Config;
use self::layout::{COMMITTED, recorded_file};
use self::observer::Observer;
use self::outline::Outline;
use self::papers::{Papers, is_project};
use self::processor::processor;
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
    datasets: PathBuf,
    /// Papers with validated manifests, by slug.
    loaded: Mutex<BTreeMap<&'static str, ParsedPaper>>,
    /// Manifest texts that were leaked, so that each is leaked only once.
    texts: Mutex<Vec<&'static str>>,
    pub(crate) judged_seeds: Mutex<SeedCache>,
    /// Whether the smoke results of a full-size report have changed, by slug.
    pub(crate) outdated: Mutex<BTreeMap<String, bool>>,
}

/// A paper and its validated manifest.
#[derive(Clone, Debug)]
pub struct LoadedPaper {
    /// The code, with the text that the manifest was parsed from.
    pub paper: Paper,
    /// The parsed manifest.
    pub manifest: Manifest,
}

/// A paper and its model, as the project holds them.
#[derive(Clone, Debug)]
pub(crate) struct ParsedPaper {
    pub(crate) paper: Paper,
    pub(crate) model: Arc<Model<'static>>,
}

impl ParsedPaper {
    fn into_loaded(self) -> LoadedPaper {
        LoadedPaper {
            paper: self.paper,
            manifest: Manifest::clone(&self.model),
        }
    }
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
        let papers = Papers::scan(root, &config.papers)?;
        Ok(Self {
            root: root.to_owned(),
            datasets: datasets::folder(root, &papers, &config)?,
            papers,
            config,
            installed,
            loaded: Mutex::default(),
            texts: Mutex::default(),
            judged_seeds: Mutex::default(),
            outdated: Mutex::default(),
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

    /// Returns whether a paper has a committed report, but is not compiled into this program.
    pub(crate) fn has_uncompiled_report(&self) -> bool {
        let reports = self.root.join("reports/quick");
        let mut slugs = self
            .papers
            .uncompiled
            .iter()
            .filter_map(|folder| folder.file_name());
        slugs.any(|slug| reports.join(slug).is_dir())
    }

    /// Returns the command that starts the program in this project, for messages.
    pub const fn call(&self) -> &'static str {
        if self.papers.has_builtin_paper && !self.is_release() {
            "cargo reproduce"
        } else {
            "reproduce"
        }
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

    pub(crate) fn notice(&self, message: &str) {
        self.observer().notice(message);
    }

    pub(crate) fn warn(&self, message: &str) {
        self.observer().warning(message);
    }

    /// Creates an engine for the project's papers. If the build states no source digests for one of
    /// them, results are not cached and the observer is warned.
    pub fn engine(
        &self,
        store: impl Into<PathBuf>,
        datasets: impl Into<PathBuf>,
    ) -> Result<Engine, StoreError> {
        let (facts, programs) = (self.config.facts, self.papers.programs());
        let mut compiled = self.config.papers.iter();
        let Some(unknown) = compiled.find(|paper| facts.of_paper(paper.slug).is_none()) else {
            let engine = Engine::open(store, datasets, facts)?;
            let engine = engine.with_recorded(self.current_recordings());
            let engine = engine.on_processor(processor());
            return Ok(engine.with_programs(programs).signed(self.origin()));
        };
        self.warn(&format!(
            "results are not cached, because the build has no source digest for `{}`; call \
             `harness_build::state_facts()` in the build script, and name the paper's package after \
             its slug",
            unknown.slug
        ));
        Ok(Engine::open(store, datasets, BuildFacts::UNSTATED)?.with_programs(programs))
    }

    /// Returns the recorded results that hold for this program's sources.
    fn current_recordings(&self) -> Vec<Recorded> {
        let slugs = self.papers().iter().map(|paper| paper.slug);
        let files = slugs.flat_map(|slug| COMMITTED.map(|size| (slug, size)));
        let read = |(slug, size)| {
            let recorded = Recorded::read(&recorded_file(&self.root, slug, size));
            recorded.filter(|it| it.sources == self.source_digest(slug))
        };
        files.filter_map(read).collect()
    }

    /// Describes the program that produces results. Its revision is a digest of the sources that it
    /// was built from, regardless of what is checked out now.
    pub fn origin(&self) -> String {
        let BuildFacts {
            papers, toolchain, ..
        } = self.config.facts;
        let sources = papers.iter().map(|paper| self.source_digest(paper.slug));
        let sources = blake3::hash(sources.collect::<String>().as_bytes()).to_hex();
        format!("{toolchain}, revision {}, {}", &sources[..12], processor())
    }

    /// Returns a digest of all sources that a paper's results depend on.
    pub fn source_digest(&self, slug: &str) -> String {
        let facts = match self.papers.program(slug) {
            Some(program) => program.facts().ok().copied(),
            None => self.config.facts.of_paper(slug).copied(),
        };
        let text = facts.map(|paper| format!("{}-{}", paper.shared, paper.sources));
        blake3::hash(text.unwrap_or_default().as_bytes()).to_hex()[..32].to_owned()
    }

    /// Returns the compiler of a paper's code, or the versions that its worker reports.
    pub fn toolchain(&self, slug: &str) -> String {
        match self.papers.program(slug) {
            Some(program) => program.versions(),
            None => self.config.facts.toolchain.to_owned(),
        }
    }

    /// Returns the path of a paper's manifest.
    pub fn manifest_file(&self, slug: &str) -> PathBuf {
        self.papers.folder(slug).join("paper.toml")
    }

    /// Returns the path of a paper's manifest relative to the root, for messages.
    pub(crate) fn manifest_name(&self, slug: &str) -> String {
        let file = self.manifest_file(slug);
        let name = file.strip_prefix(&self.root).unwrap_or(&file);
        name.display().to_string()
    }

    /// Returns the folder of the datasets. In a project of external workers, it includes the shipped ones.
    pub fn datasets(&self) -> PathBuf {
        self.datasets.clone()
    }

    /// Returns the folder of the result cache.
    pub fn store(&self) -> PathBuf {
        match (&self.config.store, &self.installed) {
            (Some(given), _) => given.clone(),
            (None, Some(installed)) => installed.store(),
            (None, None) => self.root.join("runs"),
        }
    }

    /// Returns whether the store is the project's own, which no other folder uses.
    pub(crate) const fn has_own_store(&self) -> bool {
        self.config.store.is_none() && self.installed.is_none()
    }

    /// Returns the absolute folder that identifies this project's variants in a shared store.
    pub(crate) fn owner(&self) -> String {
        let folder = match &self.installed {
            Some(installed) => installed.reports.parent().unwrap_or(&installed.reports),
            None => &self.root,
        };
        let real = folder.canonicalize();
        real.as_deref().unwrap_or(folder).display().to_string()
    }

    /// Returns the folder of the committed reports of one size.
    pub fn reports(&self, size: Size) -> PathBuf {
        self.root.join("reports").join(size.name())
    }

    /// Returns the folder to which the papers' own runs report. In a project, they replace the committed reports.
    pub(crate) fn own_reports(&self, size: Size) -> PathBuf {
        match &self.installed {
            Some(installed) => installed.reports.join(size.name()),
            None => self.reports(size),
        }
    }

    /// Returns the parent of `scratch`.
    pub(crate) fn scratch_parent(&self) -> &Path {
        let installed = self.installed.as_ref();
        installed.map_or(&self.root, |installed| &installed.reports)
    }

    /// Returns the folder for variants and uncommitted sizes.
    pub(crate) fn scratch(&self, size: Size) -> PathBuf {
        self.scratch_parent().join("scratch").join(size.name())
    }

    /// Returns the folder of the performance report.
    pub fn performance_folder(&self) -> PathBuf {
        self.root.join("reports/performance")
    }

    /// Returns the default folder of the website.
    pub fn site_folder(&self) -> PathBuf {
        let installed = self.installed.as_ref();
        installed.map_or_else(|| self.root.join("scratch/site"), Installation::site)
    }

    /// Returns the commit of the sources, and whether the working tree differs from it.
    pub(crate) fn revision(&self) -> (String, bool) {
        match self.config.release {
            Some(release) if self.installed.is_some() => (release.revision.to_owned(), false),
            _ => provenance::revision(&self.root),
        }
    }

    /// Returns the outlines of the named papers, or of all, sorted by slug.
    pub fn outlines(&self, slugs: &[String]) -> Result<Vec<(&'static str, Outline)>> {
        let (mut outlines, mut unreadable) = (Vec::new(), Vec::new());
        for paper in self.named_papers(slugs)? {
            let file = self.manifest_file(paper.slug);
            let text = whole_manifest(&file).unwrap_or_default();
            match toml::from_str::<Outline>(&text) {
                Ok(outline) => outlines.push((paper.slug, outline.completed())),
                Err(_) => unreadable.push(paper.slug.to_owned()),
            }
        }
        // Loading them produces the proper error.
        if !unreadable.is_empty() {
            self.parsed(&unreadable)?;
        }
        Ok(outlines)
    }

    /// Loads and validates the named papers, or all, sorted by slug.
    pub fn load(&self, slugs: &[String]) -> Result<Vec<LoadedPaper>> {
        let papers = self.parsed(slugs)?.into_iter();
        Ok(papers.map(ParsedPaper::into_loaded).collect())
    }

    /// Returns the models of the named papers, or of all, sorted by slug.
    pub(crate) fn parsed(&self, slugs: &[String]) -> Result<Vec<ParsedPaper>> {
        let wanted = self.named_papers(&self.expand_core(slugs)?)?;
        let datasets = Datasets::new(self.datasets()).names();
        let mut loaded = Vec::new();
        let mut problems = Vec::new();
        for paper in par_map(wanted, |paper| self.read(paper, &datasets)) {
            match paper {
                Ok(paper) => loaded.push(paper),
                Err(problem) => problems.push(problem),
            }
        }
        if problems.is_empty() {
            Ok(loaded)
        } else {
            usage_error(problems.join("\n"))
        }
    }

    /// Reads and validates a paper's manifest on first use.
    fn read(&self, paper: &Paper, datasets: &[String]) -> Result<ParsedPaper, String> {
        if let Some(parsed) = self.known(paper.slug) {
            return Ok(parsed);
        }
        let file = self.manifest_name(paper.slug);
        let text = whole_manifest(&self.root.join(&file))
            .map_err(|problem| format!("{file}: {problem}"))?;
        let (paper, mut model) = self.parse(paper, text, datasets)?;
        if let Ok(example) = fs::read_to_string(self.root.join(&file).with_file_name("EXAMPLE.md"))
        {
            model = model.annotate(|annotations| annotations.example = example);
        }
        let model = Arc::new(confirmation::attach(&self.root, model));
        let parsed = ParsedPaper { paper, model };
        let mut known = self.loaded.lock().unwrap_or_else(PoisonError::into_inner);
        known.insert(paper.slug, parsed.clone());
        Ok(parsed)
    }

    fn known(&self, slug: &str) -> Option<ParsedPaper> {
        let known = self.loaded.lock().unwrap_or_else(PoisonError::into_inner);
        known.get(slug).cloned()
    }

    /// Returns the model of a manifest in a released type, such as a selection. It is taken from the project's own
    /// model of that paper, unless a variant has changed more than the plain fields.
    pub(crate) fn model_of<'m>(&self, manifest: &'m Manifest) -> Model<'m> {
        match self.known(&manifest.paper.slug) {
            Some(parsed) => parsed.model.for_copy(manifest),
            None => Model::new(manifest),
        }
    }

    /// Discards a loaded paper, so that its next use sees a new confirmation.
    pub(crate) fn forget(&self, slug: &str) {
        let mut known = self.loaded.lock().unwrap_or_else(PoisonError::into_inner);
        known.remove(slug);
    }

    /// Loads and validates one paper.
    pub fn load_one(&self, slug: &str) -> Result<LoadedPaper> {
        self.parsed_one(slug).map(ParsedPaper::into_loaded)
    }

    /// Returns the model of one paper.
    pub(crate) fn parsed_one(&self, slug: &str) -> Result<ParsedPaper> {
        let mut loaded = self.parsed(&[slug.to_owned()])?;
        loaded
            .pop()
            .ok_or_else(|| UsageError(self.unknown_paper(slug)).into())
    }

    /// Loads a paper's code with a generated manifest instead of the one on disk.
    pub fn load_generated(&self, slug: &str, manifest: &str) -> Result<LoadedPaper> {
        let Some(paper) = self.papers().iter().find(|paper| paper.slug == slug) else {
            return usage_error(self.unknown_paper(slug));
        };
        let datasets = Datasets::new(self.datasets()).names();
        let parsed = self.parse(paper, manifest.to_owned(), &datasets);
        let (paper, model) = parsed.or_else(usage_error)?;
        let manifest = model.into();
        Ok(LoadedPaper { paper, manifest })
    }

    /// Validates a manifest against a paper's code.
    fn parse(
        &self,
        paper: &Paper,
        text: String,
        datasets: &[String],
    ) -> Result<(Paper, Model<'static>), String> {
        let mut paper = *paper;
        if paper.manifest != text {
            paper.manifest = self.intern(text);
        }
        let model = Model::check(&paper, &self.manifest_name(paper.slug), datasets)
            .map_err(|diagnostics| diagnostics.to_string())?;
        Ok((paper, self.with_table(model, &paper, None)?))
    }

    /// Completes a valid manifest with the runs of its study's table, if it has one.
    pub(crate) fn with_table<'m>(
        &self,
        model: Model<'m>,
        paper: &Paper,
        extension: Option<(&str, &str)>,
    ) -> Result<Model<'m>, String> {
        let is_table = |_: &_| model.study().is_some_and(Study::is_imported);
        let Some(program) = self.papers.program(paper.slug).filter(is_table) else {
            return Ok(model);
        };
        program.facts()?;
        let imported = program
            .imported()
            .ok_or("[study] has changed; open the project again")?;
        manifest::check_imported(paper, &self.manifest_name(paper.slug), extension, imported)
            .map(|manifest| Model::new(&manifest).into_owned())
            .map_err(|diagnostics| diagnostics.to_string())
    }

    /// Returns the text with the static lifetime that [`Paper`] requires.
    fn intern(&self, text: String) -> &'static str {
        let mut texts = self.texts.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = texts.iter().find(|known| **known == text) {
            return known;
        }
        let leaked = &*text.leak();
        texts.push(leaked);
        leaked
    }

    /// Returns the named papers, or all.
    fn named_papers(&self, slugs: &[String]) -> Result<Vec<&Paper>> {
        if let Some(slug) = slugs.iter().find(|slug| !self.has_paper(slug)) {
            return usage_error(self.unknown_paper(slug));
        }
        let wanted =
            |paper: &&Paper| slugs.is_empty() || slugs.iter().any(|slug| slug == paper.slug);
        Ok(self.papers().iter().filter(wanted).collect())
    }

    fn unknown_paper(&self, slug: &str) -> String {
        let known: Vec<&str> = self.papers().iter().map(|paper| paper.slug).collect();
        let text = unknown("paper", slug, &known);
        // Slugs are lower case, while claim ids start with a capital.
        if slug.starts_with(|c: char| c.is_ascii_uppercase()) {
            format!("{text}; a claim is `--claim {slug}`")
        } else {
            text
        }
    }
}

/// Reads a manifest together with the files that it includes.
fn whole_manifest(path: &Path) -> Result<String, String> {
    manifest::join_files(manifest_text(path)?, |name| {
        let text = manifest_text(&path.with_file_name(name));
        text.map_err(|problem| format!("its included file {name}: {problem}"))
    })
}

/// Reads one file of a manifest as UTF-8.
fn manifest_text(path: &Path) -> Result<String, String> {
    let bytes =
        user_file::read(&path.to_string_lossy()).map_err(|problem| match fs::read_link(path) {
            Ok(target) if !path.exists() => {
                format!("is a link to {}, which does not exist", target.display())
            }
            _ => problem,
        })?;
    let text = user_file::decoded(&bytes).map(str::to_owned);
    let is_utf16 = matches!(bytes[..], [0xff, 0xfe, ..] | [0xfe, 0xff, ..]);
    text.map_err(|problem| match invalid_excerpt(&bytes) {
        Some(words) if !is_utf16 => {
            format!("{problem}: `{words}`; save the file as UTF-8")
        }
        _ => problem,
    })
}

/// Returns the text around the first invalid UTF-8 byte.
fn invalid_excerpt(bytes: &[u8]) -> Option<String> {
    const CONTEXT: usize = 16;
    let start = std::str::from_utf8(bytes).err()?.valid_up_to();
    let before = String::from_utf8_lossy(&bytes[..start]);
    let after = String::from_utf8_lossy(&bytes[start..]);
    let before: Vec<char> = before
        .lines()
        .next_back()
        .filter(|_| !before.ends_with('\n'))
        .unwrap_or_default()
        .chars()
        .collect();
    let before = &before[before.len().saturating_sub(CONTEXT)..];
    let after = after.lines().next()?.chars().take(CONTEXT);
    Some(before.iter().copied().chain(after).collect())
}

/// Returns the named experiment, or a usage error that lists the experiments.
pub fn experiment<'a>(manifest: &'a Manifest, name: &str) -> Result<&'a ExperimentSpec> {
    let unknown = || {
        let specs = manifest.experiments.iter();
        let known: Vec<&str> = specs.map(|spec| spec.name.as_str()).collect();
        UsageError(unknown("experiment", name, &known))
    };
    Ok(manifest.experiment(name).ok_or_else(unknown)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_manifest_that_is_no_text_is_named_with_its_line() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("paper.toml");
        let problem = |bytes: &[u8]| {
            fs::write(&path, bytes).expect("written");
            manifest_text(&path).expect_err("no text")
        };
        assert_eq!(
            problem(b"schema = 2\npaper = { authors = [\"J. M\xfcller\"], year = 2020 }\n"),
            "line 2: not text in UTF-8: `authors = [\"J. M\u{fffd}ller\"], year = `; save the file as UTF-8"
        );
        assert!(problem(b"1\n\xfc\n").starts_with("line 2: not text in UTF-8: `\u{fffd}`"));
        assert!(problem(b"\xff\xfes\0").contains("UTF-16"));
        fs::write(&path, b"\xef\xbb\xbfschema = 2\n").expect("written");
        assert_eq!(manifest_text(&path), Ok("schema = 2\n".to_owned()));
        fs::remove_file(&path).expect("removed");
        std::os::unix::fs::symlink("gone.toml", &path).expect("a link");
        let problem = manifest_text(&path).expect_err("no file");
        assert_eq!(problem, "is a link to gone.toml, which does not exist");
    }
}
