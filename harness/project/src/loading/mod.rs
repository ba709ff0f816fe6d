//! Loads and validates the manifests of a project's papers, each once.

pub(crate) mod featured;

use std::fs;
use std::sync::{Arc, PoisonError};

use anyhow::Result;
use harness_core::Paper;
use harness_core::manifest::{self, Manifest, Options};
use harness_scheduler::{Datasets, par_map};

use crate::error::{UsageError, unknown, usage_error};
use crate::records::evidence;
use crate::workspace::manifest_text::{whole_manifest, with_included};
use crate::workspace::outline::Outline;
use crate::workspace::{Loaded, LoadedPaper, Project};

impl Project {
    /// Returns the outlines of the named papers, or of all, sorted by slug.
    pub fn outlines(&self, slugs: &[String]) -> Result<Vec<(&'static str, Outline)>> {
        let mut outlines = Vec::new();
        let mut unreadable = Vec::new();
        for paper in self.named_papers(slugs)? {
            let file = self.manifest_file(paper.slug);
            let text = with_included(&file).unwrap_or_default();
            let is_runnable =
                !paper.experiments.is_empty() || manifest::worker(&text, &self.tables()).is_some();
            match toml::from_str::<Outline>(&text) {
                Ok(outline) if is_runnable => outlines.push((paper.slug, outline.completed())),
                _ => unreadable.push(paper.slug.to_owned()),
            }
        }

        // Loading them produces the proper error.
        if !unreadable.is_empty() {
            self.load(&unreadable)?;
        }
        Ok(outlines)
    }

    /// Loads and validates the named papers, or all, sorted by slug. Experiments that are `on-request` are left out.
    pub fn load(&self, slugs: &[String]) -> Result<Vec<LoadedPaper>> {
        let wanted = self.named_papers(&self.expand_core(slugs)?)?;
        let datasets = Datasets::new(self.datasets()).names();

        let mut papers = Vec::new();
        let mut problems = Vec::new();
        for paper in par_map(wanted, |paper| self.read(paper, &datasets)) {
            match paper {
                Ok(paper) => papers.push(paper.own),
                Err(problem) => problems.push(problem),
            }
        }

        if problems.is_empty() {
            Ok(papers)
        } else {
            usage_error(problems.join("\n"))
        }
    }

    /// Loads and validates the named papers with all their experiments, but without what only pages show. That takes
    /// longer to read than a short cell takes to run. See [`Options::only`].
    pub(crate) fn load_without_pages(
        &self,
        slugs: &[String],
        only: Option<&[String]>,
    ) -> Result<Vec<LoadedPaper>> {
        let datasets = Datasets::new(self.datasets()).names();
        let options = Options {
            only,
            ..Options::with_datasets(&datasets)
        };
        let load = |paper| self.validate(paper, options).or_else(usage_error);
        let papers = self.named_papers(&self.expand_core(slugs)?)?;
        papers.into_iter().map(load).collect()
    }

    /// Reads a paper's manifest from disk, and validates it.
    fn validate(&self, paper: &Paper, options: Options<'_>) -> Result<LoadedPaper, String> {
        let file = self.manifest_name(paper.slug);
        let text = whole_manifest(&self.root.join(&file))
            .map_err(|problem| format!("{file}: {problem}"))?;
        self.parse(paper, text, options)
    }

    /// Reads and validates a paper's manifest on first use.
    fn read(&self, paper: &Paper, datasets: &[String]) -> Result<Loaded, String> {
        if let Some(loaded) = self.known(paper.slug) {
            return Ok(loaded);
        }
        if self.papers.folder(paper.slug) == self.root
            && let Some(remedy) = self.papers.renamed_folder()
        {
            self.warn(&format!("warning: {remedy}"));
        }

        let mut own = self.validate(paper, Options::with_datasets(datasets))?;
        self.attach_other_files(Arc::make_mut(&mut own.manifest));
        let whole = Arc::clone(&own.manifest);
        if whole.on_request().next().is_some() {
            own.manifest = whole.requested(&[]).into();
        }
        own.evidence = evidence::read(self, &own, &whole)?.into();

        let loaded = Loaded { own, whole };
        self.remember(loaded.clone());
        Ok(loaded)
    }

    /// Adds what the pages show from outside the manifest: the example, and whatever its plug-in adds.
    fn attach_other_files(&self, manifest: &mut Manifest) {
        let example = self
            .manifest_file(&manifest.paper.slug)
            .with_file_name("EXAMPLE.md");
        manifest.paper.example = fs::read_to_string(example).unwrap_or_default();
        if let Some(plugin) = self.plugin(manifest) {
            plugin.complete(self, manifest);
        }
    }

    /// Decides again whether a paper's recorded evidence applies, after its full-size report was replaced. Unlike
    /// [`Self::forget`], this ignores edits of the manifest during the run.
    pub(crate) fn renew_evidence(&self, slug: &str) {
        if let Some(mut loaded) = self.known(slug) {
            let own = &mut loaded.own;
            evidence::compare_with_report(self, &own.manifest, Arc::make_mut(&mut own.evidence));
            self.remember(loaded);
        }
    }

