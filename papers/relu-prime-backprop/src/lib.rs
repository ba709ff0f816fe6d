//! Backpropagation at the kink of ReLU.
#![doc = include_str!("../README.md")]

mod accuracy;
pub mod arithmetic;
pub mod draws;
mod mnist_zeros;
pub mod network;
mod paths;
mod programs;
mod stationarity;
mod training;

use harness_cell::{Paper, Runner};

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "relu-prime-backprop",
    manifest: include_str!("../paper.toml"),
    experiments: &[
        Runner::of::<programs::RandomPrograms>("programs"),
        Runner::of::<paths::ChainRuleOnLoops>("paths"),
        Runner::of::<stationarity::SpuriousCriticalPoint>("artefact"),
        Runner::of::<stationarity::Stationarity>("approach"),
        Runner::of::<training::Twins>("twins"),
        Runner::with_setup::<mnist_zeros::TrainingImages, mnist_zeros::MnistZeros>("mnist-hits"),
        Runner::with_setup::<accuracy::TrainingSetup, accuracy::Accuracy>("accuracy"),
    ],
    checks: &[],
};

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nonsense_is_refused_by_name() {
        let invalid_counts: &[f64] = &[-1.0, 0.5, 1e12];
        let mut table: Vec<(&str, &[f64])> = vec![
            ("bits", &[1.0, 10.5, 30.0, 64.0]),
            ("point", &[-1.0, f64::INFINITY]),
            ("radius", &[0.0, -1.0]),
            ("slope-at-zero", &[f64::INFINITY]),
            ("spacing", &[0.0, -1.0]),
            ("step-factor", &[0.0, -1.0]),
        ];
        let counts = "count examples hidden-layers loops most-steps \
                      pairs percent-of-images runs segments steps width";
        table.extend(counts.split_whitespace().map(|axis| (axis, invalid_counts)));
        harness_testkit::one::refuses_nonsense(&PAPER, &table);
    }
}
