//! Held-out problems of a toy paper whose answers are known: its value is a shift plus Gaussian noise.

mod looks;

use std::fs;
use std::process::Command;

use harness_core::{CellContext, CellError, CellResult, Experiment, Outcome, Paper, Runner};
use harness_numerics::random::standard_normal;
use harness_project::{
    Config, HeldOutOutcome, Project, RunRequest, Size, StabilityRequest, error_text,
};
use harness_testkit::conformance::datasets_folder;
use harness_testkit::tempfile::{TempDir, tempdir};
use serde::Deserialize;

use crate::FACTS;

static PAPER: Paper = Paper {
    slug: "my-paper",
    manifest: include_str!("paper.toml"),
    experiments: &[Runner::of::<Values>("values")],
    checks: &[],
};

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Values {
    source: Source,
    shift: f64,
    spread: f64,
    /// An optional axis, which the manifest omits.
    fault: Option<Fault>,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Source {
    Noise,
    Iris,
    Digits,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Fault {
    Error,
    Nan,
}

impl Experiment for Values {
    fn datasets(&self) -> Vec<&'static str> {
        match self.source {
            Source::Noise => vec![],
            Source::Iris => vec!["iris"],
            Source::Digits => vec!["digits"],
        }
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let noise = match self.fault {
            Some(Fault::Error) => return Err(CellError::Bug("it broke".to_owned())),
            Some(Fault::Nan) => f64::NAN,
            None => standard_normal(&mut cell.stream("noise")?),
        };
        let rows = match self.datasets().first() {
            Some(name) => cell.dataset(name)?.rows,
            None => 0,
        };
        cell.scalar("value", self.shift + self.spread * noise)?;
        cell.scalar("rows", rows as f64)?;
        Ok(Outcome::Done)
    }
}

const TABLE: &str = "reports/stability/held-out/my-paper.csv";

/// A repository with the toy paper and both of its reports.
struct Toy(TempDir);

impl Toy {
    fn new(problems: &str) -> Self {
        let toy = Self(tempdir().expect("a folder"));
        fs::create_dir_all(toy.0.path().join("papers/my-paper")).expect("made");
        std::os::unix::fs::symlink(datasets_folder(), toy.0.path().join("datasets"))
            .expect("linked");
        toy.git("init -q");
        toy.declare(problems);
        for size in [Size::Paper, Size::Quick] {
            toy.run(size);
        }
        toy
    }

    fn git(&self, line: &str) {
        let line = format!("-c user.name=test -c user.email=test@localhost {line}");
        let mut git = Command::new("git");
        let output = git
            .current_dir(self.0.path())
            .args(line.split(' '))
            .output();
        assert!(output.expect("git starts").status.success(), "{line}");
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.0.path().join(name), text).expect("written");
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.0.path().join(name)).expect(name)
    }

    /// Commits the manifest with these problems.
    fn declare(&self, problems: &str) {
        self.commit(&format!("{}\n{problems}", PAPER.manifest));
    }

    fn edit(&self, from: &str, to: &str) {
        let manifest = self.read("papers/my-paper/paper.toml");
        assert!(manifest.contains(from), "{from}");
        self.commit(&manifest.replace(from, to));
    }

    fn commit(&self, manifest: &str) {
        self.write("papers/my-paper/paper.toml", manifest);
        self.git("add papers");
        self.git("commit -q --allow-empty -m next");
    }

    fn project(&self) -> Project {
        Project::open(self.0.path(), Config::new(&[&PAPER], FACTS)).expect("a project")
    }

    fn run(&self, size: Size) {
        let outcome = self.project().run(&RunRequest::new("my-paper", size));
        outcome.expect("it runs");
    }

    fn held_out(&self, rerun: &[&str]) -> Result<HeldOutOutcome, String> {
        let rerun: Vec<String> = rerun.iter().map(|name| (*name).to_owned()).collect();
        let outcome = self
            .project()
            .held_out(&StabilityRequest::new(1, Size::Paper), &rerun);
        outcome.map_err(|error| error_text(&error))
    }

    /// Runs the problems without errors, and returns the sentences that count them.
    fn sentences(&self, rerun: &[&str]) -> String {
        let outcome = self.held_out(rerun).expect("it runs");
        assert_eq!(outcome.errors, [""; 0]);
        outcome.papers[0].1.sentences(str::to_owned)
    }

    /// Returns the problems of `check`, or its error.
    fn check(&self) -> String {
        match self.project().check(&[]) {
            Ok(checked) => checked.problems.join("\n"),
            Err(error) => error_text(&error),
        }
    }

    /// Asserts that both reports and the index show a text, once they have been rendered.
    fn assert_shown(&self, text: &str) {
        self.project().render(&[], None, false).expect("it renders");
        for page in [
            "paper/my-paper/evidence.md",
            "quick/my-paper/evidence.md",
            "../README.md",
        ] {
            let page = self.read(&format!("reports/{page}"));
            assert!(page.contains(text), "{text}: {page}");
        }
    }
}

