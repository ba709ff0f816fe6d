//! The metrics of the experiments on residuals, computed from the iterates v and x.

use harness_numerics::statistics::{median, quantile};
use harness_testkit::Metrics;

use super::naive_sgd::{Compressor, Gradient, Sgd, top_k};
use super::vector::{add, distance, max, mean, norm, rms};

/// One value of each quantity for every measured step.
#[derive(Default)]
pub(super) struct Trace {
    pub(super) distances: Vec<f64>,
    pub(super) update_norms: Vec<f64>,
    pub(super) xi: Vec<f64>,
    errors: Vec<f64>,
}

impl Trace {
    /// Takes one step for each step size, and measures the last of `every` steps.
    pub(super) fn record(
        mut sgd: Sgd,
        step_sizes: &[f64],
        every: u64,
        gradient: Gradient<'_>,
    ) -> Self {
        let Compressor { method, k, .. } = sgd.nodes[0].compressor;
        let n = sgd.v.len();
        let gamma = (1.0 - k as f64 / n as f64).sqrt();
        let mut compressor = Compressor::new(method, k, n, "watch");

        let mut trace = Self::default();
        for &alpha in step_sizes {
            let old_v = sgd.v.clone();
            let old_x = sgd.x.clone();
            let mean_input = sgd.step(alpha, gradient);
            if !sgd.steps.is_multiple_of(every) {
                continue;
            }

            let update = add(&old_x, -1.0, &sgd.x);
            let mean_sent = add(&old_v, -1.0, &sgd.v);
            let disagreement = distance(&top_k(&mean_input, k), &mean_sent);
            let error = distance(&update, &compressor.compress(&update).0);
            trace.distances.push(distance(&sgd.v, &sgd.x));
            trace.update_norms.push(norm(&update));
            trace.xi.push(disagreement / norm(&update));
            trace.errors.push(error / norm(&update) / gamma);
        }
        trace
    }

    /// Compares a trace of 40 measurements with a cell that has checkpoints after 10 and 40 of them.
    pub(super) fn assert_matches(&self, metrics: &Metrics, [early, last]: [u64; 2]) {
        let Self {
            distances,
            update_norms,
            xi,
            errors,
        } = self;
        assert_eq!(distances.len(), 40);

        metrics.assert_at(early, "distance", rms(&distances[..10]));
        metrics.assert_at(last, "distance", rms(&distances[10..]));
        metrics.assert_at(early, "xi", median(&xi[..10]));
        metrics.assert_at(last, "xi", median(&xi[10..]));

        metrics.assert("growth", rms(&distances[30..]) / rms(&distances[10..20]));
        metrics.assert("impact", rms(&distances[20..]) / rms(&update_norms[20..]));
        metrics.assert("xi-95", quantile(&xi[10..], 0.95));
        metrics.assert("xi-median", median(&xi[10..]));
        metrics.assert("xi-drift", median(&xi[30..]) / median(&xi[..10]));
        metrics.assert("error-mean", mean(errors));
        metrics.assert("error-max", max(errors));
    }
}
