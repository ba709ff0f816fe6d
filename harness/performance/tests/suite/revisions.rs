use harness_performance::PerformanceError;
use harness_performance::chart::Chart;
use harness_performance::history::History;
use harness_performance::instructions::Counts;
use harness_performance::page::{Input, Report, render_folder};
use harness_performance::peers::PeerTime;
use harness_performance::revisions::{REVISIONS_FILE, render};
use harness_testkit::near;

const TABLE: &str = "bench,date,revision,seconds,ratio,low,high,rounds,cpu
toy/a < b/1,2026-01-30,ffff,0.004,4,2,4,8,Toy
toy/a < b/1,2026-01-31,0000,0.001,1,1,1,8,Toy
toy/new,2026-01-31,0000,2,1,1,1,8,Toy
";

fn files(table: &str) -> Result<Vec<(String, String)>, PerformanceError> {
    let folder = harness_testkit::tempfile::tempdir().expect("a folder");
    std::fs::write(folder.path().join(REVISIONS_FILE), table).expect("a file");
    render(folder.path())
}

/// The time doubles and then falls by a fifth. The benchmark `resized` changes its workload in between.
const CHANGES: &str = "bench,date,revision,seconds,change,change_low,change_high,rounds,cpu,version
toy/a,2026-01-29,aaaaaaaaaa,7,,,,8,Old,0.1
toy/resized,2026-01-29,aaaaaaaaaa,1,,,,8,Old,0.1
toy/a,2026-01-30,bbbbbbbbbb,2,2,1.6,2.5,8,Toy,0.1
toy/resized,2026-01-30,bbbbbbbbbb,9,,,,8,Toy,0.1
toy/a,2026-01-31,cccccccccc,1.6,0.8,0.8,0.8,8,Toy,0.2
toy/resized,2026-01-31,cccccccccc,9,1,1,1,8,Toy,0.2
toy/forms/fast,2026-01-31,cccccccccc,1,,,,8,Toy,0.2
toy/forms/plain,2026-01-31,cccccccccc,4,,,,8,Toy,0.2
";

fn heights(chart: &Chart, line: usize) -> Vec<f64> {
    chart.lines[line]
        .1
        .iter()
        .map(|(_, ratio)| ratio[0])
        .collect()
}

fn report(table: &str, core: &[&str]) -> Report {
    let folder = harness_testkit::tempfile::tempdir().expect("a folder");
    let write = |name, text| std::fs::write(folder.path().join(name), text).expect("a file");
    write(REVISIONS_FILE, table);
    let input = Input {
        history: &History::default(),
        instructions: &Counts::new(),
        notes: &[],
        seconds: &[],
        peers: &[],
    };
    render_folder(&input, folder.path(), core).expect("valid files")
}

#[test]
fn a_table_of_an_earlier_release_keeps_its_intervals() {
    let page = &files(TABLE).expect("a valid table")[0].1;
    let rows = "| a &lt; b/1 | 1.00 ms | 0.25× [0.18, 0.35] |\n| new | 2.00 s | – |";
    assert!(page.contains(rows), "{page}");
}

#[test]
fn a_slowdown_is_above_1_at_the_revision_that_has_it() {
    let page = &files(CHANGES).expect("a valid table")[0].1;
    for row in [
        "| bbbbbbb | 2.00× [1.60, 2.50] |",
        "| a | 1.60 s | 0.80× [0.80, 0.80] |",
    ] {
        assert!(page.contains(row), "{row}: {page}");
    }
    let [chart] = &report(CHANGES, &[]).charts[..] else {
        panic!("one paper has one chart")
    };
    assert_eq!(chart.revisions, ["aaaaaaa", "bbbbbbb", "0.2"]);
    assert!(chart.y_label.contains("relative to bbbbbbb"));
    near(&heights(chart, 0), &[0.5, 1.0, 0.8], 1e-12);
    assert_eq!(chart.lines.len(), 2, "`forms` has only one point");
}

#[test]
fn a_regression_is_listed_with_its_commits() {
    let files = report(CHANGES, &[]).files;
    let (_, page) = files
        .iter()
        .find(|(name, _)| *name == "regressions.md")
        .expect("a page");
    let row = "| toy/a | 0.2 (2026-01-30) | 1.00 s | 2.00 s | 2.00× [1.60, 2.50] | `aaaaaaaaaa..bbbbbbbbbb` | 1.60× | Toy |";
    assert!(page.contains(row) && !page.contains("resized"), "{page}");
}

