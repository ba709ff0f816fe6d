//! Sequential testing with declared looks.

use harness_core::claims::{
    Finding, Measured, Measurement, RowKind, Verdict, judge_at, next_look, undecided,
};
use harness_core::manifest::{Manifest, parse};
use harness_core::statistics::student_t_quantile;
use harness_core::{Axes, Size, grid};

use crate::statistics_coverage::Draws;

/// Claims that the mean of `x` is at most 0, with 8 replicates in the first look.
fn manifest(looks: u32) -> Manifest {
    parse("looks.toml", &text(looks)).unwrap_or_else(|problems| panic!("{problems}"))
}

fn text(looks: u32) -> String {
    format!(
        r#"
schema = 2
paper = {{ title = "Looks" }}
defaults = {{ replicates = {{ smoke = 4, quick = 8 }}, looks = {looks} }}
experiment = [
  {{ name = "e", axes = {{ method = "a" }}, scalars = {{ x = "x" }} }},
  {{ name = "unread", axes = {{ method = "a" }}, scalars = {{ x = "x" }} }},
]
[[claim]]
id = "C1"
says = "It is small."
all = [{{ name = "x", experiment = "e", metric = "x", estimand = "mean", at-most = 0 }}]
controls = [{{ name = "b", set = {{ method = "b" }}, because = "It is large." }}]
"#
    )
}

fn rows(control: Option<&str>, values: &[f64]) -> Vec<Measurement> {
    let row = |(replicate, value): (u32, &f64)| Measurement {
        claim: "C1".into(),
        test: "x".into(),
        group: Axes::new(),
        kind: RowKind::under(control),
        replicate,
        value: Measured::Number(*value),
    };
    (0..).zip(values).map(row).collect()
}

fn found(manifest: &Manifest, values: &[f64]) -> Finding {
    judge_at(manifest, Size::Quick, &rows(None, values)).remove(0)
}

/// Alternates between `mean` − 1 and `mean` + 1.
fn around(mean: f64, count: usize) -> Vec<f64> {
    [mean - 1.0, mean + 1.0].repeat(count / 2)
}

#[test]
fn a_claim_keeps_its_first_deciding_look() {
    let manifest = manifest(4);
    let first = found(&manifest, &around(-1.0, 8));
    assert_eq!(first.verdict, Verdict::Inconclusive);
    let half_width = student_t_quantile(1.0 - 0.025 / 4.0, 7.0) / 7.0_f64.sqrt();
    assert!((first.parts[0].high - (half_width - 1.0)).abs() < 1e-9);

    let second = found(&manifest, &around(-1.0, 16));
    assert_eq!(
        (second.verdict, second.parts[0].n),
        (Verdict::Reproduced, 16)
    );
    let contradicted = [around(-1.0, 16), around(9.0, 48)].concat();
    assert_eq!(found(&manifest, &contradicted).parts, second.parts);

    let mut extended = manifest.clone();
    extended.set_looks(4);
    assert_eq!(found(&extended, &contradicted).parts, second.parts);
}

#[test]
fn a_control_may_need_a_later_look() {
    let all = [
        rows(None, &around(-9.0, 16)),
        rows(Some("b"), &around(1.0, 16)),
    ]
    .concat();
    let finding = judge_at(&manifest(4), Size::Quick, &all).remove(0);
    let control = finding.control("b").expect("it is declared");
    assert_eq!((finding.parts[0].n, control.parts[0].n), (8, 16));
    assert_eq!(control.verdict, Verdict::NotReproduced);
}

#[test]
fn further_looks_extend_only_what_is_undecided() {
    let mut manifest = manifest(3);
    let replicates = |manifest: &Manifest| -> Vec<u32> {
        let specs = manifest.experiments.iter();
        specs.map(|spec| *spec.replicates.at(Size::Quick)).collect()
    };
    let decided = [found(&manifest, &around(-9.0, 8))];
    assert!(undecided(&manifest, &decided).is_empty() && !next_look(&mut manifest, &decided));
    let open = [found(&manifest, &around(0.0, 8))];
    assert!(next_look(&mut manifest, &open) && next_look(&mut manifest, &open));
    assert!(!next_look(&mut manifest, &open));
    assert_eq!(replicates(&manifest), [32, 8]);
    assert_eq!(grid::cells(&manifest, Size::Quick).len(), 2 * 32 + 8);
    manifest.set_looks(99);
    assert_eq!(replicates(&manifest), [32, 32]);
    manifest.set_looks(1);
    assert_eq!(manifest, self::manifest(3));
}

#[test]
fn a_report_runs_the_looks_taken_and_keeps_the_first_that_decides() {
    let with_taken = |looks: u32, taken: &str| {
        let key = format!(r#"name = "e", looks-taken = {taken},"#);
        parse("looks.toml", &text(looks).replace(r#"name = "e","#, &key))
    };
    let mut taken = with_taken(4, "{ smoke = 1, quick = 3 }").expect("it is valid");
    let replicates =
        [Size::Smoke, Size::Quick].map(|size| *taken.experiments[0].replicates.at(size));
    assert_eq!(replicates, [4, 32]);
    let finding = found(&taken, &[around(-1.0, 16), around(9.0, 16)].concat());
    assert_eq!(
        (finding.verdict, finding.parts[0].n),
        (Verdict::Reproduced, 16)
    );
    taken.set_looks(1);
    assert_eq!(taken, manifest(4));

    for looks in [1, 4] {
        let problems = with_taken(looks, "5").expect_err("too many").to_string();
        assert!(problems.contains("looks-taken"), "{problems}");
    }
}

/// The true mean lies on the criterion's limit, where each wrong verdict is allowed in 2.5 % of the runs.
#[test]
fn looks_keep_the_error_rate() {
    const RUNS: u32 = 4000;
    let (corrected, single) = (manifest(4), manifest(1));
    let mut draws = Draws::new(1);
    let (mut met, mut missed, mut naive) = (0, 0, 0);
    for _ in 0..RUNS {
        let values: Vec<f64> = (0..64).map(|_| draws.normal()).collect();
        let verdict = found(&corrected, &values).verdict;
        met += u32::from(verdict == Verdict::Reproduced);
        missed += u32::from(verdict == Verdict::NotReproduced);
        let uncorrected = [8, 16, 32, 64].map(|n| found(&single, &values[..n]).verdict);
        let first = uncorrected
            .into_iter()
            .find(|v| *v != Verdict::Inconclusive);
        naive += u32::from(first == Some(Verdict::Reproduced));
    }
    let rate = |count: u32| f64::from(count) / f64::from(RUNS);
    // Three standard errors of a rate of 2.5 %.
    let slack = 3.0 * (0.025 * 0.975 / f64::from(RUNS)).sqrt();
    for count in [met, missed] {
        assert!((0.01..0.025 + slack).contains(&rate(count)), "{count}");
    }
    assert!(rate(naive) > 0.05, "{naive}");
}
