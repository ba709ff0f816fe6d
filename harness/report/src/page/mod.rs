//! The pages of one paper at one size: a summary, its evidence, one for each claim, one for each experiment.

mod claim;
mod commands;
mod example;
mod experiment;
mod exponents;
mod numbers;
mod paper;
mod plots;
mod statements;
mod suspect;
pub(crate) mod text;
mod variant;
mod words;

use std::collections::BTreeMap;

use harness_core::manifest::{Claim, ExperimentSpec, Figure, Manifest, Model};
use harness_core::seeds::ROOT_SEED;
use harness_core::size::Size;
use minijinja::{Value, context};

pub(crate) use self::claim::claim_view;
pub use self::claim::seen;
pub(crate) use self::exponents::typeset;
pub use self::numbers::{Numbers, numbers};
pub(crate) use self::paper::{answer, answer_sign, describe_sources};
pub(crate) use self::plots::plots;
pub use self::statements::StatementRow;
pub(crate) use self::statements::is_matched;
pub(crate) use self::text::statement_of;
pub use self::text::{kind_word, statement, symbol, verdict_word};
pub use self::variant::{Variant, missing_number};
pub(crate) use self::words::{fill_in_caption, fill_in_numbers};

use self::experiment::{experiment_view, figure_view};
use self::paper::paper_view;
use crate::command::Command;
use crate::figure::{self, Plot, WIDE, WIDTH, forest, values};
use crate::files::{EVIDENCE_PAGE, Files};
use crate::json;
use crate::race::{self, Leaderboard};
use crate::results::{JudgedClaim, TypedResults, file_stem};
use crate::stability::JudgedSeeds;
use crate::study::{Content, StudySummary};
use crate::templates;
use harness_formats::error::ReportError;

/// The command and context that produced a report.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Origin {
    /// The command that reproduces the report.
    pub command: String,
    /// The root seed.
    pub root_seed: u64,
    /// The other size, if there is a report of it.
    pub also: Option<Size>,
    /// The link to the methodology, relative to the report's folder or absolute; may be empty.
    pub method: String,
}

impl Origin {
    /// Returns the origin of a committed report.
    pub fn committed(slug: &str, size: Size) -> Self {
        Self {
            command: format!("cargo reproduce run {slug} --size {}", size.word()),
            root_seed: ROOT_SEED,
            also: None,
            method: "../../../docs/methodology.md".to_owned(),
        }
    }
}

/// Returns a size's display name and folder name.
fn size_view(size: Size) -> Value {
    context! { word => size.word(), folder => size.name() }
}

/// Renders the pages, figures and JSON files of a report, as files relative to its folder. Pure:
/// the same bytes for the same manifest, numbers and findings.
///
/// # Errors
/// [`ReportError::Template`], which is a bug.
pub(crate) fn render(
    results: &TypedResults<'_>,
    origin: &Origin,
    seeds: Option<&JudgedSeeds>,
) -> Result<Files, ReportError> {
    let plots = plots(results.manifest, &results.report);
    render_plots(results, origin, seeds, &plots)
}

