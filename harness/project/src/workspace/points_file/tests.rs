//! Files of points, from their text to the manifest's model.

use harness_core::manifest::{self, Plugins};

const MANIFEST: &str = r#"
paper.title = "Points"

[[experiment]]
name = "descent"
axes = { method = ["sgd", "adam"], step-size = [0.1, 0.01], steps = 100 }
replicates = 1
record = { every = 1 }
metrics = { loss = "loss" }
figures = [{ id = "loss", title = "Loss", x = "step", y = "loss", series = ["method", "step-size"], published = "f" }]

[[curve]]
id = "f"
source = "Figure 1"
file = "f.csv"
"#;

/// Returns the points of a file as `SERIES X Y ERROR`, or else the message. `columns` may be empty.
fn read(columns: &str, text: &str) -> Result<Vec<String>, String> {
    let key = match columns {
        "" => String::new(),
        axis => format!("columns = \"{axis}\"\n"),
    };
    let whole =
        manifest::join_points(format!("schema = 2{MANIFEST}{key}"), |_| super::parse(text))?;
    let manifest = manifest::parse_with("points/paper.toml", &whole, Plugins::default());
    let manifest = manifest.map_err(|problems| problems.to_string())?;
    let points = manifest.curves[0].data.points.iter();
    let points = points.map(|it| format!("{} {} {} {}", it.series, it.x, it.y, it.error));
    Ok(points.map(|it| it.trim().to_owned()).collect())
}

#[track_caller]
fn assert_read(columns: &str, texts: &[&str], expected: &[&str]) {
    for text in texts {
        let points = read(columns, text).unwrap_or_else(|problem| panic!("{text:?}: {problem}"));
        assert_eq!(points, expected, "{text:?}");
    }
}

#[track_caller]
fn assert_refused(columns: &str, cases: &[(&str, usize, &str)]) {
    for (text, line, message) in cases {
        let problem = read(columns, text).expect_err(text);
        let places = [format!("f.csv:{line}:"), format!("line {line}: ")];
        let has_line = places.iter().any(|place| problem.contains(place));
        assert!(has_line && problem.contains(message), "{text:?}: {problem}");
    }
}

#[test]
fn one_curve_is_read_in_every_form() {
    let texts = [
        "1,0.5\n20,0.25\n",
        "1, 0.5\r\n20, 0.25",
        "1,0.5\r\r\n20,0.25\r\r\n",
        "1; 0,5\n20; 0,25\n",
        "1\t0,5\n20\t0,25\n\n",
        "1 0.5\n20   0.25 # the end\n",
        "1 0,5\n20 0,25\n",
        "\"1\",\"0,5\"\n\"20\",\"0,25\"\n",
        "# Read from a figure\n\n1,0.5\n# 2,7\n\n20,0.25\n",
        "y,x\n0.5, 1\n\n0.25, 20\n",
        "# y x\n0.5 1\n0.25 20\n",
        "sep=;\nFigure 1\nStep;Loss\n(-);(%)\n1;0,5\n20;0,25\n",
        "Figure 1, left\nX,Y\n20,0.25\n1,0.5\n",
        "y,epoch\n0.5,1\n0.25,20\n",
        "| x | y |\n|---|---|\n| 1 | 0.5 |\n| 20 | 0.25 |\n",
        ",loss\n1,0.5\n20,0.25\n",
        ",step,loss\n0,1,0.5\n1,20,0.25\n",
        "x,error\n1,0.5\n20,0.25\n",
    ];
    assert_read("", &texts, &["1 0.5 0", "20 0.25 0"]);
}

#[test]
fn series_are_read_from_rows_or_from_columns() {
    let expected = ["method=adam 2 0.25 0", "method=sgd 1000 0.5 0"];
    let long = [
        "method,x,y\nsgd,1000,0.5\nadam,2,0.25\n",
        "Method;X;Y\r\nsgd;1.000;0,5\r\nadam;2;0,25\r\n;;\r\n",
        "method,x,y,,\nsgd,\"1,000\",0.5,,\n,,,,\nadam,2,0.25,,\n",
        ",method,x,y\n0,sgd,1000,0.5\n1,adam,2,0.25\n",
        "method,x,y\nsgd,1000,0.5\n\n\n# Adam\nmethod,x,y\nadam,2,0.25\n",
    ];
    assert_read("", &long, &expected);
    let wide = [
        "step,SGD,Adam\n2,,0.25\n1000,0.5\n",
        ",sgd,adam\n2,,0.25\n1000,0.5,\n",
        ",x,sgd,adam\n0,2,,0.25\n1,1000,0.5,\n",
        "sgd,,adam,\nX,Y,X,Y\n1000,0.5,2,0.25\n",
        "sgd X,sgd Y,adam X,adam Y\n1000,0.5,,\n,,2,0.25\n",
    ];
    assert_read("method", &wide, &expected);
}

