//! One-line claims across tasks and folds.

use harness_core::Axes;
use harness_core::Size;
use harness_core::claims::{Finding, Measured, Measurement, RowKind, Verdict, judge_at};
use harness_core::manifest::{Manifest, parse_with};
use harness_study_core::StudyPlugin;

/// A run: method (0 is a), learning rate, task and seed.
type Run = [u32; 4];

fn manifest(role: &str, claim: &str) -> Result<Manifest, String> {
    let text = format!(
        r#"schema = 2
paper.title = "Study"
[study]
command = "train {{method}} {{lr}} {{part}}"
axes = {{ method = ["a", "b"], lr = [0, 1], part = [0, 1] }}
{role} = "part"
metrics = {{ score = "higher", loss = "lower" }}
[[claim]]
tune = "lr"
{claim}
"#
    );
    parse_with("study/paper.toml", &text, &[&StudyPlugin]).map_err(|problems| problems.to_string())
}

/// Judges the runs that have a value, among five learning rates, 20 tasks or folds and three seeds.
fn finding(role: &str, test: &str, value: impl Fn(Run) -> Option<f64>) -> Finding {
    judged(role, &format!("test = {test:?}"), value)
}

fn judged(role: &str, claim: &str, value: impl Fn(Run) -> Option<f64>) -> Finding {
    let manifest = manifest(role, claim).expect("a valid claim");
    let row = |index: u32| {
        let run @ [method, lr, task, replicate] =
            [index / 300, index / 60 % 5, index / 3 % 20, index % 3];
        let group = Axes::new().with("method", ["a", "b"][method as usize]);
        Some(Measurement {
            claim: "C1".to_owned(),
            test: manifest.claims[0].tests[0].name.clone(),
            group: group
                .with("lr", i64::from(lr))
                .with("part", i64::from(task)),
            kind: RowKind::Claim,
            replicate,
            value: Measured::Number(value(run)?),
        })
    };
    judge_at(
        &manifest,
        Size::Quick,
        &(0..600).filter_map(row).collect::<Vec<_>>(),
    )
    .remove(0)
}

/// Returns a score in which a leads by about 8 %, on the first `tasks` tasks and one learning rate.
fn score([method, lr, task, seed]: Run, tasks: u32) -> Option<f64> {
    let i = 100 * method + 7 * task + seed;
    let lead = if method == 0 { 0.08 } else { 0.0 };
    (lr == 0 && task < tasks)
        .then(|| 1.0 + 0.2 * f64::from((i * i * 37 + i * 11) % 101) / 101.0 + lead)
}

/// The references come from `scipy.stats`: the inversion of `wilcoxon`, and `t.ppf` with the Welch–Satterthwaite or the
/// Nadeau–Bengio variance.
#[test]
fn intervals_agree_with_scipy() {
    let scaled = |tasks| move |run: Run| Some(score(run, tasks)? * f64::from(1 << run[2]));
    for (found, expected) in [
        (
            finding("tasks", "a beats b", scaled(12)),
            [6.720_858_376, 9.845_718_114],
        ),
        (
            finding("tasks", "b beats a on loss", scaled(12)),
            [-9.845_718_114, -6.720_858_376],
        ),
        (
            finding("tasks", "a beats b by 0.05", |run| score(run, 12)),
            [0.075_709_571, 0.112_013_201],
        ),
        (
            finding("tasks", "a beats b by 0%", scaled(4)),
            [2.986_190_970, 11.318_899_780],
        ),
        (
            finding("folds", "a beats b", |run| score(run, 5)),
            [0.010_732_648, 0.175_669_992],
        ),
    ] {
        let part = &found.parts[0];
        assert!(
            (part.low - expected[0]).abs() + (part.high - expected[1]).abs() < 2e-9,
            "{part:?}"
        );
        assert_eq!(found.verdict, Verdict::Reproduced);
    }
}

