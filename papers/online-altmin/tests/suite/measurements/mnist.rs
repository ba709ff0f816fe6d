//! The runners `mnist-epochs` and `figure-1`, against training in double precision on undivided batches.

use harness_numerics::random::shuffle;
use kit_optimisers::{Adam, Betas, descend};
use kit_tables::shuffled;
use online_altmin::altmin::CodeSteps;
use online_altmin::memory::Memory;
use online_altmin::network::{Network, Pass, Start, Units};

use super::images::{CLASSES, Images, Mnist, PIXELS};

const WIDTH: usize = 6;

/// One batch of 200 and a partial one.
const EXAMPLES: usize = 270;

#[derive(Clone, Copy)]
enum Rule {
    /// AM-Adam with the released code steps for this batch size.
    AmAdam(usize),
    AmMem,
    Frozen,
    Adam,
    Sgd,
}

struct Learner {
    network: Network<f64>,
    adam: Adam<f64>,
    memories: [Memory<f64>; 2],
}

impl Learner {
    fn new(mnist: &Mnist) -> Self {
        let widths = vec![PIXELS, WIDTH, WIDTH, CLASSES];
        let network = Network::random(
            widths,
            Units::Relu,
            Start::Uniform,
            &mut mnist.cells.stream("weights"),
        );
        Self {
            adam: Adam::new(network.parameters.len(), 0.0, Betas::DEFAULT, 1e-8),
            memories: [(PIXELS, WIDTH), (WIDTH, WIDTH)].map(Memory::new),
            network,
        }
    }

    fn update(&mut self, rule: Rule, step_size: f64, batch: &Images<f64>) {
        let network = &mut self.network;
        let mut pass = Pass::default();
        match rule {
            Rule::AmAdam(size) => {
                pass.alternate(network, batch.examples(), CodeSteps::released(size, WIDTH));
            }
            Rule::AmMem => pass.alternate(network, batch.examples(), CodeSteps::FULL),
            Rule::Frozen | Rule::Adam | Rule::Sgd => pass.backpropagate(network, batch.examples()),
        }

        if matches!(rule, Rule::AmMem | Rule::Frozen) {
            pass.gradient[..(PIXELS + WIDTH) * WIDTH].fill(0.0);
        }
        if matches!(rule, Rule::Sgd) {
            descend(step_size, &mut network.parameters, &pass.gradient);
        } else {
            self.adam.set_step_size(step_size);
            self.adam.begin();
            self.adam
                .update_as_printed(0, &mut network.parameters, &pass.gradient);
        }

        if matches!(rule, Rule::AmMem) {
            for (layer, inputs) in [(0, &batch.inputs), (1, &pass.layers[0].values)] {
                let range = network.place(layer);
                self.memories[layer].add(inputs, &pass.layers[layer].codes);
                self.memories[layer].sweep(&mut network.parameters[range]);
            }
        }
    }
}

fn assert_matches(mnist: &Mnist, method: &str, rule: Rule, batch_size: usize, held_out: &str) {
    let axes = format!(
        "method={method} width={WIDTH} examples={EXAMPLES} step-size=0.04 half-life=2 held-out={held_out}"
    );
    let metrics = mnist.cells.run("mnist-epochs", &axes, &[1, 2, 3, 4, 5]);
    let held_out = mnist.held_out(held_out);

    let mut learner = Learner::new(mnist);
    let rng = &mut mnist.cells.stream("order");
    let subset = &mut shuffled(Mnist::TRAINING_IMAGES, rng)[..EXAMPLES];
    for (epoch, step_size) in (1..).zip([0.04, 0.04, 0.02, 0.02, 0.01]) {
        shuffle(rng, subset);
        for batch in subset.chunks(batch_size) {
            learner.update(rule, step_size, &mnist.select(batch));
        }

        let score = held_out.score(&learner.network);
        metrics.assert_at(epoch, "loss", score.loss);
        metrics.assert_at(epoch, "accuracy", score.accuracy);
    }
}

#[test]
fn online_methods_take_batches_of_200_and_halve_their_step_size() {
    let mnist = Mnist::new();
    for (method, rule) in [
        ("sgd", Rule::Sgd),
        ("adam", Rule::Adam),
        ("frozen", Rule::Frozen),
        ("altmin-memory", Rule::AmMem),
        ("altmin", Rule::AmAdam(200)),
    ] {
        assert_matches(&mnist, method, rule, 200, "test");
    }
}

#[test]
fn offline_methods_take_one_step_per_epoch() {
    let mnist = Mnist::new();
    for (method, rule) in [
        ("altmin-offline", Rule::AmAdam(200)),
        ("altmin-offline-released", Rule::AmAdam(EXAMPLES)),
    ] {
        assert_matches(&mnist, method, rule, EXAMPLES, "test");
    }
}

#[test]
fn validation_images_lie_between_the_training_and_test_images() {
    assert_matches(&Mnist::new(), "adam", Rule::Adam, 200, "validation");
}

#[test]
fn figure_1_is_scored_on_the_test_images_after_each_batch() {
    let mnist = Mnist::new();
    for (method, rule) in [
        ("sgd", Rule::Sgd),
        ("adam", Rule::Adam),
        ("frozen", Rule::Frozen),
        ("altmin", Rule::AmAdam(200)),
    ] {
        let axes = format!("method={method} width={WIDTH} step-size=0.04");
        let metrics = mnist.cells.run("figure-1", &axes, &[1, 2, 3]);

        let mut learner = Learner::new(&mnist);
        let order = shuffled(Mnist::TRAINING_IMAGES, &mut mnist.cells.stream("order"));
        for (step, batch) in (1..=3).zip(order.chunks(200)) {
            learner.update(rule, 0.04, &mnist.select(batch));
            let score = mnist.held_out("test").score(&learner.network);
            metrics.assert_at(step, "loss", score.loss);
            metrics.assert_at(step, "accuracy", score.accuracy);
        }
    }
}
