//! Runs a user's programs briefly before a race, to fingerprint their behaviour and measure their cost.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use anyhow::Result;
use harness_core::Cell;
use harness_core::seeds::ROOT_SEED;
use harness_project::selection::{Selected, select};
use harness_project::{ParsedRequest, Project, RunRequest, own_data, usage_error};
use harness_race::entries::cost::{steps, text};
use harness_race::entries::{Cost, Entrant, Entrants};
use harness_race_core::{Race, RaceManifest as _};
use harness_scheduler::{BuildFacts, Engine, Options, Work};
use kit_race::Entry;
use kit_race::entry::Probe;
use kit_race::problem::inspect;

use crate::entries::{pack, warn};
use crate::journal::{RunCache, with_current_id};

/// The frames of a probe. On a built-in problem they cover a whole run at size quick; a step of a
/// user's problem may be slow.
const FRAMES: usize = 2200;
const FRAMES_ON_PROBLEM: usize = 70;
/// These include one of the updates that SOAP makes every ten steps.
const FRAMES_ON_WORKLOAD: usize = 12;

/// Evaluates a problem, adds it and its warnings to the entrants, and returns it under its final id.
pub(crate) fn problem(
    project: &Project,
    mut entry: Arc<Entry>,
    entrants: &mut Entrants,
) -> Result<Arc<Entry>> {
    let mut inspection = inspect(&entry);
    if entry.has_changed() {
        // A library may have cached the first import's data in a file.
        entry = Entry::load(entry.launch().clone()).or_else(usage_error)?;
        inspection = inspect(&entry);
    }
    let inspection = inspection.or_else(|error| usage_error(error.to_string()))?;

    for warning in inspection.warnings {
        warn(project, entrants, warning);
    }
    if let Some(warning) = inspection.speedup_warning
        && !entrants.skips_speedups
    {
        warn(project, entrants, warning);
        entrants.skips_speedups = inspection.has_fixed_length;
    }

    let (entry, fingerprint) = with_current_id(project, &entry, inspection.fingerprint);

    let cost = Cost {
        fixed: inspection.other_seconds,
        per_step: inspection.step_seconds,
    };
    entrants.costs.insert(entry.id().to_owned(), cost);
    entrants.problem = Some(Entrant {
        fingerprint,
        ..Entrant::new(&entry, entry.label())
    });
    Ok(entry)
}

/// Runs the start of single cells of a race.
pub(crate) struct Prober<'a> {
    project: &'a Project,
    request: RunRequest,
    race: Selected,
    engine: Engine,
}

impl<'a> Prober<'a> {
    pub(crate) fn new(
        project: &'a Project,
        request: &RunRequest,
        entrants: &Entrants,
    ) -> Result<Self> {
        let mut request = request.clone();
        request.entries = Some(pack(entrants)?);
        let parsed = ParsedRequest::new(request.clone());
        let race = select(project, &parsed)?.papers.swap_remove(0);
        let datasets = own_data::converted(project, &project.store(), &parsed, |_| ())?;
        let engine = Engine::open(project.store(), datasets, BuildFacts::UNSTATED)?;
        Ok(Self {
            project,
            request,
            race,
            engine,
        })
    }

    /// Returns a method's cell with the last problem and the smallest budget, since an entry need only work on what is
    /// raced.
    fn cell(&self, method: &str) -> Option<&Cell> {
        let spec = self.race.manifest.experiment(Race::LEADERBOARD)?;
        let last_problem = spec
            .axes
            .get("problem")
            .and_then(|values| values.at(self.request.size).last());

        self.race
            .cells
            .iter()
            .filter(|cell| text(cell, "method") == Some(method))
            .filter(|cell| last_problem.is_none_or(|last| cell.axes.get("problem") == Some(last)))
            .min()
    }

    fn run(&self, cell: &Cell, observed: &Entry, frames: usize) -> Result<Arc<Probe>> {
        let probe = Probe::attach(&[observed], frames);
        let work = Work {
            paper: &self.race.paper,
            manifest: &self.race.manifest,
            cells: vec![cell.clone()],
            root_seed: ROOT_SEED,
        };
        self.engine.execute(
            &self.engine.plan([work])?,
            &Options::new(&AtomicBool::new(false)),
        )?;
        Ok(probe)
    }