#[test]
fn each_form_can_hold_and_fail() {
    for (holds, fails) in [
        ("a beats b by 5%", "a beats b by 12 %"),
        ("a matches b within 12%", "a matches b within 5%"),
        ("a matches b within 0.2", "a matches b within 0.05"),
        ("b beats a on loss", "a beats b on loss"),
    ] {
        let verdict = |test| finding("tasks", test, |run| score(run, 12)).verdict;
        assert_eq!(
            [holds, fails].map(verdict),
            [Verdict::Reproduced, Verdict::NotReproduced],
            "{holds}"
        );
    }
}

#[test]
fn only_shared_tasks_count_and_ties_are_dropped() {
    let missing = finding("tasks", "a beats b", |run| score(run, 19 + run[0]));
    assert_eq!(
        (missing.verdict, missing.parts[0].n),
        (Verdict::Reproduced, 19)
    );
    assert!(missing.reason().contains("1 of 20 tasks"), "{missing:?}");
    for (differing, verdict) in [(6, Verdict::Reproduced), (5, Verdict::Inconclusive)] {
        let tied = |run: Run| score(run, differing).or((run[1] == 0).then_some(1.0));
        assert_eq!(finding("tasks", "a beats b", tied).verdict, verdict);
    }
}

#[test]
fn a_diverged_run_loses_its_task() {
    for (method, tasks, verdict) in [
        (0, 12, Verdict::Inconclusive),
        (1, 12, Verdict::Reproduced),
        (0, 4, Verdict::Inconclusive),
    ] {
        let diverges = |run: Run| run[0] == method && run[2] < 3 && run[3] == 0;
        let value = |run| Some(if diverges(run) { f64::NAN } else { 1.0 } * score(run, tasks)?);
        let found = finding("tasks", "a beats b", value);
        assert_eq!(found.verdict, verdict);
        assert!(found.reason().contains("diverged"), "{found:?}");
    }
}

#[test]
fn the_luckiest_of_five_settings_wins_nothing() {
    // On each task, a different setting has one lucky run.
    for (seeds, tasks) in [(3, 20), (1, 20), (3, 4)] {
        let value = |[method, lr, task, seed]: Run| {
            let luck = f64::from(method == 0 && lr == task % 5 && seed == 0);
            ((method == 0 || lr == 0) && seed < seeds && task < tasks)
                .then_some(1.0 + luck + 1e-3 * f64::from(seed))
        };
        let found = finding("tasks", "a beats b", value);
        assert!(
            found.parts[0].low <= 0.0 && found.parts[0].high > 0.0,
            "{found:?}"
        );
    }
    let best_is_real =
        |[method, lr, task, seed]: Run| Some(score([method, 0, task, seed], 12)? - f64::from(lr));
    assert_eq!(
        finding("tasks", "a beats b", best_is_real).verdict,
        Verdict::Reproduced
    );
}

#[test]
fn few_tasks_need_seeds_and_say_what_is_covered() {
    let few = finding("tasks", "a beats b", |run| score(run, 4));
    assert!(
        few.reason().contains("new seeds on these 4 tasks"),
        "{few:?}"
    );
    let single = finding("tasks", "a beats b", |run| {
        score(run, 4).filter(|_| run[3] == 0)
    });
    assert!(single.reason().contains("add tasks up to 6"), "{single:?}");
}

#[test]
fn a_claim_on_single_tasks_is_not_aggregated() {
    for keys in ["each = [\"part\"]", "where.part = 1"] {
        let text = format!("{keys}\ntest = \"a beats b\"");
        let says = &manifest("tasks", &text).expect("a valid claim").claims[0].says;
        assert!(!says.contains("across"), "{says}");
        let percent = manifest("tasks", &text.replace(" b\"", " b by 5%\""));
        assert!(percent.is_err_and(|message| message.contains("a margin in %")));
    }
}

