//! The audit of a study's runs: what it refuses, what it only notes, and what resolves it.

use harness_core::claims::{Finding, Verdict, judge_at, measure};
use harness_core::manifest::{Manifest, parse_with};
use harness_core::run::{Curve, Records};
use harness_core::{Axes, Cell, Outcome, Run, RunTable, Size};
use harness_study_core::StudyPlugin;

use Verdict::{Inconclusive, NotReproduced, Reproduced};

/// Noise for five seeds of two methods.
pub(crate) const NOISE: [[f64; 5]; 2] = [
    [0.012, -0.007, 0.003, -0.011, 0.004],
    [-0.004, 0.009, -0.013, 0.006, 0.001],
];
const BEATS: &str = "test = \"a beats b\"\nwhere.lr = 0";
const RATIO: &str = r#"id = "C1"
says = "A ratio."
experiment = "runs"
estimand = "mean"
where.lr = 0
all = [{ ratio = "loss", numerator.method = "a", denominator.method = "b", below = 1 }]"#;

/// Returns a study with further keys, and one claim.
pub(crate) fn study(keys: &str, claim: &str) -> Result<Manifest, String> {
    let text = format!(
        r#"schema = 2
paper.title = "Study"
[study]
command = "train {{method}} {{lr}}"
axes = {{ method = ["a", "b"], lr = [0, 1] }}
metrics = {{ loss = "lower", val = "higher" }}
{keys}
[[claim]]
{claim}
"#
    );
    parse_with("study/paper.toml", &text, &[&StudyPlugin]).map_err(|problems| problems.to_string())
}

/// Returns a run whose curves start at step 1.
pub(crate) fn run(side: usize, lr: i32, seed: usize, curves: &[(&str, &[f64])]) -> Run {
    let mut records = Records::default();
    for (name, values) in curves {
        let (steps, values) = ((1..=values.len() as u64).collect(), values.to_vec());
        records
            .curves
            .insert((*name).to_owned(), Curve { steps, values });
    }
    let cell = Cell {
        paper: "study".into(),
        experiment: "runs".into(),
        axes: Axes::new().with("method", ["a", "b"][side]).with("lr", lr),
        replicate: seed as u32,
    };
    Run {
        cell,
        outcome: Outcome::Done,
        records,
    }
}

pub(crate) fn judged(manifest: &Manifest, runs: Vec<Run>) -> Finding {
    let rows = measure(manifest, &[], Size::Quick, &RunTable::new(runs));
    judge_at(manifest, Size::Quick, &rows).remove(0)
}

/// Judges a claim about the losses that `curve` gives for a side and a seed, plus noise.
fn finding(claim: &str, curve: impl Fn(usize, usize) -> Vec<f64>) -> Finding {
    let runs = (0..10).map(|index| {
        let (side, seed) = (index / 5, index % 5);
        let values: Vec<f64> = curve(side, seed)
            .iter()
            .map(|value| value + NOISE[side][seed])
            .collect();
        run(side, 0, seed, &[("loss", values.as_slice())])
    });
    judged(&study("", claim).expect("a valid claim"), runs.collect())
}

#[track_caller]
pub(crate) fn assert_finds(found: &Finding, verdict: Verdict, cause: &str, note: &str) {
    let matches =
        |text: &str, part: &str| text.contains(part) && text.is_empty() == part.is_empty();
    assert!(
        found.verdict == verdict && matches(&found.cause, cause) && matches(&found.note(), note),
        "{found:?}"
    );
}

fn accepting(claim: &str, concern: &str) -> String {
    format!("{claim}\naccept = \"{concern}\"")
}

/// Returns a falling curve.
fn falling(steps: usize, offset: f64) -> Vec<f64> {
    (1..=steps).map(|step| offset + 2.0 / step as f64).collect()
}

#[test]
fn regular_runs_get_no_remark() {
    for claim in [BEATS, RATIO] {
        let found = finding(claim, |side, _| falling(8, side as f64));
        assert_finds(&found, Reproduced, "", "");
        // Steps within 1 % count as equal.
        let found = finding(claim, |side, seed| falling(1000 + seed, side as f64));
        assert_finds(&found, Reproduced, "", "");
    }
}

#[test]
fn a_longer_run_does_not_win_by_its_length() {
    let same_curve = |side: usize, _| falling([8, 3][side], 0.0);
    for claim in [BEATS, RATIO] {
        assert_finds(
            &finding(claim, same_curve),
            Inconclusive,
            "`at = { step = 3 }`",
            "",
        );
        let found = finding(&accepting(claim, "unequal-steps"), same_curve);
        assert_finds(&found, Reproduced, "", "different steps");
        let found = finding(claim, |side, _| falling([8, 3][side], side as f64));
        assert_finds(&found, Reproduced, "", "different steps");
    }
    let found = finding(&format!("{BEATS}\nat.step = 3"), same_curve);
    assert_finds(&found, Inconclusive, "", "");
    // Nor does a shorter run lose by it.
    let found = finding(&BEATS.replace("a beats b", "b beats a"), same_curve);
    assert_finds(&found, Inconclusive, "different steps", "");
}

