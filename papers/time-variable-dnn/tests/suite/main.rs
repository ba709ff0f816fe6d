//! Tests against the fact sheet's reference values, closed forms and finite differences.

mod measurements;
mod reference;

use harness_numerics::random::standard_normal;
use harness_testkit::near;
use harness_testkit::one::refuses_nonsense;
use kit_nets::Targets;
use kit_training::Examples;
use libm::{cos, pow, sin};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use time_variable_dnn::PAPER;
use time_variable_dnn::fractional::Factors;
use time_variable_dnn::network::{Kind, Layers, Network, Passes};
use time_variable_dnn::training::{StepSizes, Training};
use time_variable_dnn::waves::reflections;

const KINDS: [Kind; 3] = [Kind::Resnet, Kind::Fractional, Kind::Densenet];

fn seeded_rng(seed: u64) -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(seed)
}

fn factors(steps: &[f64], order: f64) -> Factors {
    let mut factors = Factors::default();
    factors.set(steps, order);
    factors
}

// ── Fractional steps ─────────────────────────────────────────────────────────────────────────────

#[test]
fn factors_of_the_past_have_their_reference_values() {
    let unequal = factors(&[0.2, 0.5, 0.1, 0.4], 0.5);
    near(
        &unequal.past,
        &[0.301_823_955_0, 0.370_483_873_1, 0.472_135_955_0],
        1e-10,
    );
    let equal = factors(&[0.7; 4], 0.3);
    near(
        &equal.past,
        &[0.481_346_541_6, 0.533_164_487_3, 0.624_504_792_7],
        1e-10,
    );
}

#[test]
fn factors_of_equal_steps_have_a_known_sum() {
    for (count, order) in [(2, 0.1), (9, 0.5), (40, 0.9)] {
        let sum: f64 = factors(&vec![0.3; count], order).past.iter().sum();
        near(&[sum], &[pow(count as f64, 1.0 - order) - 1.0], 1e-12);
    }
}

// ── Networks ─────────────────────────────────────────────────────────────────────────────────────

/// Returns the output of the fact sheet's small network and its gradient with respect to the step
/// sizes.
fn small_network(kind: Kind) -> Vec<f64> {
    let steps = vec![0.2, 0.5, 0.1];
    let mut network = Network::new((kind, 0.5), Layers::Plain, [2, 2, 1], steps);
    let mut parameters = vec![0.5, -0.3, 0.2, 0.8, 0.1, -0.1];
    let read = |state: usize| {
        if kind == Kind::Densenet {
            2 * (state + 1)
        } else {
            2
        }
    };
    for layer in 0..3 {
        let entry = |i: usize, j: usize| sin((1 + layer + 2 * i + 3 * j) as f64);
        parameters.extend((0..read(layer)).flat_map(|i| [entry(i, 0), entry(i, 1)]));
        parameters.extend([0.05; 2]);
    }
    parameters.extend((0..read(3)).map(|i| cos(i as f64)));
    parameters.push(0.1);
    network.parameters = parameters;
    let mut passes = Passes::default();
    network.forward(&[1.0, 0.5], &mut passes);
    network.backward(&[1.0], &mut passes);
    [passes.outputs, passes.step_slopes].concat()
}

#[test]
fn small_networks_have_their_reference_values() {
    let expected = [
        [
            0.943_256_498_6,
            0.413_704_271_1,
            0.336_461_690_0,
            0.209_741_793_7,
        ],
        [
            0.988_273_421_7,
            0.273_426_359_9,
            0.229_253_091_6,
            0.117_041_118_5,
        ],
        [
            0.531_635_391_9,
            0.398_672_755_2,
            -0.426_499_266_4,
            -0.021_722_302_8,
        ],
    ];
    for (kind, expected) in KINDS.into_iter().zip(expected) {
        near(&small_network(kind), &expected, 1e-9);
    }
}

fn example(kind: Kind, order: f64) -> (Network<f64>, Vec<f64>) {
    let steps = vec![0.3, 0.8, 0.1, 0.5];
    let mut network = Network::new((kind, order), Layers::Plain, [3, 4, 2], steps);
    network.draw(Layers::Plain, &mut seeded_rng(1));
    let draws = &mut seeded_rng(2);
    let inputs = (0..15).map(|_| standard_normal(draws)).collect();
    (network, inputs)
}

