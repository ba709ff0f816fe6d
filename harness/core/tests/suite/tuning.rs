//! An experiment's `tune`: how pilots choose, what claims then read, and which manifests are refused.

use std::cell::RefCell;

use harness_core::claims::{Measured, Verdict, judge_at, measure};
use harness_core::manifest::{self, Manifest};
use harness_core::tuning::{FIRST_PILOT, is_pilot};
use harness_core::{Cell, Outcome, RunTable, Size, Value, grid};
use harness_numerics::random::standard_normal;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use crate::claims::*;

/// The claim reads `used`, in which [`with_loss`] records the learning rate.
const MANIFEST: &str = r#"schema = 2
paper.title = "Tuning"

[[experiment]]
name = "e"
axes = { method = ["a", "b"], lr = [1, 2, 3, 4, 5], steps = 2 }
tune = "lr"
tune-on = "loss"
replicates = 6
record = { every = 1 }
metrics = { loss = "the loss" }
scalars = { used = "the learning rate" }
figures = [{ id = "loss", title = "Loss", x = "step", y = "loss", series = "method" }]

[[claim]]
id = "C1"
says = "It holds."
experiment = "e"
estimand = "median"
all = [{ metric = "used", where = { method = "a" }, below = 1 }]
"#;
const TEST: &str = r#"metric = "used", where = { method = "a" }"#;
const RATIO: &str =
    r#"ratio = "loss", numerator = { method = "a" }, denominator = { method = "b" }"#;

fn edited(edits: &[(&str, &str)]) -> String {
    edits.iter().fold(MANIFEST.to_owned(), |text, (from, to)| {
        assert!(text.contains(from), "{from}");
        text.replace(from, to)
    })
}

fn parse(text: &str) -> Manifest {
    manifest::parse("p/paper.toml", text).unwrap_or_else(|problems| panic!("{problems}"))
}

fn lr(cell: &Cell) -> f64 {
    cell.axes
        .get("lr")
        .and_then(Value::as_f64)
        .expect("an axis")
}

fn with_loss(cell: &Cell, losses: [f64; 2]) -> Made {
    let (outcome, mut records) = curves(&[1, 2], &[("loss", &|step| losses[step as usize - 1])]);
    records.scalars.insert("used".into(), lr(cell));
    (outcome, records)
}

/// Method a is best at 2, and b at 4.
fn valley(cell: &Cell) -> Made {
    let best = if method(cell) == "a" { 2.0 } else { 4.0 };
    with_loss(cell, [9.0, 1.0 + (lr(cell) - best).abs()])
}

/// Asserts the first replicate of each part, and then of each control.
#[track_caller]
fn assert_reads(text: &str, make: impl Fn(&Cell) -> Made, expected: &[f64]) {
    let rows = measured(&parse(text), make).into_iter();
    let values: Vec<_> = rows
        .filter(|row| row.replicate == 0)
        .map(|row| row.value)
        .collect();
    let expected: Vec<_> = expected.iter().copied().map(Measured::Number).collect();
    assert_eq!(values, expected);
}

#[test]
fn only_the_pilots_choose() {
    let make = |cell: &Cell| {
        if is_pilot(cell.replicate) {
            valley(cell)
        } else {
            with_loss(cell, [9.0, -lr(cell)])
        }
    };
    assert_reads(MANIFEST, make, &[2.0]);
    let higher = edited(&[("\"the loss\"", "{ says = \"a gain\", better = \"higher\" }")]);
    assert_reads(&higher, valley, &[5.0]);
}

#[test]
fn one_lost_pilot_outweighs_a_better_median() {
    for (outcome, loss) in [
        (Outcome::Diverged { step: 2 }, 0.0),
        (Outcome::OutOfBudget { step: 2 }, 0.0),
        (Outcome::Done, f64::NAN),
    ] {
        let make = |cell: &Cell| {
            if lr(cell) > 3.5 && cell.replicate == FIRST_PILOT {
                (outcome.clone(), with_loss(cell, [9.0, loss]).1)
            } else {
                with_loss(cell, [9.0, 1.0 / lr(cell)])
            }
        };
        assert_reads(MANIFEST, make, &[3.0]);
    }

    let diverged = found(&parse(MANIFEST), |cell| {
        (Outcome::Diverged { step: 2 }, valley(cell).1)
    });
    assert_verdict(&diverged, Verdict::NotReproduced);
}

