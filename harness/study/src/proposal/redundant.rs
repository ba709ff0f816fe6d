//! Removes the axes that only describe single runs or tasks, such as a host, a remark or the kind of a dataset.

use super::Proposal;
use super::roles::Groups;
use crate::columns::{Column, Columns, Partition, number, refine};
use crate::names::Name;

impl Proposal {
    /// Removes the axes that have one value on each task. They would split a claim into one for each value.
    pub(super) fn drop_axes_of_tasks(&mut self, columns: &Columns) {
        let Some(tasks) = self.tasks.as_ref().and_then(|name| columns.get(name).ok()) else {
            return;
        };

        let (names, codes) = tasks.levels();
        self.axes.retain(|(axis, _)| {
            let varies = |column: &Column| refine(&codes, &column.levels().1).count > names.len();
            *axis == tasks.name
                || columns.placeholders.contains(axis)
                || columns.get(axis).is_ok_and(varies)
        });
    }

    /// Removes each axis that the rows do not need, if it leaves runs alone in their setting.
    pub(super) fn drop_redundant_axes(&mut self, columns: &Columns, groups: &mut Groups) {
        let mut axes: Vec<(&Column, Vec<u32>)> = self
            .axes
            .iter()
            .filter_map(|axis| columns.get(&axis.0).ok())
            .map(|column| (column, column.levels().1))
            .collect();

        for index in (0..axes.len()).rev() {
            let column = axes[index].0;
            let name = Name::new(&column.name);
            let others = || axes.iter().filter(|other| other.0.name != column.name);
            if columns.placeholders.contains(&column.name)
                || name.is_task()
                || name.is_method() && column.cells().all(|cell| number(cell).is_none())
                || others().all(|other| Name::new(&other.0.name).is_task())
            {
                continue;
            }

            let start = Partition::single(columns.rows);
            let without = others().fold(start, |all, other| refine(&all.codes, &other.1));
            if groups.describes_single_runs(column, &without) {
                self.axes.retain(|axis| axis.0 != column.name);
                let doubt = format!("{} has few values", column.name);
                self.unconfirmed.retain(|other| !other.starts_with(&doubt));
                groups.settings = without;
                axes.remove(index);
            }
        }
    }
}

impl Groups {
    /// Returns whether an axis only sets single runs apart, given the settings `without` it.
    fn describes_single_runs(&self, axis: &Column, without: &Partition) -> bool {
        let before = self.sizes(&self.settings);
        let after = self.sizes(without);
        let is_redundant = match &self.replicates {
            // Identifiers that differ in every run would make any axis look redundant.
            Some(seeds) => {
                refine(seeds, seeds).count < after.iter().sum()
                    && self.distinct(&without.codes) == self.distinct(&self.settings.codes)
            }
            None => is_remark(axis) && before.iter().any(|runs| *runs > 1),
        };

        let singles = |sizes: &[usize]| sizes.iter().filter(|runs| **runs == 1).count();
        is_redundant && (singles(&before) > singles(&after) || is_remark(axis))
    }

    /// Returns the number of runs of each setting. Without replicates, each row counts as one.
    fn sizes(&self, settings: &Partition) -> Vec<usize> {
        let mut sizes = vec![0; settings.count];
        let mut seen = 0;
        for (setting, run) in settings.codes.iter().zip(self.runs(&settings.codes).codes) {
            // Runs are numbered in the order of their first rows.
            if self.replicates.is_none() || run == seen {
                sizes[*setting as usize] += 1;
                seen += 1;
            }
        }
        sizes
    }
}

/// Returns whether a column is free text: mostly empty, and somewhere several words long.
fn is_remark(column: &Column) -> bool {
    let empty = column.cells().filter(|cell| cell.is_empty()).count();
    2 * empty > column.cells().count() && column.cells().any(|cell| cell.split(' ').count() > 2)
}
