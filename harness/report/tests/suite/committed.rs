//! Tests that the committed pages have no broken links and only legible figures.

use std::fs;
use std::path::{Path, PathBuf};

use harness_tools::svg::{assert_clear, assert_legible};

/// All files under a folder with one of these extensions.
fn files_below(folder: &Path, extension: &str, found: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(folder).expect("a folder") {
        let path = entry.expect("an entry").path();
        if path.is_dir() {
            files_below(&path, extension, found);
        } else if path.extension().is_some_and(|own| own == extension) {
            found.push(path);
        }
    }
}

/// The anchors of a page, as GitHub names its headings.
fn anchors(page: &str) -> Vec<String> {
    let headings = page.lines().filter(|line| line.starts_with('#'));
    headings
        .map(|line| {
            let words = line.trim_start_matches('#').trim().to_lowercase();
            let kept = words.chars().filter_map(|c| match c {
                ' ' => Some('-'),
                '-' | '_' => Some(c),
                _ => c.is_alphanumeric().then_some(c),
            });
            kept.collect()
        })
        .collect()
}

#[test]
fn no_link_is_dead() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let mut pages = vec![root.join("README.md"), root.join("docs/artifact.md")];
    files_below(&root.join("reports"), "md", &mut pages);
    let (mut links, mut dead) = (0, Vec::new());
    for page in &pages {
        let text = fs::read_to_string(page).expect("a page");
        let prose = text.split('`').step_by(2);
        let targets = prose.flat_map(|text| text.split("](").skip(1));
        for target in targets.filter_map(|rest| rest.split([')', ' ']).next()) {
            if target.contains("://") {
                continue;
            }
            links += 1;
            let (file, anchor) = target.split_once('#').unwrap_or((target, ""));
            let location = match file {
                "" => page.clone(),
                file => page.parent().expect("a folder").join(file),
            };
            let leads = location.exists()
                && (anchor.is_empty()
                    || fs::read_to_string(&location)
                        .is_ok_and(|text| anchors(&text).iter().any(|own| own == anchor)));
            if !leads {
                dead.push(format!("{} → {target}", page.display()));
            }
        }
    }
    assert!(links > 100, "only {links} links were looked at");
    assert!(
        dead.is_empty(),
        "{} dead links:\n{}",
        dead.len(),
        dead.join("\n")
    );
}

#[test]
fn every_drawing_can_be_read() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../reports");
    let mut drawings = Vec::new();
    files_below(&root, "svg", &mut drawings);
    assert!(drawings.len() > 100, "only {} drawings", drawings.len());
    for drawing in drawings {
        println!("{}", drawing.display());
        let svg = fs::read_to_string(&drawing).expect("a drawing");
        if drawing.to_string_lossy().ends_with("-wide.svg") {
            assert_clear(&svg);
        } else {
            assert_legible(&svg);
        }
    }
}

#[test]
fn summaries_stay_short() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let front = fs::read_to_string(root.join("README.md")).expect("a page");
    assert!(front.lines().count() <= 110, "the front page");
    let mut pages = Vec::new();
    files_below(&root.join("reports"), "md", &mut pages);
    let is_summary = |page: &&PathBuf| {
        page.with_file_name("claims.csv").exists() && !page.ends_with("evidence.md")
    };
    let summaries: Vec<&PathBuf> = pages.iter().filter(is_summary).collect();
    assert!(!summaries.is_empty());
    for page in summaries {
        let size = fs::metadata(page).expect("a page").len();
        assert!(size <= 25_000, "{}: {size} bytes", page.display());
    }
}

#[test]
fn a_papers_page_has_no_gaps_and_no_new_failure() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../reports");
    let mut pages = Vec::new();
    files_below(&root, "md", &mut pages);
    pages.retain(|page| page.ends_with("evidence.md"));
    assert!(pages.len() >= 30, "only {} papers' pages", pages.len());
    for page in pages.iter().map(|page| page.with_file_name("README.md")) {
        let text = fs::read_to_string(&page).expect("a page");
        for line in text.lines() {
            let faults = [
                "A test failed in this run",
                "†",
                "leaves out some passages",
                "A test of these runs failed",
            ];
            let fault = faults.iter().find(|fault| line.contains(**fault));
            assert_eq!(fault, None, "{}: {line}", page.display());
        }
    }
}
