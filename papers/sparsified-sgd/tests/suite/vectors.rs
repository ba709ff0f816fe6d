//! Test vectors for the Python package's `reproduce.methods`, whose tests read the snapshot.

use harness_tools::insta::assert_snapshot;
use sparsified_sgd::method::{ErrorFeedback, TopK};

use super::normals;

#[test]
fn error_feedback_gives_the_shared_vectors() {
    // Rounding to integers causes ties.
    let gradient = |step| normals(12, step).iter().map(|g| g.round()).collect();
    let gradients: Vec<Vec<f64>> = (0..10).map(gradient).collect();
    let mut worker = ErrorFeedback::new(TopK::new(3), 12);
    let (mut indices, mut values) = (Vec::new(), Vec::new());
    for gradient in &gradients {
        let update = worker.compress(0.1, gradient);
        indices.push(update.indices().expect("a sparse update").to_vec());
        values.push(update.values().to_vec());
    }
    let residual = worker.residual();
    let vectors = format!(
        "gradients = {gradients:?}\nindices = {indices:?}\nvalues = {values:?}\nresidual = {residual:?}"
    );
    assert_snapshot!("top_k", vectors);
}
