//! Tests that figures are small, well-formed, reproducible and correct for extreme values.

use harness_core::manifest::{FigureX, Manifest, ReferenceLine};
use harness_report::PaperReport;
use harness_report::{FigureKind, FigureRow, LARGEST_SVG, Report, Summary};
use harness_testkit::proptest::prelude::*;
use harness_tools::insta;

use crate::synthetic::{SIZE, made, not_measured, paper, rendered};
use harness_tools::svg::{assert_inside, assert_legible, assert_well_formed};

/// The figure `rates/loss` drawn from these rows.
fn drawn(manifest: &Manifest, rows: Vec<FigureRow>) -> String {
    let mut report = Report::default();
    report.figures.insert("rates-loss".into(), rows);
    let files = rendered(manifest, SIZE, &report, &not_measured(manifest));
    let svg = files.get("figures/rates-loss.svg").cloned();
    String::from_utf8(svg.unwrap_or_default()).expect("UTF-8")
}

fn row(panel: &str, series: usize, x: f64, y: [f64; 3]) -> FigureRow {
    FigureRow {
        panel: panel.into(),
        series: format!("method=m{series}"),
        kind: FigureKind::Measured,
        metric: "loss".into(),
        x,
        x_band: None,
        y: Summary {
            n: 10,
            median: y[1],
            low: y[0],
            high: y[2],
        },
    }
}

/// Returns series that decay with different exponents, each with a band.
fn falling(panels: &[&str], series: usize, points: usize) -> Vec<FigureRow> {
    let mut rows = Vec::new();
    for panel in panels {
        for number in 0..series {
            for index in 0..points {
                let x = libm::pow(10.0, 6.0 * index as f64 / points as f64);
                let y = libm::pow(x, -0.2 - 0.15 * number as f64) * (1.0 + 0.1 * number as f64);
                rows.push(row(panel, number, x, [0.8 * y, y, 1.3 * y]));
            }
        }
    }
    rows
}

#[test]
fn spans_beyond_any_number_are_drawn() {
    let mut manifest = paper();
    for experiment in &mut manifest.experiments {
        for figure in &mut experiment.figures {
            (figure.x_log, figure.y_log) = (false, false);
        }
    }
    let spans = [
        [0.0, f64::MAX],
        [-f64::MAX, f64::MAX],
        [-1e307, 1e307],
        [0.0, 5e-324],
        [0.0, 1e-310],
        [0.0, 1e-250],
        [1e300, 1.000_000_000_1e300],
    ];
    for [low, high] in spans {
        let along = |x: f64, y: f64| row("", 0, x, [y, y, y]);
        for rows in [
            vec![along(low, 1.0), along(high, 2.0)],
            vec![along(1.0, low), along(2.0, high)],
            vec![along(1.0, 1.0), row("", 0, 2.0, [low, 1.5, high])],
        ] {
            assert_well_formed(&drawn(&manifest, rows));
        }
    }
}

#[test]
fn a_small_figure() {
    let files = made().files;
    let svg = std::str::from_utf8(&files["figures/batches-rate.svg"]).expect("UTF-8");
    assert_well_formed(svg);
    insta::assert_snapshot!("figure", svg);
}

#[test]
fn predictions_that_agree_are_drawn_once() {
    let files = made().files;
    let svg = std::str::from_utf8(&files["figures/rates-loss.svg"]).expect("UTF-8");
    assert_well_formed(svg);
    // Once in each of the two panels and once in the legend.
    assert_eq!(svg.matches("class=\"law").count(), 3);
    assert_eq!(svg.matches(">predicted, 1/(s E γ²)<").count(), 1);
}

