//! The axes of a sweep that show only the value that tuning chose.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::manifest::{ExperimentSpec, Manifest};
use harness_core::tuning::pools;
use harness_core::{Axes, Size, grid};

use crate::page::text::list;
use crate::templates::code;

/// How the values in the rows of a sweep were chosen.
#[derive(Clone, Debug)]
pub struct TunedAxes {
    /// The grid points with the smallest and the largest number of each axis.
    edges: BTreeMap<String, BTreeSet<Axes>>,
    pub(super) metric: String,
    larger_is_better: bool,
    pilots: u32,
}

impl TunedAxes {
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
            larger_is_better: tuning.larger_is_better,
            pilots: tuning.pilots(size),
        })
    }

    pub(super) fn axes(&self) -> impl Iterator<Item = &str> {
        self.edges.keys().map(String::as_str)
    }

    /// Returns whether a point has the smallest or the largest value that was tried on an axis.
    pub(super) fn is_at_edge(&self, point: &Axes, axis: &str) -> bool {
        self.edges.get(axis).is_some_and(|it| it.contains(point))
    }

    /// Says which metric chose the values.
    pub(super) fn describe(&self) -> String {
        let best = if self.larger_is_better {
            "highest"
        } else {
            "lowest"
        };
        let runs = match self.pilots {
            1 => "a separate run".to_owned(),
            pilots => format!("{pilots} separate runs"),
        };
        format!(
            "Each row has the {} that gave the {best} final {} in {runs}.",
            list(self.axes().map(code)),
            code(&self.metric)
        )
    }
}
