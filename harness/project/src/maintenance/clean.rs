//! Deletes cached results.

use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use harness_core::seeds::ROOT_SEED;
use harness_core::{Cell, Size, user_file};
use harness_report::is_same_file;
use harness_scheduler::{Cleaned, Engine, Identity, Key, Store, Work, folder_size};

use crate::error::{error_text, usage_error};
use crate::own_data;
use crate::request::ParsedRequest;
use crate::run::planning::planned;
use crate::selection::select;
use crate::variant;
use crate::variant::VariantRecord;
use crate::workspace::Project;
use crate::workspace::layout::{VARIANTS, pending_plans};
use crate::workspace::release::Installation;

/// The result of a clean-up.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Cleanup {
    /// Counts of results and snapshots.
    pub store: Cleaned,
    /// The number of removed files of cluster jobs.
    pub shards: usize,
    /// The number of removed runs of scripts, each with its log and checkpoints.
    pub script_runs: usize,
    /// An installed program's cache folder, with its size in bytes before and after.
    pub cache: Option<(PathBuf, u64, u64)>,
}

impl Project {
    /// Deletes all cached results or, if `stale`, those that no paper or recorded variant needs. Results
    /// that cannot be checked from here, such as those of another project, are not stale.
    ///
    /// `clean_shards` removes the files of finished cluster jobs from the store and counts them.
    /// Pass `harness_cluster::clean_shards`, or `|_| Ok(0)` to keep them.
    pub fn clean(
        &self,
        stale: bool,
        clean_shards: impl FnOnce(&Path) -> Result<usize>,
    ) -> Result<Cleanup> {
        let _files = self.enter_file_scope();
        let directory = self.store();
        let cache_before = default_cache(self).map(|installed| (installed, installed.size()));

        let mut store = if stale {
            clean_stale(self, &directory)?
        } else {
            Store::clean(&directory)?
        };
        let bytes_before = folder_size(&directory);
        let runs_before = count_saved_runs(self, &directory);

        // A process may be working on a plan without Slurm.
        let mut shards = 0;
        if store.in_use == 0 {
            match clean_shards(&directory) {
                Ok(count) => shards = count,
                Err(error) => self.warn(&format!("{error:#}")),
            }
        }

        if is_idle(&store, &directory) {
            remove_other_files(self, &directory, stale)?;
        }

        store.bytes += bytes_before.saturating_sub(folder_size(&directory));
        Ok(Cleanup {
            store,
            shards,
            script_runs: runs_before.saturating_sub(count_saved_runs(self, &directory)),
            cache: cache_before.map(|(installed, before)| {
                (installed.cache().to_owned(), before, installed.size())
            }),
        })
    }

    /// Deletes the results of some papers, including those of their variants and the saved runs of their scripts and
    /// entries. It also deletes all snapshots, because a snapshot does not name its paper.
    pub fn clean_papers(&self, names: &[String]) -> Result<Cleanup> {
        let _files = self.enter_file_scope();
        let papers = self.load(names)?;
        let is_named = |slug: &str| papers.iter().any(|paper| paper.paper.slug == slug);

        let directory = self.store();
        let engine = self.engine(&directory, self.datasets())?;
        let stored = engine.store().papers_by_key();
        let mut store = Store::clean_stale(
            &directory,
            |key| stored.get(key).is_some_and(|slug| !is_named(slug)),
            &BTreeSet::new(),
        )?;

        let bytes_before = folder_size(&directory);
        let runs_before = count_saved_runs(self, &directory);
        if is_idle(&store, &directory) {
            remove_saved_runs(self, &directory, &is_named)?;
        }

        store.bytes += bytes_before.saturating_sub(folder_size(&directory));
        Ok(Cleanup {
            store,
            shards: 0,
            script_runs: runs_before.saturating_sub(count_saved_runs(self, &directory)),
            cache: None,
        })
    }
}

/// Returns an installed program's cache, unless the user has chosen another store.
fn default_cache(project: &Project) -> Option<&Installation> {
    let is_used = |installed: &&Installation| {
        project.config.store.is_none() || is_same_file(&project.store(), &installed.store())
    };
    project.installed.as_ref().filter(is_used)
}

/// Returns whether no job is running or queued. Those still need their runs, and their variant's record and data.
fn is_idle(cleaned: &Cleaned, store: &Path) -> bool {
    cleaned.in_use == 0 && pending_plans(store).next().is_none()
}

fn count_saved_runs(project: &Project, store: &Path) -> usize {
    let plugins = project.plugins().iter();
    plugins.map(|plugin| plugin.count_saved_runs(store)).sum()
}