#[test]
fn reference_lines_names_and_units_are_drawn() {
    let mut manifest = paper();
    manifest.names.insert("m0".into(), "The first".into());
    manifest.names.insert("iris".into(), "flowers".into());
    let figure = &mut manifest.experiments[0].figures[0];
    figure.lines = vec![ReferenceLine {
        coefficient: 3.0,
        exponent: -0.5,
        label: "3/√E".into(),
    }];
    let svg = drawn(&manifest, falling(&["iris"], 2, 30));
    assert_well_formed(&svg);
    assert!(
        svg.contains(">The first<") && svg.contains(">data = flowers<"),
        "{svg}"
    );
    // Once in the panel and once in the legend.
    assert_eq!(svg.matches("class=\"law").count(), 2);
    assert_eq!(svg.matches(">3/√E<").count(), 1);
    let figure = &mut manifest.experiments[0].figures[0];
    figure.x = FigureX::Axis("epochs".into());
    figure.x_label = "epochs".into();
    manifest.units.insert("epochs".into(), "passes".into());
    let svg = drawn(&manifest, falling(&["iris"], 2, 30));
    assert!(svg.contains(">epochs (passes)<"), "{svg}");
}

#[test]
fn a_line_that_names_a_panel_is_drawn_only_there() {
    let mut manifest = paper();
    manifest.experiments[0].figures[0].lines = vec![ReferenceLine {
        coefficient: 0.1,
        exponent: 0.0,
        label: "data = iris: the target".into(),
    }];
    let lines = |panels: &[&str]| {
        // Equal panels would be merged.
        let rows = [falling(&panels[..1], 2, 30), falling(&panels[1..], 2, 20)];
        let svg = drawn(&manifest, rows.concat());
        svg.matches("class=\"law").count()
    };
    // One more is in the legend.
    assert_eq!(lines(&["iris", "wine"]), 2);
    assert_eq!(lines(&["digits", "wine"]), 3);
}

#[test]
fn two_options_of_a_method_share_its_colour() {
    let mut manifest = paper();
    let figure = &mut manifest.experiments[0].figures[0];
    figure.series = vec!["method".into(), "options".into()];
    figure.overlays.clear();
    figure.lines.clear();

    let mut rows = falling(&["iris"], 4, 30);
    for (index, row) in rows.iter_mut().enumerate() {
        let mut axes = harness_core::Axes::new();
        axes.set("method", ["a", "b"][index / 60]);
        axes.set("options", ["best", "standard"][index / 30 % 2]);
        row.series = harness_formats::axes_text::encode(&axes);
    }
    let svg = drawn(&manifest, rows);
    let lines = svg.split("class=\"line ").skip(1);
    let colours: std::collections::BTreeSet<&str> = lines.map(|line| &line[..2]).collect();
    assert_eq!(colours.len(), 2, "{svg}");
    // Two series are dashed, in the panel and beside their names.
    assert_eq!(svg.matches("stroke-dasharray=\"4 3\"").count(), 4, "{svg}");
}

#[test]
fn limits_are_the_ends_of_the_axes() {
    let mut manifest = paper();
    let rows = || falling(&["iris"], 2, 30);
    let plain = drawn(&manifest, rows());
    assert!(!plain.contains(">10⁹<"), "{plain}");
    let figure = &mut manifest.experiments[0].figures[0];
    figure.x_limits = Some((1.0, 1e9));
    let svg = drawn(&manifest, rows());
    assert_well_formed(&svg);
    assert_ne!(plain, svg);
    insta::assert_snapshot!("limits", svg);
}

#[test]
fn equal_limits_give_both_axes_one_scale() {
    let mut manifest = paper();
    let figure = &mut manifest.experiments[0].figures[0];
    (figure.x_log, figure.y_log) = (false, false);
    (figure.x_limits, figure.y_limits) = (Some((-4.0, 4.0)), Some((-4.0, 4.0)));
    figure.lines.clear();
    let svg = drawn(
        &manifest,
        [-4.0, 0.0, 4.0].map(|x| row("", 0, x, [x; 3])).into(),
    );
    let distance = |anchor: &str, attribute: usize| {
        let pixel = |label: &str| -> f64 {
            let end = svg.find(&format!("text-anchor=\"{anchor}\">{label}<"));
            let tag = svg[..end.expect("a tick")].rsplit("<text").next();
            let value = tag.and_then(|tag| tag.split('"').nth(attribute));
            value.expect("a position").parse().expect("a number")
        };
        (pixel("4") - pixel("0")).abs()
    };
    assert!(
        (distance("middle", 1) - distance("end", 3)).abs() < 0.3,
        "{svg}"
    );
}

