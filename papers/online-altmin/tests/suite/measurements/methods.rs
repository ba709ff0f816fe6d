//! The update rules, activations and initialisations on which the other tests rely.

use harness_numerics::random::{standard_normal, unit};
use harness_testkit::near;
use kit_optimisers::{Adam, Betas};
use libm::cosh;
use online_altmin::altmin::CodeSteps;
use online_altmin::network::{Layer, Network, Pass, Start, Units};
use online_altmin::training::{Method, Training};

use crate::{BATCH, alternated, seeded_rng, small_network};

const STEP_SIZE: f64 = 0.03;

/// The parameters of [`small_network`], and those among them that belong to hidden layers.
const PARAMETERS: usize = 23;
const HIDDEN: usize = 15;

/// Compares three steps of a method with `update(parameters, gradient)`. Without code steps, it backpropagates.
fn assert_follows(
    method: Method,
    steps: Option<CodeSteps>,
    mut update: impl FnMut(&mut [f64], &[f64]),
) {
    let mut network = small_network(Units::Tanh);
    let mut training = Training::new(network.clone(), method, STEP_SIZE);
    for _ in 0..3 {
        // A new pass cannot inherit anything from the previous batch.
        let mut pass = Pass::default();
        match steps {
            Some(steps) => pass.alternate(&network, BATCH, steps),
            None => pass.backpropagate(&network, BATCH),
        }
        update(&mut network.parameters, &pass.gradient);

        training.update(BATCH);
        near(&training.network.parameters, &network.parameters, 1e-12);
    }
}

#[test]
fn adam_gets_the_gradient_and_the_layers_of_each_method() {
    for (method, steps, first) in [
        (Method::Altmin, Some(CodeSteps::RELEASED), 0),
        (Method::AltminFull, Some(CodeSteps::FULL), 0),
        (Method::OfflineSteps, Some(CodeSteps::FULL), 0),
        (Method::Adam, None, 0),
        (Method::Frozen, None, HIDDEN),
    ] {
        let mut adam = Adam::new(PARAMETERS, STEP_SIZE, Betas::DEFAULT, 1e-8);
        assert_follows(method, steps, |parameters, gradient| {
            adam.begin();
            adam.update_as_printed(0, &mut parameters[first..], &gradient[first..]);
        });
    }
}

#[test]
fn the_variants_of_sgd_have_their_momentum_and_hidden_step_sizes() {
    for (method, steps, momentum, hidden_factor) in [
        (Method::Sgd, None, 0.0, 1.0),
        (Method::Sgd3, None, 0.0, 3.0),
        (Method::Sgd10, None, 0.0, 10.0),
        (Method::Momentum, None, 0.9, 1.0),
        // Half the sum of three squares is 1.5 times their mean.
        (Method::AltminPlain, Some(CodeSteps::FULL), 0.0, 1.5),
    ] {
        let mut velocity = [0.0; PARAMETERS];
        assert_follows(method, steps, |parameters, gradient| {
            for i in 0..PARAMETERS {
                let factor = if i < HIDDEN { hidden_factor } else { 1.0 };
                velocity[i] = momentum * velocity[i] + gradient[i];
                parameters[i] -= STEP_SIZE * factor * velocity[i];
            }
        });
    }
}

#[test]
fn the_exact_offline_method_solves_every_hidden_layer_and_takes_ten_output_steps() {
    let mut network = small_network(Units::Tanh);
    let mut training = Training::new(network.clone(), Method::OfflineExact, STEP_SIZE);
    training.update(BATCH);
    let solved = &training.network;

    // At the solution, the ridge penalty cancels the gradient of half the squared error.
    let mut pass = alternated(Units::Tanh, CodeSteps::FULL);
    pass.fit(solved, BATCH, 0);
    pass.fit(solved, BATCH, 1);
    for i in 0..HIDDEN {
        let change = solved.parameters[i] - network.parameters[i];
        near(&[1.5 * pass.gradient[i]], &[-0.01 * change], 1e-12);
    }

    let mut adam = Adam::new(PARAMETERS, STEP_SIZE, Betas::DEFAULT, 1e-8);
    for _ in 0..10 {
        pass.fit(&network, BATCH, 2);
        adam.begin();
        adam.update_as_printed(
            0,
            &mut network.parameters[HIDDEN..],
            &pass.gradient[HIDDEN..],
        );
    }
    near(
        &solved.parameters[HIDDEN..],
        &network.parameters[HIDDEN..],
        1e-12,
    );
}

#[test]
fn step_activations_are_signs_with_the_derivative_of_tanh() {
    let codes = [-1.3, 0.0, 0.02, 0.7];
    let surrogate = codes.map(|z| 1.0 / (cosh(z) * cosh(z)));
    for (units, values, derivatives) in [
        (Units::Step, [-1.0, -1.0, 1.0, 1.0], surrogate),
        (Units::Relu, [0.0, 0.0, 0.02, 0.7], [0.0, 0.0, 1.0, 1.0]),
    ] {
        let mut layer = Layer {
            codes: codes.to_vec(),
            ..Layer::default()
        };
        layer.activate(units);
        near(&layer.values, &values, 0.0);
        near(&layer.slopes, &derivatives, 1e-12);
    }
}

#[test]
fn initial_parameters_are_divided_by_the_root_of_the_fan_in() {
    for start in [Start::Uniform, Start::Unit] {
        let network = Network::<f64>::random(vec![4, 9, 2], Units::Relu, start, &mut seeded_rng(1));

        let rng = &mut seeded_rng(1);
        let expected = (0..56).map(|index| {
            let root = if index < 36 { 2.0 } else { 3.0 };
            let is_bias = index >= 54;
            match start {
                Start::Uniform => (2.0 * unit(rng) - 1.0) / root,
                Start::Unit if is_bias => 0.0,
                Start::Unit => standard_normal(rng) / root,
            }
        });
        near(&network.parameters, &expected.collect::<Vec<_>>(), 1e-12);
    }
}

#[test]
fn code_steps_follow_the_batch_size_and_width_or_the_given_step_size() {
    let sizes = |steps: CodeSteps| [steps.top, steps.low, steps.pull, steps.count as f64];
    near(
        &sizes(CodeSteps::released(200, 100)),
        &[0.5, 3e-5, 0.0, 5.0],
        1e-12,
    );
    near(
        &sizes(CodeSteps::released(400, 500)),
        &[0.25, 3e-6, 0.0, 5.0],
        1e-12,
    );
    near(
        &sizes(CodeSteps::on_objective(0.3)),
        &[0.3, 0.3, 1.0, 5.0],
        0.0,
    );
}
