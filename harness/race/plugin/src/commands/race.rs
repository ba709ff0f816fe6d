//! `reproduce race`: runs a race and prints its leaderboard.

use anyhow::{Result, bail};
use harness_commands::plugin::{
    RaceArguments, Session, Status, output, print_plan, program_name, tables_line,
};
use harness_project::text::approximate_time;
use harness_project::{PaperRun, ParsedRequest, Project, RunRequest, Size};
use harness_race::{Leaderboard, Standing, StepTimes, curves, settings, trials};
use serde_json::{Value, json};

use super::leaderboard::leaderboard_text;
use super::request;
use crate::prepare::{prepare_race, races};
use crate::step_times::{step_times, training_code};

/// Runs a race, or lists the races if none is named.
pub(crate) fn race(session: &Session, arguments: &RaceArguments) -> Result<Status> {
    let project = session.project()?;
    let request = request::of_race(project, arguments.clone());
    if request.run.papers.is_empty() && request.entries.is_empty() && request.problem.is_none() {
        return list(session, project);
    }

    let race = prepare_race(project, &request)?;
    if arguments.plan {
        return print_plan(session, &project.plan(&race.run)?);
    }

    let outcome = project.run(&race.run)?;
    let paper = &outcome.papers[0];
    let results = paper.results();
    let Some(board) = Leaderboard::new(&results) else {
        bail!("there is no leaderboard, because some cells were skipped or failed; see above");
    };

    let mut lines = vec![leaderboard_text(&results, &board)];
    // These qualify the answer, and have scrolled away since the start.
    lines.extend(race.warnings.iter().map(|warning| output::wrapped(warning)));
    if paper.size == Size::Smoke {
        lines.push(
            "Size smoke only checks that the code runs; its results are not meaningful.".to_owned(),
        );
    } else if board.can_decide {
        lines.push("Add --until-decided to this command to run more replicates.".to_owned());
    }

    if let Some(leader) = board.standings.first()
        && let Some(code) = training_code(project, paper, &leader.id)
    {
        lines.push(format!(
            "\n# {}, as tuned here\n{code}\n",
            board.name(&leader.id)
        ));
    }

    for entry in race
        .entries
        .iter()
        .filter(|entry| !entry.cpu_time().is_zero())
    {
        lines.push(format!(
            "{} used {} of CPU time.",
            entry.label(),
            approximate_time(entry.cpu_time())
        ));
    }
    let exceptions = race
        .entries
        .iter()
        .filter_map(|entry| entry.numerical_error());
    lines.extend(exceptions.map(|message| format!("First numerical exception: {message}")));
    lines.extend(tables_line(&outcome));
    lines.push(report_line(project, &race.run, paper));

    let value = if session.json {
        document(project, &outcome.request, &race.warnings, paper, &board)?
    } else {
        Value::Null
    };
    session.print_result(&value, &lines.join("\n"))?;
    Ok(Status::success_if(outcome.is_success))
}

/// Names the command that opens the report, or else its path.
fn report_line(project: &Project, request: &RunRequest, paper: &PaperRun) -> String {
    let name = request
        .name
        .as_deref()
        .or(paper.is_own.then_some(paper.paper.slug));
    match name {
        Some(name) if request.out.is_none() => {
            format!("Report: {} open {name}", program_name(project))
        }
        _ => format!("Report: {}", paper.folder.join("README.md").display()),
    }
}

/// Returns the output of `--json`. `notes` come from the preparation of the race.
fn document(
    project: &Project,
    request: &ParsedRequest,
    notes: &[String],
    paper: &PaperRun,
    board: &Leaderboard<'_>,
) -> Result<Value> {
    let times = &step_times(project, request, paper)?;
    let results = paper.results();
    let name = request.name.as_deref().unwrap_or(paper.paper.slug);
    let warnings: Vec<String> = notes
        .iter()
        .cloned()
        .chain(board.standings.iter().flat_map(|row| board.warnings(row)))
        .chain(board.caveats())
        .collect();

    let rows = board.standings.iter().map(|standing| {
        let mut row = json!(standing);
        if let Some(time) = times.get(&standing.id) {
            row["step_seconds"] = json!(time.seconds);
            row["is_recorded"] = json!(time.is_recorded);
        }
        if board.is_workload() {
            row["seconds"] = json!(times.get(&standing.id).and_then(|time| time.run_seconds));
            row["time_speedup"] = json!(time_speedup(board, times, standing));
            row["code"] = json!(training_code(project, paper, &standing.id));
        }
        row
    });

    let reference = board.reference();
    let reference = reference.map(|(id, factors)| json!({ "method": id, "factors": factors }));
    Ok(json!({
        "schema": 1, "race": paper.paper.slug, "name": name, "size": paper.size.name(), "report": paper.folder,
        "version": harness_core::VERSION, "replicates": board.replicates, "answer": board.answers.join(" "),
        "leaderboard": rows.collect::<Value>(), "reference": reference, "comparisons": board.comparisons,
        "entry_comparisons": board.entry_comparisons, "warnings": warnings, "curves": curves(&results),
        "settings": settings(&results, &paper.runs), "trials": trials(&results, &paper.runs),
        "recipe_comparisons": board.recipe_comparisons(), "metric": board.metric(),
    }))
}

/// Returns a method's speed-up over the reference in seconds instead of steps.
fn time_speedup(board: &Leaderboard<'_>, times: &StepTimes, row: &Standing) -> Option<f64> {
    let reference = times.get(board.reference()?.0)?;
    Some(row.speedup.as_ref()?.estimate? * reference.seconds / times.get(&row.id)?.seconds)
}

fn list(session: &Session, project: &Project) -> Result<Status> {
    let mut rows = output::headed(&["race", "question"]);
    let mut listed = Vec::new();
    for race in races(project) {
        let question = project.load_one(race)?.manifest.paper.says.clone();
        listed.push(json!({ "race": race, "question": question }));
        rows.push(vec![race.to_owned(), question]);
    }

    let program = program_name(project);
    let steps = [
        (format!("{program} race RACE"), "run the baselines"),
        (
            format!("{program} new NAME --race RACE"),
            "write NAME.py to start from",
        ),
        (
            format!("{program} race NAME.py"),
            "race it against the baselines",
        ),
    ];
    let steps = steps.map(|(command, effect)| vec![command, effect.to_owned()]);

    let text = format!(
        "{}\n{}",
        output::columns(&rows),
        output::columns(&steps).trim_end()
    );
    session.print_result(&json!({ "schema": 1, "races": listed }), &text)?;
    Ok(Status::Success)
}
