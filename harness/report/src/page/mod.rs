//! The pages of one paper at one size: a summary, its evidence, one for each claim, one for each experiment.

mod bands;
mod claim;
mod commands;
mod example;
mod experiment;
mod exponents;
mod failures;
mod held_out;
mod lines;
mod numbers;
mod paper;
mod plain;
mod plots;
mod prose;
mod published;
mod qualifications;
mod row;
mod sheet;
mod statements;
mod summary;
mod suspect;
pub(crate) mod text;
mod trust;
mod tuning;
mod variant;
mod words;

use std::collections::BTreeMap;

use harness_core::manifest::{Claim, ExperimentSpec, Figure, Manifest};
use harness_core::seeds::ROOT_SEED;
use harness_core::size::Size;
use minijinja::{Value, context};

pub(crate) use self::claim::claim_view;
pub use self::claim::seen;
pub(crate) use self::exponents::typeset;
pub use self::failures::deciding_test;
pub(crate) use self::lines::{explain_lines, published_marks};
pub use self::numbers::{Numbers, numbers};
pub(crate) use self::paper::{answer, describe_sources, plain_citation, sources};
pub(crate) use self::plain::Block;
pub(crate) use self::plots::plots;
pub use self::plots::{Chart, PlotSource};
pub(crate) use self::qualifications::Qualification;
pub(crate) use self::statements::is_matched;
pub use self::statements::{StatementRow, join_phrases};

pub use self::text::{kind_word, statement, symbol, verdict_word};
pub use self::variant::{Variant, missing_number, wider_interval};
pub use self::words::{describe_bound, measured_and_criterion};
pub(crate) use self::words::{fill_in_caption, fill_in_numbers};

use self::experiment::{experiment_view, figure_view};
use self::paper::paper_view;
use crate::command::Command;
use crate::figure::{self, Plot, Scene, Styles, WIDE, WIDTH, forest, values};
use crate::files::{EVIDENCE_PAGE, FIGURES_PAGE, Files};
use crate::json;
use crate::kind::ReportKind;
use crate::results::{JudgedClaim, Results, file_stem};
use crate::stability::JudgedSeeds;
use crate::templates;
use harness_formats::error::ReportError;

/// The page that a reader opens first.
const FRONT_PAGE: &str = "README.md";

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

impl Results<'_> {
    /// Renders the pages, figures and JSON files, with paths relative to the report's folder. With `seeds`, the pages
    /// also count the verdicts under other root seeds.
    ///
    /// # Errors
    /// [`ReportError::Template`], which is a bug.
    pub fn render(
        &self,
        kind: &dyn ReportKind,
        origin: &Origin,
        seeds: Option<&JudgedSeeds>,
    ) -> Result<Files, ReportError> {
        let plots = plots(self, kind, Styles::default());
        let title = kind.names(self).heading;
        render_plots(self, kind, origin, seeds, &plots, &title)
    }
}

/// Like [`Results::render`], with the given plots and title, which is Markdown.
fn render_plots(
    results: &Results<'_>,
    kind: &dyn ReportKind,
    origin: &Origin,
    seeds: Option<&JudgedSeeds>,
    plots: &BTreeMap<String, Plot>,
    title: &str,
) -> Result<Files, ReportError> {
    let manifest = results.manifest;
    let claims = claim_views(results, seeds);
    let experiments: Vec<Value> = manifest
        .experiments
        .iter()
        .map(|experiment| experiment_view(results, kind, experiment))
        .collect();

    let common = common_view(results, origin, seeds, title, &claims, &experiments);
    let mut renderer = Renderer {
        results,
        origin,
        kind,
        plots,
        common,
        has_statements: !results.conclusion().statements.is_empty(),
        files: Files::new(),
    };

    for (stem, plot) in plots {
        renderer.add_plot(&format!("figures/{stem}.svg"), plot, plot.width())?;
    }
    renderer.add_wide_figures()?;
    renderer.add_repeated_figures()?;
    kind.front_page(&mut renderer)?;
    if !manifest.deviations.is_empty() {
        renderer.add_page("deviations.md", "deviations.md", context! {})?;
    }

    renderer.add_scene("verdicts.svg", &forest(results))?;
    for ((claim, finding), view) in results.judged().zip(&claims) {
        renderer.add_claim(claim, finding, view)?;
    }
    for (spec, experiment) in manifest.experiments.iter().zip(&experiments) {
        let path = format!("experiments/{}.md", spec.name);
        renderer.add_page(&path, "experiment.md", context! { experiment })?;
    }

    renderer.add("claims.json", json::claims(results)?);
    renderer.add("conclusion.json", json::conclusion(results, &[])?);
    Ok(renderer.files)
}

