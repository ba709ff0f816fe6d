//! The baselines against their reference implementations: six steps at rate 0.1 on a fixed input.

use harness_testkit::near;
use optimisers::{MethodFn, Oracle, Parameter, Settings, Stop, baselines};
use rand_chacha::ChaCha8Rng;

/// A 2 × 3 matrix and a vector of 2, with a linear gradient and deterministic noise.
struct Fixed {
    shapes: [Vec<usize>; 2],
    rng: ChaCha8Rng,
    step: u32,
}

impl Oracle for Fixed {
    fn start(&self) -> Vec<f64> {
        (0..8).map(|i| 1.0 - f64::from(i * i) / 16.0).collect()
    }

    fn budget(&self) -> u64 {
        6
    }

    fn shapes(&self) -> &[Vec<usize>] {
        &self.shapes
    }

    fn rng(&mut self) -> &mut ChaCha8Rng {
        &mut self.rng
    }

    fn batch_gradient(&mut self, x: &[f64], _: Option<u64>, out: &mut [f64]) -> Result<f64, Stop> {
        for (i, (out, x)) in (0..).zip(out.iter_mut().zip(x)) {
            let noise = (f64::from((3 * self.step + i * i) % 5) - 2.0) / 10.0;
            *out = f64::from(1 + i) * x / 4.0 - (f64::from(i) - 3.0) / 8.0 + noise;
        }
        self.step += 1;
        Ok(0.0)
    }
}

#[track_caller]
fn check(method: MethodFn, expected: &str) {
    let mut problem = Fixed {
        shapes: [vec![2, 3], vec![2]],
        rng: kit_race::seeded(0, 0),
        step: 0,
    };
    let tune = [Parameter::log("rate", 0.01, 1.0)];
    let answer = method(&mut problem, &Settings::new(&tune, vec![0.1])).expect("within the budget");
    let expected = expected
        .split_whitespace()
        .map(|word| word.parse().expect("a number"));
    near(&answer, &expected.collect::<Vec<f64>>(), 1e-12);
}

/// PyTorch 2.13.0, `SGD(momentum=0.9, nesterov=True)` with linear decay.
#[test]
fn nesterov_matches_pytorch() {
    check(
        baselines::nesterov,
        "0.40367963221174635 0.2621391218608049 0.1239496164734266 0.06326888324349224
         0.09508996576600605 0.20908293212327567 0.3983006894845106 0.682773032757778",
    );
}

/// PyTorch 2.13.0, `Adam` with linear decay.
#[test]
fn adam_matches_pytorch() {
    check(
        baselines::adam,
        "0.6545115315889684 0.5936651958018653 0.41526373290814367 0.12924063789841966
         0.12262967913462812 -0.2247629011381507 -0.90275559757803 -1.7130939160765326",
    );
}

/// PyTorch 2.13.0, the average of `ASGD(lambd=0, t0=2)`.
#[test]
fn averaged_sgd_matches_pytorch() {
    check(
        baselines::averaged_sgd,
        "0.7086877309326172 0.6201254738932291 0.44830331873779294 0.2530189208333334
         0.05550982157389323 -0.15858095579427084 -0.34498721195882165 -0.5245045333333332",
    );
}

/// The authors' package `schedulefree` 1.4.1, `AdamWScheduleFree` after `eval()`.
#[test]
fn schedule_free_adam_matches_the_authors_package() {
    check(
        baselines::schedule_free,
        "0.6368843828737214 0.6039379524433118 0.45436584790927653 0.1889743503212687
         0.10577641408337618 -0.26178135678721165 -0.9164142594919173 -1.717513611990572",
    );
}

/// PyTorch 2.13.0, `Muon(weight_decay=0, adjust_lr_fn="match_rms_adamw")` for the matrix and `Adam`
/// for the vector, with linear decay. Its cast to bfloat16 was removed; with it, results move by 5e-4.
#[test]
fn muon_matches_pytorch() {
    check(
        baselines::muon,
        "0.9331912962511666 0.8682981688261477 0.6903039503057351 0.3867887644908696
         0.0031171145906562494 -0.4729443611649414 -0.90275559757803 -1.7130939160765326",
    );
}
