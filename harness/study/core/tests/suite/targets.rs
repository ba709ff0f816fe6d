//! `[targets]`: costs and intervals against naive loops, error rates on random curves, and refusals.

use harness_core::claims::{Finding, Verdict};
use harness_core::manifest::{Manifest, parse_with};
use harness_core::run::{Curve, Records};
use harness_core::statistics::{mean_interval, median_interval};
use harness_core::tuning::FIRST_PILOT;
use harness_core::{Axes, Cell, Outcome, Run};
use harness_study_core::StudyPlugin;
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use crate::audit::{assert_finds, judged};
use Verdict::{Inconclusive, NotReproduced, Reproduced};

pub(crate) const SEEDS: u32 = 8;
const LEVEL: f64 = 0.1;
pub(crate) const TARGET: &str = "metric = 'loss', at-most = 0.1";
pub(crate) const BEATS: &str = "test = 'a beats b on needed'";
const SIDES: &str = "numerator.method = 'a', denominator.method = 'b'";

pub(crate) const STUDY: &str = "[study]
command = 'train {method}'
axes = { method = ['a', 'b'] }
replicates = 8
step = 'epoch'
metrics = { loss = 'lower', bits = 'lower' }";

pub(crate) const PAPER: &str = "[[experiment]]
name = 'runs'
axes = { method = ['a', 'b'], steps = 400 }
replicates = 8
record = { every = 1 }
metrics = { loss = 'the loss' }";

fn try_manifest(source: &str, target: &str, claim: &str) -> Result<Manifest, String> {
    let text = format!(
        "schema = 2\npaper.title = 'Targets'\ntargets.needed = {{ {target} }}\n{source}\n[[claim]]\n{claim}\n"
    );
    parse_with("study/paper.toml", &text, &[&StudyPlugin]).map_err(|problems| problems.to_string())
}

pub(crate) fn manifest(source: &str, target: &str, claim: &str) -> Manifest {
    try_manifest(source, target, claim).unwrap_or_else(|problems| panic!("{problems}"))
}

/// Returns a claim with one test.
fn longer(estimand: &str, test: &str) -> String {
    format!(
        "id = 'C1'\nsays = 'It holds.'\nexperiment = 'runs'\nestimand = {estimand}\nall = [{{ {test} }}]"
    )
}

pub(crate) fn ratio(estimand: &str, criterion: &str) -> String {
    longer(estimand, &format!("ratio = 'needed', {SIDES}, {criterion}"))
}

/// Returns a loss that is logged every so many steps, up to the step `end`.
pub(crate) fn logged(every: u64, end: u64, mut loss: impl FnMut(u64) -> f64) -> Curve {
    let steps: Vec<u64> = (1..=end / every).map(|index| index * every).collect();
    let values = steps.iter().map(|step| loss(*step)).collect();
    Curve { steps, values }
}

/// Returns a loss that falls below the level at a step, and that differs between seeds.
pub(crate) fn arriving(every: u64, end: u64, arrival: u64, seed: u32) -> Curve {
    logged(every, end, |step| {
        f64::from(seed) * 1e-3 + if step < arrival { 1.0 } else { 0.01 }
    })
}

/// Returns a run with its target's scalar, as the scheduler would.
pub(crate) fn run(manifest: &Manifest, axes: Axes, replicate: u32, loss: Curve) -> Run {
    let experiment = &manifest.experiments[0];
    let has_steps = experiment.axis_names().contains(&"steps");
    let mut records = Records::default();
    records.curves.insert("loss".to_owned(), loss);
    for target in &experiment.targets {
        target.derive(&Outcome::Done, &mut records).expect("a cost");
    }
    Run {
        cell: Cell {
            paper: "study".into(),
            experiment: "runs".into(),
            axes: if has_steps {
                axes.with("steps", 400)
            } else {
                axes
            },
            replicate,
        },
        outcome: Outcome::Done,
        records,
    }
}