#[test]
fn gradients_are_those_of_differences() {
    let targets = Targets::Classes(&[0, 1, 1, 0, 1]);
    let loss = |network: &Network<f64>, inputs: &[f64]| {
        let mut passes = Passes::default();
        network.forward(inputs, &mut passes);
        targets.total(&mut passes.outputs, 2)
    };
    for kind in KINDS {
        let (network, inputs) = example(kind, 0.4);
        let mut passes = Passes::default();
        network.forward(&inputs, &mut passes);
        let mut derivatives = passes.outputs.clone();
        targets.loss_gradient(&mut derivatives, 2, 1.0);
        network.backward(&derivatives, &mut passes);
        let difference = |change: &dyn Fn(&mut Network<f64>, f64)| {
            let [more, less] = [1e-5, -1e-5].map(|size| {
                let mut moved = network.clone();
                change(&mut moved, size);
                loss(&moved, &inputs)
            });
            (more - less) / 2e-5
        };
        let parameters = 0..network.parameters.len();
        let in_parameters =
            parameters.map(|index| difference(&|moved, size| moved.parameters[index] += size));
        near(&passes.gradient, &in_parameters.collect::<Vec<_>>(), 1e-8);
        let in_steps = (0..4).map(|index| difference(&|moved, size| moved.steps[index] += size));
        near(&passes.step_slopes, &in_steps.collect::<Vec<_>>(), 1e-8);
    }
}

#[test]
fn order_one_is_a_resnet() {
    let [fractional, resnet] = [Kind::Fractional, Kind::Resnet].map(|kind| {
        let (network, inputs) = example(kind, 1.0);
        let mut passes = Passes::default();
        network.forward(&inputs, &mut passes);
        passes.outputs
    });
    near(&fractional, &resnet, 1e-12);
}

#[test]
fn steps_are_learned_as_their_names_say() {
    let (_, inputs) = example(Kind::Resnet, 0.5);
    let examples = Examples {
        width: 3,
        inputs: &inputs,
        targets: Targets::Classes(&[0, 1, 1, 0, 1]),
    };
    let learned = |step_sizes: StepSizes| {
        let mut network = example(Kind::Resnet, 0.5).0;
        network.steps = step_sizes.start(1.0, 4, &mut seeded_rng(4));
        let mut training = Training::new(network, step_sizes, examples, 2);
        let before = training.measure(examples)[0];
        let batches = &mut seeded_rng(3);
        (0..50).for_each(|_| training.epoch(0.01, batches));
        assert!(training.measure(examples)[0] < before, "{step_sizes:?}");
        training.network.steps
    };
    near(&learned(StepSizes::Fixed), &[0.25; 4], 0.0);
    near(&learned(StepSizes::FixedLarge), &[1.0; 4], 0.0);
    let shared = learned(StepSizes::Shared);
    near(&shared, &[shared[0]; 4], 1e-12);
    assert!((shared[0] - 0.25).abs() > 0.01, "{shared:?}");
    let kept = learned(StepSizes::SumKept);
    near(&[kept.iter().sum()], &[1.0], 1e-12);
    assert!((kept[0] - kept[1]).abs() > 0.01, "{kept:?}");
}

// ── Waves and experiments ────────────────────────────────────────────────────────────────────────

#[test]
fn reflections_have_their_reference_values() {
    let reflections = reflections(&[2.0, 3.0, 4.0, 5.0, 2.5, 1.8]);
    near(
        &reflections[0],
        &[-0.281_506_837_6, -0.275_718_235_7],
        1e-10,
    );
    near(
        &reflections[7],
        &[-0.231_002_507_6, -0.122_451_257_6],
        1e-10,
    );
}

#[test]
fn nonsense_is_refused_by_name() {
    refuses_nonsense(
        &PAPER,
        &[
            ("order", &[0.0, 1.0]),
            ("depth", &[0.0, 1.5, 1e4]),
            ("width", &[0.0, 1.5, 1e4]),
            ("examples", &[0.0, 1.5]),
            ("tests", &[0.0, 1.5]),
            ("batch", &[0.0, 1.5, 1e4]),
            ("problems", &[0.0, 1.5]),
            ("epochs", &[0.0, 1.5]),
            ("rate", &[0.0, -1.0]),
            ("step-rate", &[-1.0]),
            ("horizon", &[0.0, -1.0]),
        ],
    );
}