/// Returns the template data of each claim.
fn claim_views(results: &Results<'_>, seeds: Option<&JudgedSeeds>) -> Vec<Value> {
    let claims: Vec<Value> = results
        .judged()
        .map(|(claim, finding)| {
            let tuning = tuning::claim_paragraphs(results, claim, finding);
            context! { tuning, ..claim_view(results, claim, finding, seeds) }
        })
        .collect();
    suspect::annotate(results, claims)
}

/// Returns the template data that all pages share.
fn common_view(
    results: &Results<'_>,
    origin: &Origin,
    seeds: Option<&JudgedSeeds>,
    title: &str,
    claims: &[Value],
    experiments: &[Value],
) -> Value {
    let Results { manifest, size, .. } = *results;
    let command = Command::parse(&origin.command);
    context! {
        paper => context! { title, ..paper_view(results, seeds) },
        size => size_view(size),
        also => origin.also.map(size_view),
        method => &origin.method,
        command => &origin.command,
        // The command that starts the program.
        call => command.program(),
        can_select => command.can_select(),
        root_seed => origin.root_seed,
        has_other_settings => manifest.has_other_settings,
        tuned_values => crate::tuned_values(manifest, size, &results.report),
        claims => claims.iter().cloned().collect::<Value>(),
        experiments => experiments.iter().cloned().collect::<Value>(),
        ..context! { ..tuning::warnings_view(results), ..published::figures_view(results) }
    }
}

/// A report whose files are being rendered.
pub struct Renderer<'a> {
    /// The results that it shows.
    pub results: &'a Results<'a>,
    /// The command and context that produced them.
    pub origin: &'a Origin,
    kind: &'a dyn ReportKind,
    plots: &'a BTreeMap<String, Plot>,
    /// The template data that all pages share.
    common: Value,
    has_statements: bool,
    files: Files,
}