#[test]
fn the_front_page_names_the_timed_revision() {
    let page = &report(CHANGES, &[]).files[0].1;
    let row = "| 0.25× | 0.89× [0.89, 0.89] since bbbbbbb | No |\n";
    assert!(
        page.contains(row) && page.contains("timed at `0.2` (toy)"),
        "{page}"
    );
}

#[test]
fn a_change_refers_to_the_revision_that_it_was_measured_against() {
    // `bbbb` was rebased into `cccc`. Then the repository was squashed into `dddd`.
    let table =
        "bench,date,revision,seconds,change,change_low,change_high,rounds,cpu,version,previous
toy/a,2026-01-28,aaaa,1,,,,6,Toy,0.1,
toy/a,2026-01-29,bbbb,2,2,2,2,6,Toy,,aaaa
toy/a,2026-01-30,cccc,3,3,3,3,6,Toy,0.2,aaaa
toy/a,2026-01-31,dddd,3,,,,1,Toy,,
";
    let page = &files(table).expect("a valid table")[0].1;
    assert!(
        page.contains("| 0.2 | 3.00× [3.00, 3.00] against 0.1 |\n| dddd | – |"),
        "{page}"
    );
    let Report { files, charts, .. } = report(table, &["toy"]);
    assert!(files.iter().any(|(_, page)| page.contains("`aaaa..cccc`")));
    near(&heights(&charts[0], 1), &[1.0 / 3.0, 2.0 / 3.0, 1.0], 1e-12);
    near(&heights(&charts[1], 0), &[1.0 / 3.0, 1.0], 1e-12);
}

#[test]
fn an_invalid_row_is_refused_with_its_line() {
    for row in [
        "new,2026-01-31,0000,2,1",
        "../new,2026-01-31,0000,2,1",
        "toy/new,2026-01-31,0000,2,NaN",
    ] {
        let error = files(&TABLE.replace("toy/new,2026-01-31,0000,2,1", row)).expect_err(row);
        assert!(error.to_string().contains("line 4"), "{error}");
    }
}

#[test]
fn the_front_page_opens_with_the_core_papers_and_links_each_slowdown() {
    let table = "bench,date,revision,seconds,ratio,low,high,rounds,cpu,version
toy/a,2026-01-30,ffff,1,0.5,0.4,0.6,8,Toy,1.0.0
toy/noisy,2026-01-30,ffff,1,0.5,0.2,1.1,8,Toy,1.0.0
calm/a,2026-01-30,ffff,1,4,3,5,8,Toy,1.0.0
toy/a,2026-01-31,0000,2,1,1,1,8,Toy,1.1.0
toy/noisy,2026-01-31,0000,2,1,1,1,8,Toy,1.1.0
calm/a,2026-01-31,0000,2,1,1,1,8,Toy,1.1.0
vague/a,2026-01-30,ffff,1,1,0.5,2,8,Toy,1.0.0
vague/a,2026-01-31,0000,1,1,1,1,8,Toy,1.1.0
";
    let folder = harness_testkit::tempfile::tempdir().expect("a folder");
    let write = |name, text| std::fs::write(folder.path().join(name), text).expect("a file");
    write(REVISIONS_FILE, table);
    write("slowdowns.csv", "what,link\nSlow start,build.md\n");
    let peer = |peer: &str, peer_seconds| PeerTime {
        paper: "toy".into(),
        experiment: "one".into(),
        peer: peer.into(),
        seconds: 3.0,
        peer_seconds,
        date: "2026-01-31".into(),
        revision: "0000".into(),
        cpu: "Toy".into(),
        low: None,
        high: None,
        start_up_seconds: None,
    };
    let input = Input {
        history: &History::default(),
        instructions: &Counts::new(),
        notes: &[],
        seconds: &[],
        peers: &[
            peer("numba", 6.0),
            PeerTime {
                low: Some(1.4),
                high: Some(1.6),
                start_up_seconds: Some(1.0),
                ..peer("JAX", 2.0)
            },
            PeerTime {
                low: Some(0.9),
                high: Some(1.6),
                ..peer("SciPy", 2.5)
            },
            PeerTime {
                cpu: "Other".into(),
                ..peer("numba", 12.0)
            },
        ],
    };
    let report =
        render_folder(&input, folder.path(), &["toy", "calm", "new"]).expect("valid files");
    let page = &report.files[0].1;
    for part in [
        "| – | 1.50× [1.40, 1.60] | – | 2.00× [1.18, 3.39] since 1.0.0 | [**Yes**](regressions.md#toy), in 1 of 2 benchmarks |",
        "| – | – | – | 0.25× [0.19, 0.32] since 1.0.0 | No |",
        "| toy | – | 0.25× | – | – | not measured |",
        "| new | – | – | – | – | not measured |",
        "| Undecided in 1 of 1 benchmarks |",
        "## Where it is slow\n\n- Slow start ([details](build.md))",
        "`one` is slower than JAX",
        "`one` is only about as fast as SciPy",
    ] {
        assert!(page.contains(part), "{part}: {page}");
    }
    assert!(
        !page.contains("toy/noisy") && !page.contains("than numba"),
        "{page}"
    );

    let with_start_up = "| 1.50× [1.40, 1.60] | 4.00 s, or 2.00× | JAX |";
    let mut pages = report.files.iter().map(|(_, page)| page);
    assert!(pages.any(|page| page.contains(with_start_up)));
}

