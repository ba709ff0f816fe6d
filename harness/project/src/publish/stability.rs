//! Writes the pages that list the claims under other root seeds.

use std::fs;
use std::path::PathBuf;

use anyhow::Result;
use harness_core::Size;
use harness_report::{SeedsByPaper, stability_page};

use crate::records::committed::{judged_seeds, write_or_check};
use crate::records::evidence::stability::{folder, stability_entry};
use crate::workspace::Project;

/// The first words of the page, which tell it from one that a user has written.
const TITLE: &[u8] = b"# Verdicts under other root seeds";

/// Writes each size's page or, with `check`, only compares it. Returns the files that differ.
pub(crate) fn pages(project: &Project, check: bool) -> Result<Vec<PathBuf>> {
    let papers = project.load(&[])?;
    let mut files = Vec::new();
    for size in Size::ALL {
        let mut entries = Vec::new();
        let mut seeds = SeedsByPaper::new();
        for paper in &papers {
            let judged = judged_seeds(project, &paper.manifest, size)?;
            seeds.extend(judged.map(|judged| (paper.slug().to_owned(), judged)));
            entries.extend(stability_entry(project, paper, size)?);
        }

        let path = folder(project, size).join("README.md");
        let is_users = fs::read(&path).is_ok_and(|page| !page.starts_with(TITLE));
        if entries.is_empty() || is_users {
            continue;
        }
        files.push((path, stability_page(size, &entries, &seeds)?));
    }
    write_or_check(files, check)
}
