//! The initialisation, the forward passes and the training steps. The parent suite tests the gradients.

use gnn_scm::autoencoder::Decoder;
use gnn_scm::graph::{Query, Shape};
use gnn_scm::law::Truth;
use gnn_scm::layer::{Layer, Parameters, Schedule};
use gnn_scm::maxmin::Model;
use harness_numerics::normal::normal_vector;
use harness_numerics::random::standard_normal;
use harness_testkit::near;

use super::{bernoulli, digits, layer_output, signed};
use crate::seeded_rng;

/// Returns the step sizes 0.05·cos²(πt/2T) and the weights λ = 10^(−1 − 2t/T) for T = 3.
fn three_steps() -> [[f64; 2]; 3] {
    [
        [0.05, 0.1],
        [0.0375, libm::cbrt(1e-5)],
        [0.0125, libm::cbrt(1e-7)],
    ]
}

#[test]
fn the_step_size_follows_a_cosine_and_lambda_decays_geometrically() {
    let mut schedule = Schedule::new(3);
    for expected in three_steps() {
        near(&schedule.advance(), &expected, 1e-15);
    }
}

#[test]
fn adam_weights_its_moments_by_0_9_and_0_99() {
    let mut parameters = Parameters::new(vec![0.7]);
    for (gradient, step_size) in [(2.0, 0.3), (-5.0, 0.2)] {
        parameters.gradient[0] += gradient;
        parameters.step(step_size);
    }

    let mean = (0.9 * 2.0 - 5.0) / 1.9;
    let variance: f64 = (0.99 * 4.0 + 25.0) / 1.99;
    let expected = 0.7 - 0.3 * 2.0 / (2.0 + 1e-8) - 0.2 * mean / (variance.sqrt() + 1e-8);
    near(&parameters.values, &[expected], 1e-12);
}

#[test]
fn a_layer_starts_with_the_requested_deviations() {
    let layer = Layer::new(&[vec![0.0; 3]], 4, [0.7, 0.2], &mut seeded_rng(1));

    // The first 12 draws are overwritten. Those of w, W and b follow.
    let rng = &mut seeded_rng(1);
    let [_, output, weights, bias] =
        [(12, 0.0), (4, 0.5), (12, 0.7), (4, 0.2)].map(|(count, deviation)| {
            (0..count)
                .map(|_| deviation * standard_normal(rng))
                .collect::<Vec<_>>()
        });
    near(
        &layer.parameters.values,
        &[weights, bias, output, vec![0.0]].concat(),
        1e-15,
    );
}

/// Returns the initial parameters of a layer with two units.
fn initial_layer(inputs: usize, deviations: [f64; 2], rng: &mut impl rand::Rng) -> Vec<f64> {
    Layer::new(&[vec![0.0; inputs]], 2, deviations, rng)
        .parameters
        .values
}

#[test]
fn each_node_of_a_model_reads_only_its_parents_and_its_confounders() {
    let query = Query::new(Shape::Napkin, false, true);
    let mut model = Model::new(&query, (3, 2), 1.0, 3, &mut seeded_rng(1));
    near(&model.logits.values, &[0.0; 6], 0.0);
    let priors = [0.2, 0.3, 0.5, 0.6, 0.1, 0.3];
    model.logits.values = priors.map(|p| libm::log(7.0 * p)).to_vec();

    let rng = &mut seeded_rng(1);
    let layers = [1, 7, 2, 5, 5].map(|inputs| initial_layer(inputs, [1.0; 2], rng));
    let mut expected = [0.0; 32];
    for (state, probability) in expected.iter_mut().enumerate() {
        let values = digits(state, 5);
        let [c, w, z, x] = [0, 1, 2, 3].map(|node| signed(values[node]));
        for (first, second) in (0..9).map(|levels| (levels / 3, levels % 3)) {
            let [u, v] =
                [first, second].map(|active| [0, 1, 2].map(|level| f64::from(level == active)));
            let inputs = [
                vec![0.0],
                [&[c][..], &u, &v].concat(),
                vec![w, c],
                [&[z, c][..], &u].concat(),
                [&[x, c][..], &v].concat(),
            ];
            let factors = (0..5)
                .map(|node| bernoulli(layer_output(&layers[node], &inputs[node], 2), values[node]));
            *probability += priors[first] * priors[3 + second] * factors.product::<f64>();
        }
    }
    near(&model.laws()[0].shares, &expected, 1e-12);
}

