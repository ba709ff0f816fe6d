//! MSPD and decentralised subgradient descent on your own functions and network.
//!
//! The methods minimise the mean of n convex functions over a ball around 0. They access the problem
//! only through an [`Oracle`], and a node's row depends on other rows only through
//! [`Oracle::gossip`]. A state is an n × d matrix in row-major order, with one row per node.
//!
#![doc = include_str!("../../EXAMPLE.md")]

mod descent;
pub(crate) mod iterates;
pub(crate) mod mixing;
mod oracle;
pub(crate) mod primal_dual;

pub use descent::SubgradientDescent;
pub use iterates::Iterates;
pub use mixing::Mixing;
pub use oracle::{Oracle, Simulation};
pub use primal_dual::Mspd;

pub use crate::network::{Graph, GraphError};
