//! The optimised forms of the method, its baselines and the classifier, which the experiments run.

pub(crate) mod cluster;
pub(crate) mod compressors;
pub(crate) mod fused_classifier;
pub(crate) mod library;
pub(crate) mod selection;