fn problem(name: &str, keys: &str) -> String {
    format!(
        "[[held-out]]\nname = \"{name}\"\n{}\n\n",
        keys.replace("; ", "\n")
    )
}

#[test]
fn each_result_is_recorded_once_and_shown() {
    let problems = [
        problem("Near", "tests = 'C1'; set = { shift = 0.5 }"),
        problem(
            "Far",
            "tests = 'C1'; set = { shift = 2 }; analysis = 'It is far.'",
        ),
        problem(
            "Edge",
            "tests = 'C1.upper'; set = { shift = 1, spread = 3 }; replicates = 20",
        ),
        // The test is missed too, but that does not count without the guard.
        problem(
            "Off",
            "tests = 'C1.lower'; guards = 'C1.upper'; set = { shift = [2, -9] }",
        ),
        problem("Lost", "tests = 'C1'; set = { 'values.fault' = 'nan' }"),
    ];
    let toy = Toy::new(&problems.concat());
    toy.assert_shown("5 not run");

    let expected = "Held-out problems: 1 passed, 2 failed, 1 inconclusive, 1 not tested. \
        Failed: Far; Lost. Inconclusive: Edge. Not tested: Off.";
    assert_eq!(toy.sentences(&[]), expected);
    let stale = toy.project().render(&[], None, true).expect("it renders");
    assert!(stale.is_empty(), "{stale:?}");
    toy.assert_shown("1 passed, 2 failed, 1 inconclusive, 1 not tested");
    assert_eq!(toy.check(), "");
    assert!(
        toy.read("reports/paper/my-paper/README.md")
            .contains("Does it hold? Yes")
    );

    let evidence = toy.read("reports/paper/my-paper/evidence.md");
    for text in [
        "| Far | ❌&nbsp;failed | [C1](claims/C1.md), upper | 2.0",
        "median at most 1: missed in 2 of 2 groups",
        "upper (precondition)",
        "10 of 10 runs gave no number, and count as the worst possible value",
        "**Far.** C1 (upper) missed its criterion by 1: we measured 2.0",
        "“median at most 1”. It is far.",
        "inconclusive after 4 of 4 looks",
    ] {
        assert!(evidence.contains(text), "{text}: {evidence}");
    }

    let table = toy.read(TABLE);
    assert_eq!(toy.sentences(&[]), expected);
    assert_eq!(toy.read(TABLE), table);
}

#[test]
fn a_file_or_another_dataset_replaces_the_data() {
    let problems = [
        problem("Wine", "tests = 'C2'; data = { iris = 'wine' }"),
        problem(
            "Mine",
            "tests = 'C2'; data = { iris = 'my rows.csv,label=kind' }",
        ),
        // The test selects `iris`, and the experiment does not declare `digits`.
        problem("Digits", "tests = 'C2'; set = { source = 'digits' }"),
    ];
    let toy = Toy::new(&problems.concat());
    assert!(toy.check().contains("my rows.csv does not exist"));
    let rows: Vec<String> = (0..12)
        .map(|row| format!("{row}.5,{},{}", row % 5, row % 2))
        .collect();
    let file = format!("x,y,kind\n{}\n", rows.join("\n"));
    toy.write("my rows.csv", &file);

    assert_eq!(
        toy.sentences(&[]),
        "Held-out problems: 2 passed, 1 failed. Failed: Mine."
    );
    let table = toy.read(TABLE);
    let estimates: Vec<_> = table
        .lines()
        .skip(1)
        .map(|row| row.split(',').nth(9))
        .collect();
    assert_eq!(estimates, ["178", "12", "1797"].map(Some));

    toy.write("my rows.csv", &file.replace("3.5", "3.6"));
    assert!(
        toy.check()
            .contains("“Mine” is outdated, because its data have changed")
    );
    // A clone that lacks the file still shows the result.
    fs::remove_file(toy.0.path().join("my rows.csv")).expect("removed");
    assert_eq!(toy.check(), "");
    toy.assert_shown("2 passed, 1 failed");
}

