//! The paper's figures: those of its Appendix B on its own MNIST network, and Figures 6 and 10 on a
//! smaller network than its own.

pub(crate) mod figure_1;
pub(crate) mod figure_15;
pub(crate) mod figure_16;
pub(crate) mod figures_6_and_10;
mod mnist;
#[cfg(test)]
#[path = "../../tests/unit/mnist.rs"]
mod tests;
