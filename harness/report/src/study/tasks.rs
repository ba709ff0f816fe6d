//! The tables and figures of a study with several tasks.

use std::collections::BTreeSet;

use harness_core::Axes;
use harness_core::manifest::{Figure, Study};

use super::aggregate::{AGGREGATES, MAX_METHODS, PROFILES, iqm_name};
use super::bootstrap::Resampled;
use super::collect::MAX_CURVES;
use super::grid::{Grid, Method};
use super::labels::{labels, relabel};
use super::mean::{Mean, cost};
use super::ranks::Ranks;
use super::{Content, Exhibit, MAX_DOTS, MISSING, best_of, covered, heading};
use crate::figure::{Dot, DotChart, Plot, Styles, rank_diagram, series_names};
use crate::number::significant;
use crate::results::{Report, TypedResults};

/// The number of columns of numbers that fit on a page, and the number of tasks in a table.
const MAX_COLUMNS: usize = 8;
const MAX_TASKS: usize = 200;

/// A study's results across tasks.
#[derive(Debug)]
pub(super) struct Tasks {
    pub(super) grid: Grid,
    /// The names of the best methods.
    names: Vec<String>,
    /// The interquartile mean of each of these that is ranked.
    iqms: Vec<Mean>,
    resampled: Resampled,
}

impl Tasks {
    pub(super) fn new(study: &Study, grid: Grid, report: &Report) -> Self {
        let methods: Vec<&Axes> = grid
            .methods
            .iter()
            .take(MAX_METHODS)
            .map(|method| &method.axes)
            .collect();
        let rows = report
            .tables
            .get(AGGREGATES)
            .map_or(&[][..], |table| &table.rows);
        let iqms = |resampled| -> Vec<Mean> {
            let methods = rows.chunk_by(|a, b| a.axes == b.axes);
            methods
                .filter_map(|rows| Mean::find(rows, iqm_name(resampled)))
                .collect()
        };
        let resampled = if iqms(Resampled::Seeds).is_empty() {
            Resampled::Tasks
        } else {
            Resampled::Seeds
        };
        Self {
            names: labels(study, &methods),
            iqms: iqms(resampled),
            resampled,
            grid,
        }
    }

    /// Returns the caption and the rows of the table of ranks and interquartile means, if methods are ranked.
    pub(super) fn overview(
        &self,
        study: &Study,
        count: usize,
    ) -> Option<(String, Vec<Vec<String>>)> {
        let (grid, ranks) = (&self.grid, self.grid.ranks.as_ref()?);
        let header = ["method", "mean rank", "IQM"].map(str::to_owned).to_vec();
        let methods = self
            .names
            .iter()
            .zip(grid.ranked())
            .zip(&self.iqms)
            .take(count);
        let rows = methods.map(|((name, (_, rank)), iqm)| {
            vec![name.clone(), format!("{rank:.2}"), iqm.with_limits()]
        });
        let tasks = match grid.shared.len() {
            all if all == grid.tasks.len() => format!("{all} tasks"),
            some => format!(
                "the {some} of {} tasks that all ranked methods have",
                grid.tasks.len()
            ),
        };
        let unranked = match grid.methods.len() - ranks.means.len() {
            0 => "",
            _ => " Methods that lack half of the tasks are not ranked.",
        };
        let caption = format!(
            "Mean rank and interquartile mean (IQM) of {}, on {tasks}. {}{}{unranked}",
            self.score(study),
            self.interval(),
            best_of(count.min(MAX_METHODS), ranks.means.len(), "methods"),
        );
        Some((caption, std::iter::once(header).chain(rows).collect()))
    }

    fn score(&self, study: &Study) -> String {
        let metric = &self.grid.tuning.metric;
        if study.is_normalised {
            heading(metric)
        } else {
            format!("normalised {} (1 is best)", metric.column)
        }
    }

