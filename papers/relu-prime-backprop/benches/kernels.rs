//! Cost of a training step.

use harness_tools::criterion::{Criterion, Throughput, criterion_group, criterion_main};
use kit_nets::Targets;
use kit_training::{Batch, Batches, Examples};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use relu_prime_backprop::arithmetic::{Arithmetic, Bits, FewBits};
use relu_prime_backprop::draws::{Draw, Pixels};
use relu_prime_backprop::network::{AtZero, BATCH, Model, Rule, task};

fn training(criterion: &mut Criterion) {
    let mut rng = ChaCha8Rng::seed_from_u64(2);
    let examples = task(1000, Pixels::Grey, &mut rng);
    let few = Bits::try_from(10.0)
        .map(FewBits::<f32>::new)
        .expect("possible");
    let inputs = few.kept_all(&examples.inputs);
    let examples = Examples {
        width: examples.width,
        inputs: &inputs,
        targets: Targets::Classes(&examples.classes),
    };
    let mut model = Model::new(few, examples.width, false);
    let parameters = few.kept_all(&Draw::Fine.parameters(&model.shape, &mut rng));
    let mut batch = Batch::default();
    let mut batches = Batches::with_replacement(examples.rows(), BATCH);
    let at_zero = AtZero::all(Rule::Chain, 0.0);
    let mut group = criterion.benchmark_group("relu-prime-backprop/gradient, per example");
    group.throughput(Throughput::Elements(BATCH as u64));
    group.bench_function("64", |it| {
        it.iter(|| {
            batch.gather(examples, batches.draw(&mut rng));
            let batch = batch.examples();
            model.forward(&parameters, batch.inputs);
            model.backward(batch.targets, &at_zero)[0]
        });
    });
    group.finish();
}

criterion_group!(benches, training);
criterion_main!(benches);
