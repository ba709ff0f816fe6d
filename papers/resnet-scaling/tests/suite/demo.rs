//! The experiment `demo`.

use harness_testkit::one::run;
use resnet_scaling::PAPER;

#[test]
fn untrained_networks_have_the_residual_step_of_a_neural_ode() {
    let records = run(&PAPER, "demo", &[("epochs", "0"), ("max-depth", "25")]).records;
    assert_eq!(records.curves["scale"].steps, [3, 6, 12, 25]);
    harness_testkit::near(&[records.scalars["alpha"]], &[1.0], 1e-12);
}

#[test]
fn every_activation_learns_and_a_smaller_learning_rate_learns_less() {
    for activation in ["tanh", "relu", "identity"] {
        let loss = |rate| {
            let axes = [("activation", activation), ("learning-rate", rate)];
            run(&PAPER, "demo", &axes).records.curves["loss"].values[1]
        };
        assert!(loss("0.01") < 0.8 * loss("1e-6"), "{activation}");
    }
}
