//! The audit of tables and the confirmation of scripts, as the program reports them.

use std::fmt::Write as _;
use std::fs;

use super::{assert_contains, read};
use crate::own_programs::Folder;

const REPORT: &str = "reports/quick/study";

fn folder(keys: &str, claim: &str) -> Folder {
    let folder = Folder::new();
    let start = "schema = 2\npaper = { slug = \"study\", title = \"Study\" }\n[study]\nmetrics.acc = \"higher\"";
    folder.write(
        "paper.toml",
        &format!("{start}\n{keys}\n[[claim]]\n{claim}\n"),
    );
    folder
}

/// Returns a study of a table whose column `unit` names its replicates. `cell` gives the value of a side and a
/// replicate, or `None` to leave its row out.
fn table(
    unit: &str,
    count: usize,
    claim: &str,
    cell: impl Fn(usize, usize) -> Option<String>,
) -> Folder {
    let folder = folder(
        &format!("results = \"runs.csv\"\naxes = \"method\"\nseed = \"{unit}\""),
        claim,
    );
    let mut text = format!("method,{unit},acc\n");
    for (side, method) in ["a", "b"].into_iter().enumerate() {
        for (index, value) in (0..count).filter_map(|index| Some((index, cell(side, index)?))) {
            writeln!(text, "{method},{index},{value}").expect("a string");
        }
    }
    folder.write("runs.csv", &text);
    folder
}

/// Returns an accuracy that falls with the index, where a leads by about `lead`.
fn accuracy(side: usize, index: usize, lead: f64) -> String {
    let gain = if side == 0 {
        lead + 0.1 * (index % 3) as f64
    } else {
        0.0
    };
    (95.0 - 3.0 * index as f64 + gain).to_string()
}