#[test]
fn numbers_can_name_series() {
    let texts = [
        "0.1,,0.01,\nX,Y,X,Y\n4,2.5,8,12.5\n",
        "0.1,0.1,0.01,0.01\nX,Y,X,Y\n4,2.5,8,12.5\n",
        "x,0.1,1e-2\n4,2.5,\n8,,12.5\n",
    ];
    let expected = ["step-size=0.01 8 12.5 0", "step-size=0.1 4 2.5 0"];
    assert_read("step-size", &texts, &expected);
    assert_read("step-size", &["0.1,\nX,Y\n4,2.5\n"], &expected[1..]);
    assert_read("", &["Step size,x,y\n0.1,4,2.5\n"], &expected[1..]);
}

#[test]
fn a_column_beside_y_gives_error_bars() {
    let expected = ["method=sgd 1 2 0.5", "method=sgd 3 4 0"];
    let long = [
        "method,x,y,error\nsgd,1,2,0.5\nsgd,3,4,\n",
        "Error,method,step,y\n0.5,sgd,1,2\n0,sgd,3,4\n",
    ];
    assert_read("", &long, &expected);
    assert_read("method", &["sgd\nX,Y,error\n1,2,0.5\n3,4\n"], &expected);
    assert_refused(
        "",
        &[
            ("x,y,error\n1,2,-1\n", 2, "the error is `-1`"),
            ("x,y,error\n1,2,5 %\n", 2, "the error is `5 %`"),
            ("step,loss,error\n1,2,3\n", 1, "that of `loss` y"),
        ],
    );
}

#[test]
fn no_column_cell_or_first_row_is_dropped() {
    assert_refused(
        "",
        &[
            ("9,5O\n99,1\n", 1, "y is `5O`"),
            ("9O,5O\n99,1\n", 1, "x is `9O`"),
            ("#N/A,5\n99,1\n", 1, "x is `#N/A`"),
            ("9 50\n99,1\n20,3\n", 1, "expected two columns"),
            ("sgd,9,50\nadam,99,1\n", 1, "expected two columns"),
            ("1,5,0,5\n2,5,0,25\n", 1, "semicolons"),
            ("9,50\nx,y\n99,1\n", 1, "above the header"),
            ("1,2\n3,4,5\n", 2, "`5` is in column 3"),
            ("x,y,\n1,2,3\n", 2, "`3` is in column 3"),
            (",x,y\n16,1,2\n32,2,3\n", 2, "`16` is in column 1"),
            (",sgd,adam\n0,1,2\n1,2,3\n", 2, "`0` is in column 1"),
            ("x,y,y\n1,2,3\n", 1, "two columns are called `y`"),
        ],
    );
    assert_refused(
        "method",
        &[
            ("1,2,3\n4,5,6\n", 1, "names the series"),
            ("x,sgd,\n1,2,3\n", 2, "`3` is in column 3"),
            ("x,sgd,SGD\n1,2,\n2,,3\n", 1, "two columns are called `sgd`"),
            ("x,sgd\n1,2\n3 4\n5,6\n", 3, "x is `3 4`"),
            ("sgd,,adam,\nX,Y,X,Y\n1,2,3,\n", 3, "has no y"),
            ("Method,x,y\nsgd,1,2\n", 1, "remove `columns`"),
        ],
    );
}

#[test]
fn blocks_are_not_joined_into_one_curve() {
    const TABLES: &str = "several tables";
    assert_refused(
        "",
        &[
            ("1,2\n5,4\n\n3,6\n", 4, TABLES),
            ("1,2\n\n\n3,6\n", 4, TABLES),
            ("# sgd\n1,2\n# adam\n3,6\n", 4, TABLES),
            ("x,y\n1,2\nx,y\n3,6\n", 4, TABLES),
            ("sgd\n1,2\nadam\n3,6\n", 3, TABLES),
            (
                "method,x,y\nsgd,1,2\n# Right\nadam,1,2\nsgd,3,6\n",
                5,
                TABLES,
            ),
        ],
    );
    assert_refused(
        "method",
        &[
            ("x,sgd\n1,2\n\nx,adam\n3,6\n", 4, TABLES),
            ("# x, sgd\n1, 2\n\n\n# x, adam\n3, 6\n", 6, TABLES),
        ],
    );
}

#[test]
fn an_ambiguous_number_or_a_huge_header_is_refused() {
    let huge = format!("{}x,y\n{}", "c,".repeat(20_000), "1,2\n".repeat(20_000));
    assert_refused(
        "",
        &[
            (
                "x;y\n1;1,250\n",
                2,
                "can be read in two ways; write `1,2500`",
            ),
            ("x;y\n1;0.5\n2;0,5\n", 3, "`0,5` has a decimal comma"),
            (&huge, 1, "20002 columns"),
        ],
    );
}
