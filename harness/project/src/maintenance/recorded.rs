//! The results that ship with a race, in `reports/recorded/SIZE/RACE.bin`.

use anyhow::Result;
use harness_core::seeds::ROOT_SEED;
use harness_core::{Size, grid};
use harness_engine::{Engine, Identity, Recorded, Work};
use harness_report::write_atomically;

use crate::project::layout::{COMMITTED, recorded_file};
use crate::project::{ParsedPaper, Project};

fn is_recorded(loaded: &ParsedPaper, size: Size) -> bool {
    COMMITTED.contains(&size) && loaded.model.race().is_some_and(|race| race.is_recorded)
}

/// Reads a race's recorded results, whatever sources they hold for.
pub(crate) fn read(project: &Project, slug: &str, size: Size) -> Option<Recorded> {
    Recorded::read(&recorded_file(project.root(), slug, size))
}

/// Reads a race's recorded results if they have exactly the manifest's cells.
pub(crate) fn complete(project: &Project, loaded: &ParsedPaper, size: Size) -> Option<Recorded> {
    let recorded = read(project, loaded.paper.slug, size)?;
    let (cells, durations) = (grid::cells(&loaded.model, size), recorded.durations());
    let is_known = |cell| durations.contains_key(&Identity::from(cell));
    (durations.len() == cells.len() && cells.iter().all(is_known)).then_some(recorded)
}

/// Returns why a race's recorded results would not spare its users the run.
pub(crate) fn problem(project: &Project, loaded: &ParsedPaper, size: Size) -> Option<String> {
    let (slug, program, word) = (loaded.paper.slug, project.call(), size.word());
    if !is_recorded(loaded, size) {
        return None;
    }
    let remedy = match complete(project, loaded, size) {
        Some(recorded) if recorded.sources == project.source_digest(slug) => return None,
        Some(_) => format!("`{program} check {slug} --fix` compares a sample and renews them"),
        None => format!("`{program} run {slug} --size {word}` writes them"),
    };
    Some(format!(
        "the recorded results of {slug} at size {word} are out of date; {remedy}"
    ))
}

/// Records the results of a race's own run.
pub(crate) fn write(
    project: &Project,
    engine: &Engine,
    loaded: &ParsedPaper,
    size: Size,
) -> Result<()> {
    if !is_recorded(loaded, size) {
        return Ok(());
    }
    let (slug, work) = (
        loaded.paper.slug,
        Work::whole(&loaded.paper, &loaded.model, size, ROOT_SEED),
    );
    let fresh = engine.record(&engine.plan([work])?, project.source_digest(slug));
    // Durations alone are no reason to change a committed file.
    let is_new =
        |fresh: &Recorded| read(project, slug, size).is_none_or(|old| !old.has_results_of(fresh));
    if let Some(fresh) = fresh.filter(is_new) {
        write_atomically(
            &recorded_file(project.root(), slug, size),
            &fresh.to_bytes(),
        )?;
    }
    Ok(())
}

/// Notes that a race's recorded results hold for the current sources.
pub(crate) fn stamp(project: &Project, slug: &str, size: Size) -> Result<()> {
    if let Some(mut recorded) = read(project, slug, size) {
        recorded.sources = project.source_digest(slug);
        write_atomically(
            &recorded_file(project.root(), slug, size),
            &recorded.to_bytes(),
        )?;
    }
    Ok(())
}
