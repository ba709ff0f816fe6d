//! The figures and tables of experiments, with captions that need no knowledge of this program.

use std::collections::BTreeSet;
use std::slice::from_ref;

use harness_core::manifest::{ExperimentSpec, Figure, TableSpec, Target};
use harness_core::{Axes, grid};
use harness_formats::summaries::{FigureRow, TableRows};

use super::text::with_formulas;
use super::{Column, Document, LinePlot, Table};
use crate::figure::{Plot, Styles};
use crate::kind::ReportKind;
use crate::names::{Medium, Names};
use crate::number::significant;
use crate::page::text::{capitalised, list};
use crate::page::{explain_lines, fill_in_caption, plots, published_marks};
use crate::results::{Results, file_stem};
use crate::sweep::{Sweep, SweepTable, TunedAxes};
use crate::table::{DeclaredTable, describe_metrics};
use crate::tuning::Choices;

/// The number of settings whose tuned values a figure's caption lists.
const MAX_CHOICES: usize = 8;

impl Document {
    /// Appends the figures and tables that the manifest declares. `note` ends each figure's caption.
    pub fn experiments(&mut self, results: &Results<'_>, kind: &dyn ReportKind, note: &str) {
        self.swept_experiments(results, kind, &[], note);
    }

    /// Like [`Self::experiments`], but the experiments of these `sweeps` get the table that their run has printed.
    pub(super) fn swept_experiments(
        &mut self,
        results: &Results<'_>,
        kind: &dyn ReportKind,
        sweeps: &[Sweep],
        note: &str,
    ) {
        let mut plots = plots(results, kind, Styles::default());
        for spec in &results.manifest.experiments {
            let sweep = sweeps.iter().find(|sweep| sweep.experiment == spec.name);
            let experiment = Experiment {
                results,
                spec,
                names: results.names(spec),
                sweep: sweep.and_then(|sweep| sweep.table(results.manifest, &results.report)),
            };
            // A ranking and its figures precede everything else, also the claims.
            let ranking = experiment.ranking();
            if let Some(table) = &ranking {
                self.table(&format!("{}_ranking", spec.name), table);
                self.lead_with_last();
            }
            for figure in &spec.figures {
                let stem = file_stem(&spec.name, &figure.id);
                if let Some(mut plot) = plots.remove(&stem) {
                    let is_leading = ranking.is_some() && spec.draws_time(figure);
                    plot.has_large_panels |= is_leading;
                    let rows = &results.report.figures[&stem];
                    let caption = experiment.figure_caption(figure, &plot, rows) + note;
                    self.plot(&stem, &LinePlot::new(&caption, plot));
                    if is_leading {
                        self.lead_with_last();
                    }
                }
            }
            for (name, table) in experiment.tables() {
                self.table(&name, &table);
            }
        }
    }
}

/// The results of one experiment.
struct Experiment<'a> {
    results: &'a Results<'a>,
    spec: &'a ExperimentSpec,
    names: Names<'a>,
    /// The table that its run has printed.
    sweep: Option<SweepTable>,
}

