//! Requirements that apply only to this repository's papers.

use std::fs;
use std::path::Path;

use harness_core::manifest::{join_files, parse_documented};

#[test]
fn every_paper_answers_its_readers() {
    let papers = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../papers");
    let mut count = 0;
    for folder in fs::read_dir(papers).expect("the repository has papers") {
        let path = folder.expect("an entry").path().join("paper.toml");
        let Ok(text) = fs::read_to_string(&path) else {
            continue;
        };
        let read = |name: &str| fs::read_to_string(path.with_file_name(name));
        let text = join_files(text, read).expect("its included files");
        count += 1;
        let name = path.display().to_string();
        let manifest =
            parse_documented(&name, &text, &[]).unwrap_or_else(|problems| panic!("\n{problems}"));
        let paper = &manifest.paper;
        let explanation = &manifest.paper.explanation;
        assert!(
            paper.lead.is_some() && (paper.formula.is_some() || !explanation.why.is_empty()),
            "{name} needs `lead`, and `why` or `formula` in [paper]; docs/manifest.md explains them"
        );
        assert!(
            (3..=5).contains(&manifest.statements.len()),
            "{name} needs three to five statements"
        );
        assert!(
            !explanation.pseudocode.is_empty() && !explanation.limits.is_empty(),
            "{name} needs `pseudocode` and `limits`"
        );
        assert!(
            manifest.paper.featured.is_none() || (1..=2).contains(&explanation.figures.len()),
            "{name}: a core paper shows one or two `figures` after `lead`"
        );
    }
    assert!(count >= 13, "only {count} papers were found");
}
