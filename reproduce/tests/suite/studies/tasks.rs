//! Studies across tasks, and the tables and figures of studies.

use std::fmt::Write as _;

use super::{RUN, assert_contains, page, read, study};
use crate::own_programs::Folder;

const REPORT: &str = "study/reports/quick/study";

/// Creates a study of a table, with these keys.
fn imported(table: &str, keys: &str) -> Folder {
    let folder = study(&[("runs.csv", table)], &["--results", "runs.csv"], &[]);
    let start = "schema = 2\npaper.title = \"Study\"\n[study]\nresults = \"../runs.csv\"\n";
    folder.write("study/paper.toml", &format!("{start}{keys}"));
    folder
}

fn export_latex(folder: &Folder) {
    folder.succeed(&[
        "--root", "study", "export", "study", "--format", "latex", "tex",
    ]);
}

/// Returns the texts of a figure, from first to last.
fn texts(folder: &Folder, name: &str) -> Vec<String> {
    let svg = read(folder, &format!("{REPORT}/figures/{name}.svg"));
    let texts = svg
        .lines()
        .filter_map(|line| line.strip_suffix("</text>")?.split_once('>'));
    texts.map(|(_, text)| text.to_owned()).collect()
}

#[test]
fn the_example_gives_a_verdict_tables_and_figures() {
    let manifest = include_str!("../../../../examples/study/paper.toml");
    let keys = manifest.split_once("\"runs.csv\"\n").expect("a table").1;
    let folder = imported(include_str!("../../../../examples/study/runs.csv"), keys);
    assert_contains(
        &folder.succeed(&RUN),
        &["reproduced", "mean rank", "covers new tasks"],
    );
    let page = read(&folder, &format!("{REPORT}/README.md"));
    // The references are SciPy's `friedmanchisquare` and `trim_mean`, on each seed at the other seeds' best setting.
    assert_contains(
        &page,
        &[
            "| adam | 1.50 | 0.872",
            "| momentum | 3.80 | 0.302",
            "p = 0.00017",
            "cover new seeds on these tasks",
        ],
    );
    folder.succeed(&["--root", "study", "report", "study"]);
    assert_eq!(read(&folder, &format!("{REPORT}/README.md")), page);
    export_latex(&folder);
    let parts = [
        "tables/aggregates",
        "figures/ranks",
        "figures/iqm",
        "figures/profiles",
        "tables/tasks",
    ];
    assert_contains(&read(&folder, "tex/main.tex"), &parts);
    assert_contains(
        &read(&folder, "tex/tables/tasks.tex"),
        &["k3000-x1000 & ", "\\bfseries", "\\pm"],
    );
}

#[test]
fn folds_are_pooled_with_a_corrected_interval() {
    let table = "model,fold,acc\na,0,1\na,1,2\na,2,3\nb,0,0\nb,1,1.1\nb,2,1.9\n";
    let keys = "axes = [\"model\"]\nfolds = \"fold\"\nmetrics.acc = \"higher\"\n[[claim]]\ntest = \"a beats b\"";
    // 2 ± t₂ √(1/3 + 1/2)
    assert_contains(
        &page(&imported(table, keys)),
        &["| a | 3 | 2.00 [−1.93, 5.93] |", "paired", "3-fold"],
    );
}

#[test]
fn figures_keep_numeric_axes_in_order_and_outliers_out() {
    let mut table = "method,lr,seed,epoch,acc\n".to_owned();
    for (lr, top) in [
        (1, 0.984),
        (2, 0.986),
        (3, 0.985),
        (4, 0.983),
        (5, 0.982),
        (10, 0.1),
    ] {
        for (seed, epoch) in (0..60).map(|index| (index / 20, index % 20)) {
            let acc = if epoch == 0 {
                0.05
            } else {
                top - 0.001 * f64::from(seed)
            };
            let _ = writeln!(table, "sgd,{lr},{seed},{epoch},{acc}");
        }
    }
    let keys =
        "axes = [\"method\", \"lr\"]\nseed = \"seed\"\nstep = \"epoch\"\nmetrics.acc = \"higher\"";
    let folder = imported(&table, keys);
    folder.succeed(&RUN);
    let means = texts(&folder, "means");
    let rows: Vec<_> = means
        .iter()
        .filter_map(|text| text.strip_prefix("lr = "))
        .collect();
    assert_eq!(rows, ["1", "2", "3", "4", "5", "10"]);
    // The only low number is the outlier's own label.
    let low = |texts: Vec<String>| -> Vec<String> {
        texts
            .into_iter()
            .filter(|text| text.parse().is_ok_and(|x: f64| 0.0 < x && x < 0.9))
            .collect()
    };
    assert_eq!(low(means), ["0.099"]);
    assert!(low(texts(&folder, "runs-acc")).is_empty());
    export_latex(&folder);
    assert_contains(
        &read(&folder, "tex/tables/means.tex"),
        &["2 & 3 & 0.9850 [0.9825, 0.9875]"],
    );
    assert_contains(
        &read(&folder, "tex/figures/means.tex"),
        &["{lr = 10}", "{0.099}"],
    );
}

