//! What `new` chooses for a table, and which choices it marks as doubtful.

use super::{CLAIM, RUN, assert_contains, confirm, edit, page, read, study};
use crate::own_programs::Folder;

/// Returns a table with a row for each method `M`, seed `S` and step `T`. `Y` is a result, which is higher for `a`.
fn table(header: &str, row: &str, seeds: usize, steps: usize) -> String {
    let mut lines = vec![header.to_owned()];
    for (method, level) in [("a", 90), ("b", 80)] {
        for (seed, step) in (0..seeds).flat_map(|seed| (1..=steps).map(move |step| (seed, step))) {
            let result = format!(
                "{level}.{}",
                (7 * step + seed * seed * level / 10 + lines.len()) % 10
            );
            let row = row
                .replace('S', &seed.to_string())
                .replace('T', &step.to_string());
            lines.push(row.replace('M', method).replace('Y', &result));
        }
    }
    lines.join("\n") + "\n"
}

fn imported(text: &str) -> Folder {
    study(&[("runs.csv", text)], &["--results", "runs.csv"], &[])
}

/// Checks that the manifest has these parts, is marked only if one of them says so, and runs.
#[track_caller]
fn assert_proposes(text: &str, parts: &[&str]) -> String {
    let folder = imported(text);
    let manifest = read(&folder, "study/paper.toml");
    assert_contains(&manifest, parts);
    assert_eq!(
        manifest.contains("unconfirmed"),
        parts.contains(&"unconfirmed"),
        "{manifest}"
    );
    page(&folder)
}

#[test]
fn negated_errors_are_maximised_and_counters_are_no_metrics() {
    let text = table(
        "model,seed,rank_test_score,n_params,test_neg_mean_squared_error",
        "M,S,1S,9Y,-Y",
        4,
        1,
    );
    assert_proposes(
        &text,
        &["metrics = { test_neg_mean_squared_error = \"higher\" }"],
    );
    assert_proposes(
        &table("model,seed,mse", "M,S,-Y", 4, 1),
        &["mse = \"higher\"", "unconfirmed"],
    );
}

#[test]
fn a_doubtful_choice_withholds_the_verdict_until_it_is_confirmed() {
    let folder = imported(&table("method,seed,kappa", "M,S,Y", 4, 1));
    edit(&folder, CLAIM.0, CLAIM.1);
    let doubt = "Higher values of kappa are assumed to be better";
    assert_contains(&folder.succeed(&RUN), &[doubt, "C1  inconclusive"]);
    assert_contains(&page(&folder), &[doubt]);
    confirm(&folder);
    let page = page(&folder);
    assert!(page.contains("hold? Yes") && !page.contains("unconfirmed"));
}

#[test]
fn steps_are_recognised_by_name_and_by_their_course() {
    let page = assert_proposes(
        &table("method,total_timesteps,reward", "M,T000,Y", 1, 12),
        &["step = \"total_timesteps\""],
    );
    assert_contains(&page, &["| a | 1 |"]);
    assert_proposes(
        &table("method,seed,update,lr,reward", "M,S,T,0.0T,Y", 3, 12),
        &["axes = [\"method\"]", "step = \"update\""],
    );
    assert_proposes(
        &table("method,seed,x,reward", "M,S,T,Y", 3, 12),
        &["step = \"x\"", "unconfirmed"],
    );
    assert_proposes(
        &table("method,seed,k,reward", "M,S,T,Y", 3, 2),
        &["axes = [\"method\", \"k\"]"],
    );
    assert_proposes(
        &table("method,reward", "M,Y", 1, 40),
        &["independent run", "unconfirmed"],
    );
}

#[test]
fn settings_in_the_names_of_runs_are_not_seeds() {
    for run in ["batch_size: N", "adam-bs-N", "adam-N", "lr-1e-N"] {
        let curves =
            ["32", "64"].map(|size| format!("{0} - loss,{0} - loss__MIN", run.replace('N', size)));
        let page = assert_proposes(
            &format!("Step,{}\n0,9,9,9,9\n1,1,1,2,2\n", curves.join(",")),
            &[],
        );
        assert_contains(&page, &["32 | 1 | 1", "64 | 1 | 2"]);
    }
}

#[test]
fn totals_are_dropped() {
    let text = table("method,seed,acc", "M,S,Y", 4, 1);
    for total in ["Total,,684", "a,mean,90.5"] {
        let page = assert_proposes(&format!("{text}c,0,70\n{total}\n"), &[]);
        assert_contains(&page, &["are not used: line 11", "| a | 4 |"]);
    }
    let page = assert_proposes("imputer,acc\nknn,0.9\nzero,0.5\nmode,0.6\nmean,0.8\n", &[]);
    assert_contains(&page, &["| mean | 1 |"]);
    let page = assert_proposes("model,acc\nknn,0.9\ntree,0.5\nAverage,0.7\n", &[]);
    assert!(!page.contains("| Average |"), "{page}");
}

