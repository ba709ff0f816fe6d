//! Tests that the page is a function of its data files.

mod revisions;

use harness_performance::PerformanceError;
use harness_performance::estimates::{Estimate, Interval};
use harness_performance::history::{History, Point};
use harness_performance::instructions::Counts;
use harness_performance::notes::{NOT_MEASURED, Note};
use harness_performance::page::{Input, Report, render_folder};
use harness_performance::seconds::ExperimentSeconds;

fn about(seconds: f64) -> Interval {
    Interval {
        value: seconds,
        low: 0.99 * seconds,
        high: 1.01 * seconds,
    }
}

fn estimate(bench: &str, seconds: f64, elements: u64, work: &str) -> Estimate {
    Estimate {
        bench: bench.into(),
        elements,
        work: work.into(),
        mean: about(seconds),
        median: about(seconds),
    }
}

fn point(name: &str, cpu: &str) -> Point {
    Point {
        name: name.into(),
        saved: true,
        date: "2026-01-31".into(),
        revision: "0123456789".into(),
        toolchain: "rustc".into(),
        cpu: cpu.into(),
    }
}

fn render(input: &Input<'_>) -> Result<Report, PerformanceError> {
    let folder = harness_testkit::tempfile::tempdir().expect("a folder");
    render_folder(input, folder.path(), &[])
}

/// Joins all pages of a report.
fn all_text(report: &Report) -> String {
    let pages: Vec<&str> = report.files.iter().map(|(_, text)| text.as_str()).collect();
    pages.join("\n")
}

fn page(history: &History, notes: &[Note]) -> String {
    let page = render(&Input {
        history,
        instructions: &Counts::new(),
        notes,
        seconds: &[],
        peers: &[],
    });
    all_text(&page.expect("notes without mistakes"))
}

fn note(text: &str) -> [Note; 1] {
    [Note {
        path: "papers/toy/benches/notes.md".into(),
        text: text.into(),
    }]
}

#[test]
fn shares_are_of_the_limit_that_applies() {
    let mut history = History::default();
    let estimates = [
        estimate("machine/triad/small", 1e-6, 1000, "24 B"),
        estimate("machine/triad/large", 1e-2, 1_000_000, "24 B"),
        estimate(
            "machine/operations/multiply-add-f64",
            1e-6,
            40_000,
            "1 flop",
        ),
        estimate("machine/functions/exp", 1e-6, 1000, "1 value"),
        // 12 kB in 1 µs against a limit of 24 GB/s; 12 MB in 10 ms against 2.4 GB/s.
        estimate("toy/copy/near", 1e-6, 1500, "8 B"),
        estimate("toy/copy/far", 1e-2, 1_500_000, "8 B"),
        estimate("toy/sums", 1e-6, 5000, "2 flop"),
        estimate("toy/exponentials", 4e-6, 1000, "1 exp"),
        estimate("toy/other", 1.0, 0, ""),
    ];
    history.add(&point("first", "cpu"), &estimates);
    let page = page(&history, &[]);
    for row in [
        "| copy/near | 1.00 µs | 990 ns–1.01 µs | 0.667 ns | 12.0 GB/s | 50 % |",
        "| copy/far | 10.0 ms | 9.90 ms–10.1 ms | 6.67 ns | 1.20 GB/s | 50 % |",
        "| sums | 1.00 µs | 990 ns–1.01 µs | 0.200 ns | 10.0 Gflop/s | 25 % |",
        "| exponentials | 4.00 µs | 3.96 µs–4.04 µs | 4.00 ns | 250 Mexp/s |  |",
        "| other | 1.00 s | 990 ms–1.01 s |  |  |  |",
    ] {
        assert!(page.contains(row), "{row}\n{page}");
    }
}

#[test]
fn only_points_of_one_processor_are_compared() {
    let mut history = History::default();
    history.add(&point("old", "slow"), &[estimate("toy/a", 2.0, 0, "")]);
    history.add(&point("new", "fast"), &[estimate("toy/a", 1.0, 0, "")]);
    let text = page(&history, &[]);
    assert!(!text.contains("Changes are against"), "{text}");
    assert!(!text.contains("-50.0 %"), "{text}");
    history.add(&point("newest", "slow"), &[estimate("toy/a", 1.0, 0, "")]);
    let text = page(&history, &[]);
    assert!(text.contains("| -50.0 % |"), "{text}");
    assert!(text.contains("against `old`"), "{text}");
}

