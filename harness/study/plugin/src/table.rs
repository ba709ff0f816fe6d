//! Completes the manifest of a study with the runs in its table, and measures them again for `check`.

use anyhow::Result;
use harness_core::Size;
use harness_core::manifest::{Manifest, Options};
use harness_core::seeds::ROOT_SEED;
use harness_project::plugin::{CheckManifest, committed_folder, has_record};
use harness_project::{LoadedPaper, Project, execution};
use harness_report::{Context, Report};
use harness_scheduler::Work;

/// Validates a manifest again, with the grid that its table holds. Without datasets, the caller wants no files read.
pub(crate) fn with_runs(
    project: &Project,
    manifest: Manifest,
    options: Options<'_>,
    check: CheckManifest<'_>,
) -> Result<Manifest, String> {
    if !manifest.has_imported_runs() || options.datasets.is_none() {
        return Ok(manifest);
    }
    let Some(program) = project.program(&manifest.paper.slug) else {
        return Ok(manifest);
    };

    program.facts()?;
    let imported = program
        .imported()
        .ok_or("[study] has changed; open the project again")?;
    check(Options {
        imported: Some(imported),
        set: &[],
        ..options
    })
}

/// Measures today's table; `None` for a script.
pub(crate) fn measure(
    project: &Project,
    loaded: &LoadedPaper,
    size: Size,
) -> Result<Option<Report>> {
    let LoadedPaper {
        paper, manifest, ..
    } = loaded;
    if !manifest.has_imported_runs() {
        return Ok(None);
    }

    let engine = project.engine(project.store(), project.datasets())?;
    let plan = engine.plan([Work::whole(paper, manifest, size, ROOT_SEED)])?;
    let runs = execution::read(project, &engine, &plan)?;
    let mut fresh = project
        .measure(paper, manifest, size, &runs, &Context::default())
        .report;

    // An earlier release may have written the report, with other tables and figures.
    if !has_record(&committed_folder(project, size, paper.slug))? {
        fresh.tables.clear();
        fresh.figures.clear();
    }
    Ok(Some(fresh))
}