#[test]
fn the_front_page_names_only_the_oldest_baseline() {
    let table = "bench,date,revision,seconds,rounds,cpu,version,baseline,since,since_low,since_high
toy/old,2026-01-29,ffff,1,6,Toy,0.1,,,,
toy/new,2026-01-30,bbbb,1,6,Toy,,,,,
toy/new,2026-01-31,cccc,1,6,Toy,,bbbb,1,1,1
toy/added,2026-01-31,cccc,1,6,Toy,,dddd,1,1,1
toy/old,2026-01-31,cccc,1,6,Toy,,ffff,1,1,1
";
    let page = &report(table, &[]).files[0].1;
    assert!(page.contains("] since 0.1 | No |"), "{page}");
}

#[test]
fn the_answer_refers_to_the_baseline_and_the_chart_has_every_paper() {
    // Neither step of `toy` exceeds 10 %. The other paper was timed alone, on another processor.
    let table = "bench,date,revision,seconds,change,change_low,change_high,rounds,cpu,version,baseline,since,since_low,since_high
toy/a,2026-01-29,aaaaaaaaaa,1,,,,6,Toy,0.1,,,,
toy/a,2026-01-30,bbbbbbbbbb,1.08,1.08,1.07,1.09,6,Toy,,,,,
toy/a,2026-01-31,cccccccccc,1.2,1.08,1.07,1.09,6,Toy,,aaaaaaaaaa,1.2,1.15,1.25
alone/a,2026-01-29,aaaaaaaaaa,1,,,,6,Other,0.1,,,,
alone/a,2026-01-30,dddddddddd,1,1,1,1,0,Other,,aaaaaaaaaa,1,1,1
";
    let Report { files, charts, .. } = report(table, &["toy", "alone"]);
    let (ours, other) = files[0].1.split_once("on Other").expect("two tables");
    assert!(ours.contains("1.20× [1.15, 1.25] since 0.1 | [**Yes**]") && other.contains("[alone]"));
    let range = "`aaaaaaaaaa..cccccccccc`";
    assert!(
        files
            .iter()
            .any(|(name, page)| *name == "regressions.md" && page.contains(range))
    );
    let overview = charts.last().expect("a chart");
    assert_eq!(overview.revisions, ["0.1", "dev"]);
    let lengths: Vec<_> = overview.lines.iter().map(|(_, line)| line.len()).collect();
    assert_eq!(lengths, [2, 2]);
}

#[test]
fn a_slowdown_is_listed_once_and_not_with_later_commits() {
    let table = "bench,date,revision,seconds,change,change_low,change_high,rounds,cpu,version,baseline,since,since_low,since_high
toy/a,2026-01-29,aaaa,1,,,,6,Toy,0.1,,,,
toy/a,2026-01-30,bbbb,2,2,2,2,6,Toy,,,,,
toy/a,2026-01-31,cccc,2,1,1,1,6,Toy,,aaaa,2,2,2
";
    let files = report(table, &[]).files;
    let (_, page) = files
        .iter()
        .find(|(name, _)| *name == "regressions.md")
        .expect("a page");
    assert_eq!(page.matches("toy/a").count(), 1, "{page}");
    assert!(page.contains("`aaaa..bbbb`"), "{page}");
}