#[test]
fn notes_are_filled_with_what_was_measured() {
    let mut history = History::default();
    let estimates = [
        estimate("toy/a", 3e-6, 1000, ""),
        estimate("toy/b", 1e-6, 0, ""),
    ];
    history.add(&point("first", "cpu"), &estimates);
    let text = r#"{{ time("toy/a") }}, {{ per_element("toy/a") }}, {{ ratio("toy/a", "toy/b") }}"#;
    assert!(page(&history, &note(text)).contains("3.00 µs, 3.00 ns, 3.00"));
    let text = r#"{{ time("toy/a") }}; 7 s {{ measured("2026-01-02", "abc") }}"#;
    let dated = page(&history, &note(text));
    assert!(dated.contains("7 s on 2026-01-02 at `abc`"), "{dated}");
    let own = "Benchmarks measured on 2026-01-31 at `0123456789`.";
    assert!(dated.contains(own), "{dated}");
    let unknown = page(&history, &note(r#"{{ time("toy/c") }}"#));
    assert!(unknown.contains(NOT_MEASURED), "{unknown}");
}

#[test]
fn a_broken_note_is_named_with_its_line() {
    let mut history = History::default();
    history.add(&point("first", "cpu"), &[estimate("toy/a", 1.0, 0, "")]);
    let error = render(&Input {
        history: &history,
        instructions: &Counts::new(),
        notes: &note("fine\n{{ tme(\"toy/a\") }}\n"),
        seconds: &[],
        peers: &[],
    });
    let message = error.expect_err("an unknown function").to_string();
    assert!(
        message.contains("papers/toy/benches/notes.md: line 2"),
        "{message}"
    );
    assert!(message.contains("tme"), "{message}");
}

#[test]
fn every_figure_has_the_day_and_the_commit_of_its_measurement() {
    let mut history = History::default();
    let of_a = estimate("toy/a", 1.0, 0, "");
    let both = [of_a.clone(), estimate("toy/b", 1.0, 0, "")];
    history.add(&point("first", "cpu"), &both);
    let later = Point {
        date: "2026-02-01".into(),
        revision: "abc".into(),
        ..point("second", "cpu")
    };
    history.add(&later, &[of_a]);
    let seconds = ExperimentSeconds {
        paper: "mine".into(),
        experiment: "one".into(),
        seconds: 90.0,
        date: "2026-01-02".into(),
        revision: "def".into(),
        cpu: "cpu".into(),
    };
    let page = render(&Input {
        history: &history,
        instructions: &Counts::new(),
        notes: &[],
        seconds: &[seconds],
        peers: &[],
    });
    let report = page.expect("no notes");
    let text = all_text(&report);
    // `a` was measured again, `b` was not.
    for (date, row) in [
        ("Measured on 2026-01-31 at `0123456789`.", "| b | 1.00 s"),
        ("Measured on 2026-02-01 at `abc`.", "| a | 1.00 s"),
    ] {
        let table = text.split_once(date).map_or("", |(_, below)| below);
        assert_eq!(
            table.lines().nth(4).map(|line| &line[..row.len()]),
            Some(row),
            "{text}"
        );
    }
    assert!(
        text.contains("| mine | 90.0 s |") && text.contains("On cpu, at `def` (2026-01-02):"),
        "{text}"
    );
    let about: Vec<(&str, &str)> = report
        .origins
        .iter()
        .map(|(about, origin)| (about.as_str(), origin.revision.as_str()))
        .collect();
    assert_eq!(
        about,
        [("mine", "def"), ("toy", "0123456789"), ("toy", "abc")]
    );
}

#[test]
fn saving_one_benchmark_removes_no_other() {
    let mut history = History::default();
    let all = ["toy/a", "toy/b", "toy/c"].map(|bench| estimate(bench, 4.0, 0, ""));
    history.add(&point("release", "server"), &all);
    for (name, cpu, seconds) in [
        ("x", "server", 2.0),
        ("y", "server", 1.0),
        ("z", "laptop", 8.0),
    ] {
        history.add(&point(name, cpu), &[estimate("toy/a", seconds, 0, "")]);
        let text = page(&history, &note(r#"<{{ ratio("toy/b", "toy/a") }}>"#));
        assert!(
            text.contains("| b | 4.00 s") && text.contains("| c | 4.00 s"),
            "{text}"
        );
        assert!(text.contains(&format!("| a | {seconds:.2} s")), "{text}");
        assert_eq!(text.contains(", on laptop."), cpu == "laptop", "{text}");
        // The note never divides times of different processors.
        let ratio = if name == "x" { "<2.00>" } else { "<4.00>" };
        assert!(text.contains(ratio), "{text}");
    }
    history.add(
        &point("later", "server"),
        &[estimate("toy/b", 5.0, 0, ""), estimate("toy/c", 8.0, 2, "")],
    );
    let text = page(&history, &[]);
    assert!(
        text.contains("| +25.0 % |") && text.contains("against `release`"),
        "{text}"
    );
    assert!(
        text.contains("| workload changed |") && !text.contains("+100"),
        "{text}"
    );
}
