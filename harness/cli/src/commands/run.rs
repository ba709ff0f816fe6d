//! `reproduce run`: cells, verdicts, reports.

mod last;
mod places;
mod writing;

use anyhow::Result;
use harness_core::{Cell, Size, claims};
use harness_engine::{
    Engine, EngineError, Execution, LastRun, Plan, PlanError, Work, join, par_map,
};
use harness_report::Provenance;

use self::last::last_run;
use self::places::Request;
use self::writing::Written;
use crate::args::{Common, RunArguments};
use crate::commands::cell::print_cells;
use crate::commands::overview::overview;
use crate::commands::plan::{announce, print_plan};
use crate::commands::report::render_again;
use crate::commands::show::takes_files;
use crate::commands::status::Board;
use crate::committed::committed_origin;
use crate::execution::{execute, threads};
use crate::interrupt::StopGuard;
use crate::output;
use crate::progress::{Display, Mode};
use crate::project::{Project, WrongInput};
use crate::provenance::cpu;
use crate::selection::{Selected, Selection, select};
use crate::verdicts::{Judged, Verdicts, compared_with, summary, verdicts};
use crate::{Status, own_data, program, variant};

/// Runs what is selected, judges it and writes its reports.
pub(crate) fn run(common: &Common, arguments: &RunArguments) -> Result<Status> {
    let project = Project::find(common.root.as_deref())?;
    let store = project.store(common.store.as_deref());
    let last = last_run(&project, common, arguments);
    if let Some(printed) = last.as_ref().and_then(LastRun::printed) {
        if !common.quiet {
            output::error_line("nothing has changed since this was run last");
            output::line(&printed)?;
        }
        return Ok(Status::Fine);
    }
    let open = || {
        let datasets = own_data::datasets(&project, &store, arguments)?;
        anyhow::Ok((program::engine(&store, &datasets)?, datasets))
    };
    let (engine, selection) = join(open, || select(&project, arguments));
    let mut selection = selection?;
    let (engine, datasets) = engine?;
    let cells = selection.take_cells();
    let request = Request::new(&project, common, arguments, &selection);
    let is_reported = arguments.cell.is_none() && !arguments.plan;
    if is_reported {
        request.check_places()?;
    }
    let mut display = Display::new(Mode::choose(common.quiet || common.json));
    if let Some(places) = &project.places {
        display.say(&places.said());
    }
    for damage in engine.store().damages() {
        display.say(&damage.to_string());
    }
    for problem in engine.store().unread() {
        display.say(&format!("{problem}; what it holds is run again"));
    }
    // What is damaged is said again each time.
    let is_sound = engine.store().damages().is_empty() && engine.store().unread().is_empty();
    let mut plan = planned(&engine, &selection, cells, arguments)?;
    own_data::estimate(&project, &datasets, arguments.size, &mut plan)?;
    let jobs = threads(arguments.jobs);
    if arguments.plan {
        return print_plan(common, &plan, jobs);
    }
    let has_misses = plan.misses().next().is_some();
    if has_misses {
        engine.store().prepare_to_write()?;
    }
    if is_reported {
        request.check_room()?;
        request.tell_replaced();
    }
    let recorded = variant::record(&store, &datasets, arguments);
    // Whoever only reads somebody else's store keeps nothing in it.
    if has_misses {
        recorded?;
    }
    if has_misses {
        display.board = Board::put_up(&store);
    }
    // Before anything is announced: who answers the announcement with a signal is told what is left.
    let stop = StopGuard::new();
    announce(&display, &plan, jobs);
    let execution = execute(&engine, &plan, jobs, true, &display, stop)?;
    if execution.summary.interrupted > 0 {
        let left = execution.summary.interrupted;
        display.clear();
        output::error_line(&format!(
            "interrupted with {left} cells left; the same command continues where it was"
        ));
        return Ok(Status::Interrupted);
    }
    if let Some(cell) = &arguments.cell {
        return print_cells(common, cell, &execution);
    }
    let segment = engine.store().own_segment();
    // A report of many cells needs the memory.
    drop((plan, engine));
    let (status, printed) = conclude(&request, &execution, &display, jobs)?;
    if let (Some(last), Some(printed)) = (last.filter(|_| is_sound), printed) {
        last.remember(segment, &printed);
    }
    // The process ends: the system takes their memory back faster than piece by piece.
    std::mem::forget((execution, selection));
    Ok(status)
}

/// The work that a selection asks for; `cells` are those of each paper.
pub(crate) fn work(selection: &Selection, cells: Vec<Vec<Cell>>) -> impl Iterator<Item = Work<'_>> {
    let papers = selection.papers.iter().zip(cells);
    papers.map(|(selected, cells)| Work {
        paper: &selected.paper,
        manifest: &selected.manifest,
        cells,
        root_seed: selection.root_seed,
    })
}

/// The plan of a selection. Results of other programs count as stored only where that is asked for,
/// and it is said where they come from.
pub(crate) fn planned<'a>(
    engine: &Engine,
    selection: &'a Selection,
    cells: Vec<Vec<Cell>>,
    arguments: &RunArguments,
) -> Result<Plan<'a>> {
    let mut plan = engine
        .plan(work(selection, cells))
        .map_err(|error| with_files(selection, error))?;
    if arguments.allow_mixed {
        for (origin, count) in engine.adopt(&mut plan) {
            output::error_line(&format!("{count} results of {origin}"));
        }
    }
    Ok(plan)
}

