//! The cost of interpolation apart from oracle calls, and the cost of one call.

use std::cell::LazyCell;

use faer::Mat;
use harness_testkit::one::repeatable;
use harness_tools::criterion::{Criterion, Throughput, criterion_group, criterion_main};
use lpi_gd::fast::interpolation::Grid;
use lpi_gd::method::plain::grid_weights;
use lpi_gd::problems::field::Field;
use lpi_gd::problems::logistic::{Label, Logistic};
use lpi_gd::problems::points::Points;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

/// Times the interpolation weights of 10⁵ points.
fn weights(criterion: &mut Criterion) {
    for (dimension, per_axis, degree) in [(1, 40, 3), (2, 40, 2), (3, 12, 2)] {
        let points = Points::draw(&mut ChaCha8Rng::seed_from_u64(1), 100_000, dimension, 0);
        let point_weights = points.equal_weights();
        let grid = Grid::new(per_axis, dimension, degree).expect("a possible grid");
        // Values of all basis polynomials along each axis, and their products at the nodes.
        let products = 2 * (degree + 1).pow(dimension as u32);
        let operations = dimension * (degree + 1) * 2 * degree + products;
        let name = format!("lpi-gd/weights, per point [{operations} flop]");
        let mut group = criterion.benchmark_group(name);
        group.sample_size(10);
        group.throughput(Throughput::Elements(100_000));
        group.bench_function(format!("n=100000 d={dimension} l={degree}"), |bencher| {
            bencher.iter(|| grid.mean_weights(&points, &point_weights));
        });
        group.finish();
    }
}

/// Times one interpolated and one exact gradient, per oracle call.
fn gradients(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("lpi-gd/gradient, per oracle call [1 exp]");
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let loss = Logistic::even(Field::cosines(&mut rng, 10, 1), Label::Fitted, 100.0);
    let points = Points::draw(&mut rng, 10_000, 1, 0);
    let nodes = Grid::new(40, 1, 3).expect("a possible grid").nodes();
    let mut gradient = [0.0; 10];
    for (name, points) in [
        ("interpolated, 40 nodes", &nodes),
        ("exact, 10000 points", &points),
    ] {
        let sum = loss.sum(&loss.rows(points), &points.equal_weights());
        group.throughput(Throughput::Elements(points.count() as u64));
        group.bench_function(name, |bencher| {
            bencher.iter(|| sum.gradient(&[0.1; 10], &mut gradient));
        });
    }
    group.finish();
}

/// The weights of 1,000 one-dimensional samples, in the plain and the optimised form.
fn forms(criterion: &mut Criterion) {
    let (per_axis, degree) = (40, 3);
    let points = Points::draw(&mut ChaCha8Rng::seed_from_u64(1), 1000, 1, 0);
    let rows: Vec<&[f64]> = points.iter().collect();
    let samples = Mat::from_fn(rows.len(), 1, |i, j| rows[i][j]);
    let mut group = criterion.benchmark_group("lpi-gd/forms");
    group.bench_function("plain", |bencher| {
        bencher.iter(|| grid_weights(&samples, per_axis, degree));
    });
    group.bench_function("fast", |bencher| {
        bencher.iter(|| {
            let grid = Grid::new(per_axis, 1, degree).expect("a possible grid");
            grid.mean_weights(&points, &points.equal_weights())
        });
    });
    group.finish();
}

/// Shortened cells of the experiments that take most of the quick run.
fn cells(criterion: &mut Criterion) {
    let keep_setups = false;
    for cell in [
        "sgd samples=2000 budget=20000",
        "tuned-photographs method=svrg target=1e-6",
        "tuned-photographs method=lpi-agd target=1e-6",
        "grids parameters=256 samples=400 finest=500",
        "random-plane finest=30",
        "plane-errors samples=100",
    ] {
        let run = LazyCell::new(|| repeatable(&lpi_gd::PAPER, cell, keep_setups));
        criterion.bench_function(&format!("lpi-gd/cell/{cell}"), |bencher| {
            bencher.iter(&*run);
        });
    }
}

criterion_group!(benches, weights, gradients, cells, forms);
criterion_main!(benches);
