//! A run keeps the results that it would otherwise destroy, and its own report can be found.

use std::fs;

use harness_project::{RunRequest, Size};
use harness_testkit::tempfile::tempdir;

use super::{DATA, MANIFEST, MANIFEST_FILE, META, build, committed, files, write};

fn named(name: &str) -> RunRequest {
    let mut request = RunRequest::new("my-paper/kernel", Size::Quick);
    request.name = Some(name.to_owned());
    request
}

#[test]
fn skipped_and_failed_cells_do_not_replace_committed_results() {
    for is_damaged in [false, true] {
        let folder = committed();
        fs::remove_file(folder.path().join(DATA)).expect("removed");
        if is_damaged {
            write(&folder, DATA, "no table");
        }
        let before = files(&folder.path().join("reports"));
        let project = build::<1, 1>(&folder, "renamed");
        let outcome = project
            .run(&RunRequest::new("my-paper", Size::Paper))
            .expect("it runs");
        assert_eq!(outcome.is_success, !is_damaged);
        assert!(outcome.papers[0].folder.ends_with("scratch/paper/my-paper"));
        assert!(files(&folder.path().join("reports")) == before);
    }
}

#[test]
fn a_reused_name_keeps_each_earlier_result_that_differs() {
    let folder = committed();
    let projects = [
        build::<1, 1>(&folder, "first"),
        build::<1, 1>(&folder, "renamed"),
        build::<2, 1>(&folder, "second"),
        build::<3, 1>(&folder, "third"),
    ];
    let read = |name: &str, file: &str| {
        fs::read_to_string(
            folder
                .path()
                .join(format!("scratch/quick/variant-{name}/my-paper/{file}")),
        )
        .ok()
    };
    let mut cells = Vec::new();
    for (index, project) in projects.iter().enumerate() {
        project.run(&named("mine")).expect("it runs");
        cells.push(read("mine", "cells.csv").expect("a table"));
        assert_eq!(
            read("mine", "README.md")
                .expect("a page")
                .contains("Edited code"),
            index > 0
        );
    }
    let kept = ["mine.1", "mine.2", "mine.3"].map(|name| read(name, "cells.csv"));
    assert_eq!(kept, [Some(cells[0].clone()), Some(cells[2].clone()), None]);

    let mut reseeded = named("other");
    reseeded.seed = Some(7);
    projects[3].run(&reseeded).expect("it runs");
    let inputs = |was: &str, is: &str| {
        projects[3]
            .compare(was, &[is.to_owned()])
            .expect("both exist")
            .remove(0)
            .inputs
    };
    assert_eq!(inputs("mine.1", "mine"), ["the source code"]);
    assert_eq!(inputs("mine", "other"), ["`--seed 7` only in other"]);
}

#[test]
fn the_page_of_a_paper_is_that_of_its_latest_run() {
    let folder = committed();
    let project = build::<1, 1>(&folder, "first");
    for (request, report) in [
        (RunRequest::new("my-paper", Size::Quick), "reports/quick"),
        (named("mine"), "scratch/quick/variant-mine"),
        (RunRequest::new("my-paper", Size::Smoke), "scratch/smoke"),
        (RunRequest::new("my-paper", Size::Paper), "reports/paper"),
    ] {
        project.run(&request).expect("it runs");
        let page = project.site_page(Some("my-paper")).expect("a page");
        assert!(
            page.is_file() && page.ends_with(format!("{report}/my-paper/index.html")),
            "{}",
            page.display()
        );
    }
    let page = || project.site_page(Some("my-paper/kernel")).expect("a page");
    assert!(page().ends_with("reports/paper/my-paper/experiments/kernel.html"));
    project.run(&named("mine")).expect("it runs");
    assert!(page().ends_with("variant-mine/my-paper/index.html"));
}

#[test]
fn the_first_complete_run_succeeds() {
    for earlier_data in [None, Some("no table")] {
        let folder = tempdir().expect("a folder");
        let manifest = MANIFEST.replace("experiment = \"kernel\"", "experiment = \"pixels\"");
        write(&folder, MANIFEST_FILE, &manifest);
        write(&folder, "datasets/images/meta.toml", META);
        if let Some(text) = earlier_data {
            write(&folder, DATA, text);
        }
        let run = || {
            let request = RunRequest::new("my-paper", Size::Paper);
            build::<1, 1>(&folder, "first")
                .run(&request)
                .expect("it runs")
        };
        assert_eq!(run().papers[0].claims[0].verdict.name(), "untested");
        write(&folder, DATA, "pixel,class\n0.5,0\n0.25,1\n");
        assert!(run().is_success);
    }
}

#[test]
fn out_does_not_replace_a_committed_report_with_other_cells() {
    let folder = committed();
    let before = files(&folder.path().join("reports"));
    for mut request in [named("mine"), RunRequest::new("my-paper", Size::Smoke)] {
        request.out = Some(folder.path().join("reports/quick/../paper"));
        let error = build::<1, 1>(&folder, "first")
            .run(&request)
            .expect_err("refused");
        assert!(error.to_string().contains("omit --out"), "{error}");
    }
    assert!(files(&folder.path().join("reports")) == before);
}
