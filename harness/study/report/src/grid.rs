//! The means of methods by tasks, and the methods' ranks.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::manifest::Manifest;
use harness_core::{Axes, Value};
use harness_report::Report;
use harness_report::number::natural_order;
use harness_study_core::{Field, Study, Tuning};

use super::mean::Mean;
use super::ranks::Ranks;

/// The name of the table of methods by tasks.
pub(super) const TASK_MEANS: &str = "tasks-means";

/// A method: a setting apart from its task and its tuned axes.
#[derive(Debug)]
pub(super) struct Method {
    pub(super) axes: Axes,
    pub(super) means: BTreeMap<Value, Mean>,
    /// `None` if it has results on at most half of the tasks, or nothing is ranked.
    pub(super) rank: Option<f64>,
}

/// The results of a study with several tasks.
#[derive(Debug)]
pub(super) struct Grid {
    pub(super) axis: Field,
    pub(super) tuning: Tuning,
    /// Best first.
    pub(super) methods: Vec<Method>,
    pub(super) tasks: Vec<Value>,
    /// The tasks that all ranked methods have.
    pub(super) shared: Vec<Value>,
    pub(super) ranks: Option<Ranks>,
}

impl Grid {
    /// Reads the table of methods by tasks, if there is one, and ranks its methods.
    pub(super) fn read(manifest: &Manifest, study: &Study, report: &Report) -> Option<Self> {
        let axis = study.task_axis()?.clone();
        let tuning = Tuning::new(manifest)?;
        let table = report.tables.get(TASK_MEANS)?;

        let others = [tuning.axes.as_slice(), std::slice::from_ref(&axis.name)].concat();
        let mut means: BTreeMap<Axes, BTreeMap<Value, Mean>> = BTreeMap::new();
        for rows in table.rows.chunk_by(|a, b| a.axes == b.axes) {
            let task = rows[0].axes.get(&axis.name)?;
            let mean = Mean::find(rows, &tuning.metric.name)?;
            means
                .entry(rows[0].axes.without(&others))
                .or_default()
                .insert(task.clone(), mean);
        }

        let tasks: BTreeSet<&Value> = means.values().flat_map(BTreeMap::keys).collect();
        let mut tasks: Vec<Value> = tasks.into_iter().cloned().collect();
        tasks.sort_by_cached_key(|task| task.as_text().map(natural_order));

        let methods = means.into_iter().map(|(axes, means)| Method {
            axes,
            means,
            rank: None,
        });
        let mut grid = Self {
            axis,
            tuning,
            methods: methods.collect(),
            tasks,
            shared: Vec::new(),
            ranks: None,
        };
        grid.rank();
        (grid.tasks.len() > 1).then_some(grid)
    }

    /// Sorts the methods by mean rank. Only those with results on more than half of the tasks are
    /// ranked, on the tasks that they share. With fewer than two of either, nothing is ranked.
    fn rank(&mut self) {
        let directions: BTreeMap<&Value, bool> = self
            .tasks
            .iter()
            .map(|task| (task, self.is_higher_better(task)))
            .collect();

        // Ranks need every method on every task, so a method with few results would discard most tasks.
        let mut ranked: Vec<&mut Method> = self
            .methods
            .iter_mut()
            .filter(|method| 2 * method.means.len() > self.tasks.len())
            .collect();
        self.shared = self.tasks.clone();
        self.shared
            .retain(|task| ranked.iter().all(|method| method.means.contains_key(task)));
        if ranked.len() < 2 || self.shared.len() < 2 {
            return;
        }

        let costs: Vec<Vec<f64>> = self
            .shared
            .iter()
            .map(|task| {
                ranked
                    .iter()
                    .map(|method| method.means[task].cost(directions[task]))
                    .collect()
            })
            .collect();
        let ranks = Ranks::new(&costs);
        for (method, rank) in ranked.iter_mut().zip(&ranks.means) {
            method.rank = Some(*rank);
        }

        let rank = |method: &Method| method.rank.unwrap_or(f64::INFINITY);
        self.methods.sort_by(|a, b| rank(a).total_cmp(&rank(b)));
        self.ranks = Some(ranks);
    }

    pub(super) fn is_higher_better(&self, task: &Value) -> bool {
        let point = Axes::new().with(self.axis.name.as_str(), task.clone());
        self.tuning.metric.is_higher_better_at(&point)
    }

    /// Says how settings were chosen, after a space; empty if nothing is tuned.
    pub(super) fn tuning_note(&self) -> String {
        let axes = self.tuning.axes.join(" and ");
        if axes.is_empty() {
            return String::new();
        }
        format!(
            " Results are held out from the tuning of {axes} by {}: other seeds or tasks chose the setting of each run.",
            self.tuning.on.column
        )
    }

    /// Returns the methods that have a rank, with it.
    pub(super) fn ranked(&self) -> impl Iterator<Item = (&Method, f64)> + Clone {
        self.methods
            .iter()
            .filter_map(|method| Some((method, method.rank?)))
    }
}
