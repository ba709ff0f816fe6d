//! Local polynomial interpolation on a grid in the unit cube.
//!
//! The weights of a point x come from a weighted least-squares fit of a polynomial of total degree
//! at most l, evaluated at x. The fit uses the nodes within h = (l + 2)/m of x along every axis,
//! weighted by a product of Epanechnikov kernels K. Both window and kernel factorise over the axes,
//! so products of per-axis orthogonal polynomials p form an orthogonal basis, and no linear system
//! is needed: w_y(x) = Σ_{|s| ≤ l} Π_k K(v_k) p_{s_k}(v_k) p_{s_k}(0)/‖p_{s_k}‖², where
//! v = (y − x)/h for the node y.

use std::array::from_fn;

use harness_numerics::kernels::vectorised_call;

use crate::problems::points::{MOST_DIMENSION, Points};

/// The maximum degree of the local polynomials.
pub const MOST_DEGREE: usize = 9;
/// The maximum number of nodes in a grid.
pub const MOST_NODES: usize = 10_000_000;
/// The maximum number of nodes in a window along one axis, rounded up to the vector width.
const WINDOW: usize = 24;

/// Interpolation of degree l on the grid {1/m, …, 1}ᵈ.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Grid {
    pub(crate) per_axis: usize,
    dimension: usize,
    degree: usize,
}

/// The reason why a grid is not supported.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum GridError {
    /// A window at the boundary would contain too few nodes.
    #[error("{0} nodes along an axis are too few for the degree")]
    TooCoarse(usize),
    /// The grid would take too much memory.
    #[error("{0} nodes along an axis make more than {MOST_NODES} in all")]
    TooManyNodes(usize),
    /// The degree or the dimension is out of range.
    #[error("the degree is at most {MOST_DEGREE} and the dimension from 1 to {MOST_DIMENSION}")]
    Unsupported,
}

/// One axis's factors K p_s p_s(0)/‖p_s‖², for each degree s ≤ l and each node of the window.
/// Unused lanes are zero.
#[derive(Clone, Copy)]
struct Axis<const DEGREES: usize, const LANES: usize> {
    /// The zero-based index of the window's first node.
    first: usize,
    count: usize,
    factors: [[f64; LANES]; DEGREES],
}

impl Grid {
    /// Creates a grid with m nodes on each of d axes, for polynomials of degree l.
    ///
    /// # Errors
    /// See [`GridError`].
    pub fn new(per_axis: usize, dimension: usize, degree: usize) -> Result<Self, GridError> {
        if degree > MOST_DEGREE || !(1..=MOST_DIMENSION).contains(&dimension) {
            return Err(GridError::Unsupported);
        }
        if per_axis < degree + 2 {
            return Err(GridError::TooCoarse(per_axis));
        }
        let nodes = per_axis.checked_pow(dimension as u32);
        if nodes.is_none_or(|nodes| nodes > MOST_NODES) {
            return Err(GridError::TooManyNodes(per_axis));
        }

        Ok(Self {
            per_axis,
            dimension,
            degree,
        })
    }

    /// Returns all mᵈ nodes, with the last axis varying fastest.
    pub fn nodes(&self) -> Points {
        Points::nodes(self.per_axis, self.dimension)
    }

    /// Returns the bandwidth h.
    pub fn bandwidth(&self) -> f64 {
        (self.degree + 2) as f64 / self.per_axis as f64
    }

    /// Calls `visit(node, weight)` for each node in the window of x, in node order.
    pub fn weights(&self, x: &[f64], mut visit: impl FnMut(usize, f64)) {
        self.rows([x].into_iter(), |_, node, count, row| {
            for (index, weight) in row[..count].iter().enumerate() {
                visit(node + index, *weight);
            }
        });
    }

    /// Returns Σ_i `point_weights[i]` w_y(x_i) for each node y: the weights ω that replace the
    /// data.
    pub fn mean_weights(&self, points: &Points, point_weights: &[f64]) -> Vec<f64> {
        let nodes = self.per_axis.pow(self.dimension as u32);
        // The padding absorbs the trailing zeros of the last rows.
        let mut mean = vec![0.0; nodes + WINDOW];
        self.rows(points.iter(), |index, node, _, row| {
            for (mean, weight) in mean[node..node + row.len()].iter_mut().zip(row) {
                *mean += point_weights[index] * weight;
            }
        });
        mean.truncate(nodes);
        mean
    }