impl Renderer<'_> {
    fn add(&mut self, path: &str, text: String) {
        self.files.insert(path.to_owned(), text.into_bytes());
    }

    fn add_page(&mut self, path: &str, template: &str, data: Value) -> Result<(), ReportError> {
        let data = context! { ..data, ..self.common.clone() };
        let mut text = templates::render(template, data)?;
        // Captions are shared with the pages in subfolders.
        if path.contains('/') {
            text = text.replace(
                &format!("]({FIGURES_PAGE}#"),
                &format!("](../{FIGURES_PAGE}#"),
            );
        }
        self.add_markdown(path, text);
        Ok(())
    }

    /// Adds the first page from the source of a template, which also sees the data that all pages share.
    pub fn add_front_page(&mut self, template: &str, data: Value) -> Result<(), ReportError> {
        let data = context! { ..data, ..self.common.clone() };
        let text = templates::render_source(template, data)?;
        self.add_markdown(FRONT_PAGE, text);
        Ok(())
    }

    fn add_markdown(&mut self, path: &str, mut text: String) {
        // Typesetting comes with statements, so that a caret in any other manifest stays a caret.
        if self.has_statements {
            text = typeset(&text);
        }
        self.add(path, text);
    }

    /// Adds a plot as an SVG file of this width in pixels. The report's CSV file of the same name gets its label.
    pub fn add_plot(&mut self, path: &str, plot: &Plot, width: f64) -> Result<(), ReportError> {
        self.add(path, figure::svg(plot, width)?);
        let name = path.strip_prefix("figures/");
        if let Some(stem) = name.and_then(|name| name.strip_suffix(".svg")) {
            self.label_points(stem, plot);
        }
        Ok(())
    }

    /// Adds the label of a plot's horizontal axis to the CSV file of the report's figure `stem`, if there is one.
    pub fn label_points(&mut self, stem: &str, plot: &Plot) {
        if let Some(rows) = self.results.report.figures.get(stem) {
            let path = format!("figures/{stem}.csv");
            self.files.insert(path, plot.csv(rows));
        }
    }

    /// Adds a drawing as an SVG file.
    pub fn add_scene(&mut self, path: &str, scene: &Scene) -> Result<(), ReportError> {
        self.add(path, scene.svg()?);
        Ok(())
    }

    /// Adds the first page of a paper or a draft.
    pub fn add_paper_front_page(&mut self) -> Result<(), ReportError> {
        let (results, origin) = (self.results, self.origin);
        let has_prose = results.manifest.paper.explanation.has_prose();
        let is_beside_full_size = results.size == Size::Quick && origin.also == Some(Size::Paper);
        let figures: Vec<Value> = front_figures(results.manifest)
            .into_iter()
            .map(|(experiment, figure)| figure_view(results, self.kind, experiment, figure))
            .collect();

        if results.manifest.is_draft() {
            let is_benchmark = results.manifest.paper.is_benchmark;
            self.add_page(FRONT_PAGE, "draft.md", context! { figures, is_benchmark })
        } else if results.has_full_size() || (self.has_statements && is_beside_full_size) {
            let page = sheet::sheet_view(results);
            self.add_page(FRONT_PAGE, "sheet.md", context! { page })?;
            self.add_page(EVIDENCE_PAGE, "paper.md", context! { is_evidence => true })
        } else if self.has_statements && (has_prose || paper::answers(results).is_some()) {
            let page = summary::summary_view(results, origin);
            self.add_page(FRONT_PAGE, "summary.md", context! { page })?;
            self.add_page(EVIDENCE_PAGE, "paper.md", context! { is_evidence => true })
        } else {
            self.add_page(
                FRONT_PAGE,
                "paper.md",
                context! { figures, is_evidence => false },
            )
        }
    }

    /// Adds the wide versions of the front page's figures.
    fn add_wide_figures(&mut self) -> Result<(), ReportError> {
        for (experiment, figure) in front_figures(self.results.manifest) {
            let stem = file_stem(&experiment.name, &figure.id);
            if let Some(plot) = self.plots.get(&stem) {
                self.add_plot(&format!("figures/{stem}-wide.svg"), plot, WIDE)?;
            }
        }
        Ok(())
    }

    /// Adds the page and the figures of a claim, whose template data is `view`.
    fn add_claim(
        &mut self,
        claim: &Claim,
        finding: &JudgedClaim,
        view: &Value,
    ) -> Result<(), ReportError> {
        let scene = values(self.results.manifest, claim, finding, WIDTH);
        if let Some(scene) = &scene {
            self.add_scene(&format!("claims/{}.svg", claim.id), scene)?;
        }

        let figure = self.add_claim_figure(claim)?;
        let differences = self.add_differences(claim, finding)?;
        let rerun = commands::for_claim(self.results, claim);
        let sources = Value::from_iter(self.results.source_files_of(claim));
        let data = context! { claim => view, rerun, sources, figure, differences, is_drawn => scene.is_some() };
        self.add_page(&format!("claims/{}.md", claim.id), "claim.md", data)
    }

    /// Returns the template data of the figure that the manifest names for a claim. If the claim's criterion can be
    /// drawn, adds a copy of the figure that shows it.
    fn add_claim_figure(&mut self, claim: &Claim) -> Result<Option<Value>, ReportError> {
        let Some((experiment, figure)) = named_figure(self.results.manifest, claim.figure.as_ref())
        else {
            return Ok(None);
        };
        let view = figure_view(self.results, self.kind, experiment, figure);

        let plot = self.plots.get(&file_stem(&experiment.name, &figure.id));
        let Some(plot) = plot.and_then(|plot| plot.with_criterion(claim, figure)) else {
            return Ok(Some(view));
        };
        let file = format!("claims/{}-figure.svg", claim.id);
        self.add_plot(&file, &plot, WIDTH)?;
        Ok(Some(context! { file, ..view }))
    }
}

/// Returns the figures of the front page. A draft or a benchmark shows all, and a paper with a worker its first by default.
fn front_figures(manifest: &Manifest) -> Vec<(&ExperimentSpec, &Figure)> {
    let experiments = manifest.experiments.iter();
    let mut all = experiments.flat_map(|spec| spec.figures.iter().map(move |it| (spec, it)));
    if manifest.is_draft() || (manifest.paper.is_benchmark && manifest.paper.lead.is_none()) {
        return all.collect();
    }

    let lead = if manifest.has_own_summary() {
        None
    } else if manifest.paper.lead.is_none() && manifest.worker.is_some() {
        all.next()
    } else {
        named_figure(manifest, manifest.paper.lead.as_ref())
    };
    let names = manifest.paper.explanation.figures.iter();
    let further = names.filter_map(|name| named_figure(manifest, Some(name)));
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
