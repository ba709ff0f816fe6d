//! The report of a study: the mean of every setting, and where the numbers come from.

mod aggregate;
mod bootstrap;
mod collect;
mod exhibit;
mod grid;
mod labels;
mod mean;
mod ranks;
mod task_table;
mod tasks;

use std::collections::BTreeSet;

use harness_core::Axes;
use harness_core::claims::{Claim, Finding, PartState, Verdict, describe_comparison};
use harness_core::manifest::{Field, Model, Study};
use harness_formats::summaries::TableRow;
use minijinja::{Value, context};

pub(crate) use self::collect::collect;
use self::collect::{MAX_CURVES, MAX_PANELS, MEANS, run_notes};
pub(crate) use self::exhibit::{Content, Exhibit};
use self::grid::Grid;
pub(crate) use self::labels::adapt;
use self::labels::{labels, naming_axes, value};
use self::mean::{Mean, cost, legend, with_limits};
use self::tasks::Tasks;
use crate::figure::{Dot, DotChart};
use crate::results::{Results, TypedResults};
use crate::templates::{code, escape_literal};

/// The number of settings in the page's table, and in its chart.
const MAX_ROWS: usize = 100;
const MAX_DOTS: usize = 24;
/// The number of unused columns that the terminal names.
const MAX_UNUSED: usize = 8;
/// The text of an empty cell.
const MISSING: &str = "–";

/// A study's settings, best first.
#[derive(Debug)]
pub struct StudySummary {
    study: Study,
    /// Each setting with the mean of each metric.
    settings: Vec<(Axes, Vec<Option<Mean>>)>,
    /// Whether a repeated run gave the same bits; `None` if none was repeated.
    repeats: Option<bool>,
    tasks: Option<Tasks>,
}

impl StudySummary {
    /// Returns `None` for a paper that is no study.
    pub fn new(results: &Results<'_>) -> Option<Self> {
        Self::of(&results.typed(&Model::new(results.manifest)))
    }

    /// See [`Self::new`].
    #[doc(hidden)]
    pub fn of(results: &TypedResults<'_>) -> Option<Self> {
        let mut study = results.manifest.study()?.clone();
        let rows = results
            .report
            .tables
            .get(MEANS)
            .map_or(&[][..], |table| &table.rows);
        study.notes.extend(run_notes(rows));
        let setting = |rows: &[TableRow]| {
            let means = study
                .metrics
                .iter()
                .map(|metric| Mean::find(rows, &metric.name));
            (rows[0].axes.clone(), means.collect::<Vec<_>>())
        };
        let mut settings: Vec<_> = rows
            .chunk_by(|a, b| a.axes == b.axes)
            .map(setting)
            .collect();
        let first = study.metrics.first()?;
        settings.sort_by(|a, b| cost(first, a.1[0]).total_cmp(&cost(first, b.1[0])));
        let repeats = rows
            .iter()
            .filter(|row| row.metric == Study::REPEATS)
            .map(|row| row.y.median > 0.0)
            .min();
        let grid = Grid::read(results.manifest, &study, &results.report);
        Some(Self {
            tasks: grid.map(|grid| Tasks::new(&study, grid, &results.report)),
            study,
            settings,
            repeats,
        })
    }

    /// Returns the number of settings that have results.
    pub const fn settings(&self) -> usize {
        self.settings.len()
    }

    /// Returns a header and the best settings, with up to `metrics` columns of means and confidence intervals.
    pub fn table(&self, settings: usize, metrics: usize) -> Vec<Vec<String>> {
        let points: Vec<&Axes> = self.settings.iter().map(|(point, _)| point).collect();
        let axes = naming_axes(&self.study, &points);
        let (study, shown) = (&self.study, &self.settings[..settings.min(self.settings())]);
        let names = axes.iter().map(|axis| axis_heading(study, axis, "setting"));
        let names = names.chain([study.display("runs").to_owned()]);
        let metrics = study.metrics.iter().take(metrics);
        let header = names
            .chain(metrics.clone().map(|metric| heading(study, metric)))
            .collect();
        let column = |(index, metric): (usize, &Field)| {
            let means: Vec<_> = shown.iter().map(|(_, means)| means[index]).collect();
            with_limits(&means, metric.higher_is_better)
        };
        let columns: Vec<Vec<String>> = metrics.enumerate().map(column).collect();
        let rows = shown.iter().enumerate().map(|(row, (point, means))| {
            let runs = means.iter().flatten().map(|mean| mean.n).max().unwrap_or(0);
            let values = axes.iter().map(|axis| value(study, point, axis));
            let means = columns.iter().map(|column| column[row].clone());
            values.chain([runs.to_string()]).chain(means).collect()
        });
        std::iter::once(header).chain(rows).collect()
    }

