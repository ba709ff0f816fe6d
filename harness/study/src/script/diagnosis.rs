//! Words the failure of a run, with the script's own error and a command that repeats it.

use std::fs;

use harness_core::shell;
use harness_scheduler::ProgramFailure;

use super::{Script, launch};
use crate::failure::Failure;
use crate::log::tail;
use crate::run_folder::{Call, RunFolder};

/// Errors that no setting causes by diverging, in lower case.
const MISTAKES: [&str; 7] = [
    "modulenotfounderror",
    "importerror",
    "syntaxerror",
    "no space left",
    "command not found",
    "error: unrecognized arguments",
    "error: argument",
];

impl Script {
    /// Tells a possible divergence from a mistake, and adds the cause if isolation is to blame.
    pub(super) fn diagnose(&self, crash: &str, run: &RunFolder, call: &Call) -> Failure {
        let last_lines = self.last_lines(run);
        let error = last_lines.lines().rev().take(3).collect::<String>();
        let has = |text: &str| error.to_lowercase().contains(text);
        let lacks_file =
            has("no such file") || has("filenotfound") || has("not found") || has("not exist");
        let is_managed = self
            .study
            .command
            .iter()
            .any(|word| word == "uv" || word == "poetry");

        let hint = if has("address already in use") {
            Some("its port is in use, so let the script choose a free one".to_owned())
        } else if has("invalid device ordinal") || has("but your machine only has") {
            Some("each run sees one GPU; to give it all of them, add `devices = []` to [study] and pass `--jobs 1`".to_owned())
        } else if has("modulenotfounderror") && is_managed {
            Some("runs install nothing, so install the project by hand, into `.venv`".to_owned())
        } else if lacks_file && let Some(name) = self.omitted_in(&error) {
            Some(format!(
                "`{name}` is left out of each run's copy, so list the files that the script needs in `sources`"
            ))
        } else {
            None
        };

        let is_mistake = hint.is_some() || MISTAKES.iter().any(|mistake| has(mistake));
        let cause = hint.map_or_else(|| crash.to_owned(), |hint| format!("{crash}; {hint}"));
        let failure = Box::new(ProgramFailure::new(cause));
        let failure = if is_mistake {
            Failure::Broken(failure)
        } else {
            Failure::Crash(failure)
        };
        self.with_details(failure, run, call)
    }

    /// Returns a folder or leftover that a text mentions, and that runs do not see.
    fn omitted_in(&self, text: &str) -> Option<String> {
        for folder in &self.listing.omitted {
            let name = folder.display().to_string();
            if text.contains(&format!("{name}/")) {
                return Some(name);
            }
        }

        self.state()
            .leftovers
            .iter()
            .find(|series| {
                let start = series.split('*').next().unwrap_or_default();
                !start.is_empty() && text.contains(start)
            })
            .cloned()
    }

    fn last_lines(&self, run: &RunFolder) -> String {
        let base = run.0.join(launch::COPY);
        let log = String::from_utf8_lossy(&fs::read(run.log()).unwrap_or_default())
            .replace(&format!("{}/", self.listing.directory(&base).display()), "")
            .replace(&*base.to_string_lossy(), "…")
            .replace(&*run.out().to_string_lossy(), "{out}");
        tail(log.as_bytes())
    }

    /// Adds a run's command and the path of its log to a failure, and its last lines if they may show the cause.
    pub(super) fn with_details(
        &self,
        mut failure: Failure,
        run: &RunFolder,
        call: &Call,
    ) -> Failure {
        let details = match &mut failure {
            Failure::Interrupted | Failure::Halted(_) => return failure,
            Failure::Fatal(details) => details,
            Failure::Crash(details) | Failure::Broken(details) | Failure::Unreadable(details) => {
                details.output = self.last_lines(run);
                details
            }
        };

        let folder = shell::quoted(&self.listing.root.to_string_lossy());
        let command = shell::join(&launch::command(run, call));
        details.command = Some(format!("(cd {folder} && {command})"));
        details.log = Some(run.log());
        failure
    }
}
