//! The first page of a run with other data or values. Every number on it comes from that run, apart from the columns
//! that are headed "Reference run".

mod own_data;
mod reference;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use harness_core::claims::{Claim, Finding, Verdict};
use harness_core::grid;
use harness_core::manifest::{ExperimentSpec, Figure, Manifest};
use harness_core::run::{Outcome, RunTable};
use harness_formats::error::ReportError;
use minijinja::{Value, context};

use self::own_data::{Paragraph, Wording};
use self::reference::{REFERENCE, claim_result, figure_table};
pub use self::reference::{missing_number, wider_interval};
use super::experiment::{figure_view, note};
use super::plots::{plots, styles};
use super::text::{capitalised, statement, symbol, verdict_word};
use super::words::measured_under_name;
use super::{FRONT_PAGE, Origin, render_plots};
use crate::figure::{self, Plot, Styles, WIDE, label_in};
use crate::json;
use crate::kind::ReportKind;
use crate::own_data::comparison::Comparison;
use crate::results::{Results, file_stem};
use crate::sweep::{Sweep, SweepTable};
use crate::templates::{self, code, escape_markdown, escape_outside_code};

/// The differences between a run and the paper's own.
#[derive(Clone, Debug, Default)]
pub struct Variant {
    /// The name of each of the user's files, and a description of its shape.
    pub files: Vec<(String, String)>,
    /// The other changes, as phrases with code spans.
    pub changes: Vec<String>,
    /// The experiments that cannot use the user's data, with the reason.
    pub refused: BTreeMap<String, String>,
    /// The experiments that ran without reading the user's data.
    pub on_other_data: BTreeSet<String>,
    /// A sentence for the answer, if the paper's question uses only a sample of the user's table.
    pub sample: Option<String>,
    /// The experiments whose table and figure the page shows, in that order; it links to the others.
    pub sweeps: Vec<Sweep>,
    /// The figures that the user has added or changed, by experiment and id.
    pub figures: BTreeSet<(String, String)>,
    /// The paper's answer in this run and in the reference run, if this run has all claims.
    pub holds: Option<(String, Option<String>)>,
}

/// A table of plain text.
#[derive(Debug)]
struct Table {
    header: Vec<String>,
    rows: Vec<Vec<String>>,
}

impl Table {
    /// Creates a table without the columns that are empty in every row.
    fn new(mut header: Vec<String>, mut rows: Vec<Vec<String>>) -> Self {
        for column in (0..header.len()).rev() {
            if rows.iter().all(|row| row[column].is_empty()) {
                header.remove(column);
                rows.iter_mut().for_each(|row| drop(row.remove(column)));
            }
        }
        Self { header, rows }
    }

    fn view(&self) -> Value {
        let cells = |row: &Vec<String>| -> Value {
            row.iter().map(|cell| escape_outside_code(cell)).collect()
        };
        context! {
            header => cells(&self.header),
            rows => self.rows.iter().map(cells).collect::<Value>(),
        }
    }
}

/// The inputs of the page.
struct Page<'a> {
    results: &'a Results<'a>,
    kind: &'a dyn ReportKind,
    variant: &'a Variant,
    reference: Option<&'a Results<'a>>,
    comparison: Option<Comparison<'a>>,
    plots: BTreeMap<String, Plot>,
}

