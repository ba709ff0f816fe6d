//! Studies of tables.

use super::{CLAIM, RUN, assert_contains, edit, page, read, study};
use crate::own_programs::Folder;

/// Returns a table of two methods with four seeds each. `row` has the placeholders `M`, `S` and `Y`.
fn rows(header: &str, row: &str) -> String {
    let mut lines = vec![header.to_owned()];
    for (method, values) in [
        ("a", [92.0, 92.1, 91.8, 92.3]),
        ("b", [90.1, 90.0, 90.4, 89.9]),
    ] {
        for (seed, value) in values.iter().enumerate() {
            lines.push(
                row.replace('M', method)
                    .replace('S', &seed.to_string())
                    .replace('Y', &value.to_string()),
            );
        }
    }
    lines.join("\n") + "\n"
}

fn imported(text: &str) -> Folder {
    study(&[("runs.csv", text)], &["--results", "runs.csv"], &[])
}

#[test]
fn the_usual_layouts_need_no_edit() {
    for (header, row, interval) in [
        ("method,seed,acc", "M,S,Y", "paired by seed"),
        ("solver_name,idx_rep,acc", "M,S,Y", "paired by seed"),
        ("method\tacc", "M\tY", "Welch"),
        ("method,seed,acc", "M,MS,Y", "Welch"),
        (
            "method;seed;epoch;acc",
            "M;S;1;Y\nM;S;0;0.5",
            "paired by seed",
        ),
        ("method,step,acc", "M,0,1\nM,5,Y", "Welch"),
        (
            "Name,State,Runtime,opt,seed,_step,val/acc",
            "M-S,finished,1S,M,S,9S,Y",
            "paired by seed",
        ),
        (
            ",run_id,status,metrics.acc,params.opt,params.seed,tags.mlflow.runName",
            "S,MS,finished,Y,M,S,xMS",
            "paired by seed",
        ),
    ] {
        let folder = imported(&rows(header, row));
        assert_contains(
            &page(&folder),
            &[
                "No claim",
                "not rerun",
                "means.svg",
                "| a | 4 | 92.05 [91.72, 92.38]",
            ],
        );
        edit(&folder, CLAIM.0, CLAIM.1);
        assert_contains(&page(&folder), &["hold? Yes", interval]);
    }
}

#[test]
fn the_export_of_a_chart_has_one_column_for_each_run() {
    let folder = imported(
        "Step,a-1 - loss,a-1 - loss__MIN,a-2 - loss,b-1 - loss,b-2 - loss\n0,9,9,9,9,9\n1,1,1,3,5,7\n",
    );
    assert_contains(&page(&folder), &["| a | 2 | 2.0 ", "| b | 2 | 6.0 "]);
}

#[test]
fn irregular_runs_are_named() {
    let text = rows("method,seed,acc,state", "M,S,Y,done")
        + "a,4,92,done\nb,0,90.3,done\nb,7,99,crashed\na,5,,done\na,0,,done\n";
    let notes = [
        "method=b seed 4, 5.",
        "method=b seed 0 (line 11)",
        "seed 7 (line 12), crashed",
        "method=a seed 5 (line 13)",
        "method=a seed 0 (line 2) has 1 of 2",
        "| b | 4 | 90.1",
    ];
    assert_contains(&page(&imported(&text)), &notes);
}

#[test]
fn names_stay_as_they_are_unless_the_manifest_changes_them() {
    let text = rows("method,seed,acc", "M,S,Y").replace("\nb,", "\nno-aug,");
    let folder = imported(&text);
    edit(&folder, CLAIM.0, "[[claim]]\ntest = \"a beats no-aug\"");
    assert_contains(&page(&folder), &["(against no-aug)"]);
    let names = "[names]\nacc = \"Accuracy\"\nmethod = \"Model\"\nruns = \"Seeds\"\na = \"Ours\"\n[[claim]]";
    edit(&folder, "[[claim]]", names);
    assert_contains(
        &page(&folder),
        &["| Model | Seeds | Accuracy |", "| Ours | 4 | 92.05"],
    );
    folder.succeed(&[
        "--root", "study", "export", "study", "tex", "--format", "latex",
    ]);
    assert_contains(
        &read(&folder, "tex/tables/means.tex"),
        &["Accuracy", "Ours"],
    );
}

