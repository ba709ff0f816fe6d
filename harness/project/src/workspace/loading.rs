//! Loads and validates the manifests of a project's papers, each once.

use std::fs;
use std::sync::{Arc, PoisonError};

use anyhow::Result;
use harness_core::Paper;
use harness_core::manifest::{self, Manifest, Model};
use harness_scheduler::{Datasets, par_map};

use super::manifest_text::whole_manifest;
use super::outline::Outline;
use super::{LoadedPaper, ParsedPaper, Project};
use crate::error::{UsageError, unknown, usage_error};
use crate::records::evidence::{self, on_request};

impl Project {
    /// Returns the outlines of the named papers, or of all, sorted by slug.
    pub fn outlines(&self, slugs: &[String]) -> Result<Vec<(&'static str, Outline)>> {
        let mut outlines = Vec::new();
        let mut unreadable = Vec::new();
        for paper in self.named_papers(slugs)? {
            let file = self.manifest_file(paper.slug);
            let text = whole_manifest(&file).unwrap_or_default();
            let is_runnable = !paper.experiments.is_empty() || manifest::worker(&text).is_some();
            match toml::from_str::<Outline>(&text) {
                Ok(outline) if is_runnable => outlines.push((paper.slug, outline.completed())),
                _ => unreadable.push(paper.slug.to_owned()),
            }
        }

        // Loading them produces the proper error.
        if !unreadable.is_empty() {
            self.parsed(&unreadable)?;
        }
        Ok(outlines)
    }

    /// Loads and validates the named papers, or all, sorted by slug. Experiments that are `on-request` are left out.
    pub fn load(&self, slugs: &[String]) -> Result<Vec<LoadedPaper>> {
        let papers = self.parsed(slugs)?.into_iter();
        Ok(papers.map(ParsedPaper::into_loaded).collect())
    }

    /// Returns the models of the named papers, or of all, sorted by slug.
    pub(crate) fn parsed(&self, slugs: &[String]) -> Result<Vec<ParsedPaper>> {
        let wanted = self.named_papers(&self.expand_core(slugs)?)?;
        let datasets = Datasets::new(self.datasets()).names();

        let mut papers = Vec::new();
        let mut problems = Vec::new();
        for paper in par_map(wanted, |paper| self.read(paper, &datasets)) {
            match paper {
                Ok(paper) => papers.push(paper),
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
    /// longer to read than a short cell takes to run.
    pub(crate) fn load_without_pages(&self, slugs: &[String]) -> Result<Vec<LoadedPaper>> {
        let datasets = Datasets::new(self.datasets()).names();
        let load = |paper| {
            let (paper, model) = self.validate(paper, &datasets).or_else(usage_error)?;
            let manifest = model.into();
            Ok(LoadedPaper { paper, manifest })
        };
        let papers = self.named_papers(&self.expand_core(slugs)?)?;
        papers.into_iter().map(load).collect()
    }

    /// Reads a paper's manifest from disk, and validates it.
    fn validate(
        &self,
        paper: &Paper,
        datasets: &[String],
    ) -> Result<(Paper, Model<'static>), String> {
        let file = self.manifest_name(paper.slug);
        let text = whole_manifest(&self.root.join(&file))
            .map_err(|problem| format!("{file}: {problem}"))?;
        self.parse(paper, text, datasets)
    }

    /// Reads and validates a paper's manifest on first use.
    fn read(&self, paper: &Paper, datasets: &[String]) -> Result<ParsedPaper, String> {
        if let Some(parsed) = self.known(paper.slug) {
            return Ok(parsed);
        }
        if self.papers.folder(paper.slug) == self.root
            && let Some(remedy) = self.papers.renamed_folder()
        {
            self.warn(&format!("warning: {remedy}"));
        }

        let (paper, model) = self.validate(paper, datasets)?;
        let whole = Arc::new(evidence::attach(
            self,
            &paper,
            self.attach_other_files(model),
        )?);
        let model = match whole.on_request().next() {
            Some(_) => Arc::new(on_request::own_model(&self.root, &whole)),
            None => Arc::clone(&whole),
        };
        let parsed = ParsedPaper {
            paper,
            model,
            whole,
        };

        let mut known = self.loaded.lock().unwrap_or_else(PoisonError::into_inner);
        known.insert(paper.slug, parsed.clone());
        Ok(parsed)
    }

    /// Adds what the pages show from outside the manifest: the example, and a race's optional datasets.
    fn attach_other_files(&self, mut model: Model<'static>) -> Model<'static> {
        let example = self
            .manifest_file(&model.paper.slug)
            .with_file_name("EXAMPLE.md");
        if let Ok(example) = fs::read_to_string(example) {
            model = model.annotate(|annotations| annotations.example = example);
        }
        if let Some(mut race) = model.race().filter(|race| !race.is_recorded).cloned() {
            race.optional_datasets = self.optional_datasets(&model);
            model = model.annotate(|annotations| annotations.race = Some(race));
        }
        model
    }

    /// Decides again whether a paper's recorded evidence applies, after its full-size report was replaced. Unlike
    /// [`Self::forget`], this ignores edits of the manifest during the run.
    pub(crate) fn renew_evidence(&self, slug: &str) {
        let Some(mut parsed) = self.known(slug) else {
            return;
        };
        for model in [&mut parsed.model, &mut parsed.whole] {
            *model = Arc::new(evidence::compare_with_report(self, Model::clone(model)));
        }
        let mut known = self.loaded.lock().unwrap_or_else(PoisonError::into_inner);
        known.insert(parsed.slug(), parsed);
    }

    fn optional_datasets(&self, manifest: &Manifest) -> Vec<String> {
        let library = Datasets::new(self.datasets());
        let is_read = |name: &String| {
            manifest
                .experiments
                .iter()
                .any(|spec| spec.datasets.contains(name))
        };
        let mut names = library.names();
        names.retain(|name| is_read(name) && library.meta(name).is_ok_and(|meta| meta.optional));
        names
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

    /// Discards a loaded paper, so that its next use sees new evidence.
    pub(crate) fn forget(&self, slug: &str) {
        let mut known = self.loaded.lock().unwrap_or_else(PoisonError::into_inner);
        known.remove(slug);
    }

    /// Loads and validates one paper.
    pub fn load_one(&self, slug: &str) -> Result<LoadedPaper> {
        self.parsed_one(slug).map(ParsedPaper::into_loaded)
    }

    /// Like [`Self::load_one`], but includes the experiments that run only on request.
    #[doc(hidden)]
    pub fn load_whole(&self, slug: &str) -> Result<LoadedPaper> {
        let ParsedPaper { paper, whole, .. } = self.parsed_one(slug)?;
        let manifest = Manifest::clone(&whole);
        Ok(LoadedPaper { paper, manifest })
    }

    /// Returns the model of one paper.
    pub(crate) fn parsed_one(&self, slug: &str) -> Result<ParsedPaper> {
        let mut papers = self.parsed(&[slug.to_owned()])?;
        papers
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
        if !model.has_imported_runs() {
            return Ok(model);
        }
        let Some(program) = self.papers.program(paper.slug) else {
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
                self.parsed_one(only.slug)?;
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
