//! Repeats a few cheap runs before the others are reused, because no trace of a script's reads is complete.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use harness_core::{Axes, Value};
use harness_scheduler::Quiet;
use harness_scheduler::source::{Task, budget, is_neutral};

use super::{Callbacks, Script, is_first_run};
use crate::listed;
use crate::reading::Reading;
use crate::run_folder::{Call, RunFolder, RunRecord, lock};
use crate::workspace::{Inputs, modified};

/// The message that names the inputs which are not traced.
pub(super) const UNTRACKED: &str = "Not tracked: packages, the variables that they read, and files that code other than Python opens by an absolute path (list those in `shared`)";
const REMEDY: &str = "If any of that has changed, run `reproduce clean`.";

/// A cell whose saved run is valid as far as its inputs tell.
struct Reused {
    run: RunFolder,
    record: RunRecord,
    call: Call,
    /// Its hints that have changed.
    doubts: Vec<String>,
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
    runs: usize,
    values: BTreeSet<(&'a str, &'a Value)>,
    doubts: BTreeSet<&'a String>,
    /// The present state of their hints.
    hints: Inputs,
}

impl<'a> Confirmed<'a> {
    /// Returns whether they had all names and changed hints of a cell.
    fn represent(&self, cell: &'a Reused) -> bool {
        self.runs > 0
            && cell.names().all(|name| self.values.contains(&name))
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

/// Lists the hints that have changed: all variables, and a few files. Returns `None` if there are none.
fn changed_hints(reused: &[Reused]) -> Option<String> {
    let names: BTreeSet<&String> = reused.iter().flat_map(|cell| &cell.doubts).collect();
    if names.is_empty() {
        return None;
    }
    let variables = names.iter().filter(|name| name.starts_with("`$")).count();
    Some(listed(names.into_iter().cloned(), variables + 3, ", "))
}

/// Says that the check ended after `count` runs.
fn incomplete_check(count: usize, reason: &str) -> String {
    match count {
        0 => format!("none was checked, because {reason}. {UNTRACKED}. {REMEDY}"),
        _ => format!("only {count} could be checked, because {reason}. {UNTRACKED}. {REMEDY}"),
    }
}

impl Script {
    /// Checks the saved runs that `tasks` would reuse. Returns whether they are outdated, and a line for the user.
    pub(super) fn check(&self, folder: &Path, tasks: &[Task<'_>]) -> Option<(bool, String)> {
        let reused: Vec<_> = tasks.iter().filter_map(|task| self.reused(task)).collect();
        if reused.is_empty() {
            return None;
        }

        let mut confirmed = Confirmed::default();
        let result = self.repeat_sample(folder, &reused, &mut confirmed);
        let cause = changed_hints(&reused);
        let count = confirmed.runs;

        let checked = match result {
            Ok(()) => {
                let remaining = self.settle_doubts(&reused, &confirmed);
                match count {
                    1 => {
                        format!("one was repeated as a check, and gave the same result{remaining}")
                    }
                    _ => format!(
                        "{count} were repeated as a check, and gave the same results{remaining}"
                    ),
                }
            }
            Err(Doubt::Varies) => incomplete_check(count, "the script does not repeat bit for bit"),
            Err(Doubt::Fails) => {
                incomplete_check(count, "the script failed when a run was repeated")
            }
            Err(Doubt::Slow) => incomplete_check(count, "the runs are slow to repeat"),
            Err(Doubt::Unreadable) => return None,
            Err(Doubt::Differs) => {
                let cause = cause.as_deref().unwrap_or("a package or an untracked file");
                let line = format!(
                    "a repeated run no longer gives its cached result, so the runs start again; {cause} changed"
                );
                return Some((true, line));
            }
        };

        let although = cause
            .map(|cause| format!(", although {cause} changed"))
            .unwrap_or_default();
        let line = format!(
            "reusing {} of {} runs{although}; {checked}",
            reused.len(),
            tasks.len()
        );
        Some((false, line))
    }

    /// Accepts the changed hints of the cells whose axis values were all checked. The other cells stay in doubt, so
    /// that later commands repeat them. Returns a sentence on those.
    fn settle_doubts<'a>(&self, reused: &'a [Reused], confirmed: &Confirmed<'a>) -> String {
        let mut unchecked = BTreeSet::new();
        for cell in reused.iter().filter(|cell| !cell.doubts.is_empty()) {
            // A run that crashed is never repeated.
            if cell.record.crash.is_none() && confirmed.unchecked(cell).next().is_some() {
                unchecked.extend(confirmed.unchecked(cell));
                continue;
            }

            let mut hints = cell.record.hints.clone().unwrap_or_default();
            hints.retain(|name, old| self.changed(name, old, cell.run.outputs()).is_empty());
            hints.extend(confirmed.hints.clone());
            // If this fails, the next command names the same changes.
            drop(cell.run.amend(|record| record.hints = Some(hints)));
        }

        if unchecked.is_empty() {
            return String::new();
        }
        let values = unchecked
            .iter()
            .map(|(axis, value)| format!("{axis}={value}"));
        format!(
            ". Runs with {} are not checked yet; the next command checks more, and `reproduce clean` discards all runs.",
            listed(values, 5, ", ")
        )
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
            axes: task.cell.axes.clone(),
            run,
            record,
            call,
        })
    }

    /// Repeats one run of each named value and of each changed hint, while that is cheap. Numbers and booleans add no
    /// runs, but decide which are chosen.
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

        for &needed in &finished {
            if confirmed.represent(needed) {
                continue;
            }

            let limit = needed.record.duration.max(cheap).min(allowed);
            let chosen = finished
                .iter()
                .copied()
                .filter(|cell| cell.record.duration <= limit && cell.can_replace(needed))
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
            confirmed.runs += 1;
            allowed = allowed.saturating_sub(chosen.record.duration);
        }

        if confirmed.runs == 0 {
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
