//! Selects the cells of a request.

pub mod axes;
mod claim;
pub(crate) mod named;
pub(crate) mod refusal;

use std::collections::BTreeSet;
use std::mem::take;
use std::sync::Arc;

use anyhow::Result;
use harness_core::claims::Evidence;
use harness_core::manifest::{Manifest, leave_untested, prune_references, restrict};
use harness_core::seeds::ROOT_SEED;
use harness_core::{Cell, Paper, RunTable, Size, claims, grid};
use harness_scheduler::{Work, par_map};

use crate::error::usage_error;
use crate::own_data::{self, DataArgument};
use crate::request::{ParsedRequest, RunKind};
use crate::selection::claim::RequestedClaim;
use crate::variant::time::add_time;
use crate::variant::{ManifestChange, apply_changes, check_experiment, mark_as_variant};
use crate::workspace::{LoadedPaper, Project};

/// The maximum number of cells in one request.
const MAX_CELLS: u64 = 5_000_000;

/// The looks (interim analyses) that `until_decided` gives an experiment that declares none.
const DEFAULT_LOOKS: u32 = 4;

/// A paper with the cells to be run.
#[derive(Clone, Debug)]
pub struct Selected {
    /// The paper's code.
    pub paper: Paper,
    /// The manifest, restricted to what is selected.
    pub manifest: Manifest,
    /// The results of the paper's other runs. A variant has none, because they belong to the paper's own cells.
    pub evidence: Arc<Evidence>,
    /// The selected cells.
    pub cells: Vec<Cell>,
    /// Whether the axes, cases, experiments or claims differ from the paper's own.
    pub is_changed: bool,
    /// Whether its plug-in has added cells, which it does only once.
    pub(crate) has_further_cells: bool,
}

/// The cells that a request selects.
#[derive(Clone, Debug)]
pub struct Selection {
    /// The papers that have selected cells.
    pub papers: Vec<Selected>,
    /// The root seed.
    pub root_seed: u64,
}

impl Selected {
    /// Returns the selected cells as work for an engine.
    pub(crate) fn work(&self, root_seed: u64) -> Work<'_> {
        Work {
            paper: &self.paper,
            manifest: &self.manifest,
            cells: self.cells.clone(),
            root_seed,
        }
    }

    /// Evaluates the claims and, if one is inconclusive and has a look left, doubles the replicates that it
    /// reads. Returns whether it did. In either case, [`Self::cells`] is filled again.
    pub(crate) fn next_look(
        &mut self,
        project: &Project,
        request: &ParsedRequest,
        runs: &RunTable,
    ) -> bool {
        let manifest = &self.manifest;
        let report = project.measure_claims(&self.paper, manifest, request.size, runs);
        let findings = project.findings(manifest, request.size, &report);
        let has_next = claims::next_look(&mut self.manifest, &findings);
        self.cells = cells(&self.manifest, request);
        has_next
    }

    /// Fills [`Self::cells`] with a larger selection, if these results call for one: the next look of a sequential run, or
    /// a plug-in's further cells. Returns the message that announces it.
    pub(crate) fn grow(
        &mut self,
        project: &Project,
        request: &ParsedRequest,
        runs: &RunTable,
    ) -> Option<String> {
        if request.until_decided {
            let has_next = self.next_look(project, request, runs);
            return has_next.then(|| "doubling the replicates of inconclusive claims".to_owned());
        }

        let plugin = project
            .plugin(&self.manifest)
            .filter(|_| !self.has_further_cells)?;
        let further = plugin.further_cells(&self.paper, &self.manifest, request.size, runs)?;
        self.cells = cells(&self.manifest, request);
        self.cells.extend(further.cells);
        self.has_further_cells = true;
        Some(further.notice)
    }

    /// Selects the cells of every look that could be run.
    pub(crate) fn all_looks(&mut self, request: &ParsedRequest) {
        self.manifest.set_looks(u32::MAX);
        self.cells = cells(&self.manifest, request);
    }
}

impl Selection {
    /// Selects again the cells of the papers that have none.
    pub(crate) fn refill_cells(&mut self, request: &ParsedRequest) {
        for paper in self
            .papers
            .iter_mut()
            .filter(|paper| paper.cells.is_empty())
        {
            paper.cells = cells(&paper.manifest, request);
        }
    }

    /// Moves out each paper's cells, for a plan.
    pub fn take_cells(&mut self) -> Vec<Vec<Cell>> {
        let papers = self.papers.iter_mut();
        papers.map(|paper| take(&mut paper.cells)).collect()
    }
}

/// Loads the papers, applies the request's changes and filters the cells.
pub fn select(project: &Project, request: &ParsedRequest) -> Result<Selection> {
    select_among(project, request, project.load_requested(request)?)
}

