//! Losses computed by the authors' preliminary code: IST-DASLab/TopK at ac27ca4, function
//! `ParallelTopKSGD`, run unchanged in GNU Octave 10.3. With β = δ = 1, that function is the
//! published method, and the scale of the data determines the step size.

use harness_numerics::kernels::{axpy, dot};
use sparsified_sgd::method::{ErrorFeedback, TopK};

use crate::assert_close;

/// Input: A(i, j) = sin(ij + i)/4 of size 12 × 6 and b(i) = cos i, counting from 1, with three
/// nodes, K = 2 and β = δ = 1.
#[test]
fn error_feedback_matches_the_authors_code() {
    let row = |i: u32| [1, 2, 3, 4, 5, 6].map(|j| libm::sin(f64::from(i * j + i)) / 4.0);
    let rows: Vec<_> = (1..=12).map(|i| (row(i), libm::cos(i.into()))).collect();
    let mut workers = vec![ErrorFeedback::new(TopK::new(2), 6); 3];
    let mut point = [0.0; 6];
    let mut losses = Vec::new();
    for _ in 0..20 {
        let before = point;
        for (worker, block) in workers.iter_mut().zip(rows.chunks(4)) {
            let mut gradient = [0.0; 6];
            for (a, b) in block {
                axpy(dot(a, &before) - b, a, &mut gradient);
            }
            worker.compress(1.0, &gradient).add_to(-1.0, &mut point);
        }
        let errors = rows.iter().map(|(a, b)| dot(a, &point) - b);
        losses.push(errors.map(|error| 0.5 * error * error).sum::<f64>());
    }
    for (step, expected) in [
        (1, 2.214_901_473_088_68),
        (2, 1.252_682_373_881_582),
        (5, 0.650_107_786_791_216),
        (20, 0.631_086_566_829_782),
    ] {
        assert_close(losses[step - 1], expected, 1e-13);
    }
}