/// Judges the claim on the curves of each side and seed.
pub(crate) fn finding(manifest: &Manifest, mut loss: impl FnMut(usize, u32) -> Curve) -> Finding {
    let mut runs = Vec::new();
    for (side, method) in ["a", "b"].into_iter().enumerate() {
        for seed in 0..SEEDS {
            let axes = Axes::new().with("method", method);
            runs.push(run(manifest, axes, seed, loss(side, seed)));
        }
    }
    judged(manifest, runs)
}

#[test]
fn costs_equal_those_of_a_naive_loop() {
    let mut rng = ChaCha8Rng::seed_from_u64(0);
    for (keys, stays, counts_bits) in [
        ("", false, false),
        (", stays = false, cost = 'bits'", false, true),
        (", stays = true", true, false),
        (", stays = true, cost = 'bits'", true, true),
    ] {
        let manifest = manifest(STUDY, &format!("{TARGET}{keys}"), BEATS);
        let target = &manifest.experiments[0].targets[0];
        for _ in 0..500 {
            let (mut loss, mut bits) = (Curve::default(), Curve::default());
            let (mut step, mut sent, mut expected) = (0, 0.0, f64::INFINITY);
            for _ in 0..rng.random_range(1..12) {
                step += rng.random_range(1..20_u64);
                sent += 1.0 + rng.random::<f64>();
                let value = [0.01, LEVEL, 0.2, 5.0, f64::NAN][rng.random_range(0..5_usize)];
                for (curve, value) in [(&mut loss, value), (&mut bits, sent)] {
                    curve.steps.push(step);
                    curve.values.push(value);
                }

                if value <= LEVEL {
                    expected = expected.min(if counts_bits { sent } else { step as f64 });
                } else if stays {
                    expected = f64::INFINITY;
                }
            }
            if loss.values.last().is_some_and(|last| last.is_nan()) {
                expected = f64::NAN;
            }

            let mut records = Records {
                curves: [("loss".to_owned(), loss), ("bits".to_owned(), bits)].into(),
                ..Records::default()
            };
            target.derive(&Outcome::Done, &mut records).unwrap();
            let found = records.scalars["needed"];
            assert_eq!(found.to_bits(), expected.to_bits(), "{records:?}");
        }
    }
}

#[test]
fn a_cost_must_be_a_running_total() {
    let manifest = manifest(STUDY, &format!("{TARGET}, cost = 'bits'"), BEATS);
    let target = &manifest.experiments[0].targets[0];
    for (costs, is_valid) in [
        ([1.0, 1.0, 2.0], true),
        ([1.0, f64::NAN, 2.0], true),
        ([32.0; 3], false),
        ([1.0, 3.0, 2.0], false),
        ([-1.0, 0.0, 1.0], false),
    ] {
        let bits = logged(1, 3, |step| costs[step as usize - 1]);
        let curves = [("loss", arriving(1, 3, 2, 0)), ("bits", bits)];
        let mut records = Records {
            curves: curves.map(|(name, curve)| (name.to_owned(), curve)).into(),
            ..Records::default()
        };
        let result = target.derive(&Outcome::Done, &mut records);
        assert_eq!(result.is_ok(), is_valid, "{costs:?}");
    }
}