#[test]
fn a_figure_over_several_experiments_tells_them_apart() {
    let mut manifest = paper();
    let table = harness_core::RunTable::new(crate::synthetic::runs(&manifest));
    let mut twin = manifest.experiments[0].clone();
    twin.name = "twin".into();
    twin.figures[0].with = vec!["rates".into()];
    twin.figures[0].series = vec!["experiment".into(), "method".into()];
    manifest.experiments.push(twin);
    let report = harness_report::collect(&manifest, &PaperReport, SIZE, &table, Vec::new());
    let rows = &report.figures["twin-loss"];
    // The twin has no runs.
    assert_eq!(rows.len(), report.figures["rates-loss"].len());
    assert!(
        rows.iter()
            .all(|row| row.series.starts_with("experiment=rates "))
    );
}

#[test]
fn figures_stay_small() {
    let manifest = paper();
    let usual = drawn(&manifest, falling(&["asym"], 8, 60));
    assert_well_formed(&usual);
    assert!(usual.len() < 40_000, "{} bytes", usual.len());
    let panels = drawn(&manifest, falling(&["a", "b", "c", "d", "e"], 8, 60));
    assert!(panels.len() < LARGEST_SVG, "{} bytes", panels.len());
    let dense = drawn(&manifest, falling(&["a", "b", "c"], 8, 2000));
    assert!(dense.len() < LARGEST_SVG, "{} bytes", dense.len());
}

#[test]
fn unplottable_values_are_gaps() {
    let nothing = [f64::NAN; 3];
    let y = [1.0, 2.0, 3.0];
    let rows = vec![
        row("a", 0, 0.0, y),
        row("a", 0, 1.0, y),
        row("a", 0, 2.0, [0.5, 1.0, f64::INFINITY]),
        row("a", 0, 3.0, nothing),
        row("a", 0, 4.0, [-1.0, 0.0, 1.0]),
        row("a", 0, 5.0, [0.0, 0.1, f64::NAN]),
        row("a", 0, 6.0, [0.1, 0.2, 0.3]),
        row("a", 0, 7.0, [0.1, f64::INFINITY, f64::INFINITY]),
    ];
    // Two pieces: up to x = 2, and x = 5 to 6. Step 0 is drawn in a short run, whose axis is linear.
    for (stretch, segments) in [(1.0, 3), (100.0, 2)] {
        let mut rows = rows.clone();
        rows.iter_mut().for_each(|row| row.x *= stretch);
        let svg = drawn(&paper(), rows);
        assert_well_formed(&svg);
        let lines = svg
            .lines()
            .rfind(|line| line.starts_with("<path class=\"line"))
            .expect("a line");
        assert_eq!(lines.matches('M').count(), 2, "{lines}");
        assert_eq!(lines.matches('L').count(), segments, "{lines}");
    }
}

#[test]
fn names_are_text_whatever_they_hold() {
    let mut manifest = paper();
    manifest.experiments[0].figures[0].y_label = "a < b & \"c\" > d".into();
    manifest.experiments[0].figures[0].title = "<script>".into();
    let svg = drawn(&manifest, falling(&["x=<&>"], 3, 5));
    assert_well_formed(&svg);
    assert!(svg.contains("a &lt; b &amp; &quot;c&quot; &gt; d"));
}

#[test]
fn long_names_of_axes_take_several_lines() {
    let mut manifest = paper();
    let name = "root mean square distance from the same network without noise, over all seeds";
    manifest.experiments[0].figures[0].y_label = name.into();
    let svg = drawn(&manifest, falling(&["a", "b", "c"], 2, 5));
    assert_legible(&svg);
    let texts = svg.lines().filter(|line| line.starts_with("<text"));
    let texts: Vec<&str> = texts
        .filter_map(|line| line.split(['<', '>']).nth(2))
        .collect();
    assert!(texts[0].len() < name.len(), "{texts:?}");
    assert!(texts.join(" ").starts_with(name), "{texts:?}");
}

