//! `reproduce completions`: a completion script for a shell.

use std::collections::BTreeSet;

use anyhow::Result;
use clap::CommandFactory as _;
use clap::builder::PossibleValuesParser;
use harness_core::Size;
use harness_core::manifest::{self, Options};
use harness_project::Config;

use crate::args::Arguments;
use crate::exit::Status;
use crate::output;
use crate::session::Session;

/// Prints the script.
pub(crate) fn completions(session: &Session, shell: clap_complete::Shell) -> Result<Status> {
    let mut command = with_names(Arguments::command(), &session.config);
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut command, "reproduce", &mut script);
    output::line(String::from_utf8_lossy(&script).trim_end())?;
    Ok(Status::Success)
}

/// Adds the names of papers, experiments, axes and sizes as possible values.
fn with_names(command: clap::Command, config: &Config) -> clap::Command {
    let compiled = &config.papers;
    let tables: Vec<_> = config.plugins.iter().map(|it| it.table()).collect();
    let papers = compiled.iter().map(|paper| paper.slug);
    let mut targets = Vec::new();
    let mut axes = BTreeSet::new();
    for paper in compiled {
        let manifest = manifest::check(paper, "paper.toml", Options::with_plugins(&tables));
        for experiment in manifest.iter().flat_map(|manifest| &manifest.experiments) {
            targets.push(format!("{}/{}", paper.slug, experiment.name));
            axes.extend(
                experiment
                    .axis_names()
                    .iter()
                    .map(|axis| format!("{axis}=")),
            );
        }
    }

    // Leaking is fine: the process exits after printing the script.
    let leak = |name: String| -> &'static str { name.leak() };
    let axes = PossibleValuesParser::new(axes.into_iter().map(leak));
    let targets = PossibleValuesParser::new(papers.clone().chain(targets.into_iter().map(leak)));
    let papers = PossibleValuesParser::new(papers);
    let sizes = PossibleValuesParser::new(Size::ALL.map(Size::word));

    command.mut_subcommands(|command| {
        let takes_experiments = ["run", "show", "explain", "submit"].contains(&command.get_name());
        command.mut_args(|argument| match argument.get_id().as_str() {
            "papers" | "what" if takes_experiments => argument.value_parser(targets.clone()),
            "papers" => argument.value_parser(papers.clone()),
            "size" => argument.value_parser(sizes.clone()),
            "set" => argument.value_parser(axes.clone()),
            _ => argument,
        })
    })
}