/// Removes the ledgers of workers and the runs that plug-ins have saved, for the chosen papers.
fn remove_saved_runs(
    project: &Project,
    store: &Path,
    is_chosen: &dyn Fn(&str) -> bool,
) -> Result<()> {
    harness_scheduler::remove_ledgers(store, is_chosen);
    let mut plugins = project.plugins().iter();
    plugins.try_for_each(|plugin| plugin.remove_saved_runs(store, is_chosen))
}

/// Removes what a store holds besides results: the records and data of variants, and the runs of scripts and entries.
fn remove_other_files(project: &Project, store: &Path, only_stale: bool) -> Result<()> {
    if only_stale {
        for program in project.papers.programs() {
            if let Some(source) = program.source() {
                source
                    .remove_outdated(store)
                    .context("cannot remove the earlier runs of a script")?;
            }
        }
    } else {
        remove_variant_records(store)?;
        remove_saved_runs(project, store, &|_| true)?;
    }

    remove_unused_data(store)?;
    match default_cache(project) {
        Some(installed) => installed.clean(only_stale),
        None => Ok(()),
    }
}

/// Removes the results and snapshots that no paper or recorded variant needs.
fn clean_stale(project: &Project, store: &Path) -> Result<Cleaned> {
    // Without its plug-in, all results of a paper would look stale.
    project.require_plugins()?;

    // Cleaning must not copy shipped results into the store.
    let engine = project
        .engine(store, project.datasets())?
        .with_recorded(Vec::new());
    let stored = engine.store().papers_by_key();
    let with_results: BTreeSet<&str> = stored.values().map(String::as_str).collect();

    // Planning every paper takes seconds, so those without results wait until a key may be theirs: that of a snapshot,
    // or of a result that another process has just written.
    let (first, later): (Vec<&str>, Vec<&str>) = project
        .papers()
        .iter()
        .map(|paper| paper.slug)
        .partition(|slug| with_results.contains(slug));
    let needed = needed_cells(project, &engine, store, &first)?;
    let later_keys = OnceCell::new();
    let is_needed_later = |key: &Key| {
        let keys = later_keys.get_or_init(|| own_keys(project, &engine, &later));
        keys.as_ref().map_or(true, |keys| keys.contains(key))
    };

    let cleaned = Store::clean_stale_except(
        store,
        |key| needed.keys.contains(key) || !stored.contains_key(key) && is_needed_later(key),
        &needed.unfinished,
        Some(&|cell: &Identity| needed.is_unknown(cell) || needed.predates_axes(cell)),
    )?;
    // If that planning failed, every such key was kept, and the error is reported here.
    later_keys.into_inner().transpose()?;
    Ok(cleaned)
}

/// Removes the copies of user data that no recorded variant reads.
fn remove_unused_data(store: &Path) -> Result<()> {
    let recorded = variant::recorded(store)?;
    let entries = fs::read_dir(store.join(VARIANTS));
    for entry in entries.into_iter().flatten().flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        let digest = name.strip_prefix(own_data::PREFIX).unwrap_or_default();
        let is_ours = digest.len() == 12 && digest.bytes().all(|digit| digit.is_ascii_hexdigit());
        let folder = format!("/{name}/");
        let mut data = recorded.iter().flat_map(|record| &record.request.data);
        let is_read = data.any(|argument| argument.contains(&folder));
        if is_ours && !is_read && entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            // A leftover folder is harmless. Links are not followed.
            drop(fs::remove_dir_all(entry.path()));
        }
    }
    Ok(())
}

fn remove_variant_records(store: &Path) -> Result<()> {
    for VariantRecord { path, request, .. } in variant::recorded(store)? {
        fs::remove_file(&path).with_context(|| path.display().to_string())?;
        // Several variants may share the file.
        drop(
            request
                .with
                .as_ref()
                .map(|copy| fs::remove_file(&copy.path)),
        );
    }
    Ok(())
}

/// The cells to keep: the papers' own at every size, and those of all recorded variants.
struct NeededCells {
    keys: BTreeSet<Key>,
    /// Cells of variants with no current result. An earlier version's result is kept until there is one.
    unfinished: BTreeSet<Identity>,
    /// The project's papers.
    papers: BTreeSet<String>,
    /// Variants whose cells cannot be determined from here.
    unplanned: Vec<VariantRecord>,
}

impl NeededCells {
    /// Returns whether a result may be needed by another project or by a variant that was not planned.
    fn is_unknown(&self, cell: &Identity) -> bool {
        let may_need = |record: &VariantRecord| {
            let only = record.request.experiment.as_ref();
            record.may_have_run(&cell.paper) && only.is_none_or(|only| *only == cell.experiment)
        };
        !self.papers.contains(&cell.paper) || self.unplanned.iter().any(may_need)
    }

