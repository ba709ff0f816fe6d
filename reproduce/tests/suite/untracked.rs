//! The quick reports whose pages and figures Git ignores.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::process::Command;

use crate::world::{World, assert_same_files, copy_folder, files, repository};

const SLUG: &str = "sgd-max-margin";

/// Returns a repository with both reports of a paper, as a fresh clone has them, and the folder of the quick one.
fn clone_with(slug: &str) -> (World, PathBuf) {
    let world = World::new();
    for size in ["quick", "paper"] {
        let report = format!("reports/{size}/{slug}");
        copy_folder(&repository().join(&report), &world.path().join(report));
    }
    let rules = "reports/.gitignore";
    fs::copy(repository().join(rules), world.path().join(rules)).expect("a copy");

    let quick = world.path().join("reports/quick").join(slug);
    for name in files(&quick).keys().filter(|name| is_page(name)) {
        fs::remove_file(quick.join(name)).expect("a page");
    }
    (world, quick)
}

fn is_page(name: &str) -> bool {
    matches!(name.rsplit_once('.'), Some((_, "md" | "svg")))
}

/// Renders a paper's quick report, and returns a function that reads its pages.
pub(crate) fn quick_pages(slug: &str) -> impl Fn(&str) -> String {
    let (world, quick) = clone_with(slug);
    world.succeed(&["report", slug, "--size", "quick"]);
    let pages = files(&quick);
    move |name| String::from_utf8_lossy(&pages[name]).into_owned()
}

#[test]
fn absent_pages_are_accepted_and_outdated_ones_are_redrawn() {
    let (world, quick) = clone_with(SLUG);
    // The copy lacks the sources and tables that the pages mention, so they are rendered for it.
    world.succeed(&["report", SLUG]);
    let drawn = files(&quick);
    let init = Command::new("git")
        .arg("init")
        .current_dir(world.path())
        .output();
    assert!(init.expect("Git starts").status.success());

    let run = |line: &str| {
        let mut command = world.command(&[]);
        let output = command
            .args(line.split(' '))
            .arg(SLUG)
            .env("BROWSER", "true")
            .output();
        let output = output.expect("the program starts");
        let errors = String::from_utf8_lossy(&output.stderr);
        // `check` also finds that the copy lacks the paper's sources.
        assert!(
            output.status.success() || line == "check",
            "{line}: {errors}"
        );
        assert!(!errors.contains("reports/quick"), "{line}: {errors}");
    };
    let checks = ["report --check", "check", "verify --minutes 0.01"];

    for command in checks.into_iter().chain(["open"]) {
        // Git has restored the data after a broken run, but not the pages.
        fs::write(quick.join("README.md"), "Does it hold? No.").expect("a page");
        fs::copy(quick.join("claims/C1.md"), quick.join("claims/gone.md")).expect("a page");
        run(command);
        assert_same_files(&files(&quick), &drawn);
    }

    for name in drawn.keys().filter(|name| is_page(name)) {
        fs::remove_file(quick.join(name)).expect("a page");
    }
    checks.into_iter().for_each(run);
    assert!(!quick.join("README.md").exists());

    // A report that is not listed must have its pages.
    fs::remove_file(world.path().join("reports/.gitignore")).expect("a list");
    let errors = world.fail(1, &["verify", SLUG, "--minutes", "0.01"]);
    assert!(errors.contains("README.md: missing"), "{errors}");
}

/// Returns the reports whose pages Git ignores, as in `quick/mspd`.
fn listed() -> BTreeSet<String> {
    let rules = fs::read_to_string(repository().join("reports/.gitignore")).expect("a list");
    let with = |end: &str| -> BTreeSet<String> {
        let names = rules
            .lines()
            .filter_map(|line| line.strip_prefix('/')?.strip_suffix(end));
        names.map(str::to_owned).collect()
    };
    assert_eq!(with("/**/*.md"), with("/**/*.svg"));
    with("/**/*.md")
}

#[test]
fn a_report_without_tracked_pages_has_a_full_size_one() {
    for report in listed() {
        let slug = report.strip_prefix("quick/").expect("a quick report");
        let page = repository().join(format!("reports/paper/{slug}/README.md"));
        assert!(page.is_file(), "remove {report} from reports/.gitignore");
    }
}

#[test]
fn no_tracked_page_links_to_an_untracked_one() {
    let listed = listed();
    let is_untracked = |path: &str| {
        let is_in = |report: &String| format!("{path}/").contains(&format!("{report}/"));
        // A link to the folder leads to its README.
        listed.iter().any(is_in)
            && (is_page(path) || !path.rsplit('/').next().unwrap_or(path).contains('.'))
    };

    let root = repository();
    let top = root
        .read_dir()
        .expect("a folder")
        .flatten()
        .map(|entry| entry.path());
    let top = top.filter(|path| path.is_file()).map(|path| {
        let text = fs::read(&path).expect("a file");
        (path.display().to_string(), text)
    });
    let folders = [
        "datasets", "docs", "examples", "harness", "papers", "races", "reports",
    ];
    let pages = folders
        .iter()
        .flat_map(|folder| files(&root.join(folder)))
        .chain(top);

    let mut links = 0;
    for (name, text) in pages.filter(|(name, _)| is_page(name) && !is_untracked(name)) {
        let text = String::from_utf8_lossy(&text);
        let starts = ["](", "]: ", "href=\"", "src=\""].into_iter();
        for rest in starts.flat_map(|start| text.split(start).skip(1)) {
            let target = rest
                .split([' ', '\n', ')', '"', '#'])
                .next()
                .unwrap_or(rest);
            assert!(!is_untracked(target), "{name} links to {target}");
            links += 1;
        }
    }
    assert!(links > 1000, "only {links} links were found");
}
