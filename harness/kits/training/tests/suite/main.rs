//! Tests that sampling is uniform and that mini-batch gradients are means over examples.

use harness_numerics::normal::normal_vector;
use harness_scheduler::Datasets;
use harness_testkit::conformance::datasets_folder;
use kit_nets::{Activation, Network, Targets, Workspace};
use kit_optimisers::descend;
use kit_training::{Batch, Batches, Examples, Training, digits};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

fn seeded_rng() -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(3)
}

#[test]
fn an_epoch_has_every_row_once_and_drops_less_than_a_batch() {
    let (mut batches, mut rng) = (Batches::of_epochs(11, 3), seeded_rng());
    let mut epochs = Vec::new();
    for _ in 0..2 {
        assert!(batches.is_at_start());
        let mut rows = Vec::new();
        for _ in 0..3 {
            rows.extend_from_slice(batches.draw(&mut rng));
        }
        epochs.push(rows);
    }
    assert!(batches.is_at_start());
    assert_ne!(epochs[0], epochs[1]);
    for mut rows in epochs {
        rows.sort_unstable();
        rows.dedup();
        assert_eq!(rows.len(), 9);
    }
    let mut all = Batches::of_epochs(4, 4).draw(&mut rng).to_vec();
    all.sort_unstable();
    assert_eq!(all, [0, 1, 2, 3]);
}

#[test]
fn replaced_rows_are_uniform_and_independent() {
    let (mut batches, mut rng) = (Batches::with_replacement(4, 2), seeded_rng());
    let mut counts = [0.0; 16];
    for _ in 0..16_000 {
        let rows = batches.draw(&mut rng);
        counts[(4 * rows[0] + rows[1]) as usize] += 1.0;
    }
    // χ² with 15 degrees of freedom exceeds 37.7 with probability 0.001.
    let squares = counts.map(|count: f64| (count - 1000.0) * (count - 1000.0) / 1000.0);
    assert!(squares.iter().sum::<f64>() < 37.7, "{counts:?}");
}

#[test]
fn a_gradient_is_the_mean_over_the_batch() {
    let network = Network::dense(&[3, 4, 2], Activation::Tanh);
    let parameters = normal_vector(&mut seeded_rng(), 1.0, network.parameters());
    let inputs = normal_vector(&mut seeded_rng(), 1.0, 3 * 8);
    let values = normal_vector(&mut seeded_rng(), 1.0, 2 * 8);
    let classes = [0, 1, 1, 0, 1, 0, 0, 1];
    for targets in [Targets::Classes(&classes), Targets::Values(&values)] {
        let examples = Examples {
            width: 3,
            inputs: &inputs,
            targets,
        };
        let (mut workspace, mut single) = (Workspace::default(), Vec::new());
        network.sample_gradients(&parameters, &inputs, targets, &mut workspace, &mut single);
        for batches in [Batches::of_epochs(8, 3), Batches::with_replacement(8, 5)] {
            let mut training = Training::new(&network, examples, batches.clone());
            let (mut own, mut same, mut batches) = (seeded_rng(), seeded_rng(), batches);
            for _ in 0..5 {
                let found = training.gradient(&parameters, &mut own);
                let rows = batches.draw(&mut same);
                for (index, found) in found.iter().enumerate() {
                    let derivatives = rows.iter().map(|row| {
                        let start = *row as usize * network.parameters();
                        single[start + index]
                    });
                    let mean = derivatives.sum::<f64>() / rows.len() as f64;
                    assert!((found - mean).abs() < 1e-14, "{found} is not {mean}");
                }
            }
        }
    }
}

#[test]
fn a_line_is_learnt_in_single_precision() {
    // y = 2x − 1 without noise: every batch has its minimum at the same parameters.
    let network = Network::dense(&[1, 1], Activation::Identity);
    let inputs: Vec<f32> = (0..20).map(|k| 0.1 * k as f32 - 1.0).collect();
    let values: Vec<f32> = inputs.iter().map(|x| 2.0 * x - 1.0).collect();
    let examples = Examples {
        width: 1,
        inputs: &inputs,
        targets: Targets::Values(&values),
    };
    let (mut parameters, mut rng) = (vec![0.0; 2], seeded_rng());
    let mut training = Training::new(&network, examples, Batches::of_epochs(20, 6));
    for _ in 0..500 {
        let gradient = training.gradient(&parameters, &mut rng);
        descend(0.5, &mut parameters, gradient);
    }
    assert!((parameters[0] - 2.0).abs() < 1e-5 && (parameters[1] + 1.0).abs() < 1e-5);
    network.forward(&parameters, &inputs, &mut training.workspace);
    assert!(examples.mean_loss(&mut training.workspace) < 1e-10);
    assert!(examples.accuracy(&training.workspace).is_nan());
}

#[test]
fn digits_are_split_in_random_order() {
    let data = Datasets::new(datasets_folder()).load("digits");
    let data = data.expect("the data are committed");
    let [first, others] = digits(&data, 1400, &mut seeded_rng());
    assert_eq!((first.rows(), others.rows(), first.width), (1400, 397, 64));
    let max = first.inputs.iter().copied().fold(0.0, f64::max);
    assert_eq!(max.to_bits(), 1.0_f64.to_bits());
    // 178 of the 1797 digits are zeros. The unshuffled file starts with the classes in order.
    let zeros = |classes: &[u32]| classes.iter().filter(|class| **class == 0).count();
    assert_eq!(zeros(&first.classes) + zeros(&others.classes), 178);
    assert!(first.classes[..10] != [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);

    // With zero weights all classes are equally likely, and the first is predicted.
    let network = Network::dense(&[64, 10], Activation::Identity);
    let (nothing, mut workspace) = (vec![0.0; 650], Workspace::default());
    let mut batch = Batch::default();
    batch.gather((&others).into(), &[3, 1, 4, 1, 5]);
    let examples = batch.examples();
    network.forward(&nothing, examples.inputs, &mut workspace);
    let chosen = [3, 1, 4, 1, 5].map(|row| others.classes[row]);
    let fraction = zeros(&chosen) as f64 / 5.0;
    assert!((examples.accuracy(&workspace) - fraction).abs() < 1e-15);
    assert!((examples.mean_loss(&mut workspace) - std::f64::consts::LN_10).abs() < 1e-14);
}
