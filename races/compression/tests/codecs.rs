//! The decoded messages against closed forms and the papers' own implementations.

use co3_compression::co3::{Co3, Design};
use compression::baselines::{CO3, DENSE, ONE_BIT, POWER_SGD, QSGD, TOP_K};
use compression::{Codec, Parameter, Problem, Settings};
use harness_numerics::kernels::axpy;
use harness_numerics::normal::normal_vector;
use harness_testkit::near;
use kit_race::seeded;
use sparsified_sgd::fast::compressors::{Compressor as _, Message, Quantised};

/// Sends gradients through a codec, and returns each message's length with the decoded vector.
fn transmit(
    codec: Codec,
    shapes: &[&[usize]],
    bytes_per_step: u64,
    gradients: &[Vec<f64>],
) -> Vec<(usize, Vec<f64>)> {
    let problem = Problem {
        shapes: shapes.iter().map(|shape| shape.to_vec()).collect(),
        nodes: 1,
        node: 0,
        budget: 10 * bytes_per_step,
        steps: 10,
        seed: 5,
    };
    let tune = [Parameter::log("levels", 1.0, 16.0)];
    let settings = Settings::new(&tune, vec![7.0]);
    let mut encoder = (codec.encoder)(&problem, &settings);
    let mut decoder = (codec.decoder)(&problem, &settings);
    let send = |gradient: &Vec<f64>| {
        let (mut message, mut out) = (Vec::new(), vec![0.0; gradient.len()]);
        encoder.encode(gradient, &mut message).expect("built in");
        decoder.decode(0, &message, &mut out).expect("built in");
        (message.len(), out)
    };
    gradients.iter().map(send).collect()
}

fn random_gradients(count: usize, dimension: usize) -> Vec<Vec<f64>> {
    let mut rng = seeded(1, 0);
    (0..count)
        .map(|_| normal_vector(&mut rng, 1.0, dimension))
        .collect()
}

#[test]
fn top_k_sends_the_signs_of_the_largest_entries_and_feeds_back_the_rest() {
    let padded = |values: [f64; 4]| [&values[..], &[0.0; 28]].concat();
    // Four bytes hold the scale and two entries.
    let gradients = [padded([1.5, -4.0, 2.0, 0.5]), padded([1.0, 0.0, -0.5, 0.0])];
    let sent = transmit(TOP_K, &[&[32]], 4, &gradients);
    assert_eq!(sent[0], (4, padded([0.0, -3.0, 3.0, 0.0])));
    assert_eq!(sent[1], (4, padded([2.0, 0.0, -2.0, 0.0])));
}

#[test]
fn top_k_and_power_sgd_use_most_of_a_budget_and_no_more() {
    let gradients = random_gradients(5, 1230);
    for (codec, budgets) in [
        (TOP_K, [10, 150, 400, 1000]),
        (POWER_SGD, [150, 300, 600, 1000]),
    ] {
        for bytes in budgets {
            for (length, _) in transmit(codec, &[&[40, 30], &[30]], bytes, &gradients) {
                assert!(
                    (bytes * 3 / 4..=bytes).contains(&(length as u64)),
                    "{length} of {bytes}"
                );
            }
        }
    }
}

#[test]
fn one_bit_sends_the_means_of_both_signs() {
    let sent = transmit(
        ONE_BIT,
        &[&[4]],
        0,
        &[vec![1.0, -3.0, 2.0, -1.0], vec![0.0; 4]],
    );
    assert_eq!(
        sent,
        [
            (5, vec![1.5, -2.0, 1.5, -2.0]),
            (5, vec![-0.75, -0.75, 0.75, 0.75])
        ]
    );
}

#[test]
fn qsgd_is_the_papers_quantiser_with_levels_up_to_the_largest_magnitude() {
    // The ℓ2 norm is 3 times the largest magnitude, so 7 levels become 21.
    let mut gradient = vec![0.5; 33];
    gradient[4] = -1.0;
    let (mut quantiser, mut rng) = (Quantised::new(21), seeded(5, 0));
    for (_, decoded) in transmit(QSGD, &[&[33]], 0, &vec![gradient.clone(); 3]) {
        let (mut message, mut expected) = (Message::default(), vec![0.0; 33]);
        quantiser.compress(&gradient, &mut rng, &mut message);
        message.add_to(1.0, &gradient, &mut expected);
        // The spacing is rounded to bfloat16.
        near(&decoded, &expected, 4e-3);
    }
}

#[test]
fn co3_decodes_to_the_papers_method_at_its_code_length() {
    let gradients = random_gradients(4, 330);
    let mut reference = Co3::new(Design::Own, 0.7, 1, &[300, 30]);
    for (gradient, (length, decoded)) in
        gradients
            .iter()
            .zip(transmit(CO3, &[&[10, 30], &[30]], 0, &gradients))
    {
        let mut expected = vec![0.0; 330];
        reference.exchange(gradient, &mut expected);
        near(&decoded, &expected, 1e-5);
        let bits = 2 * 32 + 11 * 4 + (330.0 * reference.code_length()).round() as usize;
        assert_eq!(length, bits.div_ceil(8));
    }
}

#[test]
fn power_sgd_recovers_a_rank_two_matrix_and_loses_nothing_over_time() {
    let gradient = vec![1.0, 2.0, -2.0, 0.5, -1.0, 3.0, 0.25, 2.0];
    let sent = transmit(
        POWER_SGD,
        &[&[2, 3], &[2]],
        100,
        std::slice::from_ref(&gradient),
    );
    assert_eq!(sent[0].0, 2 * (4 + 5) + 4);
    near(&sent[0].1, &gradient, 0.03);

    let mut gradients = random_gradients(1, 12);
    gradients.resize(40, vec![0.0; 12]);
    let mut total = vec![0.0; 12];
    for (_, decoded) in transmit(POWER_SGD, &[&[3, 4]], 0, &gradients) {
        axpy(1.0, &decoded, &mut total);
    }
    near(&total, &gradients[0], 1e-6);
}

#[test]
fn a_zero_gradient_decodes_to_zero() {
    for codec in [CO3, DENSE, ONE_BIT, POWER_SGD, QSGD, TOP_K] {
        for (_, decoded) in transmit(codec, &[&[3, 4], &[1]], 8, &vec![vec![0.0; 13]; 2]) {
            near(&decoded, &[0.0; 13], 0.0);
        }
    }
}
