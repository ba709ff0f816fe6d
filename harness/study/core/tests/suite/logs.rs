//! Targets on logs as frameworks write them: counts from 0, time stamps, single precision and early stops.

use harness_core::claims::{Finding, Verdict, judge_at, measure};
use harness_core::manifest::Manifest;
use harness_core::run::Curve;
use harness_core::tuning::FIRST_PILOT;
use harness_core::{Axes, Outcome, Run, RunTable, Size};

use crate::audit::{assert_finds, judged};
use crate::targets::{
    BEATS, PAPER, SEEDS, STUDY, TARGET, arriving, finding, logged, manifest, ratio, run,
};
use Verdict::{Inconclusive, NotReproduced, Reproduced};

/// Returns the runs of both sides, whose cost `bits` is a function of the side, the seed and the step.
fn with_costs(
    manifest: &Manifest,
    arrivals: [u64; 2],
    cost: impl Fn(usize, u32, u64) -> f64,
) -> Vec<Run> {
    let mut runs = Vec::new();
    for (side, method) in ["a", "b"].into_iter().enumerate() {
        for seed in 0..SEEDS {
            let loss = arriving(1, 12, arrivals[side], seed);
            let mut run = run(manifest, Axes::new().with("method", method), seed, loss);
            let bits = logged(1, 12, |step| cost(side, seed, step));
            run.records.curves.insert("bits".to_owned(), bits);
            for target in &manifest.experiments[0].targets {
                drop(
                    manifest
                        .audit()
                        .derive_cost(target, &run.outcome, &mut run.records),
                );
            }
            runs.push(run);
        }
    }
    runs
}

fn on_costs(claim: &str, arrivals: [u64; 2], cost: impl Fn(usize, u32, u64) -> f64) -> Finding {
    let manifest = manifest(STUDY, &format!("{TARGET}, cost = 'bits'"), claim);
    judged(&manifest, with_costs(&manifest, arrivals, cost))
}

/// Returns a curve whose steps count from 0.
fn from_zero(mut curve: Curve) -> Curve {
    curve.steps.iter_mut().for_each(|step| *step -= 1);
    curve
}

#[test]
fn a_verdict_must_hold_whether_or_not_step_0_follows_training() {
    const FACT: &str = "the epochs count from 0";
    let keras = |side: usize, seed| from_zero(arriving(1, 12, [3, 6][side], seed));
    let judge = |source, claim: &str| finding(&manifest(source, TARGET, claim), keras);

    // The ratio is 2/5 or 3/6.
    let tight = ratio("'median'", "at-most = 0.45");
    assert_finds(&judge(STUDY, &tight), Inconclusive, FACT, "");
    let loose = ratio("'median'", "at-most = 0.5");
    assert_finds(&judge(STUDY, &loose), Reproduced, "", FACT);
    // A paper's step 0 precedes the first step.
    assert_finds(&judge(PAPER, &tight), Reproduced, "", "");

    // A difference does not depend on a common start, but one side gains nothing by counting from 0.
    let beats = manifest(STUDY, TARGET, BEATS);
    let found = finding(&beats, |side, seed| {
        from_zero(arriving(1, 12, [3, 4][side], seed))
    });
    assert_finds(&found, Reproduced, "", "");
    let found = finding(&beats, |side, seed| match side {
        0 => from_zero(arriving(1, 12, 4, seed)),
        _ => arriving(1, 12, 4, seed + 1),
    });
    assert_finds(&found, Inconclusive, FACT, "");

    // Lightning logs every fifth epoch as 4, 9, 14. The highest ratio is 9/25 or 10/26.
    let sparse = manifest(STUDY, TARGET, &ratio("'median'", "at-most = 0.37"));
    let found = finding(&sparse, |side, seed| {
        from_zero(arriving(5, 50, [10, 30][side], seed))
    });
    assert_finds(&found, Inconclusive, FACT, "");
}

