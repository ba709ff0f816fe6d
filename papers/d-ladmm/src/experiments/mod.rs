//! The paper's own experiments, and the construction of its first theorem.

pub(crate) mod figure_2;
pub(crate) mod table_2;
pub(crate) mod theorem_1;