    /// Returns a caption, and a header with the best methods across tasks; `None` unless methods are ranked.
    pub fn ranking(&self, methods: usize) -> Option<(String, Vec<Vec<String>>)> {
        self.tasks.as_ref()?.overview(&self.study, methods)
    }

    /// Says how each claim across tasks or folds was tested, and what its interval covers.
    pub fn comparisons(&self, results: &Results<'_>) -> Vec<String> {
        let model = Model::new(results.manifest);
        let results = &results.typed(&model);
        let judged = results
            .judged()
            .filter(|_| self.study.tasks.is_some() || self.study.folds.is_some());
        let described = judged.filter_map(|(claim, finding)| {
            Some(format!(
                "{}: {}",
                claim.id,
                describe(results, claim, finding)?
            ))
        });
        described.collect()
    }

    /// Returns what a reader must know about the runs, one sentence each.
    pub fn notes(&self) -> Vec<String> {
        self.notes_with(MAX_UNUSED)
    }

    /// Like [`Self::notes`], and names up to `columns` unused columns.
    pub(crate) fn notes_with(&self, columns: usize) -> Vec<String> {
        let Study {
            command,
            results,
            seed,
            ..
        } = &self.study;
        let mut notes = Vec::from_iter(self.study.unconfirmed_note());
        if self.study.is_imported() {
            notes.push(format!(
                "The results were imported from {results}, not rerun."
            ));
            notes.extend((seed.is_none() && self.study.folds.is_none()).then(|| {
                "No column of seeds is given, so all runs count as independent.".to_owned()
            }));
        } else if !command.concat().contains("{seed}") {
            notes.push("The command has no {seed}, so the script must draw its own.".to_owned());
        }
        notes.extend((self.repeats == Some(false)).then(|| {
            "The script does not repeat bit for bit: two runs with the same seed differed. The confidence intervals \
             include this variation, but it would hide a fixed seed, so check that the script uses the seed it is given.".to_owned()
        }));
        notes.extend_from_slice(&self.study.notes);
        let unused = &self.study.unused_columns;
        notes.extend((!unused.is_empty()).then(|| {
            let more = if unused.len() > columns {
                "; the report names more"
            } else {
                ""
            };
            let names = unused[..unused.len().min(columns)].join(", ");
            format!("Columns or tags that are not used: {names}{more}.")
        }));
        notes
    }

    /// Returns the tables and figures, apart from the curves.
    pub(crate) fn exhibits(&self, results: &TypedResults<'_>) -> Vec<Exhibit> {
        if let Some(tasks) = &self.tasks {
            return tasks.exhibits(&self.study, results);
        }
        let caption = |metrics: usize, order: &str, count| {
            let shown = self.settings.iter().take(count);
            let means = shown.flat_map(|(_, means)| means.iter().take(metrics).flatten());
            format!(
                "{} of each setting{order}. {}{}",
                scored(&self.study, "results"),
                legend(&self.study, &means.copied().collect::<Vec<_>>(), "with its"),
                best_of(count, self.settings(), "settings")
            )
        };
        let chart = self.chart().map(|chart| {
            Exhibit::new(
                "means",
                caption(1, "", chart.dots.len()),
                Content::Sketch(chart.sketch()),
            )
        });
        let table = (self.settings() > 0).then(|| {
            let rows = self.table(MAX_ROWS, usize::MAX);
            let labels = rows[0].len() - 1 - self.study.metrics.len();
            Exhibit::new(
                "means",
                caption(usize::MAX, ", best first", MAX_ROWS),
                Content::Table {
                    rows,
                    labels,
                    bold: BTreeSet::new(),
                    has_footer: false,
                },
            )
        });
        chart.into_iter().chain(table).collect()
    }

    /// Returns the chart of the first metric; `None` if it has no finite mean.
    fn chart(&self) -> Option<DotChart> {
        let best = self
            .settings
            .iter()
            .filter_map(|(point, means)| Some((point, means[0]?.values)));
        let best: Vec<_> = best
            .filter(|(_, values)| values[0].is_finite())
            .take(MAX_DOTS)
            .collect();
        // Methods are ordered by their best result, and each method's numeric axes ascend.
        let words = |point: &Axes| {
            point.only(
                point
                    .iter()
                    .filter(|(_, value)| value.as_f64().is_none())
                    .map(|(name, _)| name),
            )
        };
        let mut ordered = best.clone();
        ordered.sort_by_cached_key(|(point, _)| {
            let method = best
                .iter()
                .position(|(other, _)| words(other) == words(point));
            (
                method,
                self.study
                    .axes
                    .iter()
                    .map(|axis| point.get(&axis.name))
                    .collect::<Vec<_>>(),
            )
        });
        let (points, values): (Vec<&Axes>, Vec<_>) = ordered.into_iter().unzip();
        let dots = labels(&self.study, &points).into_iter().zip(values);
        let metric = &self.study.metrics[0];
        (!best.is_empty()).then(|| DotChart {
            x_label: heading(&self.study, metric),
            higher_is_better: metric.higher_is_better,
            dots: dots.map(|(name, values)| Dot { name, values }).collect(),
        })
    }

