//! The paths of a project's manifests, datasets, cache and reports.

use std::path::{Path, PathBuf};

use harness_core::Size;

use super::Project;
use super::release::Installation;

impl Project {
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
}
