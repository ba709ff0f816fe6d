//! Tests of the metrics in printed lines.

use harness_study_core::Field;

use super::*;
use crate::output::Query;

/// Reads `loss`, of one `method` if that is given.
fn read(patterns: &[&str], method: Option<&str>, log: &str) -> Result<Vec<(u64, f64)>, String> {
    let (mut study, mut metric) = (Study::default(), Field::default());
    metric.column = "loss".to_owned();
    study.metrics = vec![metric];
    study.patterns = patterns.iter().map(|&pattern| pattern.to_owned()).collect();
    let output = Patterns::new(&study, &["method".to_owned()])?.read(log.as_bytes())?;
    let selection = Vec::from_iter(method.map(|name| ("method".to_owned(), name.to_owned())));
    let query = Query {
        metric: "loss",
        selection: &selection,
        ..Query::default()
    };
    Ok(output
        .curve(&query)?
        .map_or(Vec::new(), |curve| curve.points))
}

fn values(log: &str) -> Result<Vec<f64>, String> {
    Ok(read(&[], None, log)?.iter().map(|point| point.1).collect())
}

#[test]
fn a_name_is_found_in_the_usual_styles() {
    let log = "loss: 4.\r\u{1b}[1mloss\u{1b}[0m=3e0, val_loss=9\n{'loss': tensor(2.)}\n│ loss │ -.5 │\nloss info";
    assert_eq!(values(log).unwrap(), [4.0, 3.0, 2.0, -0.5]);
    assert!(
        values("train loss 1, val loss 2")
            .unwrap_err()
            .contains("twice")
    );
    assert_eq!(Vec::from_iter(names(log.as_bytes())), ["loss", "val_loss"]);
}

#[test]
fn numbers_are_read_as_people_print_them_or_refused() {
    for (text, value) in [
        ("1,249.01", 1249.01),
        ("-12,345,678, lr 1", -12_345_678.0),
        ("1_000", 1000.0),
        ("0,25", 0.25),
        ("−1.5e−3", -0.0015),
        ("[10.]", 10.0),
        ("array([ 2.5], dtype=float32)", 2.5),
        ("tensor([[3.]])", 3.0),
        ("np.float64(0.5)", 0.5),
        ("1.2k", 1200.0),
        ("2.5f-3", 0.0025),
        ("0.5f0", 0.5),
        ("-Inf16", f64::NEG_INFINITY),
        ("0.5+-0.1", 0.5),
        ("0.5±0.1", 0.5),
        ("12MB", 12.0),
        ("97.5%.", 97.5),
    ] {
        assert_eq!(values(&format!("loss: {text}")).unwrap(), [value], "{text}");
    }
    assert_eq!(values("loss 1,249\nloss 0,875").unwrap(), [1.249, 0.875]);
    assert!(values("loss: [1, 2]").unwrap().is_empty());
    assert!(values("loss: 1\nloss: None").unwrap()[1].is_nan());
    for text in [
        "1.249,01",
        "1,2,3",
        "1 249",
        "1:30",
        "1m 29s",
        "1h30m",
        "2 min 5.1 sec",
        "1 day, 0:00:05",
        "2 × 10^-3",
        "1.5D-03",
        "1.5d3",
        "1.5Q+02",
        "0.15-100",
        "2.5*^-7",
        "10^-3",
        "10⁻³",
        "3//4",
        "0x1.8p3",
        "1.#INF",
    ] {
        assert!(
            values(&format!("loss: {text}"))
                .unwrap_err()
                .contains("not a plain number"),
            "{text}"
        );
    }
    assert_eq!(
        read(&["{epoch},{loss}"], None, "1,200,3").unwrap(),
        [(1, 200.0)]
    );
}

#[test]
fn two_kinds_of_line_are_refused_with_a_pattern_that_reads_one() {
    for log in [
        "Test loss: 2\nTrain loss: 1",
        "Train: [0][10/99] loss 1\nTest: [3/9] loss 2",
        "step 10 loss 1\nepoch 1 loss 2",
        "best loss=1\nloss=2",
        "epoch 1 train loss 1\nepoch 1 val loss 2",
        "[RANK0] Epoch 1 | loss 2\n[RANK1] Epoch 1 | loss 1",
        "12:00:01 Rank 10 step 5 loss 1\n12:00:02 Rank 0 step 5 loss 2",
        "[GPU1] loss 1\n[GPU0] loss 2",
        "Fold 1: loss 1\nFold 2: loss 2",
        "ema epoch 1 loss 1\nepoch 1 loss 2",
        "epoch 1 ema loss 1\nepoch 1 loss 2",
        "[gen0] loss 1\n[disc0] loss 2",
    ] {
        let problem = values(log).unwrap_err();
        let pattern = problem.rsplit("`pattern = ").next().unwrap();
        let pattern: String = serde_json::from_str(pattern.trim_end_matches('`')).unwrap();
        assert_eq!(
            read(&[&pattern], None, log).unwrap(),
            [(1, 2.0)],
            "{problem}"
        );
    }
    for log in [
        "loss 1 (train)\nloss 2 (test)",
        "[rank0] loss 1\n[rank1] loss 2",
        "Test loss 2\nTrain loss 1",
    ] {
        for patterns in [&[][..], &["loss {loss}"]] {
            let problem = read(patterns, None, log).unwrap_err();
            assert!(problem.contains("two kinds"), "{log}");
        }
    }
}