#[test]
fn another_curve_at_step_0_matters_only_if_the_metrics_own_steps_are_irregular() {
    let manifest = manifest(STUDY, TARGET, "test = 'a reaches 4 on needed'");
    let judge = |steps: &[u64], at_zero: f64| {
        let runs = (0..SEEDS).map(|seed| {
            let mut loss = arriving(1, steps.len() as u64, 1, seed);
            loss.steps = steps.to_vec();
            loss.values[0] = 1.0;
            let mut run = run(&manifest, Axes::new().with("method", "a"), seed, loss);
            let bits = from_zero(logged(1, 9, |step| at_zero + (step - 1) as f64));
            run.records.curves.insert("bits".to_owned(), bits);
            run
        });
        judged(&manifest, runs.collect())
    };
    for (steps, at_zero) in [([2, 4, 6], 0.0), ([2, 4, 6], 30.0), ([1, 4, 8], 0.0)] {
        assert_finds(&judge(&steps, at_zero), Reproduced, "", "");
    }
    assert_finds(&judge(&[1, 4, 8], 1.0), Inconclusive, "count from 0", "");
}

#[test]
fn a_start_that_the_compared_runs_share_cancels_in_a_difference() {
    let judge = |claim: &str, every: [u64; 2], start: &dyn Fn(usize, u32) -> u64| {
        finding(&manifest(STUDY, TARGET, claim), |side, seed| {
            let arrival = [600, 1700][side] + 100 * u64::from(seed % 3);
            let mut loss = arriving(every[side], 2000, arrival, seed);
            loss.steps
                .iter_mut()
                .for_each(|it| *it += start(side, seed));
            loss
        })
    };
    let numbers = |found: &Finding| {
        let part = &found.parts[0];
        [part.estimate, part.low, part.high].map(|it| format!("{it:.6}"))
    };

    // All runs continue one checkpoint, or each seed its own.
    for every in [[100, 100], [100, 250]] {
        let fresh = judge(BEATS, every, &|_, _| 0);
        for spread in [0, 9000] {
            let found = judge(BEATS, every, &|_, seed| 250_000 + spread * u64::from(seed));
            assert_finds(&found, Reproduced, "", "");
            assert_eq!(numbers(&found), numbers(&fresh));
        }
    }

    // A ratio depends on the start, and so does a difference between runs with different starts.
    let halved = ratio("'median'", "below = 0.5");
    let found = judge(&halved, [100; 2], &|_, _| 250_000);
    assert_finds(&found, Inconclusive, "continues a checkpoint", "");
    let found = judge(BEATS, [100; 2], &|side, _| [250_000, 260_000][side]);
    assert_finds(&found, Inconclusive, "continues a checkpoint", "");

    // The same holds for another cost.
    let tokens = |_, _, step: u64| 1e9 + 1e3 * step as f64;
    assert_eq!(on_costs(BEATS, [3, 9], tokens).verdict, Reproduced);
    assert_eq!(on_costs(BEATS, [9, 3], tokens).verdict, NotReproduced);
}

#[test]
fn a_cost_that_starts_at_the_first_checkpoint_may_omit_its_first_unit() {
    // The highest ratio is 2/7 or 3/8.
    let claim = ratio("'median'", "at-most = 0.3");
    let found = on_costs(&claim, [3, 9], |_, _, step| 60.0 * (step - 1) as f64);
    assert_finds(&found, Inconclusive, "`bits` counts from 0", "");
}

#[test]
fn the_run_that_started_earlier_does_not_win_on_time_stamps() {
    const REMEDY: &str = "count `bits` from the start of each run";
    let clock = |start: f64, unit: f64| {
        move |side: usize, seed: u32, step: u64| {
            unit * (start + 1e4 * side as f64 + 1e3 * f64::from(seed) + 60.0 * step as f64)
        }
    };
    for (start, unit) in [(1.7e9, 1.0), (1.7e9, 1e3), (0.0, 1.0)] {
        for claim in [BEATS.to_owned(), ratio("'median'", "below = 1")] {
            let found = on_costs(&claim, [9, 4], clock(start, unit));
            assert_finds(&found, Inconclusive, REMEDY, "");
        }
    }

    // The seeds of each method run in parallel, and the second method starts after the first has ended.
    let parallel = |side: usize, seed: u32, step: u64| {
        [0.0, 700.0][side] + f64::from(seed) + 50.0 * step as f64
    };
    assert_finds(&on_costs(BEATS, [6, 3], parallel), Inconclusive, REMEDY, "");
    // That start cannot decide this claim.
    assert_finds(&on_costs(BEATS, [3, 9], parallel), Reproduced, "", REMEDY);

    // A start that the methods have in common is a set-up, so it counts.
    let set_up = |_, seed: u32, step: u64| 30.0 + f64::from(seed) + 2.0 * step as f64;
    assert_finds(&on_costs(BEATS, [3, 9], set_up), Reproduced, "", REMEDY);
    let total = |_, _, step: u64| 60.0 * step as f64;
    assert_finds(&on_costs(BEATS, [9, 4], total), NotReproduced, "", "");

    // Time stamps may serve as steps, too.
    let found = finding(&manifest(STUDY, TARGET, BEATS), |side, seed| {
        let mut loss = arriving(60, 720, [540, 240][side], seed);
        let start = 1_700_000_000 + 10_000 * side as u64;
        loss.steps.iter_mut().for_each(|step| *step += start);
        loss
    });
    assert_finds(&found, Inconclusive, "if it is a clock", "");
}

