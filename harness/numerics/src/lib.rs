//! Deterministic numerical routines shared by all papers.
//!
//! Values that feed an iteration must be bit-identical on every CPU. These modules therefore use
//! fixed sequences of IEEE operations: [`elementary`] functions, vector [`kernels`], matrix
//! [`products`], small [`dense`] factorisations, [`newton`], [`mod@line`] fitting, [`statistics`],
//! comparators that [`order`] NaN, and [`random`] and [`normal`] sampling. Some are generic over
//! both precisions through [`real`]. Only [`fused`] uses fused multiply-add.
//! [`spectrum`] is for set-up only: it calls a linear-algebra library and rounds the results.

pub mod dense;
pub mod elementary;
pub mod fused;
pub mod kernels;
pub mod line;
pub mod newton;
pub mod normal;
pub mod order;
pub mod products;
pub mod random;
pub mod real;
pub mod spectrum;
pub mod statistics;