    /// Returns the nodes and weights for points whose last coordinate is a label, which the grid
    /// does not cover. Each node gets the weighted mean of the labels as its own last coordinate.
    ///
    /// This is exact in the label if the loss is linear in it. Some weights are negative, so a mean
    /// can lie outside the cube. Nodes without weight are left out.
    pub(crate) fn with_mean_labels(
        &self,
        points: &Points,
        point_weights: &[f64],
    ) -> (Points, Vec<f64>) {
        let nodes = self.nodes();
        let mut sums = vec![[0.0; 2]; nodes.count()];
        let features = points.iter().map(|x| &x[..self.dimension]);
        self.rows(features, |index, node, count, row| {
            let label = points.get(index)[self.dimension];
            for ([total, labels], weight) in sums[node..].iter_mut().zip(&row[..count]) {
                *total += point_weights[index] * weight;
                *labels += point_weights[index] * weight * label;
            }
        });

        let mut labelled = points.select(0..0);
        let mut weights = Vec::new();
        for (node, [total, labels]) in nodes.iter().zip(sums) {
            if total.abs() > 0.0 {
                labelled
                    .coordinates
                    .extend(node.iter().chain([&(labels / total)]));
                weights.push(total);
            }
        }
        (labelled, weights)
    }

    /// Visits the windows row by row along the last axis. `visit` receives the point's index, the
    /// row's first node, its number of nodes, and its zero-padded weights.
    fn rows<'a>(
        &self,
        mut points: impl Iterator<Item = &'a [f64]>,
        mut visit: impl FnMut(usize, usize, usize, &[f64]),
    ) {
        vectorised_call(
            #[inline(always)]
            || match self.degree {
                0 => self.visit_windows::<1, 4>(&mut points, &mut visit),
                1 => self.visit_windows::<2, 8>(&mut points, &mut visit),
                2 => self.visit_windows::<3, 8>(&mut points, &mut visit),
                3 => self.visit_windows::<4, 12>(&mut points, &mut visit),
                4 => self.visit_windows::<5, 12>(&mut points, &mut visit),
                5 => self.visit_windows::<6, 16>(&mut points, &mut visit),
                6 => self.visit_windows::<7, 16>(&mut points, &mut visit),
                7 => self.visit_windows::<8, 20>(&mut points, &mut visit),
                8 => self.visit_windows::<9, 20>(&mut points, &mut visit),
                _ => self.visit_windows::<10, WINDOW>(&mut points, &mut visit),
            },
        );
    }

    /// Expands the product over the axes, tracking each total degree separately.
    #[inline(always)]
    fn visit_windows<'a, const DEGREES: usize, const LANES: usize>(
        &self,
        points: &mut impl Iterator<Item = &'a [f64]>,
        visit: &mut impl FnMut(usize, usize, usize, &[f64]),
    ) {
        let mut start = [0.0; DEGREES];
        start[0] = 1.0;
        // Axes beyond the data's dimension come first and contribute a factor of 1.
        let mut axes = [Axis::<DEGREES, LANES> {
            first: 0,
            count: 1,
            factors: start.map(|factor| [factor; LANES]),
        }; MOST_DIMENSION];
        let mut centres = [None; MOST_DIMENSION];

        for (index, x) in points.enumerate() {
            let used = axes[MOST_DIMENSION - x.len()..].iter_mut();
            for ((axis, centre), x) in used.zip(&mut centres).zip(x) {
                // The colours of a photograph are sorted, so their first coordinate repeats.
                if centre.replace(x.to_bits()) != Some(x.to_bits()) {
                    axis.centre_at(self, *x);
                }
            }

            let [a, b, c, last] = &axes;
            for i in 0..a.count {
                let one = a.times(&start, i);
                for j in 0..b.count {
                    let two = b.times(&one, j);
                    for k in 0..c.count {
                        let row = last.row(&c.times(&two, k));
                        let nodes = [a.first + i, b.first + j, c.first + k, last.first];
                        let node = nodes.iter().fold(0, |sum, node| sum * self.per_axis + node);
                        visit(index, node, last.count, &row);
                    }
                }
            }
        }
    }
}

