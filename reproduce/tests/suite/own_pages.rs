//! Tests of the page that a run with other data or values gets.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;

use crate::world::{World, assert_same_files, files, json};

const CORE: [&str; 5] = [
    "mspd",
    "sparsified-sgd",
    "lpi-gd",
    "sgd-max-margin",
    "resnet-scaling",
];

/// Returns rows of features and a label, 0 or 1. The classes are separable if `gap` is at least 1.
fn rows(seed: u64, count: usize, width: usize, gap: f64) -> Vec<(Vec<f64>, usize)> {
    let mut state = seed;
    let mut uniform = move || {
        state = state
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1);
        f64::from((state >> 54) as u32) / 1024.0
    };
    let row = |index: usize| {
        let label = usize::from(index.is_multiple_of(3));
        let mut features: Vec<f64> = (0..width).map(|_| uniform()).collect();
        features[0] += gap * label as f64;
        (features, label)
    };
    (0..count).map(row).collect()
}

fn write_csv(world: &World, name: &str, rows: &[(Vec<f64>, usize)]) {
    let mut text = String::new();
    for (features, label) in rows {
        features
            .iter()
            .for_each(|x| write!(text, "{x},").expect("a string"));
        writeln!(text, "{label}").expect("a string");
    }
    fs::write(world.path().join(name), text).expect("written");
}

/// Runs a paper at size smoke, and returns what it printed and the files of its report.
fn run(world: &World, target: &str, options: &[&str]) -> (String, BTreeMap<String, Vec<u8>>) {
    let command = ["run", target, "--size", "smoke", "--name", "mine"];
    let printed = world.succeed(&[&command[..], options].concat());
    let slug = target.split('/').next().unwrap_or_default();
    let folder = world.path().join("scratch/smoke/variant-mine").join(slug);
    (words(&printed), files(&folder))
}