#[test]
fn intervals_equal_those_of_the_earliest_and_latest_costs() {
    let one_line = manifest(STUDY, TARGET, BEATS);
    let medians = [STUDY, PAPER].map(|it| manifest(it, TARGET, &ratio("'median'", "below = 1")));
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    for _ in 0..100 {
        let every = [0; 2].map(|_| rng.random_range(1..30_u64));
        let ends = [400, rng.random_range(150..400_u64)];
        let arrivals = [0; 2].map(|_| [0; SEEDS as usize].map(|_| rng.random_range(40..200_u64)));
        let loss = |side: usize, seed: u32| {
            arriving(every[side], ends[side], arrivals[side][seed as usize], seed)
        };
        // The step after the last miss, and the first hit.
        let span = |side: usize, seed: usize| {
            let last = ends[side] / every[side] * every[side];
            match arrivals[side][seed].next_multiple_of(every[side]) {
                hit if hit <= last => [(hit - every[side] + 1) as f64, hit as f64],
                _ => [(last + 1) as f64, f64::INFINITY],
            }
        };
        let [lowest, highest] = [0, 1].map(|end| {
            let pair = |seed| (span(0, seed)[end], span(1, seed)[1 - end]);
            (0..SEEDS as usize).map(pair).collect::<Vec<_>>()
        });

        let differences =
            |pairs: &[(f64, f64)]| pairs.iter().map(|(a, b)| a - b).collect::<Vec<_>>();
        let part = &finding(&one_line, loss).parts[0];
        for (found, expected) in [
            (part.low, mean_interval(&differences(&lowest), 0.95).low),
            (part.high, mean_interval(&differences(&highest), 0.95).high),
        ] {
            let is_same = found.total_cmp(&expected).is_eq();
            assert!(is_same || (found - expected).abs() < 1e-9, "{part:?}");
        }

        let ratios = |pairs: &[(f64, f64)]| pairs.iter().map(|(a, b)| a / b).collect::<Vec<_>>();
        let exact = arrivals[0].iter().zip(arrivals[1]);
        let exact: Vec<f64> = exact.map(|(a, b)| *a as f64 / b as f64).collect();
        let exact = median_interval(&exact, 0.95);
        for manifest in &medians {
            let part = &finding(manifest, loss).parts[0];
            let low = median_interval(&ratios(&lowest), 0.95).low;
            let high = median_interval(&ratios(&highest), 0.95).high;
            assert_eq!((part.low, part.high), (low, high));
            assert!(part.low <= exact.low && exact.high <= part.high);
        }
    }
}

/// Returns the loss of a run at each step up to 400. Its trend meets the level at about `arrival`.
fn random_losses(rng: &mut ChaCha8Rng, arrival: f64, noise: f64) -> Vec<f64> {
    let arrival = arrival * rng.random_range(0.8..1.2_f64);
    let loss = |step: u32| {
        let error = noise * rng.random_range(-1.0..1.0_f64);
        LEVEL * libm::exp(1.0 - f64::from(step) / arrival + error)
    };
    (0..=400).map(loss).collect()
}

/// Counts the trials in which the claim is reproduced. Each side has an interval of logging and a last step.
fn wins(
    manifest: &Manifest,
    logging: [(u64, u64); 2],
    trials: usize,
    mut losses: impl FnMut(&mut ChaCha8Rng) -> [Vec<f64>; 2],
) -> usize {
    let mut rng = ChaCha8Rng::seed_from_u64(2);
    let is_reproduced = |_: &usize| {
        let all: Vec<_> = (0..SEEDS).map(|_| losses(&mut rng)).collect();
        let found = finding(manifest, |side, seed| {
            let (every, end) = logging[side];
            logged(every, end, |step| all[seed as usize][side][step as usize])
        });
        found.verdict == Reproduced
    };
    (0..trials).filter(is_reproduced).count()
}

/// Runs that are logged more often, less often, stopped earlier or later than their baseline.
const UNFAIR: [[(u64, u64); 2]; 6] = [
    [(5, 400), (50, 400)],
    [(50, 400), (5, 400)],
    [(5, 400), (5, 110)],
    [(5, 400), (5, 60)],
    [(5, 130), (5, 400)],
    [(5, 60), (5, 400)],
];

#[test]
fn a_method_never_beats_itself_by_its_logging_or_its_length() {
    for stays in ["", ", stays = false", ", stays = true"] {
        let target = format!("{TARGET}{stays}");
        for claim in [BEATS.to_owned(), ratio("'median'", "below = 1")] {
            let manifest = manifest(STUDY, &target, &claim);
            for (logging, noise) in UNFAIR.into_iter().flat_map(|it| [(it, 0.0), (it, 0.8)]) {
                let count = wins(&manifest, logging, 10, |rng| {
                    let losses = random_losses(rng, 100.0, noise);
                    [losses.clone(), losses]
                });
                assert_eq!(count, 0, "{target} {claim} {logging:?} {noise}");
            }
        }
    }
}