#[test]
fn papers_may_be_timed_for_one_release_at_different_commits() {
    let table = "bench,date,revision,seconds,change,change_low,change_high,rounds,cpu,version
early/a,2026-01-29,aaaa,1,,,,6,Toy,0.1
early/a,2026-01-30,bbbb,1,1,1,1,6,Toy,0.2
late/a,2026-01-29,aaaa,1,,,,6,Toy,0.1
late/a,2026-01-31,cccc,1,1,1,1,6,Toy,0.2
";
    let Report { files, charts, .. } = report(table, &["early", "late"]);
    let page = &files[0].1;
    assert!(page.contains("last timed at `0.2` (early, late)"), "{page}");
    let overview = charts.last().expect("a chart");
    assert_eq!(overview.revisions, ["0.1", "0.2"]);
    let lengths: Vec<_> = overview.lines.iter().map(|(_, line)| line.len()).collect();
    assert_eq!(lengths, [2, 2]);
}

#[test]
fn versions_sort_by_number() {
    // Both releases have the same date, and no paper links them.
    let table = "bench,date,revision,seconds,rounds,cpu,version
new/a,2026-01-31,aaaa,1,6,Toy,0.10.0
old/a,2026-01-31,bbbb,1,6,Toy,0.9.0
";
    for core in [["new", "old"], ["old", "new"]] {
        let Report { files, charts, .. } = report(table, &core);
        let page = &files[0].1;
        assert!(page.contains("`0.9.0` (old) and `0.10.0` (new)."), "{page}");
        let overview = charts.last().expect("a chart");
        assert_eq!(overview.revisions, ["0.9.0", "0.10.0"]);
    }
}

#[test]
fn the_table_of_revisions_has_the_last_two_releases_and_at_most_ten_rows() {
    let listed = |versions: &[&str]| -> Vec<String> {
        let mut lines = vec!["bench,date,revision,seconds,rounds,cpu,version".to_owned()];
        for (index, version) in versions.iter().enumerate() {
            lines.push(format!("toy/a,2026-01-31,c{index},1,6,Toy,{version}"));
        }
        let page = &files(&lines.join("\n")).expect("a valid table")[0].1;
        let rows = page.lines().skip_while(|line| !line.starts_with("| :--"));
        let labels = rows.skip(1).map_while(|line| line.split(' ').nth(1));
        labels.map(str::to_owned).collect()
    };
    assert_eq!(
        listed(&["0.8.0", "", "0.9.0", "", "0.10.0", ""]),
        ["0.9.0", "c3", "0.10.0", "c5"]
    );
    let commits = listed(&[""; 12]);
    assert_eq!((commits.len(), commits[0].as_str()), (10, "c2"));
}

#[test]
fn an_accepted_slowdown_stays_listed_and_a_fixed_one_is_folded() {
    let table = "bench,date,revision,seconds,change,change_low,change_high,rounds,cpu,version,baseline,since,since_low,since_high
toy/kept,2026-01-29,aaaa,1,,,,6,Toy,,,,,
toy/fixed,2026-01-29,aaaa,1,,,,6,Toy,,,,,
toy/kept,2026-01-30,bbbb,2,2,2,2,6,Toy,,,,,
toy/fixed,2026-01-30,bbbb,2,2,2,2,6,Toy,,,,,
toy/kept,2026-01-31,cccc,2,1,1,1,6,Toy,,cccc,1,1,1
toy/fixed,2026-01-31,cccc,1,0.5,0.5,0.5,6,Toy,,cccc,1,1,1
";
    let files = report(table, &[]).files;
    let front = &files[0].1;
    assert!(
        front.contains("| – | [Accepted](regressions.md#toy)"),
        "{front}"
    );
    let (_, page) = files
        .iter()
        .find(|(name, _)| *name == "regressions.md")
        .expect("a page");
    let (open, folded) = page.split_once("<details>").expect("a folded table");
    assert!(
        open.contains("toy/kept") && !open.contains("toy/fixed"),
        "{page}"
    );
    assert!(
        folded.contains("toy/fixed") && !folded.contains("toy/kept"),
        "{page}"
    );
}