#[test]
fn a_slowly_growing_duration_of_one_step_is_no_total() {
    // The first method needs six epochs, and the second only three slightly longer ones.
    for first in [8.0, 9.9] {
        let duration = |side: usize, seed: u32, step: u64| {
            [first, 10.0][side] + 0.01 * (f64::from(seed) + step as f64)
        };
        let found = on_costs(BEATS, [6, 3], duration);
        assert_finds(&found, Inconclusive, "record its sum so far", "");
    }
}

#[test]
fn a_unit_is_the_plural_of_a_counter_but_not_of_a_time() {
    for (column, unit) in [
        ("Step", "steps"),
        ("epochs", "epochs"),
        ("Wall time", "Wall time"),
    ] {
        let manifest = manifest(&STUDY.replace("epoch", column), TARGET, BEATS);
        assert_eq!(manifest.experiments[0].targets[0].unit, unit);
    }
}

#[test]
fn a_clock_that_restarts_concerns_only_the_claims_on_its_target() {
    let resumed = |side: usize, seed: u32, step: u64| match (side, seed, step) {
        (1, 4, 11..) => 60.0 * (step - 10) as f64,
        _ => 60.0 * step as f64,
    };
    for claim in [BEATS.to_owned(), ratio("'median'", "below = 1")] {
        let found = on_costs(&claim, [4, 8], resumed);
        let cause = "in a run of method=b, `bits` falls from 600 to 60 at epoch 11";
        assert_finds(&found, Verdict::Untested, cause, "");
    }
    let found = on_costs("test = 'a reaches 0.5 on loss'", [4, 8], resumed);
    assert_eq!(found.verdict, Reproduced);
}

#[test]
fn a_level_is_met_in_single_precision_and_a_near_miss_is_named() {
    let judge = |level: &str, value: f64| {
        let manifest = manifest(STUDY, &format!("metric = 'loss', at-most = {level}"), BEATS);
        finding(&manifest, |side, seed| {
            logged(1, 12, |step| {
                if step < [4, 8][side] {
                    1.0 + f64::from(seed)
                } else {
                    value
                }
            })
        })
    };
    let single = f64::from(0.1_f32);
    assert!(single > 0.1);
    for value in [single, 0.100_000_001] {
        assert_finds(&judge("0.1", value), Reproduced, "", "");
    }
    let next = f64::from(0.1_f32.next_up());
    assert_finds(&judge("0.1", next), Inconclusive, "rounding error", "");
    assert_finds(&judge("0.1", 0.100_001), Inconclusive, "did not reach", "");

    // This level needs double precision.
    let found = judge("0.100_000_000_1", single);
    assert_finds(&found, Inconclusive, "did not reach", "");
}

