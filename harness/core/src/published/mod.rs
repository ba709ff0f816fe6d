//! Decides whether our runs repeat a figure of the paper.
//!
//! [`source`] finds the cells of each published series. [`rule`] reads their runs at the published positions, and judges
//! the figure. [`hints`] looks for a simple cause of a difference.

pub mod hints;
pub mod rule;
pub mod source;
