//! Ordinary studies need no remedy, and every key that a message suggests gives the right verdict when pasted.

use std::fmt::Write as _;

use super::{assert_contains, read};
use crate::own_programs::Folder;

/// Returns the first `key = value` that a message suggests.
#[track_caller]
pub(super) fn suggested<'a>(message: &'a str, key: &str) -> &'a str {
    let found = message
        .split('`')
        .find(|text| text.starts_with(&format!("{key} = ")));
    found.unwrap_or_else(|| panic!("no `{key}` in:\n{message}"))
}

/// A study of "a beats b", whose script prints a prepared log for each method and seed.
struct Logs {
    folder: Folder,
    study: String,
    claim: String,
}

impl Logs {
    /// `log` takes the side, the seed, and noise of about 0.01 that differs between all runs.
    fn new(study: &str, claim: &str, log: impl Fn(usize, usize, f64) -> String) -> Self {
        let noise = [[12, -7, 3, -11, 4, 6], [-4, 9, -13, 6, 1, -8]];
        let folder = Folder::new();
        for (side, method) in ["a", "b"].into_iter().enumerate() {
            for (seed, noise) in noise[side].into_iter().enumerate() {
                folder.write(
                    &format!("{method}{seed}"),
                    &log(side, seed, f64::from(noise) / 1000.0),
                );
            }
        }
        folder.write("train.sh", "cat $1$2; cp $1$2 m.csv; ! grep -q Error $1$2");
        Self {
            folder,
            study: study.to_owned(),
            claim: claim.to_owned(),
        }
    }

    /// Runs the study, and returns all that it printed, without line breaks.
    fn run(&self) -> String {
        let Self {
            folder,
            study,
            claim,
        } = self;
        let metrics = if study.contains("metrics") {
            ""
        } else {
            "metrics.loss = 'lower'"
        };
        let start = "schema = 2\npaper = { slug = 'study', title = 'Study' }\n[study]\nseeds = [0, 1, 2, 3, 4, 5]\n\
                     command = 'sh train.sh {method} {seed}'\naxes.method = ['a', 'b']";
        let manifest =
            format!("{start}\n{metrics}\n{study}\n[[claim]]\ntest = 'a beats b'\n{claim}\n");
        folder.write("paper.toml", &manifest);
        let (_, printed, messages) = folder.run(&["run", "--jobs", "2"]);
        let text = printed + &messages;
        for line in text.lines().filter(|line| line.starts_with("  C1  ")) {
            assert!(line.split_whitespace().count() <= 25, "{line}");
        }
        text.split_whitespace().collect::<Vec<_>>().join(" ")
    }

    /// Pastes the suggested keys into `[study]` and into the claim, and checks the new output.
    #[track_caller]
    fn assert_remedy(&self, [in_study, in_claim]: [&str; 2], expected: &str) {
        let message = self.run();
        assert!(
            !message.contains("C1 reproduced") && !message.contains("C1 not"),
            "{message}"
        );
        let paste = |key: &str| {
            if key.is_empty() {
                ""
            } else {
                suggested(&message, key)
            }
        };
        let original = read(&self.folder, "paper.toml");
        let edited = original.replace("[[claim]]", &format!("{}\n[[claim]]", paste(in_study)))
            + paste(in_claim);
        self.folder.write("paper.toml", &edited);
        let (_, printed, messages) = self.folder.run(&["run", "--jobs", "2"]);
        let text = (printed + &messages)
            .split_whitespace()
            .collect::<Vec<_>>()
            .join(" ");
        assert_contains(&text, &[expected]);
    }
}

/// Returns one line for each epoch from 1.
fn epochs(count: usize, line: impl Fn(usize) -> String) -> String {
    (1..=count).fold(String::new(), |mut text, epoch| {
        writeln!(text, "{}", line(epoch)).expect("a string");
        text
    })
}

fn falling(epoch: usize) -> f64 {
    2.0 / epoch as f64
}

#[test]
fn runs_are_equally_long_if_any_counter_says_so() {
    // Side a is better by 0.1, but behind at every common step, or after every common number of lines.
    let batches = |side: usize, _, noise: f64| {
        let line = |epoch| {
            format!(
                "{epoch},{},{}",
                epoch * [160, 40][side],
                falling(epoch) + 0.1 * side as f64 + noise
            )
        };
        format!("epoch,step,loss\n{}", epochs(10, line))
    };
    let text = Logs::new("results = 'm.csv'", "", batches).run();
    assert!(
        text.contains("C1 reproduced") && !text.contains("Note"),
        "{text}"
    );
    for counter in ["step", "batch", "chunk"] {
        let frequent = |side: usize, _, noise: f64| {
            let each = [1, 4][side];
            let loss = |line| falling(line * each) + 0.1 * side as f64 + noise;
            epochs(12 / each, |line| {
                format!("{counter} {} loss {}", line * each, loss(line))
            })
        };
        let text = Logs::new("", "", frequent).run();
        assert_contains(&text, &["C1 reproduced"]);
        assert_eq!(
            text.contains("lengths are not compared"),
            counter == "chunk"
        );
    }
}

