//! A user's table with two classes, as points whose last coordinate is the label.

use harness_cell::Dataset;

use crate::fast::interpolation::Grid;
use crate::problems::points::{MARGIN, MOST_DIMENSION, Points, into_margins};

/// The dataset that a user's table replaces.
pub(crate) const DATASET: &str = "breast-cancer";

/// The last coordinate of each class.
const LABELS: [f64; 2] = [MARGIN, 1.0 - MARGIN];

/// Returns the rows with each feature rescaled to [0.1, 0.9].
///
/// # Errors
/// The reason why the method does not apply to this table.
pub(crate) fn points(table: &Dataset, max_rows: u64) -> Result<Points, String> {
    let rows = table.rows;
    let features = table.columns - 1;
    let limit = MOST_DIMENSION - 1;
    if features > limit {
        return Err(format!(
            "the table has {features} features, and a grid with m nodes per feature would have \
             m^{features} nodes; at most {limit} features are supported, so drop the others with \
             `without=COLUMN`"
        ));
    }
    if rows as u64 > max_rows {
        return Err(format!(
            "the table has {rows} rows, and the axis `samples` allows {max_rows}"
        ));
    }

    let mut values = table.values.clone();
    for column in 0..table.columns {
        let entries = table.values[column..].iter().step_by(table.columns);
        let low = entries.clone().copied().fold(f64::INFINITY, f64::min);
        let span = entries.copied().fold(low, f64::max) - low;
        for value in values[column..].iter_mut().step_by(table.columns) {
            let fraction = if span > 0.0 {
                (*value - low) / span
            } else {
                0.0
            };
            *value = into_margins(fraction);
        }
    }
    Points::new(table.columns, values).ok_or_else(|| "the table has no rows".to_owned())
}

/// Returns the weighted nodes of a grid over the features, once for each class. The label needs no
/// interpolation, and a node without weight needs no gradient.
pub(crate) fn nodes(grid: &Grid, points: &Points) -> Option<(Points, Vec<f64>)> {
    let features = points.dimension() - 1;
    let nodes = grid.nodes();

    let mut coordinates = Vec::new();
    let mut weights = Vec::new();
    for label in LABELS {
        let rows = points
            .iter()
            .filter(|x| (x[features] - label).abs() < MARGIN);
        let class = rows.flat_map(|x| &x[..features]).copied().collect();
        let class = Points::new(features, class)?;

        let row_weights = vec![1.0 / points.count() as f64; class.count()];
        for (node, weight) in nodes.iter().zip(grid.mean_weights(&class, &row_weights)) {
            if weight.abs() > 0.0 {
                coordinates.extend(node.iter().chain([&label]));
                weights.push(weight);
            }
        }
    }
    Some((Points::new(features + 1, coordinates)?, weights))
}

/// Counts the interpolation weights that [`nodes`] computes: one for each row and node near it.
pub(crate) fn weight_count(grid: &Grid, points: &Points) -> u64 {
    let mut count = 0;
    for x in points.iter() {
        grid.weights(&x[..x.len() - 1], |_, _| count += 1);
    }
    count
}

#[cfg(test)]
mod tests {
    use super::*;

    fn table(columns: usize) -> Dataset {
        let value = |index: usize| match (index / columns, index % columns) {
            (row, column) if column + 1 == columns => f64::from(row % 3 == 0),
            (row, column) => ((row * (7 + 4 * column)) % 23) as f64,
        };
        Dataset {
            name: DATASET.to_owned(),
            rows: 60,
            columns,
            values: (0..60 * columns).map(value).collect(),
        }
    }

    #[test]
    fn nodes_reproduce_the_mean_of_a_polynomial_in_each_class() {
        let points = points(&table(3), 60).expect("two features");
        let grid = Grid::new(6, 2, 2).expect("a grid");
        let (nodes, weights) = nodes(&grid, &points).expect("two classes");
        let f = |x: &[f64]| (1.0 + x[0] * x[1] - x[1] * x[1]) * libm::pow(5.0 * x[2], 7.0);
        let exact = points.iter().map(f).sum::<f64>() / 60.0;
        let interpolated: f64 = nodes.iter().zip(weights).map(|(x, w)| w * f(x)).sum();
        assert!((interpolated / exact - 1.0).abs() < 1e-10);
    }

    #[test]
    fn a_coreset_over_the_features_merges_both_classes() {
        let points = Points::new(2, vec![0.1, 0.1, 0.2, 0.9, 0.9, 0.9]).expect("three rows");
        let (merged, weights) = points.merged_along(1, &[0.25, 0.25, 0.5], 1);
        harness_testkit::near(&merged.coordinates, &[0.15, 0.5, 0.9, 0.9], 1e-15);
        harness_testkit::near(&weights, &[0.5, 0.5], 1e-15);
    }

    #[test]
    fn a_wide_table_is_refused_with_its_width() {
        let reason = points(&table(5), 60).expect_err("four features");
        assert!(reason.starts_with("the table has 4 features"), "{reason}");
    }
}
