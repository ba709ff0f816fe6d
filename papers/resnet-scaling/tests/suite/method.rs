//! The library interface fits the exponents that the experiments report.

use harness_testkit::one::run;
use resnet_scaling::PAPER;
use resnet_scaling::method::{Exponents, Summary};

use super::near;

#[test]
fn the_norms_of_a_study_give_its_exponents() {
    let axes = [("max-depth", "64"), ("max-epochs", "100")];
    let records = run(&PAPER, "released-steps", &axes).records;
    let depths = records.curves["scale"].steps.iter().enumerate();
    let summaries = depths.map(|(index, depth)| {
        let value = |metric: &str| records.curves[metric].values[index];
        let mut summary = Summary::new(value("scale"), vec![[value("max-norm")]; *depth as usize]);
        summary.norms.largest_increment = value("increment-ratio") * value("max-norm");
        summary.norms.root_sum_of_squares = value("root-sum-of-squares");
        summary
    });
    let fit = Exponents::fit(&summaries.collect::<Vec<_>>()).expect("several depths");
    near(fit.alpha, records.scalars["alpha"], 1e-12);
    near(fit.beta, records.scalars["beta"], 1e-12);
    near(
        fit.increment_slope,
        records.scalars["increment-slope"],
        1e-12,
    );
    near(fit.squares_slope, records.scalars["squares-slope"], 1e-12);
}