    const fn interval(&self) -> &'static str {
        match self.resampled {
            Resampled::Seeds => {
                "The 95 % stratified bootstrap intervals cover new seeds on these tasks."
            }
            Resampled::Tasks => "The 95 % bootstrap intervals cover new tasks.",
        }
    }

    pub(super) fn exhibits(&self, study: &Study, results: &TypedResults<'_>) -> Vec<Exhibit> {
        let mut exhibits = Vec::new();
        if let Some(((caption, rows), ranks)) = self
            .overview(study, MAX_METHODS)
            .zip(self.grid.ranks.as_ref())
        {
            let scale = if study.is_normalised {
                ""
            } else {
                " On each task, the worst run scores 0 and the best 1."
            };
            let content = Content::Table {
                rows,
                labels: 1,
                bold: BTreeSet::new(),
            };
            exhibits.push(Exhibit::new("aggregates", caption + scale, content));
            exhibits.extend([self.diagram(ranks), self.iqm_chart(study)]);
            exhibits.extend(self.profiles(study, results));
        }
        exhibits.extend(self.tables(study));
        exhibits
    }

    fn diagram(&self, ranks: &Ranks) -> Exhibit {
        let methods = self
            .names
            .iter()
            .cloned()
            .zip(self.grid.ranked().map(|(_, rank)| rank));
        let sketch = rank_diagram(
            &methods.collect::<Vec<_>>(),
            ranks.critical_difference(),
            ranks.differ(),
        );
        let caption = format!(
            "Mean ranks on {} tasks; 1 is best. Friedman's test gives p = {}. Bars join methods that {} at the 5 % level. \
             These tests cover new tasks.",
            self.grid.shared.len(),
            significant(ranks.p_value.max(f64::MIN_POSITIVE), 2),
            if ranks.differ() {
                "Nemenyi's test does not separate"
            } else {
                "it does not separate"
            },
        );
        Exhibit::new("ranks", caption, Content::Sketch(sketch))
    }

    fn iqm_chart(&self, study: &Study) -> Exhibit {
        let dots = self.names.iter().zip(&self.iqms).take(MAX_DOTS);
        let chart = DotChart {
            x_label: format!("IQM of {}", self.score(study)),
            higher_is_better: !study.is_normalised || self.grid.tuning.metric.higher_is_better,
            dots: dots
                .map(|(name, iqm)| Dot {
                    name: name.clone(),
                    values: iqm.values,
                })
                .collect(),
        };
        let shown = best_of(MAX_DOTS, self.grid.ranked().count(), "methods");
        let caption = format!(
            "Interquartile means, in the order of the ranks. {}{shown}",
            self.interval()
        );
        Exhibit::new("iqm", caption, Content::Sketch(chart.sketch()))
    }

    fn profiles(&self, study: &Study, results: &TypedResults<'_>) -> Option<Exhibit> {
        let (manifest, rows) = (results.manifest, results.report.figures.get(PROFILES)?);
        let figure = Figure {
            title: "Performance profiles".to_owned(),
            x_label: self.score(study),
            y_label: "fraction of runs with a better score".to_owned(),
            ..Figure::default()
        };
        let styles = Styles::new(&[series_names(manifest, rows)]);
        let mut plot = Plot::new(
            manifest,
            manifest.experiments.first()?,
            &figure,
            rows,
            &styles,
        );
        relabel(study, &mut plot);
        let shown = best_of(MAX_CURVES, self.grid.ranked().count(), "methods");
        let caption = format!(
            "Performance profiles, with pointwise intervals. {}{shown}",
            self.interval()
        );
        Some(Exhibit::new(
            "profiles",
            caption,
            Content::Plot(Box::new(plot)),
        ))
    }

    /// Returns the table of methods by tasks: with a row for each method if that is narrower, or else in several parts.
    fn tables(&self, study: &Study) -> Vec<Exhibit> {
        let Grid { tasks, tuning, .. } = &self.grid;
        let methods: Vec<(&String, &Method)> = self.names.iter().zip(&self.grid.methods).collect();
        let tuned = match tuning.axes.join(" and ") {
            axes if axes.is_empty() => axes,
            axes => format!(
                " Each method has its best {axes} on each task, by {}.",
                tuning.on.column
            ),
        };
        let omitted = if tasks.len() > MAX_TASKS {
            format!(" Only the first {MAX_TASKS} tasks are shown.")
        } else {
            String::new()
        };
        let caption = format!(
            "{}: {}. Mean ± half of its 95 % confidence interval, which covers {}; the best mean is bold.{tuned}{}{omitted}",
            study.score_name(),
            heading(&tuning.metric),
            covered(study),
            best_of(MAX_METHODS, self.grid.methods.len(), "methods"),
        );
        let is_tall = tasks.len() < methods.len() && tasks.len() <= MAX_COLUMNS;
        let parts = methods
            .chunks(if is_tall { MAX_METHODS } else { MAX_COLUMNS })
            .zip(1..);
        let part = |(methods, number)| {
            let id = if number == 1 {
                "tasks".to_owned()
            } else {
                format!("tasks-{number}")
            };
            Exhibit::new(id, caption.clone(), self.table(methods, is_tall))
        };
        parts.map(part).collect()
    }

    fn table(&self, methods: &[(&String, &Method)], is_tall: bool) -> Content {
        let grid = &self.grid;
        let line =
            |first: String, cell: &dyn Fn(&String, &Method) -> Option<String>| -> Vec<String> {
                let cells = methods
                    .iter()
                    .map(|(name, method)| cell(name, method).unwrap_or_else(|| MISSING.to_owned()));
                std::iter::once(first).chain(cells).collect()
            };
        let corner = if is_tall { "method" } else { &grid.axis.column };
        let (mut rows, mut bold) = (
            vec![line(corner.to_owned(), &|name, _| Some(name.clone()))],
            BTreeSet::new(),
        );
        for task in grid.tasks.iter().take(MAX_TASKS) {
            let cost = |method: &Method| cost(&grid.tuning.metric, method.means.get(task).copied());
            let best = grid.methods.iter().map(cost).fold(f64::MAX, f64::min);
            for (column, _) in (1..)
                .zip(methods)
                .filter(|(_, (_, method))| cost(method) <= best)
            {
                bold.insert(if is_tall {
                    (column, rows.len())
                } else {
                    (rows.len(), column)
                });
            }
            rows.push(line(task.to_string(), &|_, method| {
                Some(method.means.get(task)?.with_half_width())
            }));
        }
        if grid.ranks.is_some() {
            rows.push(line("mean rank".to_owned(), &|_, method| {
                Some(format!("{:.2}", method.rank?))
            }));
        }
        if is_tall {
            rows = (0..=methods.len())
                .map(|column| rows.iter().map(|row| row[column].clone()).collect())
                .collect();
        }
        Content::Table {
            rows,
            labels: 1,
            bold,
        }
    }
}
