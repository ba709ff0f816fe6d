//! Lets an installed program work without a project.
//!
//! Its embedded papers, reports and datasets are unpacked once into the user's cache folder, which also
//! holds the results. Reports of the user's runs go to the current folder.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use flate2::read::GzDecoder;

use crate::config::{Config, Release};
use crate::error::usage_error;
use crate::layout::COMMITTED;
use crate::observer::Observer;
use crate::scratch::Scratch;
use crate::writable::unwritable;

/// The prefix of an unpacked release's folder; a digest follows.
const UNPACKED: &str = "release-";
/// The website's folder in the cache.
const SITE: &str = "site";

/// The folders of an installed program that has no project.
#[derive(Clone, Debug)]
pub struct Installation {
    /// The unpacked release, which is only read.
    pub release: PathBuf,
    /// The folder for the reports of the user's runs.
    pub(crate) reports: PathBuf,
    cache: PathBuf,
}

impl Installation {
    /// Unpacks the release if necessary. Returns `None` if the program embeds none.
    pub fn open(config: &Config, here: &Path) -> Result<Option<Self>> {
        let Some(carried) = &config.release else {
            return Ok(None);
        };
        let cache = cache()?;
        if let Some(reason) = unwritable(&cache) {
            return usage_error(format!(
                "cannot write into {}: {reason}; set XDG_CACHE_HOME to a writable folder",
                cache.display()
            ));
        }
        let release =
            unpacked(carried, config, &cache).with_context(|| cache.display().to_string())?;
        Ok(Some(Self {
            release,
            reports: here.join("reports"),
            cache,
        }))
    }

    /// Returns the result cache, which all working folders share.
    pub(crate) fn store(&self) -> PathBuf {
        self.cache.join("runs")
    }

    /// Returns the folder of the website.
    pub(crate) fn site(&self) -> PathBuf {
        self.cache.join(SITE)
    }

    /// Describes where reports and results go.
    pub(crate) fn describe(&self) -> String {
        format!(
            "reports go to {}, cached results to {}",
            self.reports.display(),
            self.cache.display()
        )
    }

    /// Removes the releases of other versions. Unless `only_others`, also removes this one, the website
    /// and the tables.
    pub(crate) fn clean(&self, only_others: bool) -> Result<()> {
        for entry in fs::read_dir(&self.cache)?.flatten() {
            let (path, name) = (entry.path(), entry.file_name());
            let is_release = name.to_string_lossy().starts_with(UNPACKED);
            let is_unwanted = if only_others {
                is_release && path != self.release
            } else {
                is_release || name == SITE
            };
            if is_unwanted {
                fs::remove_dir_all(&path).with_context(|| path.display().to_string())?;
            }
        }
        let tables = self.store().join("tables");
        if !only_others && tables.is_dir() {
            fs::remove_dir_all(&tables).with_context(|| tables.display().to_string())?;
        }
        Ok(())
    }

    /// Returns the folder in the user's cache directory.
    pub(crate) fn cache(&self) -> &Path {
        &self.cache
    }

    /// Returns the size of the cache in bytes.
    pub(crate) fn size(&self) -> u64 {
        size(&self.cache)
    }

    /// Links the release's pages and the user's reports into a temporary folder laid out like a clone.
    pub(crate) fn joined(&self, observer: &dyn Observer) -> Result<(Scratch, PathBuf)> {
        let scratch = Scratch::new(&self.cache, observer)?;
        let root = scratch.path().join("reports");
        link(&[&self.release], &root, &["reports"])?;
        let released = self.release.join("reports");
        let sizes = COMMITTED.map(harness_core::Size::name);
        link(&[&self.reports, &released], &root.join("reports"), &sizes)?;
        for size in sizes {
            let folders = [&self.reports, &released].map(|folder| folder.join(size));
            let folders: Vec<&Path> = folders.iter().map(PathBuf::as_path).collect();
            link(&folders, &root.join("reports").join(size), &[])?;
        }
        let variants = self.reports.join("scratch");
        if variants.is_dir() {
            symlink(variants, root.join("scratch"))?;
        }
        Ok((scratch, root))
    }
}

/// Links the entries of `folders` into `into`, except `left_out`. The first entry of each name wins.
fn link(folders: &[&Path], into: &Path, left_out: &[&str]) -> Result<()> {
    fs::create_dir_all(into).with_context(|| into.display().to_string())?;
    let mut seen: BTreeSet<OsString> = left_out.iter().map(OsString::from).collect();
    for folder in folders {
        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            if seen.insert(entry.file_name()) {
                symlink(entry.path(), into.join(entry.file_name()))?;
            }
        }
    }
    Ok(())
}

/// Returns this program's folder in the user's cache.
fn cache() -> Result<PathBuf> {
    let folder = |name: &str| {
        let path = std::env::var_os(name).map(PathBuf::from);
        path.filter(|path| path.is_absolute())
    };
    let home = || Some(folder("HOME")?.join(".cache"));
    match folder("XDG_CACHE_HOME").or_else(home) {
        Some(cache) => Ok(cache.join("reproduce")),
        None => usage_error(
            "no cache folder is known; set XDG_CACHE_HOME to the absolute path of a writable folder",
        ),
    }
}

/// Unpacks a release unless it is there, and returns its folder. The folder is renamed into target when
/// complete, so a killed or concurrent process does no harm.
fn unpacked(release: &Release, config: &Config, cache: &Path) -> Result<PathBuf> {
    let mut hasher = blake3::Hasher::new();
    hasher.update(release.files);
    let papers = &config.papers;
    for paper in papers {
        hasher.update(paper.manifest.as_bytes());
    }
    let digest = &hasher.finalize().to_hex()[..12];
    let target = cache.join(format!("{UNPACKED}{digest}"));
    if target.is_dir() {
        return Ok(target);
    }
    let scratch = Scratch::new(cache, &*config.observer)?;
    let new = scratch.path().join("reports");
    tar::Archive::new(GzDecoder::new(release.files)).unpack(&new)?;
    for paper in papers {
        let race = new.join("races").join(paper.slug);
        let folder = if race.is_dir() {
            race
        } else {
            new.join("papers").join(paper.slug)
        };
        fs::create_dir_all(&folder)?;
        fs::write(folder.join("paper.toml"), paper.manifest)?;
    }
    match fs::rename(&new, &target) {
        Err(error) if !target.is_dir() => Err(error.into()),
        _ => Ok(target),
    }
}

fn size(folder: &Path) -> u64 {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let sizes = entries.map(|entry| match entry.metadata() {
        Ok(file) if file.is_dir() => size(&entry.path()),
        Ok(file) => file.len(),
        Err(_) => 0,
    });
    sizes.sum()
}
