//! Decides which of the selected cells have to run, and which cached results still count.

use anyhow::Result;
use harness_core::Cell;
use harness_core::shell::quoted;
use harness_scheduler::{Engine, EngineError, Plan, PlanError, Work};

use crate::error::{UsageError, usage_error};
use crate::request::ParsedRequest;
use crate::selection::axes::{accepts_files, limits_beside_file, suggest_remedies};
use crate::selection::{Selection, work};
use crate::workspace::Project;

/// Checks that the selected workers still give their cached results, and warns the observer if not. Call it before
/// [`planned`]. See [`Engine::recheck_workers`].
pub fn recheck_workers(
    project: &Project,
    engine: &mut Engine,
    selection: &Selection,
    request: &ParsedRequest,
) -> Result<()> {
    if request.trust_cache {
        return Ok(());
    }
    if request.allow_mixed {
        for selected in &selection.papers {
            if let Some(program) = project.papers.program(selected.paper.slug) {
                program.accept_changes(engine.store().directory());
            }
        }
        return Ok(());
    }

    let _files = project.enter_file_scope();
    let papers = selection.papers.iter();
    // Only workers' cells are copied, since a selection may have millions.
    let cells = papers.map(|paper| match paper.manifest.worker {
        Some(_) => paper.cells.clone(),
        None => Vec::new(),
    });
    recheck(project, engine, work(selection, cells.collect()))
}

/// Like [`recheck_workers`], for any cells and any store.
pub(crate) fn recheck<'a>(
    project: &Project,
    engine: &mut Engine,
    work: impl IntoIterator<Item = Work<'a>>,
) -> Result<()> {
    match engine.recheck_workers(work) {
        Ok(warnings) => {
            for warning in &warnings {
                project.warn(warning);
            }
            Ok(())
        }
        Err(EngineError::Unchecked { slug, reason }) => {
            let clean = format!("{} clean {slug}", project.call());
            let store = engine.store().directory();
            let remedies = if store == project.store() {
                format!(
                    "`{clean}` discards them, so that they run again. To keep them, run once with `--allow-mixed`"
                )
            } else {
                let store = quoted(&store.to_string_lossy());
                format!("`{clean} --store {store}` discards them, so that they run again")
            };
            usage_error(format!("{slug}: {reason}. {remedies}."))
        }
        Err(error) => Err(error.into()),
    }
}

/// Plans a selection. With `allow_mixed`, results of other builds count as cached, with a warning.
pub fn planned<'a>(
    project: &Project,
    engine: &Engine,
    selection: &'a Selection,
    cells: Vec<Vec<Cell>>,
    request: &ParsedRequest,
) -> Result<Plan<'a>> {
    let _files = project.enter_file_scope();
    let mut plan = engine
        .plan(work(selection, cells))
        .map_err(|error| with_accepted_values(selection, request, error))?;
    project.supply_recorded(engine, &mut plan);

    if request.allow_mixed {
        for (origin, count) in engine.adopt(&mut plan) {
            project.warn(&format!("{count} results of {origin}"));
        }
    }

    for (origin, count) in engine.on_other_processors(&mut plan, request.trust_cache) {
        let results = format!("{count} results with native arithmetic come from {origin}");
        project.warn(&if request.trust_cache {
            format!("{results}, so their last digits may differ from this processor's")
        } else {
            format!("{results}, so their cells run again; pass --allow-mixed to use them")
        });
    }
    Ok(plan)
}

/// Adds to an error about an axis the nearest values that it accepts, and `file:PATH` if it accepts files. Adds the
/// limits of related axes to an error about a file.
fn with_accepted_values(
    selection: &Selection,
    request: &ParsedRequest,
    error: EngineError,
) -> anyhow::Error {
    let text = error.to_string();
    if let EngineError::Plan(PlanError::Axes { cell, problem }) = &error
        && let Some(axis) = &problem.axis
        && let Some(selected) = selection
            .papers
            .iter()
            .find(|selected| cell.paper == selected.paper.slug)
        && let Some(spec) = selected.manifest.experiment(&cell.experiment)
        && let Some(runner) = selected.paper.runner(&spec.runs)
    {
        let takes_files = accepts_files(runner, spec, &cell.axes, axis) && !text.contains("file:");
        let files = if takes_files { ", or `file:PATH`" } else { "" };
        let limits = suggest_remedies(runner, spec, request, &cell.axes, problem)
            + &limits_beside_file(runner, spec, &cell.axes, &problem.to_string());
        return UsageError(text + files + &limits).into();
    }
    error.into()
}
