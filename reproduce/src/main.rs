//! `reproduce`: reruns published optimisation results and evaluates their claims.

use std::process::ExitCode;

use harness_cli::Paper;

/// An allocator that keeps freed memory for the next cell. Returning it to the system took up to a third of some
/// experiments' time.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Every race, then every paper, each sorted by slug.
const PAPERS: &[&Paper] = &[
    &compression::RACE,
    &decentralised::RACE,
    &networks::RACE,
    &optimisers::RACE,
    &adagrad_norm::PAPER,
    &asng_nas::PAPER,
    &benign_overfitting_time_series::PAPER,
    &bn_gd_ols::PAPER,
    &co3_compression::PAPER,
    &d_ladmm::PAPER,
    &deq_fixed_point::PAPER,
    &dp_fl_normalisation::PAPER,
    &gnn_scm::PAPER,
    &hessian_density_slq::PAPER,
    &lipschitz_seqlip::PAPER,
    &local_sgd_relu::PAPER,
    &lpi_gd::PAPER,
    &mspd::PAPER,
    &mtl_finetuning_feature_reuse::PAPER,
    &nag_deep_linear::PAPER,
    &online_altmin::PAPER,
    &path_conditioned_training::PAPER,
    &pipeline_parallel_pprs::PAPER,
    &randomized_telescopes::PAPER,
    &relu_prime_backprop::PAPER,
    &resnet_scaling::PAPER,
    &sa_solver::PAPER,
    &self_similar_epochs::PAPER,
    &sgd_max_margin::PAPER,
    &sparsified_sgd::PAPER,
    &structured_bayesian_pruning::PAPER,
    &swalp::PAPER,
    &time_variable_dnn::PAPER,
    &width_noise_scale::PAPER,
];

fn main() -> ExitCode {
    harness_cli::main_anywhere(PAPERS, harness_cli::facts!(), reproduce_files::RELEASE)
}

#[cfg(test)]
mod off_grid;

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use harness_core::{Size, grid};
    use harness_project::{BuildFacts, Config, Project};

    use super::PAPERS;

    /// Runs the test kit's conformance checks on all papers, so that no paper needs its own test for them.
    #[test]
    fn every_paper_conforms() {
        harness_testkit::conform_all(PAPERS);
    }

    /// Compares the fast expansion of a grid with its definition.
    #[test]
    fn the_cells_are_those_of_the_experiments_and_the_claims() {
        let root = concat!(env!("CARGO_MANIFEST_DIR"), "/..");
        let mut config = Config::new(PAPERS, BuildFacts::UNSTATED);
        config.plugins = harness_cli::plugins();
        let project = Project::open(root, config).unwrap();
        for paper in PAPERS {
            let manifest = project.load_whole(paper.slug).unwrap().manifest;
            for size in [Size::Smoke, Size::Paper] {
                let mut expected = BTreeSet::new();
                for experiment in &manifest.experiments {
                    expected.extend(grid::experiment_cells(&manifest, experiment, size));
                }
                for claim in &manifest.claims {
                    expected.extend(grid::claim_cells(&manifest, claim, size));
                }
                let cells = grid::cells(&manifest, size);
                assert!(cells.iter().eq(&expected), "{} {size}", paper.slug);
            }
        }
    }
}
