//! Repeats a sample of the saved runs before they are reused, because no trace of a script's reads is complete.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::time::Duration;

use harness_core::{Axes, Value};
use harness_scheduler::Quiet;
use harness_scheduler::source::{Task, budget, is_neutral};

use super::{Callbacks, Script, is_first_run};
use crate::listed;
use crate::reading::Reading;
use crate::run_folder::{Call, RunFolder, RunRecord, lock};
use crate::workspace::{Inputs, modified};

/// The least time that a repeated run counts for, since its recorded one leaves out the making of its copy.
const MIN_COST: Duration = Duration::from_millis(100);

/// The message that names the inputs which are not traced.
pub(super) const UNTRACKED: &str = "Not tracked: the packages of languages other than Python, and files that those languages or compiled libraries open outside the paths that your code names (list them in `shared`)";

/// The result of checking the saved runs, with a message for the user.
pub(super) enum Checked {
    /// Nothing shows that they are outdated.
    Reusable(String),
    /// A repeated run contradicts them.
    Outdated(String),
    /// Their packages have changed, and too few of them could be repeated.
    Unknown(String),
}

/// A cell whose saved run is valid as far as its inputs tell.
struct Reused {
    run: RunFolder,
    record: RunRecord,
    call: Call,
    /// Its hints that have changed.
    doubts: Vec<String>,
    /// Those among them that concern packages.
    package_changes: Vec<String>,
    axes: Axes,
    /// Whether it is the first run, and gave another result when it was made twice.
    varies: bool,
}

impl Reused {
    /// Returns its axis values that are names. A change may affect only one method or dataset.
    fn names(&self) -> impl Iterator<Item = (&str, &Value)> {
        self.axes
            .iter()
            .filter(|(_, value)| value.as_text().is_some())
    }

    /// Returns whether repeating this run checks every name and changed hint of another.
    fn can_replace(&self, other: &Self) -> bool {
        self.names().eq(other.names())
            && other.doubts.iter().all(|doubt| self.doubts.contains(doubt))
    }
}

/// The axis values and changed hints that the repeated runs cover.
#[derive(Default)]
struct Confirmed<'a> {
    runs: BTreeSet<&'a Path>,
    /// Whether there is time to repeat every run.
    is_exhaustive: bool,
    values: BTreeSet<(&'a str, &'a Value)>,
    doubts: BTreeSet<&'a String>,
    /// The present state of their hints.
    hints: Inputs,
}

impl<'a> Confirmed<'a> {
    /// Returns whether they had all axis values and changed hints of a cell. If its packages have changed, only its own
    /// run can stand for it.
    fn represent(&self, cell: &'a Reused) -> bool {
        if self.is_exhaustive || !cell.package_changes.is_empty() {
            return self.runs.contains(&*cell.run.0);
        }
        !self.runs.is_empty()
            && self.unchecked(cell).next().is_none()
            && cell.doubts.iter().all(|doubt| self.doubts.contains(doubt))
    }

    /// Returns the axis values of a cell that none of them had.
    fn unchecked(&self, cell: &'a Reused) -> impl Iterator<Item = (&'a str, &'a Value)> {
        cell.axes
            .iter()
            .filter(|value| !self.values.contains(value))
    }
}

/// Why a repeated run does not confirm a saved one.
enum Doubt {
    Differs,
    Varies,
    Fails,
    Slow,
    /// The study's names do not fit the saved run, which is reported when it is read.
    Unreadable,
}

/// Lists changed hints: all variables, and a few files. Returns `None` if there are none.
fn list_changes<'a>(names: impl Iterator<Item = &'a String>) -> Option<String> {
    let names: BTreeSet<&String> = names.collect();
    let variables = names.iter().filter(|name| name.starts_with("`$")).count();
    (!names.is_empty()).then(|| listed(names.into_iter().cloned(), variables + 3, ", "))
}