#[test]
fn a_result_is_outdated_by_what_it_depends_on_and_by_nothing_else() {
    let toy = Toy::new(&problem(
        "Near",
        "tests = 'C1.upper'; set = { shift = 0.5 }",
    ));
    toy.sentences(&[]);
    // Users commit these digests.
    assert!(
        toy.read(TABLE)
            .contains(",9da7c44574c30d0f,6e46dd10defc9b56,707fad599d0ba61b"),
        "{}",
        toy.read(TABLE)
    );

    for (from, to) in [
        ("The value is small.", "It is small."),
        ("at-least = -5", "at-least = -6"),
        ("[0.01, 0.02]", "[0.02, 0.01]"),
        ("set = {", "because = 'It is near.'\nset = {"),
    ] {
        toy.edit(from, to);
        assert!(!toy.check().contains("Near"), "{to}");
        toy.edit(to, from);
    }
    for (from, to) in [
        ("at-most = 1 }", "at-most = 2 }"),
        ("shift = 0.5", "shift = 0.25"),
        ("set = {", "replicates = 12\nset = {"),
        ("\"median\"", "\"mean\""),
    ] {
        toy.edit(from, to);
        let expected = "“Near” is outdated, because its declaration";
        assert!(toy.check().contains(expected), "{to}");
        toy.assert_shown("1 outdated");
        assert!(
            !toy.read("reports/paper/my-paper/evidence.md")
                .contains("0.50")
        );
        toy.edit(to, from);
    }
    toy.assert_shown("1 passed");

    // The problem overrides this axis, so only the full-size report's numbers change, as after an edit of the code.
    toy.edit("\"noise\", shift = 0,", "\"noise\", shift = 0.125,");
    for size in [Size::Quick, Size::Paper] {
        toy.run(size);
        let page = toy.read(&format!("reports/{size}/my-paper/evidence.md"));
        assert!(page.contains("1 outdated"), "{page}");
    }
    assert!(
        toy.check()
            .contains("other numbers in the full-size report")
    );
    assert_eq!(toy.sentences(&[]), "Held-out problem: 1 passed.");
}

#[test]
fn a_failure_cannot_be_revised_or_deleted_away() {
    let toy = Toy::new(&problem("Far", "tests = 'C1'; set = { shift = 2 }"));
    toy.sentences(&[]);
    let first = toy.read(TABLE);

    toy.edit("shift = 2", "shift = 0.5");
    let expected = "Held-out problem: 1 failed. Failed: Far (passed after a revision).";
    assert_eq!(toy.sentences(&[]), expected);
    assert_eq!(toy.sentences(&["Far"]), expected);
    let table = toy.read(TABLE);
    assert!(
        table.starts_with(&first) && table.contains("\nFar,3,"),
        "{table}"
    );
    let evidence = toy.read("reports/paper/my-paper/evidence.md");
    for text in [
        "failed; passed after a revision",
        "*First run:*",
        "*Run 3:*",
        "The first run had `shift=2`, and the latest one had `shift=0.5`.",
    ] {
        assert!(evidence.contains(text), "{text}: {evidence}");
    }

    toy.edit("\"Far\"", "\"Near\"");
    let expected = "Held-out problems: 1 passed, 1 outdated. Outdated: Far (first result: failed).";
    assert_eq!(toy.sentences(&[]), expected);
    toy.declare("");
    assert!(
        toy.check()
            .contains("a result of “Far”, which papers/my-paper/paper.toml does not declare")
    );
    toy.assert_shown("2 outdated");

    toy.write(TABLE, &table[..table.len() - 9]);
    assert!(toy.check().contains("my-paper.csv"));
}

#[test]
fn a_pass_after_an_edit_of_the_experiment_is_no_correction() {
    let toy = Toy::new(&problem("Wide", "tests = 'C1.upper'; set = { spread = 1 }"));
    let revise = |from: &str, to: &str| {
        toy.edit(from, to);
        for size in [Size::Paper, Size::Quick] {
            toy.run(size);
        }
        toy.sentences(&[])
    };
    let failed = "Held-out problem: 1 failed. Failed: Wide.";
    let revised = "Held-out problem: 1 failed. Failed: Wide (passed after a revision).";
    assert_eq!(
        revise("\"noise\", shift = 0,", "\"noise\", shift = 9,"),
        failed
    );
    assert_eq!(revise("shift = 9,", "shift = -3,"), revised);
    let evidence = toy.read("reports/paper/my-paper/evidence.md");
    let note = "**Wide.** Its tests, experiments or data were changed between the runs. C1";
    assert!(evidence.contains(note), "{evidence}");

    assert_eq!(revise("shift = -3,", "shift = 8,"), failed);
    assert_eq!(revise("at-most = 1 }", "at-most = 20 }"), revised);
    // Each run keeps the criterion that judged it.
    let evidence = toy.read("reports/paper/my-paper/evidence.md");
    for text in ["median at most 1: missed", "median at most 20: met"] {
        assert!(evidence.contains(text), "{text}: {evidence}");
    }
}

