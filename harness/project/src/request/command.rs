//! Writes a request as a command line.

use harness_core::shell::quoted;

use super::change::VariantChange;
use super::parsed::ParsedRequest;
use crate::workspace::Project;

/// Returns the command that repeats a request for one paper.
pub(crate) fn command(project: &Project, slug: &str, request: &ParsedRequest) -> String {
    if let Some(command) = request.own_command() {
        return command.to_owned();
    }

    let size = request.size.word();
    let mut target = slug.to_owned();
    let mut flags = Vec::new();
    for change in request.changes() {
        match change {
            VariantChange::Experiment(name) => target = format!("{slug}/{name}"),
            other => flags.extend(other.words()),
        }
    }

    let command = format!("{} run {target} --size {size}", project.call());
    flags.iter().fold(command, |command, word| {
        format!("{command} {}", quoted(word))
    })
}
