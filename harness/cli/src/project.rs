//! Where things are, and the papers with their manifests as they stand on disk.

use std::collections::BTreeMap;
use std::fmt;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use anyhow::{Context as _, Result};
use harness_core::manifest::{self, ExperimentSpec, Manifest};
use harness_core::{Paper, Size, user_file};
use harness_engine::{Datasets, par_map};
use harness_report::JudgedSeeds;

use crate::outline::Outline;
use crate::program::{self, papers as registered};
use crate::provenance;
use crate::release::Places;

/// An error in what the user gave: exit code 2.
#[derive(Debug)]
pub(crate) struct WrongInput(pub(crate) String);

impl fmt::Display for WrongInput {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for WrongInput {}

/// Fails with a [`WrongInput`].
pub(crate) fn wrong<T>(message: impl Into<String>) -> Result<T> {
    Err(WrongInput(message.into()).into())
}

/// By paper and size; `None` where claims were not measured under other root seeds.
type KnownSeeds = BTreeMap<(String, Size), Option<Arc<JudgedSeeds>>>;

/// The repository's folder.
#[derive(Debug)]
pub(crate) struct Project {
    /// Where manifests, data sets and committed reports are.
    pub(crate) root: PathBuf,
    /// Where an installed program writes if the user has no project; else it writes into `root`.
    pub(crate) places: Option<Places>,
    /// Papers whose manifests have been read and are valid, by slug.
    loaded: Mutex<BTreeMap<&'static str, LoadedPaper>>,
    /// What claims were found to be under other root seeds, by paper and size; see `judged_seeds`.
    pub(crate) judged_seeds: Mutex<KnownSeeds>,
}

/// A paper and its validated manifest.
#[derive(Clone, Debug)]
pub(crate) struct LoadedPaper {
    /// The code, with the text of `paper.toml` as it stands on disk.
    pub(crate) paper: Paper,
    pub(crate) manifest: Manifest,
}

impl Project {
    /// The folder given, or the nearest one above the current folder with papers, or what an installed
    /// program carries.
    pub(crate) fn find(given: Option<&Path>) -> Result<Self> {
        if let Some(root) = given {
            if program::is_project(root) {
                return Self::new(root, None);
            }
            return wrong(format!("--root {}: no papers there", root.display()));
        }
        let here = std::env::current_dir().context("cannot tell the current folder")?;
        if let Some(root) = here.ancestors().find(|path| program::is_project(path)) {
            return Self::new(root, None);
        }
        let Some(places) = Places::open(&here)? else {
            return wrong(format!(
                "no papers in {} or above it: neither papers/*/paper.toml nor a paper.toml with \
                 [worker]; run inside a project or give --root",
                here.display()
            ));
        };
        Self::new(&places.release.clone(), Some(places))
    }

    /// As [`Self::find`], for a command that changes the project itself.
    pub(crate) fn find_own(given: Option<&Path>, command: &str) -> Result<Self> {
        let project = Self::find(given)?;
        match project.places {
            None => Ok(project),
            Some(_) => wrong(format!(
                "`{command}` is for a clone of the repository or a project of your own, and there is \
                 none here"
            )),
        }
    }

    fn new(root: &Path, places: Option<Places>) -> Result<Self> {
        program::look(root, places.is_some())?;
        Ok(Self {
            root: root.to_owned(),
            places,
            loaded: Mutex::default(),
            judged_seeds: Mutex::default(),
        })
    }

    /// The name of a paper's manifest, as messages show it.
    pub(crate) fn manifest_name(&self, slug: &str) -> String {
        let file = program::manifest_file(&self.root, slug);
        let name = file.strip_prefix(&self.root).unwrap_or(&file);
        name.display().to_string()
    }

    /// The folder of the data sets.
    pub(crate) fn datasets(&self) -> PathBuf {
        self.root.join("datasets")
    }

    /// The folder of the run store: the one given, or the repository's.
    pub(crate) fn store(&self, given: Option<&Path>) -> PathBuf {
        let places = self.places.as_ref();
        let own = || places.map_or_else(|| self.root.join("runs"), Places::store);
        given.map_or_else(own, Path::to_owned)
    }

    /// The folder of the committed reports of one size.
    pub(crate) fn reports(&self, size: Size) -> PathBuf {
        self.root.join("reports").join(size.name())
    }

    /// Where runs of the papers' own cells are reported: over the committed reports, in a project.
    pub(crate) fn own_reports(&self, size: Size) -> PathBuf {
        match &self.places {
            Some(places) => places.reports.join(size.name()),
            None => self.reports(size),
        }
    }

    /// The folder that `scratch` stands in, with the reports of all other runs.
    pub(crate) fn above_scratch(&self) -> &Path {
        let places = self.places.as_ref();
        places.map_or(&self.root, |places| &places.reports)
    }

    /// The reports of all other runs of one size.
    pub(crate) fn scratch(&self, size: Size) -> PathBuf {
        self.above_scratch().join("scratch").join(size.name())
    }

    /// Where the website is made unless the user says where.
    pub(crate) fn site(&self) -> PathBuf {
        let places = self.places.as_ref();
        places.map_or_else(|| self.root.join("scratch/site"), Places::site)
    }

    /// The commit of the sources and whether files differ from it, as [`provenance::revision`] gives it.
    pub(crate) fn revision(&self) -> (String, bool) {
        match crate::release::carried() {
            Some(release) if self.places.is_some() => (release.revision.to_owned(), false),
            _ => provenance::revision(&self.root),
        }
    }