#[test]
fn an_undeclared_scale_must_not_decide() {
    // a makes a quarter fewer errors on 12 easy tasks, and 3 points more on 5 hard ones.
    let error = |[method, lr, task, seed]: Run| {
        let pair = if task < 12 { [3.0, 4.0] } else { [43.0, 40.0] };
        (lr == 0 && seed == 0 && task < 17)
            .then(|| pair[method as usize] + 0.01 * f64::from(task * (1 + method)))
    };
    let on_error = |keys: &str| {
        judged(
            "tasks",
            &format!("test = \"a beats b on loss\"\n{keys}"),
            error,
        )
    };
    let both = on_error("");
    assert_eq!(both.verdict, Verdict::Inconclusive);
    assert!(both.reason().contains("depends on the scale"), "{both:?}");
    assert_eq!(
        on_error("differences = \"relative\"").verdict,
        Verdict::Reproduced
    );
    let absolute = &on_error("differences = \"absolute\"").parts[0];
    let accuracy = &finding("tasks", "a beats b by 0", |run| Some(100.0 - error(run)?)).parts[0];
    assert!((absolute.low + accuracy.high).abs() + (absolute.high + accuracy.low).abs() < 1e-9);
    assert!(absolute.low < 0.0 && absolute.high > 0.0);
    let conflict = manifest(
        "tasks",
        "test = \"a beats b by 5%\"\ndifferences = \"absolute\"",
    );
    assert!(conflict.is_err_and(|message| message.contains("remove `differences`")));
}

#[test]
fn scores_of_both_signs_have_no_relative_differences() {
    let centred = |run| Some(score(run, 12)? - 1.15);
    let relative = finding("tasks", "a beats b by 5%", centred);
    assert_eq!(relative.verdict, Verdict::Inconclusive);
    assert!(relative.reason().contains("one sign"), "{relative:?}");
    for test in ["a beats b", "a beats b by 0"] {
        assert_eq!(finding("tasks", test, centred).verdict, Verdict::Reproduced);
    }
}

#[test]
fn tasks_that_a_side_lacks_count_as_its_worst() {
    let value = |lacking: u32| {
        move |[method, lr, task, seed]: Run| {
            let lead = if task < 3 { -0.1 } else { 1.0 } * f64::from(1 + task);
            (lr == 0 && seed == 0 && task < if method == lacking { 12 } else { 17 })
                .then(|| 70.0 + lead * f64::from(1 - method))
        }
    };
    let found = finding("tasks", "a beats b", value(0));
    assert_eq!(found.verdict, Verdict::Inconclusive);
    assert!(found.cause.contains("missing 5 of 17 tasks"), "{found:?}");
    let accepted = judged(
        "tasks",
        "test = \"a beats b\"\naccept = \"missing-runs\"",
        value(0),
    );
    assert_eq!(accepted.verdict, Verdict::Reproduced);
    assert_eq!(
        finding("tasks", "a beats b", value(1)).verdict,
        Verdict::Reproduced
    );
    assert_eq!(
        finding("tasks", "b beats a", value(0)).verdict,
        Verdict::Inconclusive
    );
}

#[test]
fn a_reversed_task_counts_and_tunes_in_its_own_direction() {
    const ROLE: &str = "reversed.score = 1\ntasks";
    let upright =
        |[method, lr, task, seed]: Run| Some(score([method, 0, task, seed], 4)? - f64::from(lr));
    let reversed = |run: Run| Some(upright(run)? * if run[2] == 1 { -1.0 } else { 1.0 });
    let [expected, found] = [
        finding("tasks", "a beats b by 0", upright),
        finding(ROLE, "a beats b by 0", reversed),
    ];
    assert_eq!(found.parts, expected.parts);
    let alone = manifest(ROLE, "test = \"a beats b\"\nwhere.part = 1").expect("a valid claim");
    assert!(alone.claims[0].tests[0].criterion.high <= 0.0);
    let each = manifest(ROLE, "test = \"a beats b\"\neach = \"part\"");
    assert!(each.is_err_and(|message| message.contains("direction differs")));
    let unknown = manifest("reversed.score = 7\ntasks", "test = \"a beats b\"");
    assert!(unknown.is_err_and(|message| message.contains("unknown task `7`")));
}
