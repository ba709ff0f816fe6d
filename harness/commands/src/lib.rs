//! The commands that all programs share: arguments, progress, printing and exit codes.
//!
//! Programs call `harness_cli::main`. Only this repository's program with the core papers starts here.

mod abort;
mod args;
mod call;
mod changes;
mod commands;
mod exit;
mod handover;
mod interrupt;
mod looks;
mod output;
mod plot;
mod progress;
mod race;
mod rebuild;
mod remedies;
mod session;
mod shipped;
mod shorthand;
mod statements;
mod status_file;
mod study;
mod summary;
mod suspect;
mod sweep;
mod timing;
mod tuning;
mod verdicts;
mod wrap;

use std::process::ExitCode;

use anyhow::Result;
use clap::FromArgMatches as _;
pub use harness_core::Paper;
use harness_project::{Config, ErrorKind, error_text};
pub use harness_scheduler::{BuildFacts, PaperFacts};

use args::{Arguments, Command};
use exit::Status;
#[doc(hidden)]
pub use harness_compiled::record;
use rebuild::Record;
#[doc(hidden)]
pub use rebuild::with_record;
use session::Session;

/// Expands to the [`BuildFacts`] that the program's build script generated.
///
/// It also checks that the program's crates were compiled from the same text, and records that text's digests.
#[macro_export]
macro_rules! facts {
    () => {
        $crate::with_record(
            include!(concat!(env!("OUT_DIR"), "/build_facts.rs")),
            $crate::record!(),
        )
    };
}

/// Runs the command line, and returns its exit code.
pub fn main(config: Config) -> ExitCode {
    run(config, |_, _| Ok(()))
}

/// Like [`main`], for this repository's program with only the core papers.
pub fn main_core(papers: &'static [&'static Paper], facts: BuildFacts) -> ExitCode {
    run(
        Config::new(papers, facts),
        handover::hand_over_if_incomplete,
    )
}

/// A step before the command, with which the program of the core papers hands over to the whole one.
type Prepare = fn(&Session, &Command) -> Result<()>;

/// Parses the command line, runs the command, and returns its exit code.
fn run(config: Config, prepare: Prepare) -> ExitCode {
    output::respect_unforced_colours();
    let unchecked = match Record::of(&config.facts).rebuild_if_outdated() {
        Ok(unchecked) => unchecked,
        Err(error) => return ExitCode::from(print_error(&error)),
    };

    // All steps of one command see the same contents of a user's file.
    let _files = harness_core::user_file::FileScope::new(output::error_line).enter();

    let (command_line, shorthand_word) = shorthand::expand(std::env::args_os().collect());
    // Without the handler, an abort only lacks its message.
    drop(abort::report_aborts(&command_line));
    let matches = args::command().try_get_matches_from(command_line);
    let arguments = match matches.and_then(|matches| Arguments::from_arg_matches(&matches)) {
        Ok(arguments) => arguments,
        Err(error) => return ExitCode::from(output::usage(&args::suggest_size(error))),
    };

    let default = || Command::Run(args::RunArguments::default());
    let command = arguments.command.unwrap_or_else(default);
    let unchecked = unchecked.filter(|_| rebuild::needs_current_code(&command));
    let session = Session::new(arguments.common, config, unchecked);
    let code = match run_command(&session, command, shorthand_word.as_deref(), prepare) {
        Ok(Status::Success) => 0,
        Ok(Status::Difference) => 1,
        Ok(Status::Interrupted) => interrupt::exit_code(),
        Err(error) => print_error(&error),
    };
    ExitCode::from(code)
}

/// Runs a command. `shorthand_word` is the paper that the user named without `run`.
fn run_command(
    session: &Session,
    command: Command,
    shorthand_word: Option<&str>,
    prepare: Prepare,
) -> Result<Status> {
    // A download leaves nothing inconsistent, so Ctrl-C may end it at once.
    if !matches!(command, Command::Data { .. }) {
        interrupt::listen()?;
    }

    prepare(session, &command)?;
    if let Some(word) = shorthand_word {
        shorthand::check(session, word)?;
    }
    if let Command::Run(run) = &command {
        shorthand::check_stray(session, &run.papers)?;
    }
    dispatch(session, command)
}

/// Prints an error, and returns its exit code.
fn print_error(error: &anyhow::Error) -> u8 {
    let (message, code) = match ErrorKind::of(error) {
        ErrorKind::Interrupted => (error.to_string(), interrupt::exit_code()),
        ErrorKind::Usage => (error_text(error), 2),
        _ => (error_text(error), 1),
    };
    output::error_line(&message);
    code
}

fn dispatch(session: &Session, command: Command) -> Result<Status> {
    match command {
        Command::Run(run) => commands::run::run(session, run),
        Command::Race(race) => commands::race::race(session, race),
        Command::List { papers } => commands::list::list(session, &papers),
        Command::Search { words } => commands::search::search(session, &words),
        Command::Check(arguments) => commands::check::check(session, &arguments),
        Command::Show {
            what,
            size,
            cells,
            plot,
        } => commands::show::show(session, &what, size, cells, plot),
        Command::Compare {
            reports,
            markdown,
            fail_on_regression,
        } => commands::compare::compare(session, &reports, markdown, fail_on_regression),
        Command::Report {
            papers,
            size,
            check,
        } => commands::report::report(session, &papers, size, check),
        Command::Site { out } => commands::site::site(session, out.as_deref()),
        Command::Open { what } => commands::open::open(session, what.as_deref()),
        Command::Verify(verify) => commands::verify::verify(session, verify),
        Command::Explain { what, size, cells } => {
            commands::explain::explain(session, what.as_deref(), size, cells)
        }
        Command::Data { command } => commands::data::data(session, &command),
        Command::Update(update) => commands::update::update(session, update),
        Command::Stability(stability) => commands::stability::stability(session, stability),
        Command::Submit(submit) => commands::cluster::submit(session, submit),
        Command::Work(work) => commands::cluster::work(session, &work),
        Command::Merge(merge) => commands::cluster::merge(session, &merge),
        Command::Status { watch } => commands::status::status(session, watch),
        Command::Export(export) => commands::export::export(session, &export),
        Command::New(new) => commands::new::new(session, &new),
        Command::Bench(bench) => commands::bench::bench(session, &bench),
        Command::Clean { papers, stale } => commands::clean::clean(session, &papers, stale),
        Command::Completions { shell } => commands::completions::completions(session, shell),
    }
}
