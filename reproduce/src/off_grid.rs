//! Conformance of all papers outside their committed grids: users' tables, and every named value.

use harness_testkit::{Identical, all_rows_are_used, named_values_run};

use crate::PAPERS;

#[test]
fn every_experiment_uses_all_rows_or_refuses_the_table() {
    all_rows_are_used(PAPERS);
}

#[test]
fn every_named_value_runs_and_differs_from_the_others() {
    named_values_run(PAPERS, IDENTICAL);
}

const SAME_UPDATE: &str =
    "They differ only in the bits sent, which this experiment does not record.";
const NO_ARRIVAL: &str =
    "Only bits are recorded: equally many per step, and short runs miss the target.";

/// Values that give identical results for a good reason.
const IDENTICAL: &[Identical] = &[
    Identical {
        experiment: "dp-fl-normalisation/digits",
        axis: "threshold",
        values: &["any", "longest", "noise-level"],
        reason: "Only normalisation accepts both values, and it has no threshold.",
    },
    Identical {
        experiment: "dp-fl-normalisation/tuned",
        axis: "threshold",
        values: &["any", "longest", "noise-level"],
        reason: "Only normalisation accepts both values, and it has no threshold.",
    },
    Identical {
        experiment: "lpi-gd/plain-race",
        axis: "method",
        values: &["subset-agd", "subset-gd"],
        reason: "A random subset's error floor is above these targets, so neither optimiser starts.",
    },
    Identical {
        experiment: "mspd/hard-gain",
        axis: "graph",
        values: &["complete", "cycle", "expander"],
        reason: "On the three nodes of size smoke, each is a triangle.",
    },
    Identical {
        experiment: "mspd/printed-step",
        axis: "graph",
        values: &["complete", "cycle", "expander"],
        reason: "On three nodes, each is a triangle.",
    },
    Identical {
        experiment: "path-conditioned-training/digits",
        axis: "method",
        values: &["original", "renamed"],
        reason: "Permuting neurons changes only the rounding errors.",
    },
    Identical {
        experiment: "path-conditioned-training/moons",
        axis: "method",
        values: &["original", "renamed"],
        reason: "Permuting neurons changes only the rounding errors.",
    },
    Identical {
        experiment: "sa-solver/path-error",
        axis: "method",
        values: &["ancestral", "ddim", "p1"],
        reason: "Aliases; the axis `noise-level` tells DDIM from ancestral sampling.",
    },
    Identical {
        experiment: "sa-solver/path-error",
        axis: "method",
        values: &["p3-c4", "sa-solver"],
        reason: "Aliases.",
    },
    Identical {
        experiment: "sa-solver/sampling",
        axis: "method",
        values: &["ancestral", "ddim", "p1"],
        reason: "Aliases; the axis `noise-level` tells DDIM from ancestral sampling.",
    },
    Identical {
        experiment: "sa-solver/sampling",
        axis: "method",
        values: &["p3-c4", "sa-solver"],
        reason: "Aliases.",
    },
    Identical {
        experiment: "sparsified-sgd/arrival",
        axis: "method",
        values: &["cyclic-ef", "randk-ef", "randk-noef", "randk-unbiased"],
        reason: NO_ARRIVAL,
    },
    Identical {
        experiment: "sparsified-sgd/arrival",
        axis: "method",
        values: &["topk-ef", "topk-noef"],
        reason: NO_ARRIVAL,
    },
    Identical {
        experiment: "sparsified-sgd/exact",
        axis: "method",
        values: &["dense", "dense-non-zeros"],
        reason: SAME_UPDATE,
    },
    Identical {
        experiment: "sparsified-sgd/plain-ball",
        axis: "method",
        values: &["dense", "dense-non-zeros"],
        reason: SAME_UPDATE,
    },
    Identical {
        experiment: "sparsified-sgd/regression-withheld",
        axis: "method",
        values: &["dense", "dense-non-zeros"],
        reason: SAME_UPDATE,
    },
    Identical {
        experiment: "swalp/digits",
        axis: "step-grid",
        values: &["coarse", "fine"],
        reason: "The fine grid contains the coarse one, which has the best step size of short runs.",
    },
    Identical {
        experiment: "swalp/table-4",
        axis: "method",
        values: &["sgd", "swa"],
        reason: "It records only error rates, which averaging does not change on the few generated images.",
    },
];