#[test]
fn a_method_looks_the_same_in_every_figure() {
    let mut manifest = paper();
    let methods = |from: usize, to: usize| {
        let rows = falling(&["iris"], 4, 5).into_iter();
        let number = move |row: &FigureRow| row.series[8..].parse::<usize>().expect("a number");
        rows.filter(move |row| (from..to).contains(&number(row)))
    };
    manifest.experiments[0].figures[1].y_label.clear();
    let mut report = Report::default();
    report
        .figures
        .insert("rates-loss".into(), methods(0, 3).collect());
    report
        .figures
        .insert("rates-loss-iris".into(), methods(2, 4).collect());
    let files = rendered(&manifest, SIZE, &report, &not_measured(&manifest));
    let look = |file: &str, name: &str| {
        let svg = std::str::from_utf8(&files[file]).expect("UTF-8");
        let lines: Vec<&str> = svg.lines().collect();
        let entry = lines
            .iter()
            .position(|line| line.contains(&format!(">{name}<")));
        // The legend's marker precedes its label.
        lines[entry.expect("a legend") - 1]
            .split('"')
            .nth(1)
            .map(str::to_owned)
    };
    let both = ["figures/rates-loss.svg", "figures/rates-loss-iris.svg"];
    assert_eq!(look(both[0], "m2"), look(both[1], "m2"));
    assert_ne!(look(both[0], "m0"), look(both[0], "m2"));
    assert_ne!(look(both[1], "m3"), look(both[1], "m2"));
}

#[test]
fn indistinguishable_curves_are_shown_relative_to_their_prediction() {
    let manifest = paper();
    let mut rows = Vec::new();
    for number in 0..3 {
        for index in 0..40 {
            let x = libm::pow(10.0, f64::from(index) / 8.0);
            let y = (1.0 + 0.01 * f64::from(number)) / x;
            rows.push(row("", number as usize, x, [y, y, y]));
            let mut predicted = row("", number as usize, x, [1.0 / x; 3]);
            (predicted.kind, predicted.metric) = (FigureKind::Overlay, "loss-predicted".into());
            rows.push(predicted);
        }
    }
    let svg = drawn(&manifest, rows.clone());
    assert!(svg.contains("÷"), "{svg}");
    rows.retain(|row| row.kind == FigureKind::Measured);
    assert!(!drawn(&manifest, rows).contains("÷"));
}

#[test]
fn runs_that_ended_have_a_cross_that_the_legend_explains() {
    let points = [f64::INFINITY, 1.0, 2.0, f64::INFINITY];
    let points = points.into_iter().enumerate();
    let rows = points.map(|(x, y)| row("", 0, 1.0 + x as f64, [y; 3]));
    let svg = drawn(&paper(), rows.collect());
    assert_legible(&svg);
    let crosses = svg.lines().filter(|line| line.contains("class=\"cross"));
    // One in the legend; one at either end of the curve.
    let strokes: Vec<usize> = crosses.map(|line| line.matches('M').count()).collect();
    assert_eq!(strokes, [2, 4], "{svg}");
    assert!(svg.contains("diverged"), "{svg}");
}

#[test]
fn an_outlier_does_not_flatten_the_other_values() {
    let values = [1.0, 2.0, 3.0, 1e200];
    let points = values.into_iter().enumerate();
    let rows: Vec<FigureRow> = points
        .map(|(x, y)| row("", 0, 1.0 + x as f64, [y; 3]))
        .collect();
    let svg = drawn(&paper(), rows);
    assert!(!svg.contains("<tspan"), "no powers of ten: {svg}");
    assert!(svg.contains("class=\"cross"), "{svg}");
}