#[test]
fn one_kind_of_line_may_vary() {
    for log in [
        "1/9 [>..] - ETA: 3s - loss: 1\r9/9 [===] - 1s 2ms/step - loss: 2 - val_loss: 3",
        "Epoch 0:  0%| | 0/9 [00:00<?, ?it/s, loss=1]\rEpoch 1: 99%|█| 9/9 [00:01<00:00, 2.1s/it, acc=nan, loss=2]",
        "2024-01-01 09:00:00,123 INFO epoch 1 loss 1\n2024-01-02 10:00:00,456 INFO epoch 2 loss 2, test acc 5",
        "epoch 1 loss 1\nFinal loss: 2",
        "Rank 0 loss 2\nRank 1 loss 2",
    ] {
        assert_eq!(values(log).unwrap().last(), Some(&2.0), "{log}");
    }
}

#[test]
fn a_step_applies_to_the_following_lines() {
    let log = "Epoch 0\nTest (a):  loss 12.5\nEpoch 7\nTest (b): loss 2";
    for pattern in ["Test (*): loss {loss}", r"(a|b)\): +loss (?P<loss>\S+)"] {
        assert_eq!(
            read(&["Epoch {epoch}", pattern], None, log).unwrap(),
            [(0, 12.5), (7, 2.0)]
        );
    }
}

#[test]
fn a_printed_label_selects_a_method() {
    for (patterns, log) in [
        (
            &["{method}: {loss}"][..],
            "Random Forest: 2\nExtra Random Forest: 3",
        ),
        (
            &["{method}", "loss: {loss}"],
            "Random Forest\nacc: 1\nloss: 2\nSVM\nloss: 3",
        ),
        (&["{method}: {loss}"], "SVM: 3, Random Forest: 2"),
        (
            &["{method} loss {loss}"],
            "INFO Random Forest loss 2\nINFO SVM loss 3",
        ),
        (
            &["== {method}", "loss {loss}"],
            "== Random Forest\nloss 2\n== SVM\nloss 3",
        ),
    ] {
        assert_eq!(
            read(patterns, Some("Random Forest"), log).unwrap(),
            [(1, 2.0)],
            "{log}"
        );
    }
}

#[test]
fn values_are_at_their_printed_steps() {
    for (log, expected) in [
        ("step: 10 loss: 3\nstep: 20 loss: 2", &[10, 20][..]),
        (
            "loss=3 global_step=500\nloss=2 global_step=1,000",
            &[500, 1000],
        ),
        (
            "{'loss': 3, 'epoch': 2.0}\n{'loss': 2, 'epoch': 4.0}",
            &[2, 4],
        ),
        ("[10/20] loss 3\n[20/20] loss 2", &[10, 20]),
        ("Iter(val) [5/9] loss 3\nIter(val) [9/9] loss 2", &[5, 9]),
        ("ep 0 [9/9] loss 3\nep 1 [9/9] loss 2", &[0, 1]),
        (
            "ep 0 ms per step 7 loss 3\nep 1 ms per step 8 loss 2",
            &[0, 1],
        ),
        ("iter_num 0 loss 3\niter_num 7 loss 2", &[0, 7]),
        ("eval_step=0 loss 3\neval_step=7 loss 2", &[0, 7]),
        ("it 0 loss 3\nit 7 loss 2", &[0, 7]),
        ("Epoch 0/9\nloss 3\nEpoch 1/9\nloss 2", &[0, 1]),
        ("loss 3\nepoch 5 done\nloss 2\nepoch 10 done", &[5, 10]),
        ("loss 4\nstep 5\nloss 3\nstep 10\nloss 2", &[0, 5, 10]),
        ("step 5 loss 4\nstep 10 loss 3\nFinal loss 2", &[5, 10, 11]),
        (
            "step 5 loss 3\nstep 5 loss 3\nstep 9 loss 2\nstep 9 loss 2",
            &[5, 9],
        ),
        (
            "epoch 1 step 50 loss 3\nepoch 2 step 100 loss 2",
            &[50, 100],
        ),
        ("epoch 0 step 50 loss 3\nepoch 1 step 50 loss 2", &[0, 1]),
        ("step 40\nepoch 0 loss 3\nstep 90\nepoch 1 loss 2", &[0, 1]),
        ("loss 3\nep 1 done\nloss 2\nep 2 done\nbest ep 1", &[1, 2]),
        ("loss 4\nep 1\nloss 3\nep 2\nloss 2\nbest ep 1", &[0, 1, 2]),
        // A solver's number of iterations is no step, even if it happens to increase.
        (
            "loss 3 after 12 iterations\nloss 2 after 37 iterations",
            &[1, 2],
        ),
        // An echoed setting is no step, and a counter that repeats discards no value.
        ("step=5\nloss 3\nloss 2", &[1, 2]),
        ("epoch 0 loss 4\nepoch 0 loss 3\nepoch 1 loss 2", &[1, 2, 3]),
    ] {
        for patterns in [&[][..], &[r"loss[':= ]+(?P<loss>\d)"]] {
            let points = read(patterns, None, log).unwrap();
            let steps: Vec<u64> = points.iter().map(|point| point.0).collect();
            assert_eq!(steps, expected, "{log}");
        }
    }
}