/// Runs a study, and returns its output without line breaks.
fn output(folder: &Folder) -> String {
    let text = folder.succeed(&["run", "--jobs", "2"]);
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

const BEATS: &str = "test = \"a beats b\"";

#[test]
fn sides_are_compared_on_the_datasets_that_they_share() {
    let easy_only = |lead: f64| {
        move |side: usize, index: usize| {
            (side == 1 || index < 8).then(|| accuracy(side, index, lead))
        }
    };
    assert_contains(
        &output(&table("dataset", 16, BEATS, easy_only(-1.0))),
        &["C1 not reproduced", "missing 8 of 16"],
    );
    assert_contains(
        &output(&table("dataset", 16, BEATS, easy_only(1.0))),
        &["C1 inconclusive", "accept = \"missing-runs\""],
    );
    let disjoint =
        |side: usize, index: usize| (index / 8 == side).then(|| accuracy(side, index, 0.0));
    assert_contains(
        &output(&table("dataset", 16, BEATS, disjoint)),
        &["C1 inconclusive", "share 0 values"],
    );
}

#[test]
fn a_lesser_difference_is_noted_everywhere() {
    let one_blank = |side: usize, index: usize| {
        Some(if (side, index) == (0, 4) {
            String::new()
        } else {
            accuracy(side, index, 1.0)
        })
    };
    let folder = table("dataset", 20, BEATS, one_blank);
    let note = "Note: method=a is missing 1 of 20 runs";
    let below = note.replace("Note", "1 of 1 reproduced Note on C1");
    assert_contains(&output(&folder), &["C1 reproduced", &below]);
    assert_contains(&folder.succeed(&["run", "--json"]), &[note]);
    let files = || {
        ["README.md", "claims.json", "claims/C1.md"]
            .map(|name| read(&folder, &format!("{REPORT}/{name}")))
    };
    let written = files();
    written
        .iter()
        .for_each(|text| assert_contains(text, &[note]));
    assert!(
        written[0]
            .lines()
            .any(|line| line.contains("[C1]") && line.contains(note))
    );
    fs::remove_file(folder.path().join(REPORT).join("claims.json")).unwrap();
    folder.succeed(&["report"]);
    assert_eq!(files(), written);
}

#[test]
fn replicates_that_share_their_examples_are_not_trusted() {
    let complete = |side: usize, index: usize| Some(accuracy(side, index, 1.0));
    let clear = output(&table("fold", 10, BEATS, complete));
    assert!(
        clear.contains("C1 reproduced") && !clear.contains("Note"),
        "{clear}"
    );

    // The lead is 2.6 standard errors, or 1.8 with the correction for ten folds.
    let narrow = |side: usize, index: usize| Some(accuracy(side, index, -0.019));
    let accept = "accept = \"shared-examples\"";
    assert_contains(
        &output(&table("seed", 10, BEATS, narrow)),
        &["C1 reproduced"],
    );
    for unit in ["fold", "CV_split"] {
        let remedy = format!("`folds = \"{unit}\"`");
        let text = output(&table(unit, 10, BEATS, narrow));
        assert_contains(&text, &["C1 inconclusive", &remedy, accept]);
    }
    let accepted = table("fold", 10, &format!("{BEATS}\n{accept}"), narrow);
    assert_contains(&output(&accepted), &["C1 reproduced"]);

    let folder = folder(
        "results = \"runs.csv\"\naxes = \"method\"\nseed = \"repeat\"",
        BEATS,
    );
    let mut text = "method,repeat,fold,acc\n".to_owned();
    for index in 0..40 {
        let (side, repeat, fold) = (index / 20, index / 4 % 5, index % 4);
        writeln!(
            text,
            "{},{repeat},{fold},{}",
            ["a", "b"][side],
            accuracy(side, repeat + fold, 1.0)
        )
        .unwrap();
    }
    folder.write("runs.csv", &text);
    assert_contains(&output(&folder), &["C1 inconclusive", "folds = \"fold\""]);
}

#[test]
fn survivors_do_not_win_a_longer_claim() {
    let claim = r#"id = "C1"
says = "A ratio."
experiment = "runs"
estimand = "mean"
all = [{ ratio = "acc", numerator.method = "a", denominator.method = "b", above = 1 }]"#;
    let survivors = |side: usize, index: usize| {
        (side == 1 || index % 3 != 1).then(|| accuracy(side, index, 1.0))
    };
    assert_contains(
        &output(&table("seed", 9, claim, survivors)),
        &["C1 inconclusive", "missing in 3 of 9"],
    );
    let accepting = format!("{claim}\naccept = \"missing-runs\"");
    assert_contains(
        &output(&table("seed", 9, &accepting, survivors)),
        &["C1 reproduced", "missing in 3 of 9"],
    );
}

#[test]
fn names_stay_text_in_a_claim() {
    let folder = folder(
        "results = \"runs.csv\"\naxes = \"method\"",
        "test = \"A*+B* beats $x$\"",
    );
    folder.write(
        "runs.csv",
        "method,acc\nA*+B*,7\nA*+B*,8\nA*+B*,9\n$x$,0\n$x$,0\n$x$,0\n",
    );
    assert_contains(&output(&folder), &["A*+B* beats $x$."]);
    for name in ["README.md", "claims/C1.md"] {
        let page = read(&folder, &format!("{REPORT}/{name}"));
        assert_contains(
            &page,
            &[r"A\*+B\* beats \$x\$.", r"method=\$x\$ give identical"],
        );
    }
}

#[test]
fn a_confirmation_is_part_of_the_report_and_the_cache() {
    let keys = "command = \"sh train.sh {method} {lr} {seed}\"\naxes = { method = [\"a\", \"b\"], lr = [1, 2] }\nreplicates = 1";
    let claim = format!("{BEATS}\ntune = \"lr\"\naccept = \"grid-edge\"");
    let folder = folder(keys, &claim);
    folder.write(
        "train.sh",
        "[ $1 = a ] && echo acc 5$2.$3 || echo acc 1$2.0$3\n",
    );
    assert_contains(&output(&folder), &["C1 reproduced"]);
    let page = read(&folder, &format!("{REPORT}/README.md"));
    assert_contains(&page, &["lr=2 method=a (n = 3)", "new seeds", "10 runs"]);
    assert_contains(
        &folder.succeed(&["clean", "--stale", "--json"]),
        &["\"kept\": 10"],
    );
    assert_contains(&folder.succeed(&["run", "--json"]), &["\"ran\": 0"]);
    assert_contains(
        &folder.succeed(&["export", "study", "exported"]),
        &["10 cells"],
    );
    for command in ["verify", "check"] {
        folder.succeed(&[command]);
    }
}

#[test]
fn an_export_ends_although_confirmations_have_failed() {
    let keys = "command = \"sh train.sh {method} {lr} {seed}\"\naxes = { method = [\"a\", \"b\"], lr = [1, 2] }\nseeds = [1]";
    let claim = format!("{BEATS}\ntune = \"lr\"\naccept = \"grid-edge\"");
    let folder = folder(keys, &claim);
    folder.write(
        "train.sh",
        "[ $1 = b ] && [ $3 != 1 ] && exit 1\n[ $1 = a ] && echo acc 5$2.$3 || echo acc 1$2.0$3\n",
    );
    assert_eq!(folder.run(&["run"]).0, Some(1));
    assert_contains(
        &folder.succeed(&["export", "study/runs", "exported"]),
        &["7 cells"],
    );
}

#[test]
fn fractional_steps_of_different_runs_stay_aligned() {
    let keys = "results = \"runs.csv\"\naxes = \"method\"\nseed = \"seed\"\nstep = \"epoch\"";
    let claims = format!("{BEATS}\nat = {{ step = 4 }}\n[[claim]]\n{BEATS}");
    let folder = folder(keys, &claims);
    let mut text = "method,seed,epoch,acc\n".to_owned();
    for seed in 0..5 {
        // a leads by about 5 at every epoch, and logs twice as often.
        for half in 1..=8_u32 {
            let (epoch, base) = (0.5 * f64::from(half), f64::from(5 * half + seed));
            let lead = 5.0 + 0.1 * f64::from(seed % 3);
            writeln!(text, "a,{seed},{epoch},{}", base + lead).expect("a string");
            if half % 2 == 0 {
                writeln!(text, "b,{seed},{epoch},{base}").expect("a string");
            }
        }
    }
    folder.write("runs.csv", &text);
    assert_contains(
        &output(&folder),
        &[
            "C1 inconclusive",
            "C2 reproduced",
            "`epoch` has fractional or negative values",
            "step 1 is epoch 0.5, and step 8 is epoch 4",
        ],
    );
}

#[test]
fn a_tables_runs_are_equally_long_if_their_epochs_are() {
    let keys = "results = \"runs.csv\"\naxes = \"method\"\nseed = \"seed\"\nstep = \"step\"";
    let folder = folder(keys, BEATS);
    let mut text = "method,seed,epoch,step,acc\n".to_owned();
    for index in 0..100 {
        // a leads at every epoch, but takes four times as many steps for it.
        let (side, seed, epoch) = (index / 50, index / 10 % 5, index % 10 + 1);
        let (method, step) = (["a", "b"][side], epoch * [400, 100][side]);
        let value = accuracy(side, seed + 3 * (10 - epoch), 1.0);
        writeln!(text, "{method},{seed},{epoch},{step},{value}").expect("a string");
    }
    folder.write("runs.csv", &text);
    let printed = output(&folder);
    assert!(
        printed.contains("C1 reproduced") && !printed.contains("different steps"),
        "{printed}"
    );
}
