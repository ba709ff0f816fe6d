//! The command line, as a library: a program is its papers and this call.
//!
//! ```ignore
//! fn main() -> std::process::ExitCode {
//!     harness_cli::main(&[&my_paper::PAPER], harness_cli::facts!())
//! }
//! ```
//!
//! [`facts!`] reads what the program's build script, `harness_build::state_facts()`, has written.

use std::process::ExitCode;

use harness_commands::plugin::CommandPlugin;
pub use harness_commands::{BuildFacts, Paper, PaperFacts, facts};
use harness_project::Config;
pub use harness_project::Release;
use harness_project::plugin::Plugin;
use harness_race_plugin::Races;
use harness_study_plugin::Studies;

const PLUGINS: &[&dyn CommandPlugin] = &[&Races, &Studies];

/// Returns the plug-ins of studies and races, for [`Config::plugins`].
pub fn plugins() -> Vec<&'static dyn Plugin> {
    PLUGINS.iter().map(|plugin| *plugin as _).collect()
}

/// Runs the command line with these papers, which must be sorted by slug.
pub fn main(papers: &'static [&'static Paper], facts: BuildFacts) -> ExitCode {
    harness_commands::main(Config::new(papers, facts), PLUGINS)
}

/// Like [`main`], but falls back to the embedded `release` where there is no project.
pub fn main_anywhere(
    papers: &'static [&'static Paper],
    facts: BuildFacts,
    release: Release,
) -> ExitCode {
    let mut config = Config::new(papers, facts);
    config.release = Some(release);
    harness_commands::main(config, PLUGINS)
}
