//! Changing a setting or the seed shows the result.

use std::collections::BTreeMap;
use std::fs;

use harness_core::manifest::{self, ExperimentSpec};
use harness_core::{Size, Value, grid};

use crate::attack::dice::Dice;
use crate::own_programs::Folder;
use crate::world::{World, copy_folder, files, json, repository, slugs, whole_manifest};

const MANIFEST: &str = r#"schema = 2
paper.title = "Levels"
worker = { command = ["python3", "experiment.py"], sources = "*.py" }
names = { level = "noise floor" }

[[experiment]]
name = "errors"
axes = { level = [1, 2], method = ["old", "new"], steps = 1 }
replicates = { smoke = 2, quick = 11 }
metrics = { error = "the final error" }
record = { every = 1 }
figures = [{ id = "error", title = "Errors", x = "step", y = "error", series = "method", where = { level = 1 } }]

[[claim]]
id = "C1"
says = "The new method's error is at most 100."
experiment = "errors"
estimand = "median"
all = [{ metric = "error", where = { method = "new", level = 1 }, at-most = 100 }]
controls = [{ name = "old", set = { method = "old" }, because = "It is slower.", finding = "It is as good." }]
"#;

/// Replicate r has the error `SCALE` · level · (r + 1), apart from one outlier.
/// At level 9, that run diverges or gives NaN.
const EXPERIMENT: &str = "import worker

SCALE = 1


def errors(cell, level, method, steps):
    factor = 1000 if cell.replicate == 10 else cell.replicate + 1
    is_lost = level == 9 and cell.replicate == 10
    if is_lost and method == 'old':
        return 'diverged', 1
    cell.at(1, error=float('nan') if is_lost else SCALE * level * factor)


worker.serve(errors)
";

fn levels() -> Folder {
    let folder = Folder::new();
    folder.write("paper.toml", MANIFEST);
    folder.write("experiment.py", EXPERIMENT);
    folder
}

/// Returns the lines of a text with single spaces between their words.
fn lines(text: &str) -> Vec<String> {
    let words = |line: &str| line.split_whitespace().collect::<Vec<_>>().join(" ");
    text.lines().map(words).collect()
}

fn assert_has_lines(text: &str, expected: &[&str]) {
    let found = lines(text);
    assert!(
        found.windows(expected.len()).any(|it| it == expected),
        "{text}"
    );
}

#[test]
#[ignore = "needs Python"]
fn the_table_has_the_requested_order_the_median_and_its_interval() {
    let folder = levels();
    let printed = folder.succeed(&["halving", "--set", "level=3,1,9", "--name", "mine"]);
    // The interval of 11 or 10 runs goes from the second smallest value to the second largest.
    assert_has_lines(
        &printed,
        &[
            "noise floor method error unfinished runs",
            "3 old 18.0 [6.0, 30.0]",
            "3 new 18.0 [6.0, 30.0]",
            "* 1 old 6.0 [2.0, 10.0]",
            "* 1 new 6.0 [2.0, 10.0]",
            "9 old 49.5 [18.0, 81.0] 1 of 11 diverged",
            "9 new 49.5 [18.0, 81.0] 1 of 11 without a value",
        ],
    );
    let report = files(&folder.path().join("scratch/quick/variant-mine/halving"));
    let page = String::from_utf8_lossy(&report["README.md"]);
    assert!(
        page.find("| 3 | old |")
            .is_some_and(|row| Some(row) < page.find("<picture>")),
        "{page}"
    );
    let figure = String::from_utf8_lossy(&report["figures/errors-error.csv"]);
    assert!(
        figure.contains("3,method=new,measured,error,1,18,"),
        "{figure}"
    );

    let (_, _, errors) = folder.run(&["halving", "--set", "noise-floor=3"]);
    assert!(
        errors.contains("did you mean `level` (noise floor)?"),
        "{errors}"
    );
}

#[test]
#[ignore = "needs Python"]
fn an_inconclusive_claim_whose_interval_fails_says_why() {
    let folder = levels();
    folder.write(
        "paper.toml",
        &MANIFEST.replace(", level = 1 }, at-most", " }, each = \"level\", at-most"),
    );
    let printed = folder.succeed(&["halving", "--set", "level=200,300", "--replicates", "6"]);
    let printed = lines(&printed).join(" ");
    assert!(
        printed.contains("C1 inconclusive") && printed.contains("6 runs are too few"),
        "{printed}"
    );
}