/// Like [`render`], with the given plots.
fn render_plots(
    results: &TypedResults<'_>,
    origin: &Origin,
    seeds: Option<&JudgedSeeds>,
    plots: &BTreeMap<String, Plot>,
) -> Result<Files, ReportError> {
    let (manifest, size) = (results.manifest, results.size);
    let environment = templates::environment()?;
    let mut files = Files::new();
    let mut add_file = |name: String, text: String| drop(files.insert(name, text.into_bytes()));
    for (stem, plot) in plots {
        let svg = figure::svg(environment, plot, plot.width())?;
        add_file(format!("figures/{stem}.svg"), svg);
    }
    let claims: Vec<Value> = results
        .judged()
        .map(|(claim, finding)| claim_view(manifest, claim, finding, size, seeds))
        .collect();
    let claims = suspect::annotate(results, claims);
    let experiments: Vec<Value> = manifest
        .experiments
        .iter()
        .map(|experiment| experiment_view(results, experiment))
        .collect();
    let has_statements = !results.conclusion().statements.is_empty();
    let command = Command::parse(&origin.command);
    // The data that all pages of the paper share.
    let common = context! {
        paper => paper_view(results, seeds),
        size => size_view(size),
        also => origin.also.map(size_view),
        method => &origin.method,
        command => &origin.command,
        // The command that starts the program.
        call => command.program(),
        can_select => command.can_select(),
        root_seed => origin.root_seed,
        claims => &claims,
        experiments => &experiments,
    };
    let page = |name: &str, page_data: Value| {
        let text = templates::render(
            environment,
            name,
            context! { ..page_data, ..common.clone() },
        );
        // Typesetting comes with statements, so that a caret in any other manifest stays a caret.
        text.map(|text| if has_statements { typeset(&text) } else { text })
    };
    let mut figures = Vec::new();
    let names = front_figures(manifest);
    for (experiment, figure) in names
        .iter()
        .filter_map(|name| named_figure(manifest, Some(name)))
    {
        let stem = file_stem(&experiment.name, &figure.id);
        if let Some(plot) = plots.get(&stem) {
            let svg = figure::svg(environment, plot, WIDE)?;
            add_file(format!("figures/{stem}-wide.svg"), svg);
        }
        figures.push(figure_view(results, experiment, figure));
    }
    // The cells of one claim are no leaderboard.
    if let Some(board) = Leaderboard::of(results).filter(|_| !command.is_partial()) {
        let (chart, figures) = (race::chart(&board), race::figures(results, &board));
        draw_race(&board, (&chart, &figures), &mut add_file)?;
        let view = race::view(results, &board, (&chart, &figures), &origin.command);
        add_file("README.md".to_owned(), page("race.md", view)?);
    } else if let Some(study) = StudySummary::of(results) {
        let study = draw_study(results, &study, &mut add_file)?;
        let text = page("study.md", context! { study })?;
        add_file("README.md".to_owned(), text);
    } else if manifest.is_draft() {
        add_file(
            "README.md".to_owned(),
            page("draft.md", context! { figures })?,
        );
    } else if has_statements && paper::answers(results).is_some() {
        let text = page("summary.md", context! { figures })?;
        add_file("README.md".to_owned(), text);
        add_file(
            EVIDENCE_PAGE.to_owned(),
            page("paper.md", context! { is_evidence => true })?,
        );
    } else {
        add_file(
            "README.md".to_owned(),
            page("paper.md", context! { figures, is_evidence => false })?,
        );
    }
    if !manifest.deviations.is_empty() {
        let text = page("deviations.md", context! {})?;
        add_file("deviations.md".to_owned(), text);
    }
    let scene = forest(results).svg(environment)?;
    add_file("verdicts.svg".to_owned(), scene);
    for ((claim, finding), view) in results.judged().zip(&claims) {
        let id = &claim.id;
        let pictures = draw_claim(results, (claim, finding), plots, &mut add_file)?;
        let page_data = context! { claim => view, ..pictures };
        add_file(format!("claims/{id}.md"), page("claim.md", page_data)?);
    }
    for (spec, experiment) in manifest.experiments.iter().zip(&experiments) {
        let text = page("experiment.md", context! { experiment })?;
        add_file(format!("experiments/{}.md", spec.name), text);
    }
    add_file("claims.json".to_owned(), json::claims(results)?);
    add_file("conclusion.json".to_owned(), json::conclusion(results)?);
    Ok(files)
}

/// Adds the figures of a study, and returns its template data.
fn draw_study(
    results: &TypedResults<'_>,
    study: &StudySummary,
    add_file: &mut impl FnMut(String, String),
) -> Result<Value, ReportError> {
    let (environment, exhibits) = (templates::environment()?, study.exhibits(results));
    for exhibit in &exhibits {
        let svg = match &exhibit.content {
            Content::Table { .. } => continue,
            Content::Sketch(sketch) => sketch.scene(&exhibit.caption).svg(environment)?,
            Content::Plot(plot) => figure::svg(environment, plot, plot.width())?,
        };
        add_file(format!("figures/{}.svg", exhibit.id), svg);
    }
    Ok(study.view(results, &exhibits))
}

