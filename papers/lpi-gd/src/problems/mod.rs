//! Data, losses and their reference solutions.

pub(crate) mod axes;
pub(crate) mod data;
pub mod field;
pub mod logistic;
pub mod points;
pub(crate) mod table;
pub mod tasks;

use self::points::Points;

/// A mean loss over data that can be approximated by a sum over other weighted points.
pub trait Smoothed {
    /// Returns the data points and their weights in the mean.
    fn data(&self) -> (&Points, &[f64]);

    /// Returns the initial suboptimality Δ₀ = F(0) − F*.
    fn first(&self) -> f64;

    /// Returns the error floor F(θ̃) − F*, where θ̃ minimises the sum over the given points. It is
    /// infinite if there is no minimiser.
    fn floor(&self, points: &Points, weights: &[f64]) -> f64;
}
