//! The horizontal axis of a sweep's figure.

use harness_core::RunTable;
use harness_core::manifest::parse;
use harness_report::{Context, Origin, PaperReport, ReportKind, Results, Sweep};
use harness_tools::svg::assert_legible;

use crate::synthetic::{SIZE, runs};

/// Returns the SVG and the LaTeX source of the figure of a sweep over these batches.
fn figure(batches: &str, scale: &str) -> [String; 2] {
    let text = include_str!("fixtures/descent.toml")
        .replace("1, 2, 4, 8, 16", batches)
        .replace("y-scale", &format!("x-scale = \"{scale}\", y-scale"));
    let manifest = parse("descent.toml", &text).unwrap_or_else(|problems| panic!("{problems}"));
    let table = RunTable::new(runs(&manifest));
    let mut results = Results::measure(
        &manifest,
        &PaperReport,
        &[],
        SIZE,
        &table,
        &Context::default(),
    );
    let spec = manifest.experiment("batches").expect("an experiment");
    Sweep::default().collect(&manifest, spec, SIZE, &table, &mut results.report);

    let origin = Origin::committed("descent", SIZE);
    let mut files = results
        .render(&PaperReport, &origin, None)
        .expect("the templates fit");
    files.extend(PaperReport.latex(&results, "").files());
    ["svg", "tex"].map(|extension| {
        String::from_utf8_lossy(&files[&format!("figures/batches-rate.{extension}")]).into_owned()
    })
}

#[test]
fn zero_and_several_decades_each_get_a_label() {
    let [svg, latex] = figure("0, 1, 10, 100, 1000", "linear");
    assert_legible(&svg);
    for label in ["0", "1", "10", "100", "1000", "batch B (not to scale)"] {
        assert!(svg.contains(&format!("\"middle\">{label}</text>")), "{svg}");
    }
    assert!(
        latex.contains("xticklabels={{0},{1},{10},{100},{1000}}"),
        "{latex}"
    );
}

#[test]
fn values_that_a_true_scale_separates_keep_it() {
    let fine_grid: Vec<String> = (0..60).map(|batch| batch.to_string()).collect();
    for (batches, scale) in [
        ("0, 1, 2, 4, 8", "linear"),
        ("1, 10, 100, 1000", "log"),
        (&fine_grid.join(", "), "linear"),
    ] {
        let [svg, _] = figure(batches, scale);
        assert!(svg.contains(">batch B</text>"), "{svg}");
    }
}
