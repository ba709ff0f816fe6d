//! Studies of logs: a file per run, `TensorBoard`'s events and curves with empty cells.

use std::fs;

use super::{CLAIM, RUN, assert_contains, edit, page, read, study};
use crate::own_programs::Folder;

/// `val/loss` is 0.5 at step 1 and 0.25 at step 2, as `TensorBoard`'s own `RecordWriter` encodes it.
const EVENTS: &str = "0f000000000000006d532b091a0d627261696e2e4576656e743a32fc985129\
    1500000000000000d6ab6b2b10012a110a0f0a0876616c2f6c6f7373150000003f0899c138\
    1500000000000000d6ab6b2b10022a110a0f0a0876616c2f6c6f7373150000803ec0f9c6f6";
/// `purge_step=2`.
const PURGE: &str = "06000000000000007369d53710023a020801c44b9a6b";
/// `val/loss` is 0.75 at step 1.
const RERUN: &str = "1500000000000000d6ab6b2b10012a110a0f0a0876616c2f6c6f7373150000403ff73ababc";
/// At step 0, `hparam/test_acc` is 0.875 and `val/loss` is 0.125. `samples` is an image.
const HPARAMS: &str = "\
    3a000000000000001295eae22a380a160a0f68706172616d2f746573745f616363150000603f0a0f\
    0a0876616c2f6c6f7373150000003e0a0d0a0773616d706c657322020801769ab01c";

fn decoded(text: &str) -> Vec<u8> {
    let byte = |index| u8::from_str_radix(&text[index..index + 2], 16).expect("hexadecimal");
    (0..text.len()).step_by(2).map(byte).collect()
}

fn write(folder: &Folder, name: &str, bytes: &[u8]) {
    let path = folder.path().join(name);
    fs::create_dir_all(path.parent().expect("a parent")).expect("a folder");
    fs::write(path, bytes).expect("written");
}

fn empty_folder() -> Folder {
    let folder = Folder::new();
    fs::remove_file(folder.path().join("paper.toml")).expect("a manifest");
    folder
}

#[test]
fn a_pattern_reads_a_file_per_run_and_names_damaged_ones() {
    let folder = empty_folder();
    for (method, level) in [("a", 1), ("b", 5)] {
        for seed in 0..3 {
            let text = format!("epoch,loss\n1,9\n2,{level}.{}\n", seed * level % 7);
            write(
                &folder,
                &format!("logs/{method}/seed-{seed}/metrics.csv"),
                text.as_bytes(),
            );
        }
    }
    let new = |results| folder.run(&["new", "study", "--results", results]).2;
    assert_contains(
        &new("logs"),
        &["give a pattern", "logs/a/seed-0/metrics.csv"],
    );
    assert_contains(
        &new("logs/*/s{seed}.csv"),
        &["nothing matches `s{seed}.csv`; there is logs/a/seed-0"],
    );
    new("logs/{method}/seed-{seed}/*.csv");
    edit(&folder, CLAIM.0, CLAIM.1);
    assert_contains(
        &page(&folder),
        &["hold? Yes", "| a | 3 | 1.1", "paired by seed"],
    );
    folder.write("logs/a/seed-0/metrics.csv", "loss,epoch\n9,1\n1.3,2\n");
    assert_contains(&page(&folder), &["| a | 3 | 1.2"]);
    folder.write("logs/a/seed-1/metrics.csv", "epoch,loss\n1,9\n2");
    folder.write("logs/b/seed-2/metrics.csv", "");
    assert_contains(
        &folder.run(&RUN).2,
        &[
            "2 of 6",
            "a/seed-1/metrics.csv: line 3",
            "b/seed-2/metrics.csv: there are no rows",
        ],
    );
}

#[test]
fn event_files_are_read_and_their_damage_is_named() {
    let mut bytes = decoded(EVENTS);
    let folder = empty_folder();
    write(&folder, "tb/a_0/events.out.tfevents.1", &bytes);
    write(
        &folder,
        "tb/b_0/tb/events.out.tfevents.1",
        &bytes[..bytes.len() - 9],
    );
    folder.succeed(&["new", "study", "--results", "tb/{method}_{seed}"]);
    assert_contains(
        &read(&folder, "study/paper.toml"),
        &["step = \"step\"", "\"val/loss\" = \"lower\""],
    );
    assert_contains(
        &page(&folder),
        &["| a | 1 | 0.25", "| b | 1 | 0.5", "truncated after step 1"],
    );
    bytes[60] ^= 1;
    write(&folder, "tb/a_0/events.out.tfevents.1", &bytes);
    assert_contains(
        &folder.run(&RUN).2,
        &["a_0/events.out.tfevents.1: the event at byte 31 is damaged"],
    );
}

