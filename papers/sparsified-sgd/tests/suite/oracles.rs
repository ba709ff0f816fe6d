//! The method against a plain version, and closed forms.

use harness_numerics::kernels::{axpy, matrix_vector, norm, squared_norm};
use harness_numerics::random::standard_normal;
use harness_testkit::near;
use harness_testkit::one::run;
use rand_chacha::ChaCha8Rng;
use sparsified_sgd::PAPER;
use sparsified_sgd::fast::cluster::{Cluster, Draws, Streams};
use sparsified_sgd::fast::compressors::Method;
use sparsified_sgd::problems::documents::text_like;
use sparsified_sgd::problems::gradients::Gradients;
use sparsified_sgd::problems::logistic::SparseLogistic;
use sparsified_sgd::problems::partition::{partition_by_label, partition_randomly};
use sparsified_sgd::problems::regression::Regression;

use super::kernels::by_sorting;
use super::{assert_close, normals, stream};

const STREAMS: Streams<'_> = &|label, name| {
    let seed = label.bytes().chain(name.bytes()).map(u64::from);
    Ok(stream(seed.sum()))
};

#[test]
fn the_cluster_does_what_stands_on_the_whiteboard() {
    let problem = Regression::drawn(20, 80, 0.1, 0.05, &mut stream(2));
    let parts = partition_randomly(80, 4, &mut stream(9));
    for kept in [1, 3, 20] {
        let start = vec![0.0; 20];
        let mut cluster =
            Cluster::new(start, &parts, Method::TopkEf, kept, STREAMS).expect("streams");
        cluster.batch = 0;
        let (mut v, mut x) = (vec![0.0; 20], vec![0.0; 20]);
        let mut residuals = vec![vec![0.0; 20]; 4];
        for step in 0..60 {
            let step_size = 2.0 / f64::from(1 + step);
            cluster.step(&mut &problem, step_size);
            let mut sum = vec![0.0; 20];
            for (part, residual) in parts.iter().zip(&mut residuals) {
                let mut gradient = vec![0.0; 20];
                (&mut &problem).add_gradient(&v, part, 1.0, &mut gradient);
                axpy(step_size, &gradient, residual);
                axpy(-step_size / 4.0, &gradient, &mut x);
                for i in by_sorting(residual, kept) {
                    sum[i as usize] += residual[i as usize];
                    residual[i as usize] = 0.0;
                }
            }
            v.iter_mut().zip(&sum).for_each(|(v, sum)| *v -= sum / 4.0);
        }
        let mut withheld = Vec::new();
        cluster.mean_residual(&mut withheld);
        for ((found, v), (withheld, x)) in cluster
            .parameters
            .iter()
            .zip(&v)
            .zip(withheld.iter().zip(&x))
        {
            assert_close(*found, *v, 1e-12);
            assert_close(*withheld, v - x, 1e-12);
        }
        assert_eq!(
            norm(&withheld) > 1e-3,
            kept < 20,
            "withheld unless all is sent"
        );
    }
}

#[test]
fn plain_sgd_is_topk_that_keeps_everything() {
    let (features, labels) = text_like(40, 60, 9.0, &mut stream(1));
    let text = SparseLogistic { features, labels };
    let parts = partition_randomly(60, 3, &mut stream(9));
    let end = |method| {
        let mut cluster =
            Cluster::new(vec![0.1; 40], &parts, method, 40, STREAMS).expect("streams");
        cluster.batch = 2;
        (0..50).for_each(|_| cluster.step(&mut &text, 0.5));
        cluster.parameters
    };
    near(&end(Method::Dense), &end(Method::TopkEf), 1e-12);
}

/// Notes the rows that it is asked for.
struct Rows(Vec<u32>);

impl Gradients for Rows {
    fn add_gradient(&mut self, _at: &[f64], rows: &[u32], _factor: f64, _out: &mut [f64]) {
        self.0.extend(rows);
    }
}

