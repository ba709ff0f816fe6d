//! The tables and figures of a study with several tasks.

use harness_core::Axes;
use harness_core::manifest::Figure;
use harness_report::figure::{Plot, Styles, series_names};
use harness_report::number::significant;
use harness_report::{Report, Results};
use harness_study_core::Study;

use super::aggregate::{AGGREGATES, MAX_METHODS, PROFILES, iqm_name};
use super::bootstrap::Resampled;
use super::exhibit::{Content, Exhibit, Table};
use super::grid::Grid;
use super::labels::{labels, relabel};
use super::mean::{Mean, with_limits};
use super::ranks::Ranks;
use super::stored::MAX_CURVES;
use super::task_table;
use super::wording::{best_of, with_direction};
use crate::figure::{Dot, DotChart, MAX_DOTS, rank_diagram};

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
            rows.chunk_by(|a, b| a.axes == b.axes)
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
        let grid = &self.grid;
        let ranks = grid.ranks.as_ref()?;

        let header = ["method", "mean rank", "IQM"]
            .map(|name| study.display(name).to_owned())
            .to_vec();
        let iqms: Vec<_> = self.iqms.iter().copied().map(Some).collect();
        let iqms = with_limits(
            &iqms,
            !study.is_normalised || grid.tuning.metric.higher_is_better,
        );
        let methods = self.names.iter().zip(grid.ranked()).zip(iqms).take(count);
        let rows =
            methods.map(|((name, (_, rank)), iqm)| vec![name.clone(), format!("{rank:.2}"), iqm]);

        let tasks = self.shared_tasks();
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

    fn shared_tasks(&self) -> String {
        match (self.grid.shared.len(), self.grid.tasks.len()) {
            (some, all) if some < all => {
                format!("the {some} of {all} tasks that all ranked methods have")
            }
            (_, all) => format!("{all} tasks"),
        }
    }

    fn score(&self, study: &Study) -> String {
        let metric = &self.grid.tuning.metric;
        if study.is_normalised {
            with_direction(study, metric)
        } else {
            format!("normalised {} (1 is best)", study.display(&metric.column))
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

    pub(super) fn exhibits(&self, study: &Study, results: &Results<'_>) -> Vec<Exhibit> {
        let mut exhibits = Vec::new();
        if let Some(ranks) = &self.grid.ranks
            && let Some((caption, rows)) = self.overview(study, MAX_METHODS)
        {
            let scale = if study.is_normalised {
                ""
            } else {
                " On each task, the worst run scores 0 and the best 1."
            };
            let content = Content::Table(Table {
                rows,
                labels: 1,
                ..Table::default()
            });
            exhibits.push(Exhibit::new(
                "aggregates",
                caption + scale + &self.grid.tuning_note(),
                content,
            ));
            exhibits.extend([self.diagram(ranks), self.iqm_chart(study)]);
            exhibits.extend(self.profiles(study, results));
        }

        exhibits.extend(task_table::tables(study, &self.grid, &self.names));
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
            "Mean ranks on {}; 1 is best. Friedman's test gives p = {}. Bars join methods that {} at the 5 % level. \
             These tests cover new tasks.{}",
            self.shared_tasks(),
            significant(ranks.p_value.max(f64::MIN_POSITIVE), 2),
            if ranks.differ() {
                "Nemenyi's test does not separate"
            } else {
                "it does not separate"
            },
            self.grid.tuning_note(),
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

    /// Plots the performance profiles, or returns `None` if the report has none.
    fn profiles(&self, study: &Study, results: &Results<'_>) -> Option<Exhibit> {
        let manifest = results.manifest;
        let rows = results.report.figures.get(PROFILES)?;
        let figure = Figure {
            title: "Performance profiles".to_owned(),
            x_label: self.score(study),
            y_label: "fraction of runs with a better score".to_owned(),
            ..Figure::default()
        };
        let experiment = manifest.experiments.first()?;
        let styles = Styles::new(&[series_names(manifest, &experiment.name, &figure, rows)]);
        let mut plot = Plot::new(manifest, experiment, &figure, rows, &styles);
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
}