    fn known(&self, slug: &str) -> Option<Loaded> {
        let known = self.loaded.lock().unwrap_or_else(PoisonError::into_inner);
        known.get(slug).cloned()
    }

    fn remember(&self, loaded: Loaded) {
        let mut known = self.loaded.lock().unwrap_or_else(PoisonError::into_inner);
        known.insert(loaded.own.slug(), loaded);
    }

    /// Discards a loaded paper, so that its next use sees new evidence.
    pub(crate) fn forget(&self, slug: &str) {
        let mut known = self.loaded.lock().unwrap_or_else(PoisonError::into_inner);
        known.remove(slug);
    }

    /// Loads and validates one paper.
    pub fn load_one(&self, slug: &str) -> Result<LoadedPaper> {
        let paper = self.load(&[slug.to_owned()])?.pop();
        paper.ok_or_else(|| UsageError(self.unknown_paper(slug)).into())
    }

    /// Like [`Self::load_one`], but with the experiments that run only on request, and without evidence.
    pub fn load_whole(&self, slug: &str) -> Result<LoadedPaper> {
        let own = self.load_one(slug)?;
        let whole = self.known(own.slug()).map(|loaded| loaded.whole);
        Ok(LoadedPaper {
            paper: own.paper,
            manifest: whole.unwrap_or(own.manifest),
            evidence: Arc::default(),
        })
    }

    /// Loads a paper's code with a generated manifest instead of the one on disk.
    pub fn load_generated(&self, slug: &str, manifest: &str) -> Result<LoadedPaper> {
        let Some(paper) = self.papers().iter().find(|paper| paper.slug == slug) else {
            return usage_error(self.unknown_paper(slug));
        };
        let datasets = Datasets::new(self.datasets()).names();
        let parsed = self.parse(
            paper,
            manifest.to_owned(),
            Options::with_datasets(&datasets),
        );
        let mut loaded = parsed.or_else(usage_error)?;

        for table in self.tables() {
            table.adopt(Arc::make_mut(&mut loaded.manifest));
        }
        Ok(loaded)
    }

    /// Validates a manifest against a paper's code.
    fn parse(
        &self,
        paper: &Paper,
        text: String,
        options: Options<'_>,
    ) -> Result<LoadedPaper, String> {
        let mut paper = *paper;
        if paper.manifest != text {
            paper.manifest = self.intern(text);
        }
        Ok(LoadedPaper::new(
            paper,
            self.check_manifest(&paper, options)?,
        ))
    }

    /// Validates a paper's manifest, and lets its plug-in revise it.
    pub(crate) fn check_manifest(
        &self,
        paper: &Paper,
        options: Options<'_>,
    ) -> Result<Manifest, String> {
        let file = self.manifest_name(paper.slug);
        let plugins = &self.tables();
        let options = Options { plugins, ..options };
        let check = |options: Options<'_>| {
            manifest::check(paper, &file, options).map_err(|problems| problems.to_string())
        };
        let manifest = check(options)?;
        match self.plugin(&manifest) {
            Some(plugin) => plugin.revise(self, manifest, options, &check),
            None => Ok(manifest),
        }
    }

    /// Returns the text with the static lifetime that [`Paper`] requires.
    pub(crate) fn intern(&self, text: String) -> &'static str {
        let mut texts = self.texts.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = texts.iter().find(|known| **known == text) {
            return known;
        }
        let leaked = &*text.leak();
        texts.push(leaked);
        leaked
    }

    /// Warns if a command takes all built-in papers, although the current folder has a manifest.
    pub(crate) fn warn_of_ignored_manifest(&self, slugs: &[String]) {
        if slugs.is_empty() && self.is_release() && fs::metadata("paper.toml").is_ok() {
            self.warn("paper.toml is ignored, because it has neither [worker] nor [study]; the built-in papers are selected instead");
        }
    }

    /// Returns the named papers, or all.
    fn named_papers(&self, slugs: &[String]) -> Result<Vec<&Paper>> {
        if let Some(slug) = slugs.iter().find(|slug| !self.has_paper(slug)) {
            if let [only] = self.papers() {
                // A syntax error may hide its slug.
                self.load_one(only.slug)?;
            }
            return usage_error(self.unknown_paper(slug));
        }

        let wanted =
            |paper: &&Paper| slugs.is_empty() || slugs.iter().any(|slug| slug == paper.slug);
        Ok(self.papers().iter().filter(wanted).collect())
    }

    fn unknown_paper(&self, slug: &str) -> String {
        if let Some((paper, _)) = slug.split_once('/')
            && self.has_paper(paper)
        {
            return format!(
                "this command takes a whole paper, so write `{paper}`; `{} show {slug}` describes one experiment",
                self.call()
            );
        }

        let compiled = self.papers().iter().map(|paper| paper.slug);
        let others = self.uncompiled_slugs().filter(|other| *other != slug);
        let known: Vec<&str> = compiled.chain(others).collect();
        let text = unknown("paper", slug, &known);
        // Slugs are lower case, while claim ids start with a capital.
        if slug.starts_with(|c: char| c.is_ascii_uppercase()) {
            format!("{text}; a claim is `--claim {slug}`")
        } else {
            text
        }
    }
}