#[test]
fn messages_bars_and_scores_do_not_shift_the_steps() {
    for log in [
        "[5]\tloss: 3\n[10]\tloss: 2",
        "loss 3 [5/10]\nloss 2 [10/10]",
        "ep 5\nloss 3 [9790/10000]\nep 10\nloss 2 [9810/10000]",
        "ep 5\n97.9% [9790/10000] loss 3\nep 10\n98.1% [9810/10000] loss 2",
        "epoch: 10\nloss 3\nepoch: 5\nloss 2\nepoch: 10",
        "loss 3\nepoch 5\nsaved epoch 5\nloss 2\nepoch 10",
        "loss 3\nepoch 5 (new best)\nloss 2\nepoch 10",
        "Epoch 5\nloss 3\nsaved step 70\nEpoch 10\nloss 2\nsaved step 140",
        "Epoch 5\nloss 3, best epoch 1\nEpoch 10\nloss 2, best epoch 2",
        "Epoch 5/10\nloss 9\rloss 8\rloss 3\r\nEpoch 10/10\nloss 1\rloss 2\r\n",
        "Epoch 5\n1/2 ━━ loss 9\n2/2 ━━ loss 3\nEpoch 10\n1/2 ━━ loss 1\n2/2 ━━ loss 2",
        "\rEpoch 5: 99%|█| loss=3\rEpoch 10: 99%|█| loss=3\n\rEpoch 10: 99%|█| loss=2\n",
        "Epoch: 50%|█|\nit 5\nloss 3\nEpoch: 99%|█|\nit 10\nloss 2",
        "| step | 1 |\n---\n| loss | 3 |\n| step | 5 |\n---\n| loss | 2 |\n| step | 10 |",
        "ep 5 loss=9\rep 5 loss=8\rep 5 loss=3] step 70\nep 10 loss=3\rep 10 loss=2] step 140",
        "step tensor(5) loss 3\nstep 1e1 loss 2",
    ] {
        assert_eq!(
            read(&[], None, log).unwrap(),
            [(5, 3.0), (10, 2.0)],
            "{log}"
        );
    }

    assert_eq!(
        values("loss 9\rloss 3\nloss 8\rloss 2\n").unwrap(),
        [3.0, 2.0]
    );
    let scores = "loss 3 [9790/10000]\nloss 2 [9810/10000]";
    assert_eq!(read(&[], None, scores).unwrap(), [(1, 3.0), (2, 2.0)]);
}

#[test]
fn a_counter_may_start_again_for_each_method() {
    let log = "== a\nloss 9\nep 5\nloss 8\nep 10\n== b\nloss 3\nep 5\nloss 2\nep 10";
    let points = read(&["== {method}", "loss {loss}"], Some("b"), log);
    assert_eq!(points.unwrap(), [(5, 3.0), (10, 2.0)]);
}