#[test]
fn numbers_below_neighbouring_panels_do_not_touch() {
    let mut rows = falling(&["a", "b"], 1, 30);
    for (index, row) in rows.iter_mut().enumerate() {
        row.x = [0.0625, 0.25, 1.0, 4.0, 1024.0][index % 5];
    }
    let mut manifest = paper();
    let figure = &mut manifest.experiments[0].figures[0];
    figure.x = FigureX::Axis("epochs".into());
    assert_legible(&drawn(&manifest, rows));
}

/// Returns the position at which this text starts.
fn x_position(svg: &str, words: &str) -> f64 {
    let line = svg
        .lines()
        .find(|line| line.contains(&format!(">{words}<")));
    let x = line.and_then(|line| line.split("x=\"").nth(1)?.split('"').next());
    x.expect("a text").parse().expect("a number")
}

#[test]
fn many_lines_have_their_names_beside_them() {
    let few = drawn(&paper(), falling(&["a"], 4, 30));
    let many = drawn(&paper(), falling(&["a"], 6, 30));
    assert_legible(&many);
    assert!(
        x_position(&few, "m0") < 100.0 && x_position(&many, "m0") > 300.0,
        "{many}"
    );
    // A line that ends early would be far from its name.
    let mut rows = falling(&["a"], 6, 30);
    rows.retain(|row| row.x < 1000.0 || row.series != "method=m3");
    assert!(x_position(&drawn(&paper(), rows), "m0") < 100.0);
}

#[test]
fn equal_panels_are_one() {
    let mut rows = falling(&["a"], 2, 5);
    let twins = rows.iter().cloned().map(|row| FigureRow {
        panel: "b".into(),
        ..row
    });
    rows.extend(twins.collect::<Vec<_>>());
    let svg = drawn(&paper(), rows);
    assert!(svg.contains(">data = a, b<"), "{svg}");
}

fn number() -> impl Strategy<Value = f64> {
    prop_oneof![
        any::<f64>(),
        -10.0..10.0,
        Just(f64::NAN),
        Just(f64::INFINITY),
        Just(1.0),
    ]
}

proptest! {
    #[test]
    fn any_numbers_give_a_drawing(
        points in prop::collection::vec(
            (0usize..3, 0usize..2, number(), [number(), number(), number()]), 0..40
        ),
        x_log in any::<bool>(),
        y_log in any::<bool>(),
    ) {
        let mut manifest = paper();
        let figure = &mut manifest.experiments[0].figures[0];
        figure.x_log = x_log;
        figure.y_log = y_log;
        let rows = points
            .into_iter()
            .map(|(series, panel, x, y)| row(["a", "b"][panel], series, x, y))
            .collect();
        let svg = drawn(&manifest, rows);
        assert_well_formed(&svg);
        if !svg.is_empty() {
            assert_inside(&svg);
        }
        prop_assert!(svg.len() < LARGEST_SVG);
    }
}

#[test]
fn curves_are_thinned_only_if_they_must_be_and_say_so() {
    let curve = |points: u32| {
        let value = |step| if step == points - 7 { 1e3 } else { 1.0 };
        let steps = 1..=points;
        steps
            .map(|step| row("", 0, step.into(), [value(step); 3]))
            .collect()
    };
    let heights = |svg: &str| -> Vec<String> {
        let (_, path) = svg
            .rsplit_once("<path class=\"line c0\" d=\"M")
            .expect("a line");
        let points = path.split('"').next().expect("its end").split('L');
        points
            .filter_map(|point| Some(point.split_once(' ')?.1.to_owned()))
            .collect()
    };
    let short = drawn(&paper(), curve(199));
    assert_eq!(heights(&short).len(), 199);
    assert!(!short.contains("Thinned"));
    let long = drawn(&paper(), curve(50_000));
    let kept = heights(&long);
    let note = format!("Thinned to {} of 50000 points", kept.len());
    assert!(long.contains(&note), "{note}");
    assert!(
        kept.iter().any(|height| *height != kept[0]),
        "the spike is drawn"
    );
    assert_inside(&long);
}

