//! Runs an unchanged script once for each cell.

mod launch;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use harness_core::manifest::{ExperimentSpec, Study, Worker};
use harness_core::running::CellContext;
use harness_core::{Axes, Cell, CellError, CellResult, Outcome, Size};
use harness_scheduler::source::{self, Recheck, Sources, budget, short_digest};

use super::kept::{Call, Curves, Kept, OUTPUTS, Receipt, Stop, lock};
use super::listed;
use super::log::{Patterns, tail};
use super::workspace::{Listing, entries, is_current, is_tooling};

/// A script with its folder.
#[derive(Debug)]
pub(crate) struct Script {
    pub(super) study: Study,
    /// A digest of the command, the code, the `sources` and the versions.
    pub(super) digest: String,
    slug: &'static str,
    worker: Worker,
    code_digest: u64,
    listing: Listing,
    patterns: Patterns,
}

/// Returns whether this is the first grid point, whose first run is repeated to see if the script is deterministic.
pub(super) fn is_repeated(experiment: &ExperimentSpec, point: &Axes) -> bool {
    point
        .iter()
        .all(|(axis, value)| match experiment.axes.get(axis) {
            Some(values) => Size::ALL
                .iter()
                .any(|size| values.at(*size).first() == Some(value)),
            None => experiment.cases.first().and_then(|case| case.get(axis)) == Some(value),
        })
}

/// Compares results to the bit, with NaN equal to itself.
fn is_same(one: &Curves, other: &Curves) -> bool {
    let bits = |(step, value): &(u64, f64)| (*step, value.to_bits());
    one.iter()
        .flatten()
        .map(bits)
        .eq(other.iter().flatten().map(bits))
}

impl Script {
    pub(super) fn open(
        slug: &'static str,
        home: &Path,
        worker: &Worker,
        study: Study,
        version: &str,
        is_output: &dyn Fn(&Path) -> bool,
    ) -> Result<Self, String> {
        let fail = |error| format!("`folder` {}: {error}", study.folder);
        let real_home = home.canonicalize().map_err(fail)?;
        let is_excluded = |path: &Path| {
            // `is_output` knows the project by the path that it was opened with.
            let given = path
                .strip_prefix(&real_home)
                .map_or_else(|_| path.to_owned(), |name| home.join(name));
            path.ends_with("paper.toml") || path.join("paper.toml").is_file() || is_output(&given)
        };
        let listing = Listing::read(&home.join(&study.folder), &is_excluded).map_err(fail)?;
        // Files in the command may be outputs; each run's receipt covers those that are not.
        let worker = Worker {
            command: Vec::new(),
            ..worker.clone()
        };
        let sources = Sources::read(&listing.root, &worker, &is_excluded)?;
        let code_digest = listing.code_digest();
        let code = code_digest.to_string();
        let parts = [&code, &sources.digest]
            .into_iter()
            .chain(&study.command)
            .map(String::as_str);
        let names = study
            .metrics
            .iter()
            .map(|metric| &metric.column)
            .chain(&study.step);
        Ok(Self {
            digest: format!("{:016x}", short_digest(parts.chain([version]))),
            patterns: Patterns::new(&study.patterns, names)?,
            study,
            slug,
            worker,
            code_digest,
            listing,
        })
    }

    fn fill(&self, template: &str, point: &Axes, seed: u64) -> String {
        Study::fill(template, |name| {
            let Some(axis) = self.study.axes.iter().find(|axis| axis.column == name) else {
                return (name == "seed").then(|| seed.to_string());
            };
            let value = point.get(&axis.name)?.to_string();
            Some(axis.spellings.get(&value).cloned().unwrap_or(value))
        })
    }

    /// Returns the command of a run. An argument that becomes empty is dropped, so that an axis can switch a flag.
    pub(super) fn arguments(&self, point: &Axes, seed: u64) -> Vec<String> {
        let argument = |word: &String| {
            Some(self.fill(word, point, seed))
                .filter(|filled| word.is_empty() || !filled.is_empty())
        };
        self.study.command.iter().filter_map(argument).collect()
    }

