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
mod rebuild;
mod remedies;
mod session;
mod shipped;
mod shorthand;
mod statements;
mod status_file;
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
use session::plugin::{CommandPlugin, PluginCommand};
use session::{Program, Session};

/// The interface of a plug-in, and the parts of the commands that it can use.
pub mod plugin {
    pub use crate::args::{EntryArguments, RaceArguments};
    pub use crate::call::{of as program_name, typed as typed_program_name};
    pub use crate::commands::new::files::{ATTRIBUTES, Changes};
    pub use crate::commands::plan::print_plan;
    pub use crate::exit::Status;
    pub use crate::session::Session;
    pub use crate::session::plugin::{CommandPlugin, NewStudy, PluginCommand, SummaryParts};
    pub use crate::summary::tables_line;

    /// Formats text for the terminal.
    pub mod output {
        pub use crate::output::{columns, grouped, headed, wrapped};
    }
}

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

/// Runs the command line, and returns its exit code. The plug-ins replace those of `config`.
pub fn main(config: Config, plugins: &'static [&'static dyn CommandPlugin]) -> ExitCode {
    run(Program {
        config,
        plugins,
        is_partial: false,
    })
}

/// Like [`main`], for this repository's program with only the core papers and no plug-ins.
pub fn main_core(papers: &'static [&'static Paper], facts: BuildFacts) -> ExitCode {
    run(Program {
        config: Config::new(papers, facts),
        plugins: &[],
        is_partial: true,
    })
}

/// Parses the command line, runs the command, and returns its exit code.
fn run(program: Program) -> ExitCode {
    output::respect_unforced_colours();
    let unchecked = match Record::of(&program.config.facts).rebuild_if_outdated() {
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
    let session = Session::new(arguments.common, program, unchecked);
    let code = match run_command(&session, command, shorthand_word.as_deref()) {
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
) -> Result<Status> {
    // A download leaves nothing inconsistent, so Ctrl-C may end it at once.
    let handles_signals = !matches!(command, Command::Data { .. });
    if handles_signals {
        interrupt::listen()?;
    }

    if session.is_partial {
        handover::hand_over_if_incomplete(session, &command)?;
    }
    // The full program must still inherit the ignored signals, so this follows the hand-over.
    if handles_signals {
        interrupt::reset_for_children()?;
    }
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
        Command::Race(race) => session.delegate(PluginCommand::Race(&race)),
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
        Command::Update(update) => commands::update::update(session, &update),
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