#[test]
fn a_run_that_converges_between_checkpoints_is_not_ranked_last() {
    let source = PAPER.replace("steps = 400", "lr = [1, 2], steps = 400");
    let source = format!("{source}\ntune = 'lr'\ntune-on = 'needed'");
    let manifest = manifest(&source, TARGET, &ratio("'median'", "below = 1"));
    let target = &manifest.experiments[0].targets[0];

    let judge = |records_stop: bool| {
        let mut runs = Vec::new();
        for (method, lr, arrival) in [("a", 1, 350), ("a", 2, 150), ("b", 1, 350), ("b", 2, 101)] {
            for seed in (0..SEEDS).chain(FIRST_PILOT..FIRST_PILOT + SEEDS) {
                let axes = Axes::new().with("method", method).with("lr", lr);
                let mut loss = arriving(100, 400, arrival, seed % 10);
                let mut outcome = Outcome::Done;
                if arrival == 101 {
                    outcome = Outcome::Converged { step: 101 };
                    loss.steps = [100, 101][..=usize::from(records_stop)].to_vec();
                    loss.values.truncate(loss.steps.len());
                }
                let mut run = run(&manifest, axes, seed, loss);
                target.derive(&outcome, &mut run.records).unwrap();
                runs.push(Run { outcome, ..run });
            }
        }
        judged(&manifest, runs)
    };
    let found = judge(false);
    assert_eq!(found.verdict, Inconclusive);
    assert_eq!(
        found.parts[0].estimate.to_bits(),
        (200.0_f64 / 101.0).to_bits()
    );
    assert!(found.cause.contains("stopped as converged"), "{found:?}");
    assert_finds(&judge(true), NotReproduced, "", "");
}

#[test]
fn advice_names_a_level_that_is_too_easy_and_a_log_of_improvements() {
    let beats = manifest(STUDY, TARGET, BEATS);
    let found = finding(&beats, |side, seed| arriving(1, 12, 0, seed + side as u32));
    assert_finds(&found, Inconclusive, "choose a harder level", "");
    assert!(!found.cause.contains("more often"), "{found:?}");

    let found = finding(&beats, |side, seed| {
        let every = 7 + u64::from(seed);
        logged(every, 100, |step| 1.99 / (step + side as u64) as f64)
    });
    assert_finds(&found, Inconclusive, "record the best value so far", "");
}

#[test]
fn a_baseline_that_always_diverges_loses_by_at_least_the_longest_run() {
    let lost = |side: usize, seed: u32| match side {
        0 => arriving(1, 20, 4, seed),
        _ => logged(1, 3, |step| if step < 3 { 5.0 } else { f64::NAN }),
    };
    let judge = |claim: &str| finding(&manifest(STUDY, TARGET, claim), lost);
    let found = judge(BEATS);
    assert_finds(&found, Reproduced, "", "diverged");
    assert_eq!(
        (found.parts[0].low, found.parts[0].high),
        (f64::NEG_INFINITY, 4.0 - 21.0)
    );
    let found = judge("test = 'b beats a on needed'");
    assert_finds(&found, NotReproduced, "", "diverged");
    assert_eq!(
        (found.parts[0].low, found.parts[0].high),
        (21.0 - 4.0, f64::INFINITY)
    );
}

#[test]
fn an_unbounded_interval_has_a_reason() {
    let manifest = manifest(STUDY, TARGET, &ratio("'median'", "at-most = 0.8"));
    let found = finding(&manifest, |side, seed| {
        arriving(1, 20, [if seed < 2 { 99 } else { 4 }, 10][side], seed)
    });
    let note = "2 of 8 runs of method=a did not reach the target, so the interval is unbounded";
    assert_finds(&found, Inconclusive, "", note);
}

#[test]
fn the_geometric_mean_does_not_call_an_equal_method_slower() {
    let verdicts = |estimand: &str, arrivals: [[u64; 2]; 2]| {
        let manifest = manifest(STUDY, TARGET, &ratio(estimand, "above = 1"));
        let mut runs = Vec::new();
        for (side, method) in ["a", "b"].into_iter().enumerate() {
            for seed in 0..SEEDS {
                let loss = arriving(1, 99, arrivals[side][usize::from(seed < 2)], seed);
                runs.push(run(
                    &manifest,
                    Axes::new().with("method", method),
                    seed,
                    loss,
                ));
            }
        }
        let rows = measure(&manifest, &[], Size::Quick, &RunTable::new(runs));
        let geometric = manifest
            .geometric_finding(Size::Quick, &manifest.claims[0], &rows)
            .map(|finding| finding.verdict);
        (
            judge_at(&manifest, Size::Quick, &rows)[0].verdict,
            geometric,
        )
    };
    // Six ratios of 3 and two of 1/27 have the geometric mean 1.
    let skewed = [[6, 2], [2, 54]];
    assert_eq!(verdicts("'mean'", skewed), (Reproduced, Some(Inconclusive)));
    assert_eq!(verdicts("'median'", skewed).1, None);
    assert_eq!(
        verdicts("'mean'", [[6, 8], [2, 2]]),
        (Reproduced, Some(Reproduced))
    );
}
