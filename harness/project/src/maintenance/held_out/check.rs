//! Checks that a paper's held-out problems can run, and that their results are current.

use std::collections::BTreeSet;
use std::path::Path;

use harness_core::manifest::{HeldOutChange, split_files};
use harness_report::held_out::{Entry, Summary};

use super::{manifests, problems};
use crate::error::error_text;
use crate::own_data::DataArgument;
use crate::records::evidence::held_out::{FOLDER, replacing_file, table_path};
use crate::records::evidence::held_out_files::HeldOutFiles;
use crate::workspace::{LoadedPaper, Project};

/// The messages of a check.
#[derive(Default)]
pub(in crate::maintenance) struct Messages {
    pub(in crate::maintenance) problems: Vec<String>,
    pub(in crate::maintenance) warnings: Vec<String>,
}

/// Checks the declarations and the results of a paper whose reports are readable.
pub(in crate::maintenance) fn check(project: &Project, paper: &LoadedPaper) -> Messages {
    let mut messages = Messages::default();

    if !problems(paper).is_empty() {
        messages.problems.extend(manifests(project, paper).err());
    }
    let table = table_path(&project.root, paper.slug());
    let files = HeldOutFiles::new(project, &paper.paper, &paper.manifest, &table);
    for problem in problems(paper) {
        let place = place(project, paper, &problem.name);
        let latest = paper
            .evidence
            .held_out
            .iter()
            .rfind(|run| run.problem == problem.name);
        let compared = latest.into_iter().flat_map(|run| files.compare(run));
        let absent = compared.filter_map(|(name, is_same)| is_same.is_none().then_some(name));
        for name in absent.collect::<BTreeSet<_>>() {
            messages.warnings.push(format!(
                "warning: {place}: {name} does not exist, so it cannot be compared with the one that ran"
            ));
        }

        for (name, replacement) in &problem.data {
            let Some(path) = replacing_file(&project.root, replacement) else {
                continue;
            };
            let missing = format!("{place}: {} does not exist", path.display());
            match DataArgument::parse(&format!("{name}={replacement}")) {
                Err(error) => messages
                    .problems
                    .push(format!("{place}: {}", error_text(&error))),
                Ok(_) if path.exists() => {}
                Ok(_) if latest.is_some() => messages.warnings.push(format!(
                    "warning: {missing}, so it cannot be compared with the one that ran"
                )),
                Ok(_) => messages
                    .problems
                    .push(format!("{missing}; give the path from the project's root")),
            }
        }
    }

    for entry in Summary::of(&paper.manifest, &paper.evidence)
        .iter()
        .flat_map(|all| &all.entries)
    {
        messages
            .problems
            .extend(outdated(project, paper, &files, entry));
    }
    messages
}

/// Says why a problem's result is outdated, if it is.
fn outdated(
    project: &Project,
    paper: &LoadedPaper,
    files: &HeldOutFiles<'_>,
    entry: &Entry,
) -> Option<String> {
    let (slug, name) = (paper.slug(), &entry.name);
    let cause = match entry.changes().next()? {
        HeldOutChange::Undeclared => {
            return Some(format!(
                "{FOLDER}/{slug}.csv has a result of “{name}”, which {} does not declare; a result stays counted, \
                 so restore its [[held-out]] table under that name",
                project.manifest_name(slug)
            ));
        }
        HeldOutChange::Definition => {
            "its declaration, or a grid or criterion of its tests, has changed".to_owned()
        }
        HeldOutChange::Data => {
            let problem = problems(paper).iter().find(|it| it.name == *name)?;
            match files.changed(problem, entry.runs.last()?).first() {
                Some(file) => format!("its data have changed in `{file}`"),
                None => "its data have changed".to_owned(),
            }
        }
        HeldOutChange::Measurements => {
            "its tests have other numbers in the full-size report".to_owned()
        }
    };
    Some(format!(
        "{}: the result of “{name}” is outdated, because {cause}; undo that, or commit it and run \
         `{} stability {slug} --held-out`",
        place(project, paper, name),
        project.call()
    ))
}

/// Returns the file and line that declare a problem, or only the manifest if its name is spelt unusually.
pub(super) fn place(project: &Project, paper: &LoadedPaper, name: &str) -> String {
    let manifest = project.manifest_name(paper.slug());
    let quoted = [format!("\"{name}\""), format!("'{name}'")];
    for (file, text) in split_files(paper.paper.manifest) {
        let lines = (1..).zip(text.lines());
        let mut declarations = lines.skip_while(|(_, line)| !line.contains("[held-out]"));
        let is_name = |line: &str| {
            line.trim_start().starts_with("name") && quoted.iter().any(|text| line.contains(text))
        };
        if let Some((number, _)) = declarations.find(|(_, line)| is_name(line)) {
            let path = Path::new(&manifest).with_file_name(file);
            return format!("{}:{number}", path.display());
        }
    }
    manifest
}
