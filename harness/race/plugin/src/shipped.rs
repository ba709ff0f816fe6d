//! The results that ship with a race, in `reports/recorded/SIZE/RACE.bin`.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::Result;
use harness_core::seeds::ROOT_SEED;
use harness_core::{Cell, Size, grid};
use harness_project::layout::COMMITTED;
use harness_project::plugin::{ShippedResults, committed_folder};
use harness_project::{LoadedPaper, Project};
use harness_race_core::RaceManifest as _;
use harness_report::{Provenance, write_atomically};
use harness_scheduler::{Engine, Identity, Plan, Recorded, Work};

/// The recorded results of a project's races.
pub(crate) struct Recordings;

impl ShippedResults for Recordings {
    fn current(&self, project: &Project) -> Vec<Recorded> {
        let mut recordings = Vec::new();
        for paper in project.papers() {
            for size in COMMITTED {
                if let Some(recorded) = read(project, paper.slug, size)
                    && recorded.sources == project.source_digest(paper.slug)
                {
                    recordings.push(recorded);
                }
            }
        }
        recordings
    }

    fn supply(&self, project: &Project, engine: &Engine, plan: &mut Plan<'_>) {
        for slug in project.papers().iter().map(|paper| paper.slug) {
            for size in COMMITTED {
                if plan.of_paper(slug).iter().any(|job| !job.is_hit())
                    && let Some(recorded) = read(project, slug, size)
                    && recorded.sources != project.source_digest(slug)
                    && is_valid(project, slug, &recorded)
                {
                    engine.supply(&recorded, plan);
                }
            }
        }
    }

    fn before_run(
        &self,
        project: &Project,
        engine: &mut Engine,
        slug: &str,
        size: Size,
    ) -> Result<()> {
        if is_contradicted(project, &project.load_one(slug)?, size) {
            engine.forget_recorded();
        }
        Ok(())
    }

    fn after_run(&self, project: &Project, engine: &Engine, slug: &str, size: Size) -> Result<()> {
        if project.is_release() {
            return Ok(());
        }
        write(project, engine, &project.load_one(slug)?, size)
    }

    fn exist(&self, project: &Project, slug: &str, size: Size) -> bool {
        read(project, slug, size).is_some()
    }

    /// Replicates may share their tuning, so each costs as much as the slowest of them.
    fn estimate(&self, project: &Project, slug: &str, size: Size, costs: &mut [(Cell, f64)]) {
        let recorded = read(project, slug, size);
        let mut slowest = BTreeMap::<_, Duration>::new();
        for (cell, duration) in recorded.iter().flat_map(Recorded::durations) {
            let slowest = slowest.entry((cell.experiment, cell.axes)).or_default();
            *slowest = duration.max(*slowest);
        }

        for (cell, seconds) in costs {
            let identity = Identity::from(&*cell);
            if let Some(duration) = slowest.get(&(identity.experiment, identity.axes)) {
                *seconds = duration.as_secs_f64();
            }
        }
    }

    fn stamp(&self, project: &Project, slug: &str, compared: Size) -> Result<()> {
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

    fn problem(&self, project: &Project, paper: &LoadedPaper, size: Size) -> Option<String> {
        let slug = paper.slug();
        let is_current = || {
            complete(project, paper, size)
                .is_some_and(|recorded| is_valid(project, slug, &recorded))
        };
        (is_recorded(paper, size) && !is_current()).then(|| {
            format!(
                "the recorded results of {slug} at size {} are out of date; `{}` writes them",
                size.word(),
                project.refresh_command(slug)
            )
        })
    }
}

fn is_recorded(paper: &LoadedPaper, size: Size) -> bool {
    COMMITTED.contains(&size) && paper.manifest.race().is_some_and(|race| race.is_recorded)
}

fn file(project: &Project, slug: &str, size: Size) -> PathBuf {
    let folder = project.root().join("reports/recorded").join(size.name());
    folder.join(format!("{slug}.bin"))
}

/// Reads a race's recorded results, whatever sources they hold for.
pub(crate) fn read(project: &Project, slug: &str, size: Size) -> Option<Recorded> {
    Recorded::read(&file(project, slug, size))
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

/// Returns whether recorded results come from the current sources, or from those of a full-size report that the
/// smoke results confirm.
fn is_valid(project: &Project, slug: &str, recorded: &Recorded) -> bool {
    recorded.sources == project.source_digest(slug)
        || provenance(project, slug).is_some_and(|report| report.stands_for(&recorded.sources))
            && project.has_same_results(slug)
}

/// Returns whether a race's smoke results have changed although its sources have not, as after the upgrade of a
/// package. Its recorded results then only seem to be valid.
fn is_contradicted(project: &Project, paper: &LoadedPaper, size: Size) -> bool {
    let slug = paper.slug();
    is_recorded(paper, size)
        && provenance(project, slug)
            .is_some_and(|report| report.stands_for(&project.source_digest(slug)))
        && !project.has_same_results(slug)
}

/// Records the results of a race's own run.
fn write(project: &Project, engine: &Engine, paper: &LoadedPaper, size: Size) -> Result<()> {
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
    write_atomically(&file(project, slug, size), &recorded.to_bytes())?;
    Ok(())
}
