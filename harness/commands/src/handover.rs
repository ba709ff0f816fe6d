//! Hands a command from the program with only the core papers over to the whole one, if it needs other papers or
//! a plug-in.

use std::os::unix::process::CommandExt as _;
use std::{env, process};

use anyhow::{Context as _, Result};
use harness_project::{Project, usage_error};

use crate::args::Command;
use crate::call;
use crate::commands::check::is_file;
use crate::session::Session;

/// Cargo's arguments that start the whole program.
const RUN_WHOLE_PROGRAM: &str = "run --release -p reproduce --bin reproduce --";

/// The folders of a store in which plug-ins save runs. Only they can tell which files are theirs.
const SAVED_RUNS: [&str; 2] = ["script-runs", "trials"];

/// Returns if this program gives the same answer as the whole one, and otherwise hands over.
pub(crate) fn hand_over_if_incomplete(session: &Session, command: &Command) -> Result<()> {
    if is_complete(session.project()?, command) {
        return Ok(());
    }
    hand_over()
}

/// Replaces this process by the launcher or Cargo, whichever started it.
pub(crate) fn hand_over() -> Result<()> {
    let arguments = env::args_os().skip(1);
    if call::launcher().is_some() {
        let mut launcher = process::Command::new("bash");
        launcher.args(["reproduce/launch", "--all-papers"]);
        return Err(launcher.args(arguments).exec()).context("cannot start reproduce/launch");
    }
    if let Some(cargo) = call::cargo() {
        let mut cargo = process::Command::new(cargo);
        cargo.args(RUN_WHOLE_PROGRAM.split(' '));
        return Err(cargo.args(arguments).exec()).context("cannot start Cargo");
    }

    let words: Vec<_> = arguments.map(|word| word.display().to_string()).collect();
    usage_error(format!(
        "this program has only the core papers; run `cargo reproduce {}`",
        shlex::try_join(words.iter().map(String::as_str))?
    ))
}

/// Returns whether a command needs no other paper, no plug-in and none of the files that the whole program embeds.
fn is_complete(project: &Project, command: &Command) -> bool {
    let has = |name: &String| name != "all" && !project.needs_uncompiled(name);
    // An empty list selects every paper.
    let has_all = |names: &[String]| !names.is_empty() && names.iter().all(has);

    match command {
        // A paper in another language may read the embedded datasets.
        _ if !project.has_core_paper() => false,
        // The overview and the site cover every paper of the project.
        _ if project.lacks_plugin() => false,
        Command::Run(run) => has_all(&run.papers),
        Command::Verify(verify) => has_all(&verify.papers),
        // `--fix` renews pages that list every paper, and a file for `--with` may extend any of them.
        Command::Check(check) => {
            !check.fix && has_all(&check.papers) && !check.papers.iter().any(|name| is_file(name))
        }
        Command::List { papers: names }
        | Command::Report { papers: names, .. }
        | Command::Compare { reports: names, .. } => has_all(names),
        Command::Show { what, .. } => has(what),
        Command::Open { what } | Command::Explain { what, .. } => what.as_ref().is_some_and(has),
        Command::Export(export) => has(&export.paper),
        Command::Clean { papers, stale } => {
            let has_saved_runs = SAVED_RUNS
                .iter()
                .any(|name| project.store().join(name).exists());
            !stale && papers.iter().all(has) && !(papers.is_empty() && has_saved_runs)
        }
        Command::Status { .. } | Command::Data { .. } => true,
        _ => false,
    }
}
