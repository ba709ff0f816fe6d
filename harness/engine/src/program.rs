//! A paper's external source of results: a worker, or a study's script or table.

use std::panic::{RefUnwindSafe, UnwindSafe};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use harness_core::manifest::{Imported, Study, Worker};
use harness_scheduler::{PaperFacts, Program as Scheduled};

/// A paper's worker program or study, with its contribution to cache keys.
#[derive(Debug)]
pub struct Program {
    slug: &'static str,
    inner: Arc<Scheduled>,
}

impl Program {
    /// Creates the worker of the paper in `folder`. Its sources and versions are read now, but errors are reported
    /// only when a cell is planned. `is_output` identifies the harness's own output folders, which a `*` in
    /// `sources` never matches.
    pub fn new(
        slug: &'static str,
        folder: impl Into<PathBuf>,
        worker: Worker,
        is_output: fn(&Path) -> bool,
    ) -> Self {
        Self::with_output_filter(slug, folder, worker, is_output)
    }

    /// Like [`Self::new`], with a closure, so that the outputs can differ between projects.
    pub fn with_output_filter(
        slug: &'static str,
        folder: impl Into<PathBuf>,
        worker: Worker,
        is_output: impl Fn(&Path) -> bool + Send + Sync + RefUnwindSafe + UnwindSafe + 'static,
    ) -> Self {
        Self::with_study(slug, folder, worker, None, is_output)
    }

    /// Like [`Self::with_output_filter`], but takes the results from a study's script or table if there is one.
    pub fn with_study(
        slug: &'static str,
        folder: impl Into<PathBuf>,
        worker: Worker,
        study: Option<Study>,
        is_output: impl Fn(&Path) -> bool + Send + Sync + RefUnwindSafe + UnwindSafe + 'static,
    ) -> Self {
        let folder = folder.into();
        let inner = Arc::new(match study {
            Some(study) => {
                let source = harness_study::open(slug, &folder, &worker, study, &is_output);
                Scheduled::with_source(slug, folder, worker, source)
            }
            None => Scheduled::new(slug, folder, worker, is_output),
        });
        Self { slug, inner }
    }

    /// Returns the paper's slug.
    pub const fn slug(&self) -> &'static str {
        self.slug
    }

    /// Returns the digests that the paper's cells depend on.
    ///
    /// # Errors
    /// The sources or versions could not be read.
    pub fn facts(&self) -> Result<&PaperFacts, &str> {
        self.inner.facts()
    }

    /// Returns the runs of a study's table, if it could be read.
    pub fn imported(&self) -> Option<&Imported> {
        self.inner.imported()
    }

    /// Returns the worker's version output for reports; empty if it is unavailable.
    pub fn versions(&self) -> String {
        self.inner.versions()
    }
}

impl AsRef<Arc<Scheduled>> for Program {
    fn as_ref(&self) -> &Arc<Scheduled> {
        &self.inner
    }
}
