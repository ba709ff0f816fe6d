//! One-line claims: their grammar, their intervals and their error rates.

use harness_core::Axes;
use harness_core::Size;
use harness_core::claims::{Finding, Measured, Measurement, RowKind, Verdict, judge_at};
use harness_core::manifest::{Manifest, parse_with};
use harness_study_core::StudyPlugin;
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

const A: [f64; 5] = [92.0, 91.9, 92.1, 91.6, 92.3];
const B: [f64; 5] = [91.2, 90.8, 91.5, 91.0, 91.1];

fn manifest(test: &str) -> Result<Manifest, String> {
    let text = format!(
        r#"schema = 2
paper.title = "Study"
[study]
command = "train {{method}} {{lr}}"
axes = {{ method = ["a", "b"], lr = [0, 1] }}
metrics = {{ "test/acc" = "higher", loss = "lower" }}
[[claim]]
test = "{test}"
tune = "lr"
"#
    );
    parse_with("study/paper.toml", &text, &[&StudyPlugin]).map_err(|problems| problems.to_string())
}

/// Judges the settings of two methods. The replicates of the second start at `offset`.
fn judged(manifest: &Manifest, sides: [&[&[f64]]; 2], offset: u32) -> Finding {
    let mut rows = Vec::new();
    for (method, settings, first) in [("a", sides[0], 0), ("b", sides[1], offset)] {
        for (lr, values) in (0_i32..).zip(settings) {
            let group = Axes::new().with("method", method).with("lr", lr);
            rows.extend(
                (first..)
                    .zip(*values)
                    .map(|(replicate, value)| Measurement {
                        claim: "C1".to_owned(),
                        test: manifest.claims[0].tests[0].name.clone(),
                        group: group.clone(),
                        kind: RowKind::Claim,
                        replicate,
                        value: Measured::Number(*value),
                    }),
            );
        }
    }
    judge_at(manifest, Size::Quick, &rows).remove(0)
}

fn finding(test: &str, a: &[&[f64]], b: &[&[f64]]) -> Finding {
    judged(&manifest(test).expect("a valid claim"), [a, b], 0)
}

/// The references are `confidence_interval()` of `ttest_rel`, `ttest_ind(equal_var=False)` and `ttest_1samp`.
#[test]
fn intervals_agree_with_scipy() {
    for (found, expected) in [
        (
            finding("a beats b", &[&A], &[&B]),
            [0.513_222_118, 1.206_777_882],
        ),
        (
            judged(
                &manifest("a beats b on loss").unwrap(),
                [&[&A], &[&B[..4]]],
                9,
            ),
            [0.393_664_770, 1.316_335_230],
        ),
        (
            finding("a reaches 90", &[&A], &[]),
            [91.658_603_243, 92.301_396_757],
        ),
        // With two settings, the lower limit is that of level 0.975.
        (
            finding("a reaches 90", &[&B, &A], &[]),
            [91.575_377_510, 92.301_396_757],
        ),
    ] {
        let part = &found.parts[0];
        assert!(
            (part.low - expected[0]).abs() + (part.high - expected[1]).abs() < 2e-9,
            "{part:?}"
        );
    }
}

#[test]
fn each_form_can_hold_and_fail() {
    for (holds, fails) in [
        ("a beats b", "b beats a"),
        ("b beats method=a on loss", "a beats b on loss"),
        (
            "a beats b by 0.4 on test/acc",
            "a beats b on test-acc by 1.3",
        ),
        ("a matches b within 1.3", "a matches b within 0.4"),
        ("a reaches 93 within 2", "a reaches 93"),
        ("loss reaches 93", "loss reaches 91"),
        ("a matches 92 within 1", "a beats 93"),
    ] {
        let b: &[&[f64]] = if holds.contains('9') { &[] } else { &[&B] };
        assert_eq!(
            finding(holds, &[&A], b).verdict,
            Verdict::Reproduced,
            "{holds}"
        );
        assert_eq!(
            finding(fails, &[&A], b).verdict,
            Verdict::NotReproduced,
            "{fails}"
        );
    }
}

#[test]
fn unclear_sentences_are_refused() {
    for (test, message) in [
        ("a matches b", "known forms"),
        ("a beats", "known forms"),
        ("a beats c", "unknown axis value `c`"),
        ("a beats b on lsos", "unknown metric"),
        ("a beats lr=1", "on both sides"),
        ("lr=1 beats 0", "a setting or a result"),
        ("a reaches 97%", "expected a number"),
    ] {
        let error = manifest(test).unwrap_err();
        assert!(
            error.contains(message) && error.contains("paper.toml:8"),
            "{error}"
        );
    }
}

#[test]
fn weak_evidence_is_inconclusive_and_says_why() {
    for (found, reason) in [
        (
            finding("a beats b", &[&[99.0; 5]], &[&[91.0; 5]]),
            "fixed seed",
        ),
        (finding("a beats b", &[&[91.8; 5]], &[&B]), "fixed seed"),
        (
            finding("a matches b within 1", &[&A], &[&A]),
            "ignores the argument",
        ),
        (
            finding("a beats b", &[&A[..2]], &[&B[..2]]),
            "at least 3 seeds",
        ),
        (
            finding("a beats b", &[&[99.0, 99.1, f64::NAN]], &[&B]),
            "diverged",
        ),
        (
            finding("a beats b", &[&A], &[&[92.0, 92.1, f64::NAN]]),
            "diverged",
        ),
    ] {
        assert_eq!(found.verdict, Verdict::Inconclusive);
        assert!(found.reason().contains(reason), "{found:?}");
    }
    // The differences have mean 0.86 and deviation 0.279, and t·s/√n falls below 0.16 at n = 15.
    assert_eq!(
        finding("a beats b by 0.7", &[&A], &[&B]).parts[0].needed,
        Some(15)
    );
}

#[test]
fn hopeless_settings_do_not_prevent_a_verdict() {
    let unstable = [-1e6, 10.0, -50.0, 3.0, f64::NAN];
    let found = finding("a beats b", &[&A, &[f64::NAN; 5]], &[&unstable, &B]);
    assert_eq!(found.verdict, Verdict::Reproduced);
}

#[test]
fn noise_is_rarely_reproduced_however_unequal_the_tuning() {
    const TRIALS: usize = 1000;
    let manifest = manifest("a beats b").unwrap();
    let mut rng = ChaCha8Rng::seed_from_u64(0);
    for (counts, runs, offset) in [
        ([1, 1], 3, 0),
        ([1, 1], 5, 9),
        ([8, 1], 5, 0),
        ([8, 1], 3, 9),
        ([4, 4], 3, 0),
    ] {
        let is_reproduced = |_: &usize| {
            let mut noise = || (0..6).map(|_| rng.random::<f64>()).sum();
            let values =
                counts.map(|count| (0..count * runs).map(|_| noise()).collect::<Vec<f64>>());
            let [a, b] = values
                .each_ref()
                .map(|all| all.chunks(runs).collect::<Vec<_>>());
            judged(&manifest, [&a, &b], offset).verdict == Verdict::Reproduced
        };
        let count = (0..TRIALS).filter(is_reproduced).count();
        assert!(20 * count <= TRIALS, "{counts:?}: {count}");
    }
}
