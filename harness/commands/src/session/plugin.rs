//! The interface through which studies and races join the commands.
//!
//! This crate declares their arguments, so that a program without them still prints the whole help.

use anyhow::Result;
use harness_core::manifest::Manifest;
use harness_project::plugin::Plugin;
use harness_project::{PaperRun, ParsedRequest, Project, RunRequest, usage_error};

use super::Session;
use crate::args::{EntryArguments, RaceArguments};
use crate::exit::Status;

/// The commands and terminal output of a [`Plugin`].
pub trait CommandPlugin: Plugin {
    /// Runs a command; `None` if it belongs to another plug-in.
    fn run(&self, session: &Session, command: PluginCommand<'_>) -> Option<Result<Status>>;

    /// Returns what it adds to the summary of a run of one of its papers.
    fn summarise(
        &self,
        project: &Project,
        request: &ParsedRequest,
        paper: &PaperRun,
    ) -> SummaryParts;

    /// Completes the request of `submit`.
    fn prepare_submission(
        &self,
        _project: &Project,
        request: RunRequest,
        _entries: &EntryArguments,
    ) -> Result<RunRequest> {
        Ok(request)
    }

    /// Returns the papers that `list` leaves out of its table, with the sentence that names them instead.
    fn listed_apart(&self, _project: &Project) -> Option<(Vec<&'static str>, String)> {
        None
    }
}

/// A command that only a plug-in can run.
#[derive(Clone, Copy, Debug)]
pub enum PluginCommand<'a> {
    /// `race`.
    Race(&'a RaceArguments),
    /// `new NAME --race RACE`.
    NewEntry {
        /// The name of the entry's file.
        name: &'a str,
        /// The race's slug.
        race: &'a str,
    },
    /// `new` with `--command` or `--results`.
    NewStudy(NewStudy<'a>),
}

/// The validated arguments of `new` for a study.
#[derive(Clone, Copy, Debug)]
pub struct NewStudy<'a> {
    /// The name of the study and of its folder.
    pub slug: &'a str,
    /// `--title`.
    pub title: Option<&'a str>,
    /// The lines of `[paper]` that follow the title.
    pub links: &'a str,
    /// `--command`.
    pub command: Option<&'a str>,
    /// `--results`.
    pub results: Option<&'a str>,
}

/// A plug-in's lines in the summary of a run.
#[derive(Debug, Default)]
pub struct SummaryParts {
    /// A text that replaces the answer and the verdicts.
    pub replacement: Option<String>,
    /// The lines before the answer.
    pub results: Vec<String>,
    /// The lines after the verdicts.
    pub notes: Vec<String>,
    /// The lines before the report's path.
    pub paths: Vec<String>,
}

impl Session {
    /// Passes a command to its plug-in.
    pub(crate) fn delegate(&self, command: PluginCommand<'_>) -> Result<Status> {
        let status = self
            .plugins
            .iter()
            .find_map(|plugin| plugin.run(self, command));
        status.unwrap_or_else(|| usage_error("this program was built without this command"))
    }

    /// Returns the plug-in of a manifest; `None` for a plain paper.
    pub(crate) fn plugin(
        &self,
        project: &Project,
        manifest: &Manifest,
    ) -> Option<&dyn CommandPlugin> {
        let key = project.plugin(manifest)?.table().key();
        self.plugins
            .iter()
            .copied()
            .find(|plugin| plugin.table().key() == key)
    }
}