    /// Returns the folder of this version's runs.
    fn folder(&self, store: &Path) -> PathBuf {
        let store = store.canonicalize().unwrap_or_else(|_| store.to_owned());
        store
            .join(OUTPUTS)
            .join(format!("{}-{}", self.slug, self.digest))
    }

    pub(super) fn run(
        &self,
        cell: &Cell,
        experiment: &ExperimentSpec,
        store: &Path,
        context: &CellContext<'_>,
    ) -> CellResult {
        // 31 of a worker's 53 bits, which every library accepts.
        let seed = source::seed(context, Study::STREAM)? >> 22;
        let call = Call {
            arguments: self.arguments(&cell.axes, seed),
            results: self.fill(&self.study.results, &cell.axes, seed),
        };
        // Hydra's parser refuses most punctuation in a path.
        let setting: String = Study::name_of(&cell.axes.to_string())
            .chars()
            .filter(char::is_ascii)
            .take(80)
            .collect();
        let digest = short_digest(call.arguments.iter().map(String::as_str)) >> 16;
        let name = Study::name_of(&format!("{setting} seed {seed} {digest:012x}"));
        let (folder, stop) = (self.folder(store), || context.check_stop());
        let _lock = lock(&folder, &name, &stop)?;
        let curves = self.kept_or_new(&Kept(folder.join(&name)), &call, &stop)?;
        if cell.replicate == 0 && is_repeated(experiment, &cell.axes) {
            let again = self.kept_or_new(&Kept(folder.join(name + "-again")), &call, &stop)?;
            context.scalar(Study::REPEATS, f64::from(is_same(&curves, &again)))?;
        }
        for (metric, curve) in self.study.metrics.iter().zip(curves) {
            for (step, value) in curve {
                context.at(step, &[(&metric.name, value)])?;
            }
        }
        Ok(Outcome::Done)
    }

    fn read(&self, kept: &Kept, call: &Call) -> Result<Curves, String> {
        kept.read(&self.study, &self.patterns, &call.results)
    }

    fn kept_or_new(&self, kept: &Kept, call: &Call, stop: Stop<'_>) -> Result<Curves, CellError> {
        let is_valid = |receipt: &Receipt| {
            receipt
                .inputs
                .iter()
                .all(|(name, old)| is_current(&self.listing.root.join(name), old))
        };
        let Some(receipt) = kept.receipt().filter(is_valid) else {
            return self.new_run(kept, call, stop);
        };
        match self.read(kept, call) {
            Ok(curves) => {
                // The next check repeats this call. If the receipt cannot be updated, that check is skipped.
                if receipt.call.results != call.results {
                    drop(kept.finish(&Receipt {
                        call: call.clone(),
                        ..receipt
                    }));
                }
                Ok(curves)
            }
            // A misspelt metric must not cost a long run its output.
            Err(problem)
                if receipt.duration > budget(Duration::ZERO) && !self.is_shared(&call.results) =>
            {
                Err(self.failure(
                    &format!("{problem} (in kept output, which `clean` removes)"),
                    kept,
                    call,
                ))
            }
            Err(_) => self.new_run(kept, call, stop),
        }
    }

    fn new_run(&self, kept: &Kept, call: &Call, stop: Stop<'_>) -> Result<Curves, CellError> {
        let curves = self
            .launch(kept, call, stop)
            .and_then(|()| self.read(kept, call).map_err(CellError::Bug));
        curves.map_err(|error| match error {
            CellError::Bug(problem) => self.failure(&problem, kept, call),
            CellError::Interrupted => CellError::Interrupted,
        })
    }

    /// Adds the script's own last words, its command and its log to a problem.
    fn failure(&self, problem: &str, kept: &Kept, call: &Call) -> CellError {
        let quoted =
            |word: &str| shlex::try_quote(word).map_or_else(|_| word.to_owned(), String::from);
        let command: Vec<String> = launch::command(kept, call)
            .iter()
            .map(|word| quoted(word))
            .collect();
        let copy = format!(
            "{}/",
            self.listing.directory(&kept.0.join(launch::COPY)).display()
        );
        let log =
            String::from_utf8_lossy(&fs::read(kept.log()).unwrap_or_default()).replace(&copy, "");
        CellError::Bug(format!(
            "{problem}{}{}(cd {} && {})\n  log: {}",
            tail(
                log.replace(&*kept.out().to_string_lossy(), "{out}")
                    .as_bytes()
            ),
            Study::REPEAT_WITH,
            quoted(&self.listing.root.to_string_lossy()),
            command.join(" "),
            kept.log().display(),
        ))
    }

