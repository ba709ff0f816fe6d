//! The losses and the position of the weights, against closed forms.

use std::f64::consts::PI;

use harness_testkit::near;
use libm::{erfc, exp, log};
use sgd_max_margin::method::Dataset;
use sgd_max_margin::problems::losses::Loss;

use super::real_data::instance;

#[test]
fn losses_have_their_documented_values_and_constants() {
    let half_integral = (PI / 2.0).sqrt();
    // ℓ(−3), ℓ(4) and the smoothness β. The probit values are SciPy's `-log_ndtr`.
    for (loss, expected) in [
        (
            Loss::Logistic,
            [log(1.0 + exp(3.0)), log(1.0 + exp(-4.0)), 0.25],
        ),
        (
            Loss::Probit,
            [6.607_726_221_510, 3.167_174_337_748_9e-5, 1.0],
        ),
        (
            Loss::Sigmoid,
            [
                1.0 / (1.0 + exp(-3.0)),
                1.0 / (1.0 + exp(4.0)),
                f64::sqrt(3.0) / 18.0,
            ],
        ),
        (Loss::SmoothExponential, [8.5, exp(-4.0), 1.0]),
        (Loss::Exponential, [exp(3.0), exp(-4.0), 1.0]),
        (Loss::PolynomialTail, [4.0, 0.2, 2.0]),
        (
            Loss::GaussianTail,
            [
                half_integral + 3.0,
                half_integral * erfc(f64::sqrt(8.0)),
                1.0,
            ],
        ),
        (Loss::Squared, [8.0, 4.5, 1.0]),
    ] {
        near(
            &[loss.value(-3.0), loss.value(4.0), loss.smoothness()],
            &expected,
            1e-12,
        );
    }
    // Φ(−40) underflows.
    let far = [Loss::Probit.value(-40.0), Loss::Probit.pull(-40.0)];
    near(&far, &[804.608_442_013_754, 40.024_968_847_207], 1e-10);
}

#[test]
fn the_position_of_weights_in_the_plane() {
    // The maximum margin is 2, in the direction (1, 0). The weights have the norm 5.
    let set = instance(&[vec![2.0, 1.0], vec![2.0, -3.0], vec![7.0, 0.0]]);
    let data = Dataset::new(&[2.0, 1.0, -2.0, 3.0, 7.0, 0.0], &[true, false, true]).expect("valid");
    for (w, smallest, cosine) in [([4.0, -3.0], 5.0, 0.8), ([-3.0, 4.0], -21.0, -0.6)] {
        let position = set.place(&w);
        near(
            &[position.smallest, position.margin_gap],
            &[smallest, 2.0 - smallest / 5.0],
            1e-12,
        );
        near(
            &[position.angle, position.cosine_gap],
            &[libm::acos(cosine), 1.0 - cosine],
            1e-12,
        );
        near(
            &[position.direction_gap],
            &[f64::sqrt(2.0 - 2.0 * cosine)],
            1e-12,
        );
        near(&[data.margin(&w)], &[smallest / 5.0], 1e-12);
    }
    assert!(set.place(&[f64::NAN, 1.0]).smallest.is_nan());
}

#[test]
fn each_condition_of_optimality_is_checked() {
    let set = instance(&[vec![2.0, 1.0], vec![2.0, -3.0], vec![4.0, 0.0]]);
    assert!(set.separator.is_optimal(&set.rows));

    let mut violated = set.rows.clone();
    violated.values.extend([1.999, 0.0]);
    assert!(!set.separator.is_optimal(&violated));

    // The first multipliers do not give ŵ = (½, 0). The second do, but one is negative.
    for support in [
        vec![(0, 0.1875), (1, 0.063)],
        vec![(0, 0.375), (1, 0.125), (2, -0.125)],
    ] {
        let mut separator = set.separator.clone();
        separator.support = support;
        assert!(!separator.is_optimal(&set.rows));
    }
}