#[test]
fn a_lone_setting_keeps_its_name() {
    let keys = "axes = [\"method\"]\nmetrics.acc = \"higher\"";
    let folder = imported("method,acc\nadam,1\nadam,2\nsgd,\nsgd,\n", keys);
    assert_contains(&page(&folder), &["| method | runs |", "| adam | 2 |"]);
}

#[test]
fn tied_tasks_are_named_and_not_counted() {
    let mut table = "method,task,score\n".to_owned();
    for task in 0..40 {
        let lead = if task < 7 { 10 + task } else { 0 };
        writeln!(table, "a,t{task},{}\nb,t{task},50", 50 + lead).expect("a string");
    }
    let keys = "axes = \"method\"\ntasks = \"task\"\nmetrics.score = \"higher\"\n\
                [[claim]]\ntest = \"a beats b\"\n[[claim]]\ntest = \"a matches b within 1%\"\n";
    let folder = imported(&table, keys);
    folder.succeed(&RUN);
    let page = |name: &str| read(&folder, &format!("{REPORT}/{name}"));
    assert_contains(&page("README.md"), &["tie on 33 of 40 tasks"]);
    assert_contains(&page("claims/C1.md"), &["n = 7"]);
}

const TASKS: &str = "axes = \"method\"\ntasks = \"task\"\nmetrics.score = \"higher\"\n[[claim]]\ntest = \"a beats b\"\n";

#[test]
fn numbers_follow_their_intervals_and_notes_follow_the_results() {
    let mut table = "method,task,seed,score,host\n".to_owned();
    for (task, seed) in (0..24).map(|index| (index / 3, index % 3)) {
        let (base, lead) = (137_500 + 2500 * seed, 10 << task);
        writeln!(
            table,
            "a,t{task},{seed},{},x\nb,t{task},{seed},{base},x",
            base + lead
        )
        .expect("a string");
    }
    let page = page(&imported(&table, &format!("seed = \"seed\"\n{TASKS}")));
    assert_contains(
        &page,
        &[
            "0.136 [0.018, 0.512]",
            "| 140000 ± 6000 |",
            "Mean of 3 runs ± half",
        ],
    );
    assert!(page.find("## Results") < page.find("not used: host."));
}

#[test]
fn a_table_of_single_runs_promises_no_interval() {
    let mut table = ",a,b,c,d,e,f,g,h\n".to_owned();
    table.extend(
        (1..10).map(|task| format!("dataset-{task}{}\n", format!(",0.{task}01").repeat(8))),
    );
    let keys = TASKS.replace("\"task\"", "\"column 1\"");
    let folder = imported(&table, &format!("columns = \"{{method}}\"\n{keys}"));
    export_latex(&folder);
    assert_contains(
        &read(&folder, "tex/tables/tasks.tex"),
        &[
            "task & a & b",
            "0.101}",
            "has no confidence interval",
            "\\midrule\nmean rank",
        ],
    );
    assert!(!read(&folder, "tex/tables/claims.tex").contains("size quick"));
}

#[test]
fn luck_in_tuning_does_not_reach_the_ranks() {
    let mut table = "method,lr,task,score\n".to_owned();
    for task in 0..20 {
        writeln!(table, "b,0,t{task},{}", 1 + task % 2 * 2).expect("a string");
        // A different setting is lucky on each task.
        table.extend(
            (0..5).map(|lr| format!("a,{lr},t{task},{}\n", if lr == task % 5 { 9 } else { 2 })),
        );
    }
    let keys = TASKS.replace("\"method\"", "[\"method\", \"lr\"]") + "tune = \"lr\"";
    assert_contains(
        &page(&imported(&table, &keys)),
        &[
            "hold? Undecided",
            "| a | 1.50 |",
            "gives p = 1.",
            "held out from the tuning of lr",
        ],
    );
}
