//! Regenerates the committed results that `check` finds stale.

use anyhow::{Result, bail};
use harness_core::Size;
use harness_report::{Provenance, Report};

use crate::maintenance::smoke::{Drift, SmokeDigests};
use crate::maintenance::update::UpdateRequest;
use crate::maintenance::{recorded, stability};
use crate::project::layout::COMMITTED;
use crate::project::{ParsedPaper, Project};
use crate::reports::committed::{committed_folder, expected_cells};
use crate::request::RunRequest;
use crate::verify::{Verification, VerifyRequest, verify_experiment};

/// The CPU time for which a race's recorded results are sampled, at each size.
const SAMPLE_MINUTES: f64 = 0.5;

impl Project {
    /// Regenerates the stale reports, smoke digests, recorded results and stability tables of some papers, or of
    /// all. An experiment whose smoke results changed runs again at full size, which can take hours.
    pub fn refresh(&self, slugs: &[String]) -> Result<()> {
        let _files = self.enter_file_scope();
        self.require_own("check --fix")?;
        for loaded in self.parsed(slugs)? {
            let slug = loaded.paper.slug;
            if !has_current_cells(self, &loaded, Size::Quick) {
                self.run(&RunRequest::new(slug, Size::Quick))?;
            }
            if committed_folder(self, Size::Paper, slug).is_dir() {
                refresh_full_report(self, &loaded)?;
            }
            for size in COMMITTED {
                refresh_recorded(self, &loaded, size)?;
                stability::refresh(self, &loaded, size)?;
            }
        }
        Ok(())
    }
}

fn has_current_cells(project: &Project, loaded: &ParsedPaper, size: Size) -> bool {
    let slug = loaded.paper.slug;
    Report::read(&committed_folder(project, size, slug)).is_ok_and(|report| {
        let cells = report.cells.iter().map(|row| row.cell(slug));
        cells.eq(expected_cells(&loaded.model, size, &report.measurements))
    })
}

fn refresh_full_report(project: &Project, loaded: &ParsedPaper) -> Result<()> {
    let slug = loaded.paper.slug;
    let folder = committed_folder(project, Size::Paper, slug);
    let fresh = SmokeDigests::compute(project, loaded, None)?;
    let current_drift = || -> Result<Drift> {
        if Provenance::read(&folder)?.stands_for(&project.source_digest(slug)) {
            return Ok(Drift::default());
        }
        Ok(fresh.drift_from(&SmokeDigests::read(&folder)?))
    };
    let (mut drift, mut update) = (current_drift()?, UpdateRequest::new(slug));
    // An update starts from `HEAD`, so it can undo an uncommitted one. The second pass restores that from the cache.
    for _ in 0..2 {
        if drift.changed.is_empty() && has_current_cells(project, loaded, Size::Paper) {
            break;
        }
        project.notice(&format!("{slug}: updating the reports"));
        project.run(&RunRequest::new(slug, Size::Quick))?;
        if loaded.model.race().is_some() {
            project.run(&RunRequest::new(slug, Size::Paper))?;
        } else {
            update.rerun.extend(drift.changed);
            project.update(&update)?;
        }
        drift = current_drift()?;
    }
    for name in std::mem::take(&mut drift.unknown) {
        project.notice(&format!("{slug}/{name}: comparing a full-size cell"));
        require_success(project, slug, &verify_experiment(project, slug, &name)?)?;
    }
    fresh
        .except(&drift, SmokeDigests::read(&folder)?)
        .write(&folder)
}

/// Renews a race's recorded results if a sample of them is unchanged, or records them if they lack cells.
fn refresh_recorded(project: &Project, loaded: &ParsedPaper, size: Size) -> Result<()> {
    let slug = loaded.paper.slug;
    if recorded::problem(project, loaded, size).is_none() {
        return Ok(());
    }
    if recorded::complete(project, loaded, size).is_none() {
        return project.run(&RunRequest::new(slug, size)).map(drop);
    }
    project.notice(&format!("{slug}: comparing a sample of recorded results"));
    let request = VerifyRequest {
        papers: vec![slug.to_owned()],
        size,
        minutes: Some(SAMPLE_MINUTES),
        pick: project.source_digest(slug),
        ..VerifyRequest::default()
    };
    require_success(project, slug, &project.verify(&request)?)?;
    recorded::stamp(project, slug, size)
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