/// `reproduce/benchmarks/tasks/events.py` compares random restarts with `TensorBoard`'s own readers.
#[test]
fn a_restart_discards_the_earlier_attempt() {
    let folder = empty_folder();
    for (file, events) in [
        ("purged/events.out.tfevents.1", EVENTS),
        ("purged/events.out.tfevents.2", PURGE),
        ("rerun/events.out.tfevents.1", EVENTS),
        ("rerun/events.out.tfevents.2", RERUN),
        ("versions/version_9/events.out.tfevents.1", EVENTS),
        ("versions/version_10/events.out.tfevents.2", RERUN),
        (
            "zeros/events.out.tfevents.1",
            &format!("{EVENTS}{}", "00".repeat(50)),
        ),
    ] {
        write(&folder, &format!("tb/{file}"), &decoded(events));
    }
    folder.succeed(&["new", "study", "--results", "tb/{method}"]);
    assert_contains(
        &page(&folder),
        &[
            "| purged | 1 | 0.5",
            "| rerun | 1 | 0.75",
            "| versions | 1 | 0.75",
            "| zeros | 1 | 0.25",
            "discarded from step 2 on",
        ],
    );
}

#[test]
fn the_results_of_add_hparams_form_one_metric_and_leave_curves_alone() {
    let folder = empty_folder();
    for (seed, time) in [(0, "1700000050.25"), (1, "1700000150.5")] {
        write(
            &folder,
            &format!("tb/a_{seed}/events.out.tfevents.1"),
            &decoded(EVENTS),
        );
        write(
            &folder,
            &format!("tb/a_{seed}/{time}/events.out.tfevents.2"),
            &decoded(HPARAMS),
        );
    }
    folder.succeed(&["new", "study", "--results", "tb/{method}_{seed}"]);
    edit(&folder, ", \"final/val/loss\" = \"lower\"", "");
    assert_contains(
        &page(&folder),
        &[
            "| 2 | 0.8750 | 0.2500 |",
            "not used: final/val/loss, samples,",
        ],
    );
}

#[test]
fn a_file_with_fewer_columns_of_seeds_lacks_no_runs() {
    let folder = empty_folder();
    for (method, level, seeds) in [("a", 90, 3), ("b", 80, 10), ("c", 70, 10)] {
        let row = |first: String, cell: &dyn Fn(usize) -> String| {
            format!(
                "{first},{}\n",
                (0..seeds).map(cell).collect::<Vec<_>>().join(",")
            )
        };
        let mut text = row("folds:".to_owned(), &|seed| seed.to_string());
        text.extend((0..8).map(|task| {
            row(format!("d{task}"), &|seed| {
                format!("{level}.{}", (seed + task * level) % 9)
            })
        }));
        write(&folder, &format!("all/{method}.csv"), text.as_bytes());
    }
    folder.succeed(&["new", "study", "--results", "all/{method}.csv"]);
    edit(&folder, CLAIM.0, CLAIM.1);
    super::confirm(&folder);
    let page = page(&folder);
    assert_contains(
        &page,
        &["hold? Yes", "| task | a | b | c |", "Mean of 3 to 10 runs"],
    );
    assert!(!page.to_lowercase().contains("missing"), "{page}");
}

#[test]
fn empty_cells_are_a_divergence_only_where_the_metric_is_due() {
    let curves = [
        ("dense", "4,3,2,1,1"),
        ("sparse", ",3,,2,"),
        ("blank", "4,0.1,,,"),
        ("late", "4,3,2,0.1,"),
    ];
    let mut text = "method,epoch,loss\n".to_owned();
    for (method, values) in curves {
        text.extend(
            (1..)
                .zip(values.split(','))
                .map(|(epoch, value)| format!("{method},{epoch},{value}\n")),
        );
    }
    let page = page(&study(
        &[("runs.csv", &text)],
        &["--results", "runs.csv"],
        &[],
    ));
    assert_contains(
        &page,
        &[
            "| sparse | 1 | 2",
            "| blank | 1 | diverged",
            "| late | 1 | diverged",
        ],
    );
}

#[test]
fn a_monitor_file_starts_with_a_comment() {
    let text = "#{\"t_start\": 1.5, \"env_id\": \"Toy-v0\"}\nr,l,t\n13.0,13,0.5\n16.0,16,1.0\n";
    let page = page(&study(
        &[("runs.csv", text)],
        &["--results", "runs.csv"],
        &[],
    ));
    assert_contains(&page, &["r (higher is better)"]);
}