#[test]
fn a_figure_without_a_drawable_point_says_why() {
    let (manifest, mut report) = (paper(), Report::default());
    let rows = vec![row("", 0, 1.0, [f64::NAN; 3])];
    report.figures.insert("rates-loss".into(), rows);
    let files = rendered(&manifest, SIZE, &report, &not_measured(&manifest));
    let page = String::from_utf8_lossy(&files["experiments/rates.md"]);
    assert!(
        page.contains("Not shown: 1 of 1 points whose value is undefined."),
        "{page}"
    );
    assert!(!page.contains("rates-loss.svg"), "{page}");
}

#[test]
fn an_infinite_value_over_an_axis_has_its_own_cross() {
    let mut manifest = paper();
    manifest.experiments[0].figures[0].x = FigureX::Axis("target".into());
    let points = [(1.0, f64::INFINITY), (10.0, 50.0), (100.0, 5.0)];
    let svg = drawn(&manifest, points.map(|(x, y)| row("", 0, x, [y; 3])).into());
    assert_legible(&svg);

    // The last path of a class is the curve's, and the earlier one its legend's.
    let start_of = |class: &str| -> f64 {
        let path = svg.lines().rfind(|line| line.contains(class)).expect(class);
        let (_, data) = path.split_once("d=\"M").expect("a path");
        let x = data.split(' ').next().expect("a point");
        x.parse().expect("a number")
    };
    let (cross, line) = (start_of("class=\"cross"), start_of("class=\"line"));
    assert!(cross < line - 100.0, "{svg}");
    assert!(svg.contains("diverged, or target not reached"), "{svg}");
}

#[test]
fn a_method_keeps_its_colour_where_it_has_options_or_another_name() {
    let mut manifest = paper();
    let names = [("rates.m1", "a"), ("rates.m0", "b")];
    let names = names.map(|(value, name)| (value.to_owned(), name.to_owned()));
    manifest.names.extend(names);
    manifest.experiments[1].figures[0].series = vec!["method".into(), "options".into()];

    let mut paired = falling(&[""], 4, 5);
    for (index, row) in paired.iter_mut().enumerate() {
        let mut axes = harness_core::Axes::new();
        axes.set("method", ["b", "a"][index / 10]);
        axes.set("options", ["best", "standard"][index / 5 % 2]);
        row.series = harness_formats::axes_text::encode(&axes);
    }
    let mut report = Report::default();
    report.figures.insert("batches-rate".into(), paired);
    let plain = falling(&["iris"], 2, 5);
    report.figures.insert("rates-loss".into(), plain);
    let files = rendered(&manifest, SIZE, &report, &not_measured(&manifest));

    // A legend draws each sample before its name.
    let colour = |figure: &str, name: &str| {
        let svg = String::from_utf8_lossy(&files[&format!("figures/{figure}.svg")]);
        let (before, _) = svg.split_once(&format!(">{name}</text>")).expect(name);
        let (_, class) = before.rsplit_once("class=\"line ").expect("a sample");
        class[..2].to_owned()
    };
    for (method, expected) in [("a", "c0"), ("b", "c1")] {
        assert_eq!(colour("rates-loss", method), expected);
        for option in ["best", "standard"] {
            let name = format!("{method}, {option}");
            assert_eq!(colour("batches-rate", &name), expected);
        }
    }
}

#[test]
fn long_panel_titles_stay_inside_their_columns() {
    let mut manifest = paper();
    let long = "measurements of flowers from three species";
    manifest.names.insert("iris".into(), long.into());
    manifest
        .names
        .insert("asym".into(), format!("other {long}"));
    let rows = [falling(&["asym"], 2, 5), falling(&["iris"], 2, 6)];
    let svg = drawn(&manifest, rows.concat());
    assert_legible(&svg);
    assert_eq!(svg.matches("species</text>").count(), 2, "{svg}");
}