#[test]
fn a_step_updates_every_parameter_of_a_model() {
    let query = Query::new(Shape::Frontdoor, false, false);
    let target = Truth::draw(&query, &mut seeded_rng(1)).law;
    let mut model = Model::new(&query, (3, 2), -1.0, 3, &mut seeded_rng(2));

    let mut expected = model.clone();
    for [step_size, lambda] in three_steps() {
        model.step(&target);
        expected.differentiate(&target, lambda);
        expected.logits.step(step_size);
        for layer in &mut expected.layers {
            layer.parameters.step(step_size);
        }
    }
    near(&model.laws()[0].shares, &expected.laws()[0].shares, 1e-12);
}

#[test]
fn an_intervention_deletes_the_messages_into_x_in_both_layers_of_a_decoder() {
    let query = Query::new(Shape::Backdoor, false, false);
    let mut decoder = Decoder::new(&query, (3, 2), 1.0, 3, &mut seeded_rng(1));
    decoder.forward();

    // Z, X and Y have one, two and three senders, including themselves.
    let rng = &mut seeded_rng(1);
    let mut embeddings = Vec::new();
    let mut layers = Vec::new();
    for senders in 1..=3 {
        embeddings.push(normal_vector(rng, 1.0, senders * 3 * 2));
        layers.push(initial_layer(senders * 2, [0.5_f64.sqrt(), 0.3], rng));
    }

    for (distribution, into_x) in decoder.laws.iter().zip([vec![1, 0], vec![1]]) {
        let senders = [vec![0], into_x, vec![2, 0, 1]];
        let mut expected = [0.0; 8];
        for latents in (0..27).map(|code| [code % 3, code / 3 % 3, code / 9]) {
            let activation = |node: usize, unit: usize| {
                let received = senders[node].iter().zip(embeddings[node].chunks(6));
                libm::tanh(
                    received
                        .map(|(&sender, table)| table[2 * latents[sender] + unit])
                        .sum(),
                )
            };
            let p = [0, 1, 2].map(|node| {
                let messages = senders[node]
                    .iter()
                    .flat_map(|&sender| [activation(sender, 0), activation(sender, 1)]);
                let mut input: Vec<f64> = messages.collect();
                input.resize(2 * (node + 1), 0.0);
                layer_output(&layers[node], &input, 2)
            });

            for (state, probability) in expected.iter_mut().enumerate() {
                let factors = p
                    .iter()
                    .zip(digits(state, 3))
                    .map(|(&p, value)| bernoulli(p, value));
                *probability += factors.product::<f64>() / 27.0;
            }
        }
        near(&distribution.shares, &expected, 1e-12);
    }
}

#[test]
fn a_step_updates_both_layers_of_a_decoder_in_its_direction() {
    let query = Query::new(Shape::Backdoor, false, false);
    let truth = Truth::draw(&query, &mut seeded_rng(1));
    for with_trial in [false, true] {
        // Minimising the effect is maximising it with a negative weight.
        let [mut decoder, mut expected] = [-1.0, 1.0]
            .map(|direction| Decoder::new(&query, (3, 2), direction, 3, &mut seeded_rng(2)));
        for [step_size, lambda] in three_steps() {
            decoder.step(&truth, with_trial);

            // The second decoder restarts from new buffers, so that a leftover gradient would show.
            let mut fresh = Decoder::new(&query, (3, 2), 1.0, 3, &mut seeded_rng(2));
            for node in 0..3 {
                fresh.first[node].tables = expected.first[node].tables.clone();
                fresh.second[node].parameters = expected.second[node].parameters.clone();
            }
            expected = fresh;
            expected.differentiate(&truth, with_trial, -lambda);
            for node in 0..3 {
                expected.first[node].tables.step(step_size);
                expected.second[node].parameters.step(step_size);
            }
        }

        decoder.forward();
        expected.forward();
        near(&decoder.laws[0].shares, &expected.laws[0].shares, 1e-12);
    }
}

#[test]
fn a_models_gradient_does_not_depend_on_the_previous_one() {
    let query = Query::new(Shape::Bow, false, false);
    let target = Truth::draw(&query, &mut seeded_rng(1)).law;
    let mut model = Model::new(&query, (3, 2), 1.0, 3, &mut seeded_rng(2));

    let [first, second] = [(); 2].map(|()| {
        model.logits.gradient.fill(0.0);
        model.layers[1].parameters.gradient.fill(0.0);
        model.differentiate(&target, 0.3);
        [
            &model.logits.gradient[..],
            &model.layers[1].parameters.gradient,
        ]
        .concat()
    });
    near(&second, &first, 0.0);
}
