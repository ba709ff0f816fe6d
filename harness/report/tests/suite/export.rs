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
fn every_format_with_verdicts_has_their_qualifications() {
    let history = r#"tolerance = "Rounding."
withdrawn = "The bound was mistyped."
revised = [{ change = "The slack grew from 1 % to 5 %.", failed = true }]"#;
    let published = r#"
[[published]]
what = "The slope"
source = "Table 7"
value = "0.00314"
ours = "{C1.slope[method=sgd, data=iris]}"
within = [0.003, 0.0033]
"#;
    let text = include_str!("fixtures/descent.toml").replace(r#"tolerance = "Rounding.""#, history);
    let manifest = manifest::parse("descent.toml", &(text + published)).expect("a valid manifest");
    let text_of = |format| {
        let files = exported(&manifest, format).into_values();
        String::from_utf8(files.flatten().collect()).expect("text")
    };

    for format in ["latex", "junit", "csv"] {
        let text = text_of(format);
        for expected in [
            "Does it hold?",
            "0.00314",
            "missed the only published number",
            "The bound was mistyped.",
            "The test had failed. The slack grew",
            "Momentum only changes the constant.",
            "so the test is weak evidence",
            "Deviation D1: The paper's step size",
            "Deviation D2: Ten replicates",
        ] {
            assert!(text.contains(expected), "{format} lacks `{expected}`");
        }
    }
    assert!(text_of("latex").contains(" (withdrawn; revised; deviation D2) & "));
    assert!(text_of("csv").contains("\"withdrawn\nrevised\ndeviation D2\""));
    for format in ["parquet", "ro-crate"] {
        assert!(exported(&manifest, format).contains_key("qualifications.parquet"));
    }
}

#[test]
fn a_misread_claim_is_marked_in_every_format() {
    let mark = r#"tolerance = "Rounding."
misread = { source = "Lemma 2", because = "The lemma bounds the mean.", successor = "C3" }"#;
    let text = include_str!("fixtures/descent.toml").replace(r#"tolerance = "Rounding.""#, mark);
    let statement =
        "\n[[statement]]\nsays = \"The loss falls.\"\ncentral = true\nclaims = [\"C1\", \"C3\"]\n";
    let manifest = manifest::parse("descent.toml", &(text + statement)).expect("a valid manifest");
    for (format, file, expected) in [
        ("latex", "tables/claims.tex", " (misread"),
        ("latex", "tables/tests.tex", " (misread)"),
        (
            "latex",
            "tables/qualifications.tex",
            "The lemma bounds the mean.",
        ),
        ("latex", "tables/statements.tex", "The loss falls"),
        ("junit", "verdicts.xml", "The lemma bounds the mean."),
        ("csv", "parts.csv", "misread"),
        ("csv", "qualifications.csv", "The lemma bounds the mean."),
    ] {
        let files = exported(&manifest, format);
        let text = String::from_utf8_lossy(&files[file]);
        assert!(text.contains(expected), "{file}: {text}");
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