impl<const DEGREES: usize, const LANES: usize> Axis<DEGREES, LANES> {
    /// Centres the window at x. Computes monic orthogonal polynomials and their values at 0 by the
    /// Stieltjes procedure.
    #[inline(always)]
    fn centre_at(&mut self, grid: &Grid, x: f64) {
        const { assert!(LANES.is_multiple_of(4)) };
        let nodes = grid.per_axis as f64;
        let half_width = (grid.degree + 2) as f64;
        let position = nodes * x;
        let first = ((position - half_width).floor() + 1.0).max(1.0);
        let last = ((position + half_width).ceil() - 1.0).min(nodes);
        self.first = first as usize - 1;
        self.count = (last - first) as usize + 1;

        let mut offset = [0.0; LANES];
        let mut kernel = [0.0; LANES];
        for lane in 0..LANES {
            let node = first + lane as f64;
            let v = (node - position) / half_width;
            // Rounding can push a node on the window's edge just outside it.
            let height = (0.75 * (1.0 - v * v)).max(0.0);
            offset[lane] = v;
            kernel[lane] = if node <= last { height } else { 0.0 };
        }

        // The recurrence is pₛ₊₁(v) = (v − α) pₛ(v) − β pₛ₋₁(v), at the nodes and at 0.
        let (mut previous, mut current) = ([0.0; LANES], [1.0; LANES]);
        let (mut previous_at_zero, mut at_zero) = (0.0, 1.0);
        let mut previous_norm = f64::INFINITY;
        for factors in &mut self.factors {
            let weighted: [f64; LANES] = from_fn(|lane| kernel[lane] * current[lane]);
            let squares: [f64; LANES] = from_fn(|lane| weighted[lane] * current[lane]);
            let moments: [f64; LANES] = from_fn(|lane| squares[lane] * offset[lane]);
            let norm = total(&squares);
            let alpha = total(&moments) / norm;
            let beta = norm / previous_norm;
            let scale = at_zero / norm;

            for lane in 0..LANES {
                factors[lane] = weighted[lane] * scale;
                let next = (offset[lane] - alpha) * current[lane] - beta * previous[lane];
                (previous[lane], current[lane]) = (current[lane], next);
            }
            let next = -alpha * at_zero - beta * previous_at_zero;
            (previous_at_zero, at_zero) = (at_zero, next);
            previous_norm = norm;
        }
    }

    /// Multiplies the products, indexed by total degree, by the factors of one node on this axis.
    #[inline(always)]
    fn times(&self, products: &[f64; DEGREES], index: usize) -> [f64; DEGREES] {
        let mut next = [0.0; DEGREES];
        for total in 0..DEGREES {
            for degree in 0..=total {
                next[total] += products[total - degree] * self.factors[degree][index];
            }
        }
        next
    }

    /// Returns the weights along the last axis: the sum of [`Axis::times`] at each node.
    #[inline(always)]
    fn row(&self, products: &[f64; DEGREES]) -> [f64; LANES] {
        let mut row = [0.0; LANES];
        // A factor meets all products that keep the total degree within the limit.
        let mut sum = 0.0;
        for (factors, product) in self.factors.iter().rev().zip(products) {
            sum += product;
            for (weight, factor) in row.iter_mut().zip(factors) {
                *weight += sum * factor;
            }
        }
        row
    }
}

/// Sums a multiple of four values, in four interleaved partial sums.
#[inline(always)]
fn total(values: &[f64]) -> f64 {
    let add = |sums: [f64; 4], chunk: &[f64; 4]| from_fn(|lane| sums[lane] + chunk[lane]);
    let [a, b, c, d] = values.as_chunks().0.iter().fold([-0.0; 4], add);
    (a + c) + (b + d)
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;

    use super::*;

    #[test]
    fn mean_labels_are_exact_for_a_polynomial_times_a_linear_function_of_the_label() {
        let points = Points::draw(&mut ChaCha8Rng::seed_from_u64(1), 50, 2, 0);
        let mean = |points: &Points, weights: &[f64]| -> f64 {
            let f = |x: &[f64]| (1.0 + x[0] * x[0] * x[0]) * (2.0 - 3.0 * x[1]);
            points.iter().zip(weights).map(|(x, w)| w * f(x)).sum()
        };
        let grid = Grid::new(9, 1, 3).expect("a valid grid");
        let (nodes, weights) = grid.with_mean_labels(&points, &points.equal_weights());
        assert_eq!(nodes.count(), 9);
        let expected = mean(&points, &points.equal_weights());
        harness_testkit::near(&[mean(&nodes, &weights)], &[expected], 1e-12);
    }

    #[test]
    fn every_degree_reproduces_its_highest_power() {
        let points = Points::draw(&mut ChaCha8Rng::seed_from_u64(1), 50, 1, 0);
        for degree in 0..=MOST_DEGREE {
            let mean = |points: &Points, weights: Vec<f64>| -> f64 {
                let power = |x: &[f64]| libm::pow(2.0 * x[0] - 0.7, degree as f64);
                points.iter().zip(weights).map(|(x, w)| w * power(x)).sum()
            };
            for per_axis in [degree + 2, 40] {
                let grid = Grid::new(per_axis, 1, degree).expect("a valid grid");
                let weights = grid.mean_weights(&points, &points.equal_weights());
                let expected = mean(&points, points.equal_weights());
                harness_testkit::near(&[mean(&grid.nodes(), weights)], &[expected], 1e-10);
            }
        }
    }
}