    /// What papers (all if none is named) say of themselves, in the registry's order; nothing else of their
    /// manifests is checked.
    pub(crate) fn outlines(&self, slugs: &[String]) -> Result<Vec<(&'static str, Outline)>> {
        let (mut outlines, mut unreadable) = (Vec::new(), Vec::new());
        for paper in known(slugs)? {
            let file = program::manifest_file(&self.root, paper.slug);
            let text = manifest_text(&file).unwrap_or_default();
            match toml::from_str(&text) {
                Ok(outline) => outlines.push((paper.slug, outline)),
                Err(_) => unreadable.push(paper.slug.to_owned()),
            }
        }
        // Whoever checks them says what is wrong.
        if !unreadable.is_empty() {
            self.load(&unreadable)?;
        }
        Ok(outlines)
    }

    /// Papers by slug (all if none is named), in the registry's order, with valid manifests.
    pub(crate) fn load(&self, slugs: &[String]) -> Result<Vec<LoadedPaper>> {
        let wanted = known(slugs)?;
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
            wrong(problems.join("\n"))
        }
    }

    /// One paper's manifest from the disk, or what is wrong with it. Read once in the life of the
    /// process: all that is said of one run is said of one manifest.
    fn read(&self, paper: &Paper, datasets: &[String]) -> Result<LoadedPaper, String> {
        let known = |papers: &BTreeMap<_, LoadedPaper>| papers.get(paper.slug).cloned();
        if let Some(loaded) = known(&self.loaded.lock().unwrap_or_else(PoisonError::into_inner)) {
            return Ok(loaded);
        }
        let file = self.manifest_name(paper.slug);
        let text = manifest_text(&self.root.join(&file))
            .map_err(|problem| format!("{file}: {problem}"))?;
        let paper = Paper {
            // Nothing is gained by giving it back.
            manifest: text.leak(),
            ..*paper
        };
        let manifest = manifest::check(&paper, &file, datasets)
            .map_err(|diagnostics| diagnostics.to_string())?;
        let loaded = LoadedPaper { paper, manifest };
        let mut known = self.loaded.lock().unwrap_or_else(PoisonError::into_inner);
        known.insert(paper.slug, loaded.clone());
        Ok(loaded)
    }

    /// The one paper of a slug.
    pub(crate) fn load_one(&self, slug: &str) -> Result<LoadedPaper> {
        let mut loaded = self.load(&[slug.to_owned()])?;
        loaded
            .pop()
            .ok_or_else(|| WrongInput(unknown_paper(slug)).into())
    }
}

/// The text of a manifest, or why it has none.
fn manifest_text(path: &Path) -> Result<String, String> {
    let bytes =
        user_file::read(&path.to_string_lossy()).map_err(|problem| match fs::read_link(path) {
            Ok(target) if !path.exists() => {
                format!("is a link to {}, which is not there", target.display())
            }
            _ => problem,
        })?;
    let text = user_file::decoded(&bytes).map(str::to_owned);
    text.map_err(|problem| match undecoded(&bytes) {
        Some(words) if problem.starts_with("line ") => {
            format!("{problem}: `{words}`; save the file as UTF-8")
        }
        _ => problem,
    })
}

/// The first place that is not UTF-8, with what stands around it on its line.
fn undecoded(bytes: &[u8]) -> Option<String> {
    const AROUND: usize = 16;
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
    let before = &before[before.len().saturating_sub(AROUND)..];
    let after = after.lines().next()?.chars().take(AROUND);
    Some(before.iter().copied().chain(after).collect())
}

/// The papers of these slugs, or all if none is given.
fn known(slugs: &[String]) -> Result<Vec<&'static Paper>> {
    let is_registered = |slug: &&String| registered().iter().any(|paper| paper.slug == **slug);
    if let Some(slug) = slugs.iter().find(|slug| !is_registered(slug)) {
        return wrong(unknown_paper(slug));
    }
    let wanted = |paper: &&Paper| slugs.is_empty() || slugs.iter().any(|slug| slug == paper.slug);
    Ok(registered().iter().copied().filter(wanted).collect())
}

fn unknown_paper(slug: &str) -> String {
    let known: Vec<&str> = registered().iter().map(|paper| paper.slug).collect();
    let text = unknown("paper", slug, &known);
    // No slug has a capital letter, and claims begin with one.
    if slug.starts_with(|c: char| c.is_ascii_uppercase()) {
        format!("{text}; a claim is `--claim {slug}`")
    } else {
        text
    }
}

/// The experiment of a name, or which there are.
pub(crate) fn experiment<'a>(manifest: &'a Manifest, name: &str) -> Result<&'a ExperimentSpec> {
    let unknown = || {
        let specs = manifest.experiments.iter();
        let known: Vec<&str> = specs.map(|spec| spec.name.as_str()).collect();
        WrongInput(unknown("experiment", name, &known))
    };
    Ok(manifest.experiment(name).ok_or_else(unknown)?)
}

/// More names than these are no help.
const MOST_SHOWN: usize = 40;

/// `unknown paper `x`; did you mean `y`? allowed: …`.
pub(crate) fn unknown(kind: &str, given: &str, allowed: &[&str]) -> String {
    let near = harness_core::diagnostics::nearest(given, allowed.iter().copied());
    let hint = near
        .map(|name| format!("did you mean `{name}`? "))
        .unwrap_or_default();
    let (shown, rest) = allowed.split_at(allowed.len().min(MOST_SHOWN));
    let rest = match rest.len() {
        0 => String::new(),
        count => format!(" and {count} more"),
    };
    let shown = shown.join(", ");
    format!("unknown {kind} `{given}`; {hint}allowed: {shown}{rest}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_manifest_that_is_no_text_is_named_with_its_line() {
        let folder = harness_testkit::tempfile::tempdir().expect("a folder");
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
        assert_eq!(problem, "is a link to gone.toml, which is not there");
    }
}
