//! Repeats a few cheap runs before the others are reused, because no trace of a script's reads is complete.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use harness_core::Value;
use harness_scheduler::Quiet;
use harness_scheduler::source::{Task, budget};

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
    /// Its axis values that are names. A change may affect only one method or dataset.
    values: Vec<String>,
    /// Whether it is the first run, and gave another result when it was made twice.
    varies: bool,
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
        let mut hints = Inputs::new();
        let (count, doubt) = self.repeat_sample(folder, &reused, &mut hints);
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
        for cell in reused
            .iter()
            .filter(|cell| reason.is_none() && !cell.doubts.is_empty())
        {
            let mut own = cell.record.hints.clone().unwrap_or_default();
            own.retain(|name, old| self.changed(name, old, cell.run.outputs()).is_empty());
            own.extend(hints.clone());
            // If this fails, the next command names the same changes.
            drop(cell.run.amend(|record| record.hints = Some(own)));
        }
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
                "reusing {cells} of {} runs{although}; {checked}",
                tasks.len()
            ),
        ))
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
        let named = |(axis, value): (&str, &Value)| Some(format!("{axis}={}", value.as_text()?));
        let hints = record.hints.iter();
        Some(Reused {
            varies: is_first && varies() == Some(true),
            doubts: hints
                .flat_map(|hints| self.changes(hints, run.outputs()))
                .collect(),
            values: cell.axes.iter().filter_map(named).collect(),
            run,
            record,
            call,
        })
    }

    /// Repeats one run of each named value and of each changed hint, while that is cheap. Returns the number
    /// of confirmed runs, and adds their present `hints`.
    fn repeat_sample(
        &self,
        folder: &Path,
        reused: &[Reused],
        hints: &mut Inputs,
    ) -> (usize, Option<Doubt>) {
        if reused.iter().any(|cell| cell.varies) {
            return (0, Some(Doubt::Varies));
        }
        let mut allowed = budget(reused.iter().map(|cell| cell.record.duration).sum());
        let (mut count, mut covered) = (0, BTreeSet::new());
        let values: BTreeSet<_> = reused.iter().flat_map(|cell| &cell.values).collect();
        let cheap = allowed / values.len().max(1) as u32;
        let finished = reused.iter().filter(|cell| cell.record.crash.is_none());
        let mut finished: Vec<_> = finished.collect();
        // Among cheap runs the oldest is best, because it also predates a change in the middle of the study.
        finished.sort_by_cached_key(|cell| {
            (cell.record.duration.max(cheap), modified(&cell.run.log()))
        });
        for cell in finished {
            if count > 0
                && cell
                    .values
                    .iter()
                    .chain(&cell.doubts)
                    .all(|name| covered.contains(name))
            {
                continue;
            }
            let Some(rest) = allowed.checked_sub(cell.record.duration) else {
                return (count, Some(Doubt::Slow));
            };
            // One call of the script may give the results of several cells.
            let cells: Vec<_> = reused
                .iter()
                .filter(|other| other.run.0 == cell.run.0)
                .collect();
            if let Err(doubt) = self.confirm(folder, cell, &cells, hints) {
                return (count, Some(doubt));
            }
            covered.extend(
                cells
                    .iter()
                    .flat_map(|cell| cell.values.iter().chain(&cell.doubts)),
            );
            (count, allowed) = (count + 1, rest);
        }
        (count, (count == 0).then_some(Doubt::Fails))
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
