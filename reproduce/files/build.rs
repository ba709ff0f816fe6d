//! Packs the files that the installed program needs.

mod revision;

use std::error::Error;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::{env, io};

use flate2::Compression;
use flate2::write::GzEncoder;
use revision::{git, head_files};

/// Root files to embed besides pages and licences. A user's new workspace copies them.
const ROOT_FILES: [&str; 4] = [
    "Cargo.toml",
    "Cargo.lock",
    "clippy.toml",
    "rust-toolchain.toml",
];
const FOLDERS: [&str; 7] = [
    "datasets", "docs", "examples", "harness", "papers", "races", "reports",
];
/// The only file type embedded from crates, apart from the papers' sources. The program already contains the manifests.
const PAGE: &str = "md";
/// The folders whose pages spell commands for a clone. The manual says `just reproduce` only where it means a clone.
const SPELLED_FOR_A_CLONE: [&str; 4] = ["datasets", "papers", "races", "reports"];
/// Files that change with a release, watched in addition to git's `HEAD`. Reports are not watched: a run
/// in a checkout rewrites them, and the next command would link the program again.
const WATCHED: [&str; 3] = ["Cargo.toml", "datasets/README.md", "reports/README.md"];

fn main() -> Result<(), Box<dyn Error>> {
    let root = Path::new("../..").canonicalize()?;
    // Cargo treats a missing file as changed in every build.
    let watched = WATCHED.map(|file| root.join(file));
    let watched = watched.into_iter().filter(|file| file.is_file());
    for file in watched.chain(head_files(&root)) {
        println!("cargo::rerun-if-changed={}", file.display());
    }
    println!("cargo::rerun-if-changed=build.rs");
    let revision = git(&root, &["rev-parse", "HEAD"]);
    println!("cargo::rustc-env=REVISION={revision}");
    println!("cargo::rustc-env=REPOSITORY={}", repository(&root));

    let mut files = Vec::new();
    for entry in fs::read_dir(&root)? {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let is_page = has_extension(&path, PAGE) || name.starts_with("LICENSE");
        if path.is_file() && (is_page || ROOT_FILES.contains(&&*name)) {
            files.push(path);
        }
    }
    for folder in FOLDERS {
        add(
            &root.join(folder),
            ["harness", "papers", "races"].contains(&folder),
            &mut files,
        )?;
    }
    add_sources(&root, &mut files)?;
    add_published_points(&root, &mut files)?;
    remove_untracked_pages(&root, &mut files)?;
    files.sort();
    files.dedup();
    let out = env::var_os("OUT_DIR").ok_or("cargo sets OUT_DIR")?;
    let packed = File::create(Path::new(&out).join("files.tar.gz"))?;
    let mut archive = tar::Builder::new(GzEncoder::new(packed, Compression::default()));
    archive.mode(tar::HeaderMode::Deterministic);
    for path in &files {
        let name = path.strip_prefix(&root)?;
        if has_extension(path, PAGE) {
            // An installed program is called by its name.
            let mut text = fs::read_to_string(path)?;
            if SPELLED_FOR_A_CLONE.iter().any(|top| name.starts_with(top)) {
                text = text.replace("just reproduce", "reproduce");
            }
            let text = unlink_sources(&text, path, &files);
            let mut header = tar::Header::new_gnu();
            header.set_size(text.len() as u64);
            header.set_mode(0o644);
            archive.append_data(&mut header, name, text.as_bytes())?;
        } else {
            archive.append_path_with_name(path, name)?;
        }
    }
    archive.into_inner()?.finish()?;
    Ok(())
}

/// Adds the sources of the papers and races. Pages link to them, and the program finds each experiment's file in them.
fn add_sources(root: &Path, files: &mut Vec<PathBuf>) -> io::Result<()> {
    for collection in ["papers", "races"] {
        for paper in fs::read_dir(root.join(collection))? {
            let sources = paper?.path().join("src");
            if sources.is_dir() {
                let only_pages = false;
                add(&sources, only_pages, files)?;
            }
        }
    }
    Ok(())
}

