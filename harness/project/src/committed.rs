//! Committed reports: where they are, what they say, and what else the repository knows of a paper.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, PoisonError};

use anyhow::Result;
use harness_core::Size;
use harness_core::claims::Measurement;
use harness_core::manifest::Manifest;
use harness_core::seeds::ROOT_SEED;
use harness_report::{Context, JudgedSeeds, Origin, Report, Results, Stability, write_atomically};

use crate::layout::COMMITTED;
use crate::project::Project;

/// The folder of a paper's committed report, or of the user's own run of the same cells if there is no
/// project to commit it to.
pub(crate) fn committed_folder(project: &Project, size: Size, slug: &str) -> PathBuf {
    let own = project.own_reports(size).join(slug);
    if own.is_dir() {
        return own;
    }
    project.reports(size).join(slug)
}

/// What the repository knows of a paper besides its report of one size.
pub(crate) fn context(project: &Project, manifest: &Manifest, size: Size) -> Result<Context> {
    let at_quick = match size {
        Size::Paper => measurements(project, Size::Quick, &manifest.paper.slug)?,
        _ => Vec::new(),
    };
    let mut other_seeds = judged_seeds(project, manifest, size)?;
    if other_seeds.is_none() && !at_quick.is_empty() {
        other_seeds = judged_seeds(project, manifest, Size::Quick)?;
    }
    Ok(Context {
        is_changed_grid: false,
        at_quick,
        other_seeds,
    })
}

/// The claims judged under other root seeds; `None` where that was not measured. Each table is judged once.
pub(crate) fn judged_seeds(
    project: &Project,
    manifest: &Manifest,
    size: Size,
) -> Result<Option<Arc<JudgedSeeds>>> {
    let key = (manifest.paper.slug.clone(), size);
    let known = || {
        let judged = project.judged_seeds.lock();
        judged.unwrap_or_else(PoisonError::into_inner)
    };
    if let Some(judged) = known().get(&key) {
        return Ok(judged.clone());
    }
    let table = Stability::read(&stability_table(project, size, &key.0))?;
    let judged = table.map(|table| Arc::new(table.judge(manifest, size)));
    known().insert(key, judged.clone());
    Ok(judged)
}

/// Where it is kept how the claims of a paper were measured under other root seeds.
pub(crate) fn stability_table(project: &Project, size: Size, slug: &str) -> PathBuf {
    let folder = project.root.join("reports/stability").join(size.name());
    folder.join(format!("{slug}.csv"))
}

/// What a committed report measured; nothing if there is none.
pub(crate) fn measurements(project: &Project, size: Size, slug: &str) -> Result<Vec<Measurement>> {
    let folder = committed_folder(project, size, slug);
    Ok(if folder.is_dir() {
        Report::read_measurements(&folder)?
    } else {
        Vec::new()
    })
}

/// The results in a committed report, with its tables and figures.
pub(crate) fn committed_results<'a>(
    project: &Project,
    manifest: &'a Manifest,
    size: Size,
) -> Result<Results<'a>> {
    let folder = committed_folder(project, size, &manifest.paper.slug);
    let context = context(project, manifest, size)?;
    Ok(Results::read(manifest, size, &folder, &context)?)
}

/// How the report of a paper's own cells in a folder says that it came about.
pub(crate) fn committed_origin(project: &Project, folder: &Path, slug: &str, size: Size) -> Origin {
    let sizes = folder.ancestors().nth(2).unwrap_or(folder);
    let mut others = COMMITTED.into_iter().filter(|other| *other != size);
    Origin {
        also: others.find(|other| sizes.join(other.name()).join(slug).is_dir()),
        command: format!("{} run {slug} --size {}", project.call(), size.word()),
        root_seed: ROOT_SEED,
        method: method(project, folder),
    }
}

/// Where a reader of the report in a folder finds how verdicts come about: a link from there on; outside of
/// the project its address, if that is known.
pub(crate) fn method(project: &Project, folder: &Path) -> String {
    match folder.strip_prefix(&project.root) {
        Ok(below) => "../".repeat(below.components().count()) + "docs/methodology.md",
        Err(_) => project
            .config
            .release
            .map_or_else(String::new, |release| release.repository.to_owned()),
    }
}

/// Writes files, or with `check` only looks at them; gives those that change.
pub(crate) fn renew<T: AsRef<[u8]>>(
    files: impl IntoIterator<Item = (PathBuf, T)>,
    check: bool,
) -> Result<Vec<PathBuf>> {
    let mut changed = Vec::new();
    for (path, bytes) in files {
        let bytes = bytes.as_ref();
        let differs = if check {
            fs::read(&path).ok().as_deref() != Some(bytes)
        } else {
            write_atomically(&path, bytes)?
        };
        if differs {
            changed.push(path);
        }
    }
    Ok(changed)
}