impl Experiment<'_> {
    fn figure_caption(&self, figure: &Figure, plot: &Plot, rows: &[FigureRow]) -> String {
        let Self { results, spec, .. } = *self;
        let curve = results.manifest.curve_of_figure(figure);
        let published =
            curve.map(|it| results.describe_curve(it, published_marks(plot)).join(" ") + ".");
        // The ranking above it has the tuned values.
        let follows_ranking = self.is_ranked() && spec.draws_time(figure);
        let tuned = self.tuned_values(figure).filter(|_| !follows_ranking);
        sentences([
            title(&plot.title),
            with_formulas(fill_in_caption(results, &figure.caption).trim()),
            explain_lines(results, spec, figure, rows, Medium::Paper(self.names)),
            published.unwrap_or_default(),
            tuned.unwrap_or_default(),
            self.fixed_settings(&self.selected(figure)),
            self.note_on_time(spec.draws_time(figure)),
        ])
    }

    fn is_ranked(&self) -> bool {
        self.sweep.iter().any(|it| it.ranked().is_some())
    }

    /// Returns the experiment's note, which says what its times include and names the processor.
    fn note(&self) -> String {
        with_formulas(self.spec.note.as_deref().unwrap_or_default())
    }

    /// Returns the note for a caption of times, unless a ranking has it already.
    fn note_on_time(&self, shows_time: bool) -> String {
        if shows_time && !self.is_ranked() {
            self.note()
        } else {
            String::new()
        }
    }

    /// Says how a figure's curves were tuned, and which values were chosen.
    fn tuned_values(&self, figure: &Figure) -> Option<String> {
        let Self {
            results,
            spec,
            names,
            ..
        } = *self;
        let free = results.manifest.tuning(&spec.name)?.free_in_figure(figure);
        let tuned = TunedAxes::of_free(results, spec, &free)?;
        let mut points = grid::points(spec, results.size);
        points.retain(|point| figure.select.takes(point));
        let choices = Choices::read(results.manifest, spec, results.size, &results.report)?;
        let all = choices.chosen(&points, &free);
        let mut chosen = all.clone();
        chosen.retain(|point| tuned.applies_to(point));
        if chosen.is_empty() && !all.is_empty() {
            return None;
        }

        let mut text = tuned.describe("setting", &Vec::from_iter(&all), Medium::Paper(names));
        let at_edge = chosen.iter().filter(|it| tuned.is_at_edge(it)).count();
        if (1..=MAX_CHOICES).contains(&chosen.len()) {
            let phrases = chosen.iter().map(|point| {
                let values = list(tuned.axes().filter_map(|axis| {
                    // Among methods with different hyperparameters, a value needs the name of its own.
                    let value = if tuned.axes().all(|axis| point.get(axis).is_some()) {
                        names.quantity(axis, point.get(axis)?)
                    } else {
                        names.setting(axis, point.get(axis)?)
                    };
                    Some(tuned.marked(value, point, axis))
                }));
                match names.series(&distinguishing(point, &all).without(&free)) {
                    setting if setting.is_empty() => values,
                    setting => format!("{values} for {setting}"),
                }
            });
            text.extend([": ", &phrases.collect::<Vec<_>>().join("; ")]);
        } else if at_edge > 0 {
            let count = chosen.len();
            text.extend([format!(
                ". In {at_edge} of {count} settings, a chosen value is at the edge"
            )]);
        }
        text.push('.');
        if at_edge > 0 {
            text.extend([" ", TunedAxes::EDGE]);
        }
        Some(text)
    }

    /// Returns the settings that vary in the experiment, but not in a figure.
    fn selected(&self, figure: &Figure) -> Axes {
        let all = grid::points(self.spec, self.results.size);
        let mut points = all.clone();
        points.retain(|point| figure.select.takes(point));
        let Some(first) = points.first() else {
            return Axes::new();
        };
        let varying = distinguishing(first, &points);
        let narrowed = distinguishing(first, &all);
        narrowed.only(narrowed.names().filter(|it| varying.get(it).is_none()))
    }

    /// Lists the settings that all rows of the sweep share, after the `selected` ones; empty if there is no sweep.
    fn fixed_settings(&self, selected: &Axes) -> String {
        let Some(shared) = self.sweep.as_ref().map(SweepTable::fixed) else {
            return String::new();
        };
        let selected = selected
            .iter()
            .filter(|(axis, _)| shared.get(axis).is_none());
        let fixed: Vec<_> = selected.chain(shared.iter()).collect();
        if fixed.is_empty() {
            return String::new();
        }
        let settings = fixed.iter().map(|(axis, value)| {
            let (text, typed) = (self.names.setting(axis, value), self.names.value(value));
            match value.as_f64() {
                // A paper writes 10⁻⁷ for 1e-7.
                Some(number) if typed.contains('e') => {
                    text.replace(&typed, &significant(number, 9))
                }
                _ => text,
            }
        });
        format!("Fixed: {}.", settings.collect::<Vec<_>>().join(", "))
    }

    /// Returns the ranking of a timed run.
    fn ranking(&self) -> Option<Table> {
        let ranked = self.sweep.as_ref()?.ranked()?;
        let medium = Medium::Paper(self.names);
        let condition = |target: &Target| target.condition(&significant(target.level(), 6));
        let goal = condition(&ranked.ranked_by()?.target);
        // The first two columns are the time and its ratio.
        let columns = match &ranked.metrics[2..] {
            [] => String::new(),
            others => {
                let described = list(others.iter().map(|metric| {
                    let mut targets = self.spec.targets.iter();
                    match targets.find(|target| target.name == *metric) {
                        Some(other) if condition(other) == goal => {
                            format!("the {} to the same target", other.unit)
                        }
                        Some(other) => format!("the {} until {}", other.unit, condition(other)),
                        None => describe_metrics(&self.spec.descriptions, from_ref(metric)),
                    }
                }));
                with_formulas(&format!("The table also gives {described}."))
            }
        };
        let caption = sentences([
            title(&format!("Solvers ranked by their time until {goal}")),
            self.fixed_settings(&Axes::new()),
        ]);
        let mut rows = ranked.cells(&ranked.metrics, medium);
        let header = rows.remove(0);
        let mut table = table(&caption, header, ranked.axis_count(), rows);
        table.group_columns = ranked.problem_axis_count();
        table.note = sentences([ranked.explain(medium), columns, self.note()]);
        Some(table)
    }

    /// Returns the declared tables by file name, and the sweep's own if none of them is the same.
    fn tables(&self) -> Vec<(String, Table)> {
        let mut tables = Vec::new();
        let mut has_whole_sweep = self.is_ranked();
        let added = self.spec.table_of_times().map(|table| &table.id);
        for spec in &self.spec.tables {
            let stem = file_stem(&self.spec.name, &spec.id);
            let data = self.results.report.tables.get(&stem);
            let Some(data) = data.filter(|table| !table.rows.is_empty()) else {
                continue;
            };
            let table = match self.sweep.as_ref().filter(|it| covers(it, spec, data)) {
                // The table that a timed run adds has all columns, unless a ranking or a declared table replaces it.
                Some(sweep) if added == Some(&spec.id) => {
                    if std::mem::replace(&mut has_whole_sweep, true) {
                        continue;
                    }
                    self.sweep_table(sweep, &spec.title, &sweep.metrics)
                }
                Some(sweep) => {
                    has_whole_sweep |= spec.metrics.len() == sweep.metrics.len();
                    self.sweep_table(sweep, &spec.title, &spec.metrics)
                }
                None => self.declared_table(spec, data),
            };
            tables.push((stem, table));
        }

        if let Some(sweep) = self.sweep.as_ref().filter(|_| !has_whole_sweep) {
            let title = describe_metrics(&self.spec.descriptions, &sweep.metrics);
            // No declared table has an underscore in its name.
            let name = format!("{}_sweep", self.spec.name);
            tables.push((name, self.sweep_table(sweep, &title, &sweep.metrics)));
        }
        tables
    }

    fn sweep_table(&self, sweep: &SweepTable, heading: &str, metrics: &[String]) -> Table {
        let medium = Medium::Paper(self.names);
        let caption = self.table_caption(heading, metrics, sweep.explain(medium));
        let mut rows = sweep.cells(metrics, medium);
        let header = rows.remove(0);
        table(&caption, header, sweep.axis_count(), rows)
    }

    fn declared_table(&self, spec: &TableSpec, data: &TableRows) -> Table {
        let medium = Medium::Paper(self.names);
        let declared = DeclaredTable::new(self.results, self.spec, spec, data, medium);
        let caption = self.table_caption(&spec.title, &spec.metrics, declared.note);
        let mut header = declared.headings;
        let axes = header.len();
        header.extend(spec.columns().iter().map(|metric| medium.metric(metric)));
        table(&caption, header, axes, declared.rows)
    }

    fn table_caption(&self, heading: &str, metrics: &[String], note: String) -> String {
        let described = describe_metrics(&self.spec.descriptions, metrics);
        let columns = if heading == described {
            String::new()
        } else {
            with_formulas(&format!("The columns give {described}."))
        };
        let on_time = self.note_on_time(metrics.iter().any(|it| self.spec.is_time(it)));
        let fixed = self.fixed_settings(&Axes::new());
        sentences([title(heading), columns, note, fixed, on_time])
    }
}