#[test]
fn a_refused_value_gets_the_option_that_permits_it() {
    let world = World::new();
    let sweep = ["run", "swalp/network", "--plan", "--set", "word-length=4,8"];
    let error = world.fail(2, &sweep);
    assert!(
        error.contains("`--set rounding=stochastic`") && !error.contains("word-length=32?"),
        "{error}"
    );
    world.succeed(&[&sweep[..], &["--set", "rounding=stochastic"]].concat());
}

#[test]
#[ignore = "needs Python"]
fn compare_shows_the_estimates_of_both_runs() {
    let folder = levels();
    let run = |name, more: &[&str]| {
        let run = ["halving/errors", "--set", "method=new", "--name", name];
        folder.succeed(&[&run, more].concat())
    };
    run("low", &["--set", "level=1"]);
    run("high", &["--set", "level=3"]);
    assert_has_lines(
        &folder.succeed(&["compare", "low", "high"]),
        &[
            "run noise floor error",
            "low 1 6 [2, 10]",
            "high 3 18 [6, 30]",
        ],
    );

    folder.write(
        "experiment.py",
        &EXPERIMENT.replace("SCALE = 1", "SCALE = 3"),
    );
    run("edited", &["--set", "level=1"]);
    let printed = folder.succeed(&["compare", "low", "edited"]);
    assert_has_lines(&printed, &["low 6 [2, 10]", "edited 18 [6, 30]"]);
    // The means are 96 and 288.
    assert_has_lines(
        &printed,
        &["C1 error 6.000 [2.000, 10.00] 18.00 [6.000, 30.00]"],
    );
}

#[test]
#[ignore = "needs Python"]
fn another_seed_is_an_ordinary_run_beside_the_committed_one() {
    let folder = levels();
    folder.succeed(&["run"]);
    folder.write(
        "experiment.py",
        &EXPERIMENT.replace("SCALE = 1", "SCALE = 3"),
    );
    let (code, printed, errors) = folder.run(&["run", "--seed", "7"]);
    assert!(code == Some(0) && !errors.contains("vacuous"), "{errors}");
    for expected in [
        "The committed answer is: Yes",
        "Measured: error: 18.00 [6.000, 30.00]. Committed: 6.000 [2.000, 10.00].",
    ] {
        assert!(printed.contains(expected), "{printed}");
    }
}

#[test]
fn show_states_every_condition_and_a_wrong_value_gets_its_neighbours() {
    let world = World::new();
    let shown = world.succeed(&["show", "mspd/journal-rounds"]);
    assert!(shown.contains("need a multiple of 3 nodes"), "{shown}");
    for (set, hint) in [
        ("nodes=16", "nodes=15 or nodes=18?"),
        ("method=jornal", "method=journal?"),
    ] {
        let errors = world.fail(2, &["mspd/journal-rounds", "--plan", "--set", set]);
        assert!(errors.contains(hint), "{errors}");
    }
    let (brief, all) = (
        world.succeed(&["show", "mspd"]),
        world.succeed(&["show", "mspd", "-v"]),
    );
    assert!(brief.contains("  contest  "), "{brief}");
    assert!(2 * brief.lines().count() < all.lines().count(), "{brief}");
}

#[test]
fn the_committed_full_size_is_exported_without_a_cache() {
    let (world, report) = (World::new(), "reports/paper/lpi-gd");
    copy_folder(&repository().join(report), &world.path().join(report));
    world.succeed(&[
        "export", "lpi-gd", "--size", "full", "--format", "csv", "out",
    ]);
    let rows = |bytes: &Vec<u8>| String::from_utf8_lossy(bytes).lines().count() - 1;
    let (exported, committed) = (
        files(&world.path().join("out")),
        files(&world.path().join(report)),
    );
    assert_eq!(
        rows(&exported["claims.csv"]),
        rows(&committed["claims.csv"])
    );
    let figures = committed
        .iter()
        .filter(|(name, _)| name.starts_with("figures/") && name.contains(".csv"));
    let points: usize = figures.map(|(_, bytes)| rows(bytes)).sum();
    assert_eq!(rows(&exported["figures.csv"]), points);
}

