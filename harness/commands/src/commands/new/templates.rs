//! The crates under `examples/` from which a paper in Rust starts.

use crate::args::NewArguments;

/// An example's files, in which the paper is called `my-paper`.
pub(super) struct Template {
    /// The name of the example's package.
    pub(super) package: &'static str,
    pub(super) manifest: &'static str,
    /// The title as the manifest spells it.
    pub(super) title: &'static str,
    /// The path and the text of each other file.
    pub(super) files: &'static [(&'static str, &'static str)],
    /// The description that `new` prints.
    pub(super) contents: &'static str,
}

impl Template {
    /// Returns the template that the options select.
    pub(super) const fn of(arguments: &NewArguments) -> &'static Self {
        if arguments.draft {
            &DRAFT
        } else if arguments.solvers {
            &SOLVERS
        } else {
            &PAPER
        }
    }
}

/// The example paper of CONTRIBUTING.md.
pub(super) const PAPER: Template = Template {
    package: "example-paper",
    manifest: include_str!("../../../written/paper/paper.toml"),
    title: "\"Acceleration by averaging\"",
    files: &[
        (
            "Cargo.toml",
            include_str!("../../../written/paper/package.toml"),
        ),
        ("src/lib.rs", include_str!("../../../written/paper/lib.rs")),
        ("src/sgd.rs", include_str!("../../../written/paper/sgd.rs")),
        (
            "benches/kernels.rs",
            include_str!("../../../written/paper/kernels.rs"),
        ),
        (
            "README.md",
            include_str!("../../../written/paper/readme.md"),
        ),
        (
            "clippy.toml",
            include_str!("../../../written/paper/lints.toml"),
        ),
        ("SHEET.md", include_str!("../../../written/paper/sheet.md")),
    ],
    contents: "an example with its algorithm, test, benchmark, claims and page",
};

const DRAFT: Template = Template {
    package: "example-draft",
    manifest: include_str!("../../../written/draft/paper.toml"),
    title: "\"Step sizes of SGD\"",
    files: &[
        (
            "Cargo.toml",
            include_str!("../../../written/draft/package.toml"),
        ),
        ("src/lib.rs", include_str!("../../../written/draft/lib.rs")),
        (
            "benches/kernels.rs",
            include_str!("../../../written/draft/kernels.rs"),
        ),
    ],
    contents: "a draft with an experiment, a figure and a benchmark",
};

const SOLVERS: Template = Template {
    package: "example-solvers",
    manifest: include_str!("../../../written/solvers/paper.toml"),
    title: "\"Solvers for logistic regression\"",
    files: &[
        (
            "Cargo.toml",
            include_str!("../../../written/solvers/package.toml"),
        ),
        (
            "src/lib.rs",
            include_str!("../../../written/solvers/lib.rs"),
        ),
        (
            "src/problem.rs",
            include_str!("../../../written/solvers/problem.rs"),
        ),
        (
            "src/solvers.rs",
            include_str!("../../../written/solvers/solvers.rs"),
        ),
        (
            "src/tests.rs",
            include_str!("../../../written/solvers/tests.rs"),
        ),
        (
            "benches/kernels.rs",
            include_str!("../../../written/solvers/kernels.rs"),
        ),
        (
            "README.md",
            include_str!("../../../written/solvers/readme.md"),
        ),
        (
            "clippy.toml",
            include_str!("../../../written/solvers/lints.toml"),
        ),
    ],
    contents: "a benchmark of six solvers, whose README says how to add yours",
};