/// The error with what it leaves out: that the axis takes a file, too.
fn with_files(selection: &Selection, error: EngineError) -> anyhow::Error {
    let text = error.to_string();
    if let EngineError::Plan(PlanError::Axes { cell, problem }) = &error
        && let Some(axis) = &problem.axis
        && let mut papers = selection.papers.iter()
        && let Some(selected) = papers.find(|selected| cell.paper == selected.paper.slug)
        && let Some(spec) = selected.manifest.experiment(&cell.experiment)
        && let Some(runner) = selected.paper.runner(&spec.runs)
        && takes_files(runner, spec, &cell.axes, axis)
        && !text.contains("file:")
    {
        return WrongInput(format!("{text}, or `file:PATH`")).into();
    }
    error.into()
}

/// Writes reports and says what came out. Gives back what was printed, unless something is left to be done
/// or to be said again.
fn conclude(
    request: &Request<'_>,
    execution: &Execution,
    display: &Display,
    jobs: usize,
) -> Result<(Status, Option<String>)> {
    let (project, arguments) = (request.project, request.arguments);
    let (size, papers) = (arguments.size, &request.selection.papers);
    // They may be written over.
    let committed = |paper: &Selected| verdicts(&project.reports(size).join(paper.paper.slug));
    let committed: Vec<Verdicts> = papers.iter().map(committed).collect();
    let write = |paper| request.write(paper, execution);
    let ((revision, dirty), written) = join(|| project.revision(), || par_map(papers, write));
    let (mut status, mut problem, mut judged) = (Status::Fine, None, Vec::new());
    for ((selected, written), committed) in papers.iter().zip(written).zip(committed) {
        let Written {
            place,
            findings,
            tables,
        } = written?;
        let slug = selected.paper.slug;
        let provenance = Provenance {
            schema: 2,
            paper: slug.to_owned(),
            size: size.name().to_owned(),
            command: variant::command(slug, arguments),
            revision: revision.clone(),
            dirty,
            source_digest: program::source_digest(slug),
            toolchain: program::toolchain(slug).to_owned(),
            target: program::facts().target.to_owned(),
            cpu: cpu(),
            jobs,
            cells: execution
                .tables
                .get(slug)
                .map_or(0, |table| table.runs().len()),
            experiment_seconds: display.seconds(slug),
            verified: None,
        };
        let tables = tables.and_then(|()| provenance.write(&request.tables_folder(slug)));
        problem = problem.or(tables.err());
        if request.is_committed && size == Size::Paper {
            provenance.write(&place)?;
        }
        // Of a changed grid no more is asked than of the smallest size.
        let strictness = if selected.is_changed {
            Size::Smoke
        } else {
            size
        };
        for problem in claims::problems(&selected.manifest, &findings, strictness) {
            output::error_line(&format!("{slug}: {problem}"));
            status = Status::Difference;
        }
        let paper = Judged {
            manifest: &selected.manifest,
            findings,
            committed,
            is_own: request.is_committed,
            page: place.join("README.md"),
        };
        if !paper.moved().is_empty() {
            if request.common.quiet || request.common.json {
                let moves = paper.moves();
                output::error_line(&format!("{slug} against {}: {moves}", compared_with()));
            }
            // A paper's own run has just rewritten a committed verdict.
            if request.is_committed || arguments.fail_on_change {
                status = Status::Difference;
            }
        }
        judged.push(paper);
    }
    let mut is_whole = problem.is_none();
    if request.is_committed && project.places.is_none() {
        is_whole &= renew_other_pages(project, size, &judged)?;
    }
    if let Some(problem) = &problem {
        let text = format!("the tables of all numbers are not written: {problem}");
        output::error_line(&text);
    }
    // Nobody misses the tables in a store that was only read.
    if execution.summary.failed > 0 || problem.is_some() && execution.summary.ran > 0 {
        status = Status::Difference;
    }
    let printed = summary(request.common, size, &request.folder, execution, &judged)?;
    if !printed.is_empty() {
        output::line(&printed)?;
    }
    let is_over = is_whole && status == Status::Fine;
    Ok((status, is_over.then_some(printed)))
}

/// Renews the pages that speak of the reports just written; whether all could be.
fn renew_other_pages(project: &Project, size: Size, papers: &[Judged<'_>]) -> Result<bool> {
    // Those of the other size say that there is a report of this one now.
    for paper in papers.iter().filter(|paper| paper.committed.is_empty()) {
        let slug = &paper.manifest.paper.slug;
        let folder = project.reports(size).join(slug);
        if let Some(other) = committed_origin(project, &folder, slug, size).also {
            render_again(project, &project.load_one(slug)?, other, false)?;
        }
    }
    let renewed = overview(project, false);
    if let Err(error) = &renewed {
        // Another paper's report may be damaged; this run's are written.
        let error = output::error_text(error);
        output::error_line(&format!(
            "{error}; the pages over all papers are not rewritten"
        ));
    }
    Ok(renewed.is_ok())
}
