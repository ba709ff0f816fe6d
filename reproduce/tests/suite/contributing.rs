//! Tests that the paper in CONTRIBUTING matches `examples/my-paper` and passes the conformance checks. That package
//! has a different name, so that readers can use `my-paper` themselves.

use crate::world::repository;

#[test]
fn the_guide_quotes_the_example_verbatim() {
    let root = repository();
    let read = |name: &str| std::fs::read_to_string(root.join(name)).expect("it is there");
    let guide = read("CONTRIBUTING.md");
    let (_, section) = guide.split_once("## Add a paper").expect("a section");
    let (_, code) = section.split_once("```rust\n").expect("a listing");
    let (code, _) = code.split_once("```").expect("its end");
    assert!(
        read("examples/my-paper/src/lib.rs").contains(code),
        "{code}"
    );
}

#[test]
fn the_walk_through_has_at_most_600_words() {
    let guide = std::fs::read_to_string(repository().join("CONTRIBUTING.md")).expect("it is there");
    let opening: Vec<&str> = guide.split("\n## ").take(2).collect();
    assert!(opening[1].starts_with("Add a paper") && opening[1].contains("just bench"));
    let words = opening.iter().flat_map(|text| text.split_whitespace());
    let count = words
        .filter(|word| word.contains(char::is_alphanumeric))
        .count();
    assert!(count <= 600, "{count} words");
}

#[test]
fn the_example_conforms() {
    harness_testkit::conform(&example_paper::PAPER);
}

/// A copy of the benchmark must pass the tests that the program runs on all of its papers.
#[test]
fn the_benchmark_of_solvers_conforms() {
    let papers = [&example_solvers::PAPER];
    harness_testkit::conform_all(&papers);
    harness_testkit::all_rows_are_used(&papers);
    harness_testkit::named_values_run(&papers, &[]);
}

#[test]
fn native_arithmetic_lifts_only_the_lints_on_floats() {
    let rules = |folder: &str| {
        let text = std::fs::read_to_string(repository().join(folder).join("clippy.toml"));
        let lines = text.expect("it is there");
        let lines = lines.lines().filter(|line| !line.trim().starts_with('#'));
        lines.map(str::to_owned).collect::<Vec<_>>()
    };
    let mut expected = rules(".");
    expected.retain(|line| !line.contains("\"f64::") && !line.contains("\"f32::"));
    assert!(expected.iter().any(|line| line.contains("Instant::now")));
    assert_eq!(rules("examples/my-paper"), expected);
    assert_eq!(rules("examples/solvers"), expected);
}
