//! The pages and figures of quick reports that Git ignores, because every run writes them again.
//!
//! `reports/.gitignore` lists those reports, and other projects have no such list. Git restores and updates only their
//! data, so their pages may be absent or outdated. The checks and the website therefore redraw them first.

use std::fs;
use std::path::Path;

/// Returns whether a report's file is a page or a figure.
pub(crate) fn is_page(name: impl AsRef<Path>) -> bool {
    let extension = name.as_ref().extension();
    extension.is_some_and(|extension| extension == "md" || extension == "svg")
}

/// Returns whether Git ignores the pages of the report in `reports/SIZE/SLUG`.
pub(crate) fn has_untracked_pages(folder: &Path) -> bool {
    let is_listed = || {
        let reports = folder.ancestors().nth(2)?;
        let rule = format!("/{}/**/*.md", folder.strip_prefix(reports).ok()?.display());
        let rules = fs::read_to_string(reports.join(".gitignore")).ok()?;
        Some(rules.lines().any(|line| line == rule))
    };
    is_listed().unwrap_or(false)
}