/// Adds the chart and the figures of a leaderboard.
fn draw_race(
    board: &Leaderboard<'_>,
    (chart, figures): (&figure::BarChart, &[race::RaceFigure]),
    add_file: &mut impl FnMut(String, String),
) -> Result<(), ReportError> {
    let environment = templates::environment()?;
    for (suffix, width) in [("", WIDTH), ("-wide", WIDE)] {
        let svg = chart.scene(width).svg(environment)?;
        add_file(format!("figures/{}{suffix}.svg", race::CHART), svg);
    }
    for figure in figures {
        let svg = figure::svg(environment, &figure.plot, WIDTH)?;
        add_file(format!("figures/{}.svg", figure.stem), svg);
        // The site draws wide versions for the race's own reports, which keeps those small.
        if board.standings.iter().any(|row| row.is_entry) {
            let svg = figure::svg(environment, &figure.plot, WIDE)?;
            add_file(format!("figures/{}-wide.svg", figure.stem), svg);
        }
    }
    Ok(())
}

/// Adds the figures of a claim, and returns what its page needs to show them.
fn draw_claim(
    results: &TypedResults<'_>,
    (claim, finding): (&Claim, &JudgedClaim),
    plots: &BTreeMap<String, Plot>,
    add_file: &mut impl FnMut(String, String),
) -> Result<Value, ReportError> {
    let (environment, manifest, id) = (templates::environment()?, results.manifest, &claim.id);
    let scene = values(manifest, claim, finding, WIDTH);
    if let Some(scene) = &scene {
        add_file(format!("claims/{id}.svg"), scene.svg(environment)?);
    }
    // The figure that the manifest names for the claim, with its criterion if that can be drawn.
    let mut shown = None;
    if let Some((experiment, figure)) = named_figure(manifest, claim.figure.as_ref()) {
        let mut view = figure_view(results, experiment, figure);
        let plot = plots.get(&file_stem(&experiment.name, &figure.id));
        if let Some(plot) = plot.and_then(|plot| plot.with_criterion(claim, figure)) {
            let file = format!("claims/{id}-figure.svg");
            add_file(file.clone(), figure::svg(environment, &plot, WIDTH)?);
            view = context! { file, ..view };
        }
        shown = Some(view);
    }
    let rerun = commands::for_claim(results, claim);
    Ok(context! { rerun, figure => shown, is_drawn => scene.is_some() })
}

/// Returns the figures of the front page. A draft shows all, and a paper with a worker its first by default.
fn front_figures(manifest: &Model<'_>) -> Vec<(String, String)> {
    let mut all = manifest.experiments.iter().flat_map(|spec| {
        spec.figures
            .iter()
            .map(|figure| (spec.name.clone(), figure.id.clone()))
    });
    if manifest.is_draft() {
        return all.collect();
    }
    let default = all.next().filter(|_| manifest.worker.is_some());
    // A study's page shows its figures by itself.
    let lead = manifest
        .paper
        .lead
        .clone()
        .or(default)
        .filter(|_| manifest.study().is_none());
    let further = manifest.annotations().explanation.figures.iter().cloned();
    lead.into_iter().chain(further).collect()
}

/// Finds a figure by experiment and id.
fn named_figure<'a>(
    manifest: &'a Manifest,
    name: Option<&(String, String)>,
) -> Option<(&'a ExperimentSpec, &'a Figure)> {
    let (experiment, id) = name?;
    let experiment = manifest.experiment(experiment)?;
    let figure = experiment.figures.iter().find(|figure| figure.id == *id)?;
    Some((experiment, figure))
}
