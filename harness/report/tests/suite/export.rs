//! Exports of the synthetic paper.

use harness_core::grid;
use harness_core::manifest::{self, Manifest};
use harness_core::run::RunTable;
use harness_report::{Context, Files, PaperReport, Results, RoCrate, export_as};

use crate::synthetic::{SIZE, made, paper, runs};

fn exported(manifest: &Manifest, format: &str) -> Files {
    let table = RunTable::new(runs(manifest));
    let results = Results::measure(
        manifest,
        &PaperReport,
        &[],
        SIZE,
        &table,
        &Context::default(),
    );
    let format = format.parse().expect("a format");
    export_as(&results, &PaperReport, &table, format, &RoCrate::default()).expect("an export")
}

#[test]
fn latex_has_every_claim_figure_and_table() {
    let (files, made) = (exported(&paper(), "latex"), made());
    let text = |name: &str| String::from_utf8_lossy(&files[name]).into_owned();
    let figures = made
        .report
        .figures
        .keys()
        .map(|stem| format!("figures/{stem}"));
    let tables = made
        .report
        .tables
        .keys()
        .map(|stem| format!("tables/{stem}"));
    let paths: Vec<String> = figures.chain(tables).collect();
    assert!(paths.len() > 1);
    for path in paths {
        assert!(
            text("main.tex").contains(&format!("\\input{{{path}}}")),
            "{path}"
        );
        assert!(text(&format!("{path}.tex")).contains("\\caption"), "{path}");
    }
    for claim in &made.manifest.claims {
        assert!(text("tables/claims.tex").contains(&format!("\n{} & ", claim.id)));
    }
}

#[test]
fn cells_outside_the_grid_are_marked_as_controls() {
    // Adam leaves the grid, and stays as a control.
    let text = include_str!("fixtures/descent.toml").replace(r#", "adam"]"#, "]");
    let manifest = manifest::parse("descent.toml", &text).expect("a valid manifest");
    let controls = grid::cells(&manifest, SIZE).len() - grid::count(&manifest, SIZE) as usize;
    assert!(controls > 0);
    let cells = String::from_utf8(exported(&manifest, "csv")["cells.csv"].clone()).expect("text");
    assert!(
        cells
            .lines()
            .next()
            .is_some_and(|header| header.ends_with(",control,winner"))
    );
    assert_eq!(
        cells
            .lines()
            .filter(|line| line.ends_with(",true,false"))
            .count(),
        controls
    );
    let json = String::from_utf8(exported(&manifest, "json")["run.json"].clone()).expect("text");
    assert_eq!(json.matches("\"control\":true").count(), controls);
}