    /// Returns whether a result is that of an unfinished cell from before its experiment gained axes.
    fn predates_axes(&self, cell: &Identity) -> bool {
        let first = Identity {
            axes: Vec::new(),
            replicate: 0,
            ..cell.clone()
        };
        self.unfinished
            .range(first..)
            .take_while(|other| other.paper == cell.paper && other.experiment == cell.experiment)
            .any(|other| {
                other.axes.len() > cell.axes.len()
                    && cell.axes.iter().all(|axis| other.axes.contains(axis))
            })
    }
}

/// Returns the keys of some papers' own cells at every size.
fn own_keys(project: &Project, engine: &Engine, slugs: &[&str]) -> Result<BTreeSet<Key>> {
    if slugs.is_empty() {
        return Ok(BTreeSet::new());
    }

    let slugs: Vec<String> = slugs.iter().map(|slug| (*slug).to_owned()).collect();
    let papers = project.load(&slugs)?;
    let work = papers.iter().flat_map(|paper| {
        Size::ALL.map(|size| {
            let mut work = Work::whole(&paper.paper, &paper.manifest, size, ROOT_SEED);
            let audit = paper.manifest.audit();
            let further = audit.possible_confirmations(&paper.manifest, size);
            work.cells.extend(further);
            work
        })
    });
    let plan = engine.plan(work)?;
    Ok(plan.jobs().iter().map(|job| job.key).collect())
}

/// Plans some papers at every size, and every recorded variant.
fn needed_cells(
    project: &Project,
    engine: &Engine,
    store: &Path,
    slugs: &[&str],
) -> Result<NeededCells> {
    let papers = project.papers().iter();
    let mut needed = NeededCells {
        keys: own_keys(project, engine, slugs)?,
        unfinished: BTreeSet::new(),
        papers: papers.map(|paper| paper.slug.to_owned()).collect(),
        unplanned: Vec::new(),
    };

    for record in variant::recorded(store)? {
        if !needed.papers.iter().any(|slug| record.may_have_run(slug)) {
            continue;
        }
        // Both its cells and their keys depend on its files, which may be in another folder.
        if !record.has_same_files() {
            needed.unplanned.push(record);
        } else if let Err(error) = keep_variant(&mut needed, project, engine, &record.request) {
            project.warn(&format!(
                "{}: cannot plan this variant, so all results that it may need are kept; delete the \
                 file to discard them\n{}",
                record.path.display(),
                error_text(&error).trim_start_matches("error: ")
            ));
            needed.unplanned.push(record);
        }
    }
    Ok(needed)
}

/// Adds a variant's cells to `needed`.
fn keep_variant(
    needed: &mut NeededCells,
    project: &Project,
    engine: &Engine,
    request: &ParsedRequest,
) -> Result<()> {
    let mut selection = select(project, request)?;
    for paper in &mut selection.papers {
        if request.until_decided {
            paper.all_looks(request);
        } else {
            let audit = paper.manifest.audit();
            let further = audit.possible_confirmations(&paper.manifest, request.size);
            paper.cells.extend(further);
        }
    }
    let cells = selection.take_cells();
    cells.iter().flatten().try_for_each(require_files)?;

    let data_engine = if request.data.is_empty() {
        None
    } else {
        let store = project.store();
        Some(
            project
                .engine(&store, own_data::datasets(project, &store, request)?)?
                .with_recorded(Vec::new()),
        )
    };
    let engine = data_engine.as_ref().unwrap_or(engine);
    let plan = planned(project, engine, &selection, cells, request)?;
    needed.keys.extend(plan.jobs().iter().map(|job| job.key));
    let unfinished = plan.misses().map(|job| Identity::from(&job.cell));
    needed.unfinished.extend(unfinished);

    if !request.data.is_empty() && plan.hits().next().is_none() {
        // Earlier releases also ran the cells that do not read the user's data, and their reports list them.
        let mut without_data = request.options();
        without_data.data.clear();
        let papers =
            select(project, &ParsedRequest::new(without_data)).map(|selection| selection.papers);
        let cells = papers.iter().flatten().flat_map(|paper| &paper.cells);
        needed.unfinished.extend(cells.map(Identity::from));
    }
    Ok(())
}

/// Fails if a file that a cell names is unreadable, because its key could not be computed.
fn require_files(cell: &Cell) -> Result<()> {
    let words = cell.axes.iter().filter_map(|(_, value)| value.as_text());
    for path in words.filter_map(|word| word.strip_prefix("file:")) {
        let path = kit_files::axis::path_of(path);
        user_file::bytes(path).or_else(|problem| usage_error(format!("`{path}` {problem}")))?;
    }
    Ok(())
}