/// Returns the pairs of values to try on an axis: a neighbour of its first number before that number, or its first two
/// names in reverse.
fn candidates(spec: &ExperimentSpec, axis: &str) -> Vec<[Value; 2]> {
    match &spec.axis_values(axis, Size::Smoke)[..] {
        [Value::Int(own), ..] => vec![
            [own + 1, *own].map(Value::from),
            [2 * own, *own].map(Value::from),
        ],
        [Value::Float(own), ..] => vec![[own / 2.0, *own].map(Value::from)],
        [first, second, ..] => vec![[second.clone(), first.clone()]],
        _ => Vec::new(),
    }
}

#[test]
fn every_paper_shows_each_requested_value_under_another_seed() {
    let world = World::new();
    for slug in slugs() {
        let manifest = manifest::parse(
            &format!("{slug}/paper.toml"),
            &whole_manifest(world.path(), &slug),
        );
        let manifest = manifest.expect("a valid manifest");
        let specs = manifest.experiments.iter();
        let specs = specs.filter(|spec| spec.waits_for(Size::Smoke).is_none());
        let mut specs: Vec<_> = specs.collect();
        specs.sort_by_key(|spec| grid::count_points(spec, Size::Smoke));
        let mut dice = Dice::new(97, &slug, 0);
        let seed = dice.below(1000).to_string();
        let mut tries = specs.into_iter().flat_map(|spec| {
            let mut axes = spec.axis_names();
            axes.sort_by_cached_key(|_| dice.next());
            let pairs = move |axis| {
                candidates(spec, axis)
                    .into_iter()
                    .map(move |it| (spec, axis, it))
            };
            axes.into_iter().flat_map(pairs)
        });
        let accepted = tries.find_map(|(spec, axis, values)| {
            let target = format!("{slug}/{}", spec.name);
            let set = format!("{axis}={},{}", values[0], values[1]);
            let options = [
                "--size",
                "smoke",
                "--replicates",
                "1",
                "--seed",
                &seed,
                "--name",
                "it",
                "--json",
            ];
            let output = world.run(&[&[&target, "--set", &set][..], &options].concat());
            let errors = String::from_utf8_lossy(&output.stderr);
            // The experiment may refuse a value, with exit code 2.
            assert!(
                matches!(output.status.code(), Some(0 | 2)),
                "{target} {set}: {errors}"
            );
            output
                .status
                .success()
                .then_some((spec, axis, values, output.stdout))
        });
        let (spec, axis, values, printed) = accepted.expect("some value is accepted");
        let case = format!("{slug}/{} {axis}={values:?}", spec.name);

        let printed = json(&String::from_utf8_lossy(&printed));
        let rows = printed["papers"][0]["table"]
            .as_array()
            .expect("a table")
            .iter();
        let value = |row: &serde_json::Value| {
            Value::parse(row[format!("axis.{axis}")].to_string().trim_matches('"'))
        };
        let mut shown: Vec<Value> = rows.map(value).collect();
        shown.dedup();
        assert_eq!(shown, values, "{case}");

        let folder = world.path().join("scratch/smoke/variant-it").join(&slug);
        let page = fs::read_to_string(folder.join("README.md")).expect("a page");
        let file = page
            .split("<img src=\"")
            .nth(1)
            .and_then(|rest| rest.split_once(".svg"));
        let (stem, _) = file.unwrap_or_else(|| panic!("{case} has no figure: {page}"));
        let figure = fs::read_to_string(folder.join(format!("{stem}.csv"))).expect("its data");
        for value in &values {
            // The value is the panel, one of the series' axes, or x.
            let is_drawn = |line: &str| {
                let fields: Vec<&str> = line.split(',').collect();
                let series = fields[1]
                    .split(' ')
                    .filter_map(|it| it.strip_prefix(axis)?.strip_prefix('='));
                let mut texts = series.chain([fields[0], fields[4]]);
                texts.any(|text| Value::parse(text.trim_start_matches('\'')) == *value)
            };
            assert!(
                figure.lines().skip(1).any(is_drawn),
                "{case}: {value} is not in {figure}"
            );
        }
    }
}

