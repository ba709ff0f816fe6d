//! Scoring a study's runs, tuning on another metric, and confirming tuned settings on new seeds.

use harness_core::claims::{Verdict, measure};
use harness_core::manifest::Manifest;
use harness_core::{Run, RunTable, Size};
use harness_study_core::StudyManifest as _;
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use crate::audit::{NOISE, assert_finds, judged, run, study};

const TUNED: &str = "test = \"a beats b\"\ntune = \"lr\"";

/// Returns the grid of two methods, two settings and five seeds.
fn grid(mut make: impl FnMut(usize, i32, usize) -> Run) -> Vec<Run> {
    (0..20)
        .map(|index| make(index / 10, (index / 5 % 2) as i32, index % 5))
        .collect()
}

#[test]
fn a_run_is_read_at_its_checkpoint() {
    let run = run(
        0,
        0,
        0,
        &[
            ("loss", &[4.0, 3.0, 1.0, 2.0]),
            ("val", &[0.1, 0.9, 0.9, f64::NAN]),
        ],
    );
    for (keys, expected) in [
        ("", 2.0),
        ("at.best = \"val\"", 3.0),
        ("at.last = 3", 2.0),
        ("at.last = 9", 2.5),
    ] {
        let study = study(keys, TUNED).unwrap().study().cloned().unwrap();
        assert_eq!(
            study.score(&run, &study.metrics[0]),
            Some(expected),
            "{keys}"
        );
    }
}

#[test]
fn validation_chooses_the_setting_and_the_step() {
    // Validation prefers lr = 0 and step 1, where a loses. Everywhere else it wins.
    let runs = grid(|side, lr, seed| {
        let first = if (side, lr) == (0, 0) {
            3.0
        } else {
            1.0 + side as f64
        };
        let loss = [first, 1.0 + side as f64].map(|loss| loss + NOISE[side][seed]);
        run(
            side,
            lr,
            seed,
            &[
                ("loss", &loss),
                ("val", &[2.0 - f64::from(lr), 0.5 - f64::from(lr)]),
            ],
        )
    });
    for (keys, claim, estimate) in [
        ("", "", -1.0),
        ("", "at.best = \"val\"", 1.0),
        ("at.best = \"val\"", "", 1.0),
        ("at.best = \"val\"", "tune-on = \"loss\"", -1.0),
        ("at.best = \"val\"", "at.last = 2", 0.0),
        ("", "at.step = 1", -1.0),
        ("tune-on = \"val\"", "at.step = 1", 1.0),
    ] {
        let found = judged(
            &study(keys, &format!("{TUNED}\n{claim}")).unwrap(),
            runs.clone(),
        );
        assert!(
            (found.parts[0].estimate - estimate).abs() < 0.01,
            "{keys} {claim}: {found:?}"
        );
        assert_eq!(found.reason(), "");
    }
    let says = &study("at.best = \"val\"", TUNED).unwrap().claims[0].says;
    assert_eq!(
        says,
        "a beats b, with lr tuned on val, at each run's best val."
    );
}

#[test]
fn a_divergence_after_the_best_step_is_noted() {
    let runs = grid(|side, lr, seed| {
        let last = if side == 0 { f64::NAN } else { 9.0 };
        run(
            side,
            lr,
            seed,
            &[
                ("loss", &[side as f64 + NOISE[side][seed], last]),
                ("val", &[10.0, last]),
            ],
        )
    });
    let found = judged(&study("at.best = \"val\"", TUNED).unwrap(), runs);
    assert_finds(
        &found,
        Verdict::Reproduced,
        "",
        "diverged after the step that is read",
    );
}

#[test]
fn wrong_scoring_keys_are_refused() {
    for (keys, claim, message) in [
        ("", "at.best = \"vla\"", "list it in `metrics`"),
        ("", "at = { best = \"val\", last = 2 }", "exactly one key"),
        ("", "at.last = 0", "last"),
        ("", "confirm = 2", "at least 3 seeds"),
        ("", "accept = \"everything\"", "missing-runs"),
        ("at = \"max\"", "", "needs `best` or `last`"),
    ] {
        let error = study(keys, &format!("{TUNED}\n{claim}")).unwrap_err();
        assert!(error.contains(message), "{error}");
    }
    assert!(
        study("", "test = \"a beats b\"\ntune-on = \"val\"")
            .unwrap_err()
            .contains("`tune`")
    );
}

/// Runs a grid and its confirmation, where b is worse by `effect`. Returns the verdict and the number of runs.
fn confirmed(manifest: &Manifest, effect: f64, rng: &mut ChaCha8Rng) -> (Verdict, usize) {
    let mut draw = |side: usize, lr: i32, seed: usize| {
        let noise = (0..12).map(|_| rng.random::<f64>()).sum::<f64>() - 6.0;
        run(side, lr, seed, &[("loss", &[effect * side as f64 + noise])])
    };
    let mut runs = grid(&mut draw);
    let rows = measure(manifest, &[], Size::Quick, &RunTable::new(runs.clone()));
    for cell in manifest.audit().confirmations(manifest, Size::Quick, &rows) {
        let (side, lr) = runs
            .iter()
            .position(|run| run.cell.axes == cell.axes)
            .map(|index| (index / 10, index / 5 % 2))
            .expect("a grid point");
        assert!(cell.replicate >= 5);
        runs.push(draw(side, lr as i32, cell.replicate as usize));
    }
    let count = runs.len();
    (judged(manifest, runs).verdict, count)
}

#[test]
fn new_seeds_add_power_and_few_false_verdicts() {
    let mut rng = ChaCha8Rng::seed_from_u64(0);
    let mut wins = |claim: &str, effect: f64| {
        let manifest = study("", claim).unwrap();
        let trials = (0..500).map(|_| confirmed(&manifest, effect, &mut rng));
        trials
            .filter(|(verdict, _)| *verdict == Verdict::Reproduced)
            .count()
    };
    assert!(wins(TUNED, 0.0) <= 25);
    assert!(wins(TUNED, 2.0) > wins(&format!("{TUNED}\nconfirm = 0"), 2.0) + 100);
    // A grid that decides needs no further runs.
    assert_eq!(
        confirmed(&study("", TUNED).unwrap(), 50.0, &mut rng),
        (Verdict::Reproduced, 20)
    );
}
