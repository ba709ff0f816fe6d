//! Chooses a sample of cells that fits a time budget.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use harness_core::{Cell, Size, grid};
use harness_report::{PROVENANCE_FILE, Provenance};
use harness_scheduler::Work;

use crate::records::committed::committed_folder;
use crate::workspace::{LoadedPaper, Project};

/// The assumed time of an experiment without a recorded one.
const DEFAULT_EXPERIMENT_SECONDS: f64 = 1.0;
/// The minimum cost of a cell. It accounts for set-ups, which a verification does not share between cells.
const MIN_CELL_SECONDS: f64 = 0.05;

/// The budget and the seed of a sample.
pub(super) struct CellSample<'a> {
    pub(super) seconds: f64,
    pub(super) pick: &'a str,
    /// Whether to include one cell of every experiment, regardless of the budget.
    pub(super) every_experiment: bool,
    /// An experiment of which to include one cell, regardless of the budget.
    pub(super) required: Option<&'a str>,
}

impl CellSample<'_> {
    /// Takes cells in the order of a hash of their id and `pick`, until the budget is used.
    pub(super) fn choose<'p>(
        &self,
        project: &Project,
        papers: &'p [LoadedPaper],
        size: Size,
    ) -> Result<Vec<Work<'p>>> {
        let mut candidates = Vec::new();
        for (index, paper) in papers.iter().enumerate() {
            for (cell, seconds) in cell_costs(project, paper, size)? {
                candidates.push((index, cell, seconds));
            }
        }
        candidates.sort_by_cached_key(|(_, cell, _)| self.rank(cell));

        let mut remaining = self.seconds;
        let mut chosen: Vec<Vec<Cell>> = vec![Vec::new(); papers.len()];
        let mut seen_experiments = BTreeSet::new();
        for (index, cell, seconds) in candidates {
            let is_first = seen_experiments.insert((index, cell.experiment.to_string()));
            let is_required = self.every_experiment || self.required == Some(&*cell.experiment);
            if seconds <= remaining || (is_first && is_required) {
                remaining -= seconds;
                chosen[index].push(cell);
            }
        }

        let chosen = papers.iter().zip(chosen);
        Ok(chosen.map(|(paper, cells)| paper.work(cells)).collect())
    }

    fn rank(&self, cell: &Cell) -> [u8; 32] {
        let mut hasher = blake3::Hasher::new();
        hasher.update(&cell.id().0);
        hasher.update(self.pick.as_bytes());
        *hasher.finalize().as_bytes()
    }
}

/// Returns a paper's cells with their seconds: the time that ships with a result, or else the experiment's mean time.
fn cell_costs(project: &Project, paper: &LoadedPaper, size: Size) -> Result<Vec<(Cell, f64)>> {
    let folder = committed_folder(project, size, paper.slug());
    let mut experiment_seconds = BTreeMap::new();
    if folder.join(PROVENANCE_FILE).exists() {
        experiment_seconds = Provenance::read(&folder)?.experiment_seconds;
    }

    let mut costs = Vec::new();
    for cells in grid::cells(&paper.manifest, size).chunk_by(|a, b| a.experiment == b.experiment) {
        let total = experiment_seconds
            .get(cells[0].experiment.as_str())
            .unwrap_or(&DEFAULT_EXPERIMENT_SECONDS);
        let mean = (total / cells.len() as f64).max(MIN_CELL_SECONDS);
        costs.extend(cells.iter().map(|cell| (cell.clone(), mean)));
    }
    let shipped = project.shipped_results(&paper.manifest);
    shipped.estimate(project, paper.slug(), size, &mut costs);
    Ok(costs)
}