/// Returns whether a sweep's table has exactly the rows of a declared table, and all its metrics.
fn covers(sweep: &SweepTable, spec: &TableSpec, data: &TableRows) -> bool {
    let points: BTreeSet<&Axes> = data.rows.iter().map(|row| &row.axes).collect();
    spec.metrics.iter().all(|it| sweep.metrics.contains(it))
        && points == sweep.points().collect::<BTreeSet<_>>()
}

/// Returns a table whose first columns hold this number of `axes`.
fn table(caption: &str, header: Vec<String>, axes: usize, rows: Vec<Vec<String>>) -> Table {
    let layout = std::iter::repeat_n(Column::Left, axes).chain(std::iter::repeat(Column::Right));
    let mut table = Table::new(caption, header.into_iter().zip(layout));
    for row in rows {
        table.row(row);
    }
    table
}

/// Returns the values of a point on the axes in which some of the `others` differ from it.
fn distinguishing(point: &Axes, others: &[Axes]) -> Axes {
    let differs = |axis: &&str| others.iter().any(|it| it.get(axis) != point.get(axis));
    point.only(point.names().filter(differs))
}

/// Returns a title as a sentence. A symbol at its start, such as `n` or `log(x)`, keeps its case.
fn title(text: &str) -> String {
    let text = text.trim().trim_end_matches('.');
    let first = text.split([' ', '-', ',']).next().unwrap_or_default();
    let is_word = first.len() > 2 && first.chars().all(|letter| letter.is_ascii_lowercase());
    let text = if is_word {
        capitalised(text)
    } else {
        text.to_owned()
    };
    with_formulas(&text) + "."
}

fn sentences(parts: impl IntoIterator<Item = String>) -> String {
    let parts = parts.into_iter().filter(|part| !part.is_empty());
    parts.collect::<Vec<_>>().join(" ")
}