#[test]
fn lines_that_differ_in_digits_match_as_they_would_alone() {
    for text in [
        "top1 {loss}",
        "top*5 {loss}",
        r"top1 (?<loss>[0-9]{2})",
        r"top[1-3] (?<loss>\d+)",
        r"top15? (?<loss>\d+)",
        r"(?i)TOP1 (?<loss>\d+)",
        r"top\x31 (?<loss>\d+)",
        r"top(1|2) (?<loss>\d+)",
        r"top[^5] (?<loss>\d+)",
    ] {
        let pattern = LinePattern::new(text, &[]).unwrap();
        let mut known = Shapes::default();
        for line in ["top1 10 top5 20", "top5 30 top1 40", "top2 55 top7 11"] {
            assert_eq!(
                pattern.matches(line, &mut known),
                pattern.search(line),
                "{text} {line}"
            );
        }
    }
}

#[test]
fn a_metric_has_one_unit_and_one_decimal_sign_in_a_run() {
    for (first, second, problem) in [
        ("850 ms", "1.3 s", "two units"),
        ("900MiB", "1.1GiB", "two units"),
        ("950 Wh", "1.2 kWh", "two units"),
        ("2.5it/s", "1.1s/it", "two units"),
        ("45/50", "80/100", "two units"),
        ("0.95", "96 %", "two units"),
        ("0.95", "0,96", "two decimal signs"),
    ] {
        let log = format!("loss: {first}\nloss: {second}");
        for patterns in [&[][..], &["loss: {loss}"]] {
            assert!(
                read(patterns, None, &log).unwrap_err().contains(problem),
                "{log}"
            );
        }
    }
    assert!(read(&["loss: {loss}"], None, "loss: 1m 29s").is_err());

    for log in [
        "loss: 1 second\nloss: 2 seconds",
        "loss: 1 saved\nloss: 2",
        "loss: 1 tokens/s 500\nloss: 2 ms: 7",
        "loss: 1 min 0.5\nloss: 2 T 0.1",
        "loss: 1I0000 00:00:01 compiled\nloss: 2",
    ] {
        assert_eq!(values(log).unwrap(), [1.0, 2.0], "{log}");
    }
}

#[test]
fn a_log_may_be_in_any_encoding() {
    let utf16 = "\u{feff}précision: 1"
        .encode_utf16()
        .flat_map(u16::to_le_bytes);
    for log in [utf16.collect(), b"pr\xe9cision: 1".to_vec()] {
        assert_eq!(Vec::from_iter(names(&log)), ["précision"]);
    }
}

fn patterns(pattern: &str) -> Patterns {
    let (mut study, mut metric) = (Study::default(), Field::default());
    metric.column = "loss".to_owned();
    study.metrics = vec![metric];
    study
        .patterns
        .extend((!pattern.is_empty()).then(|| pattern.to_owned()));
    let labels = Vec::from_iter(pattern.contains("{method}").then(|| "method".to_owned()));
    Patterns::new(&study, &labels).unwrap()
}

/// Returns the words that stand where a last value was due. `;` ends a line.
fn final_gaps(pattern: &str, log: &str) -> Vec<String> {
    let output = patterns(pattern)
        .read(log.replace(';', "\n").as_bytes())
        .unwrap();
    let gaps = output.gaps.iter().filter(|gap| gap.is_final);
    gaps.map(|gap| gap.word.clone()).collect()
}

#[test]
fn a_last_line_without_a_readable_value_is_found_whatever_it_says() {
    for word in [
        "NA", "∞", "*******", "<NA>", "missing", "#NUM!", "qNaN", "-", "overflow",
    ] {
        for (pattern, line) in [
            ("", "loss: X"),
            ("", "loss X"),
            ("", "iter N  residual X  loss X  time N.5"),
            ("", "{'step': N, 'loss': X}"),
            ("", "12:0N:59 INFO | epoch=N | loss=X |"),
            (
                "Average loss: {loss}, acc",
                "Test set: Average loss: X, acc 0.N",
            ),
            ("^{step} {loss}", "  N   X   0.N"),
            ("iter {step} {loss}", "iter N X"),
            (r"loss (?P<loss>[0-9.]+)", "epoch N loss X"),
            (r"loss (?P<loss>\S+)", "epoch N loss X"),
        ] {
            let lines = [("1", "0.5"), ("2", "0.25"), ("3", word)];
            let log = lines.map(|(step, value)| {
                line.replace("INFO", "info")
                    .replace('N', step)
                    .replace('X', value)
            });
            assert_eq!(final_gaps(pattern, &log.join(";")), [word], "{log:?}");
        }
    }

    for (pattern, log, word) in [
        ("", "loss: tensor(0.5);loss: not a number", "not"),
        ("", "ep 1 loss = 0.5;ep 2 loss =", "loss"),
        ("", "ep 1/9 loss 0.5;ep 2/9 loss not finite", "not"),
        ("", "it 1 loss  0.50;it 2 loss******", "******"),
        (
            "",
            "ep 0 loss: n/a;ep 1 loss: 0.5;ep 2 loss: 0.4;ep 3 loss: n/a",
            "n/a",
        ),
        (
            "",
            "ep 1 loss: -;ep 2 loss: 0.5;ep 3 loss: -;ep 4 loss: -",
            "-",
        ),
        (r"loss (?P<loss>[0-9.]+)", "loss 0.5;loss nan", "nan"),
        (
            "{method} loss {loss}",
            "a loss 2;a loss NA;b loss 2;b loss 1",
            "NA",
        ),
    ] {
        assert_eq!(final_gaps(pattern, log), [word], "{log}");
    }
}

