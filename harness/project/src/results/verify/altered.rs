//! Finds the files of a paper's own report that are no longer as the program wrote them.

use std::collections::BTreeMap;

use anyhow::Result;
use harness_core::Size;

use crate::publish::digests::{Alteration, alterations};
use crate::publish::render::redraw;
use crate::records::committed::{committed_folder, is_embedded};
use crate::records::untracked::{has_untracked_pages, is_page};
use crate::workspace::Project;

/// Returns the altered files. Untracked pages are never among them, because they are redrawn.
pub(crate) fn altered_files(
    project: &Project,
    slug: &str,
    size: Size,
) -> Result<BTreeMap<String, Alteration>> {
    if is_embedded(project, size, slug) {
        return Ok(BTreeMap::new());
    }
    let folder = committed_folder(project, size, slug);
    let has_untracked_pages = has_untracked_pages(&folder);
    if has_untracked_pages {
        redraw(project, slug)?;
    }
    alterations(&folder, |name| !(has_untracked_pages && is_page(name)))
}

/// Names the command that writes a report's pages again.
pub(crate) fn remedy(project: &Project, slug: &str, size: Size) -> String {
    let call = project.call();
    if project.is_release() {
        format!(
            "`{call} run {slug} --size {}` writes the pages again",
            size.word()
        )
    } else {
        format!("`{call} report {slug}` writes the pages again")
    }
}
