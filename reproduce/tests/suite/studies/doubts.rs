//! A table that can be read in two ways gives no verdict until its study settles the doubt.

use std::fmt::Write as _;

use super::assert_contains;
use super::remedies::suggested;
use crate::own_programs::Folder;

pub(super) const SEEDED: &str = "axes = 'method'\nseed = 'seed'";

/// Returns a study of a table that has these rows for each of four seeds. `S` is the seed, and `~` a few digits that
/// depend on it and on the row.
pub(super) fn table(header: &str, rows: &[&str]) -> Folder {
    let mut text = format!("{header}\n");
    for seed in 0..4 {
        for (index, row) in rows.iter().enumerate() {
            let noise = format!(".0{}{seed}", (seed * (index + 2) + index) % 7);
            let row = row.replace('S', &seed.to_string()).replace('~', &noise);
            writeln!(text, "{row}").expect("a string");
        }
    }
    let folder = Folder::new();
    folder.write("runs.csv", &text);
    folder
}

/// Runs a study that claims "a beats b", and returns all that it prints, without line breaks.
pub(super) fn judged(folder: &Folder, keys: &str) -> String {
    let start = "schema = 2\npaper.title = 'Doubts'\n[[claim]]\ntest = 'a beats b'\n[study]\nmetrics.loss = 'lower'";
    let results = if keys.contains("results") {
        ""
    } else {
        "results = 'runs.csv'"
    };
    folder.write("paper.toml", &format!("{start}\n{results}\n{keys}\n"));
    let (_, printed, messages) = folder.run(&["run"]);
    (printed + &messages)
        .split_whitespace()
        .collect::<Vec<_>>()
        .join(" ")
}

#[test]
fn a_verdict_must_hold_for_each_value_of_an_unnamed_column() {
    for (column, first, second) in [("corpus", "news", "web"), ("n", "10", "20")] {
        let study = |loss: &str| {
            let rows = [
                format!("a,S,{first},{loss}~"),
                format!("a,S,{second},1~"),
                format!("b,S,{first},5~"),
                format!("b,S,{second},9~"),
            ];
            table(
                &format!("method,seed,{column},loss"),
                &rows.each_ref().map(String::as_str),
            )
        };
        assert_contains(&judged(&study("4"), SEEDED), &["C1 reproduced"]);

        let folder = study("6");
        let remedy = format!("ignore = \"{column}\"");
        assert_contains(&judged(&folder, SEEDED), &["C1 inconclusive", &remedy]);
        assert_contains(
            &judged(&folder, &format!("{SEEDED}\n{remedy}")),
            &["C1 reproduced"],
        );
    }
}

#[test]
fn a_schedule_within_an_epoch_is_no_setting() {
    let rows = [
        "a,S,1,10,0.2,6~",
        "a,S,1,20,0.1,1~",
        "b,S,1,10,0.2,5~",
        "b,S,1,20,0.1,9~",
    ];
    let folder = table("method,seed,epoch,step,lr,loss", &rows);
    assert_contains(
        &judged(&folder, &format!("{SEEDED}\nstep = 'epoch'")),
        &["C1 reproduced"],
    );
}

#[test]
fn runs_of_two_settings_are_no_replicates() {
    let folder = table(
        "method,lr,loss",
        &["a,0.1,1~", "a,0.2,2~", "b,0.1,8~", "b,0.2,9~"],
    );
    assert_contains(
        &judged(&folder, "axes = 'method'"),
        &["C1 inconclusive", "add `lr` to `axes`"],
    );
    assert_contains(
        &judged(&folder, "axes = ['method', 'lr']"),
        &["C1 reproduced"],
    );
}

