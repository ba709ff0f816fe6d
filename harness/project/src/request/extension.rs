//! `--with FILE.toml`: extends a paper's manifest.

use std::path::PathBuf;

use anyhow::Result;
use harness_core::manifest::{
    AxisValues, Extends, Manifest, Options, can_extend, extends, plugin_table,
};
use harness_core::{Paper, Size, grid, user_file};
use harness_scheduler::Datasets;

use crate::error::usage_error;
use crate::workspace::Project;

/// A file that adds to or overrides parts of a manifest.
#[derive(Clone, Debug)]
pub struct Extension {
    pub(crate) path: PathBuf,
    pub(crate) text: String,
    pub(crate) extends: Extends,
}

impl Extension {
    /// Reads an extension from a file. Read it again to pick up edits.
    pub fn read(path: &str) -> Result<Self, String> {
        let text = user_file::text(path)?;
        Ok(Self {
            path: path.into(),
            extends: extends(&text),
            text,
        })
    }

    /// Returns the slug of the paper that the file names.
    pub(crate) fn paper(&self) -> Result<String> {
        if self.extends.paper.is_empty() {
            let path = self.path.display();
            return usage_error(format!(
                "{path} names no paper; add `paper.slug = \"…\"` to it"
            ));
        }
        Ok(self.extends.paper.clone())
    }

    /// Returns the paper's manifest with this file applied. The file may rely on the values in `set`.
    pub(super) fn apply_to(
        &self,
        project: &Project,
        paper: &Paper,
        set: &[AxisValues],
        is_replay: bool,
    ) -> Result<Manifest> {
        let own = project.manifest_name(paper.slug);
        let path = self.path.display().to_string();
        if let Some(table) = plugin_table(&self.text)
            && !can_extend(table)
        {
            return usage_error(format!(
                "{path}: [{table}] cannot be overridden; edit {own}, or use --set"
            ));
        }

        let datasets = Datasets::new(project.datasets()).names();
        let options = Options {
            // Today's code need not accept the manifest of a stored run.
            datasets: (!is_replay).then_some(&datasets),
            extension: Some((&path, &self.text)),
            set,
            ..Options::default()
        };
        project.check_manifest(paper, options).or_else(usage_error)
    }

    /// Returns the experiments that the file changes, directly or through a claim. Empty means all.
    pub(crate) fn affected_experiments(&self, manifest: &Manifest) -> Vec<String> {
        let claims = manifest
            .claims
            .iter()
            .filter(|claim| self.extends.claims.contains(&claim.id));
        let read = claims
            .flat_map(|claim| &claim.tests)
            .map(|test| test.experiment.clone());
        read.chain(self.extends.experiments.iter().cloned())
            .collect()
    }
}

/// The result of validating a file for `run --with`.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct CheckedExtension {
    /// The paper, experiments and claims that the file changes.
    pub extends: Extends,
    /// The number of cells at size quick.
    pub cells: usize,
}

impl Project {
    /// Validates a file for `run --with` against the paper that it names.
    pub fn check_extension(&self, path: &str) -> Result<CheckedExtension> {
        let read = Extension::read(path);
        let extension = read.or_else(|error| usage_error(format!("{path}: {error}")))?;
        let loaded = self.load_one(&extension.paper()?)?;
        let is_replay = false;
        let manifest = extension.apply_to(self, &loaded.paper, &[], is_replay)?;
        Ok(CheckedExtension {
            cells: grid::cells(&manifest, Size::Quick).len(),
            extends: extension.extends,
        })
    }
}
