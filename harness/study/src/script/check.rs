//! Repeats a few cheap runs before the others are reused, because no trace of a script's reads is complete.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use harness_core::{Axes, Value};
use harness_scheduler::Quiet;
use harness_scheduler::source::{Task, budget, is_neutral};

use super::{Callbacks, Script, is_repeated};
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

impl Script {
    /// Checks the saved runs that `tasks` would reuse. Returns whether they are outdated, and a line for the user.
    pub(super) fn check(&self, folder: &Path, tasks: &[Task<'_>]) -> Option<(bool, String)> {
        let reused: Vec<_> = tasks.iter().filter_map(|task| self.reused(task)).collect();
        let mut confirmed = Confirmed::default();
        let doubt = self.repeat_sample(folder, &reused, &mut confirmed).err();
        let names: BTreeSet<&String> = reused.iter().flat_map(|cell| &cell.doubts).collect();
        let variables = names.iter().filter(|name| name.starts_with("`$")).count();
        let cause = listed(
            names.iter().map(|name| (*name).clone()),
            variables + 3,
            ", ",
        );
        let reason = match doubt {
            _ if reused.is_empty() => return None,
            Some(Doubt::Unreadable) => return None,
            Some(Doubt::Differs) => {
                let cause = if names.is_empty() {
                    "a package or an untracked file"
                } else {
                    &cause
                };
                return Some((
                    true,
                    format!(
                        "a repeated run no longer gives its cached result, so the runs start again; {cause} changed"
                    ),
                ));
            }
            Some(Doubt::Varies) => Some("the script does not repeat bit for bit"),
            Some(Doubt::Fails) => Some("the script failed when a run was repeated"),
            Some(Doubt::Slow) => Some("the runs are slow to repeat"),
            None => None,
        };
        let remaining = match reason {
            None => self.settle_doubts(&reused, &confirmed),
            Some(_) => String::new(),
        };
        let count = confirmed.runs;
        let although = (!names.is_empty()).then(|| format!(", although {cause} changed"));
        let checked = match (count, reason) {
            (1, None) => "one was repeated as a check, and gave the same result".to_owned(),
            (_, None) => format!("{count} were repeated as a check, and gave the same results"),
            (0, Some(reason)) => {
                format!("none was checked, because {reason}. {UNTRACKED}. {REMEDY}")
            }
            (_, Some(reason)) => {
                format!("only {count} could be checked, because {reason}. {UNTRACKED}. {REMEDY}")
            }
        };
        let (cells, although) = (reused.len(), although.unwrap_or_default());
        Some((
            false,
            format!(
                "reusing {cells} of {} runs{although}; {checked}{remaining}",
                tasks.len()
            ),
        ))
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
            let mut own = cell.record.hints.clone().unwrap_or_default();
            own.retain(|name, old| self.changed(name, old, cell.run.outputs()).is_empty());
            own.extend(confirmed.hints.clone());
            // If this fails, the next command names the same changes.
            drop(cell.run.amend(|record| record.hints = Some(own)));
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
        let (None, run, record) = self.nearest(&self.run_folder(task))? else {
            return None;
        };
        let (cell, call) = (
            task.cell,
            self.call(task, &task.cell.axes, task.cell.replicate).1,
        );
        let varies = || {
            let (None, again, ended) = self.nearest(&self.run_folder(task).again())? else {
                return None;
            };
            let again = self.read(&again, &ended, &call).ok()?;
            Some(!self.read(&run, &record, &call).ok()?.is_same(&again))
        };
        let is_first = cell.replicate == 0 && is_repeated(task.experiment, &cell.axes);
        let hints = record.hints.iter();
        Some(Reused {
            varies: is_first && varies() == Some(true),
            doubts: hints
                .flat_map(|hints| self.changes(hints, run.outputs()))
                .collect(),
            axes: cell.axes.clone(),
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
        let finished = reused.iter().filter(|cell| cell.record.crash.is_none());
        let mut finished: Vec<_> = finished.collect();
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
        (confirmed.runs > 0).then_some(()).ok_or(Doubt::Fails)
    }

    /// Repeats a run, and compares the results of its `cells`. A difference counts only if it repeats too.
    fn confirm(
        &self,
        folder: &Path,
        saved: &Reused,
        cells: &[&Reused],
        hints: &mut Inputs,
    ) -> Result<(), Doubt> {
        let read = |run: &RunFolder, record: &RunRecord| -> Option<Vec<Reading>> {
            let readings = cells
                .iter()
                .map(|cell| self.read(run, record, &cell.call).ok());
            readings.collect()
        };
        let is_same =
            |one: &[Reading], other: &[Reading]| one.iter().zip(other).all(|(a, b)| a.is_same(b));
        let before = read(&saved.run, &saved.record).ok_or(Doubt::Unreadable)?;
        let callbacks = Callbacks {
            stop: &|| Ok(()),
            progress: &Quiet,
        };
        let check = RunFolder(folder.join("check"));
        let _lock = lock(folder, "check", callbacks.stop).map_err(|_| Doubt::Fails)?;
        let mut repeat = || {
            let launched = self.launch(&check, &saved.call, false, callbacks).ok();
            let ended = launched.and_then(|()| check.record());
            let ended = ended.filter(|ended| ended.crash.is_none());
            let readings = ended.as_ref().and_then(|ended| read(&check, ended));
            hints.extend(ended.and_then(|ended| ended.hints).into_iter().flatten());
            drop(fs::remove_dir_all(&check.0));
            readings.ok_or(Doubt::Fails)
        };
        match repeat()? {
            now if is_same(&before, &now) => Ok(()),
            now if is_same(&now, &repeat()?) => Err(Doubt::Differs),
            _ => Err(Doubt::Varies),
        }
    }
}
