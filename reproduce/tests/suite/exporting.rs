//! Tests of `export`.

use crate::world::{World, files, json, repository};

const SLUG: &str = "sgd-max-margin";

/// Returns the fields of a column, assuming that none contains a comma.
fn column_of(table: &[u8], column: &str) -> Vec<String> {
    let text = String::from_utf8_lossy(table);
    let mut lines = text.lines().map(|line| line.split(','));
    let index = lines
        .next()
        .and_then(|mut names| names.position(|name| name == column));
    let index = index.expect("a column");
    lines
        .map(|mut fields| fields.nth(index).expect("a field").to_owned())
        .collect()
}

#[test]
fn while_cells_are_missing_the_others_are_exported() {
    let world = World::new();
    world.run(&[
        "run",
        SLUG,
        "--size",
        "smoke",
        "--experiment",
        "rates",
        "--quiet",
    ]);
    let output = world.run(&["export", SLUG, "some", "--size", "smoke", "--format", "csv"]);
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{errors}");
    assert!(errors.starts_with("not cached: "), "{errors}");
    let cells =
        String::from_utf8_lossy(&files(&world.path().join("some"))["cells.csv"]).into_owned();
    assert!(
        cells.lines().skip(1).all(|line| line.contains("rates")),
        "{cells}"
    );
    assert!(cells.lines().count() > 1);
}

#[test]
fn one_experiment_is_exported_alone() {
    let world = World::new();
    world.run(&["run", SLUG, "--size", "smoke", "--quiet"]);
    let rates = format!("{SLUG}/rates");
    world.succeed(&[
        "export", &rates, "one", "--size", "smoke", "--format", "csv",
    ]);
    let mut experiments = column_of(&files(&world.path().join("one"))["cells.csv"], "experiment");
    experiments.dedup();
    assert_eq!(experiments, ["rates"]);
    let unknown = world.fail(2, &["export", &format!("{SLUG}/none"), "two"]);
    assert!(unknown.contains("`none`"), "{unknown}");
}

#[test]
fn every_format_has_every_cell() {
    let world = World::new();
    let export = |format: &str| {
        let export = [
            "export", SLUG, format, "--size", "smoke", "--format", format,
        ];
        world.succeed(&export);
    };
    let missing = world.fail(2, &["export", SLUG, "csv", "--size", "smoke"]);
    assert!(
        missing.contains(" cells; run `cargo reproduce run"),
        "{missing}"
    );
    let run = ["run", SLUG, "--size", "smoke", "--quiet"];
    world.run(&[&run[..], &["--out", "reports/smoke"]].concat());
    world.succeed(&["stability", SLUG, "--size", "smoke", "--seeds", "2"]);
    for format in ["parquet", "csv", "json", "latex", "junit", "ro-crate"] {
        export(format);
        // Again into the same folder.
        export(format);
    }
    let written = |folder: &str| files(&world.path().join(folder));
    // An incomplete export is completed, but a user's own table is not replaced.
    let csv_path = |name: &str| world.path().join("csv").join(name);
    for name in ["claims.csv", "parts.csv"] {
        std::fs::remove_file(csv_path(name)).expect("exported");
    }
    export("csv");
    let mut csv = written("csv");
    csv.retain(|name, _| !name.starts_with('.'));
    std::fs::create_dir(world.path().join("mine")).expect("a new folder");
    std::fs::write(world.path().join("mine/claims.csv"), "mine").expect("written");
    let refused = ["export", SLUG, "mine", "--size", "smoke", "--format", "csv"];
    let refused = world.fail(2, &refused);
    assert!(refused.contains("is not as an export left it"), "{refused}");
    let page = std::fs::read_to_string(repository().join("docs/tables.md")).expect("a page");
    // The published points have a column for each axis of their series.
    csv.remove("published.csv");
    for table in csv.values().map(|bytes| String::from_utf8_lossy(bytes)) {
        let header = table.lines().next().expect("a header").split(',');
        for column in header.filter(|column| !column.starts_with("axis.")) {
            assert!(
                page.contains(&format!("`{column}`")),
                "{column} is not in docs/tables.md"
            );
        }
    }
    // A reader that infers types from the first rows must find floats.
    for (table, column) in [("cells.csv", "axis.step-factor"), ("values.csv", "value")] {
        let numbers = column_of(&csv[table], column);
        let is_whole = |number: &&String| number.parse::<i64>().is_ok();
        assert!(
            numbers.iter().any(|number| number.ends_with(".0")),
            "{column}"
        );
        assert_eq!(numbers.iter().find(is_whole), None, "{column}");
    }
    let replicates = column_of(&csv["cells.csv"], "replicate");
    assert!(
        replicates
            .iter()
            .all(|number| number.parse::<u32>().is_ok())
    );
    let lines = |name: &str| String::from_utf8_lossy(&csv[name]).lines().count() - 1;
    let document = json(&String::from_utf8_lossy(&written("json")["run.json"]));
    let cells = document["cells"].as_array().expect("a list");
    assert_eq!(lines("cells.csv"), cells.len());
    let points = |cell: &serde_json::Value| {
        let curves = cell["curves"].as_object().expect("curves").values();
        let points = curves.map(|curve| curve.as_array().map_or(0, Vec::len));
        points.sum::<usize>() + cell["scalars"].as_object().map_or(0, serde_json::Map::len)
    };
    assert_eq!(lines("values.csv"), cells.iter().map(points).sum::<usize>());
    let suite = String::from_utf8_lossy(&written("junit")["verdicts.xml"]).into_owned();
    assert_eq!(
        suite.matches("<testcase").count(),
        suite.matches("</testcase>").count()
    );
    assert!(suite.contains("name=\"C1: "), "{suite}");

    let whole = written("ro-crate");
    let described = json(&String::from_utf8_lossy(&whole["ro-crate-metadata.json"]));
    let graph = described["@graph"].as_array().expect("entities");
    for name in whole
        .keys()
        .filter(|name| *name != "ro-crate-metadata.json" && !name.starts_with('.'))
    {
        assert!(graph.iter().any(|entity| entity["@id"] == **name), "{name}");
    }
    let claims = String::from_utf8_lossy(&whole["report/claims.json"]);
    assert!(
        claims.contains("\"other_seeds\""),
        "as in the committed report: {claims}"
    );
    let other = world.fail(2, &["export", SLUG, "datasets", "--size", "smoke"]);
    assert!(other.contains("holds other files"), "{other}");
}
