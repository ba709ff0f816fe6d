//! A gradient and a Hessian–vector product, with and without batch normalisation.

use std::hint::black_box;

use harness_numerics::random::unit;
use harness_numerics::real::Real;
use harness_tools::criterion::{Criterion, criterion_group, criterion_main};
use kit_nets::{Activation, Network, Normalisation, Tangents, Targets, Workspace};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

const ROWS: usize = 32;

fn passes<T: Real>(criterion: &mut Criterion, name: &str, network: &Network<T>) {
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let inputs = (0..ROWS * 64).map(|_| T::from_f64(unit(&mut rng)));
    let inputs: Vec<T> = inputs.collect();
    let classes: Vec<u32> = (0..ROWS as u32).map(|row| row % 10).collect();
    let parameters = network.normal(1.0, &mut rng);
    let (mut workspace, mut tangents) = (Workspace::default(), Tangents::default());
    let mut out = vec![T::ZERO; parameters.len()];
    criterion.bench_function(&format!("nets/gradient/{name}"), |bencher| {
        bencher.iter(|| {
            let (point, targets) = (black_box(&parameters), Targets::Classes(&classes));
            network.add_gradient(point, &inputs, targets, T::ONE, &mut workspace, &mut out);
        });
    });
    criterion.bench_function(&format!("nets/Hessian product/{name}"), |bencher| {
        bencher.iter(|| {
            network.hessian_product(
                black_box(&parameters),
                &parameters,
                &inputs,
                Targets::Classes(&classes),
                T::ONE,
                &mut workspace,
                &mut tangents,
                &mut out,
            );
        });
    });
}

fn networks(criterion: &mut Criterion) {
    let widths = [64, 64, 32, 10];
    let single = Network::<f32>::dense(&widths, Activation::Tanh);
    passes(criterion, "f32", &single);
    let double = Network::<f64>::dense(&widths, Activation::Tanh);
    passes(criterion, "f64", &double);
    let (floor, affine) = (1e-5, true);
    let normalised = double.normalised(Normalisation { floor, affine }, false);
    passes(criterion, "f64, normalised", &normalised);
}

criterion_group!(benches, networks);
criterion_main!(benches);