fn words(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn page(report: &BTreeMap<String, Vec<u8>>) -> String {
    String::from_utf8_lossy(&report["README.md"]).into_owned()
}

/// Returns the measurements that a page presents as the user's: its answer, and the cell of each claim.
fn measurements(page: &str) -> Vec<String> {
    let answers = page.lines().filter(|line| line.starts_with("> **"));
    let claims = page
        .lines()
        .filter(|line| line.starts_with('|') && line.contains("](claims/"));
    let cells = claims.filter_map(|line| line.split(" | ").nth(2));
    answers.chain(cells).map(str::to_owned).collect()
}

#[test]
fn every_number_that_is_presented_as_the_users_changes_with_their_data() {
    let world = World::new();
    for slug in CORE {
        // A margin needs separable classes, on which the error of mspd would be 0 for any table.
        let scale = if slug == "sgd-max-margin" { 1.0 } else { 0.125 };
        let [first, second] =
            [(1, 60, 2, 2.0), (2, 90, 3, 3.0)].map(|(seed, count, width, gap)| {
                write_csv(&world, "mine.csv", &rows(seed, count, width, gap * scale));
                run(&world, slug, &["--data", "mine.csv"]).1
            });
        let [before, after] = [&first, &second].map(|report| measurements(&page(report)));
        assert!(!before.is_empty() && before.len() == after.len(), "{slug}");
        for text in before.iter().chain(&after) {
            assert!(!text.contains("iris") && !text.contains("cancer"), "{text}");
        }
        // A count of runs, as in "in 2 of 2 runs", or a phrase without a number may well stay the same.
        let has_estimate =
            |text: &&String| text.contains(char::is_numeric) && !text.contains(" of 2 runs");
        for (before, after) in before
            .iter()
            .zip(&after)
            .filter(|(text, _)| has_estimate(text))
        {
            assert_ne!(before, after, "{slug}");
        }
        // No cell was run on other data.
        let digests = |report: &BTreeMap<String, Vec<u8>>| -> Vec<String> {
            let text = String::from_utf8_lossy(&report["cells.csv"]);
            text.lines().skip(1).map(str::to_owned).collect()
        };
        let (before, after) = (digests(&first), digests(&second));
        let same = before.iter().filter(|cell| after.contains(cell));
        // Two tables can need equally many calls.
        let same: Vec<_> = same.filter(|_| slug != "lpi-gd").collect();
        assert!(!before.is_empty() && same.is_empty(), "{slug}: {same:?}");
    }
}

#[test]
fn the_page_and_the_terminal_give_the_same_answer_about_the_file() {
    let world = World::new();
    write_csv(&world, "my_table.csv", &rows(1, 60, 2, 1.2));
    let (printed, report) = run(&world, "sparsified-sgd", &["--data", "my_table.csv"]);
    let page = page(&report);
    let answer = page
        .lines()
        .find_map(|line| line.strip_prefix("> "))
        .expect("an answer");
    assert!(
        printed.contains(&words(&answer.replace("**", ""))),
        "{printed}\n{answer}"
    );
    assert!(answer.contains("needs at least 6 runs"), "{answer}");
    assert!(
        page.contains("**Your data:** `my_table.csv`, 60 rows of 2"),
        "{page}"
    );
    assert!(report.contains_key("figures/your-table-bits.svg"));
    for inherited in [
        "Not tested",
        "revised",
        "IMPORTANT",
        "=cancer",
        "= cancer",
        "random",
    ] {
        let claims = page.split("## Claims").nth(1).expect("claims");
        assert!(!printed.contains(inherited), "{inherited}: {printed}");
        assert!(!claims.contains(inherited), "{inherited}: {claims}");
    }
}

#[test]
fn the_answer_compares_the_best_setting_of_each_method() {
    let world = World::new();
    write_csv(&world, "mine.csv", &rows(3, 90, 8, 0.5));
    let options = ["--data", "mine.csv", "--replicates", "7"];
    let (printed, _) = run(&world, "sparsified-sgd/your-table", &options);
    world.succeed(&[
        "export", "mine", "out", "--size", "smoke", "--format", "csv",
    ]);
    let table = |name: &str| -> Vec<BTreeMap<String, String>> {
        let text = fs::read_to_string(world.path().join("out").join(name)).expect("exported");
        let mut lines = text.lines().map(|line| line.split(',').map(str::to_owned));
        let header: Vec<String> = lines.next().expect("a header").collect();
        lines
            .map(|row| header.iter().cloned().zip(row).collect())
            .collect()
    };
    let (cells, mut losses) = (table("cells.csv"), BTreeMap::<_, Vec<f64>>::new());
    for row in table("values.csv")
        .iter()
        .filter(|row| row["metric"] == "excess-loss")
    {
        let cell = cells
            .iter()
            .find(|cell| cell["cell"] == row["cell"])
            .expect("its cell");
        if cell["axis.budget"] == "10" {
            let setting = (
                cell["axis.method"].as_str(),
                (&cell["axis.step-size"], cell.get("axis.compact")),
            );
            losses
                .entry(setting)
                .or_default()
                .push(row["value"].parse().expect("a number"));
        }
    }
    let best = |is_method: bool| {
        let settings = losses
            .iter()
            .filter(|((method, _), _)| (*method == "topk-ef") == is_method);
        let medians = settings.map(|(_, runs)| {
            let mut sorted = runs.clone();
            sorted.sort_by(f64::total_cmp);
            sorted[3]
        });
        medians.fold(f64::INFINITY, f64::min)
    };
    let mut shown = printed.split("an excess loss of ").skip(1).map(|rest| {
        let number = rest.split(". ").next().expect("a sentence");
        number.parse::<f64>().expect(number)
    });
    for expected in [best(true), best(false)] {
        let shown = shown.next().expect("a loss");
        assert!(
            (shown / expected - 1.0).abs() < 0.006,
            "{expected}: {printed}"
        );
    }
}

#[test]
fn dense_sgd_reads_as_many_rows_as_top_k() {
    let world = World::new();
    write_csv(&world, "mine.csv", &rows(3, 90, 7, 0.5));
    let options = ["--data", "mine.csv", "--set", "compact=false"];
    let page = page(&run(&world, "sparsified-sgd/your-table", &options).1);
    // Ten dense gradients of 8 entries have 2,560 bits. Top-k sends them in 74 rounds of 35 bits and 2 rows.
    for (method, counts) in [("top-k SGD", "| 74 | 148 |"), ("dense SGD", "| 10 | 148 |")] {
        let start = format!("| {method} |");
        let row = page.lines().find(|line| line.starts_with(&start));
        assert!(row.is_some_and(|row| row.contains(counts)), "{page}");
    }
}

#[test]
fn compare_shows_both_answers_and_leaves_the_grid_to_verbose() {
    let world = World::new();
    let answers = [("first", 1), ("second", 2)].map(|(name, seed)| {
        write_csv(&world, "mine.csv", &rows(seed, 60, 2, 0.25));
        let command = ["run", "mspd/your-table", "--size", "smoke", "--json"];
        let options = ["--data", "mine.csv", "--name", name];
        let document = json(&world.succeed(&[&command[..], &options[..]].concat()));
        let answer = document["papers"][0]["answer"][0].as_str();
        (name, words(answer.expect("an answer")))
    });
    assert_ne!(answers[0].1, answers[1].1);

    let compare =
        |options: &[&str]| world.succeed(&[&["compare", "first", "second"][..], options].concat());
    let brief = words(&compare(&[]));
    let verbose = words(&compare(&["--verbose"]));
    let markdown = compare(&["--markdown"]);
    let document = json(&compare(&["--json"]));
    for (index, (name, answer)) in answers.iter().enumerate() {
        let row = format!("{name} {answer}");
        assert!(brief.contains(&row), "{brief}");
        assert!(verbose.contains(&row), "{verbose}");
        assert!(markdown.contains(&format!("| {name} | Is ")), "{markdown}");
        let listed = &document["comparisons"][0]["Answers"][index];
        assert_eq!(listed["answer"].as_str(), Some(answer.as_str()));
    }
    assert!(!brief.contains("worst-error"), "{brief}");
    assert!(!markdown.contains("worst-error"), "{markdown}");
    assert!(verbose.contains("worst-error"), "{verbose}");

    // In a report of 0.13.0, only the page has the answer.
    let report = world.path().join("scratch/smoke/variant-first/mspd");
    let conclusion = fs::read_to_string(report.join("conclusion.json")).expect("a conclusion");
    let older = conclusion.replace("table_answers", "unknown");
    fs::write(report.join("conclusion.json"), older).expect("written");
    assert_eq!(words(&compare(&[])), brief);

    // Without both answers, only the grid compares the runs.
    fs::remove_file(report.join("README.md")).expect("removed");
    let printed = words(&compare(&[]));
    assert!(
        printed.contains("first This report has no answer."),
        "{printed}"
    );
    assert!(printed.contains("worst-error"), "{printed}");
}

#[test]
fn the_minimum_of_mspd_is_the_unconstrained_one() {
    let world = World::new();
    // The classes are separable, but only by weights far outside the ball of radius 5.
    write_csv(&world, "mine.csv", &rows(1, 60, 2, 1.01));
    let (printed, _) = run(&world, "mspd/your-table", &["--data", "mine.csv"]);
    assert!(printed.contains("The minimum loss is 0. "), "{printed}");
    assert!(!printed.contains("radius 5."), "{printed}");
}

#[test]
fn no_claim_gives_a_second_answer_to_the_question_of_mspd() {
    let world = World::new();
    write_csv(&world, "mine.csv", &rows(1, 60, 2, 0.25));
    let page = page(&run(&world, "mspd", &["--data", "mine.csv"]).1);
    let mut claims = page.lines().filter(|line| line.contains("](claims/"));
    assert!(page.contains("on your table"), "{page}");
    assert!(!claims.any(|claim| claim.contains("descent")), "{page}");
}

#[test]
fn the_answer_says_how_much_of_a_rare_class_a_sample_keeps() {
    let world = World::new();
    let mut rows = rows(1, 300, 2, 0.25);
    for (index, (_, label)) in rows.iter_mut().enumerate() {
        *label = usize::from(index < 20);
    }
    write_csv(&world, "mine.csv", &rows);
    let note = "samples 30 of your 300 rows, and so about 2 of the 20 in the smallest class";
    let options = ["--data", "mine.csv", "--set", "rows=30"];
    let (printed, report) = run(&world, "mspd/your-table", &options);
    assert!(
        printed.contains(note) && page(&report).contains(note),
        "{printed}"
    );
    let (printed, _) = run(&world, "mspd/your-table", &options[..2]);
    assert!(!printed.contains("samples"), "{printed}");
}

#[test]
fn a_constant_column_changes_nothing_by_its_value() {
    let world = World::new();
    let [integer, decimal] = [100.0, 14.62].map(|constant| {
        let mut rows = rows(1, 60, 2, 1.2);
        rows.iter_mut().for_each(|(row, _)| row.push(constant));
        write_csv(&world, "mine.csv", &rows);
        let report = run(&world, "sgd-max-margin/your-table", &["--data", "mine.csv"]).1;
        report["cells.csv"].clone()
    });
    assert_eq!(integer, decimal);
}

#[test]
fn a_method_that_does_not_apply_or_misses_its_target_says_so() {
    let world = World::new();
    write_csv(&world, "wide.csv", &rows(1, 200, 5, 0.0));
    for (slug, reason) in [
        ("lpi-gd", "The table has 5 features"),
        ("sgd-max-margin", "no hyperplane"),
    ] {
        let (printed, report) = run(&world, slug, &["--data", "wide.csv"]);
        for text in [printed, page(&report)] {
            assert!(
                text.contains("The method does not apply") && text.contains(reason),
                "{text}"
            );
        }
    }
    write_csv(&world, "narrow.csv", &rows(1, 200, 2, 0.3));
    let options = [
        "--data",
        "narrow.csv",
        "--set",
        "target=1e-12",
        "--set",
        "grid-factor=0.25",
    ];
    let (printed, _) = run(&world, "lpi-gd", &options);
    assert!(printed.contains("LPI-AGD misses the target"), "{printed}");
    assert!(
        !printed.contains("The ratio") && !printed.contains('∞'),
        "{printed}"
    );
}

#[test]
fn the_format_of_a_table_changes_no_result() {
    let world = World::new();
    let rows = rows(5, 48, 6, 0.4);
    write_csv(&world, "mine.csv", &rows);
    let mut sparse = String::new();
    for (features, label) in &rows {
        sparse.push_str(["-1", "+1"][*label]);
        for (index, x) in (1..).zip(features).filter(|(_, x)| **x > 0.0) {
            write!(sparse, " {index}:{x}").expect("a string");
        }
        sparse.push('\n');
    }
    fs::write(world.path().join("mine.svm"), sparse).expect("written");
    let [dense, sparse] = ["mine.csv", "breast-cancer=mine.svm"].map(|data| {
        let mut report = run(&world, "mspd", &["--data", data]).1;
        report.retain(|name, _| name.rsplit('.').next() == Some("csv"));
        report
    });
    assert_same_files(&dense, &sparse);
}

#[test]
fn a_file_without_a_name_serves_every_core_paper() {
    let world = World::new();
    write_csv(&world, "mine.csv", &rows(1, 60, 2, 1.2));
    let command = [
        "run", "core", "--size", "smoke", "--data", "mine.csv", "--name", "mine",
    ];
    let printed = words(&world.succeed(&command));
    assert_eq!(
        printed.matches("on your table").count(),
        CORE.len(),
        "{printed}"
    );
    let reply = json(&world.succeed(&[&command[..], &["--json"]].concat()));
    let papers = reply["papers"].as_array().expect("papers");
    assert!(
        papers.iter().all(|paper| paper["answer"][0].is_string()),
        "{reply}"
    );
    assert_eq!(
        json(&world.succeed(&["clean", "--stale", "--json"]))["removed"],
        0
    );
    let several = world.fail(
        2,
        &["run", "d-ladmm", "--size", "full", "--data", "mine.csv"],
    );
    assert!(several.contains("--data china=mine.csv"), "{several}");
}

#[test]
fn other_values_appear_beside_the_reference() {
    let world = World::new();
    let slug = "sgd-max-margin";
    world.quick_report(slug);
    let target = format!("{slug}/rates");
    let sets = ["--set", "time=100", "--replicates", "5", "--name", "short"];
    let printed = words(&world.succeed(&[&["run", &target][..], &sets].concat()));
    assert!(
        printed.contains("5 runs are too few for a confidence interval"),
        "{printed}"
    );
    assert!(!printed.contains("inf"), "{printed}");
    let report = files(&world.path().join("scratch/quick/variant-short").join(slug));
    let page = page(&report);
    for expected in [
        "**Changed:** `time=100` instead of `",
        "Reference run",
        "5 runs are too few",
    ] {
        assert!(page.contains(expected), "{expected}: {page}");
    }
}

#[test]
fn an_axis_of_a_larger_size_is_refused_with_a_remedy_that_works() {
    let world = World::new();
    let command = [
        "run",
        "resnet-scaling",
        "--set",
        "batches=shuffled",
        "--plan",
    ];
    let refused = words(&world.fail(2, &command));
    assert!(
        refused.contains("have the axis `batches`; add --size full"),
        "{refused}"
    );
    world.succeed(&[&command[..], &["--size", "full"]].concat());
}

#[test]
fn a_method_that_misclassifies_a_row_gets_no_fraction_of_the_margin() {
    // The classes are separable, but nearly touch.
    let world = World::new();
    let data = harness_testkit::conformance::dataset("breast-cancer");
    let rows: Vec<_> = (0..data.rows)
        .map(|row| (data.features(row).to_vec(), data.label(row) as usize))
        .collect();
    write_csv(&world, "mine.csv", &rows);
    let (printed, report) = run(&world, "sgd-max-margin/your-table", &["--data", "mine.csv"]);
    for text in [printed, page(&report)] {
        for expected in [
            "SGD with a fixed step size fails to separate the rows.",
            "Every baseline fails to separate the rows.",
        ] {
            assert!(text.contains(expected), "{text}");
        }
        assert!(!text.contains("% of the maximum margin"), "{text}");
    }
}
