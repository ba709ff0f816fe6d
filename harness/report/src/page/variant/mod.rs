//! The first page of a run with other data or values. Every number on it comes from that run, apart from the columns
//! that are headed "Reference run".

mod own_data;
mod reference;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use harness_core::claims::{Claim, Finding, Verdict};
use harness_core::manifest::{ExperimentSpec, Figure, Model};
use harness_core::run::{Outcome, RunTable};
use harness_formats::error::ReportError;
use minijinja::{Value, context};

use self::own_data::{Paragraph, Wording};
pub use self::reference::missing_number;
use self::reference::{REFERENCE, claim_result, figure_table};
use super::experiment::figure_view;
use super::plots::{styled_plots, styles};
use super::text::{statement_of, symbol, verdict_word};
use super::words::measured_under_name;
use super::{Origin, render_plots};
use crate::figure::{self, Plot, Styles, WIDE};
use crate::own_data::comparison::Comparison;
use crate::results::{Results, TypedResults, file_stem};
use crate::sweep::{Sweep, SweepTable};
use crate::templates::{self, code, escape_markdown, escape_outside_code};

/// The differences between a run and the paper's own.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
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
    #[doc(hidden)]
    pub sample: Option<String>,
    /// The experiments whose table and figure the page shows, in that order; it links to the others.
    #[doc(hidden)]
    pub sweeps: Vec<Sweep>,
    /// The paper's answer in this run and in the reference run, if this run has all claims.
    #[doc(hidden)]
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
    results: &'a TypedResults<'a>,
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
        (results, runs): (&Results<'_>, &RunTable),
        reference: Option<&Results<'_>>,
        origin: &Origin,
        folder: &Path,
    ) -> Result<Vec<String>, ReportError> {
        let model = Model::new(results.manifest);
        // A method keeps the colour that it has on the paper's page.
        let known =
            reference.map(|it| styles(&Model::new(it.manifest), &it.report, Styles::default()));
        let page = Page {
            results: &results.typed(&model),
            variant: self,
            reference,
            comparison: Comparison::new(&model, results.size, runs),
            plots: styled_plots(&model, &results.report, known.unwrap_or_default()),
        };
        let mut files = render_plots(page.results, origin, None, &page.plots)?;
        let environment = templates::environment()?;
        for (spec, figure) in page.shown().filter_map(|(spec, it)| Some((spec, it?))) {
            let stem = file_stem(&spec.name, &figure.id);
            let svg = figure::svg(environment, &page.plots[&stem], WIDE)?;
            files.insert(format!("figures/{stem}-wide.svg"), svg.into_bytes());
        }
        let text = templates::render(environment, "variant.md", page.view(origin))?;
        files.insert("README.md".to_owned(), text.into_bytes());
        results.report.write_with(folder, &files)?;
        let answers = page.answers().into_iter();
        let answers =
            answers.map(|(question, it)| format!("{question} {}. {}", it.verdict, it.text));
        Ok(answers.collect())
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
        let Some(own) = &self.results.manifest.annotations().own_data else {
            return Vec::new();
        };
        let refusal = self.variant.refused.get(&own.experiment);
        let paragraphs = match (self.wording(), refusal) {
            (Some(wording), _) => wording.paragraphs(self.variant.sample.as_deref()),
            (None, Some(reason)) => vec![Paragraph {
                verdict: "The method does not apply",
                text: capitalised(reason.trim_end_matches('.')) + ".",
            }],
            (None, None) => Vec::new(),
        };
        let paragraphs = paragraphs.into_iter();
        paragraphs.map(|it| (own.question.as_str(), it)).collect()
    }

    /// Returns the experiments whose results are shown, each with its first figure that has something to draw.
    fn shown(&self) -> impl Iterator<Item = (&'a ExperimentSpec, Option<&'a Figure>)> {
        let manifest = self.results.manifest;
        let lead = manifest.paper.lead.as_ref();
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
        let specs = names
            .into_iter()
            .filter_map(|name| manifest.experiment(name));
        specs.map(move |spec| {
            let is_drawn = |it: &&Figure| self.plots.contains_key(&file_stem(&spec.name, &it.id));
            let is_lead = |it: &Figure| lead.is_some_and(|(a, b)| (a, b) == (&spec.name, &it.id));
            let drawn = spec.figures.iter().filter(is_drawn);
            (
                spec,
                drawn.min_by_key(|it| (it.id != Sweep::FIGURE, !is_lead(it))),
            )
        })
    }

    fn section(&self, (spec, figure): (&ExperimentSpec, Option<&Figure>)) -> Value {
        let results = self.results;
        let common = context! {
            name => &spec.name,
            question => escape_markdown(spec.question.trim()),
            figure => figure.map(|figure| figure_view(results, spec, figure)),
        };
        if let Some(wording) = self.wording() {
            let leading: Vec<_> = wording.comparison.leading().collect();
            let mut rest: Vec<_> = wording.comparison.groups.iter().collect();
            rest.retain(|group| leading.iter().all(|it| it.conditions != group.conditions));
            let rest = (!rest.is_empty()).then(|| wording.table(rest.into_iter()).view());
            return context! { table => wording.table(leading.into_iter()).view(), rest, ..common };
        }
        let mut sweeps = self.variant.sweeps.iter();
        let sweep = sweeps.find(|sweep| sweep.experiment == spec.name);
        let table = sweep.and_then(|sweep| sweep.table(&results.report));
        let has_own_rows = sweep.is_some_and(|it| !it.axes.is_empty())
            && table.as_ref().is_some_and(SweepTable::has_own_setting);
        let beside = figure.filter(|_| !has_own_rows);
        let beside = beside.map(|it| figure_table(results, self.reference, (spec, it)));
        let beside = beside.filter(|it| it.header.last().is_some_and(|last| last == REFERENCE));
        let table = table.map(|table| {
            let mut rows = table.texts(&table.metrics);
            let header = rows.remove(0);
            let metrics = table.metrics.iter().filter_map(|name| {
                Some((name.as_str(), escape_markdown(spec.descriptions.get(name)?)))
            });
            let fixed = table.fixed();
            context! {
                fixed => (!fixed.is_empty()).then(|| code(&fixed.to_string())),
                note => escape_outside_code(&table.note()),
                metrics => metrics.collect::<Value>(),
                ..Table { header, rows }.view()
            }
        });
        context! { table, rest => beside.map(|table| table.view()), ..common }
    }

    /// Removes the replaced dataset from the name of a test, as in `iris: slope of the loss`.
    fn without_dataset<'t>(&self, test: &'t str) -> &'t str {
        let (word, rest) = test.split_once(": ").unwrap_or((test, ""));
        let name = self.results.manifest.names.get(word);
        let mut files = self.variant.files.iter();
        if files.any(|(file, _)| name == Some(file)) {
            rest
        } else {
            test
        }
    }

    fn claim(&self, claim: &Claim, finding: &Finding, reference: Option<&Model<'_>>) -> Value {
        let (manifest, part) = (self.results.manifest, finding.deciding(claim));
        let (measured, criterion) =
            measured_under_name(manifest, claim, finding, |name| self.without_dataset(name));
        let mut notes: Vec<String> = part.and_then(missing_number).into_iter().collect();
        let mut tests = claim.tests.iter();
        let test = tests.find(|test| part.is_some_and(|part| part.test == test.name));
        if test.is_some_and(|test| self.variant.on_other_data.contains(&test.experiment)) {
            notes.push("Measured on built-in data, not on yours.".to_owned());
        }
        let reference = self.reference.zip(reference);
        context! {
            id => &claim.id,
            sign => symbol(claim.kind, finding.verdict),
            verdict => verdict_word(claim.kind, finding.verdict),
            says => statement_of(manifest, claim),
            measured,
            criterion,
            notes,
            reference => reference.and_then(|(it, model)| claim_result(it, model, (claim, part))),
        }
    }

    fn view(&self, origin: &Origin) -> Value {
        let (results, variant) = (self.results, self.variant);
        let manifest = results.manifest;
        let reference = self.reference.map(|it| Model::new(it.manifest));
        let (judged, untested): (Vec<_>, Vec<_>) = results
            .judged()
            .partition(|(_, it)| it.verdict != Verdict::Untested);
        let judged = judged
            .iter()
            .map(|(claim, it)| self.claim(claim, it, reference.as_ref()));
        let untested = untested.iter().map(|(claim, it)| {
            (
                &claim.id,
                escape_outside_code(it.cause().trim_end_matches('.')),
            )
        });
        let answers = self.answers().into_iter().map(|(question, it)| {
            let (question, text) = (escape_markdown(question), escape_outside_code(&it.text));
            context! { question, verdict => it.verdict, text }
        });
        let own = manifest.annotations().own_data.as_ref();
        let refused = variant.refused.iter();
        let refused = refused.filter(|(name, _)| own.is_none_or(|own| own.experiment != **name));
        let files = variant.files.iter();
        let changes = variant.changes.iter();
        let cells = results.report.cells.iter();
        let failed = cells.filter(|cell| matches!(cell.outcome, Outcome::Failed { .. }));
        let comparison = self.comparison.as_ref();
        context! {
            title => escape_outside_code(&manifest.paper.title),
            command => &origin.command,
            root_seed => origin.root_seed,
            size => results.size.word(),
            failed => failed.count(),
            files => files.map(|(name, it)| (code(name), escape_outside_code(it))).collect::<Value>(),
            changes => changes.map(|change| escape_outside_code(change)).collect::<Value>(),
            holds => variant.holds.clone().map(|(own, reference)| context! { own => escape_markdown(&own), reference }),
            answers => answers.collect::<Value>(),
            setting => comparison.map(|it| escape_markdown(&it.own.setting)),
            runs => comparison.map(|it| it.groups[0].methods[0].counts().0),
            has_baselines => comparison.is_some_and(|it| !it.own.baselines.is_empty()),
            sections => self.shown().map(|shown| self.section(shown)).collect::<Value>(),
            claims => judged.collect::<Value>(),
            untested => untested.collect::<Value>(),
            refused => refused.map(|(name, it)| (name, escape_outside_code(it))).collect::<Value>(),
            experiments => manifest.experiments.iter().map(|spec| &spec.name).collect::<Value>(),
        }
    }
}

/// Capitalises the first letter, unless it is a symbol such as α.
fn capitalised(text: &str) -> String {
    let mut letters = text.chars();
    let first = letters.next().map(|letter| letter.to_ascii_uppercase());
    first.into_iter().chain(letters).collect()
}
