//! A table's run counts only if nothing says that it failed, whatever the column and its words.

use super::assert_contains;
use super::doubts::{SEEDED, judged, table};
use super::remedies::suggested;
use crate::own_programs::Folder;

/// Returns a table in which a is worse than b where it succeeds, and gives up early in twelve of its sixteen runs.
fn solvers(column: &str, [good, bad, worse]: [&str; 3]) -> Folder {
    let mut rows = vec![format!("a,S,{good},9~")];
    rows.extend(
        [(1, bad), (2, bad), (3, worse)].map(|(tens, word)| format!("a,{tens}S,{word},1~")),
    );
    rows.extend(["", "1", "2", "3"].map(|tens| format!("b,{tens}S,{good},8~")));
    let rows: Vec<&str> = rows.iter().map(String::as_str).collect();
    table(&format!("method,seed,{column},loss"), &rows)
}

#[test]
fn runs_that_any_column_sets_apart_do_not_decide_a_claim() {
    for (column, words) in [
        ("ierr", ["0", "3", "3"]),
        ("info", ["0", "1S", "2S"]),
        ("nan_steps", ["0", "1", "2"]),
        ("tol=0 met", ["y", "n", "n"]),
        ("hit_wall", ["False", "True", "True"]),
        ("error", ["", "singular matrix", "no descent at step S"]),
        ("notes", ["", "see /home/me/S.log", "see /home/me/1S.log"]),
        ("Ergebnis", ["gelöst", "Abbruch", "Zeitlimit"]),
        ("state", ["finished", "terminated", "terminated"]),
    ] {
        let folder = solvers(column, words);
        let message = judged(&folder, SEEDED);
        assert_contains(&message, &["C1 inconclusive", "is reversed without"]);
        assert!(!message.contains("/home/me"), "{message}");

        let first = message
            .split("to resolve this, add `")
            .nth(1)
            .expect("a remedy");
        let first = first.split('`').next().expect("a key");
        let settled = judged(&folder, &format!("{SEEDED}\n{first}"));
        assert_contains(&settled, &["C1 not reproduced", "missing 12 of 16 runs"]);
        let ignoring = format!("{SEEDED}\n{}", suggested(&message, "ignore"));
        assert_contains(&judged(&folder, &ignoring), &["C1 reproduced"]);
    }
}

#[test]
fn runs_of_one_method_need_not_stand_out_to_be_doubted() {
    // The runs that give up do so at any time, so no t test tells them from the one that finishes.
    let rows = "method,seed,ierr,loss\na,0,0,80\na,1,3,5\na,2,3,50\na,3,3,20\na,4,3,35\na,5,3,60\n\
                b,0,0,74\nb,1,0,75\nb,2,0,73\nb,3,0,76\nb,4,0,72\nb,5,0,77\n";
    let folder = Folder::new();
    folder.write("runs.csv", rows);
    assert_contains(&judged(&folder, SEEDED), &["C1 inconclusive", "`ierr`"]);

    // Here seed 0 is hard for both methods, and a is better on it too.
    folder.write("runs.csv", &rows.replace("b,0,0,74", "b,0,0,95"));
    assert_contains(&judged(&folder, SEEDED), &["C1 reproduced"]);
}

#[test]
fn a_longer_claim_and_a_claim_across_tasks_are_audited_too() {
    let folder = solvers("ierr", ["0", "3", "3"]);
    let ratio = "[[claim]]\nid = 'R'\nsays = 'A ratio.'\nexperiment = 'runs'\nestimand = 'mean'\n\
                 all = [{ ratio = 'loss', numerator.method = 'a', denominator.method = 'b', below = 1 }]";
    assert_contains(
        &judged(&folder, &format!("{SEEDED}\n{ratio}")),
        &["R inconclusive"],
    );
    let ignoring = format!("{SEEDED}\nignore = 'ierr'\n{ratio}");
    assert_contains(&judged(&folder, &ignoring), &["R reproduced"]);

    let tasks = "axes = ['method', 'seed']\ntasks = 'seed'";
    assert_contains(&judged(&folder, tasks), &["C1 inconclusive", "`ierr`"]);
}

#[test]
fn a_usual_name_marks_failures_even_if_all_runs_of_a_method_have_one() {
    for (column, good, bad) in [
        ("success", "1", "0"),
        ("job.exit_code", "0", "137"),
        ("Failed", "no", "yes"),
    ] {
        let rows = [format!("a,S,{bad},1~"), format!("b,S,{good},8~")];
        let folder = table(&format!("method,seed,{column},loss"), &[&rows[0], &rows[1]]);
        let message = judged(&folder, SEEDED);
        assert_contains(&message, &["Unfinished runs", &format!("{column}={bad}")]);
        assert!(!message.contains("C1 reproduced"), "{message}");
    }
}

#[test]
fn another_column_that_differs_between_the_methods_is_shown() {
    let folder = table(
        "method,seed,label,exit,loss",
        &["a,S,a_v1,stalled,1~", "b,S,b_v1,fine,8~"],
    );
    let note = "also differ in `exit` (`stalled` against `fine`).";
    assert_contains(&judged(&folder, SEEDED), &["C1 reproduced", note]);
}

#[test]
fn honest_failures_and_properties_of_episodes_change_no_verdict() {
    // Only among the runs that reach the limit is a no better than b.
    let rows = [
        "a,S,optimal,1~",
        "a,1S,optimal,1~",
        "a,2S,limit,10~",
        "b,S,optimal,8~",
        "b,1S,optimal,8~",
        "b,2S,limit,9~",
    ];
    let folder = table("method,seed,outcome,loss", &rows);
    assert_contains(&judged(&folder, SEEDED), &["C1 reproduced"]);

    let rows = ["a,S,1,1,3~", "a,S,2,0,1~", "b,S,1,1,9~", "b,S,2,0,8~"];
    let folder = table("method,seed,episode,success,loss", &rows);
    assert_contains(
        &judged(&folder, &format!("{SEEDED}\nstep = 'episode'")),
        &["C1 reproduced"],
    );
}

#[test]
fn the_last_status_describes_the_whole_run() {
    let rows = [
        "a,S,1,RUNNING,7~",
        "a,S,2,done,1~",
        "b,S,1,pending,2~",
        "b,S,2,done,5~",
    ];
    let folder = table("method,seed,epoch,state,loss", &rows);
    let message = judged(&folder, &format!("{SEEDED}\nstep = 'epoch'\nat.last = 2"));
    assert_contains(&message, &["C1 not reproduced"]);
    assert!(!message.contains("Unfinished"), "{message}");

    // A failed attempt does not count, whether it is listed before or after the finished one.
    let rows = [
        "a,S,failed,0~",
        "a,S,done,6~",
        "b,S,done,5~",
        "b,S,failed,99~",
    ];
    let folder = table("method,seed,state,loss", &rows);
    assert_contains(
        &judged(&folder, SEEDED),
        &["C1 not reproduced", "Unfinished"],
    );
}