/// Sweeps an experiment at size smoke. Returns what it prints, and a function that reads a file of its report.
fn swept(target: &str, set: &str) -> (String, impl Fn(&str) -> String) {
    let world = World::new();
    let printed = world.succeed(&[target, "--set", set, "--size", "smoke", "--name", "it"]);
    let (slug, _) = target.split_once('/').expect("an experiment");
    let report = files(&world.path().join("scratch/smoke/variant-it").join(slug));
    let read = move |name: &str| String::from_utf8_lossy(&report[name]).into_owned();
    (printed, read)
}

#[test]
fn a_sweep_names_its_problem_and_its_fixed_settings() {
    let (printed, read) = swept("mspd/demo", "nodes=4,8");
    for text in [printed, read("README.md")] {
        assert!(text.contains("Hinge loss on breast-cancer data"), "{text}");
        assert!(text.contains("delay=100 graph=path"), "{text}");
    }
    assert!(!read("figures/demo-error.svg").contains("conference"));

    let page = swept("lpi-gd/race", "samples=77").1("README.md");
    assert!(page.contains("caption: “This logistic"), "{page}");
    assert!(!page.contains("has 77"), "{page}");
}

#[test]
fn five_numbers_are_drawn_along_the_horizontal_axis() {
    let (_, read) = swept("sgd-max-margin/demo", "learning-rate=0.1,0.3,1,3,10");
    assert!(read("README.md").contains("figures/demo-sweep.svg"));
    let points = read("figures/demo-sweep.csv");
    assert_eq!(points.lines().count(), 1 + 2 * 5, "{points}");
    assert!(
        points.contains(",method=constant,measured,margin,0.3,"),
        "{points}"
    );
}

/// Returns the texts of an SVG file, and the number of curves in each colour.
fn drawn(svg: &str) -> (Vec<&str>, BTreeMap<&str, usize>) {
    let texts = svg.split("</text>").filter_map(|it| it.rsplit('>').next());
    let mut colours = BTreeMap::new();
    for rest in svg.split("class=\"line ").skip(1) {
        *colours.entry(&rest[..2]).or_default() += 1;
    }
    (texts.collect(), colours)
}

#[test]
fn each_panel_compares_the_methods_however_many_settings_are_swept() {
    let world = World::new();
    let figure = |sets: &[&str], id: &str| {
        let mut run = vec!["sparsified-sgd/demo", "--size", "smoke", "--name", "it"];
        run.extend(sets.iter().flat_map(|set| ["--set", set]));
        world.succeed(&run);
        let report = files(&world.path().join("scratch/smoke/variant-it/sparsified-sgd"));
        let name = format!("figures/demo-{id}.svg");
        assert!(String::from_utf8_lossy(&report["README.md"]).contains(&name));
        String::from_utf8_lossy(&report[&name]).into_owned()
    };

    let (densities, nodes) = ("density=0.01,0.1", "nodes=2,4");
    for (sets, id, panels) in [
        (&[densities][..], "loss", 2),
        (&[densities, nodes], "loss", 4),
        (&[densities, "step-size=0.5,1,2,4,8,16"], "sweep", 2),
        (&[densities, nodes, "step-size=1,2,4"], "sweep", 4),
    ] {
        let svg = figure(sets, id);
        let (texts, colours) = drawn(&svg);
        // Each method has a curve in every panel, and one in the legend.
        assert_eq!(colours.into_values().collect::<Vec<_>>(), [panels + 1; 2]);
        assert!(
            texts.contains(&"top-k") && texts.contains(&"dense SGD"),
            "{texts:?}"
        );
    }
}

#[test]
fn the_csv_file_also_has_the_metrics_that_are_not_printed() {
    let (_, read) = swept("lpi-gd/demo", "condition=10");
    let table = read("tables/demo.sweep.csv");
    for metric in [",calls-to-accuracy,", ",error,", ",calls,"] {
        assert_eq!(table.matches(metric).count(), 4, "{table}");
    }
}

#[test]
fn a_demo_that_never_ran_has_a_time_estimate() {
    let (world, folder) = (World::new(), "reports/performance");
    copy_folder(&repository().join(folder), &world.path().join(folder));
    for (demo, set) in [
        ("sparsified-sgd/demo", "steps=1e9"),
        ("lpi-gd/demo", "steps=1e9"),
        ("sgd-max-margin/demo", "epochs=1e9"),
        ("mspd/demo", "time=1e9"),
    ] {
        let plan = world.succeed(&[demo, "--set", set, "--plan"]);
        assert!(plan.contains("to run, about "), "{plan}");
    }
}

