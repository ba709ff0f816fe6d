use harness_performance::PerformanceError;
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
    // The axis runs from ½ to 4, at 70 pixels per doubling.
    for part in ["70,40 430,180", "M70 110L70 40", "a &lt; b (1 case)"] {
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