/// Adds the papers' published points. Their crates do not embed them, because they would then enter the cache keys.
fn add_published_points(root: &Path, files: &mut Vec<PathBuf>) -> io::Result<()> {
    for paper in fs::read_dir(root.join("papers"))? {
        let folder = paper?.path().join("published");
        if folder.is_dir() {
            add(&folder, false, files)?;
        }
    }
    Ok(())
}

/// Leaves out the pages and figures that `reports/.gitignore` lists, which a run may have written.
fn remove_untracked_pages(root: &Path, files: &mut Vec<PathBuf>) -> io::Result<()> {
    let rules = fs::read_to_string(root.join("reports/.gitignore"))?;
    for (folder, extension) in rules.lines().filter_map(|rule| rule.split_once("/**/*.")) {
        let folder = root.join(format!("reports{folder}"));
        files.retain(|path| !(has_extension(path, extension) && path.starts_with(&folder)));
    }
    Ok(())
}

/// Replaces the links to files that only the repository has by their text. `packed` is sorted.
fn unlink_sources(text: &str, page: &Path, packed: &[PathBuf]) -> String {
    let is_left_out = |link: &str| {
        let file = link.split(['#', ' ']).next().unwrap_or_default();
        // The program adds the manifests when it unpacks.
        let target = page.with_file_name(file).canonicalize();
        target.is_ok_and(|target| {
            let next = packed.get(packed.partition_point(|path| *path < target));
            !target.ends_with("paper.toml") && !next.is_some_and(|path| path.starts_with(&target))
        })
    };
    let mut parts = text.split("](");
    let mut unlinked = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        match (part.split_once(')'), unlinked.rfind('[')) {
            (Some((link, rest)), Some(bracket)) if is_left_out(link) => {
                unlinked.remove(bracket);
                unlinked.push_str(rest);
            }
            _ => unlinked.extend(["](", part]),
        }
    }
    unlinked
}

/// Adds the repository's files under a folder, or only its pages.
fn add(folder: &Path, only_pages: bool, files: &mut Vec<PathBuf>) -> io::Result<()> {
    // Git ignores everything but the metadata of an optional dataset.
    let is_fetched = folder.join("meta.toml").is_file() && folder.join(".gitignore").is_file();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let is_left_out = name.starts_with('.')
            || name.ends_with(".tmp")
            || ["digests.json", "inputs.json", "measured-with.toml"].contains(&&*name)
            || ["target", "runs", "scratch", "written", "__pycache__"].contains(&&*name)
            || is_fetched && name != "meta.toml";
        if is_left_out {
            continue;
        }
        if path.is_dir() {
            add(&path, only_pages, files)?;
        } else if !only_pages || has_extension(&path, PAGE) {
            files.push(path);
        }
    }
    Ok(())
}

fn has_extension(path: &Path, extension: &str) -> bool {
    path.extension().is_some_and(|found| found == extension)
}

/// Returns the repository URL: the one given to `cargo install --git`, or the clone's remote.
fn repository(root: &Path) -> String {
    let cargo = harness_build::cargo_arguments();
    let words = cargo.iter().map(String::as_str);
    let mut words = words.skip_while(|word| !word.starts_with("--git"));
    let given = words.next().map(|word| match word.split_once('=') {
        Some((_, url)) => url.to_owned(),
        None => words.next().unwrap_or_default().to_owned(),
    });
    let url = given.unwrap_or_else(|| git(root, &["config", "remote.origin.url"]));
    // Cargo accepts only URLs with a scheme.
    let Some((scheme, rest)) = url.split_once("://") else {
        return String::new();
    };
    let (host, path) = rest.split_once('/').unwrap_or((rest, ""));
    match host.rsplit_once('@') {
        // A password or token must not get into the program.
        Some((_, host)) if scheme.starts_with("http") => format!("{scheme}://{host}/{path}"),
        _ => url.clone(),
    }
}