#[test]
fn an_unknown_state_is_refused_until_the_study_declares_it() {
    let study = |state: &str| {
        let dead = format!("a,1S,{state},1~");
        table(
            "method,seed,job_state,loss",
            &["a,S,TERMINATED,6~", &dead, "b,S,,5~", "b,1S,,5~"],
        )
    };
    assert_contains(
        &judged(&study("OUT_OF_MEMORY"), SEEDED),
        &["C1 not reproduced", "Unfinished runs"],
    );

    let folder = study("evicted");
    let remedy = r#"unfinished = "evicted""#;
    assert_contains(&judged(&folder, SEEDED), &["line 3: `evicted`", remedy]);
    assert_contains(
        &judged(&folder, &format!("{SEEDED}\n{remedy}")),
        &["C1 not reproduced"],
    );
    let printed = judged(&folder, &format!("{SEEDED}\nfinished = 'evicted'"));
    assert_contains(&printed, &["a 8 "]);

    folder.succeed(&["new", "other", "--results", "runs.csv"]);
    assert_contains(
        &super::read(&folder, "other/paper.toml"),
        &[r#"unfinished = ["evicted"]"#, "unconfirmed"],
    );
}

#[test]
fn a_run_whose_last_row_failed_is_missing() {
    let rows = [
        "a,S,1,,1~",
        "a,S,2,crashed,",
        "a,1S,1,,6~",
        "b,S,1,,5~",
        "b,1S,1,,5~",
    ];
    let folder = table("method,seed,epoch,status,loss", &rows);
    assert_contains(
        &judged(&folder, &format!("{SEEDED}\nstep = 'epoch'")),
        &["C1 not reproduced"],
    );
}

#[test]
fn a_metric_of_two_units_is_refused() {
    for (header, rows) in [
        ("method,seed,loss", ["a,S,0~", "b,S,2~%"]),
        ("method,seed,loss,loss_unit", ["a,S,1~,s", "b,S,850~,ms"]),
    ] {
        assert_contains(
            &judged(&table(header, &rows), SEEDED),
            &["`loss` has two units", "(line 3)"],
        );
    }
    let folder = table("method,seed,loss", &["a,S,1~%", "b,S,2~%"]);
    assert_contains(&judged(&folder, SEEDED), &["C1 reproduced"]);
}

#[test]
fn all_files_of_a_study_have_one_decimal_sign() {
    let folder = Folder::new();
    folder.write("a.tsv", "seed\tloss\n0\t0,951\n1\t0,942\n2\t0,957\n");
    folder.write("b.tsv", "seed\tloss\n0\t1,051\n1\t1,052\n2\t1,047\n");
    let keys = format!("{SEEDED}\nresults = '{{method}}.tsv'");
    assert_contains(&judged(&folder, &keys), &["loss: -0.1"]);

    folder.write("a.tsv", "seed\tloss\n0\t1,001\n1\t1,002\n2\t1,007\n");
    assert_contains(&judged(&folder, &keys), &["`decimal = \"comma\"`"]);
    assert_contains(
        &judged(&folder, &format!("{keys}\ndecimal = 'comma'")),
        &["loss: -0.04"],
    );
}

#[test]
fn a_method_that_is_spelt_in_two_ways_gets_no_verdict() {
    let folder = table("method,loss", &["a,1~", "A,9~", "b,5~"]);
    assert_contains(
        &judged(&folder, "axes = 'method'"),
        &["C1 inconclusive", "spell them alike"],
    );
}

#[test]
fn a_table_that_is_pasted_twice_gets_no_verdict() {
    let folder = table("method,loss", &["a,1.S", "b,5.S", "a,1.S", "b,5.S"]);
    assert_contains(
        &judged(&folder, "axes = 'method'"),
        &["C1 inconclusive", "delete the copies"],
    );
}

#[test]
fn check_names_a_clock_that_restarts() {
    let rows = ["a,S,1,9~,5", "a,S,2,1~,2", "b,S,1,9~,5", "b,S,2,1~,9"];
    let folder = table("method,seed,epoch,loss,seconds", &rows);
    let target = "[targets]\ntime-needed = { metric = 'loss', at-most = 2, cost = 'seconds' }";
    let claim = "[[claim]]\ntest = 'a beats b on time-needed'";
    judged(
        &folder,
        &format!("{SEEDED}\nstep = 'epoch'\nmetrics.seconds = 'lower'\n{target}\n{claim}"),
    );

    let (_, printed, messages) = folder.run(&["check"]);
    let output = printed + &messages;
    assert!(
        output.contains("`seconds`") && !output.contains("failed cells"),
        "{output}"
    );
}

#[test]
fn an_outcome_of_training_is_first_offered_to_ignore() {
    let rows = ["a,S,0.1,1~", "a,1S,0.01,1~", "b,S,0.1,8~", "b,1S,0.01,8~"];
    let folder = table("method,seed,lr_at_end,loss", &rows);
    // The remedy must not repeat a key that the study has.
    let message = judged(&folder, &format!("{SEEDED}\nignore = 'host'"));
    assert_contains(&message, &["to resolve this, replace `ignore`"]);
    let remedy = suggested(&message, "ignore");
    assert_eq!(remedy, r#"ignore = ["host", "lr_at_end"]"#);
    assert_contains(
        &judged(&folder, &format!("{SEEDED}\n{remedy}")),
        &["C1 reproduced"],
    );
}

#[test]
fn a_file_name_with_two_readings_gets_no_verdict_until_one_is_chosen() {
    let folder = Folder::new();
    for (name, loss) in [("a-1", 5), ("a-fast-1", 1), ("b-1", 3)] {
        let rows = format!("seed,loss\n0,{loss}.1\n1,{loss}.2{loss}\n2,{loss}.0{loss}\n");
        folder.write(&format!("{name}.csv"), &rows);
    }
    let keys = "results = '{method}-{depth}.csv'\naxes = ['method', 'depth']\nseed = 'seed'";
    let message = judged(&folder, keys);
    assert_contains(&message, &["C1 inconclusive", "`a-fast-1.csv` matches"]);
    let remedy = suggested(&message, "split-at");
    assert_contains(
        &judged(&folder, &format!("{keys}\n{remedy}")),
        &["C1 not reproduced", "a-fast 3 1.11"],
    );

    folder.succeed(&["new", "other", "--results", "{method}-{depth}.csv"]);
    assert_contains(
        &super::read(&folder, "other/paper.toml"),
        &["split-at = \"first\"", "two ways"],
    );
}

#[test]
fn a_guessed_encoding_is_named() {
    let folder = Folder::new();
    let rows = b"method,seed,loss\na,0,1\nb,0,2\ngr\xf6\xdfer,0,3\n";
    std::fs::write(folder.path().join("runs.csv"), rows).expect("a file");
    assert_contains(&judged(&folder, SEEDED), &["read as windows-1252"]);
}

#[test]
fn new_takes_no_list_of_results_for_an_axis() {
    let long = format!("\"{:?}\"", (0..200).collect::<Vec<_>>());
    for (list, is_axis) in [
        (&*long, false),
        ("\"[0~, 1~]\"", false),
        ("\"[64, 6S]\"", true),
    ] {
        let folder = table(
            "shape,loss",
            &[&format!("{},1~", list.replacen("0,", "S,", 1))],
        );
        let printed = folder.succeed(&["new", "other", "--results", "runs.csv"]);
        let manifest = super::read(&folder, "other/paper.toml");
        assert_eq!(
            manifest.contains("axes = [\"shape\"]"),
            is_axis,
            "{manifest}"
        );
        assert!(printed.len() + manifest.len() < 1500, "{printed}");
    }
}
