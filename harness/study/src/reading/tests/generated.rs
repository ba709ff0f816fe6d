//! Compares the verdicts of generated logs with the truth. `--nocapture` shows the counts.

use std::collections::BTreeMap;

use harness_core::claims::{Finding, Verdict};
use rand::seq::SliceRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use super::generator::{Evaluation, LAYOUTS, Script};
use super::{NOISE, judge, manifest_text};

const CLAIMS: [&str; 3] = ["step", "best", "last"];

/// A generated study.
struct Case {
    script: Script,
    keys: String,
    step: u64,
    logs: Vec<String>,
    /// The true verdict of each claim.
    truth: [Verdict; 3],
}

impl Case {
    fn new(seed: u64, probability: f64) -> Self {
        let rng = &mut ChaCha8Rng::seed_from_u64(seed);
        let script = Script::new(rng, LAYOUTS[seed as usize % LAYOUTS.len()], probability);
        let mut steps = script.steps.clone();
        if let Some(index) = script.missing {
            steps.remove(index);
        }
        let step = steps[rng.random_range(0..steps.len())];

        // All values differ by far more than the noise, so the true verdicts need no statistics.
        let mut levels: Vec<f64> = (20..100).map(f64::from).collect();
        levels.shuffle(rng);
        let mut logs = Vec::new();
        let mut scores = [[0.0; 3]; 2];
        for (method, levels) in levels.chunks(levels.len() / 2).enumerate() {
            for noise in NOISE[method] {
                let evaluations: Vec<_> = levels
                    .chunks(2)
                    .map(|pair| [pair[0] + noise, pair[1] + noise])
                    .collect();
                let (log, curve) = script.print(&evaluations, method == 0);
                logs.push(log);
                scores[method] = true_scores(&curve, step);
            }
        }

        // The pattern admits values in several kinds of line, which a name alone does not.
        let mut keys = "pattern = ['acc: {acc}', 'val_loss: {val_loss}']\n".to_owned();
        if rng.random_bool(0.25) {
            keys.extend(["step = '", &script.name.to_lowercase(), "'\n"]);
        }
        let truth = [0, 1, 2].map(|claim| {
            if scores[0][claim] > scores[1][claim] {
                Verdict::Reproduced
            } else {
                Verdict::NotReproduced
            }
        });
        Self {
            script,
            keys,
            step,
            logs,
            truth,
        }
    }

    fn judge(&self, remedy: &str) -> (Vec<Finding>, Vec<String>) {
        judge(
            &manifest_text(&(self.keys.clone() + remedy), self.step),
            &self.logs,
        )
        .unwrap()
    }

    fn describe(&self, finding: &Finding) -> String {
        let (claim, verdict, reason) = (&finding.claim, finding.verdict, finding.reason());
        format!(
            "{claim} {verdict:?} {reason}\nstep {} {}{:?}\n{:?}",
            self.step, self.keys, self.script, self.logs[0]
        )
    }
}

/// Returns the accuracy that each claim reads.
fn true_scores(curve: &[(u64, Evaluation)], step: u64) -> [f64; 3] {
    let at_step = curve.iter().find(|point| point.0 == step);
    let best = curve.iter().min_by(|a, b| a.1[1].total_cmp(&b.1[1]));
    [at_step, best, curve.last()].map(|point| point.unwrap().1[0])
}

#[test]
fn clean_logs_are_decided_without_a_warning() {
    for seed in 0..50 {
        let case = Case::new(seed, 0.0);
        let (findings, warnings) = case.judge("");
        assert!(warnings.is_empty(), "{warnings:?}");
        for (finding, truth) in findings.iter().zip(case.truth) {
            assert!(
                finding.verdict == truth && finding.reason().is_empty(),
                "{}",
                case.describe(finding)
            );
        }
    }
}

#[test]
fn no_verdict_is_wrong_and_the_remedy_decides_the_rest() {
    let mut counts: BTreeMap<_, usize> = BTreeMap::new();
    let mut failures = Vec::new();
    for seed in 0..500 {
        let case = Case::new(seed, 0.35);
        let (findings, _) = case.judge("");
        for (index, (finding, truth)) in findings.iter().zip(case.truth).enumerate() {
            let outcome = match finding.verdict {
                verdict if verdict == truth => "right",
                Verdict::Inconclusive | Verdict::Untested => "withheld",
                _ if case.script.imitates_other_layout() => "wrong, but like a clean log",
                _ => "wrong",
            };
            *counts.entry((CLAIMS[index], outcome)).or_default() += 1;
            if outcome == "right" {
                continue;
            }

            // The user knows the layout, and pastes the suggestion that describes it.
            let line = if case.script.has_footer() {
                "below"
            } else {
                "above"
            };
            let known = format!("step-line = \"{line}\"");
            let suggested = finding.cause.split('`').find(|text| {
                text.starts_with("step-line") && (text.contains(line) || text.contains("same"))
            });
            let remedied = &case.judge(suggested.unwrap_or(&known)).0[index];

            let is_explained = suggested.is_some() || case.script.imitates_other_layout();
            if outcome == "wrong" || CLAIMS[index] == "last" || !is_explained {
                failures.push(format!(
                    "seed {seed}, {outcome}: {}",
                    case.describe(finding)
                ));
            } else if remedied.verdict != truth {
                failures.push(format!(
                    "seed {seed}, remedied: {}",
                    case.describe(remedied)
                ));
            }
        }
    }
    println!("{counts:?}");
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}
