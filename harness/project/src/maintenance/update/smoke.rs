//! Renews the smoke digests of a full-size report.

use anyhow::{Result, bail};
use harness_core::Size;

use crate::results::verify::{Verification, verify_experiment};
use crate::staleness::change::Change;
use crate::staleness::recording::record_smoke_results;
use crate::staleness::{Stamp, current, report_changes};
use crate::workspace::{LoadedPaper, Project};

/// Records the current smoke results. For an experiment that has none to compare with, a full-size cell must agree first.
pub(super) fn renew_smoke_digests(project: &Project, paper: &LoadedPaper) -> Result<()> {
    let slug = paper.slug();
    let changes = report_changes(project, paper, Size::Paper, Stamp::Optional)?;
    // A rerun with failed or skipped cells has left the report as it was, so it must remain stale.
    if changes
        .iter()
        .any(|change| change.makes_stale() && !matches!(change, Change::Unverified(_)))
    {
        return Ok(());
    }

    for change in &changes {
        if let Change::Unverified(name) = change {
            project.notice(&format!("{slug}/{name}: comparing a full-size cell"));
            require_success(project, slug, &verify_experiment(project, slug, name)?)?;
        }
    }
    record_smoke_results(
        project,
        slug,
        &current::smoke_results(project, paper, Size::Paper)?,
    )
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