#[test]
fn nothing_runs_with_a_stale_report_or_uncommitted_code() {
    let toy = Toy::new(&problem("Near", "tests = 'C1'; set = { shift = 0.5 }"));
    fs::create_dir(toy.0.path().join("papers/my-paper/src")).expect("made");
    toy.write("papers/my-paper/src/lib.rs", "");
    let error = toy.held_out(&[]).expect_err("untracked");
    assert!(error.contains("git add papers/my-paper/src"), "{error}");

    toy.edit("[0.01, 0.02]", "[0.01, 0.03]");
    let error = toy.held_out(&[]).expect_err("stale");
    assert!(error.contains("reports/paper/my-paper is stale"), "{error}");

    toy.run(Size::Paper);
    toy.write("papers/my-paper/src/lib.rs", "// A trial edit.");
    let error = toy.held_out(&[]).expect_err("uncommitted");
    assert!(error.contains("git add papers/my-paper/src"), "{error}");
    assert!(!toy.0.path().join(TABLE).exists());
}

#[test]
fn an_error_records_nothing_and_the_other_problems_still_run() {
    let problems = [
        problem("Broken", "tests = 'C1'; set = { 'values.fault' = 'error' }"),
        problem("Near", "tests = 'C1'; set = { shift = 0.5 }"),
    ];
    let toy = Toy::new(&problems.concat());
    let outcome = toy.held_out(&[]).expect("it runs");
    let line = PAPER.manifest.lines().count() + 3;
    let start = format!("papers/my-paper/paper.toml:{line}: “Broken” did not finish: ");
    assert!(
        matches!(&outcome.errors[..], [error] if error.starts_with(&start) && error.contains("it broke")),
        "{:?}",
        outcome.errors
    );
    assert!(!toy.read(TABLE).contains("Broken"));
    toy.assert_shown("1 passed, 1 not run");

    let error = toy.held_out(&["Nearr"]).expect_err("unknown");
    assert!(error.contains("did you mean `Near`?"), "{error}");
    let manifest = toy.read("papers/my-paper/paper.toml");
    toy.write(
        "papers/my-paper/paper.toml",
        &manifest.replace("0.5", "0.25"),
    );
    let error = toy.held_out(&[]).expect_err("uncommitted");
    assert!(
        error.contains("git add papers/my-paper/paper.toml"),
        "{error}"
    );
}

#[test]
fn a_wrong_declaration_gets_one_error_with_its_line() {
    let toy = Toy::new("");
    assert!(
        !toy.read("reports/paper/my-paper/README.md")
            .contains("eld-out")
    );
    assert!(
        toy.held_out(&[])
            .expect_err("none")
            .contains("has no held-out problem")
    );

    for (keys, expected) in [
        ("tests = 'C3'; set = { shfit = 1 }", "unknown claim `C3`"),
        (
            "tests = 'C1.uper'; set = { shift = 1 }",
            "did you mean `upper`?",
        ),
        ("tests = []; set = { shift = 1 }", "names no test"),
        (
            "tests = 'C1'; guards = 'C1.upper'; set = { shift = 1 }",
            "`C1.upper` appears twice",
        ),
        ("tests = 'C1'", "needs `set` or `data`"),
        ("tests = 'C1'; set = { shfit = 1 }", "did you mean `shift`?"),
        (
            "tests = 'C1'; set = { values.shift = 1 }",
            "quote the whole key",
        ),
        (
            "tests = 'C1'; set = { 'tables.shift' = 1 }",
            "reads an experiment `tables`",
        ),
        (
            "tests = 'C1'; set = { 'values.size' = 1 }",
            "axis `size`: the experiment has no such axis",
        ),
        (
            "tests = 'C1'; set = { source = 'wine' }",
            "`wine` is unknown",
        ),
        (
            "tests = 'C1'; set = { spread = 0.01 }",
            "leaves the experiment `values` as it is",
        ),
        (
            "tests = ['C1', 'C2']; data = { iris = 'wine' }",
            "leaves the experiment `values`",
        ),
        (
            "tests = 'C2'; data = { irs = 'wine' }",
            "did you mean `iris`?",
        ),
        (
            "tests = 'C2'; data = { iris = 'vine' }",
            "did you mean `wine`?",
        ),
        (
            "tests = 'C2'; set = { source = ['noise', 'digits'] }",
            "no cell has source = iris",
        ),
        (
            "tests = 'C1'; set = { shift = 1 }; replicates = 7",
            "could never fail",
        ),
    ] {
        toy.declare(&problem("Wrong", keys));
        for message in [toy.check(), toy.held_out(&[]).expect_err(keys)] {
            assert!(message.contains(expected), "{keys}: {message}");
            assert_eq!(
                message.matches("paper.toml:").count(),
                1,
                "{keys}: {message}"
            );
        }
    }

    toy.declare(&problem("Twice", "tests = 'C1'; set = { shift = 1 }").repeat(2));
    assert!(
        toy.check()
            .contains("held-out problem `Twice` appears twice")
    );
    toy.commit(&format!("held-out = []\n{}", PAPER.manifest));
    toy.assert_shown("No held-out problems.");
}