#[test]
fn one_short_run_does_not_block_a_clear_result() {
    let found = finding(BEATS, |side, seed| match (side, seed) {
        (0, _) => vec![1.0, 0.5, 0.2],
        (_, 0) => vec![1.0],
        _ => vec![1.0, 1.0, 1.0],
    });
    assert_finds(&found, Reproduced, "", "at step 1 to 3");
}

#[test]
fn runs_that_end_before_the_step_are_missing() {
    let claim = format!("{BEATS}\nat.step = 3");
    let quitting = |count: usize| {
        move |side: usize, seed: usize| {
            vec![side as f64; if side == 0 && seed < count { 2 } else { 3 }]
        }
    };
    assert_finds(
        &finding(&claim, quitting(1)),
        Reproduced,
        "",
        "missing 1 of 5 runs",
    );
    assert_finds(
        &finding(&claim, quitting(2)),
        Inconclusive,
        "accept = \"missing-runs\"",
        "",
    );
    let found = finding(&accepting(&claim, "missing-runs"), quitting(2));
    assert_finds(&found, Reproduced, "", "missing 2 of 5 runs");
}

#[test]
fn a_divergence_is_always_named() {
    let diverging = |which: usize, count: usize| {
        move |side: usize, seed: usize| {
            vec![
                0.5,
                if side == which && seed < count {
                    f64::NAN
                } else {
                    1.0 + side as f64
                },
            ]
        }
    };
    assert_finds(
        &finding(BEATS, diverging(0, 1)),
        Inconclusive,
        "accept = \"diverged-runs\"",
        "",
    );
    assert_finds(
        &finding(BEATS, diverging(0, 5)),
        NotReproduced,
        "",
        "5 of the 5 runs",
    );
    assert_finds(
        &finding(BEATS, diverging(1, 2)),
        Reproduced,
        "",
        "2 of the 5 runs",
    );
    assert_finds(
        &finding(RATIO, diverging(0, 1)),
        NotReproduced,
        "",
        "1 of 5 replicates diverged",
    );
    for claim in [BEATS, RATIO] {
        let found = finding(&accepting(claim, "diverged-runs"), diverging(0, 1));
        assert_finds(&found, Reproduced, "", "diverged");
    }
}

#[test]
fn the_noisier_method_does_not_win_at_its_peak() {
    let dips = |lead: f64| {
        move |side: usize, seed: usize| {
            let mut curve = vec![2.0; 6];
            if side == 0 {
                curve = vec![2.1 - lead; 6];
                curve[seed] -= 0.6;
            }
            curve
        }
    };
    for claim in [
        format!("{BEATS}\nat = \"min\""),
        RATIO.replace("below", "at = \"min\", below"),
    ] {
        assert_finds(
            &finding(&claim, dips(0.0)),
            Inconclusive,
            "favours the noisier",
            "",
        );
        assert_finds(
            &finding(&claim, dips(1.0)),
            Reproduced,
            "",
            "favours the noisier",
        );
    }
}

#[test]
fn a_constant_difference_is_not_certain() {
    let rounded = |gap: f64| {
        move |side: usize, seed: usize| {
            vec![9.0 + 0.3 * seed as f64 + gap * side as f64 - NOISE[side][seed]]
        }
    };
    let difference = RATIO
        .replace("ratio =", "difference =")
        .replace("below = 1", "below = 0");
    for claim in [BEATS, difference.as_str()] {
        assert_finds(
            &finding(claim, rounded(0.1)),
            Inconclusive,
            "identical amount",
            "",
        );
        assert_eq!(
            finding(&accepting(claim, "constant-difference"), rounded(0.1)).verdict,
            Reproduced
        );
    }
    assert_finds(&finding(BEATS, rounded(5.0)), Reproduced, "", "");
}

#[test]
fn a_constant_side_counts_as_one_run_unless_it_is_at_a_limit() {
    let against = |own: f64, constant: f64| {
        finding(BEATS, |side, seed| {
            vec![[own, constant - NOISE[1][seed]][side]]
        })
    };
    // The noise has mean 0.0002 and deviation 0.009 203, and t is 2.776.
    for (constant, half_width) in [(0.9, 0.027_99), (1.0, 0.011_43)] {
        let found = against(0.5, constant);
        assert_finds(&found, Reproduced, "", "identical results");
        let part = &found.parts[0];
        assert!(
            (part.high - part.estimate - half_width).abs() < 1e-4,
            "{part:?}"
        );
    }
    assert_finds(&against(0.88, 0.9), Inconclusive, "fixed seed", "");
}
