//! The global options and the project of one invocation.

pub(crate) mod plugin;

use std::cell::OnceCell;
use std::path::PathBuf;
use std::sync::Arc;

use anyhow::Result;
use harness_project::{Config, Project};
use serde_json::Value;

use self::plugin::CommandPlugin;
use crate::args::GlobalOptions;
use crate::progress::TerminalObserver;
use crate::rebuild::Record;
use crate::{call, output, remedies};

/// A program's configuration and plug-ins.
pub(crate) struct Program {
    pub(crate) config: Config,
    pub(crate) plugins: &'static [&'static dyn CommandPlugin],
    pub(crate) is_partial: bool,
}

/// The state that every command receives.
#[expect(clippy::struct_excessive_bools, reason = "the options are independent")]
pub struct Session {
    pub(crate) quiet: bool,
    pub(crate) verbose: bool,
    /// Whether results are printed as JSON.
    pub json: bool,
    /// The settings with which the project is opened.
    pub config: Config,
    pub(crate) plugins: &'static [&'static dyn CommandPlugin],
    /// Whether this is the program with only the core papers, which hands other commands over.
    pub(crate) is_partial: bool,
    root: Option<PathBuf>,
    project: OnceCell<Project>,
    /// The program's sources, if they must still be compared with the project's.
    unchecked: Option<Record>,
}

impl Session {
    pub(crate) fn new(common: GlobalOptions, program: Program, unchecked: Option<Record>) -> Self {
        let GlobalOptions {
            root,
            store,
            quiet,
            verbose,
            json,
        } = common;
        let Program {
            mut config,
            plugins,
            is_partial,
        } = program;
        config.plugins = plugins.iter().map(|plugin| *plugin as _).collect();
        remedies::set_options(root.as_deref(), store.as_deref());
        config.store = store;
        config.observer = Arc::new(TerminalObserver { quiet, json });
        Self {
            quiet,
            verbose,
            json,
            config,
            plugins,
            is_partial,
            root,
            project: OnceCell::new(),
            unchecked,
        }
    }

    /// Returns the project, which is opened on first use.
    pub fn project(&self) -> Result<&Project> {
        if let Some(project) = self.project.get() {
            return Ok(project);
        }

        let project = match &self.root {
            Some(root) => Project::open(root, self.config.clone())?,
            None => Project::discover(self.config.clone())?,
        };
        // This comes first, because its advice must not be adapted to name the outdated program.
        if let Some(record) = &self.unchecked {
            record.require_current(&project)?;
        }
        if !self.json
            && let Some(typed) = call::typed()
        {
            call::set(&typed);
        } else if project.is_release() {
            call::set("reproduce");
        }
        Ok(self.project.get_or_init(|| project))
    }

    /// Prints a command's result as JSON or as text, or not at all in quiet mode.
    pub fn print_result(&self, value: &Value, text: &str) -> Result<()> {
        if self.json {
            output::json(value)
        } else if self.quiet {
            Ok(())
        } else {
            output::line(text)
        }
    }
}
