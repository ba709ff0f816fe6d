use harness_performance::PerformanceError;
use harness_performance::history::History;
use harness_performance::instructions::Counts;
use harness_performance::page::{Input, render_folder};
use harness_performance::peers::PeerTime;
use harness_performance::revisions::{REVISIONS_FILE, render};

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

#[test]
fn each_paper_has_a_table_and_a_chart_in_the_order_of_the_revisions() {
    let files = files(TABLE).expect("a valid table");
    let [(_, page), (name, chart)] = &files[..] else {
        panic!("{files:?}")
    };
    assert!(page.contains(&format!("]({name})")), "{page}");
    assert!(
        page.contains("| 4.00× [2.00, 4.00] | 1.00 ms |\n| new | – | 2.00 s |"),
        "{page}"
    );
    // The axis runs from 0.8 to 4, at 90.4 pixels per doubling.
    for part in ["80,40 440,221", "M80 130L80 40", "a &lt; b (1 case)"] {
        assert!(chart.contains(part), "{part}: {chart}");
    }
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
    };
    let input = Input {
        history: &History::default(),
        instructions: &Counts::new(),
        notes: &[],
        seconds: &[],
        peers: &[peer("numba", 6.0), peer("JAX", 2.0)],
        bar: 0.1,
    };
    let report =
        render_folder(&input, folder.path(), &["toy", "calm", "new"]).expect("valid files");
    let page = &report.files[0].1;
    for part in [
        "| Time in 1.1.0 ÷ time in 1.0.0 |",
        "| – | 1.50× | 2.00× | **Yes**, in 1 of 2 benchmarks |",
        "| – | – | 0.25× | No |",
        "| new | – | – | – | not measured |",
        "- Slow start ([details](build.md))",
        "`a` is slower than in 1.0.0 ([details](history.md#toy))",
        "`one` is slower than JAX",
    ] {
        assert!(page.contains(part), "{part}: {page}");
    }
    assert!(
        !page.contains("noisy") && !page.contains("than numba"),
        "{page}"
    );
}