impl Variant {
    /// Writes the report of the run into its folder. `reference` is the paper's own report at the same size. Returns
    /// the answer to the paper's question about the user's table as paragraphs of plain text; none if it has none.
    ///
    /// # Errors
    /// The file or folder that cannot be written.
    pub fn write(
        &self,
        kind: &dyn ReportKind,
        (results, runs): (&Results<'_>, &RunTable),
        reference: Option<&Results<'_>>,
        origin: &Origin,
        folder: &Path,
    ) -> Result<Vec<String>, ReportError> {
        let manifest = results.manifest;
        // A method keeps the colour that it has on the paper's page.
        let known = reference.map(|paper| styles(paper, Styles::default()));

        let page = Page {
            results,
            kind,
            variant: self,
            reference,
            comparison: Comparison::new(manifest, results.size, runs),
            plots: plots(
                results,
                kind,
                self.method_styles(results, reference, known.unwrap_or_default()),
            ),
        };

        // The title may name the user's files.
        let title = templates::escape_link_text(&manifest.paper.title);
        let mut files = render_plots(page.results, kind, origin, None, &page.plots, &title)?;
        for spec in page.shown() {
            for figure in page.figures(spec) {
                let stem = file_stem(&spec.name, &figure.id);
                let svg = figure::svg(&page.plots[&stem], WIDE)?;
                files.insert(format!("figures/{stem}-wide.svg"), svg.into_bytes());
            }
        }
        let warnings = crate::tuning::Check::of(results).all();
        let tuning_warnings: Vec<_> = warnings.iter().map(|it| it.linked("claims")).collect();
        let text = templates::render(
            "variant.md",
            context! { tuning_warnings, ..page.view(origin) },
        )?;
        files.insert(FRONT_PAGE.to_owned(), text.into_bytes());

        let answers: Vec<String> = page
            .answers()
            .into_iter()
            .map(|(question, answer)| format!("{question} {}. {}", answer.verdict, answer.text))
            .collect();
        let conclusion = json::conclusion(results, &answers)?;
        files.insert("conclusion.json".to_owned(), conclusion.into_bytes());

        results.report.write_with(folder, &files)?;
        Ok(answers)
    }

    /// Adds the methods of experiments that the reference lacks: first the default ones, and then the added ones. A
    /// method so has the same colour whichever others run beside it.
    fn method_styles(
        &self,
        results: &Results<'_>,
        reference: Option<&Results<'_>>,
        mut known: Styles,
    ) -> Styles {
        let manifest = results.manifest;
        for sweep in &self.sweeps {
            let mut cells = reference.iter().flat_map(|paper| &paper.report.cells);
            if cells.any(|cell| cell.experiment == sweep.experiment) {
                continue;
            }
            let spec = manifest.experiment(&sweep.experiment);
            let swept = spec.map_or_else(Vec::new, |spec| grid::points(spec, results.size));
            let mut names = BTreeSet::new();
            for points in [&sweep.own, &swept] {
                let methods = points.iter().map(|point| point.only(["method"]));
                let methods = methods.filter(|method| !method.is_empty());
                names.extend(methods.map(|method| label_in(manifest, &sweep.experiment, &method)));
                known = known.extended(std::slice::from_ref(&names));
            }
        }
        known
    }
}

impl<'a> Page<'a> {
    fn wording(&self) -> Option<Wording<'_>> {
        Some(Wording {
            manifest: self.results.manifest,
            comparison: self.comparison.as_ref()?,
        })
    }

    /// Returns the paper's question with each answer to it.
    fn answers(&self) -> Vec<(&str, Paragraph)> {
        let Some(own_data) = &self.results.manifest.own_data else {
            return Vec::new();
        };

        let refusal = self.variant.refused.get(&own_data.experiment);
        let paragraphs = match (self.wording(), refusal) {
            (Some(wording), _) => wording.paragraphs(self.variant.sample.as_deref()),
            (None, Some(reason)) => vec![Paragraph {
                verdict: "The method does not apply",
                text: capitalised(reason.trim_end_matches('.')) + ".",
            }],
            (None, None) => Vec::new(),
        };
        paragraphs
            .into_iter()
            .map(|answer| (own_data.question.as_str(), answer))
            .collect()
    }

    /// Returns the experiments whose results are shown.
    fn shown(&self) -> impl Iterator<Item = &'a ExperimentSpec> {
        let manifest = self.results.manifest;
        let swept = self.variant.sweeps.iter().map(|sweep| &sweep.experiment);
        let names: Vec<&String> = match &self.comparison {
            Some(comparison) => vec![&comparison.spec.name],
            // A caller who asks for no tables still gets figures.
            None if swept.len() == 0 && self.variant.files.is_empty() => manifest
                .experiments
                .iter()
                .take(2)
                .map(|spec| &spec.name)
                .collect(),
            None => swept.collect(),
        };

