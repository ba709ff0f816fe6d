//! The data that the released trainer runs on, with the measure of its quality.

use crate::associations::{Associations, Instance};
use crate::word2vec::Word2Vec;

/// Associations, and a score for the embeddings that are learned from them.
pub(crate) trait Task {
    fn associations(&self) -> &Associations;

    /// Returns the quality of the released trainer's model.
    fn word2vec_quality(&self, model: &Word2Vec) -> f64;
}

impl Task for Instance {
    fn associations(&self) -> &Associations {
        &self.associations
    }

    fn word2vec_quality(&self, model: &Word2Vec) -> f64 {
        model.embeddings().quality(&self.classes)
    }
}