#[test]
fn a_tie_goes_to_the_earlier_leader_and_then_to_the_middle() {
    assert_reads(MANIFEST, |cell| with_loss(cell, [-lr(cell), 0.0]), &[5.0]);
    assert_reads(MANIFEST, |cell| with_loss(cell, [1.0, 0.0]), &[3.0]);

    let rounding = |cell: &Cell| with_loss(cell, [-lr(cell), 1e-16 * lr(cell)]);
    let native = "schema = 2\npaper.native-arithmetic = { relative = 1e-9, absolute = 1e-12 }";
    assert_reads(MANIFEST, rounding, &[1.0]);
    assert_reads(&edited(&[("schema = 2", native)]), rounding, &[5.0]);
}

#[test]
fn a_failed_or_missing_pilot_leaves_only_its_claims_untested() {
    let manifest = parse(MANIFEST);
    for (name, verdict) in [("a", Verdict::Untested), ("b", Verdict::NotReproduced)] {
        let is_hit =
            |cell: &Cell| method(cell) == name && lr(cell) > 4.5 && cell.replicate == FIRST_PILOT;
        let mut runs = run(&manifest, valley).runs().to_vec();
        let index = runs
            .iter()
            .position(|run| is_hit(&run.cell))
            .expect("a pilot");
        let judged = |runs: &[_]| {
            let rows = measure(&manifest, &[], Size::Quick, &RunTable::new(runs.to_vec()));
            judge_at(&manifest, Size::Quick, &rows).remove(0)
        };

        runs[index].outcome = Outcome::Failed {
            message: "broken".into(),
        };
        assert_verdict(&judged(&runs), verdict);
        assert_eq!(judged(&runs).has_failed, name == "a");
        runs.remove(index);
        assert_verdict(&judged(&runs), verdict);
    }
}

#[test]
fn a_test_that_names_the_axis_sees_the_grid() {
    for (test, expected) in [
        (r#"metric = "used", each = "method""#, &[2.0, 4.0][..]),
        (
            r#"metric = "used", where = { method = "a", lr = 5 }"#,
            &[5.0],
        ),
        (
            r#"metric = "used", where = { method = "a" }, each = "lr""#,
            &[1.0, 2.0, 3.0, 4.0, 5.0],
        ),
        (
            r#"slope = "used", where = { method = "a" }, over = "lr""#,
            &[1.0],
        ),
        (
            r#"ratio = "used", numerator = { method = "a", lr = 1 }, denominator = { method = "b" }"#,
            &[0.25],
        ),
    ] {
        assert_reads(&edited(&[(TEST, test), ("= 6", "= 10")]), valley, expected);
    }
}

#[test]
fn a_control_is_tuned_on_its_own_grid_unless_it_sets_the_axis() {
    let cases = r#"axes = { steps = 2 }
cases = [{ method = "a", lr = 2 }, { method = "a", lr = 3 }, { method = "b", lr = 4 }, { method = "b", lr = 5 }]
# "#;
    let text = edited(&[("axes = ", cases)])
        + r#"controls = [
  { name = "in the grid", set = { method = "b" }, because = "It differs." },
  { name = "outside", set = { method = "c" }, because = "It differs." },
  { name = "fixed", set = { lr = 7 }, because = "It differs." },
]"#;
    assert_reads(&text, valley, &[2.0, 4.0, 3.0, 7.0]);

    // Six candidates have pilots, and the fixed value has none.
    let manifest = parse(&text);
    let cells = grid::cells(&manifest, Size::Quick);
    assert_eq!(cells.len(), 6 * 12 + 6);
    assert!(
        grid::claim_cells(&manifest, &manifest.claims[0], Size::Quick)
            .iter()
            .eq(&cells)
    );
}

