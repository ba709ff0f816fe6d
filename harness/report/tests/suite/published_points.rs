//! How a figure and its CSV file show published points.

use harness_core::manifest::{PointsRow, join_points, parse};
use harness_report::{FigureKind, FigureRow, Files, Report, Summary};
use harness_testkit::tempfile::tempdir;
use harness_tools::svg::assert_legible;

use crate::synthetic::{SIZE, not_measured, rendered};

const MANIFEST: &str = r#"schema = 2
paper = { slug = "line", title = "A line" }
worker = { command = ["line"], sources = "line" }
curve = [{ id = "theirs", source = "Figure 1", file = "theirs.csv" }]

[[experiment]]
name = "fit"
axes = { steps = 100 }
replicates = 1
record = { every = 1 }
metrics = { loss = "loss" }
figures = [{ id = "loss", title = "Loss", x = "step", y = "loss", y-scale = "linear", published = "theirs" }]
"#;

/// Renders our curve y = x beside this many published points on it. The first has an error bar of ±0.5.
fn drawn(points: usize) -> (Report, Files) {
    let rows = (0..=points).map(|index| {
        let text = match index {
            0 => "x,y,error".to_owned(),
            1 => "1,1,0.5".to_owned(),
            x => format!("{x},{x}"),
        };
        let (line, cells) = (index + 1, text.split(',').map(str::to_owned).collect());
        PointsRow { line, cells }
    });
    let text = join_points(MANIFEST.to_owned(), |_| Ok::<_, ()>(rows.clone().collect()));
    let manifest = parse("paper.toml", &text.expect("every file is readable"));
    let manifest = manifest.unwrap_or_else(|problems| panic!("{problems}"));

    let ours = (1..=100).map(f64::from).map(|x| FigureRow {
        panel: String::new(),
        series: String::new(),
        kind: FigureKind::Measured,
        metric: "loss".into(),
        x,
        x_band: None,
        y: Summary::of_one(x),
    });
    let mut report = Report::default();
    report.figures.insert("fit-loss".into(), ours.collect());
    let files = rendered(&manifest, SIZE, &report, &not_measured(&manifest));
    (report, files)
}

#[test]
fn few_points_are_hollow_markers_and_many_a_dashed_line() {
    // The legend has a sample too.
    for (points, expected) in [(30, [0, 2, 0, 1]), (31, [0, 0, 2, 1])] {
        let (_, files) = drawn(points);
        let svg = String::from_utf8_lossy(&files["figures/fit-loss.svg"]);
        assert_legible(&svg);
        let count = |class| svg.matches(&format!("<path class=\"{class}")).count();
        assert_eq!(
            ["mark", "open", "theirs", "bar"].map(count),
            expected,
            "{svg}"
        );

        // A converter that ignores the style sheet would fill a path with black.
        for path in svg.lines().filter(|line| line.starts_with("<path")) {
            assert!(
                path.contains(" fill=\"") && path.contains(" stroke=\"#"),
                "{path}"
            );
        }
    }
}

#[test]
fn the_csv_file_has_the_points_but_they_are_no_results() {
    let (report, files) = drawn(2);
    let csv = String::from_utf8_lossy(&files["figures/fit-loss.csv"]);
    let published: Vec<&str> = csv.lines().filter(|it| it.contains("published")).collect();
    assert_eq!(published.len(), 2, "{csv}");
    assert!(
        csv.contains(",,published,loss,1,1,0.5,1.5,1,step\n"),
        "{csv}"
    );

    let folder = tempdir().expect("a folder");
    report.write_with(folder.path(), &files).expect("written");
    let read = Report::read(folder.path()).expect("a valid report");
    assert_eq!(read.figures, report.figures);
}
