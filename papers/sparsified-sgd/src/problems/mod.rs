//! The objectives and their data.

pub(crate) mod classifier;
pub(crate) mod convnet;
pub(crate) mod documents;
pub(crate) mod gradients;
pub(crate) mod logistic;
pub(crate) mod nonconvex;
pub(crate) mod partition;
pub(crate) mod quadratics;
pub(crate) mod rcv1;
pub(crate) mod regression;