#[test]
fn validation_metrics_tasks_and_folds_are_proposed() {
    let header = "method,seed,epoch,val_acc,val_loss,test_acc";
    let keys = [
        "metrics = { test_acc = \"higher\", val_acc",
        "at = { best = \"val_acc\" }",
    ];
    assert_proposes(&table(header, "M,S,T,Y,0.T,Y", 3, 3), &keys);
    assert_proposes(
        &table(header, "M,S,9,Y,0.S,Y", 3, 1),
        &["tune-on = \"val_acc\""],
    );
    assert_proposes(
        &table("method,dataset,seed,acc", "M,dT,S,Y", 3, 4),
        &["tasks = \"dataset\""],
    );
    assert_proposes(
        &table("model,repeat,fold,acc", "M,S,T,Y", 3, 4),
        &["folds = \"fold\"", "seed = \"repeat\""],
    );
}

#[test]
fn a_column_per_method_is_compared() {
    let rows = (1..9).map(|row| format!("d{row},{row}00,0.{row}7,0.{row}{}\n", row % 4));
    let text = format!(",n_samples,a,b\n{}", rows.collect::<String>());
    let keys = [
        "columns = \"{method}\"",
        "ignore = [\"n_samples\"]",
        "tasks = \"column 1\"",
        "unconfirmed",
    ];
    assert_proposes(&text, &keys);
    let folder = imported(&text);
    edit(&folder, CLAIM.0, CLAIM.1);
    confirm(&folder);
    assert_contains(&page(&folder), &["hold? Yes"]);
    let page = assert_proposes(
        "method,run_1,run_2\na,1,3\nb,5,7\n",
        &["columns = \"run_{seed}\"", "unconfirmed"],
    );
    assert_contains(&page, &["| a | 2 | 2.0 "]);
}

#[test]
fn the_values_of_a_column_decide_whether_it_is_a_method() {
    for method in [
        "N-BEATS",
        "TimeMixer",
        "MAE",
        "LR",
        "NB",
        "T5",
        "DATE",
        "Rank-SVM",
    ] {
        let rows = (1..9)
            .map(|row| format!("d{row},{row}0,0.{row}7,0.{row}5,0.00{row},0.{row}1,{row}2.5\n"));
        let text = format!(
            "dataset,classes,a,b,b_std,{method},time\n{}",
            rows.collect::<String>()
        );
        let page = assert_proposes(
            &text,
            &["ignore = [\"classes\", \"b_std\", \"time\"]", "unconfirmed"],
        );
        assert_contains(
            &page,
            &[
                &format!("| a | b | {method} |"),
                "not used: classes, b_std, time.",
            ],
        );
    }
}

#[test]
fn every_method_is_shown_and_columns_of_a_larger_scale_are_ignored() {
    let row = |row| {
        format!("d{row},0.{row}7,0.{row}5,0.{row}3,0.{row}1,0.000{row},{row}3.5,{row}0000.5\n")
    };
    let rows: String = (1..9).map(row).collect();
    let page = assert_proposes(
        &format!("file,a,b,c,d,poor,avg_event_len,span\n{rows}"),
        &[
            "ignore = [\"avg_event_len\", \"span\"]",
            "per method: a, b, c, d, poor (",
            "unconfirmed",
        ],
    );
    assert_contains(&page, &["| a | 1.00 |", "| poor | 5.00 |"]);
}

#[test]
fn a_cell_that_ran_out_of_memory_is_a_missing_run() {
    let page = assert_proposes(
        "method,Cora,Actor,products\nGCN,81.5,30.3,75.6\nOurs,84.1,35.2,OOM\n",
        &["columns = \"{task}\"", "unconfirmed"],
    );
    assert_contains(
        &page,
        &["| products | – | **75.6** |", "OOM for products (line 3)"],
    );
}

#[test]
fn a_column_that_describes_single_runs_is_no_setting() {
    let keys = ["axes = [\"method\"]"];
    assert_proposes(
        &table("method,seed,acc,param_norm", "M,S,Y,9YS", 5, 1),
        &keys,
    );
    for (header, row) in [
        ("method,seed,acc,remark", "M,S,Y,"),
        ("method,acc,remark", "M,Y,"),
    ] {
        let text = table(header, row, 5, 1).replacen(",\n", ",rerun after a crash\n", 1);
        assert_contains(
            &assert_proposes(&text, &keys),
            &["| a | 5 |", "not used: remark."],
        );
    }
}

