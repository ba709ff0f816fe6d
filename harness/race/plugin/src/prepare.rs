//! Prepares a race of a user's methods against tuned baselines, or of the baselines on a user's problem.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use harness_core::manifest::plugin_table;
use harness_core::shell::quoted;
use harness_core::{Size, grid};
use harness_project::plugin::{AxisSet, with_digest};
use harness_project::{
    LoadedPaper, ParsedRequest, Project, RunOutcome, RunRequest, unknown, usage_error, variant_name,
};
use harness_race::entries::{Entrant, Entrants, baselines};
use harness_race_core::{Race, RaceManifest as _};
use kit_race::Entry;
use kit_race::entry::Launch;
use kit_race::names::{RECIPE, short_name};

use crate::entries::pack;
use crate::{confirmation, fit, probe};

/// The longest default name of a run, which becomes part of a folder's name.
const MAX_NAME: usize = 120;

/// The default time limit between two oracle calls of an entry.
const DEFAULT_TIMEOUT: Duration = Duration::from_mins(1);

/// A request to run a race.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct RaceRequest {
    /// Size, seed, data, name and so on. `papers` holds the race, unless the entries name it.
    pub run: RunRequest,
    /// Python files, PyTorch optimisers as `MODULE:CLASS`, or executables that call a race's `serve`.
    pub entries: Vec<PathBuf>,
    /// A Python file with a problem that replaces the race's own.
    pub problem: Option<PathBuf>,
    /// The Python interpreter; by default the one beside this program, or else `python3`.
    pub python: Option<PathBuf>,
    /// The time limit between two oracle calls of an entry; one minute by default.
    pub timeout: Option<Duration>,
    /// The baselines to run; all if empty.
    pub baselines: Vec<String>,
    /// Whether to leave out the runs that only measure speed-ups.
    pub skips_speedups: bool,
    /// The time into which a race on a PyTorch model must fit, by its estimate.
    pub minutes: Option<f64>,
    /// Whether to race at eight times the steps, with one tuning and without speed-ups.
    pub is_confirmation: bool,
}

impl RaceRequest {
    /// Starts one of the user's files.
    fn load(&self, file: &Path, is_problem: bool) -> Result<Arc<Entry>> {
        let launch = Launch {
            file: file.to_owned(),
            python: self.python.clone().unwrap_or_else(default_python),
            is_problem,
            timeout: self.timeout.unwrap_or(DEFAULT_TIMEOUT),
        };
        Entry::load(launch).or_else(usage_error)
    }
}

/// A race whose entries are loaded. Their processes end when this is dropped.
#[derive(Debug)]
#[non_exhaustive]
pub struct PreparedRace {
    /// The run that performs the race.
    pub run: RunRequest,
    /// The user's methods, followed by the user's problem.
    pub entries: Vec<Arc<Entry>>,
    /// Notes from the preparation, such as a baseline that cannot run.
    pub warnings: Vec<String>,
}

/// Returns the names of the project's races.
pub fn races(project: &Project) -> Vec<&'static str> {
    project
        .papers()
        .iter()
        .filter(|paper| plugin_table(paper.manifest) == Some(Race::KEY))
        .map(|paper| paper.slug)
        .collect()
}

/// Runs a race and writes its report. [`Leaderboard::new`](crate::Leaderboard::new) aggregates the outcome's results.
pub fn race(project: &Project, request: &RaceRequest) -> Result<RunOutcome> {
    project.run(&prepare_race(project, request)?.run)
}

