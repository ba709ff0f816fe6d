//! The axes of a sweep that show only the value that tuning chose.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::manifest::{ExperimentSpec, Manifest};
use harness_core::tuning::pools;
use harness_core::{Axes, Size, grid};

use crate::names::Medium;
use crate::page::text::list;
use crate::results::Results;
use crate::tuning::Check;

/// How the values in the rows of a sweep were chosen.
#[derive(Clone, Debug)]
pub struct TunedAxes {
    /// The grid points with the smallest and the largest number of each axis.
    edges: BTreeMap<String, BTreeSet<Axes>>,
    pub(super) metric: String,
    /// Whether the metric is the cost of a target, which has no final value.
    is_cost: bool,
    larger_is_better: bool,
    pilots: u32,
}

impl TunedAxes {
    /// The sentence that explains the mark `(edge)`.
    pub(crate) const EDGE: &str =
        "A value at the edge of the grid may have a better one beyond it.";

    /// Returns `None` unless the experiment tunes an axis with several values that are not all `shown`.
    pub fn new(
        manifest: &Manifest,
        spec: &ExperimentSpec,
        size: Size,
        shown: &[String],
    ) -> Option<Self> {
        let tuning = manifest.tuning(&spec.name)?;
        let mut axes = tuning.free_axes(|axis| shown.iter().any(|name| name == axis));
        axes.retain(|axis| spec.axis_values(axis, size).len() > 1);

        let points = grid::points(spec, size);
        let edges_of = |axis: String| {
            let is_number = |point: &Axes| point.get(&axis).is_some_and(|it| it.as_f64().is_some());
            let lines = pools(&points, std::slice::from_ref(&axis)).into_iter();
            let ends = lines
                .filter(|line| line.len() > 1 && line.iter().all(is_number))
                .flat_map(|line| [line[0].clone(), line[line.len() - 1].clone()]);
            let ends = ends.collect();
            (axis, ends)
        };
        (!axes.is_empty()).then(|| Self {
            edges: axes.into_iter().map(edges_of).collect(),
            metric: tuning.metric.clone(),
            is_cost: spec.is_target(&tuning.metric),
            larger_is_better: tuning.larger_is_better,
            pilots: tuning.pilots(size),
        })
    }

    /// Returns the tuned axes of a declared table or figure, which leaves the `free` ones to tuning. Its edges are those
    /// of the sweep's table or, without one, those of the experiment's page.
    pub(crate) fn of_free<'a>(
        results: &'a Results<'_>,
        spec: &'a ExperimentSpec,
        free: &[String],
    ) -> Option<Self> {
        let mut shown = results.manifest.tuning(&spec.name)?.axes.clone();
        shown.retain(|axis| !free.contains(axis));
        let mut tuned = Self::new(results.manifest, spec, results.size, &shown)?;
        if !results.report.has_sweep(&spec.name) {
            let at_edge = Check::of(results).at_edge(spec);
            for edges in tuned.edges.values_mut() {
                edges.retain(|point| at_edge.contains(point));
            }
        }
        Some(tuned)
    }

    pub(crate) fn axes(&self) -> impl Iterator<Item = &str> {
        self.edges.keys().map(String::as_str)
    }

    /// Returns whether a point has the smallest or the largest value that was tried on some axis.
    pub(crate) fn is_at_edge(&self, point: &Axes) -> bool {
        self.edges.values().any(|edges| edges.contains(point))
    }

    /// Marks the text of a point's value on an axis, if that value is at the edge.
    pub(crate) fn marked(&self, text: String, point: &Axes, axis: &str) -> String {
        if self.edges.get(axis).is_some_and(|it| it.contains(point)) {
            format!("{text} (edge)")
        } else {
            text
        }
    }

    /// Says how the values in a table with rows at these points were chosen, after a space.
    pub(crate) fn note<'a>(
        &self,
        points: impl Iterator<Item = &'a Axes>,
        medium: Medium<'_>,
    ) -> String {
        let points: Vec<&Axes> = points.collect();
        let mut text = format!(" {}.", self.describe("row", &points, medium));
        if points.iter().any(|point| self.is_at_edge(point)) {
            text.extend([" ", Self::EDGE]);
        }
        text
    }

    /// Returns whether a point has a value on some tuned axis.
    pub(crate) fn applies_to(&self, point: &Axes) -> bool {
        self.axes().any(|axis| point.get(axis).is_some())
    }

    /// Returns a sentence such as "Each row has the step size that gave the lowest final loss in 6 separate runs",
    /// without its full stop. `unit` is the word for one of the `points`, if all of them are tuned.
    pub(crate) fn describe(&self, unit: &str, points: &[&Axes], medium: Medium<'_>) -> String {
        let are_all_tuned = points.iter().all(|point| self.applies_to(point));
        let unit = if are_all_tuned { unit } else { "tuned method" };
        let has_all = |point: &&Axes| self.axes().all(|axis| point.get(axis).is_some());
        let axes = if points.iter().any(has_all) {
            list(self.axes().map(|axis| medium.axis(axis)))
        } else {
            "hyperparameters".to_owned()
        };
        let best = match (self.larger_is_better, self.is_cost) {
            (true, _) => "highest final",
            (false, false) => "lowest final",
            (false, true) => "lowest",
        };
        let runs = match self.pilots {
            1 => "a separate run".to_owned(),
            pilots => format!("{pilots} separate runs"),
        };
        format!(
            "Each {unit} has the {axes} that gave the {best} {} in {runs}",
            medium.metric(&self.metric)
        )
    }
}