#[test]
fn columns_beside_tasks_are_axes_only_if_they_tell_rows_apart() {
    assert_proposes(
        &table("method,acc,param_count", "M,Y,9YS", 5, 1),
        &["axes = [\"method\"]"],
    );
    let text = table("kind,dataset,method,acc", "kS,dST,M,Y", 2, 3);
    assert_proposes(&text, &["axes = [\"dataset\", \"method\"]"]);
    let text = table("dataset,horizon,Ours,TimesNet", "M,9S,Y,8S.5", 3, 1);
    assert_proposes(
        &text,
        &[
            "axes = [\"method\", \"dataset\", \"horizon\"]",
            "unconfirmed",
        ],
    );
    assert_proposes(
        &table("dataset,acc,kappa", "MS,Y,Y", 4, 1),
        &["metrics = { acc = \"higher\" }"],
    );
}

#[test]
fn each_task_takes_its_direction_from_a_column() {
    let rows = (1..13).map(|task| match task {
        1 | 2 => format!("auc,d{task},a,0.8\nauc,d{task},b,0.85\n"),
        _ => format!("rmse,d{task},a,{task}.9\nrmse,d{task},b,{task}.1\n"),
    });
    let text = format!("metric,dataset,method,score\n{}", rows.collect::<String>());
    let keys = [
        "axes = [\"dataset\", \"method\"]",
        "score = \"lower\"",
        "reversed.score = [\"d1\", \"d2\"]",
    ];
    assert_contains(
        &assert_proposes(&text, &keys),
        &["| b | 1.00 | 1", "| d1 ↑ | **0.85** | 0.80 |"],
    );
    let folder = imported(&text);
    edit(&folder, CLAIM.0, CLAIM.1);
    assert_contains(&page(&folder), &["hold? No", "better on 0 and worse on 12"]);
}

#[test]
fn differences_are_relative_only_between_scales_of_one_sign() {
    for (metric, value, scale) in [
        ("acc", "9T.S", "absolute"),
        ("error", "T.Se-1", "absolute"),
        ("loss", "1.SeT", "relative"),
        ("reward", "SeT", "absolute"),
    ] {
        let text = table(
            &format!("method,dataset,seed,{metric}"),
            &format!("M,dT,S,{value}"),
            3,
            4,
        );
        assert_proposes(&text, &[&format!("differences = \"{scale}\"")]);
    }
}

#[test]
fn the_exports_of_optuna_and_scikit_learn_need_no_reshaping() {
    let search = ",mean_fit_time,param_C,params,split0_test_score,split1_test_score,mean_test_score,std_test_score,rank_test_score\n\
        0,0.1,1,\"{'C': 1}\",0.5,0.7,0.6,0.1,2\n1,0.2,10,\"{'C': 10}\",0.8,0.9,0.85,0.05,1\n";
    let keys = [
        "axes = [\"param_C\"]",
        "folds = \"fold\"",
        "metrics = { test_score = \"higher\" }",
    ];
    assert_contains(&assert_proposes(search, &keys), &["0.85"]);
    let trials = ",number,value,datetime_start,duration,params_lr,params_opt,state\n\
        0,0,0.5,2024-01-01 10:00:00,0 days 00:00:01,0.1,a,COMPLETE\n\
        1,1,0.7,2024-01-01 10:00:01,0 days 00:00:02,0.2,b,COMPLETE\n\
        2,2,9.9,2024-01-01 10:00:03,0 days 00:00:01,0.3,a,PRUNED\n";
    let keys = [
        "axes = [\"params_opt\", \"params_lr\"]",
        "metrics = { value = \"higher\" }",
        "unconfirmed",
    ];
    assert_contains(&assert_proposes(trials, &keys), &["(line 4), PRUNED"]);
}

#[test]
fn no_manifest_is_written_for_a_table_that_cannot_be_imported() {
    for (text, problem) in [
        (
            "method,acc\na,91.2 ± 0.3\nb,90.1 ± 0.2\n",
            "line 2: `91.2 ± 0.3` in column `acc` is a mean ± standard deviation",
        ),
        (
            "# a\n# b\nmethod,acc\na,1\na,2\na,3\nb,4\nb,oom\n",
            "line 8: `oom`",
        ),
    ] {
        let folder = Folder::new();
        folder.write("runs.csv", text);
        assert_contains(
            &folder.run(&["new", "study", "--results", "runs.csv"]).2,
            &[problem],
        );
        assert!(!folder.path().join("study").exists());
    }
}

#[test]
fn the_manifest_runs_whatever_the_columns_are_called() {
    for header in [
        "outcome,seed,cell",
        "方法,seed,精度",
        "1st,seed,top-1 (%)",
        "\"a\nb\",seed,val.loss",
        "Loss,seed,loss",
        "{x},seed,smoke",
    ] {
        page(&imported(&table(header, "M,S,Y", 2, 1)));
    }
}
