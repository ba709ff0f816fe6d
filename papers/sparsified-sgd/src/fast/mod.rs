//! The optimised forms of the method, its baselines and the classifier, which the experiments run.

pub mod cluster;
pub mod compressors;
pub mod fused_classifier;
pub(crate) mod in_place;
pub(crate) mod library;
pub(crate) mod loss_curve;
pub(crate) mod sampler;
pub mod selection;
pub(crate) mod shortlist;
pub(crate) mod text_cluster;