impl Script {
    /// Checks the saved runs that `tasks` would reuse, and counts the cells that were repeated; `None` if there are
    /// none, or if they are unreadable.
    pub(super) fn check(&self, folder: &Path, tasks: &[Task<'_>]) -> Option<(Checked, usize)> {
        let reused: Vec<_> = tasks.iter().filter_map(|task| self.reused(task)).collect();
        if reused.is_empty() {
            return None;
        }

        let mut confirmed = Confirmed::default();
        let obstacle = match self.repeat_sample(folder, &reused, &mut confirmed) {
            Ok(()) => None,
            Err(Doubt::Varies) => Some("the script does not repeat bit for bit"),
            Err(Doubt::Fails) => Some("the script failed when a run was repeated"),
            Err(Doubt::Slow) => Some("the runs are slow to repeat"),
            Err(Doubt::Unreadable) => return None,
            Err(Doubt::Differs) => {
                let changes = list_changes(reused.iter().flat_map(|cell| &cell.doubts));
                let cause = changes
                    .as_deref()
                    .unwrap_or("a package or an untracked file");
                let line = format!(
                    "a repeated run no longer gives its cached result, so the runs start again; {cause} changed"
                );
                return Some((Checked::Outdated(line), 0));
            }
        };

        let unsettled = self.settle_doubts(&reused, &confirmed, obstacle.is_none());
        if let Some(obstacle) = obstacle
            && let Some(changes) =
                list_changes(unsettled.iter().flat_map(|cell| &cell.package_changes))
        {
            let reason = format!(
                "{changes} changed, so the cached runs may be outdated; they cannot be checked, because {obstacle}"
            );
            return Some((Checked::Unknown(reason), 0));
        }

        let checked = match (confirmed.runs.len(), obstacle) {
            (1, None) => "one was repeated as a check, and gave the same result".to_owned(),
            (count, None) => format!("{count} were repeated as a check, and gave the same results"),
            (0, Some(obstacle)) => format!("none was checked, because {obstacle}"),
            (count, Some(obstacle)) => format!("only {count} could be checked, because {obstacle}"),
        };
        let mut line = format!(
            "reusing {} of {} runs; {checked}",
            reused.len(),
            tasks.len()
        );
        if obstacle.is_some() {
            let slug = self.slug;
            line =
                format!("{line}. {UNTRACKED}. After changing those, run `reproduce clean {slug}`.");
        }
        let repeated = reused
            .iter()
            .filter(|cell| confirmed.runs.contains(&*cell.run.0));
        Some((Checked::Reusable(line), repeated.count()))
    }

    /// Accepts the changed hints of the cells whose axis values were all checked. Returns the other cells with changed
    /// hints, which later commands prefer to repeat.
    fn settle_doubts<'a>(
        &self,
        reused: &'a [Reused],
        confirmed: &Confirmed<'a>,
        is_complete: bool,
    ) -> Vec<&'a Reused> {
        let mut unsettled = Vec::new();
        for cell in reused.iter().filter(|cell| !cell.doubts.is_empty()) {
            // A run that crashed is never repeated.
            if confirmed.represent(cell) || is_complete && cell.record.crash.is_some() {
                self.renew_hints(&cell.run, &confirmed.hints);
            } else {
                unsettled.push(cell);
            }
        }
        unsettled
    }

    fn reused(&self, task: &Task<'_>) -> Option<Reused> {
        let (run, record) = self.valid_run(&self.run_folder(task))?;
        let (_, call) = self.call(task, &task.cell.axes, task.cell.replicate);

        let mut varies = false;
        if is_first_run(task)
            && let Some((second_run, second_record)) =
                self.valid_run(&self.run_folder(task).again())
            && let Ok(second) = self.read(&second_run, &second_record, &call)
            && let Ok(first) = self.read(&run, &record, &call)
        {
            varies = !first.is_same(&second);
        }

        Some(Reused {
            varies,
            doubts: record
                .hints
                .iter()
                .flat_map(|hints| self.changes(hints, run.outputs()))
                .collect(),
            package_changes: self.package_changes(&run, &record),
            axes: task.cell.axes.clone(),
            run,
            record,
            call,
        })
    }

    /// Repeats all runs if there is time, and otherwise one of each axis value and changed hint, while that is cheap.
    fn repeat_sample<'a>(
        &self,
        folder: &Path,
        reused: &'a [Reused],
        confirmed: &mut Confirmed<'a>,
    ) -> Result<(), Doubt> {
        if reused.iter().any(|cell| cell.varies) {
            return Err(Doubt::Varies);
        }

        let mut allowed = budget(reused.iter().map(|cell| cell.record.duration).sum());
        let costs: BTreeMap<_, _> = reused
            .iter()
            .map(|cell| (&cell.run.0, cell.record.duration.max(MIN_COST)))
            .collect();
        confirmed.is_exhaustive = costs.into_values().sum::<Duration>() <= allowed;
        let names: BTreeSet<_> = reused.iter().flat_map(Reused::names).collect();
        let cheap = allowed / names.len().max(1) as u32;
        let mut finished: Vec<_> = reused
            .iter()
            .filter(|cell| cell.record.crash.is_none())
            .collect();
        // Among cheap runs the oldest is best, because it also predates a change in the middle of the study.
        finished.sort_by_cached_key(|cell| {
            (
                cell.record.duration.max(cheap),
                cell.doubts.is_empty(),
                modified(&cell.run.log()),
            )
        });

        while let Some(needed) = finished.iter().find(|cell| !confirmed.represent(cell)) {
            let limit = needed.record.duration.max(cheap).min(allowed);
            let chosen = finished
                .iter()
                .copied()
                .filter(|cell| cell.record.duration <= limit && cell.can_replace(needed))
                .filter(|cell| !confirmed.represent(cell))
                .min_by_key(|&cell| {
                    let unchecked = confirmed.unchecked(cell);
                    // `dropout=0.5` runs code that `dropout=0` skips.
                    let weights = unchecked.map(|(_, value)| if is_neutral(value) { 1 } else { 2 });
                    Reverse(weights.sum::<usize>())
                })
                .ok_or(Doubt::Slow)?;

            // One call of the script may give the results of several cells.
            let cells: Vec<_> = reused
                .iter()
                .filter(|other| other.run.0 == chosen.run.0)
                .collect();
            self.confirm(folder, chosen, &cells, &mut confirmed.hints)?;
            for cell in cells {
                confirmed.values.extend(cell.axes.iter());
                confirmed.doubts.extend(&cell.doubts);
            }
            confirmed.runs.insert(&chosen.run.0);
            allowed = allowed.saturating_sub(chosen.record.duration.max(MIN_COST));
        }

        if confirmed.runs.is_empty() {
            return Err(Doubt::Fails);
        }
        Ok(())
    }

    /// Repeats a run, and compares the results of its `cells`. A difference counts only if it repeats too.
    fn confirm(
        &self,
        folder: &Path,
        saved: &Reused,
        cells: &[&Reused],
        hints: &mut Inputs,
    ) -> Result<(), Doubt> {
        let is_same =
            |one: &[Reading], other: &[Reading]| one.iter().zip(other).all(|(a, b)| a.is_same(b));
        let before = self
            .read_cells(&saved.run, &saved.record, cells)
            .ok_or(Doubt::Unreadable)?;

        let callbacks = Callbacks {
            stop: &|| Ok(()),
            progress: &Quiet,
        };
        let check = RunFolder(folder.join("check"));
        let _lock = lock(folder, "check", callbacks.stop).map_err(|_| Doubt::Fails)?;
        let mut repeat = || {
            let launched = self.launch(&check, &saved.call, false, callbacks).ok();
            let record = launched
                .and_then(|()| check.record())
                .filter(|record| record.crash.is_none());
            let readings = record
                .as_ref()
                .and_then(|record| self.read_cells(&check, record, cells));
            hints.extend(record.and_then(|record| record.hints).unwrap_or_default());
            drop(fs::remove_dir_all(&check.0));
            readings.ok_or(Doubt::Fails)
        };

        match repeat()? {
            now if is_same(&before, &now) => Ok(()),
            now if is_same(&now, &repeat()?) => Err(Doubt::Differs),
            _ => Err(Doubt::Varies),
        }
    }

    /// Reads the results that one run gives for each of some cells; `None` if any is unreadable.
    fn read_cells(
        &self,
        run: &RunFolder,
        record: &RunRecord,
        cells: &[&Reused],
    ) -> Option<Vec<Reading>> {
        cells
            .iter()
            .map(|cell| self.read(run, record, &cell.call).ok())
            .collect()
    }
}
