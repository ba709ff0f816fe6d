//! The optimised forms of the method, its baselines and the classifier, which the experiments run.

pub(crate) mod cluster;
pub(crate) mod compressors;
pub(crate) mod fused_classifier;
pub(crate) mod library;
pub(crate) mod loss_curve;
pub(crate) mod sampler;
pub(crate) mod selection;
pub(crate) mod shortlist;
pub(crate) mod text_cluster;