    /// Returns a method's cost on a workload. The first measurement is kept, so that a time budget selects the same
    /// methods each time.
    fn cost_on(&self, workload: &Entry, method: &str, probe: Option<&Probe>) -> Option<Cost> {
        let cache = RunCache::new(self.project, self.race.paper.slug, workload.id());
        let key = format!("cost {method}");
        if let Some(text) = cache.read(&key)
            && let Ok(cost) = serde_json::from_str(&text)
        {
            return Some(cost);
        }

        let (fixed, per_step) = probe?.pace()?;
        let cost = Cost {
            fixed: fixed.as_secs_f64(),
            per_step: per_step.as_secs_f64(),
        };
        // Without it, the next command measures again.
        drop(cache.write(&key, &serde_json::json!(cost).to_string()));
        Some(cost)
    }

    /// Fingerprints the user's methods, and gives them their final ids.
    pub(crate) fn methods(
        &self,
        methods: &mut [Arc<Entry>],
        problem: Option<&Entry>,
        entrants: &mut Entrants,
    ) -> Result<()> {
        let workload = problem.filter(|problem| problem.traits().is_workload);
        let frames = match (problem, workload) {
            (None, _) => FRAMES,
            (_, None) => FRAMES_ON_PROBLEM,
            _ => FRAMES_ON_WORKLOAD,
        };

        let named = methods.iter().zip(&entrants.methods);
        let untuned = named.filter(|(entry, _)| entry.traits().is_rate_unknown);
        let names: Vec<_> = untuned.map(|(_, entrant)| entrant.name.clone()).collect();
        for name in names {
            let warning = format!(
                "No learning rate of {name} is tuned, because no argument scales its steps. If it has one, make that an argument."
            );
            warn(self.project, entrants, warning);
        }

        for (entry, entrant) in methods.iter_mut().zip(&mut entrants.methods) {
            let Some(cell) = self.cell(entry.id()) else {
                return usage_error(format!(
                    "these options leave out `{}`; select a part of the leaderboard, or remove the entry",
                    entrant.name
                ));
            };

            // A workload runs the method in its own process.
            let probe = self.run(cell, workload.unwrap_or(entry), frames)?;
            if let Some(failure) = entry.failure().or(problem.and_then(Entry::failure)) {
                return usage_error(failure);
            }

            (*entry, entrant.fingerprint) =
                with_current_id(self.project, entry, probe.fingerprint());
            entry.id().clone_into(&mut entrant.id);

            let (duration, frames) = probe.longest_run();
            // On a built-in problem the run was complete, though it may have had fewer frames than steps.
            let steps = if problem.is_some() {
                frames as f64
            } else {
                steps(cell)
            };
            let cost = match workload {
                Some(workload) => self.cost_on(workload, entry.id(), Some(&probe)),
                None => Some(Cost {
                    fixed: 0.0,
                    per_step: duration.as_secs_f64() / steps.max(1.0),
                }),
            };
            if let Some(cost) = cost {
                entrants.costs.insert(entrant.id.clone(), cost);
            }
        }
        Ok(())
    }

    /// Measures each baseline on a workload, and leaves out those that cannot train it.
    pub(crate) fn baselines(
        &self,
        workload: &mut Arc<Entry>,
        entrants: &mut Entrants,
    ) -> Result<()> {
        entrants.reference = self
            .race
            .manifest
            .race()
            .and_then(|race| race.reference.clone());
        let all = harness_race::entries::baselines(&self.race.manifest, self.request.size);

        let mut kept = Vec::new();
        let mut failures = Vec::new();
        for id in all.into_iter().filter(|id| !kit_race::names::is_entry(id)) {
            let probe = match self.cell(&id) {
                Some(cell) if self.cost_on(workload, &id, None).is_none() => {
                    Some(self.run(cell, workload, FRAMES_ON_WORKLOAD)?)
                }
                _ => None,
            };
            let Some(failure) = workload.failure().map(str::to_owned) else {
                if let Some(cost) = self.cost_on(workload, &id, probe.as_deref()) {
                    entrants.costs.insert(id.clone(), cost);
                }
                kept.push(id);
                continue;
            };

            // What the reference cannot train is the workload's fault.
            if entrants
                .reference
                .as_ref()
                .is_none_or(|reference| *reference == id)
            {
                return usage_error(failure);
            }
            failures.push((id, failure));

            // A new entry has no failure.
            let fingerprint = entrants
                .problem
                .as_ref()
                .map_or("", |problem| &problem.fingerprint);
            *workload = workload.with_fingerprint(fingerprint);
        }

        for (id, failure) in failures {
            if kept.is_empty() {
                return usage_error(failure);
            }
            // The exception may hold secrets, so the report's warning does not quote it.
            let reason = failure.lines().next().unwrap_or_default();
            let warning = format!("The baseline {id} cannot train this model and is left out");
            self.project.warn(&format!("{warning}: {reason}"));
            entrants.warnings.push(format!("{warning}."));
        }
        entrants.baselines = Some(kept);
        Ok(())
    }
}
