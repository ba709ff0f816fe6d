//! The library interface agrees with the experiment on real data.

use harness_testkit::conformance::dataset;
use harness_testkit::one::run;
use kit_tables::views::IRIS_SETOSA;
use sgd_max_margin::PAPER;
use sgd_max_margin::method::{Dataset, Sgd};

use super::close;

#[test]
fn iris_reaches_the_margin_of_the_experiment() {
    let rows = IRIS_SETOSA.of(&dataset("iris")).absorbed();
    let data = Dataset::new(&rows, &[true; 150]).expect("150 rows");
    // With one batch per epoch, the two random streams need not agree.
    let mut sgd = Sgd::default();
    sgd.batch = 150;
    let svm = data.max_margin_weights().expect("separable");
    let fraction = data.margin(&sgd.fit(&data, 200)) / data.margin(&svm);

    let axes = [
        ("sampler", "reshuffled"),
        ("batch", "150"),
        ("epochs", "200"),
    ];
    let records = run(&PAPER, "real-data", &axes).records;
    let expected = records.curves["margin-share"].values.last();
    assert!(close(fraction, *expected.expect("recorded"), 1e-10));
}