    /// Says which curves the figures show, after a space; empty if they show all.
    pub(crate) fn curves_note(&self) -> String {
        let Some(Tasks { grid, .. }) = &self.tasks else {
            return best_of(MAX_CURVES, self.settings(), "settings");
        };
        let mut note = best_of(MAX_CURVES, grid.methods.len(), "methods");
        if grid.tasks.len() > MAX_PANELS {
            note.extend([format!(
                " The panels show the first {MAX_PANELS} of {} tasks.",
                grid.tasks.len()
            )]);
        }
        note
    }

    /// Returns the template data.
    pub(crate) fn view(&self, results: &TypedResults<'_>, exhibits: &[Exhibit]) -> Value {
        let escaped = |texts: &Vec<String>| {
            texts
                .iter()
                .map(|text| escape_literal(text))
                .collect::<Value>()
        };
        let (warning, mut notes) = (self.study.unconfirmed_note(), self.notes_with(usize::MAX));
        notes.retain(|note| Some(note) != warning.as_ref());
        let contrasts = results.judged().filter_map(|(claim, finding)| {
            let (part, text) = (finding.deciding(claim)?, describe(results, claim, finding)?);
            let met = finding.parts.iter().filter(|part| part.state == PartState::Met).count();
            Some(context! { id => &claim.id, text => escape_literal(&text), needed => part.needed, met, parts => finding.parts.len() })
        });
        context! {
            command => (!self.study.is_imported()).then(|| code(&self.study.command.join(" "))),
            repeats => self.repeats,
            seeds => &self.study.seeds,
            default_root_seed => harness_core::seeds::ROOT_SEED,
            warning => warning.as_deref().map(escape_literal),
            notes => escaped(&notes),
            contrasts => contrasts.collect::<Value>(),
            exhibits => exhibits.iter().map(Exhibit::view).collect::<Value>(),
            curves_note => self.curves_note(),
        }
    }
}

/// Says how the deciding part of a one-line claim was tested.
fn describe(results: &TypedResults<'_>, claim: &Claim, finding: &Finding) -> Option<String> {
    let (manifest, report) = (results.manifest, &results.report);
    let is_one_line = manifest.annotations().one_line_claims.contains(&claim.id);
    let part = finding
        .deciding(claim)
        .filter(|_| is_one_line && finding.verdict != Verdict::Untested)?;
    describe_comparison(manifest, results.size, claim, part, &report.measurements)
}

/// Returns a metric's header: the name that the user gave it, or else its column and direction.
fn heading(study: &Study, metric: &Field) -> String {
    match study.display(&metric.column) {
        name if name == metric.column => with_direction(study, metric),
        name => name.to_owned(),
    }
}

fn with_direction(study: &Study, metric: &Field) -> String {
    let better = if metric.higher_is_better {
        "higher"
    } else {
        "lower"
    };
    format!("{} ({better} is better)", study.display(&metric.column))
}

/// Returns the heading of an axis: its column, or its role if the corner of a table gave it no name, as in `column 1`,
/// `Unnamed: 0` or `folds:`.
fn axis_heading(study: &Study, axis: &Field, role: &str) -> String {
    let stem = axis.name.trim_end_matches(|c: char| c.is_ascii_digit());
    let is_unnamed = ["column-", "unnamed-"].contains(&stem) || axis.column.ends_with(':');
    match study.display(&axis.column) {
        name if is_unnamed && name == axis.column => study.display(role).to_owned(),
        name => name.to_owned(),
    }
}

/// Names a quantity with the point of a run at which it is read, as the start of a caption.
fn scored(study: &Study, quantity: &str) -> String {
    let colon = if study.scores_final_value() { "" } else { ":" };
    format!("{}{colon} {quantity}", study.score_name())
}

/// Says that only some items are shown, after a space; empty if all are.
fn best_of(shown: usize, all: usize, items: &str) -> String {
    if shown < all {
        format!(" Only the best {shown} of {all} {items} are shown.")
    } else {
        String::new()
    }
}