/// Like [`select`], given the request's papers.
pub(crate) fn select_among(
    project: &Project,
    request: &ParsedRequest,
    mut papers: Vec<LoadedPaper>,
) -> Result<Selection> {
    add_entries(project, request, &mut papers)?;

    let mut root_seed = request.seed.unwrap_or(ROOT_SEED);
    let data = own_data::arguments(project, request)?;
    let changes = ManifestChange::from_request(request, &data)?;
    if request.has_tuning() && papers.len() > 1 {
        return usage_error("--tune and --tune-on need a single paper or experiment");
    }
    let is_changed = request.with.is_some() || request.has_tuning() || !changes.is_empty();
    let claim = RequestedClaim::new(request, &papers);
    let has_other_seeds =
        request.replicates.is_some() || root_seed != ROOT_SEED || request.until_decided;
    if is_changed || has_other_seeds || request.time.is_some() {
        papers = change_papers(project, &papers, request, &changes, &data)?;
    }
    check_cell_count(&papers, request.size)?;

    let larger_size = first_size(&papers, request).filter(|first| *first > request.size);
    let filtered = par_map(papers, |paper| {
        filter(paper, request, claim.as_ref(), is_changed)
    });
    let mut selected: Vec<Selected> = filtered.into_iter().collect::<Result<_>>()?;
    selected.retain(|paper| !paper.cells.is_empty());
    check_all_found(&selected, request, larger_size)?;

    if request.time.is_some() {
        for paper in &mut selected {
            add_time(&mut paper.manifest, request)?;
        }
    }
    if request.until_decided {
        root_seed = declare_looks(&mut selected, root_seed);
    }
    Ok(Selection {
        papers: selected,
        root_seed,
    })
}

/// Refuses a grid that is too large to list.
fn check_cell_count(papers: &[LoadedPaper], size: Size) -> Result<()> {
    let sum = |count: &dyn Fn(&Manifest) -> u64| {
        let counts = papers.iter().map(|paper| count(&paper.manifest));
        counts.fold(0, u64::saturating_add)
    };
    let mut total = sum(&|manifest| grid::count(manifest, size));

    // Each control adds at most one more grid. Counting its cells takes time, so that is done only if they could matter.
    let bound = sum(&|manifest| {
        let controls: usize = manifest.claims.iter().map(|it| it.controls.len()).sum();
        grid::count(manifest, size).saturating_mul(1 + controls as u64)
    });
    if total <= MAX_CELLS && bound > MAX_CELLS {
        total += sum(&|manifest| grid::count_control_cells(manifest, size));
    }

    if total > MAX_CELLS {
        return usage_error(format!(
            "{total} cells at size {} are too many; at most {MAX_CELLS} are planned at once",
            size.word()
        ));
    }
    Ok(())
}

/// Fails if nothing is selected, or if a requested cell is not. The message suggests `larger_size`.
fn check_all_found(
    selected: &[Selected],
    request: &ParsedRequest,
    larger_size: Option<Size>,
) -> Result<()> {
    let prefixes = match request.kind() {
        RunKind::Cells { prefixes, .. } => prefixes.as_slice(),
        _ => &[],
    };
    let missing_cell = prefixes.iter().map(String::as_str).find(|digits| {
        !selected
            .iter()
            .flat_map(|paper| &paper.cells)
            .any(|cell| cell.id().to_string().starts_with(digits))
    });
    if !selected.is_empty() && missing_cell.is_none() {
        return Ok(());
    }

    let requested = missing_cell
        .or(request.claim.as_deref())
        .or(request.experiment.as_deref());
    let problem = match requested {
        Some(name) if request.is_sweep() => format!("with these changes, `{name}` has no cells"),
        Some(name) => format!("`{name}` is in none of the selected papers"),
        None => "the selected experiments have no cells".to_owned(),
    };
    let remedy = larger_size.map(|size| format!("; add --size {}", size.word()));
    usage_error(format!(
        "{problem} at size {}{}",
        request.size.word(),
        remedy.unwrap_or_default()
    ))
}

/// Lets each paper's plug-in add the request's entries, such as a user's methods in a race.
fn add_entries(
    project: &Project,
    request: &ParsedRequest,
    papers: &mut [LoadedPaper],
) -> Result<()> {
    let Some(entries) = &request.entries else {
        return Ok(());
    };
    for paper in papers {
        let manifest = Arc::make_mut(&mut paper.manifest);
        let support = project.entry_support(manifest)?;
        support.enter(entries, manifest, request.size, &request.data)?;
    }
    Ok(())
}

/// Gives looks to the experiments that declare none. Returns the root seed of the sequential run.
fn declare_looks(papers: &mut [Selected], root_seed: u64) -> u64 {
    let mut needs_new_streams = false;
    for paper in papers {
        // A script's runs are too costly to discard. Its further looks have an error rate of their own, as its
        // confirmations do.
        let is_external = paper.manifest.has_external_runs();
        let has_new_looks = paper.manifest.declare_looks(DEFAULT_LOOKS);
        needs_new_streams |= has_new_looks && !is_external;
    }

    // The ordinary run has already used the whole error rate on its streams.
    if needs_new_streams {
        fresh_seed(root_seed)
    } else {
        root_seed
    }
}

