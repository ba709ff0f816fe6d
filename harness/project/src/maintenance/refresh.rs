//! Regenerates the committed results that `check` finds stale.

use anyhow::{Result, bail};
use harness_core::Size;
use harness_report::PROVENANCE_FILE;

use crate::maintenance::smoke::{SMOKE_FILE, SmokeDigests};
use crate::maintenance::update::UpdateRequest;
use crate::maintenance::{check, drift, measured, recorded, stability};
use crate::project::layout::COMMITTED;
use crate::project::provenance::committed_text;
use crate::project::{ParsedPaper, Project};
use crate::reports::committed::{committed_folder, has_current_cells};
use crate::request::RunRequest;
use crate::verify::{Verification, verify_experiment};

impl Project {
    /// Regenerates the stale reports, smoke digests, recorded results and stability tables of some papers, or of
    /// all. An experiment whose smoke results changed runs again at full size, which can take hours.
    pub fn refresh(&self, slugs: &[String]) -> Result<()> {
        let _files = self.enter_file_scope();
        self.require_own("check --fix")?;
        for loaded in self.parsed(slugs)? {
            let slug = loaded.paper.slug;
            if !has_current_cells(self, &loaded, Size::Quick)
                || check::quick_reason(self, &loaded)?.is_some()
            {
                self.run(&RunRequest::new(slug, Size::Quick))?;
            }
            if committed_folder(self, Size::Paper, slug).is_dir() {
                refresh_full_report(self, &loaded)?;
            }
            for size in COMMITTED {
                if recorded::problem(self, &loaded, size).is_some() {
                    self.run(&RunRequest::new(slug, size))?;
                }
                stability::refresh(self, &loaded, size)?;
            }
        }
        Ok(())
    }
}

fn refresh_full_report(project: &Project, loaded: &ParsedPaper) -> Result<()> {
    let slug = loaded.paper.slug;
    let folder = committed_folder(project, Size::Paper, slug);
    let fresh = SmokeDigests::compute(project, loaded, None)?;
    let current_drift = || drift::of_full_size(project, loaded, &fresh);
    let mut drift = current_drift()?;
    // No smoke cell tells which of a worker's experiments an edit affects.
    let is_edited_worker = loaded.model.worker.is_some() && !drift::is_stamped(project, slug)?;
    if is_edited_worker
        || !drift.changed.is_empty()
        || !has_current_cells(project, loaded, Size::Paper)
        || measured::manifest_change(project, loaded, Size::Paper)?.is_some()
    {
        project.notice(&format!("{slug}: updating the reports"));
        project.run(&RunRequest::new(slug, Size::Quick))?;
        let in_git = |name| committed_text(&project.root, &format!("reports/paper/{slug}/{name}"));
        let has_parts = loaded.model.race().is_none() && loaded.model.study().is_none();
        if is_edited_worker || !has_parts || in_git(PROVENANCE_FILE).is_none() {
            project.run(&RunRequest::new(slug, Size::Paper))?;
        } else {
            // An update starts from `HEAD`, so it must repeat the reruns of an uncommitted one. They are cached.
            let committed = in_git(SMOKE_FILE).and_then(|text| serde_json::from_str(&text).ok());
            drift
                .changed
                .extend(fresh.drift_from(&committed.unwrap_or_default()).changed);
            let mut update = UpdateRequest::new(slug);
            update.rerun.extend(drift.changed);
            project.update(&update)?;
        }
        drift = current_drift()?;
    }
    if measured::change(project, loaded, Size::Paper)?.is_some() {
        project.run(&RunRequest::new(slug, Size::Paper))?;
        drift = current_drift()?;
    }
    for name in std::mem::take(&mut drift.unknown) {
        project.notice(&format!("{slug}/{name}: comparing a full-size cell"));
        require_success(project, slug, &verify_experiment(project, slug, &name)?)?;
    }
    project.write_smoke_digests(slug, &fresh.except(&drift, SmokeDigests::read(&folder)?))
}

fn require_success(project: &Project, slug: &str, verification: &Verification) -> Result<()> {
    for line in &verification.not_compared {
        project.warn(&format!("not compared: {line}"));
    }
    if let Some(difference) = verification.differences.first() {
        let program = project.call();
        bail!("{difference}; regenerate the report with `{program} run` or `update --rerun`");
    }
    if !verification.is_success() {
        bail!("{slug}: no cell was compared; fetch its datasets and try again");
    }
    Ok(())
}
