//! Hands a command from the program with only the core papers over to the whole one, if it needs the others.

use std::os::unix::process::CommandExt as _;
use std::{env, process};

use anyhow::{Context as _, Result};
use harness_core::manifest;
use harness_project::{Project, usage_error};

use crate::args::Command;
use crate::call;
use crate::commands::check::is_file;
use crate::session::Session;

/// Cargo's arguments that start the whole program.
const RUN_WHOLE_PROGRAM: &str = "run --release -p reproduce --bin reproduce --";

/// Returns if this program gives the same answer as the whole one. Otherwise the launcher or Cargo, whichever started
/// this process, replaces it.
pub(crate) fn hand_over_if_incomplete(session: &Session, command: &Command) -> Result<()> {
    if is_complete(session.project()?, command) {
        return Ok(());
    }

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

/// Returns whether a command needs neither another paper nor the files that the whole program embeds.
fn is_complete(project: &Project, command: &Command) -> bool {
    // This parses a manifest, so it is asked last.
    let is_study = || {
        let mut papers = project.papers().iter();
        papers.all(|paper| manifest::study(paper.manifest).is_some())
    };
    let has = |name: &String| name != "all" && !project.needs_uncompiled(name);
    // An empty list selects every paper.
    let has_all = |names: &[String]| !names.is_empty() && names.iter().all(has);

    match command {
        Command::New(new) => new.command.is_some() || new.results.is_some(),
        Command::Completions { .. } | Command::Submit(_) => false,
        _ if project.uncompiled_slugs().next().is_none() && is_study() => true,
        // A paper in another language may read the embedded datasets.
        _ if !project.has_core_paper() => false,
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
        Command::Clean { papers, stale } => !stale && papers.iter().all(has),
        Command::Status { .. } | Command::Data { .. } => true,
        _ => false,
    }
}
