//! Which cells a command is about, and whether they are a paper's own.

use std::collections::BTreeSet;
use std::mem::take;

use anyhow::Result;
use harness_core::manifest::{Manifest, leave_untested};
use harness_core::seeds::ROOT_SEED;
use harness_core::{Cell, Paper, grid};
use harness_engine::par_map;

use crate::args::RunArguments;
use crate::project::{LoadedPaper, Project, unknown, wrong};
use crate::variant;
use crate::variant::{Change, disclaim, forget_others, known_experiment, restrict, vary};

/// The most cells that the experiments of one command may have.
const MOST_CELLS: u64 = 5_000_000;

/// A paper with the cells to be run.
#[derive(Clone, Debug)]
pub(crate) struct Selected {
    pub(crate) paper: Paper,
    /// The manifest, restricted to what is selected.
    pub(crate) manifest: Manifest,
    pub(crate) cells: Vec<Cell>,
    /// Whether axes, cases, experiments or claims are others than the paper's own.
    pub(crate) is_changed: bool,
}

/// What the arguments of `run` select.
#[derive(Clone, Debug)]
pub(crate) struct Selection {
    pub(crate) papers: Vec<Selected>,
    pub(crate) root_seed: u64,
    /// Whether these are exactly the papers' own cells.
    pub(crate) is_whole: bool,
}

impl Selection {
    /// The cells of each paper, which a plan takes over.
    pub(crate) fn take_cells(&mut self) -> Vec<Vec<Cell>> {
        let papers = self.papers.iter_mut();
        papers.map(|paper| take(&mut paper.cells)).collect()
    }
}

/// Loads the papers, applies what is changed and filters.
pub(crate) fn select(project: &Project, arguments: &RunArguments) -> Result<Selection> {
    let size = arguments.size;
    let root_seed = arguments.seed.unwrap_or(ROOT_SEED);
    let mut papers = project.load(&arguments.papers)?;
    let changes = Change::asked(arguments)?;
    let is_changed = arguments.with.is_some() || !changes.is_empty();
    let is_varied = is_changed || arguments.replicates.is_some() || root_seed != ROOT_SEED;
    if is_varied {
        papers = varied(project, &papers, arguments, &changes)?;
    }
    let asked = papers
        .iter()
        .map(|paper| grid::count(&paper.manifest, size))
        .fold(0, u64::saturating_add);
    if asked > MOST_CELLS {
        return wrong(format!(
            "{asked} cells at size {size} are too many; at most {MOST_CELLS} are planned at once"
        ));
    }
    let filtered = par_map(papers, |paper| filter(paper, arguments, is_changed));
    let mut selected: Vec<Selected> = filtered.into_iter().collect::<Result<_>>()?;
    selected.retain(|paper| !paper.cells.is_empty());
    let is_found = |digits: &&str| {
        let mut cells = selected.iter().flat_map(|paper| &paper.cells);
        cells.any(|cell| starts_with(cell, digits))
    };
    let mut asked = arguments.cell.iter().flat_map(|cells| cells.split(','));
    let missing = asked.find(|digits| !is_found(digits));
    if selected.is_empty() || missing.is_some() {
        let what = missing
            .or(arguments.claim.as_deref())
            .or(arguments.experiment.as_deref());
        return wrong(format!(
            "`{}` is in none of the selected papers at size {size}",
            what.unwrap_or_default()
        ));
    }
    Ok(Selection {
        papers: selected,
        root_seed,
        is_whole: variant::flags(arguments).is_empty(),
    })
}

/// The manifests with all changes; a paper that none of them touches is left out.
fn varied(
    project: &Project,
    papers: &[LoadedPaper],
    arguments: &RunArguments,
    changes: &[Change],
) -> Result<Vec<LoadedPaper>> {
    let mut used = vec![false; changes.len()];
    let mut varied = Vec::new();
    for own in papers {
        let Some(mut manifest) = vary(project, own, arguments, changes, &mut used)? else {
            continue;
        };
        if let Some(replicates) = arguments.replicates {
            let only = arguments.experiment.as_ref();
            let specs = manifest.experiments.iter_mut();
            for spec in specs.filter(|spec| only.is_none_or(|only| spec.name == *only)) {
                spec.replicates.set(arguments.size, replicates);
            }
        }
        disclaim(&own.manifest, &mut manifest, arguments);
        varied.push(LoadedPaper {
            paper: own.paper,
            manifest,
        });
    }
    let mut unused = changes.iter().zip(used).filter(|(_, used)| !used);
    match unused.next() {
        Some((change, _)) => change.unused(papers, arguments.size).map(|()| varied),
        None => Ok(varied),
    }
}

fn filter(loaded: LoadedPaper, arguments: &RunArguments, is_changed: bool) -> Result<Selected> {
    let LoadedPaper {
        paper,
        mut manifest,
    } = loaded;
    let size = arguments.size;
    let only_one = arguments.papers.len() == 1;
    if let Some(name) = arguments.experiment.as_ref().filter(|_| !is_changed) {
        known_experiment(&manifest, arguments)?;
        restrict(&mut manifest, |experiment| experiment == name);
        leave_untested(&mut manifest, size);
    }
    let mut cells = grid::cells(&manifest, size);
    if let Some(id) = &arguments.claim {
        if only_one && !manifest.claims.iter().any(|claim| claim.id == *id) {
            let claims = manifest.claims.iter();
            let known: Vec<&str> = claims.map(|claim| claim.id.as_str()).collect();
            return wrong(unknown("claim", id, &known));
        }
        manifest.claims.retain(|claim| claim.id == *id);
        let tests = manifest.claims.iter().flat_map(|claim| &claim.tests);
        let names: BTreeSet<String> = tests.map(|test| test.experiment.clone()).collect();
        let specs = &mut manifest.experiments;
        specs.retain(|spec| names.contains(&spec.name));
        let claims = manifest.claims.iter();
        let read = claims.flat_map(|claim| grid::claim_cells(&manifest, claim, size));
        cells = read.collect::<BTreeSet<Cell>>().into_iter().collect();
    }
    if let Some(digits) = &arguments.cell {
        cells.retain(|cell| digits.split(',').any(|digits| starts_with(cell, digits)));
    }
    if is_changed || arguments.experiment.is_some() || arguments.claim.is_some() {
        forget_others(&mut manifest);
    }
    Ok(Selected {
        paper,
        manifest,
        cells,
        is_changed,
    })
}

/// Whether a cell's identity starts with these digits.
fn starts_with(cell: &Cell, digits: &str) -> bool {
    cell.id().to_string().starts_with(digits)
}