#[test]
fn other_lines_with_a_metrics_name_are_no_gaps() {
    for (pattern, log) in [
        (
            "",
            "ep 1 loss: n/a;ep 2 loss: 0.5;ep 3 loss: n/a;ep 4 loss: 0.4;ep 5 loss: n/a",
        ),
        ("", "loss 0.5;loss curve saved to disk"),
        ("", "Epoch 1 loss 0.5;Epoch 1 loss did not improve"),
        ("", "epoch 1 loss: 0.5;plotting the loss: done"),
        ("", "epoch loss;epoch 1 loss 0.5;val_loss NA"),
        (
            "",
            "9/9 - 0s - loss: 0.5;Epoch 2: loss did not improve from 0.5",
        ),
        ("loss {loss} (test)", "loss 0.5 (test);loss -0.4 (train)"),
        ("Fold 1: loss {loss}", "Fold 1: loss 0.5;Fold 2: loss nan"),
        ("^{step} {loss}", "1 0.5;2 0.4;all done;2 steps were made"),
    ] {
        assert_eq!(final_gaps(pattern, log), [""; 0], "{log}");
    }
}

#[test]
fn only_a_traceback_after_which_nothing_went_on_ends_a_run() {
    let python = "Traceback (most recent call last):\n  File \"t.py\", line 3, in <module>\n    loss = 1 / n\nValueError: loss 9 is bad\n";
    let ranked = python
        .lines()
        .flat_map(|line| ["[rank0]: ", line, "\n"])
        .collect::<String>();
    let chained = "\nDuring handling of the above exception, another exception occurred:\n\n";
    let has_crashed = |end: &str, has_metrics| {
        patterns("").ends_in_traceback(format!("loss 2\n{end}").as_bytes(), has_metrics)
    };

    for end in [
        python,
        &ranked,
        &format!("\r 40%|██ | 4/10{python}exit code 1\n"),
        "ERROR: LoadError: DomainError\nStacktrace:\n [1] top-level scope\ndone\n",
        "Error in solve(a): singular\nExecution halted\n",
        "run.sh: line 2: 81 Segmentation fault ./solve\n",
        "run.sh: line 2:    81 Killed     ./solve\nfinished\n",
        "terminate called after throwing an instance of 'std::bad_alloc'\nAborted\n",
        "panic: singular\n\ngoroutine 1 [running]:\nmain.main()\n\t/a.go:3\nexit status 2\n",
        "Error: singular\n    at f (/a.js:1:1)\n    at g (/a.js:2:1)\n\nNode.js v20.1.0\n",
        "a.rb:2:in `f': singular (RuntimeError)\n\tfrom a.rb:5:in `<main>'\n",
        "Unhandled exception. singular\n   at A.F() in /a.cs:line 3\n",
        "singular at a.pl line 2.\n\tmain::f() called at a.pl line 5\n",
        &python.replace("  File", "  File \"<string>\", line 1\n  File"),
    ] {
        assert!(has_crashed(end, true) && has_crashed(end, false), "{end}");
    }
    for end in [
        "Exception in thread \"pool\" Closed\n\tat A.f(A.java:1)\n\tat A.g(A.java:2)\n",
        "    1  0.02  0.02 train.py:1(<module>)\n    INFO  Saved    train.py:12\n",
        "Set HYDRA_FULL_ERROR=1 for a complete stack trace.\n",
        &format!("{python}loss 1\n"),
        &python.replace("t.py", "<string>"),
        &format!("Exception ignored in: <function Loader.__del__>\n{python}{chained}{python}"),
    ] {
        assert!(!has_crashed(end, true) && !has_crashed(end, false), "{end}");
    }
    assert!(!has_crashed(&format!("{python}epoch 2\n"), false));
}
