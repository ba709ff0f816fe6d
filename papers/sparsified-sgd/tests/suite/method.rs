//! `ErrorFeedback`: conservation of the gradient sum, and agreement with the experiments' cluster.

use harness_numerics::kernels::axpy;
use sparsified_sgd::fast::cluster::Cluster;
use sparsified_sgd::fast::compressors::Method;
use sparsified_sgd::method::{ErrorFeedback, Quantised, TopK};
use sparsified_sgd::problems::gradients::Gradients;

use super::{assert_close, normals, stream};

#[test]
fn a_small_entry_is_sent_once_its_residual_is_the_largest() {
    let mut worker = ErrorFeedback::new(TopK::new(1), 2);
    for (index, value) in [(0, 2.5), (0, 2.5), (1, -3.0), (0, 5.0)] {
        let update = worker.compress(0.5, &[5.0, -2.0]);
        assert_eq!(update.indices(), Some(&[index][..]));
        assert_close(update.values()[0], value, 0.0);
    }
}

#[test]
fn error_feedback_diverges_with_one_level_qsgd() {
    let (mut worker, gradient) = (ErrorFeedback::new(Quantised::new(1), 1000), [1.0; 1000]);
    for _ in 0..20 {
        worker.compress(1.0, &gradient);
    }
    // Sending nothing would leave 20 in each entry.
    assert!(worker.residual().iter().any(|entry| entry.abs() > 1e3));
}

#[test]
fn updates_and_residual_sum_to_the_gradients() {
    for method in [
        Method::Dense,
        Method::TopkEf,
        Method::RandkEf,
        Method::Qsgd7,
        Method::OnebitEf,
    ] {
        let mut worker = ErrorFeedback::new(method.compressor(3), 40);
        let (mut sent, mut total) = (vec![0.0; 40], vec![0.0; 40]);
        for step in 0..30 {
            let gradient = normals(40, step);
            axpy(0.1, &gradient, &mut total);
            worker.compress(0.1, &gradient).add_to(1.0, &mut sent);
        }
        for ((sent, residual), total) in sent.iter().zip(worker.residual()).zip(total) {
            assert_close(sent + residual, total, 1e-12);
        }
    }
}

#[test]
fn the_seed_decides_the_random_rounding() {
    let indices = |seed| {
        let mut worker = ErrorFeedback::new(Quantised::new(7), 100).with_seed(seed);
        let update = worker.compress(1.0, &normals(100, 0));
        update.indices().map(<[u32]>::to_vec)
    };
    assert_eq!(indices(1), indices(1));
    assert_ne!(indices(1), indices(2));
}

/// Row i has the loss ‖x − cᵢ‖²/2.
struct Centres(Vec<Vec<f64>>);

impl Centres {
    fn gradient(&self, x: &[f64], row: usize) -> Vec<f64> {
        x.iter().zip(&self.0[row]).map(|(x, c)| x - c).collect()
    }
}

impl Gradients for Centres {
    fn add_gradient(&mut self, at: &[f64], rows: &[u32], factor: f64, out: &mut [f64]) {
        axpy(factor, &self.gradient(at, rows[0] as usize), out);
    }
}

#[test]
fn two_workers_give_the_bits_of_the_cluster() {
    let mut model = Centres(vec![normals(40, 1), normals(40, 2)]);
    for method in [Method::TopkEf, Method::OnebitEf] {
        let (mut x, parts) = (vec![0.0; 40], [vec![0], vec![1]]);
        let streams = |_: &str, _: &str| Ok(stream(0));
        let mut cluster = Cluster::new(x.clone(), &parts, method, 3, &streams).expect("streams");
        let mut workers = [0, 1].map(|_| ErrorFeedback::new(method.compressor(3), 40));
        for _ in 0..50 {
            cluster.step(&mut model, 0.05);
            let gradients = [0, 1].map(|row| model.gradient(&x, row));
            for (worker, gradient) in workers.iter_mut().zip(&gradients) {
                worker.compress(0.05, gradient).add_to(-0.5, &mut x);
            }
        }
        assert_eq!(x, cluster.parameters);
    }
}
