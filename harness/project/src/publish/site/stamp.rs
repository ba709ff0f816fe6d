//! Fingerprints of the website's sections, which show what has to be built again.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use blake3::Hasher;
use harness_report::write_atomically;

use crate::workspace::Project;

/// The file in the site's folder that holds the fingerprints of its last build.
const STAMP: &str = ".fingerprint";
/// The deepest report file is `scratch/SIZE/VARIANT/PAPER/figures/FILE`.
const MAX_DEPTH: usize = 5;
/// The section of the start page, the documents and everything else that belongs to no one report.
pub(super) const SHARED: &str = "";

/// Returns the section of a path in the repository: a variant's folder, a paper's slug or [`SHARED`].
pub(super) fn section(path: &str) -> String {
    match path.split('/').collect::<Vec<_>>()[..] {
        ["scratch", size, name, ..] | ["reports", "scratch", size, name, ..] => {
            format!("scratch/{size}/{name}")
        }
        ["reports", "quick" | "paper", slug, _, ..] => slug.to_owned(),
        _ => SHARED.to_owned(),
    }
}

/// Returns the path of the page or file that a file of the site was made from.
pub(super) fn source(name: &str) -> String {
    match (name.strip_suffix("index.html"), name.strip_suffix(".html")) {
        (Some(folder), _) if folder.is_empty() || folder.ends_with('/') => {
            format!("{folder}README.md")
        }
        (_, Some(stem)) if Path::new(stem).extension() == Some("rs".as_ref()) => stem.to_owned(),
        (_, Some(stem)) => format!("{stem}.md"),
        _ => name.to_owned(),
    }
}

/// The hashed metadata of the program, the papers' own files and all reports, by section.
#[derive(Clone, Default)]
pub(super) struct Inputs {
    program: Hasher,
    sections: BTreeMap<String, Hasher>,
}

impl Inputs {
    pub(super) fn read(project: &Project) -> Self {
        let mut inputs = Self::default();
        add_file(
            &mut inputs.program,
            &std::env::current_exe().unwrap_or_default(),
        );
        for paper in project.papers() {
            let folder = project.manifest_file(paper.slug).with_file_name("");
            inputs.add_folder(&folder, &format!("reports/paper/{}", paper.slug), 0);
        }
        inputs.add_folder(&project.root.join("reports"), "reports", MAX_DEPTH);
        if let Some(installed) = &project.installed {
            inputs.add_folder(&installed.reports, "reports", MAX_DEPTH);
        }
        inputs
    }

    /// Returns the sections that differ from the last build of this site.
    pub(super) fn changed(&self, project: &Project, site: &Path) -> BTreeSet<String> {
        let old = fs::read(site.join(STAMP)).unwrap_or_default();
        let old: BTreeMap<String, String> = serde_json::from_slice(&old).unwrap_or_default();
        let new = self.clone().fingerprints(project, site);
        let names = old.keys().chain(new.keys());
        names
            .filter(|name| old.get(*name) != new.get(*name))
            .cloned()
            .collect()
    }

    /// Records that the site was built from these inputs.
    pub(super) fn stamp(self, project: &Project, site: &Path) {
        if let Ok(bytes) = serde_json::to_vec(&self.fingerprints(project, site)) {
            // Without a stamp, the next call only builds again.
            drop(write_atomically(&site.join(STAMP), &bytes));
        }
    }

    /// Adds each file of the site and its source, and returns the digest of each section.
    fn fingerprints(mut self, project: &Project, site: &Path) -> BTreeMap<String, String> {
        for (name, _) in harness_site::listed(site).unwrap_or_default() {
            let hasher = self.hasher(&name);
            add_file(hasher, &site.join(&name));
            add_file(hasher, &project.root.join(source(&name)));
        }
        let sections = self.sections.into_iter();
        sections
            .map(|(name, hasher)| (name, hasher.finalize().to_string()))
            .collect()
    }

    fn hasher(&mut self, path: &str) -> &mut Hasher {
        self.sections
            .entry(section(path))
            .or_insert_with(|| self.program.clone())
    }

    /// Adds the files in a folder and in `depth` levels of subfolders, as if it were at `relative`.
    fn add_folder(&mut self, folder: &Path, relative: &str, depth: usize) {
        let entries = fs::read_dir(folder).into_iter().flatten().flatten();
        let names: BTreeSet<_> = entries.map(|entry| entry.file_name()).collect();
        for name in names {
            let path = folder.join(&name);
            let relative = format!("{relative}/{}", name.display());
            if !path.is_dir() {
                add_file(self.hasher(&relative), &path);
            } else if depth > 0 {
                self.add_folder(&path, &relative, depth - 1);
            }
        }
    }
}

fn add_file(hasher: &mut Hasher, path: &Path) {
    hasher
        .update(path.as_os_str().as_encoded_bytes())
        .update(&[0]);
    // The change time also catches edits that preserve the modification time.
    if let Ok(file) = fs::metadata(path) {
        hasher.update(&file.len().to_le_bytes());
        hasher.update(&file.ctime().to_le_bytes());
        hasher.update(&file.ctime_nsec().to_le_bytes());
    }
}
