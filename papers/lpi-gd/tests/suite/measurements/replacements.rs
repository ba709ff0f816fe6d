//! The weighted points that replace the data: grid nodes and coresets.

use std::collections::BTreeMap;

use lpi_gd::fast::interpolation::Grid;

use super::objective::add;

/// A point and its weight.
pub(super) type Weighted = (Vec<f64>, f64);

pub(super) fn equally_weighted(points: &[Vec<f64>]) -> Vec<Weighted> {
    points
        .iter()
        .map(|x| (x.clone(), 1.0 / points.len() as f64))
        .collect()
}

/// Returns all nodes of a grid over the first `axes` coordinates.
pub(super) fn nodes(data: &[Weighted], axes: usize, m: usize, degree: usize) -> Vec<Weighted> {
    let grid = Grid::new(m, axes, degree).expect("a valid grid");
    let mut nodes: Vec<Weighted> = grid.nodes().iter().map(|y| (y.to_vec(), 0.0)).collect();
    for (x, weight) in data {
        grid.weights(&x[..axes], |node, w| nodes[node].1 += weight * w);
    }
    nodes
}

/// Returns the nodes of a grid over one feature that have a weight, each with its mean label.
pub(super) fn nodes_with_mean_labels(data: &[Weighted], m: usize, degree: usize) -> Vec<Weighted> {
    let labels: Vec<Weighted> = data
        .iter()
        .map(|(x, weight)| (x.clone(), weight * x[1]))
        .collect();
    nodes(data, 1, m, degree)
        .into_iter()
        .zip(nodes(&labels, 1, m, degree))
        .filter(|((_, weight), _)| *weight != 0.0)
        .map(|((y, weight), (_, sum))| (vec![y[0], sum / weight], weight))
        .collect()
}

/// Returns the mean of the data around each node of a grid over the first `axes` coordinates.
pub(super) fn coreset(data: &[Weighted], axes: usize, m: usize) -> Vec<Weighted> {
    let mut means: BTreeMap<Vec<u32>, Weighted> = BTreeMap::new();
    for (x, weight) in data {
        let node = x[..axes]
            .iter()
            .map(|x| (x * m as f64).round() as u32)
            .collect();
        let (mean, total) = means.entry(node).or_insert((x.clone(), 0.0));
        *total += weight;
        *mean = add(mean, weight / *total, &add(x, -1.0, mean));
    }
    means.into_values().collect()
}
