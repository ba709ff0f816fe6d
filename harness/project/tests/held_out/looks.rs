//! The further looks of inconclusive problems.

use std::convert::Infallible;

use harness_core::claims::{Measured, Measurement, RowKind, Verdict};
use harness_core::manifest::{HeldOutDigests, held_out_manifests, parse};
use harness_core::{Axes, Paper};
use harness_numerics::random::standard_normal;
use harness_project::{Size, StabilityRequest};
use harness_report::PaperReport;
use harness_report::held_out::{Judged, RunLabels, append_look, read_runs, take_looks};
use harness_testkit::tempfile::tempdir;
use rand::SeedableRng as _;
use rand_chacha::ChaCha8Rng;

use super::{PAPER, TABLE, Toy, problem};

/// The true value lies on the limit of `upper`, so no number of replicates should decide it.
const EDGE: &str = "tests = 'C1.upper'; set = { shift = 1, spread = 3 }; replicates = 20";

/// Returns a function that takes the looks of one problem on the values that it is given for `upper` and `lower`.
/// The problem has 8 replicates at first, and one group in each test.
fn looks_of(keys: &str, estimand: &str) -> impl Fn(&[f64], &[f64]) -> Vec<Judged> + use<> {
    let keys = format!("{keys}; set = {{ shift = 1, spread = 1 }}; replicates = 8");
    let text = format!("{}\n{}", PAPER.manifest, problem("Toy", &keys));
    let paper = Paper {
        manifest: text.replace("median", estimand).leak(),
        ..PAPER
    };
    let manifests = held_out_manifests(&paper, "paper.toml", &[], &[]);
    let manifest = manifests.expect("it is valid").remove(0);
    let whole = parse("paper.toml", paper.manifest).expect("it is valid");
    let declared = whole.held_out.clone().expect("one problem");

    move |upper: &[f64], lower: &[f64]| {
        let mut looks = Vec::new();
        let Ok(()) = take_looks::<Infallible>(
            &manifest,
            &PaperReport,
            &declared[0],
            |manifest| {
                let replicates = *manifest.experiments[0].replicates.at(Size::Paper);
                let mut rows = Vec::new();
                for test in &manifest.claims[0].tests {
                    let values = if test.name == "upper" { upper } else { lower };
                    rows.extend((0..replicates).zip(values).map(|(replicate, value)| {
                        Measurement {
                            claim: "C1".into(),
                            test: test.name.clone(),
                            group: Axes::new(),
                            kind: RowKind::Claim,
                            replicate,
                            value: Measured::Number(*value),
                        }
                    }));
                }
                Ok(rows.into())
            },
            |_, judged| {
                looks.push(judged.clone());
                Ok(())
            },
        );
        looks
    }
}

/// Returns 64 values that alternate between `mean` − 1 and `mean` + 1.
fn around(mean: f64) -> Vec<f64> {
    [mean - 1.0, mean + 1.0].repeat(32)
}

/// Returns the result of each look, with the replicates of its guards and tests.
fn outline(looks: &[Judged]) -> Vec<(Verdict, Vec<usize>)> {
    let one = |judged: &Judged| {
        let findings = judged.guards.iter().chain(&judged.tests);
        let parts = findings.flat_map(|finding| &finding.parts);
        (judged.result(), parts.map(|part| part.n).collect())
    };
    looks.iter().map(one).collect()
}

#[test]
fn only_undecided_tests_get_more_replicates_and_a_stricter_level() {
    use Verdict::{Inconclusive, Reproduced};

    // `lower` is met at the first look, and its later values would refute it.
    let lower = [&around(0.0)[..8], &[-99.0; 56]].concat();
    let looks = looks_of("tests = 'C1'", "mean")(&around(0.4), &lower);
    assert_eq!(
        outline(&looks),
        [
            (Inconclusive, vec![8, 8]),
            (Inconclusive, vec![16, 8]),
            (Reproduced, vec![32, 8])
        ]
    );

    // These are Student's quantiles of 97.5 % with 7 degrees of freedom, and of 99.375 % with 15.
    for (judged, quantile, freedom) in [(&looks[0], 2.3646, 7.0_f64), (&looks[1], 2.8366, 15.0)] {
        let high = judged.tests[0].parts[0].high;
        assert!(
            (high - 0.4 - quantile / freedom.sqrt()).abs() < 1e-3,
            "{high}"
        );
    }
}

#[test]
fn an_undecided_guard_takes_looks_and_a_refuted_one_stops_the_problem() {
    use Verdict::{NotReproduced, Untested};

    let looks = looks_of("tests = 'C1.lower'; guards = 'C1.upper'", "mean");
    assert_eq!(
        outline(&looks(&around(0.2), &around(-9.0))),
        [(Untested, vec![8, 8]), (NotReproduced, vec![16, 8])]
    );
    assert_eq!(
        outline(&looks(&around(1.8), &around(-5.0))),
        [(Untested, vec![8, 8]), (Untested, vec![16, 16])]
    );
}

/// The bound is 2.5 % for the first look, and 0.625 % for each of three more. Four looks at 5 % would pass in over 6 %.
#[test]
fn a_true_value_on_the_limit_passes_in_at_most_the_stated_fraction_of_runs() {
    const RUNS: u32 = 4000;
    const BOUND: f64 = 0.043_75;
    // Two standard errors.
    let slack = 2.0 * (BOUND * (1.0 - BOUND) / f64::from(RUNS)).sqrt();

    for estimand in ["mean", "median"] {
        let looks = looks_of("tests = 'C1.upper'", estimand);
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let (mut passes, mut at_first_look) = (0, 0);
        for _ in 0..RUNS {
            let values: Vec<f64> = (0..64).map(|_| 1.0 + standard_normal(&mut rng)).collect();
            let results: Vec<Verdict> = looks(&values, &[]).iter().map(Judged::result).collect();
            passes += u32::from(results.last() == Some(&Verdict::Reproduced));
            at_first_look += u32::from(results == [Verdict::Reproduced]);
        }
        let rate = f64::from(passes) / f64::from(RUNS);
        assert!(rate < BOUND + slack, "{estimand}: {rate}");
        assert!(passes > at_first_look, "{estimand}: {passes}");
    }
}