#[test]
fn a_method_without_the_tuned_axis_runs_once_and_has_no_pilots() {
    let cases = r#"axes = { steps = 2 }
cases = [{ method = "a", lr = [1, 2, 3] }, { method = "b" }]
# "#;
    let make = |cell: &Cell| {
        if cell.axes.get("lr").is_some() {
            return valley(cell);
        }
        let (outcome, mut records) = curves(&[1, 2], &[("loss", &|_| 4.0)]);
        records.scalars.insert("used".into(), 8.0);
        (outcome, records)
    };
    let text = edited(&[("axes = ", cases), (TEST, &RATIO.replace("loss", "used"))]);
    assert_reads(&text, make, &[0.25]);
    assert_eq!(grid::cells(&parse(&text), Size::Quick).len(), 3 * 12 + 6);

    // A control that switches the method drops the axis, or tunes it.
    for (from, to, used) in [("a", "b", [2.0, 8.0]), ("b", "a", [8.0, 2.0])] {
        let test = format!(r#"metric = "used", where = {{ method = "{from}" }}"#);
        let control = format!(
            r#"controls = [{{ name = "other", set = {{ method = "{to}" }}, because = "It differs." }}]"#
        );
        assert_reads(
            &(edited(&[("axes = ", cases), (TEST, &test)]) + &control),
            make,
            &used,
        );
    }
}

#[test]
fn several_axes_are_tuned_together() {
    let text = edited(&[
        ("steps = 2", "steps = 2, n = [1, 5]"),
        ("\"lr\"", "[\"lr\", \"n\"]"),
    ]);
    let make = |cell: &Cell| with_loss(cell, [9.0, (lr(cell) - n(cell)).abs() - n(cell)]);
    assert_reads(&text, make, &[5.0]);
    assert_reads(
        &text.replace("{ method = \"a\" }", "{ method = \"a\", n = 1 }"),
        make,
        &[1.0],
    );
}

#[test]
fn looks_add_no_pilots_and_like_inherits_them() {
    let pilots = |text: &str| {
        let cells = grid::cells(&parse(text), Size::Quick);
        cells.iter().filter(|cell| is_pilot(cell.replicate)).count()
    };
    assert_eq!(
        pilots(&edited(&[("= 6", "= 6\nlooks = 3\nlooks-taken = 3")])),
        60
    );
    assert_eq!(pilots(&edited(&[("= 6", "= 40")])), 100);

    let copy = format!("{MANIFEST}[[experiment]]\nname = \"f\"\nlike = \"e\"\n");
    assert_eq!(pilots(&copy), 120);
    assert_eq!(pilots(&format!("{copy}axes = {{ lr = 1 }}")), 60);
    assert_eq!(pilots(&format!("{copy}tune = []\nfigures = []")), 60);
}

#[test]
fn a_one_line_claim_compares_the_chosen_values() {
    let manifest = parse(&format!(
        "{MANIFEST}[[claim]]\ntest = \"a beats b on loss\""
    ));
    let rows = measured(&manifest, valley);
    let mut settings: Vec<String> = rows
        .iter()
        .filter(|row| row.claim == "C2" && row.is_claim())
        .map(|row| row.group.to_string())
        .collect();
    settings.dedup();
    assert_eq!(settings, ["lr=2 method=a steps=2", "lr=4 method=b steps=2"]);
}

#[test]
fn a_mistake_gets_one_error() {
    let one_line = "[[claim]]\nid = \"C0\"\ntest = \"a beats b on loss\"\ntune = \"lr\"\n[[claim]]";
    for (from, to, expected) in [
        ("\"lr\"", "\"rate\"", "unknown axis `rate`"),
        ("\"lr\"", "\"steps\"", "nothing to tune"),
        (
            "tune-on = \"loss\"",
            "tune-on = \"los\"",
            "unknown metric `los`",
        ),
        ("tune-on = \"loss\"", "", "needs `tune-on`"),
        ("loss", "accuracy", "better = \"higher\""),
        (", series = \"method\"", "", "axes left free: `method`"),
        ("[[claim]]", one_line, "has `tune` already"),
        (
            "schema = 2",
            "schema = 2\npaper.limits = \"{e/lr}\"",
            "method=a",
        ),
    ] {
        let error = manifest::parse("p/paper.toml", &edited(&[(from, to)]))
            .expect_err(expected)
            .to_string();
        assert!(
            error.contains(expected) && error.matches("p/paper.toml:").count() == 1,
            "{error}"
        );
    }
}

/// Counts the trials in which method a is found to beat b, although it is only noisier.
fn false_wins(text: &str, trials: usize) -> usize {
    let manifest = parse(text);
    let rng = RefCell::new(ChaCha8Rng::seed_from_u64(0));
    let make = |cell: &Cell| {
        let deviation = if method(cell) == "a" { 0.5 } else { 0.05 };
        with_loss(
            cell,
            [
                9.0,
                libm::exp(deviation * standard_normal(&mut *rng.borrow_mut())),
            ],
        )
    };
    (0..trials)
        .filter(|_| found(&manifest, make).verdict == Verdict::Reproduced)
        .count()
}

#[test]
fn a_noisier_method_wins_at_the_nominal_rate() {
    // With 17 replicates, the median's interval errs on one side with probability 2.45 %.
    let tuned = edited(&[(TEST, RATIO), ("= 6", "= 17")]);
    let wins = false_wins(&tuned, 2000);
    // That is 49 wins, with a standard deviation of 7.
    assert!((28..=70).contains(&wins), "{wins}");

    let in_hindsight = tuned.replace(
        RATIO,
        &format!("{RATIO}, where = {{ lr = {{ above = 0 }} }}, combine = \"min\""),
    );
    let hindsight_wins = false_wins(&in_hindsight, 100);
    assert!(hindsight_wins > 90, "{hindsight_wins}");
    println!("pilots: {wins} of 2000; hindsight: {hindsight_wins} of 100");
}