#[test]
fn a_reshuffled_epoch_has_every_row_once() {
    let parts = partition_randomly(60, 3, &mut stream(9));
    for method in [Method::Dense, Method::TopkEf] {
        let mut cluster = Cluster::new(vec![0.0; 4], &parts, method, 1, STREAMS).expect("streams");
        cluster.draws = Draws::Reshuffled;
        let mut rows = Rows(Vec::new());
        (0..40).for_each(|_| cluster.step(&mut rows, 1.0));
        assert_ne!(rows.0[..60], rows.0[60..]);
        for epoch in rows.0.chunks_mut(60) {
            epoch.sort_unstable();
            assert!(epoch.iter().copied().eq(0..60));
        }
    }
}

/// Gradients that are independent standard normal numbers.
struct Noise(ChaCha8Rng);

impl Gradients for Noise {
    fn add_gradient(&mut self, _at: &[f64], _rows: &[u32], factor: f64, out: &mut [f64]) {
        for out in out {
            *out += factor * standard_normal(&mut self.0);
        }
    }
}

#[test]
fn residuals_of_noise_have_their_closed_forms() {
    // Second moments in units of σ² n/K: walks stopped at a threshold, at a given and at a random time.
    for (method, expected) in [
        (Method::TopkEf, 1.0 / 6.0),
        (Method::CyclicEf, 0.5),
        (Method::RandkEf, 1.0),
    ] {
        let start = vec![0.0; 2000];
        let parts = [vec![0]];
        let mut cluster = Cluster::new(start, &parts, method, 20, STREAMS).expect("streams");
        let (mut noise, mut sum) = (Noise(stream(5)), 0.0);
        for step in 0..1500 {
            cluster.step(&mut noise, 1.0);
            if step >= 1000 {
                sum += squared_norm(&cluster.nodes[0].residual) / 2000.0 / 500.0;
            }
        }
        let found = sum / 100.0;
        assert!(
            (found / expected - 1.0).abs() < 0.1,
            "{method:?}: {found}, not {expected}"
        );
    }
}

#[test]
fn exact_numbers_of_a_regression() {
    let problem = Regression::drawn(6, 24, 0.1, 0.05, &mut stream(4));
    let (rows, parts) = (
        (0..24).collect::<Vec<u32>>(),
        partition_randomly(24, 2, &mut stream(2)),
    );
    let gradient = |at: &[f64], rows: &[u32]| {
        let mut out = vec![0.0; 6];
        (&mut &problem).add_gradient(at, rows, 1.0, &mut out);
        out
    };
    assert!(norm(&gradient(&problem.minimiser, &rows)) < 1e-12);
    // The gradient is linear: H (x − x*).
    let (at, mut image) = (normals(6, 3), vec![0.0; 6]);
    let difference: Vec<f64> = at
        .iter()
        .zip(&problem.minimiser)
        .map(|(a, b)| a - b)
        .collect();
    matrix_vector(&problem.hessian(), &difference, &mut image);
    for (found, expected) in image.iter().zip(gradient(&at, &rows)) {
        assert_close(*found, expected, 1e-12);
    }
    let mut total = 0.0;
    for first in &parts[0] {
        for second in &parts[1] {
            total += squared_norm(&gradient(&at, &[*first, *second])) / 144.0;
        }
    }
    assert_close(problem.second_moment(&at, &parts), total, 1e-12);
    assert_eq!(
        partition_randomly(11, 3, &mut stream(1))
            .iter()
            .map(Vec::len)
            .collect::<Vec<_>>(),
        [4, 4, 3]
    );
    assert_eq!(
        partition_by_label(&[1.0, -1.0, 1.0, -1.0, -1.0], 2),
        [vec![1, 3, 4], vec![0, 2]]
    );
}

#[test]
fn cells_agree_with_closed_forms() {
    let scalars = |experiment: &str, axes: &[(&str, &str)]| run(&PAPER, experiment, axes).records;
    let price = scalars("level", &[("sparsity", "1")]).scalars["price"];
    assert!(price.abs() < 1e-12, "all is sent: {price}");
    // The grid's first step size of at least 2.
    let limit = scalars("exact", &[("method", "dense")]).scalars["limit"];
    assert!((2.0..2.4).contains(&limit), "{limit}");
    let axes = [
        ("method", "topk-noef"),
        ("kept", "one"),
        ("largest", "48"),
        ("smallest", "48"),
    ];
    let lost = scalars("ball", &axes).scalars["steps"];
    assert!(lost.is_infinite(), "{lost}");
}
