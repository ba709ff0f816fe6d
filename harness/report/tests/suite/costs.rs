//! Figures against a recorded cost that differs between the runs.

use std::collections::BTreeMap;

use harness_core::manifest::parse;
use harness_core::run::{Curve, Outcome, Records, Run};
use harness_core::{RunTable, grid};
use harness_report::{Context, Files, Origin, PaperReport, Report, ReportKind, Results};
use harness_testkit::tempfile::tempdir;
use harness_tools::svg::assert_legible;

use crate::synthetic::SIZE;

const MANIFEST: &str = r#"schema = 2
paper = { slug = "meters", title = "Meters" }
worker = { command = ["meter"], sources = "meter" }

[[experiment]]
name = "fit"
axes = { steps = 3 }
replicates = 5
record = { every = 1 }
metrics = { error = "error", energy = "energy (J)" }
figures = [{ id = "cost", title = "Cost", x = "energy", x-scale = "linear", y = "error" }]
"#;

/// Returns the report and its files, if a step of replicate r costs 10 + `slope` · (r − 2).
fn measured(slope: f64) -> (Report, Files) {
    let manifest = parse("paper.toml", MANIFEST).unwrap_or_else(|problems| panic!("{problems}"));
    let runs = grid::cells(&manifest, SIZE).into_iter().map(|cell| {
        let cost = 10.0 + slope * (f64::from(cell.replicate) - 2.0);
        let curve = |values: [f64; 3]| Curve {
            steps: vec![1, 2, 3],
            values: values.to_vec(),
        };
        let curves = BTreeMap::from([
            ("error".to_owned(), curve([8.0, 4.0, 2.0])),
            ("energy".to_owned(), curve([cost, 2.0 * cost, 3.0 * cost])),
        ]);
        Run {
            cell,
            outcome: Outcome::Done,
            records: Records {
                curves,
                ..Records::default()
            },
        }
    });
    let runs = RunTable::new(runs.collect());
    let context = Context::default();
    let results = Results::measure(&manifest, &PaperReport, &[], SIZE, &runs, &context);
    let mut files = results
        .render(&PaperReport, &Origin::committed("meters", SIZE), None)
        .expect("the templates fit");
    files.extend(PaperReport.latex(&results, "").files());
    (results.report, files)
}

fn text(files: &Files, name: &str) -> String {
    String::from_utf8_lossy(&files[name]).into_owned()
}

#[test]
fn every_form_of_the_figure_has_the_range_of_the_cost() {
    let (_, files) = measured(2.0);
    let csv = text(&files, "figures/fit-cost.csv");
    assert!(csv.starts_with("panel,series,kind,metric,x,median,low,high,n,x_low,x_high,x_label\n"));
    assert!(
        csv.ends_with(",error,30,2,2,2,5,18,42,energy (J)\n"),
        "{csv}"
    );

    let svg = text(&files, "figures/fit-cost.svg");
    assert_legible(&svg);
    // Each of the three bars has two caps, so the axis reaches beyond the last median.
    let bars = svg.lines().find(|line| line.contains("class=\"bar "));
    assert_eq!(bars.map(|path| path.matches('M').count()), Some(9), "{svg}");

    let latex = text(&files, "figures/fit-cost.tex");
    let is_last_bar = |line: &str| line.contains("{(1.800000e1,") && line.contains(" (4.200000e1,");
    assert!(latex.lines().any(is_last_bar), "{latex}");
    for caption in [latex, text(&files, "experiments/fit.md")] {
        assert!(caption.contains("bars show their range"), "{caption}");
    }
}

#[test]
fn an_exact_cost_has_no_bars() {
    let (_, files) = measured(0.0);
    let csv = text(&files, "figures/fit-cost.csv");
    assert!(csv.ends_with(",error,30,2,2,2,5,energy (J)\n"), "{csv}");
    assert!(!text(&files, "figures/fit-cost.svg").contains("class=\"bar "));
    assert!(!text(&files, "experiments/fit.md").contains("bars"));
}

#[test]
fn the_points_are_read_back_with_and_without_a_label() {
    for slope in [0.0, 2.0] {
        let (report, files) = measured(slope);
        for rendered in [files, Files::new()] {
            let folder = tempdir().expect("a folder");
            report
                .write_with(folder.path(), &rendered)
                .expect("written");
            let read = Report::read(folder.path()).expect("a valid report");
            assert_eq!(read.figures, report.figures);
        }
    }
}