/// Loads a race's entries and builds the run that performs it.
pub fn prepare_race(project: &Project, request: &RaceRequest) -> Result<PreparedRace> {
    let mut methods: Vec<_> = request
        .entries
        .iter()
        .map(|file| request.load(file, false))
        .collect::<Result<_>>()?;
    let problem = request
        .problem
        .as_ref()
        .map(|file| request.load(file, true))
        .transpose()?;

    let slug = race_of(project, &request.run.papers, &methods)?;
    let race = project.load_one(slug)?;
    let mut run = request.run.clone();
    run.papers = vec![slug.to_owned()];
    if request.is_confirmation {
        confirmation::lengthen(&race.manifest, problem.as_deref(), &mut run)?;
    }

    let is_workload = problem
        .as_ref()
        .is_some_and(|problem| problem.traits().is_workload);
    if request.minutes.is_some() && !is_workload {
        return usage_error(
            "--minutes needs a PyTorch model as `--problem`; `--plan` estimates any other race",
        );
    }

    // A race's further experiments are about its own settings, so a variant leaves them out.
    let is_reduced = ParsedRequest::new(run.clone()).is_variant()
        && race.manifest.experiments.len() > 1
        || !request.baselines.is_empty()
        || request.skips_speedups;
    if methods.is_empty() && problem.is_none() && !is_reduced {
        return Ok(PreparedRace {
            run,
            entries: methods,
            warnings: Vec::new(),
        });
    }

    let mut baselines = baselines(&race.manifest, run.size);
    if let Some(problem) = &problem {
        check_problem(&race, problem, &run)?;
        if problem.traits().has_recipe {
            baselines.push(RECIPE.to_owned());
        }
    }
    let mut entrants = Entrants {
        methods: name_methods(&methods, &baselines)?,
        command: race_command(project, slug, request),
        ..Entrants::default()
    };
    choose_baselines(request, &baselines, &mut run, &mut entrants)?;

    // Short runs give the entries their final ids, and measure their costs.
    let mut problem = problem
        .map(|entry| probe::problem(project, entry, &mut entrants))
        .transpose()?;
    if !methods.is_empty() || is_workload {
        let prober = probe::Prober::new(project, &run, &entrants)?;
        prober.methods(&mut methods, problem.as_deref(), &mut entrants)?;
        if is_workload && let Some(workload) = &mut problem {
            prober.baselines(workload, &mut entrants)?;
        }
    }
    if let Some(minutes) = request.minutes {
        fit::fit(project, &run, &mut entrants, minutes)?;
    }

    let entries: Vec<_> = methods.into_iter().chain(problem).collect();
    for entry in &entries {
        record_files(&mut entrants, entry);
    }
    run.entries = Some(pack(&entrants)?);

    if !entries.is_empty() {
        let suffix = if request.is_confirmation {
            "-confirmation"
        } else {
            ""
        };
        run.name
            .get_or_insert_with(|| default_name(project, &entries) + suffix);
    }
    Ok(PreparedRace {
        run,
        entries,
        warnings: entrants.warnings,
    })
}

fn default_name(project: &Project, entries: &[Arc<Entry>]) -> String {
    let names: Vec<String> = entries.iter().map(|entry| name_in_run(entry)).collect();
    let mut name = names.join("-");
    if name.len() > MAX_NAME {
        name = format!("{}-and-{}-more", names[0], names.len() - 1);
    }

    let is_taken = project.has_paper(&name) || variant_name(&name).is_err();
    if is_taken { format!("my-{name}") } else { name }
}

/// Returns the one race that the request and all entries agree on.
fn race_of(
    project: &Project,
    requested: &[String],
    methods: &[Arc<Entry>],
) -> Result<&'static str> {
    let races = races(project);
    if races.is_empty() {
        return usage_error(format!(
            "the project in {} has no races; run `reproduce race` from a folder outside it",
            project.root().display()
        ));
    }

    // Each race that is named, with the file that names it as the start of a message.
    let mut named: Vec<_> = requested.iter().map(|name| (name, String::new())).collect();
    for entry in methods {
        if let Some(name) = &entry.declaration().race {
            named.push((name, format!("{}: ", entry.file().display())));
        }
    }

    let mut chosen = None;
    for (name, source) in named {
        let Some(race) = races.iter().find(|race| *race == name) else {
            return usage_error(source + &unknown("race", name, &races));
        };

        let first = *chosen.get_or_insert(*race);
        if first == *race || !source.is_empty() && accepts_entries_of(project, first, race)? {
            continue;
        }
        if requested.is_empty() && accepts_entries_of(project, race, first)? {
            chosen = Some(race);
        } else {
            return usage_error(format!(
                "{source}cannot enter `{race}` in the `{first}` race; run one race at a time"
            ));
        }
    }

    let Some(race) = chosen else {
        return usage_error(format!(
            "which race? Name one of {} on the command line, or set RACE = \"…\" in the file",
            races.join(", ")
        ));
    };
    Ok(race)
}

/// Returns whether `race` can run the entries of the `other` race.
fn accepts_entries_of(project: &Project, race: &str, other: &str) -> Result<bool> {
    let manifest = project.load_one(race)?.manifest;
    let mut accepted = manifest.race().into_iter().flat_map(|race| &race.accepts);
    Ok(accepted.any(|accepted| accepted == other))
}

/// Returns the command that repeats a race.
fn race_command(project: &Project, race: &str, request: &RaceRequest) -> String {
    let path = |path: &PathBuf| path.display().to_string();
    let mut words = vec![race.to_owned()];
    words.extend(request.entries.iter().map(path));
    if let Some(file) = &request.problem {
        words.extend(["--problem".to_owned(), path(file)]);
    }
    words.extend(["--size".to_owned(), request.run.size.word().to_owned()]);
    words.extend(request.run.flags());

    if !request.baselines.is_empty() {
        words.extend(["--baselines".to_owned(), request.baselines.join(",")]);
    }
    if request.is_confirmation {
        words.push("--confirm".to_owned());
    }
    if request.skips_speedups {
        words.push("--no-speedups".to_owned());
    }
    if let Some(minutes) = request.minutes {
        words.extend(["--minutes".to_owned(), minutes.to_string()]);
    }

    let words: Vec<_> = words.iter().map(|word| quoted(word)).collect();
    format!("{} race {}", project.call(), words.join(" "))
}