#[test]
fn a_single_value_beside_a_curve_may_be_a_crash() {
    // Side a is better at every epoch, and each side prints a number of values.
    let logs = |counts: [usize; 2]| {
        Logs::new("", "", move |side, _, noise| {
            let loss = |epoch: usize| 1.0 / epoch as f64 + 0.1 * side as f64 + noise;
            epochs(counts[side], |epoch| format!("loss {}", loss(epoch)))
        })
    };
    assert_contains(&logs([5, 1]).run(), &["C1 inconclusive", "a single value"]);
    assert_contains(&logs([1, 5]).run(), &["C1 inconclusive", "a single value"]);
    assert_contains(&logs([5, 3]).run(), &["C1 reproduced"]);
    assert_contains(&logs([1, 1]).run(), &["C1 reproduced"]);

    let mut accepted = logs([5, 1]);
    accepted.claim = suggested(&accepted.run(), "accept").to_owned();
    assert_contains(&accepted.run(), &["C1 reproduced"]);
}

#[test]
fn early_stopping_is_normal() {
    // Side a is better by 0.1 at its best epoch, which comes later. Both stop two epochs after it.
    let stopping = |side: usize, seed: usize, noise: f64| {
        let best = [12, 4][side] + seed % 3;
        let loss = |epoch: usize| 0.05 * epoch.abs_diff(best) as f64 + 0.1 * side as f64 + noise;
        epochs(best + 2, |epoch| {
            format!("epoch {epoch} loss {} val {}", loss(epoch), loss(epoch))
        })
    };
    let metrics = "metrics = { loss = 'lower', val = 'lower' }";
    assert_contains(&Logs::new(metrics, "", stopping).run(), &["C1 reproduced"]);
    let text = Logs::new(metrics, "at.best = 'val'", stopping).run();
    assert!(
        text.contains("C1 reproduced") && !text.contains("Note"),
        "{text}"
    );
}

#[test]
fn unequal_lengths_have_remedies_in_the_right_unit() {
    // Side a is worse by 0.1 at every epoch, and ends better only because it trains longer.
    let loss = |side: usize, epoch, noise: f64| falling(epoch) - 0.1 * side as f64 + noise;
    let plain = Logs::new("", "", |side, _, noise| {
        epochs([8, 3][side], |epoch| {
            format!("epoch {epoch} loss {}", loss(side, epoch, noise))
        })
    });
    plain.assert_remedy(["", "at"], "C1 not reproduced");
    plain.assert_remedy(["", "accept"], "C1 reproduced");
    for keys in ["", "pattern = 'loss {loss}'"] {
        let talkative = Logs::new(keys, "", |side, _, noise| {
            let line = |epoch| format!("Epoch [{epoch}/9] loss {}\n", loss(side, epoch, noise));
            epochs([8, 3][side], |epoch| line(epoch).repeat([1, 5][side]))
        });
        talkative.assert_remedy(["", "at"], "C1 not reproduced");
    }
    let batches = Logs::new("results = 'm.csv'", "", |side, _, noise| {
        let line = |epoch| {
            format!(
                "{epoch},{},{}",
                epoch * [10, 100][side],
                loss(side, epoch, noise)
            )
        };
        format!("epoch,step,loss\n{}", epochs([8, 3][side], line))
    });
    batches.assert_remedy(["step", "at"], "C1 not reproduced");
}

#[test]
fn a_peak_has_remedies() {
    // Side a is worse, apart from one lucky epoch that its validation loss does not share.
    let lucky = |side: usize, seed: usize, noise: f64| {
        let loss = |epoch| {
            if side == 0 && epoch == seed + 1 {
                0.0
            } else {
                1.0 - 0.1 * side as f64
            }
        };
        epochs(12, |epoch| {
            format!(
                "epoch {epoch} loss {} val_loss {}",
                loss(epoch) + noise,
                falling(epoch)
            )
        })
    };
    for metrics in ["", "metrics = { loss = 'lower', val_loss = 'lower' }"] {
        let mut logs = Logs::new(metrics, "at = 'min'", lucky);
        logs.assert_remedy(["", "accept"], "C1 reproduced");
        logs.claim = suggested(&logs.run(), "at").to_owned();
        assert_contains(&logs.run(), &["C1 not reproduced"]);
    }
}

