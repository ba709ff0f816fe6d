//! Twin runs and digit classifiers. The backward pass has its own reference values, and is reused.

use harness_numerics::kernels::norm;
use harness_numerics::normal::normal_vector;
use harness_numerics::random::uniform_below;
use harness_numerics::real::Real;
use harness_testkit::{Cells, conformance, near};
use kit_nets::loss::argmax;
use kit_nets::{Activation, Network, Targets, Workspace};
use kit_optimisers::{Adam, Betas, descend};
use kit_tables::{Labelled, Moments};
use kit_training::{Batches, Examples, digits};
use rand_chacha::ChaCha8Rng;
use relu_prime_backprop::PAPER;
use relu_prime_backprop::arithmetic::{Arithmetic, Bits, Double, FewBits};
use relu_prime_backprop::draws::{Draw, Pixels};
use relu_prime_backprop::network::{AtZero, Model, Rule, task};

use super::zeros::pre_activations;

const STEPS: u32 = 3;

fn few_bits<T: Real>(bits: f64) -> FewBits<T> {
    FewBits::new(Bits::try_from(bits).expect("a precision"))
}

#[derive(Clone)]
struct Learner<A: Arithmetic> {
    arithmetic: A,
    model: Model<A>,
    parameters: Vec<A::Number>,
    batches: ChaCha8Rng,
}

impl<A: Arithmetic> Learner<A> {
    fn new(arithmetic: A, model: Model<A>, start: &mut ChaCha8Rng, batches: ChaCha8Rng) -> Self {
        let parameters = Draw::Fine
            .parameters(&model.shape, start)
            .into_iter()
            .map(A::Number::from_f64)
            .collect();
        Self {
            arithmetic,
            model,
            parameters,
            batches,
        }
    }

    /// Returns the gradient on the next batch.
    fn gradient(&mut self, data: &Labelled, at_zero: &AtZero<A::Number>) -> Vec<A::Number> {
        let batch = data.select(Batches::with_replacement(data.rows(), 64).draw(&mut self.batches));
        self.model
            .forward(&self.parameters, &self.arithmetic.kept_all(&batch.inputs));
        self.model
            .backward(Targets::Classes(&batch.classes), at_zero)
            .to_vec()
    }

    fn accuracy(&mut self, data: &Labelled) -> f64 {
        let examples = Examples {
            width: data.width,
            inputs: &self.arithmetic.kept_all(&data.inputs),
            targets: Targets::Classes(&data.classes),
        };
        self.model.accuracy(&self.parameters, examples)
    }
}

#[test]
fn a_teacher_labels_centred_images_by_centred_scores() {
    let mut rng = Cells::new(&PAPER).stream("data");
    let data = task(60, Pixels::Grey, &mut rng.clone());

    let teacher = Network::dense(&[16, 24, 10], Activation::Relu { slope_at_zero: 0.0 });
    let mut parameters = vec![0.0; teacher.parameters()];
    for ranges in teacher.parameter_ranges() {
        parameters[ranges.weights.clone()].copy_from_slice(&normal_vector(
            &mut rng,
            1.0,
            ranges.weights.len(),
        ));
    }
    let mut levels = [0; 60 * 16];
    Pixels::Grey.draw(&mut rng, &mut levels);
    let pixels = levels.map(|level| f64::from(level) / 255.0);
    near(&data.inputs, &pixels, 0.0);

    let mut workspace = Workspace::default();
    teacher.forward(
        &parameters,
        &pixels.map(|pixel| pixel - 0.5),
        &mut workspace,
    );
    let mut scores = workspace.values(1).to_vec();
    Moments::of(10, scores.chunks(10)).centre(&mut scores);
    assert!(
        scores
            .chunks(10)
            .map(|row| argmax(row) as u32)
            .eq(data.classes)
    );
}

#[test]
fn the_model_rounds_its_weights_and_every_operation() {
    let mut rng = Cells::new(&PAPER).stream("data");
    let format = few_bits::<f64>(6.0);
    let mut data = task(8, Pixels::Grey, &mut rng);
    data.inputs = format.kept_all(&data.inputs);
    let mut model = Model::new(format, 16, false);
    let parameters = Draw::Fine.parameters(&model.shape, &mut rng);

    let mut hidden = Vec::new();
    for row in 0..8 {
        let layers = pre_activations(&model.shape, &parameters, data.row(row), format);
        hidden.extend_from_slice(&layers[1]);
        // The first three labels differ from the prediction.
        data.classes[row] = (argmax(&layers[2]) as u32 + u32::from(row < 3)) % 10;
    }

    near(
        &[model.accuracy(&parameters, Examples::from(&data))],
        &[5.0 / 8.0],
        0.0,
    );
    near(&model.arguments[1], &hidden, 0.0);
}