/// Returns the first lines of a table, as a run that was killed after its earlier looks leaves them.
fn head(table: &str, lines: usize) -> String {
    table.split_inclusive('\n').take(lines).collect()
}

#[test]
fn looks_are_appended_to_their_run_and_resume_where_they_stopped() {
    let near = problem(
        "Near",
        "tests = 'C1.upper'; set = { shift = 0.5, spread = 0.01 }",
    );
    let toy = Toy::new(&(problem("Edge", EDGE) + &near));
    toy.sentences(&[]);
    let table = toy.read(TABLE);
    let rows: Vec<Vec<&str>> = table.lines().map(|row| row.split(',').collect()).collect();
    let looks: Vec<_> = rows[1..5]
        .iter()
        .map(|row| [row[0], row[1], row[13]])
        .collect();
    assert_eq!(looks, ["20", "40", "80", "160"].map(|n| ["Edge", "1", n]));
    // Each look keeps the replicates of the one before it.
    for pair in rows[1..5].windows(2) {
        let [earlier, later] = [&pair[0], &pair[1]].map(|row| row[row.len() - 5]);
        assert!(earlier.len() > 100 && later.starts_with(earlier));
    }

    let lines: Vec<&str> = table.split_inclusive('\n').collect();
    let stopped = head(&table, 3) + lines[5];
    toy.write(TABLE, &stopped);
    assert_eq!(toy.check(), "");
    toy.assert_shown("1 passed, 1 inconclusive");
    let evidence = toy.read("reports/paper/my-paper/evidence.md");
    assert!(
        evidence.contains("inconclusive after 2 of 4 looks"),
        "{evidence}"
    );

    // Naming an unfinished problem continues its run. Once it has finished, the name starts another one.
    toy.sentences(&["Edge"]);
    assert_eq!(toy.read(TABLE), stopped + lines[3] + lines[4]);
    let outcome = toy.held_out(&["Edge"]).expect("it runs");
    let runs = &outcome.papers[0].1.entries[0].runs;
    assert_eq!(
        runs.iter().map(|run| run.looks.len()).collect::<Vec<_>>(),
        [4, 4]
    );
}

#[test]
fn other_numbers_do_not_continue_a_run() {
    let toy = Toy::new(&problem("Edge", EDGE));
    toy.sentences(&[]);
    let table = head(&toy.read(TABLE), 2);
    let values = table.rsplit(',').nth(4).expect("the values");
    let table = table.replace(values, &format!("{values}1"));
    toy.write(TABLE, &table);

    let errors = toy.held_out(&[]).expect("it runs").errors.concat();
    assert!(errors.contains("--held-out --rerun Edge`"), "{errors}");
    assert_eq!(toy.read(TABLE), table);
    toy.sentences(&["Edge"]);
    assert_eq!(toy.read(TABLE).matches("\nEdge,2,").count(), 4);
}

#[test]
fn a_plan_counts_the_cells_of_the_next_look_and_of_all_looks() {
    let toy = Toy::new(&problem("Edge", EDGE));
    let plan = || {
        let request = StabilityRequest::new(1, Size::Paper);
        let plans = toy.project().plan_held_out(&request, &[]).expect("a plan");
        let counts = plans
            .iter()
            .map(|it| (it.look, it.next.cells.len(), it.at_most.cells.len()));
        counts.collect::<Vec<_>>()
    };
    assert_eq!(plan(), [(1, 20, 160)]);
    assert!(!toy.0.path().join(TABLE).exists());

    toy.sentences(&[]);
    assert!(plan().is_empty());
    toy.write(TABLE, &head(&toy.read(TABLE), 3));
    assert_eq!(plan(), [(3, 80, 160)]);

    // Only a reason that more replicates cannot remove ends the run early.
    let first_look = head(&toy.read(TABLE), 2);
    for (reason, looks) in [
        ("3 of 20 replicates have no number", 1),
        ("all 20 replicates are identical", 0),
    ] {
        let fields = format!("at most 1,{reason},");
        toy.write(TABLE, &first_look.replace("at most 1,,", &fields));
        assert_eq!(plan().len(), looks, "{reason}");
    }
}

#[test]
fn a_table_keeps_the_cause_beside_replicates_without_a_number() {
    let labels = RunLabels {
        problem: "Toy".to_owned(),
        revision: "0".repeat(12),
        digests: HeldOutDigests::default(),
        files: [].into(),
        first_setting: String::new(),
    };
    let mut judged = looks_of("tests = 'C1.upper'", "mean")(&around(1.0), &[]).remove(0);
    judged.measurements[0].value = Measured::Worst("diverged. See the log".into());

    for cause in ["", "the baseline diverged"] {
        cause.clone_into(&mut judged.tests[0].cause);
        let folder = tempdir().expect("a folder");
        let table = folder.path().join("table.csv");
        append_look(&table, &labels, 1, &judged).expect("written");

        let test = &read_runs(&table).expect("read")[0].tests[0];
        let lost = test.lost.as_ref().expect("a replicate without a number");
        assert_eq!((&*test.cause, lost.count, lost.all), (cause, 1, 8));
        assert_eq!(lost.first.to_string(), "diverged. See the log");
        assert_eq!(test.is_undecidable, !cause.is_empty(), "{test:?}");
    }
}
