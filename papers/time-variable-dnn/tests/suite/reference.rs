//! Numbers computed by public implementations of the paper, run with `PyTorch` 2.13 in double precision:
//! `Center-for-Math-AI/Fractional_DNNs` at commit db345ac, from the authors' group, and
//! `frederikkoehne/time_variable_learning` at commit ceb59de, from the follow-up paper.

use harness_testkit::near;
use time_variable_dnn::network::Kind;

use crate::small_network;

/// The group's `ResNN` with the weights of `small_network`: the output and its step-size gradient.
#[test]
fn the_resnet_matches_the_authors_code() {
    let expected = [
        0.943_256_498_568,
        0.413_704_271_052,
        0.336_461_689_959,
        0.209_741_793_731,
    ];
    near(&small_network(Kind::Resnet), &expected, 5e-12);
}

/// The follow-up's `FractionalDNN` with the same weights. Only the output is compared, because that
/// code does not differentiate the memory coefficients.
#[test]
fn the_fractional_network_matches_the_follow_up_code() {
    near(
        &small_network(Kind::Fractional)[..1],
        &[0.988_273_421_661],
        5e-12,
    );
}