    /// Finds out whether finished runs are outdated: by the files that they read, or else by repeating the fastest.
    pub(crate) fn recheck(&self, store: &Path, has_cached: bool) -> Recheck {
        let folder = self.folder(store);
        let kept = entries(&folder).map(|entry| Kept(entry.path()));
        let mut runs: Vec<(Receipt, Kept)> = kept
            .filter_map(|kept| Some((kept.receipt()?, kept)))
            .collect();
        let mut changed: BTreeSet<(PathBuf, String)> = runs
            .iter()
            .flat_map(|(receipt, _)| receipt.inputs.clone())
            .collect();
        changed.retain(|(name, old)| !is_current(&self.listing.root.join(name), old));
        let cause = if !changed.is_empty() {
            runs.retain(|(receipt, _)| {
                changed
                    .iter()
                    .any(|(name, old)| receipt.inputs.get(name) == Some(old))
            });
            let names = listed(
                changed
                    .iter()
                    .map(|(name, _)| format!("`{}`", name.display())),
                5,
                ", ",
            );
            format!("{names} changed, so the runs that depend on it run again")
        } else if self.gives_other_results(&folder, &runs) == Some(true) {
            "a repeated run no longer gives its cached result, so all run again; a package, a variable or a file \
             outside the script's folder has changed".to_owned()
        } else {
            let unchecked = (has_cached && runs.is_empty()).then(|| {
                format!(
                    "{}: cached results are used unchecked, because their logs are gone",
                    self.slug
                )
            });
            return Recheck {
                changed: None,
                warnings: unchecked.into_iter().chain(self.shared_folders()).collect(),
            };
        };
        runs.iter().for_each(|(_, kept)| kept.revoke());
        Recheck {
            warnings: vec![format!("{}: {cause}", self.slug)],
            changed: Some(cause),
        }
    }

    /// Repeats the fastest run if that is cheap. `None` if nothing can be concluded.
    fn gives_other_results(&self, folder: &Path, runs: &[(Receipt, Kept)]) -> Option<bool> {
        let allowed = budget(runs.iter().map(|(receipt, _)| receipt.duration).sum());
        let cheap = runs
            .iter()
            .filter(|(receipt, _)| receipt.duration <= allowed);
        let (Receipt { call, .. }, kept) = cheap.min_by_key(|(receipt, _)| receipt.duration)?;
        let varies = |(receipt, again): &(Receipt, Kept)| {
            let first = Kept(again.0.to_str()?.strip_suffix("-again")?.into());
            Some(!is_same(
                &self.read(&first, &receipt.call).ok()?,
                &self.read(again, &receipt.call).ok()?,
            ))
        };
        let before = self
            .read(kept, call)
            .ok()
            .filter(|_| !runs.iter().any(|run| varies(run) == Some(true)))?;
        let (check, stop) = (Kept(folder.join("check")), || Ok(()));
        let _lock = lock(folder, "check", &stop).ok()?;
        let repeat = || {
            let curves = self.new_run(&check, call, &stop).ok();
            drop(fs::remove_dir_all(&check.0));
            curves
        };
        let now = repeat()?;
        Some(!is_same(&before, &now) && is_same(&now, &repeat()?))
    }

    /// Warns of subfolders that are neither copied nor checked.
    fn shared_folders(&self) -> Option<String> {
        let shared = self.listing.linked.iter().filter(|name| {
            let path = self.listing.root.join(name);
            path.is_dir()
                && !is_tooling(&path)
                && !self
                    .worker
                    .sources
                    .iter()
                    .any(|source| name.starts_with(source))
        });
        let names = listed(shared.map(|name| format!("`{}`", name.display())), 5, ", ");
        (!names.is_empty()).then(|| {
            format!("{}: all runs share these large or linked folders, and changes in them rerun nothing unless they are in `sources`: {names}", self.slug)
        })
    }
}
