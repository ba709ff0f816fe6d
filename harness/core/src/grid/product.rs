//! Multiplies an experiment's axes and cases into grid points.

use crate::axes::Axes;
use crate::model::ExperimentSpec;
use crate::size::Size;

/// Returns an experiment's grid points at one size, sorted and without replicates.
pub fn points(experiment: &ExperimentSpec, size: Size) -> Vec<Axes> {
    let mut points = if experiment.cases.is_empty() {
        vec![Axes::new()]
    } else {
        experiment.cases.clone()
    };

    for name in experiment.axes.keys() {
        // Sorted values keep the final sort cheap.
        let values = experiment.axis_values(name, size);
        let mut product = Vec::new();
        for point in &points {
            for value in &values {
                product.push(point.clone().with(name, value.clone()));
            }
        }
        points = product;
    }

    points.sort();
    points.dedup();
    points
}

/// Returns whether a point has all these values.
pub(crate) fn has(point: &Axes, values: &Axes) -> bool {
    values
        .iter()
        .all(|(name, value)| point.get(name) == Some(value))
}