/// Returns an entry's part of the default name of a run. A short label keeps its letters outside ASCII.
fn name_in_run(entry: &Entry) -> String {
    let label = entry.label().to_lowercase();
    if !label.is_ascii() && label.len() <= MAX_NAME / 2 {
        label
    } else {
        entry.name().to_owned()
    }
}

/// Removes each `--set method=…` from a run, and returns its values.
fn take_methods(run: &mut RunRequest) -> Vec<String> {
    let mut methods = Vec::new();
    for text in std::mem::take(&mut run.set) {
        match AxisSet::parse(&text).values_of(Race::LEADERBOARD, "method") {
            // The run rejects an option without a value.
            Some(values) if !values.is_empty() && values != [""] => {
                methods.extend_from_slice(values);
            }
            _ => run.set.push(text),
        }
    }
    methods
}

/// Chooses the baselines by `--baselines` or by `--set method=…`, which is taken out of the run. Entries always run.
fn choose_baselines(
    request: &RaceRequest,
    known: &[String],
    run: &mut RunRequest,
    entrants: &mut Entrants,
) -> Result<()> {
    let is_entry = |name: &String| {
        !known.contains(name)
            && entrants.methods.iter().any(|method| {
                method.name == *name || method.id == *name || short_name(&method.id) == name
            })
    };
    if let Some(name) = request
        .baselines
        .iter()
        .find(|name| !known.contains(name) && !is_entry(name))
    {
        let known: Vec<&str> = known.iter().map(String::as_str).collect();
        return usage_error(unknown("baseline", name, &known));
    }

    let mut names = request.baselines.clone();
    names.extend(take_methods(run));

    // `--set` runs only the experiments that have one of its axes.
    let sets_only_methods = run.set.is_empty() && !request.run.set.is_empty();
    entrants.skips_speedups =
        request.skips_speedups || request.is_confirmation || sets_only_methods;
    if !names.is_empty() {
        names.retain(|name| !is_entry(name));
        entrants.baselines = Some(names);
    }
    Ok(())
}

/// Refuses a problem that the race or the request has no place for.
fn check_problem(race: &LoadedPaper, problem: &Entry, request: &RunRequest) -> Result<()> {
    if !request.data.is_empty() {
        return usage_error(
            "--data replaces the data of the race's problems, and --problem the problems; use one",
        );
    }

    let is_accepted = race
        .manifest
        .experiment(Race::LEADERBOARD)
        .is_some_and(|spec| {
            let point = grid::points(spec, Size::Smoke).swap_remove(0);
            let point = point.with("problem", problem.id());
            let runner = race.paper.runner(&spec.runs);
            runner.is_some_and(|runner| (runner.validate)(&point, spec.schedule_axis()).is_ok())
        });
    if !is_accepted {
        return usage_error(format!(
            "--problem: the `{}` race has fixed problems; use --data to replace their tables",
            race.paper.slug
        ));
    }
    Ok(())
}

/// Records the digests of an entry's file and of those that it imports. On a cluster, the job that writes the
/// report loads no entry.
fn record_files(entrants: &mut Entrants, entry: &Entry) {
    let current = std::env::current_dir().unwrap_or_default();
    for path in entry.imported_files().chain([entry.file()]) {
        // A report names no folder of this machine.
        if let Ok(relative) = current.join(path).strip_prefix(&current) {
            let digest = with_digest(relative.display().to_string());
            entrants.files.extend(digest);
        }
    }
}

/// Gives each method a name that no baseline and no other method has.
fn name_methods(methods: &[Arc<Entry>], baselines: &[String]) -> Result<Vec<Entrant>> {
    let mut entrants: Vec<Entrant> = Vec::new();
    for entry in methods {
        let label = entry.label();
        let file = entry.file().display().to_string();
        let namesakes = methods.iter().filter(|other| other.label() == label);
        let name = if namesakes.count() > 1 && file.ends_with(&format!(":{label}")) {
            // Classes of one name are told apart by their modules.
            file.clone()
        } else if baselines.contains(&label) {
            format!("my-{label}")
        } else {
            label
        };

        if entrants
            .iter()
            .any(|other| other.name == name || other.id == entry.id())
        {
            return usage_error(format!(
                "{file}: two entries are called `{name}`; rename one file"
            ));
        }
        entrants.push(Entrant::new(entry, name));
    }
    Ok(entrants)
}

/// Returns the interpreter of the environment that this program is installed in, or else `python3`.
fn default_python() -> PathBuf {
    // Installers such as pipx link the program into another folder.
    let program = std::env::current_exe()
        .and_then(std::fs::canonicalize)
        .unwrap_or_default();
    let sibling = program.parent().unwrap_or(Path::new("/")).join("python3");
    if sibling.is_file() {
        sibling
    } else {
        "python3".into()
    }
}
