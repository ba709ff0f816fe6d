//! Chooses the cells that a timed run replays: those whose times a figure, a table or a claim reads.

use std::collections::BTreeSet;

use crate::axes::Axes;
use crate::cell::Cell;
use crate::claims::{groups, with_controls};
use crate::grid;
use crate::model::{ExperimentSpec, Manifest, Selection, TuningSpec};
use crate::run::RunTable;
use crate::size::Size;
use crate::tuning::Tuner;

/// Returns the cells to replay. Tuning chooses by the `runs`; without them, the first candidate stands for the winner.
pub fn timed_cells(manifest: &Manifest, size: Size, runs: Option<&RunTable>) -> Vec<Cell> {
    let mut cells = Vec::new();
    for spec in &manifest.experiments {
        if spec.waits_for(size).is_some() {
            continue;
        }
        let reader = Reader {
            spec,
            size,
            tuner: Tuner::new(manifest, spec, size),
            runs,
        };
        for axes in reader.points(manifest) {
            cells.extend((0..*spec.replicates.at(size)).map(|replicate| Cell {
                paper: manifest.paper.slug.as_str().into(),
                experiment: spec.name.as_str().into(),
                axes: axes.clone(),
                replicate,
            }));
        }
    }
    cells
}

/// The readers of one experiment's times.
struct Reader<'a> {
    spec: &'a ExperimentSpec,
    size: Size,
    tuner: Option<Tuner<'a>>,
    runs: Option<&'a RunTable>,
}

impl Reader<'_> {
    fn points(&self, manifest: &Manifest) -> BTreeSet<Axes> {
        let spec = self.spec;
        let mut points = BTreeSet::new();
        for figure in spec.figures.iter().filter(|it| spec.draws_time(it)) {
            points.extend(self.shown(&figure.select, |tuning| tuning.free_in_figure(figure)));
        }
        for table in &spec.tables {
            if table.metrics.iter().any(|metric| spec.is_time(metric)) {
                let select = &table.select;
                points.extend(self.shown(select, |tuning| tuning.free_in_selection(select)));
            }
        }

        for claim in &manifest.claims {
            let tests = claim.tests.iter();
            for test in tests.filter(|it| it.experiment == spec.name && spec.tests_time(it)) {
                for group in groups(spec, test, self.size) {
                    for control in with_controls(claim, test) {
                        let pools = match &self.tuner {
                            Some(tuner) => tuner.group_pools(test, &group, control),
                            None => group
                                .all_points()
                                .map(|it| control.map_or(it.clone(), |c| c.apply(&spec.name, it)))
                                .map(|point| vec![point])
                                .collect(),
                        };
                        points.extend(pools.into_iter().filter_map(|pool| self.winner(pool)));
                    }
                }
            }
        }
        points
    }

    /// Returns the selected grid points, without those that tuning rejects on the `free` axes.
    fn shown(&self, select: &Selection, free: impl Fn(&TuningSpec) -> Vec<String>) -> Vec<Axes> {
        let mut points = grid::points(self.spec, self.size);
        points.retain(|point| select.takes(point));
        let free = self.tuner.as_ref().map(|tuner| free(&tuner.spec));
        let pools = crate::tuning::pools(&points, &free.unwrap_or_default()).into_iter();
        pools.filter_map(|pool| self.winner(pool)).collect()
    }

    fn winner(&self, mut pool: Vec<Axes>) -> Option<Axes> {
        let index = match self.tuner.as_ref().zip(self.runs) {
            Some((tuner, runs)) => tuner.best(&pool, tuner.pilots(), runs).ok()?,
            None => 0,
        };
        Some(pool.swap_remove(index))
    }
}
