//! A paper with native arithmetic, on this processor and on an emulated one from 2008.

use std::fs;
use std::path::Path;
use std::process::Command;

use harness_project::{
    Config, PaperFacts, Project, RunOutcome, RunRequest, Size, UpdateRequest, Verification,
    VerifyRequest,
};
use harness_testkit::tempfile::TempDir;

use crate::staleness::files;
use crate::{FACTS, PAPER, config, edited, git};

const EMULATOR: &str = "qemu-x86_64";
const TOLERANCE: &str = "native-arithmetic = { relative = 1e-9, absolute = 1e-12 }";

/// The paper's manifest with few steps and replicates.
fn manifest() -> String {
    assert!(PAPER.manifest.contains(TOLERANCE));
    let text = PAPER.manifest.replace("dimension = 100", "dimension = 24");
    let text = text.replace("quick = 1e4, paper = 1e5", "quick = 300, paper = 400");
    text.replace("quick = 10, paper = 20", "quick = 6, paper = 6")
}

fn folder() -> TempDir {
    let (folder, _) = crate::open(3, config());
    edited(&folder, &manifest());
    folder
}

fn run(project: &Project, size: Size, change: impl FnOnce(&mut RunRequest)) -> RunOutcome {
    let mut request = RunRequest::new("my-paper", size);
    change(&mut request);
    project.run(&request).expect("it runs")
}

fn verify(project: &Project, size: Size, minutes: Option<f64>) -> Verification {
    let mut request = VerifyRequest::default();
    (request.size, request.minutes) = (size, minutes);
    project.verify(&request).expect("it verifies")
}

#[test]
fn the_number_of_threads_changes_no_byte() {
    let [one, three] = [1, 3].map(|jobs| {
        let folder = folder();
        run(&edited(&folder, &manifest()), Size::Quick, |request| {
            request.jobs = Some(jobs);
        });
        let report = folder.path().join("reports/quick/my-paper");
        assert!(report.join("native.json").is_file());
        files(&report).into_values().collect::<Vec<_>>()
    });
    assert!(one == three);
}

#[test]
fn no_tolerance_applies_on_the_processor_of_the_report() {
    let folder = folder();
    let project = edited(&folder, &manifest());
    run(&project, Size::Quick, |_| ());
    assert!(verify(&project, Size::Quick, None).is_success());

    let report = folder.path().join("reports/quick/my-paper");
    let cells = fs::read_to_string(report.join("cells.csv")).expect("a file");
    let digest = cells.trim_end().rsplit(',').next().expect("a digest");
    for name in ["cells.csv", "native.json"] {
        let text = fs::read_to_string(report.join(name)).expect("a file");
        fs::write(report.join(name), text.replace(digest, "0000000000000000")).expect("written");
    }
    let differences = verify(&project, Size::Quick, None).differences;
    let is_strict = |line: &String| line.contains("on the processor that computed");
    assert!(differences.iter().any(is_strict), "{differences:?}");
}

#[test]
fn a_tolerance_that_accepts_nothing_or_anything_is_refused() {
    let folder = folder();
    for (terms, expected) in [
        ("{ relative = 0 }", "between 0 and 1"),
        ("{ relative = 1 }", "between 0 and 1"),
        ("{ absolute = 1e-9 }", "missing key `relative`"),
        ("{ relative = 1e-9, absolute = -1 }", "at least 0"),
        ("true", "table"),
    ] {
        let text = manifest().replace(TOLERANCE, &format!("native-arithmetic = {terms}"));
        let error = edited(&folder, &text)
            .load_one("my-paper")
            .expect_err("refused");
        assert!(error.to_string().contains(expected), "{error}");
    }
}

/// Writes both reports in the current folder, if [`on_an_old_processor`] has started this test there.
#[test]
#[ignore = "run by another test, under the emulator"]
fn child() {
    let project = Project::open(".", config()).expect("a project");
    for size in [Size::Quick, Size::Paper] {
        assert_eq!(run(&project, size, |_| ()).summary.ran, 12);
    }
}

/// Writes the reports under the emulator, whose processor has no fused multiply-add.
fn on_an_old_processor(folder: &Path) {
    let mut command = Command::new(EMULATOR);
    command
        .args(["-cpu", "Nehalem"])
        .arg(std::env::current_exe().expect("this program"));
    command
        .args(["--ignored", "--exact", "native::child"])
        .current_dir(folder);
    let output = command.output().expect("the emulator starts");
    assert!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stdout)
    );
}

#[test]
#[ignore = "needs the emulator qemu-x86_64"]
fn an_older_processor_agrees_within_the_tolerance() {
    let folder = folder();
    on_an_old_processor(folder.path());
    for command in ["init -q", "add papers reports", "commit -qm reports"] {
        git(&folder, command);
    }
    let reports = || files(&folder.path().join("reports"));
    let (emulated, project) = (reports(), edited(&folder, &manifest()));
    for (size, minutes) in [(Size::Quick, None), (Size::Paper, Some(1.0))] {
        let verification = verify(&project, size, minutes);
        assert!(
            verification.is_success() && verification.cells == 12,
            "{verification:?}"
        );
        let note = &verification.notes[0];
        assert!(
            note.contains("Nehalem") && note.contains("instead of"),
            "{note}"
        );
    }

    // The other processor's results are used only on request, and a run that agrees changes no report.
    let merged = run(&project, Size::Quick, |request| request.trust_cache = true);
    assert_eq!(merged.summary.cached, 12);
    assert_eq!(run(&project, Size::Quick, |_| ()).summary.ran, 12);
    assert!(reports() == emulated);

    // After a change of sources, the smoke cells still vouch for the full-size report.
    let mut renamed = Config::new(&[&PAPER], FACTS);
    renamed.facts.papers = vec![PaperFacts {
        shared: "renamed",
        ..FACTS.papers[0]
    }]
    .leak();
    let is_stale = || {
        let project = Project::open(folder.path(), renamed.clone()).expect("a project");
        let problems = project.check(&[]).expect("it checks").problems;
        problems.iter().any(|problem| problem.contains("is stale"))
    };
    assert!(!is_stale());

    let strict = manifest().replace(TOLERANCE, "native-arithmetic = { relative = 1e-18 }");
    let differences = verify(&edited(&folder, &strict), Size::Quick, None).differences;
    assert!(
        differences[0].contains("beyond the tolerance: loss at step"),
        "{differences:?}"
    );
    assert!(is_stale());

    let portable = verify(
        &edited(&folder, &manifest().replace(TOLERANCE, "")),
        Size::Quick,
        None,
    );
    assert!(
        portable.differences[0].ends_with("results differ"),
        "{portable:?}"
    );
    assert!(portable.notes[0].contains("relative"), "{portable:?}");

    // An update reads one method's cells again, and keeps the others.
    let figure = manifest().replace(
        "y = \"loss\",",
        "y = \"loss\", where = { method = \"last\" },",
    );
    let project = edited(&folder, &figure);
    let updated = project
        .update(&UpdateRequest::new("my-paper"))
        .expect("it updates");
    assert_eq!((updated.read, updated.kept), (6, 6));
    let verification = verify(&project, Size::Paper, None);
    assert!(
        verification.is_success() && verification.notes[0].contains("several"),
        "{verification:?}"
    );

    // A run that disagrees replaces the report.
    let project = edited(&folder, &strict);
    run(&project, Size::Quick, |_| ());
    let verification = verify(&project, Size::Quick, None);
    assert!(
        verification.is_success() && verification.notes.is_empty(),
        "{verification:?}"
    );
}
