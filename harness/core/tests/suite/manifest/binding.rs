//! Validation of a manifest against a paper's code and the datasets.

use harness_core::axes::AxisError;
use harness_core::claims::CheckView;
use harness_core::experiment::Experiment;
use harness_core::manifest::{Manifest, Options, check};
use harness_core::ranges::{AtLeastOne, Fraction, Positive};
use harness_core::{CellContext, CellResult, Check, Diagnostics, Outcome, Paper, Runner};
use harness_tools::insta::assert_snapshot;
use serde::Deserialize;

use super::{TOY, refusals};

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Sampler {
    Wr,
    Rr,
    Frozen,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Rates {
    sampler: Sampler,
    batch: u32,
    samples: u32,
    epochs: u64,
    data: String,
    dimension: usize,
    #[serde(default)]
    start: Option<String>,
}

impl Experiment for Rates {
    fn validate(&self) -> Result<(), AxisError> {
        let frozen = matches!(self.sampler, Sampler::Frozen);
        if frozen && self.dimension != 2 {
            return Err(AxisError::invalid(
                "sampler",
                "`frozen` needs two dimensions",
            ));
        }
        if self.batch > self.samples {
            let message = format!("a batch of {} is larger than the data", self.batch);
            return Err(AxisError::invalid("batch", message));
        }
        if self.start.as_deref() == Some("near") {
            return Err(AxisError::invalid("start", "`near` is no start"));
        }
        if self.epochs > 1_000_000 {
            return Err(AxisError::invalid("epochs", "at most a million"));
        }
        Ok(())
    }

    fn datasets(&self) -> Vec<&'static str> {
        if self.data == "iris" {
            vec!["iris"]
        } else {
            Vec::new()
        }
    }

    fn run(&self, _cell: &CellContext<'_>) -> CellResult {
        Ok(Outcome::Done)
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
struct Divergence {
    step_size: f64,
    fast: bool,
}

impl Experiment for Divergence {
    fn validate(&self) -> Result<(), AxisError> {
        if self.fast && self.step_size > 3.0 {
            return Err(AxisError::invalid("step-size", "at most 3 where `fast`"));
        }
        Ok(())
    }

    fn run(&self, _cell: &CellContext<'_>) -> CellResult {
        Ok(Outcome::Done)
    }
}

fn toy_check(view: &CheckView<'_>) -> f64 {
    view.runs.len() as f64
}

const RATES: Runner = Runner::of::<Rates>("rates");
const DIVERGENCE: Runner = Runner::of::<Divergence>("divergence");
const TOY_CHECK: Check = Check {
    name: "toy-check",
    evaluate: toy_check,
};

const PAPER: Paper = Paper {
    slug: "toy",
    manifest: TOY,
    experiments: &[RATES, DIVERGENCE],
    checks: &[TOY_CHECK],
};

fn bind(paper: &Paper, text: &str) -> Result<Manifest, Diagnostics> {
    let manifest: &'static str = Box::leak(text.to_owned().into_boxed_str());
    let datasets = ["digits".to_owned(), "iris".to_owned()];
    check(
        &Paper { manifest, ..*paper },
        "toy.toml",
        Options::with_datasets(&datasets),
    )
}

#[test]
fn the_toy_paper_fits() {
    assert_eq!(bind(&PAPER, TOY).map(|_| ()), Ok(()));
}

#[test]
fn slips_are_shown_at_the_axis() {
    let report = refusals(
        &[
            ("another slug", &[("slug = \"toy\"", "slug = \"toys\"")]),
            (
                "an experiment without code",
                &[("runs = \"divergence\"", "runs = \"divergances\"")],
            ),
            (
                "an unknown word",
                &[(
                    "sampler = [\"wr\", \"rr\"],\n",
                    "sampler = [\"wr\", \"rr\", \"rrr\"],\n",
                )],
            ),
            ("a value of the wrong kind", &[("batch = 1", "batch = 1.5")]),
            (
                "a value at one size only",
                &[("paper = 1e5, large = 1e6", "paper = 1e5, large = 2e6")],
            ),
            (
                "a case of the wrong kind",
                &[("dimension = 4", "dimension = \"four\"")],
            ),
            (
                "an axis that the code lacks",
                &[("batch = 1", "batch = 1, batches = 3")],
            ),
            (
                "an axis that the manifest lacks",
                &[
                    ("epochs = { smoke = 100", "epoch = { smoke = 100"),
                    ("until = \"epochs\"", "until = \"epoch\""),
                ],
            ),
            (
                "values that do not go together",
                &[(
                    "axes = { step-size = [0.5, 2.5]",
                    "axes = { step-size = [0.5, 2.5, 3.5]",
                )],
            ),
            (
                "a control with an unknown word",
                &[(
                    "set = { sampler = \"frozen\" }",
                    "set = { sampler = \"froze\" }",
                )],
            ),
            (
                "a control that does not fit",
                &[("where = { data = \"asym\" }\nbecause", "because")],
            ),
            (
                "a control with values that do not go together",
                &[("set = { batch = 8 }", "set = { batch = 64 }")],
            ),
            (
                "a value of an axis that only controls set",
                &[("set = { start = \"far\" }", "set = { start = \"near\" }")],
            ),
            (
                "a default of the wrong kind",
                &[(
                    "defaults = { dimension = 2 }",
                    "defaults = { dimension = \"two\" }",
                )],
            ),
            (
                "an unknown data set",
                &[("datasets = [\"iris\"]", "datasets = [\"iris\", \"digit\"]")],
            ),
            ("an undeclared data set", &[("datasets = [\"iris\"]\n", "")]),
            (
                "an unknown statistic",
                &[("\"toy-check\"", "\"toy-chick\"")],
            ),
        ],
        |text| bind(&PAPER, text).err(),
    );
    assert_snapshot!("binding", report);
}

#[test]
fn code_without_manifest_is_shown() {
    let unused = Check {
        name: "unused",
        evaluate: toy_check,
    };
    let more = Runner {
        name: "more",
        ..RATES
    };
    let paper = Paper {
        experiments: Box::leak(Box::new([RATES, DIVERGENCE, more])),
        checks: Box::leak(Box::new([TOY_CHECK, unused])),
        ..PAPER
    };
    let problems = bind(&paper, TOY).expect_err("two are not in the manifest");
    assert_snapshot!("code_without_manifest", problems.to_string());
}

/// The grid has billions of cells, so a check that listed them would run out of memory.
#[test]
fn large_grids_are_checked_without_listing_their_cells() {
    let values: Vec<String> = (10..5010).map(|value| value.to_string()).collect();
    let text = TOY
        .replace(
            "quick = [10, 20, 40]",
            &format!("quick = [10, 20], large = [{}]", values.join(", ")),
        )
        .replace("replicates = 6", "replicates = 1000000");
    assert_eq!(bind(&PAPER, &text).map(|_| ()), Ok(()));
}

#[derive(Deserialize)]
#[expect(dead_code, reason = "only the types matter")]
struct Ranged {
    rate: Positive,
    momentum: Fraction,
    depth: AtLeastOne,
    batch: usize,
}

impl Experiment for Ranged {
    fn validate(&self) -> Result<(), AxisError> {
        let divides = self.batch > 0 && 80 % self.batch == 0;
        divides
            .then_some(())
            .ok_or_else(|| AxisError::invalid("batch", "it must divide 80"))
    }

    fn run(&self, _cell: &CellContext<'_>) -> CellResult {
        Ok(Outcome::Done)
    }
}

#[test]
fn the_code_decides_which_axes_are_real_and_where_they_end() {
    const RANGED: Paper = Paper {
        slug: "toy",
        manifest: "",
        experiments: &[Runner::of::<Ranged>("runs")],
        checks: &[],
    };
    let text = r#"schema = 2
paper.title = "Ranges"
[[experiment]]
name = "runs"
axes = { rate = [1, 4], momentum = [0, 1], depth = [1, 2], batch = [4, 16] }
tune = [{ name = "rate", at-most = 8 }, "momentum", "depth", "batch"]
replicates = 2
scalars = { loss = "the loss" }
"#;
    let manifest = bind(&RANGED, text).expect("it is valid");
    assert_eq!(Vec::from_iter(&manifest.real_axes), ["momentum", "rate"]);

    let domain = |axis: &str| {
        let domain = manifest.experiments[0].domains[axis];
        (domain.limit(false), domain.limit(true), domain.is_whole)
    };
    assert_eq!(domain("rate"), (None, Some(8.0), false));
    assert_eq!(domain("momentum"), (None, Some(1.0), false));
    assert_eq!(domain("depth"), (Some(1.0), None, true));
    // The code refuses 3, 17 and 32, but accepts 2 and 20.
    assert_eq!(domain("batch"), (None, None, true));
}

#[test]
fn a_workers_shared_axis_is_real_if_it_has_a_decimal_point() {
    const WORKER: Paper = Paper {
        slug: "toy",
        manifest: "",
        experiments: &[],
        checks: &[],
    };
    let text = r#"schema = 2
paper.title = "Shared axes"
worker = { command = ["python3", "paper.py"], sources = ["paper.py"] }
axes = { rate = [1.0, 4.0], depth = [1, 2] }
[[experiment]]
name = "runs"
axes = ["rate", "depth"]
replicates = 2
scalars = { loss = "the loss" }
"#;
    let manifest = bind(&WORKER, text).expect("it is valid");
    assert_eq!(Vec::from_iter(&manifest.real_axes), ["rate"]);
}
