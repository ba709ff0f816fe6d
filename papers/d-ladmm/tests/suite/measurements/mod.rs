//! The metrics of tiny cells, recomputed from the solvers' iterates Z and E.
//!
//! A test draws its problems from the same random streams as the cell. The layers, their training
//! and the simplex method have their own reference values, and are reused.

mod figures;
mod photographs;
mod solvers;
mod sparse;
