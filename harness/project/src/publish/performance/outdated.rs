//! Finds timings on the performance page that are older than the code they measure.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::Result;
use harness_performance::origin::Origin;

use super::page::page;
use crate::workspace::Project;
use crate::workspace::provenance::changed_since;

/// Returns a message for each group of timings whose code has changed since. Covers the given papers, or
/// everything if there are none. No command calls this, because a timing stays valid for the revision that it names.
pub fn outdated(project: &Project, slugs: &[String]) -> Result<Vec<String>> {
    let mut messages = Vec::new();
    if project.is_release() || !project.performance_folder().is_dir() {
        return Ok(messages);
    }

    let mut measured: BTreeMap<Origin, Vec<String>> = BTreeMap::new();
    for (subject, origin) in page(project)?.origins {
        if slugs.is_empty() || slugs.contains(&subject) {
            measured.entry(origin).or_default().push(subject);
        }
    }

    for (origin, subjects) in measured {
        let revision = origin.revision.trim_end_matches('+');
        let changed = changed_since(
            &project.root,
            revision,
            &origin.date,
            &["papers", "harness"],
        );
        let is_outdated = |subject: &String| {
            let code = code_of(&project.root, subject);
            changed.iter().any(|file| file.starts_with(&code))
        };
        let outdated: Vec<String> = subjects.into_iter().filter(is_outdated).collect();
        if !outdated.is_empty() {
            messages.push(format!(
                "older than the code: timings in reports/performance measured {origin}, for {}",
                outdated.join(", ")
            ));
        }
    }
    Ok(messages)
}

/// Returns the source folder of a paper or crate, given the prefix of its benchmarks.
fn code_of(root: &Path, subject: &str) -> String {
    let kit = subject.strip_prefix("kit-").unwrap_or(subject);
    let folders = [
        format!("papers/{subject}/src/"),
        format!("harness/{subject}/src/"),
        format!("harness/kits/{kit}/src/"),
    ];
    // The default serves the benchmarks of the harness as a whole.
    folders
        .into_iter()
        .find(|folder| root.join(folder).is_dir())
        .unwrap_or_else(|| "harness/scheduler/src/".to_owned())
}