#[test]
fn the_cells_of_a_named_run_do_not_become_controls_when_a_default_changes() {
    let world = World::new();
    world.succeed(&["mspd/demo", "--size", "smoke", "--name", "old"]);
    let figure = "scratch/smoke/variant-old/mspd/figures/demo-error.svg";
    let figure = fs::read_to_string(world.path().join(figure)).expect("a figure");
    assert!(!figure.contains("conference"), "{figure}");

    world.edit_manifest(
        "mspd",
        "delay = 100, local-steps",
        "delay = 50, local-steps",
    );
    world.succeed(&["export", "old", "--format", "csv", "out"]);
    let cells = fs::read_to_string(world.path().join("out/cells.csv")).expect("a table");
    assert_eq!(cells.matches(",false,true\n").count(), 4, "{cells}");
}

#[test]
fn an_estimate_names_the_changed_axes_that_it_ignores() {
    let world = World::new();
    let report = "reports/paper/pipeline-parallel-pprs";
    let committed = repository().join(report);
    copy_folder(&committed, &world.path().join(report));
    let plan = |options: &[&str]| {
        let run = ["run", "pipeline-parallel-pprs/cone", "--size", "full"];
        let text = world.succeed(&[&run[..], &["--plan"], options].concat());
        text.split_whitespace().collect::<Vec<_>>().join(" ")
    };
    assert!(plan(&[]).ends_with("(estimated from recorded runs)"));
    let larger = plan(&["--set", "dimension=100000"]);
    assert!(
        larger.ends_with("(estimated for the usual `dimension`)"),
        "{larger}"
    );
}

#[test]
fn a_sweep_and_show_say_which_rows_run_the_plain_form() {
    let world = World::new();
    let name = "sparsified-sgd/digits-methods";
    let case = "method=topk-ef,percent=0.11,larger=1";
    let sweep = world.succeed(&[name, "--size", "smoke", "--case", case, "--name", "mine"]);
    let page = "scratch/smoke/variant-mine/sparsified-sgd/README.md";
    let page = fs::read_to_string(world.path().join(page)).expect("a page");
    for text in [sweep, page, world.succeed(&["show", name])] {
        assert!(text.contains("`plain.rs` takes the steps of"), "{text}");
    }
}

#[test]
fn claims_on_other_settings_are_said_to_be_worded_for_the_default_ones() {
    let world = World::new();
    let run = |name: &str, change: [&str; 2]| {
        let arguments = ["mspd", "--claim", "N10", "--size", "smoke", "--name", name];
        let printed = world.succeed(&[&arguments[..], &change].concat());
        let folder = world
            .path()
            .join(format!("scratch/smoke/variant-{name}/mspd"));
        let read = |page: &str| fs::read_to_string(folder.join(page)).expect("a page");
        [printed, read("README.md"), read("claims/N10.md")]
    };
    for text in run("nodes", ["--set", "nodes=12"]) {
        assert!(text.contains("worded for the default settings"), "{text}");
    }
    for text in run("seed", ["--seed", "7"]) {
        assert!(!text.contains("worded for"), "{text}");
    }
}

#[test]
fn a_figure_over_a_scalar_has_a_point_at_its_median_for_each_setting() {
    let world = World::new();
    world.succeed(&["mspd/journal-rounds", "--size", "smoke", "--name", "scalar"]);
    let folder = world.path().join("scratch/smoke/variant-scalar/mspd");
    let column = |file: &str, filter: &str, index: usize| -> Vec<String> {
        let text = fs::read_to_string(folder.join(file)).expect("a table");
        let rows = text.lines().filter(|row| row.contains(filter));
        rows.filter_map(|row| Some(row.split(',').nth(index)?.to_owned()))
            .collect()
    };
    let drawn = column("figures/journal-rounds-rounds.csv", ",measured,", 4);
    let medians = column("tables/journal-rounds-needs.csv", ",inverse-accuracy,", 6);
    assert_eq!(drawn.len(), 4);
    assert_eq!(drawn, medians);
}