/// Trains two separate networks until they differ, and compares the means over two such pairs.
/// Returns the mean distance.
fn assert_twins<A: Arithmetic>(arithmetic: A, bits: u32, other: &str, max_steps: u32) -> f64 {
    let cells = Cells::new(&PAPER);
    let [mut steps, mut distance, mut zeros, mut accuracy] = [0.0; 4];

    for pair in ["pair=0", "pair=1"] {
        let [mut rng, mut start, batches] =
            ["data", "start", "batches"].map(|label| cells.substream(label, pair));
        let data = task(70, Pixels::Grey, &mut rng);
        let first = Learner::new(
            arithmetic,
            Model::new(arithmetic, 16, false),
            &mut start,
            batches,
        );
        let mut twins = [first.clone(), first];
        let mut rules = [0.0, 1.0].map(|s| AtZero::all(Rule::Chain, s));
        if other == "program" {
            let coin = || A::Number::from_f64([1.0, 0.5][uniform_below(&mut start, 2) as usize]);
            rules[1].slopes.as_flattened_mut().fill_with(coin);
        }

        for _ in 0..max_steps {
            for (twin, rule) in twins.iter_mut().zip(&rules) {
                let gradient = twin.gradient(&data, rule);
                descend(A::Number::from_f64(0.1), &mut twin.parameters, &gradient);
            }
            steps += 0.5;
            if twins[0].parameters != twins[1].parameters {
                break;
            }
        }

        let pairs = twins[0].parameters.iter().zip(&twins[1].parameters);
        distance += norm(
            &pairs
                .map(|(a, b)| a.to_f64() - b.to_f64())
                .collect::<Vec<_>>(),
        ) / 2.0;
        zeros += twins[0].model.zeros() as f64 / 2.0;
        accuracy += twins[0].accuracy(&data) / 2.0;
    }

    let axes =
        format!("other={other} bits={bits} draw=fine pairs=2 examples=70 most-steps={max_steps}");
    let metrics = cells.run("twins", &axes, &[]);
    metrics.assert("distance", distance);
    metrics.assert("zeros", zeros);
    metrics.assert("accuracy", accuracy);
    // A step computes 2¹² pre-activations.
    metrics.assert("doublings", 12.0 + libm::log2(steps));
    distance
}

#[test]
fn twins_separate_in_low_precision_only() {
    assert!(assert_twins(Double, 53, "slope", 3) == 0.0);
    assert!(assert_twins(few_bits::<f64>(12.0), 12, "slope", 30) > 0.0);
    assert!(assert_twins(few_bits::<f32>(7.0), 7, "program", 3) > 0.0);
}

#[test]
fn the_drop_in_test_accuracy_is_relative_to_the_same_run_with_slope_zero() {
    let mut data = conformance::dataset("digits");
    data.rows = 1101;
    data.values.truncate(data.rows * data.columns);
    let cells = Cells::new(&PAPER).with_dataset(data.clone());
    let [training, test] = digits(&data, 1000, &mut cells.stream("data"));

    // With five bits there are many zeros, whose number reacts to any change of the run.
    let train = |method, factor: f64, rule, s| {
        let format = few_bits::<f32>(5.0);
        let model = Model::new(format, 64, method == "batch-norm");
        let mut learner = Learner::new(
            format,
            model,
            &mut cells.stream("start"),
            cells.stream("batches"),
        );
        let mut adam = Adam::new(
            learner.parameters.len(),
            0.003 * factor,
            Betas::DEFAULT,
            1e-8,
        );
        let mut zeros = 0.0;
        for _ in 0..STEPS {
            let gradient = learner.gradient(&training, &AtZero::all(rule, s));
            zeros += learner.model.zeros() as f64;
            if method == "adam" {
                adam.begin();
                adam.update(0, &mut learner.parameters, &gradient);
            } else {
                descend((0.1 * factor) as f32, &mut learner.parameters, &gradient);
            }
        }
        (learner.accuracy(&test), zeros)
    };

    let mut has_drop = false;
    for (method, factor, rule, s, rest) in [
        ("sgd", 1.0, Rule::Chain, 0.0, "rule=chain"),
        ("sgd", 8.0, Rule::Chain, 1.0, "rule=chain step-factor=8"),
        (
            "adam",
            3.0,
            Rule::Published,
            0.5,
            "rule=published step-factor=3",
        ),
        ("batch-norm", 1.0, Rule::Chain, -2.0, "rule=chain"),
    ] {
        let (accuracy, zeros) = train(method, factor, rule, s);
        let (baseline, _) = train(method, factor, rule, 0.0);
        has_drop |= baseline > accuracy;

        let axes = format!("method={method} bits=5 steps={STEPS} slope-at-zero={s} {rest}");
        let metrics = cells.run("accuracy", &axes, &[]);
        metrics.assert("accuracy", accuracy);
        metrics.assert("drop", baseline - accuracy);
        metrics.assert("zeros", zeros);
    }
    assert!(has_drop);
}