#[test]
fn equal_methods_rarely_win_and_a_halving_is_found() {
    const TRIALS: usize = 120;
    let manifest = manifest(STUDY, TARGET, BEATS);
    let fair = [(1, 200); 2];
    for logging in UNFAIR.into_iter().chain([fair]) {
        let count = wins(&manifest, logging, TRIALS, |rng| {
            [0; 2].map(|_| random_losses(rng, 100.0, 0.0))
        });
        assert!(20 * count <= TRIALS, "{logging:?}: {count}");
    }

    let halving = |rng: &mut ChaCha8Rng| [50.0, 100.0].map(|it| random_losses(rng, it, 0.0));
    assert_eq!(wins(&manifest, [(10, 400); 2], 20, halving), 20);
}

#[test]
fn an_unfinished_baseline_loses_by_what_its_length_proves() {
    const NOTE: &str = "8 of 8 runs of method=b did not reach the target";
    let stuck =
        |side: usize, seed: u32| arriving(1, 100, [10 + u64::from(seed % 2), 999][side], seed);
    for source in [STUDY, PAPER] {
        let judge = |claim: &str| finding(&manifest(source, TARGET, claim), stuck);
        let found = judge(&ratio("'median'", "at-most = 0.2"));
        assert_finds(&found, Reproduced, "", NOTE);
        let part = &found.parts[0];
        assert_eq!((part.low, part.high), (0.0, 11.0 / 101.0));

        let found = judge(&ratio("'median'", "at-most = 0.05"));
        assert_finds(&found, Inconclusive, "run longer", "");
        assert_finds(&judge(BEATS), Reproduced, "", NOTE);
        let found = judge("test = 'b beats a on needed'");
        assert_finds(&found, NotReproduced, "", NOTE);
        let found = judge("test = 'a matches b on needed within 1000'");
        assert_finds(&found, Inconclusive, NOTE, "");

        let most = ratio("{ share = 0.5 }", "at-most = 0.2");
        assert_finds(&judge(&most), Reproduced, "", NOTE);
    }
}

#[test]
fn one_unfinished_run_prevents_a_win_on_the_mean() {
    let shaky = |side: usize, seed: u32| {
        let arrival = [if seed == 0 { 999 } else { 10 }, 50][side];
        arriving(1, 100, arrival + u64::from(seed), seed)
    };
    for claim in [BEATS.to_owned(), ratio("'mean'", "below = 1")] {
        let found = finding(&manifest(STUDY, TARGET, &claim), shaky);
        let cause = "1 of 8 runs of method=a did not reach the target";
        assert_finds(&found, Inconclusive, cause, "");
        assert!(found.parts[0].estimate.is_infinite());
    }
}

#[test]
fn a_divergence_after_the_arrival_is_the_worst_value() {
    let diverging = |lost: usize| {
        move |side: usize, seed: u32| {
            let mut loss = arriving(1, 100, [10, 50][side] + u64::from(seed), seed);
            if side == lost {
                loss.values[99] = f64::NAN;
            }
            loss
        }
    };
    let manifest = manifest(PAPER, TARGET, &ratio("'median'", "below = 1"));
    let found = finding(&manifest, diverging(0));
    assert_finds(&found, NotReproduced, "", "of method=a diverged");
    let found = finding(&manifest, diverging(1));
    assert_finds(&found, Inconclusive, "of method=b diverged", "");
}

#[test]
fn a_method_does_not_win_by_stopping_before_both_would_diverge() {
    let manifest = manifest(STUDY, &format!("{TARGET}, stays = false"), BEATS);
    let found = finding(&manifest, |side, seed| {
        let mut loss = arriving(1, [50, 100][side], 20 + 2 * u64::from(seed), seed);
        loss.values
            .iter_mut()
            .skip(89)
            .for_each(|value| *value = f64::NAN);
        loss
    });
    assert_eq!(found.verdict, Inconclusive);
}