        names
            .into_iter()
            .filter_map(|name| manifest.experiment(name))
    }

    /// Chooses among the figures that have something to draw. One of running times, that of the sweep, the paper's lead
    /// or the first is followed by those of the user, and by all others of a demo.
    fn figures(&self, spec: &'a ExperimentSpec) -> Vec<&'a Figure> {
        let lead = self.results.manifest.paper.lead.as_ref();
        let name = |figure: &Figure| (spec.name.clone(), figure.id.clone());
        let mut figures: Vec<&Figure> = spec.figures.iter().collect();
        figures.retain(|figure| self.plots.contains_key(&file_stem(&spec.name, &figure.id)));
        figures.sort_by_key(|figure| {
            (
                !spec.draws_time(figure),
                figure.id != Sweep::FIGURE,
                lead != Some(&name(figure)),
            )
        });

        let mut others = figures.split_off(figures.len().min(1));
        others.retain(|it| spec.name == Sweep::DEMO || self.variant.figures.contains(&name(it)));
        figures.extend(others);
        figures
    }

    /// Returns the template data of one experiment: its figures, its main `table`, and the `rest` of its numbers.
    fn section(&self, spec: &'a ExperimentSpec) -> Value {
        let results = self.results;
        let figures = self.figures(spec);
        let mut sweeps = self.variant.sweeps.iter();
        let sweep = sweeps.find(|sweep| sweep.experiment == spec.name);
        let table = sweep.and_then(|sweep| sweep.table(results.manifest, &results.report));
        let ranked = table.as_ref().and_then(SweepTable::ranked);
        let common = context! {
            name => &spec.name,
            question => escape_markdown(spec.question.trim()),
            note => note(spec),
            is_ranked => ranked.is_some(),
            figures => figures.iter().map(|figure| figure_view(results, self.kind, spec, figure)).collect::<Value>(),
        };

        if let Some(wording) = self.wording() {
            let leading: Vec<_> = wording.comparison.leading().collect();
            let mut rest: Vec<_> = wording.comparison.groups.iter().collect();
            rest.retain(|group| {
                leading
                    .iter()
                    .all(|other| other.conditions != group.conditions)
            });
            let rest = (!rest.is_empty()).then(|| wording.table(rest.into_iter()).view());
            return context! { table => wording.table(leading.into_iter()).view(), rest, ..common };
        }

        if let Some(ranked) = ranked {
            return context! { table => sweep_view(&ranked, spec), rest => (), ..common };
        }

        // A sweep that includes the paper's setting needs no comparison with the reference run.
        let has_default_rows = sweep.is_some_and(|sweep| !sweep.axes.is_empty())
            && table.as_ref().is_some_and(SweepTable::has_own_setting);
        let mut rest = None;
        if !has_default_rows && let Some(figure) = figures.first() {
            let comparison = figure_table(results, self.reference, spec, figure);
            if comparison
                .header
                .last()
                .is_some_and(|last| last == REFERENCE)
            {
                rest = Some(comparison.view());
            }
        }
        context! { table => table.map(|table| sweep_view(&table, spec)), rest, ..common }
    }

    /// Removes the replaced dataset from the name of a test, as in `iris: slope of the loss`.
    fn without_dataset<'t>(&self, test: &'t str) -> &'t str {
        let (word, rest) = test.split_once(": ").unwrap_or((test, ""));
        let name = self.results.manifest.names.get(word);
        if self
            .variant
            .files
            .iter()
            .any(|(file, _)| name == Some(file))
        {
            rest
        } else {
            test
        }
    }

    fn claim(&self, claim: &Claim, finding: &Finding, reference: Option<&Manifest>) -> Value {
        let manifest = self.results.manifest;
        let part = finding.deciding(claim);
        let (measured, criterion) =
            measured_under_name(manifest, claim, finding, |name| self.without_dataset(name));

        let test = part.and_then(|part| claim.test(&part.test));
        let is_over_rounds = test.is_some_and(|it| manifest.is_over_rounds(it, self.results.size));
        let mut notes = Vec::from_iter(part.and_then(|part| missing_number(part, is_over_rounds)));
        notes.extend(part.and_then(|part| wider_interval(finding, part)));
        if test.is_some_and(|test| self.variant.on_other_data.contains(&test.experiment)) {
            notes.push("Measured on built-in data, not on yours.".to_owned());
        }

        let reference = self.reference.zip(reference);
        context! {
            id => &claim.id,
            sign => symbol(claim.kind, finding.verdict),
            verdict => verdict_word(claim.kind, finding.verdict),
            says => statement(claim),
            measured,
            criterion,
            notes,
            reference => reference.and_then(|(results, manifest)| claim_result(results, manifest, claim, part)),
        }
    }

    /// Returns the values that the page's template reads. Untested claims are listed separately.
    fn view(&self, origin: &Origin) -> Value {
        let Self {
            results, variant, ..
        } = self;
        let manifest = results.manifest;

        let reference = self.reference.map(|paper| paper.manifest);
        let mut claims = Vec::new();
        let mut untested = Vec::new();
        for (claim, finding) in results.judged() {
            if finding.verdict == Verdict::Untested {
                untested.push((
                    &claim.id,
                    escape_outside_code(finding.cause.trim_end_matches('.')),
                ));
            } else {
                claims.push(self.claim(claim, finding, reference));
            }
        }

        let answers = self.answers().into_iter().map(|(question, answer)| {
            context! {
                question => escape_markdown(question),
                verdict => answer.verdict,
                text => escape_outside_code(&answer.text),
            }
        });
        // A refusal of the paper's question is already among the answers.
        let own_data = manifest.own_data.as_ref();
        let refused = variant
            .refused
            .iter()
            .filter(|(name, _)| own_data.is_none_or(|own_data| own_data.experiment != **name))
            .map(|(name, reason)| (name, escape_outside_code(reason)));

        let files = variant
            .files
            .iter()
            .map(|(name, shape)| (code(name), escape_outside_code(shape)));
        let changes = variant
            .changes
            .iter()
            .map(|change| escape_outside_code(change));
        let failed = results
            .report
            .cells
            .iter()
            .filter(|cell| matches!(cell.outcome, Outcome::Failed { .. }));
        let comparison = self.comparison.as_ref();

        context! {
            title => escape_outside_code(&manifest.paper.title),
            command => &origin.command,
            root_seed => origin.root_seed,
            size => results.size.word(),
            failed => failed.count(),
            files => files.collect::<Value>(),
            changes => changes.collect::<Value>(),
            has_other_settings => manifest.has_other_settings,
            holds => variant.holds.clone().map(|(own, reference)| context! { own => escape_markdown(&own), reference }),
            answers => answers.collect::<Value>(),
            setting => comparison.map(|comparison| escape_markdown(&comparison.own.setting)),
            runs => comparison.map(|comparison| comparison.groups[0].methods[0].counts().0),
            has_baselines => comparison.is_some_and(|comparison| !comparison.own.baselines.is_empty()),
            sections => self.shown().map(|spec| self.section(spec)).collect::<Value>(),
            claims,
            untested => Value::from_iter(untested),
            refused => refused.collect::<Value>(),
            experiments => manifest.experiments.iter().map(|spec| &spec.name).collect::<Value>(),
        }
    }
}

/// Returns the template data of a sweep's table, with the meaning of its columns.
fn sweep_view(table: &SweepTable, spec: &ExperimentSpec) -> Value {
    let mut rows = table.texts(&table.metrics);
    let header = rows.remove(0);
    let metrics = table
        .metrics
        .iter()
        .filter_map(|name| Some((name.as_str(), escape_markdown(spec.descriptions.get(name)?))));
    let fixed = table.fixed();
    context! {
        fixed => (!fixed.is_empty()).then(|| code(&fixed.to_string())),
        note => escape_outside_code(&table.note()),
        metrics => metrics.collect::<Value>(),
        ..Table { header, rows }.view()
    }
}
