//! The results that ship with a race, in `reports/recorded/SIZE/RACE.bin`.

use anyhow::Result;
use harness_core::seeds::ROOT_SEED;
use harness_core::{Size, grid};
use harness_report::{Provenance, write_atomically};
use harness_scheduler::{Engine, Identity, Plan, Recorded, Work};

use crate::records::committed::committed_folder;
use crate::staleness::change::Change;
use crate::workspace::layout::{COMMITTED, recorded_file};
use crate::workspace::{LoadedPaper, Project};

fn is_recorded(paper: &LoadedPaper, size: Size) -> bool {
    COMMITTED.contains(&size)
        && paper.manifest.has_leaderboard()
        && paper.manifest.properties().has_recorded_results
}

/// Reads a race's recorded results, whatever sources they hold for.
pub fn read(project: &Project, slug: &str, size: Size) -> Option<Recorded> {
    Recorded::read(&recorded_file(project.root(), slug, size))
}

/// Reads a race's recorded results if they have exactly the manifest's cells.
fn complete(project: &Project, paper: &LoadedPaper, size: Size) -> Option<Recorded> {
    let recorded = read(project, paper.slug(), size)?;
    let cells = grid::cells(&paper.manifest, size);
    let durations = recorded.durations();
    let is_known = |cell| durations.contains_key(&Identity::from(cell));
    (durations.len() == cells.len() && cells.iter().all(is_known)).then_some(recorded)
}

fn provenance(project: &Project, slug: &str) -> Option<Provenance> {
    Provenance::read(&committed_folder(project, Size::Paper, slug)).ok()
}

/// Returns whether the cells of a race's full-size report still give the reported results.
fn has_same_results(project: &Project, slug: &str) -> bool {
    project
        .full_size_changes(slug)
        .is_some_and(|changes| !changes.iter().any(Change::affects_cells))
}

/// Returns whether recorded results come from the current sources, or from those of a full-size report that the
/// smoke results confirm.
fn is_valid(project: &Project, slug: &str, recorded: &Recorded) -> bool {
    recorded.sources == project.source_digest(slug)
        || provenance(project, slug).is_some_and(|report| report.stands_for(&recorded.sources))
            && has_same_results(project, slug)
}

/// Returns whether a race's smoke results have changed although its sources have not, as after the upgrade of a
/// package. Its recorded results then only seem to be valid.
pub(crate) fn is_contradicted(project: &Project, paper: &LoadedPaper, size: Size) -> bool {
    let slug = paper.slug();
    is_recorded(paper, size)
        && provenance(project, slug)
            .is_some_and(|report| report.stands_for(&project.source_digest(slug)))
        && !has_same_results(project, slug)
}

impl Project {
    /// Completes a plan with the valid results that other sources have recorded. The engine has those of the current
    /// sources.
    pub fn supply_recorded(&self, engine: &Engine, plan: &mut Plan<'_>) {
        for slug in self.papers().iter().map(|paper| paper.slug) {
            for size in COMMITTED {
                if plan.of_paper(slug).iter().any(|job| !job.is_hit())
                    && let Some(recorded) = read(self, slug, size)
                    && recorded.sources != self.source_digest(slug)
                    && is_valid(self, slug, &recorded)
                {
                    engine.supply(&recorded, plan);
                }
            }
        }
    }
}

/// Returns why a race's recorded results would not spare its users the run.
pub(crate) fn problem(project: &Project, paper: &LoadedPaper, size: Size) -> Option<String> {
    let slug = paper.slug();
    let is_current = || {
        complete(project, paper, size).is_some_and(|recorded| is_valid(project, slug, &recorded))
    };
    (is_recorded(paper, size) && !is_current()).then(|| {
        format!(
            "the recorded results of {slug} at size {} are out of date; `{}` writes them",
            size.word(),
            project.refresh_command(slug)
        )
    })
}

/// Records the results of a race's own run.
pub(crate) fn write(
    project: &Project,
    engine: &Engine,
    paper: &LoadedPaper,
    size: Size,
) -> Result<()> {
    if !is_recorded(paper, size) {
        return Ok(());
    }

    let slug = paper.slug();
    let work = Work::whole(&paper.paper, &paper.manifest, size, ROOT_SEED);
    let Some(mut fresh) = engine.record(&engine.plan([work])?, project.source_digest(slug)) else {
        return Ok(());
    };
    if let Some(old) = read(project, slug, size).filter(|old| is_valid(project, slug, old)) {
        // Neither durations nor equivalent sources are a reason to change a committed file.
        fresh.sources.clone_from(&old.sources);
        if old.has_results_of(&fresh) {
            return Ok(());
        }
    }
    save(project, slug, size, &fresh)
}

fn save(project: &Project, slug: &str, size: Size, recorded: &Recorded) -> Result<()> {
    write_atomically(
        &recorded_file(project.root(), slug, size),
        &recorded.to_bytes(),
    )?;
    Ok(())
}

/// Labels a race's recorded results with the current sources, after a run or a verification at size `compared`.
///
/// At full size, call it before the provenance changes: valid results of both sizes move to the new sources with it.
pub(crate) fn stamp(project: &Project, slug: &str, compared: Size) -> Result<()> {
    for size in COMMITTED {
        let Some(mut recorded) = read(project, slug, size) else {
            continue;
        };
        let needs_label = if is_valid(project, slug, &recorded) {
            compared == Size::Paper
        } else {
            compared == size
        };
        if needs_label {
            recorded.sources = project.source_digest(slug);
            save(project, slug, size, &recorded)?;
        }
    }
    Ok(())
}