#[test]
fn a_note_or_warning_that_several_claims_share_is_printed_once() {
    let text = rows("method,seed,acc", "M,S,Y") + "a,4,92\nb,4,\n";
    let folder = imported(&text.replace("90.", "10.").replace("89.", "9."));
    let claims =
        ["a beats b", "a beats b by 1"].map(|test| format!("[[claim]]\ntest = \"{test}\"\n"));
    edit(&folder, CLAIM.0, &claims.concat());
    let printed = folder.succeed(&RUN);
    assert_contains(&printed, &["Note on C1, C2:", "C1, C2 include failed runs"]);
    edit(
        &folder,
        "by 1\"",
        "by 1\"\nexpects-failed-runs = \"It is a control.\"",
    );
    assert_contains(&folder.succeed(&RUN), &["C1 includes failed runs"]);
}

#[test]
fn an_edited_table_is_read_again() {
    let text = rows("method,seed,acc", "M,S,Y");
    let folder = imported(&text);
    edit(&folder, CLAIM.0, CLAIM.1);
    assert_contains(&page(&folder), &["hold? Yes"]);
    folder.succeed(&["--root", "study", "verify"]);
    folder.write("runs.csv", &text.replace("92.1", "80.1"));
    assert_contains(
        &page(&folder),
        &["hold? Undecided", "seeds would decide it"],
    );
    assert_contains(
        &folder.run(&["--root", "study", "run", "--seed", "1"]).2,
        &["imported"],
    );
    folder.write("runs.csv", &text.replace("92.1", "oom"));
    assert_contains(&folder.run(&RUN).2, &["runs.csv: line 3: `oom`"]);
}

#[test]
fn a_study_is_exported_to_parquet_and_read_back() {
    let folder = imported(&rows("method,seed,acc", "M,S,Y"));
    folder.succeed(&[
        "--root", "study", "export", "study", "exported", "--format", "parquet",
    ]);
    let keys = "schema = 2\npaper.title = \"All\"\n[study]\nresults = \"../exported/values.parquet\"\nmetrics.value = \"higher\"";
    folder.write("study/paper.toml", keys);
    assert_contains(&page(&folder), &["| 8 | 91.0"]);
}

#[test]
fn a_new_study_can_link_to_its_paper() {
    let folder = study(&[], &["--command", "true", "--arxiv", "1904.09237"], &[]);
    assert_contains(
        &read(&folder, "study/paper.toml"),
        &["arxiv = \"1904.09237\""],
    );
}

#[test]
fn a_column_may_differ_in_case_and_a_mean_has_its_interval_in_its_row() {
    let folder = imported(&rows("method,seed,accuracy", "M,S,Y"));
    folder.write("runs.csv", &rows("Method,SEED,ACCURACY", "M,S,Y"));
    folder.succeed(&RUN);
    let means = read(&folder, "study/reports/quick/study/tables/runs-means.csv");
    let row = means
        .lines()
        .find_map(|row| row.strip_prefix("a,accuracy:mean,4,"));
    let numbers = row
        .unwrap()
        .split(',')
        .map(|number| format!("{:.2}", number.parse::<f64>().unwrap()));
    assert_eq!(numbers.collect::<Vec<_>>(), ["92.05", "91.72", "92.38"]);
}

#[test]
fn new_prints_one_note_of_a_kind_and_the_command_as_it_was_called() {
    let folder = Folder::new();
    let table = rows("method,seed,a_acc,b_acc,c_acc,d_acc", "M,S,Y,Y,Y,Y") + "a,4,,,,\n";
    folder.write("runs.csv", &table);
    let mut command = folder.command(&["new", "study", "--results", "runs.csv"]);
    let output = command
        .env("REPRODUCE_CALL", "just reproduce")
        .output()
        .unwrap();
    let printed = String::from_utf8_lossy(&output.stdout);
    assert_eq!(printed.matches("Runs with missing").count(), 1, "{printed}");
    assert_contains(
        &printed,
        &["3 more such notes", "just reproduce --root study"],
    );
}

#[test]
fn copied_rows_are_named_and_kept() {
    let rows = "a,0.11\na,0.23\na,0.35\nb,0.35\nb,0.42\nb,0.54\n";
    let folder = study(
        &[("runs.csv", &format!("method,loss\n{rows}"))],
        &["--results", "runs.csv"],
        &[],
    );
    assert!(!page(&folder).contains("Identical runs"));
    folder.write("runs.csv", &format!("method,loss\n{rows}{rows}"));
    assert_contains(
        &page(&folder),
        &["Identical runs", "(line 8) equals line 2"],
    );
    assert_contains(
        &folder.succeed(&["explain", "--root", "study"]),
        &["12 cells"],
    );
}