/// Returns the smallest size at which a requested experiment has cells.
fn first_size(papers: &[LoadedPaper], request: &ParsedRequest) -> Option<Size> {
    let only = request.experiment.as_ref();
    let specs = papers.iter().flat_map(|paper| &paper.manifest.experiments);
    let specs = specs.filter(|spec| only.is_none_or(|only| spec.name == *only));
    let mut sizes = Size::ALL.into_iter();
    sizes.find(|size| specs.clone().any(|spec| spec.waits_for(*size).is_none()))
}

/// Pairs each selected paper with its `cells`.
pub fn work(selection: &Selection, cells: Vec<Vec<Cell>>) -> impl Iterator<Item = Work<'_>> {
    let papers = selection.papers.iter().zip(cells);
    papers.map(|(selected, cells)| Work {
        paper: &selected.paper,
        manifest: &selected.manifest,
        cells,
        root_seed: selection.root_seed,
    })
}

/// Returns the manifests with all changes applied, without the papers that no change touches.
fn change_papers(
    project: &Project,
    papers: &[LoadedPaper],
    request: &ParsedRequest,
    changes: &[ManifestChange],
    data: &[DataArgument],
) -> Result<Vec<LoadedPaper>> {
    let mut used = vec![false; changes.len()];
    let mut changed_papers = Vec::new();
    for original in papers {
        let Some(mut manifest) = apply_changes(project, original, request, changes, &mut used)?
        else {
            continue;
        };

        if let Some(replicates) = request.replicates {
            // The requested count is that of the first look.
            manifest.set_looks(1);
            let only = request.experiment.as_ref();
            let specs = manifest.experiments.iter_mut();
            for spec in specs.filter(|spec| only.is_none_or(|only| spec.name == *only)) {
                spec.replicates.set(request.size, replicates);
            }
        }

        if request.own_command().is_none() {
            mark_as_variant(project, &original.manifest, &mut manifest, request, data);
        }
        changed_papers.push(LoadedPaper::new(original.paper, manifest));
    }

    if let Some(index) = used.iter().position(|is_used| !is_used) {
        return usage_error(changes[index].explain_unused(project, papers, request.size));
    }
    Ok(changed_papers)
}

/// Restricts a paper to the requested experiment, claim and cells.
fn filter(
    loaded: LoadedPaper,
    request: &ParsedRequest,
    claim: Option<&RequestedClaim<'_>>,
    is_changed: bool,
) -> Result<Selected> {
    let LoadedPaper {
        paper,
        manifest,
        mut evidence,
    } = loaded;
    let mut manifest = Arc::unwrap_or_clone(manifest);
    let size = request.size;
    if request.is_variant() {
        evidence = Arc::default();
        manifest.held_out = None;
    }

    // Applying changes has already restricted the manifest to the experiment.
    if !is_changed && let Some(name) = &request.experiment {
        check_experiment(&manifest, request)?;
        restrict(&mut manifest, |experiment| experiment == name);
        // Single cells judge no claim.
        if request.cell.is_none() {
            leave_untested(&mut manifest, size);
        }
    }
    if let Some(claim) = claim {
        claim.restrict(&mut manifest)?;
    }

    let mut cells = cells(&manifest, request);
    if let RunKind::Cells { prefixes, .. } = request.kind() {
        // Few ids begin with a wanted byte, and only those are formatted.
        let mut may_match = [false; 256];
        for prefix in prefixes {
            match prefix.get(..2).map(|pair| u8::from_str_radix(pair, 16)) {
                Some(Ok(byte)) => may_match[usize::from(byte)] = true,
                _ => may_match = [true; 256],
            }
        }
        cells.retain(|cell| {
            let id = cell.id();
            may_match[usize::from(id.0[0])] && {
                let id = id.to_string();
                prefixes.iter().any(|prefix| id.starts_with(prefix))
            }
        });
    }

    if is_changed || request.experiment.is_some() || request.claim.is_some() {
        prune_references(&mut manifest);
    }
    Ok(Selected {
        paper,
        manifest,
        evidence,
        cells,
        is_changed,
        has_further_cells: false,
    })
}

/// Returns all cells of a restricted manifest or, if a claim was requested, only those that it reads.
fn cells(manifest: &Manifest, request: &ParsedRequest) -> Vec<Cell> {
    if request.claim.is_none() {
        return grid::cells(manifest, request.size);
    }
    let claims = manifest.claims.iter();
    let read = claims.flat_map(|claim| grid::claim_cells(manifest, claim, request.size));
    read.collect::<BTreeSet<Cell>>().into_iter().collect()
}

/// Derives the root seed of a sequential run from that of the ordinary run.
fn fresh_seed(seed: u64) -> u64 {
    let digest = blake3::derive_key("until decided v1", &seed.to_le_bytes());
    u64::from_le_bytes(std::array::from_fn(|index| digest[index]))
}
