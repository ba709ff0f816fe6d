//! The metrics of tiny cells, recomputed from explicit matrices by enumeration.
//!
//! A test draws its weights and its data from the same random streams as the cell.

mod exact_constant;
mod figure_4;
mod mnist;
mod naive;
mod random_layers;
mod trained;
