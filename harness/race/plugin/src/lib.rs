//! Joins races (`docs/races.md`) to a project and to the command line.
//!
//! A race with entries is a named variant of the race's own run. It therefore shares the baselines'
//! cached results, and `open`, `export` and `submit` work on it.

mod commands;
mod confirmation;
mod entries;
mod fit;
mod journal;
mod pages;
mod prepare;
mod probe;
mod regressions;
mod restart;
mod shipped;
mod step_times;

use std::path::Path;

use anyhow::Result;
use harness_commands::plugin::{
    CommandPlugin, EntryArguments, PluginCommand, Session, Status, SummaryParts,
};
use harness_core::manifest::Manifest;
use harness_project::plugin::{EntrySupport, Hooks, PairCheck, Plugin, ShippedResults};
use harness_project::{LoadedPaper, PaperRun, ParsedRequest, Project, RunRequest};
pub use harness_race::{Comparison, CurvePoint, Leaderboard, Standing, curves};
use harness_race::{RaceReport, score_differences};
use harness_race_core::RacePlugin;
use harness_report::{Differences, Pair, ReportKind};
pub use kit_race::Entry;

use self::entries::UserEntries;
pub use self::prepare::{PreparedRace, RaceRequest, prepare_race, race, races};
pub use self::step_times::{step_times, training_code};

/// The plug-in of `[race]`.
#[derive(Clone, Copy, Debug)]
pub struct Races;

impl Plugin for Races {
    fn table(&self) -> &'static dyn harness_core::manifest::Plugin {
        &RacePlugin
    }

    fn report(&self) -> &'static dyn ReportKind {
        &RaceReport
    }

    fn complete(&self, project: &Project, manifest: &mut Manifest) {
        pages::add_optional_datasets(project, manifest);
    }

    fn index_links(&self, project: &Project, papers: &[LoadedPaper]) -> Option<String> {
        pages::index_links(project, papers)
    }

    fn hooks(&self) -> Option<&'static dyn Hooks> {
        Some(&UserEntries)
    }

    fn entry_support(&self) -> Option<&'static dyn EntrySupport> {
        Some(&UserEntries)
    }

    fn shipped_results(&self) -> &'static dyn ShippedResults {
        &shipped::Recordings
    }

    fn check_pair(&self, pair: &Pair<'_>) -> Option<PairCheck> {
        regressions::check(pair)
    }

    fn differences(&self, pairs: &[Pair<'_>]) -> Option<Differences> {
        score_differences(pairs)
    }

    fn remove_saved_runs(&self, store: &Path, is_chosen: &dyn Fn(&str) -> bool) -> Result<()> {
        journal::remove(store, is_chosen);
        Ok(())
    }
}

impl CommandPlugin for Races {
    fn run(&self, session: &Session, command: PluginCommand<'_>) -> Option<Result<Status>> {
        match command {
            PluginCommand::Race(arguments) => Some(commands::race::race(session, arguments)),
            PluginCommand::NewEntry { name, race } => Some(commands::new::new(session, name, race)),
            PluginCommand::NewStudy(_) => None,
        }
    }

    fn summarise(&self, _: &Project, request: &ParsedRequest, paper: &PaperRun) -> SummaryParts {
        let results = paper.results();
        let is_whole = request.claim.is_none() && request.cell.is_none();
        let board = Leaderboard::new(&results).filter(|_| is_whole);
        SummaryParts {
            replacement: board
                .map(|board| commands::leaderboard::leaderboard_text(&results, &board)),
            ..SummaryParts::default()
        }
    }

    fn prepare_submission(
        &self,
        project: &Project,
        request: RunRequest,
        entries: &EntryArguments,
    ) -> Result<RunRequest> {
        let race = commands::request::with_entries(project, request, entries);
        let is_plain_run = race.entries.is_empty()
            && race.problem.is_none()
            && race.baselines.is_empty()
            && !race.skips_speedups;
        if is_plain_run {
            return Ok(race.run);
        }
        Ok(prepare_race(project, &race)?.run)
    }

    fn listed_apart(&self, project: &Project) -> Option<(Vec<&'static str>, String)> {
        let races = Some(races(project)).filter(|races| !races.is_empty())?;
        let sentence = format!(
            "Races: {}; `{} race` describes them.",
            races.join(", "),
            project.call()
        );
        Some((races, sentence))
    }
}
