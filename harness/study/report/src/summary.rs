//! The means of a study's settings, and where the numbers come from.

use harness_core::Axes;
use harness_core::claims::{Claim, Finding, PartState, Verdict};
use harness_formats::escape::{code, escape_literal};
use harness_report::Results;
use harness_study_core::{Study, StudyManifest as _, describe_comparison};
use minijinja::{Value, context};

use crate::collect::run_notes;
use crate::exhibit::{Content, Exhibit, Table};
use crate::figure::{Dot, DotChart, MAX_DOTS};
use crate::grid::Grid;
use crate::labels::{labels, naming_axes, value};
use crate::mean::{Mean, cost, legend, with_limits};
use crate::stored::{MAX_CURVES, MAX_PANELS, MEANS};
use crate::tasks::Tasks;
use crate::wording::{axis_heading, best_of, heading, scored};

/// The number of settings in the page's table.
const MAX_ROWS: usize = 100;
/// The number of unused columns that the terminal names.
const MAX_UNUSED: usize = 8;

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
        let mut study = results.manifest.study()?.with_targets();
        let rows = results
            .report
            .tables
            .get(MEANS)
            .map_or(&[][..], |table| &table.rows);
        study.notes.extend(run_notes(rows));

        let mut settings = Vec::new();
        for rows in rows.chunk_by(|a, b| a.axes == b.axes) {
            let means: Vec<_> = study
                .metrics
                .iter()
                .map(|metric| Mean::find(rows, &metric.name))
                .collect();
            // Notes may follow the last setting under the axes of any other.
            if means.iter().any(Option::is_some) {
                settings.push((rows[0].axes.clone(), means));
            }
        }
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

    /// Returns a header and the best settings, with the means and confidence intervals of up to `metrics` metrics and of
    /// the first target.
    pub fn table(&self, settings: usize, metrics: usize) -> Vec<Vec<String>> {
        let points: Vec<&Axes> = self.settings.iter().map(|(point, _)| point).collect();
        let axes = naming_axes(&self.study, &points);
        let study = &self.study;
        let shown = &self.settings[..settings.min(self.settings())];

        let mut header: Vec<String> = axes
            .iter()
            .map(|axis| axis_heading(study, axis, "setting"))
            .collect();
        header.push(study.display("runs").to_owned());
        let mut columns = Vec::new();
        let target = study.metrics.iter().position(|metric| metric.is_target);
        let all = study.metrics.iter().enumerate();
        for (index, metric) in all.filter(|(index, _)| *index < metrics || Some(*index) == target) {
            header.push(heading(study, metric));
            let means: Vec<_> = shown.iter().map(|(_, means)| means[index]).collect();
            let mut column = with_limits(&means, metric.higher_is_better);
            for (text, mean) in column.iter_mut().zip(means) {
                if let Some(Mean { n, unreached, .. }) = mean
                    && unreached > 0
                {
                    *text = format!("not reached in {unreached} of {n}");
                }
            }
            columns.push(column);
        }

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
        if self.study.tasks.is_none() && self.study.folds.is_none() {
            return Vec::new();
        }

        results
            .judged()
            .filter_map(|(claim, finding)| {
                let text = describe(results, claim, finding)?;
                Some(format!("{}: {text}", claim.id))
            })
            .collect()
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
            if seed.is_none() && self.study.folds.is_none() {
                notes.push(
                    "No column of seeds is given, so all runs count as independent.".to_owned(),
                );
            }
        } else if !command.concat().contains("{seed}") {
            notes.push("The command has no {seed}, so the script must draw its own.".to_owned());
        }

        if self.repeats == Some(false) {
            let note = "The script does not repeat bit for bit: two runs with the same seed differed. The confidence \
                intervals include this variation, but it would hide a fixed seed, so check that the script uses the \
                seed it is given.";
            notes.push(note.to_owned());
        }
        notes.extend_from_slice(&self.study.notes);

        let unused = &self.study.unused_columns;
        if !unused.is_empty() {
            let more = if unused.len() > columns {
                "; the report names more"
            } else {
                ""
            };
            let names = unused[..unused.len().min(columns)].join(", ");
            notes.push(format!("Columns or tags that are not used: {names}{more}."));
        }
        notes
    }

    /// Returns the tables and figures, apart from the curves.
    pub(crate) fn exhibits(&self, results: &Results<'_>) -> Vec<Exhibit> {
        if let Some(tasks) = &self.tasks {
            return tasks.exhibits(&self.study, results);
        }

        let mut exhibits = Vec::new();
        if let Some(chart) = self.chart() {
            let caption = self.caption(chart.dots.len(), 1, "");
            exhibits.push(Exhibit::new(
                "means",
                caption,
                Content::Sketch(chart.sketch()),
            ));
        }
        if self.settings() > 0 {
            let rows = self.table(MAX_ROWS, usize::MAX);
            let labels = rows[0].len() - 1 - self.study.metrics.len();
            let table = Content::Table(Table {
                rows,
                labels,
                ..Table::default()
            });
            let mut caption = self.caption(MAX_ROWS, usize::MAX, ", best first");
            for spec in &results.manifest.experiments {
                for target in &spec.targets {
                    let name = self.study.display(&target.name);
                    let definition = &spec.descriptions[&target.name];
                    caption.extend([" ", name, ": ", definition, "."]);
                }
            }
            exhibits.push(Exhibit::new("means", caption, table));
        }
        exhibits
    }

    /// Returns the caption of an exhibit that shows up to this many settings and metrics.
    fn caption(&self, settings: usize, metrics: usize, order: &str) -> String {
        let means: Vec<Mean> = self
            .settings
            .iter()
            .take(settings)
            .flat_map(|(_, means)| means.iter().take(metrics).flatten())
            .copied()
            .collect();
        format!(
            "{} of each setting{order}. {}{}",
            scored(&self.study, "results"),
            legend(&self.study, &means, "with its"),
            best_of(settings, self.settings(), "settings")
        )
    }

    /// Returns the chart of the first metric; `None` if it has no finite mean.
    fn chart(&self) -> Option<DotChart> {
        let best: Vec<_> = self
            .settings
            .iter()
            .filter_map(|(point, means)| Some((point, means[0]?.values)))
            .filter(|(_, values)| values[0].is_finite())
            .take(MAX_DOTS)
            .collect();
        if best.is_empty() {
            return None;
        }

        // Methods are ordered by their best result, and each method's numeric axes ascend.
        let mut ordered = best.clone();
        ordered.sort_by_cached_key(|(point, _)| {
            let method = best
                .iter()
                .position(|(other, _)| without_numbers(other) == without_numbers(point));
            let values: Vec<_> = self
                .study
                .axes
                .iter()
                .map(|axis| point.get(&axis.name))
                .collect();
            (method, values)
        });

        let (points, values): (Vec<&Axes>, Vec<_>) = ordered.into_iter().unzip();
        let dots = labels(&self.study, &points).into_iter().zip(values);
        let metric = &self.study.metrics[0];
        Some(DotChart {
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
    pub(crate) fn view(&self, results: &Results<'_>, exhibits: &[Exhibit]) -> Value {
        let warning = self.study.unconfirmed_note();
        let mut notes = self.notes_with(usize::MAX);
        notes.retain(|note| Some(note) != warning.as_ref());

        let contrasts = results.judged().filter_map(|(claim, finding)| {
            let part = finding.deciding(claim)?;
            let text = describe(results, claim, finding)?;
            let met = finding
                .parts
                .iter()
                .filter(|part| part.state == PartState::Met)
                .count();
            Some(context! {
                id => &claim.id,
                text => escape_literal(&text),
                needed => part.needed.and(finding.needed(claim)),
                met,
                parts => finding.parts.len(),
            })
        });

        context! {
            command => (!self.study.is_imported()).then(|| code(&harness_core::shell::join(&self.study.command))),
            repeats => self.repeats,
            seeds => &self.study.seeds,
            default_root_seed => harness_core::seeds::ROOT_SEED,
            warning => warning.as_deref().map(escape_literal),
            notes => notes.iter().map(|note| escape_literal(note)).collect::<Value>(),
            contrasts => contrasts.collect::<Value>(),
            exhibits => exhibits.iter().map(Exhibit::view).collect::<Value>(),
            curves_note => self.curves_note(),
        }
    }
}

/// Returns the values of a setting that name its method.
fn without_numbers(point: &Axes) -> Axes {
    let words = point.iter().filter(|(_, value)| value.as_f64().is_none());
    point.only(words.map(|(name, _)| name))
}

/// Says how the deciding part of a one-line claim was tested.
fn describe(results: &Results<'_>, claim: &Claim, finding: &Finding) -> Option<String> {
    if !claim.is_one_line || finding.verdict == Verdict::Untested {
        return None;
    }
    let part = finding.deciding(claim)?;
    let measurements = &results.report.measurements;
    describe_comparison(results.manifest, results.size, claim, part, measurements)
}
