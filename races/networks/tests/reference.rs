//! The baselines against their reference implementations: 24 steps at rate 0.05 and momentum 0.8.
//!
//! The tests of their PyTorch versions also read `reference.csv`.

use harness_testkit::near;
use networks::{MethodFn, Oracle, Parameter, Settings, Stop, baselines};
use rand_chacha::ChaCha8Rng;

/// A square and a wide hidden matrix, a head and a vector.
const LAYERS: &[&[usize]] = &[&[3, 3], &[2, 3], &[3, 2], &[2]];
const SQUARE_LAYERS: &[&[usize]] = &[&[3, 3], &[3, 3], &[5]];

/// A linear gradient with deterministic noise.
struct Fixed {
    shapes: Vec<Vec<usize>>,
    rng: ChaCha8Rng,
    step: u32,
}

impl Oracle for Fixed {
    fn start(&self) -> Vec<f64> {
        (0..23).map(|i| 1.0 - f64::from(i * i) / 128.0).collect()
    }

    fn budget(&self) -> u64 {
        24
    }

    fn shapes(&self) -> &[Vec<usize>] {
        &self.shapes
    }

    fn rng(&mut self) -> &mut ChaCha8Rng {
        &mut self.rng
    }

    fn batch_gradient(&mut self, x: &[f64], _: Option<u64>, out: &mut [f64]) -> Result<f64, Stop> {
        for (i, (out, x)) in (0..).zip(out.iter_mut().zip(x)) {
            let noise = (f64::from((3 * self.step + i * i + self.step * i) % 11) - 5.0) / 10.0;
            *out = f64::from(1 + i % 7) * x / 4.0 - (f64::from(i) - 11.0) / 16.0 + noise;
        }
        self.step += 1;
        Ok(0.0)
    }
}

#[track_caller]
fn check(method: MethodFn, name: &str) {
    let mut lines = include_str!("reference.csv").lines();
    let row: Vec<&str> = lines
        .find(|line| line.starts_with(name))
        .expect("a row")
        .split(',')
        .collect();
    let shapes = if row[1] == "square" {
        SQUARE_LAYERS
    } else {
        LAYERS
    };
    let (tolerance, expected) = (row[2].parse().expect("a number"), row[3]);
    let mut problem = Fixed {
        shapes: shapes.iter().map(|shape| shape.to_vec()).collect(),
        rng: kit_race::seeded(0, 0),
        step: 0,
    };
    let tune = [
        Parameter::log("rate", 0.01, 1.0),
        Parameter::linear("momentum", 0.0, 1.0),
    ];
    let answer =
        method(&mut problem, &Settings::new(&tune, vec![0.05, 0.8])).expect("within the budget");
    let expected = expected
        .split_whitespace()
        .map(|word| word.parse().expect("a number"));
    near(&answer, &expected.collect::<Vec<f64>>(), tolerance);
}

/// PyTorch 2.16.0, `AdamW`.
#[test]
fn adamw_matches_its_reference() {
    check(baselines::adamw, "adamw");
}

/// PyTorch 2.16.0, `SGD(nesterov=True)` after `clip_grad_norm_`.
#[test]
fn nesterov_matches_its_reference() {
    check(baselines::nesterov, "nesterov");
}

/// The package `lion-pytorch` 0.2.5, which follows the authors' listing.
#[test]
fn lion_matches_its_reference() {
    check(baselines::lion, "lion");
}

/// The authors' package `schedulefree` 1.4.1, `AdamWScheduleFree` after `eval()`.
#[test]
fn schedule_free_matches_its_reference() {
    check(baselines::schedule_free, "schedule-free");
}

/// PyTorch 2.16.0, `Muon(adjust_lr_fn="match_rms_adamw")` without its cast to bfloat16, and `AdamW` for
/// the head and the vector.
#[test]
fn muon_matches_its_reference() {
    check(baselines::muon, "muon");
}

/// The authors' `soap.py` (github.com/nikhilvyas/SOAP, a1e5535), through two updates of the bases. The
/// matrices are square, because the eigenvectors of a singular preconditioner are not unique.
#[test]
fn soap_matches_its_reference() {
    check(baselines::soap, "soap");
}

/// PyTorch 2.16.0, `NAdam` with constant momentum after `clip_grad_norm_`.
#[test]
fn strong_adam_matches_its_reference() {
    check(baselines::strong_adam, "strong-adam");
}
