//! Time of one training step (forward, backward, update) in single precision, and of one pass of the
//! diagnostics in double precision.
//!
//! An element is a layer of a batch of 32.

use std::cell::LazyCell;

use faer::Mat;
use harness_numerics::normal::Paired;
use harness_testkit::one::repeatable;
use harness_tools::criterion::{
    BenchmarkId, Criterion, Throughput, criterion_group, criterion_main,
};
use kit_optimisers::{Adam, Betas};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use resnet_scaling::fast::network::{Activation, Delta, Network, Relu, Tanh};
use resnet_scaling::fast::passes::{BATCH, Method, Passes, forward};
use resnet_scaling::method::plain::ResNet;
use resnet_scaling::problems::data::Samples;

fn batch<T: harness_numerics::real::Real, const D: usize>() -> [[[T; BATCH]; D]; 2] {
    let samples = Samples::<D>::synthetic(BATCH, &mut ChaCha8Rng::seed_from_u64(1));
    let mut batch = [[[T::ZERO; BATCH]; D]; 2];
    samples.gather(&(0..BATCH as u32).collect::<Vec<u32>>(), &mut batch);
    batch
}

fn steps<A: Activation, const D: usize, const P: usize>(
    criterion: &mut Criterion,
    name: &str,
    delta: Delta,
    depths: &[usize],
) {
    let mut group = criterion.benchmark_group(name);
    let batch = batch::<f32, D>();
    for depth in depths {
        let mut rng = ChaCha8Rng::seed_from_u64(2);
        let mut network = Network::<f32, D>::draw(delta, *depth, &mut rng);
        let parameters = network.weights.len() + network.scales.len();
        let mut adam = Method::Adam(Adam::new(parameters, 1e-6, Betas::DEFAULT, 1e-8));
        let mut passes = Passes::<f32, D, P>::new(*depth);
        group.throughput(Throughput::Elements(*depth as u64));
        group.bench_function(BenchmarkId::from_parameter(depth), |bencher| {
            bencher.iter(|| passes.step::<A>(&mut network, &batch, &mut adam));
        });
    }
    group.finish();
}

fn training(criterion: &mut Criterion) {
    // Three products of D × D × 32, of two operations each.
    steps::<Tanh, 10, 16>(
        criterion,
        "resnet-scaling/step, f32 tanh shared [19200 flop-f32]",
        Delta::Shared,
        &[10, 100, 1000, 10_000],
    );
    steps::<Relu, 25, 32>(
        criterion,
        "resnet-scaling/step, f32 relu layered, width 25 [120000 flop-f32]",
        Delta::Layered,
        &[100],
    );
}

fn readings(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("resnet-scaling/forward, f64 tanh [6400 flop]");
    let [x, _] = batch::<f64, 10>();
    let mut rng = ChaCha8Rng::seed_from_u64(2);
    let network = Network::<f64, 10>::draw(Delta::Shared, 1000, &mut rng);
    group.throughput(Throughput::Elements(1000));
    group.bench_function("1000", |bencher| {
        bencher.iter(|| forward::<Tanh, 10>(&network, &x, |_| ()));
    });
    group.finish();
}

/// Initialising a network of 100 layers and taking eight Adam steps, in the plain and the optimised form. Both use
/// double precision.
fn forms(criterion: &mut Criterion) {
    let (depth, steps) = (100, 8);
    let batch = batch::<f64, 10>();
    let batches = vec![batch.map(|panel| Mat::from_fn(BATCH, 10, |i, j| panel[j][i])); steps];
    let mut group = criterion.benchmark_group("resnet-scaling/forms");
    group.bench_function("plain", |bencher| {
        bencher.iter(|| {
            let (mut normal, mut rng) = (Paired::default(), ChaCha8Rng::seed_from_u64(2));
            let mut network = ResNet::new(depth, 10, || normal.draw(&mut rng));
            network.train(&batches, 1);
            network
        });
    });
    group.bench_function("fast", |bencher| {
        bencher.iter(|| {
            let mut network =
                Network::<f64, 10>::draw(Delta::Shared, depth, &mut ChaCha8Rng::seed_from_u64(2));
            let parameters = network.weights.len() + network.scales.len();
            let mut adam = Method::Adam(Adam::new(parameters, 0.01, Betas::DEFAULT, 1e-8));
            let mut passes = Passes::<f64, 10, 16>::new(depth);
            for _ in 0..steps {
                passes.step::<Tanh>(&mut network, &batch, &mut adam);
            }
            network
        });
    });
    group.finish();
}

/// Shortened cells of the experiments that take most of the quick run.
fn cells(criterion: &mut Criterion) {
    let keep_setups = false;
    for cell in [
        "digits data=digits max-epochs=1 max-depth=16",
        "scalar paths=64 fine-grid=512 max-depth=256",
        "noisy-weights paths=20 max-depth=256",
    ] {
        let run = LazyCell::new(|| repeatable(&resnet_scaling::PAPER, cell, keep_setups));
        criterion.bench_function(&format!("resnet-scaling/cell/{cell}"), |bencher| {
            bencher.iter(&*run);
        });
    }
}

criterion_group!(benches, training, readings, cells, forms);
criterion_main!(benches);
