//! Loads the manifests and data files that the documents show. An incomplete one must say so.

use std::fs;

use crate::world::{World, repository};

/// A fenced block of a document.
struct Block {
    page: String,
    /// The paragraph above it.
    introduction: String,
    text: String,
}

/// Returns the blocks in one language of the manual and of the top-level documents.
fn blocks(language: &str) -> Vec<Block> {
    let folders = [repository(), repository().join("docs")];
    let entries = folders.iter().flat_map(fs::read_dir).flatten().flatten();
    let paths = entries.map(|entry| entry.path());
    let mut blocks = Vec::new();
    for path in paths.filter(|path| path.extension().is_some_and(|end| end == "md")) {
        let page = fs::read_to_string(&path).expect("a page");
        let parts: Vec<&str> = page.split(&format!("```{language}\n")).collect();
        for pair in parts.windows(2) {
            let introduction = pair[0].trim_end().rsplit("\n\n").next().unwrap_or_default();
            blocks.push(Block {
                page: path.display().to_string(),
                introduction: introduction.replace('\n', " "),
                text: pair[1]
                    .split_once("```")
                    .expect("a closing fence")
                    .0
                    .to_owned(),
            });
        }
    }
    blocks
}

#[test]
#[ignore = "needs Python"]
fn every_manifest_loads_or_says_that_it_is_a_part() {
    let world = World::new();
    let write = |name: &str, text: &str| fs::write(world.path().join(name), text).expect(name);
    fs::create_dir_all(world.path().join("own/study")).expect("a new folder");
    write("own/train.py", "");
    write(
        "own/runs.csv",
        "method,seed,accuracy\nadam,0,0.9\nsgd,0,0.8\n",
    );
    write(
        "own/study/runs.csv",
        include_str!("../../../examples/study/runs.csv"),
    );
    let mut manifests = blocks("toml");
    manifests.retain(|block| {
        !block.text.starts_with("# Part of ") && !block.introduction.contains("Its first line")
    });
    assert!(manifests.len() >= 4, "only {} manifests", manifests.len());
    for Block {
        page,
        introduction,
        text,
    } in manifests
    {
        let output = if introduction.contains("`mine.toml`") {
            write("mine.toml", &text);
            world.run(&["check", "mine.toml"])
        } else {
            write("own/study/paper.toml", &text);
            world.run(&["run", "--plan", "--root", "own/study"])
        };
        assert!(
            output.status.success(),
            "{page}: complete this block, or begin it with `# Part of paper.toml`:\n{text}\n{}",
            String::from_utf8_lossy(&output.stderr)
        );
    }
}

#[test]
fn every_data_file_loads_or_says_that_it_is_a_start() {
    let (world, files) = (World::new(), blocks("csv"));
    assert!(!files.is_empty());
    for Block {
        introduction,
        mut text,
        ..
    } in files
    {
        if introduction.contains("starts like this; it needs at least eight rows") {
            let lines: Vec<&str> = text.split_inclusive('\n').collect();
            let rows = lines[1..].iter().cycle().take(8);
            text = lines[..1].iter().chain(rows).copied().collect();
        }
        fs::write(world.path().join("mine.csv"), text).expect("a new file");
        world.succeed(&["run", "sparsified-sgd", "--data", "mine.csv", "--plan"]);
    }
}