#[test]
fn failed_and_constant_runs_have_remedies() {
    let loss = |side: usize, noise: f64| format!("loss {}\n", side as f64 + noise);
    let once = |unlucky: (usize, usize), text: &'static str| {
        Logs::new("", "", move |side, seed, noise| {
            if (side, seed) == unlucky {
                text.to_owned()
            } else {
                loss(side, noise)
            }
        })
    };
    once((1, 2), "ValueError: NaN").assert_remedy(["failures", ""], "C1 reproduced");
    once((0, 2), "loss nan").assert_remedy(["", "accept"], "C1 reproduced");
    let constant = Logs::new("", "", |side, seed, _| format!("loss {}", 10 * seed + side));
    constant.assert_remedy(["", "accept"], "C1 reproduced");
    let short = Logs::new("", "at.step = 2", |side, seed, noise| {
        loss(side, noise).repeat(if side == 0 && seed < 3 { 1 } else { 2 })
    });
    short.assert_remedy(["", "accept"], "C1 reproduced");
}

#[test]
fn every_suggested_pattern_reads_the_held_out_loss() {
    for layout in [
        "Train loss: TRAIN\nTest loss: TEST",
        "Test loss: TEST\nTrain loss: TRAIN",
        "epoch 3 | train loss TRAIN | test loss TEST",
        "epoch 3 | test loss TEST | train loss TRAIN",
        "train loss=TRAIN test loss=TEST",
        "loss: TEST (test)\nloss: TRAIN (train)",
        "[12:01] valid\tepoch 3\tloss=TEST\n[12:02] train\tepoch 3\tloss=TRAIN",
        "{'split': 'val', 'loss': TEST}\n{'split': 'train', 'loss': TRAIN}",
    ] {
        // Side a has the better held-out loss, and the worse training loss.
        let logs = Logs::new("", "", |side, _, noise| {
            let [test, train] =
                [1.0 + side as f64, 4.0 - side as f64].map(|loss| (loss + noise).to_string());
            layout.replace("TEST", &test).replace("TRAIN", &train)
        });
        logs.assert_remedy(["pattern", ""], "C1 reproduced");
    }
}

#[test]
fn a_remedy_keeps_what_the_claim_already_accepts() {
    let mut logs = Logs::new("", "accept = 'peak'", |side, seed, _| {
        format!("loss {}", 10 * seed + side)
    });
    logs.claim = suggested(&logs.run(), "accept").to_owned();
    assert_eq!(logs.claim, r#"accept = ["peak", "constant-difference"]"#);
    assert_contains(&logs.run(), &["C1 reproduced"]);
}

#[test]
fn a_log_that_ends_badly_gives_no_result_although_its_command_succeeds() {
    let traceback =
        "Traceback (most recent call last):\n  File \"t.py\", line 1\nKeyboardInterrupt\nbye\n";
    for end in [traceback, "loss = *****\n"] {
        // Only the last run of b ends in this way, and it is worse than a's in any case.
        let logs = Logs::new("", "", |side, seed, noise| {
            let end = if (side, seed) == (1, 5) { end } else { "" };
            format!("loss = 9\nloss = {}\n{end}", side as f64 + noise)
        });
        assert_contains(&logs.run(), &["C1 untested"]);
        logs.assert_remedy(["failures", ""], "1 of the 6 runs of method=b diverged");
        logs.assert_remedy(["finished", ""], "C1 reproduced");
    }
}

#[test]
fn a_scripts_file_follows_the_rules_of_a_table() {
    // Side a is slower where it solves its problem, and gives up at once under the `failing` seeds.
    let solver = |column: &'static str, [good, bad]: [&'static str; 2], failing: usize| {
        Logs::new("results = 'm.csv'", "", move |side, seed, noise| {
            let has_failed = side == 0 && seed < failing;
            let (word, loss) = if has_failed {
                (bad, 1.0)
            } else {
                (good, 9.0 - side as f64)
            };
            let token = "\"token\": \"hunter\"";
            format!(
                "{{\"fit\": {{\"{column}\": {word}}}, {token}, \"loss\": {}}}",
                loss + noise
            )
        })
    };

    let unknown = solver("status", ["\"optimal\"", "\"stalled\""], 6);
    assert_contains(&unknown.run(), &["C1 inconclusive", "`stalled`"]);
    unknown.assert_remedy(["finished", ""], "C1 reproduced");
    assert_contains(&solver("status", ["0", "0"], 6).run(), &["C1 reproduced"]);
    assert_contains(
        &solver("success", ["true", "false"], 1).run(),
        &["C1 untested"],
    );
    assert_contains(
        &solver("success", ["0.5", "0.0"], 6).run(),
        &["C1 reproduced"],
    );
    assert_contains(
        &solver("why", ["1", "4"], 6).run(),
        &["`fit.why` (`4` against `1`)"],
    );

    let flagged = solver("why", ["1", "4"], 5);
    flagged.assert_remedy(["unfinished", ""], "C1 untested");
    flagged.assert_remedy(["ignore", ""], "C1 reproduced");
    flagged.run();
    flagged
        .folder
        .succeed(&["export", "study", "--format", "csv", "exported"]);
    for file in ["exported/values.csv", "reports/quick/study/claims.csv"] {
        assert!(!read(&flagged.folder, file).contains("hunter"), "{file}");
    }
}
