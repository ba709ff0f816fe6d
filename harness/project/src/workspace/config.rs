//! The settings with which a project is opened.

use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;

use harness_core::Paper;
use harness_scheduler::BuildFacts;

use crate::workspace::observer::{Observer, Silent};
use crate::workspace::plugin::Plugin;

/// The files of a repository, embedded in the program that was built from it.
#[derive(Clone, Copy, Debug)]
pub struct Release {
    /// A gzipped tar archive. It need not contain manifests, which are compiled into the papers.
    pub files: &'static [u8],
    /// The URL of the repository; empty if unknown.
    pub repository: &'static str,
    /// The commit that the program was built from; empty if unknown.
    pub revision: &'static str,
}

/// The compiled papers and the options with which to open a [`Project`](crate::Project).
#[derive(Clone)]
#[non_exhaustive]
pub struct Config {
    /// The papers compiled into the program.
    pub papers: Vec<&'static Paper>,
    /// Digests of their sources, from `harness_build::state_facts`. With
    /// [`BuildFacts::UNSTATED`], results are not cached between operations.
    pub facts: BuildFacts,
    /// The features beyond papers; none by default. `harness_cli::plugins()` returns those of studies and races.
    pub plugins: Vec<&'static dyn Plugin>,
    /// The files to work on if [`Project::discover`](crate::Project::discover) finds no project.
    pub release: Option<Release>,
    /// The folder of the result cache; `runs/` in the project by default.
    pub store: Option<PathBuf>,
    /// Receives messages and progress; silent by default.
    pub observer: Arc<dyn Observer>,
}

impl Config {
    /// Creates the default settings for a program's papers.
    pub fn new(papers: &[&'static Paper], facts: BuildFacts) -> Self {
        Self {
            papers: papers.to_vec(),
            facts,
            plugins: Vec::new(),
            release: None,
            store: None,
            observer: Arc::new(Silent::default()),
        }
    }
}

impl fmt::Debug for Config {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let slugs: Vec<&str> = self.papers.iter().map(|paper| paper.slug).collect();
        f.debug_struct("Config")
            .field("papers", &slugs)
            .field("plugins", &self.plugins)
            .field("store", &self.store)
            .finish_non_exhaustive()
    }
}