#[test]
fn constant_costs_get_a_verdict_unless_the_curves_are_copies() {
    for claim in [BEATS.to_owned(), ratio("'mean'", "below = 1")] {
        let manifest = manifest(STUDY, TARGET, &claim);
        let found = finding(&manifest, |side, seed| arriving(5, 50, [8, 28][side], seed));
        assert_finds(&found, Reproduced, "", "");
        let found = finding(&manifest, |side, _| arriving(5, 50, [8, 28][side], 0));
        assert_finds(&found, Inconclusive, "fixed seed", "");
    }
}

#[test]
fn only_costs_that_point_both_ways_are_blamed() {
    let manifest = manifest(STUDY, TARGET, BEATS);
    let found = finding(&manifest, |side, seed| {
        arriving(50, 100, [60, 90][side], seed + side as u32)
    });
    assert_finds(&found, Inconclusive, "log `loss` more often", "");
    let paper = self::manifest(PAPER, TARGET, &ratio("'median'", "below = 1"));
    let found = finding(&paper, |side, seed| {
        arriving(50, 100, [60, 90][side], seed + side as u32)
    });
    assert_finds(&found, Inconclusive, "a smaller `every`", "");

    // No costs between the checkpoints would decide this, and neither would more seeds alone.
    let found = finding(&manifest, |side, seed| {
        let arrival = [20, 80][(side + seed as usize) % 2];
        arriving(5, 100, arrival, seed)
    });
    assert_finds(&found, Inconclusive, "", "");
    assert_eq!(
        (found.parts[0].estimate, found.parts[0].needed),
        (0.0, None)
    );

    // Here more seeds would decide.
    let found = finding(&manifest, |side, seed| {
        let arrival = [20 + 20 * u64::from(seed % 2), 34][side];
        arriving(2, 100, arrival, seed)
    });
    assert_finds(&found, Inconclusive, "", "");
    assert!(found.parts[0].needed.is_some());
}

#[test]
fn a_statistic_that_a_cost_leaves_undefined_refutes_nothing() {
    let at_start = |_: usize, seed: u32| Curve {
        steps: vec![0, 1],
        values: vec![0.01, 1e-3 * f64::from(seed)],
    };
    let same = manifest(PAPER, TARGET, &ratio("'mean'", "within = [0.9, 1.1]"));
    assert_finds(&finding(&same, at_start), Inconclusive, "harder level", "");

    // The run with the fewest nodes has not arrived, so the slope may be any number below −1.
    let source = PAPER.replace("method = ['a', 'b']", "nodes = [1, 2, 4]");
    let slope = "slope = 'needed', over = 'nodes', at-most = -2";
    let manifest = manifest(&source, TARGET, &longer("'median'", slope));
    let mut runs = Vec::new();
    for (nodes, arrival) in [(1, 999), (2, 50), (4, 25)] {
        for seed in 0..SEEDS {
            let axes = Axes::new().with("nodes", nodes);
            runs.push(run(&manifest, axes, seed, arriving(1, 100, arrival, seed)));
        }
    }
    assert_finds(&judged(&manifest, runs), Inconclusive, "did not reach", "");
}

#[test]
fn a_control_that_runs_the_baseline_twice_fails_despite_coarse_checkpoints() {
    let control = "controls = [{ name = 'b', set.method = 'b', because = 'It is the baseline.' }]";
    let claim = format!("{}\n{control}", ratio("'median'", "below = 1"));
    let found = finding(&manifest(PAPER, TARGET, &claim), |side, seed| {
        arriving(10, 100, [15, 55][side], seed)
    });
    assert_eq!(found.verdict, Reproduced);
    assert_eq!(found.controls[0].1.verdict, NotReproduced);
}

