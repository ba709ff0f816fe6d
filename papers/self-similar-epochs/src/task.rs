//! The data that embeddings are trained on, with the measure of their quality.

use crate::associations::{Associations, Instance};
use crate::embeddings::Embeddings;
use crate::word2vec::Word2Vec;

/// Associations, and a score for the embeddings that are learned from them.
pub(crate) trait Task {
    fn associations(&self) -> &Associations;

    /// Returns the quality of our own trainer's embeddings.
    fn quality(&self, embeddings: &Embeddings) -> f64;

    /// Returns the quality of the released trainer's model.
    fn word2vec_quality(&self, model: &Word2Vec) -> f64;
}

impl Task for Instance {
    fn associations(&self) -> &Associations {
        &self.associations
    }

    fn quality(&self, embeddings: &Embeddings) -> f64 {
        embeddings.quality(&self.classes)
    }

    fn word2vec_quality(&self, model: &Word2Vec) -> f64 {
        self.quality(&model.embeddings())
    }
}