#[test]
fn the_curve_chooses_among_candidates_that_never_arrive() {
    let source = PAPER.replace("method = ['a', 'b']", "lr = [1, 2, 3]");
    let source = format!("{source}\ntune = 'lr'\ntune-on = 'needed'");
    let claim = longer("'median'", "metric = 'loss', below = 2");
    let manifest = manifest(&source, TARGET, &claim);

    let mut runs = Vec::new();
    for (lr, loss) in [(1, 1.0), (2, f64::NAN), (3, 3.0)] {
        for seed in (0..SEEDS).chain(FIRST_PILOT..FIRST_PILOT + SEEDS) {
            let axes = Axes::new().with("lr", lr);
            runs.push(run(&manifest, axes, seed, logged(1, 2, |_| loss)));
        }
    }
    assert_eq!(judged(&manifest, runs).verdict, Reproduced);
}

#[test]
fn a_target_changes_no_default_metric() {
    let source = PAPER.replace("steps = 400", "lr = [1, 2], steps = 400");
    let source = format!("{source}\ntune = 'lr'");
    let manifest = manifest(&source, TARGET, "test = 'a beats b'");
    assert_eq!(manifest.tuning("runs").unwrap().metric, "loss");
    assert_eq!(manifest.claims[0].tests[0].statistic.metric(), Some("loss"));
}

#[test]
fn a_study_may_tune_on_a_target_and_does_not_read_it_at_a_step() {
    let source = STUDY.replace("{method}", "{method} {lr}");
    let source = source.replace("'b'] }", "'b'], lr = [1, 2] }");
    let source = format!("{source}\ntune-on = 'needed'\nat.last = 5");
    for (claim, says) in [
        (
            "a beats b",
            "a beats b, with lr tuned on needed, over the last 5 values.",
        ),
        ("a beats b on needed", "a beats b on needed, with lr tuned."),
    ] {
        let claim = format!("test = '{claim}'\ntune = 'lr'");
        assert_eq!(manifest(&source, TARGET, &claim).claims[0].says, says);
    }
}

#[test]
fn unsupported_uses_get_one_message() {
    let refuses = |source: &str, target: &str, claim: &str, message: &str| {
        let error = try_manifest(source, target, claim).unwrap_err();
        assert!(error.contains(message), "{error}");
        assert_eq!(error.matches("error: ").count(), 1, "{error}");
    };

    for (target, message) in [
        ("metric = 'loss'", "either `at-most` or `at-least`"),
        ("metric = 'loss', at-least = 1", "write `at-most`"),
        ("metric = 'lsos', at-most = 1", "must list `lsos`"),
        ("metric = 'loss', at-most.a = 1", "a target for each"),
        ("metric = 'loss', at-most = '10 %'", "record that ratio"),
    ] {
        refuses(STUDY, target, BEATS, message);
        let claim = ratio("'mean'", "below = 1");
        refuses(STUDY, target, &claim, message);
        if !message.starts_with("write") {
            refuses(PAPER, target, &claim, message);
        }
    }

    for (from, to, message) in [
        ("step = 'epoch'", "", "needs the counter"),
        ("replicates = 8", "step-line = 'none'", "needs the counter"),
        ("replicates = 8", "at.best = 'needed'", "no best step"),
    ] {
        refuses(&STUDY.replace(from, to), TARGET, BEATS, message);
    }
    let tasks = STUDY.replace("{method}", "{method} {data}");
    let tasks = tasks.replace("'b'] }", "'b'], data = ['x', 'y'] }\ntasks = 'data'");
    refuses(&tasks, TARGET, BEATS, "remove `tasks`");

    let spread = longer("'mean'", "metric = 'needed', combine = 'spread', below = 1");
    for (claim, message) in [
        (format!("{BEATS}\naccept = 'diverged-runs'"), "leave out"),
        (format!("{BEATS}\nat.last = 5"), "whole curve"),
        (spread, "no trend, bound or `spread`"),
        (ratio("{ share = 0.5 }", "within = [0.5, 2]"), "one limit"),
    ] {
        refuses(STUDY, TARGET, &claim, message);
    }
}
