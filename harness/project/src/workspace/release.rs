//! Lets an installed program work without a project.
//!
//! Its embedded papers, reports and datasets are unpacked once into the user's cache folder, which also
//! holds the results. Reports of the user's runs go to the current folder.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs;
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _, symlink};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use harness_scheduler::folder_size;

use crate::error::usage_error;
use crate::workspace::config::Config;
use crate::workspace::layout::COMMITTED;
use crate::workspace::observer::Observer;
use crate::workspace::scratch::Scratch;
use crate::workspace::unpack::{self, is_intact, unpack};
use crate::workspace::writable::unwritable;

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
        let Some(embedded) = &config.release else {
            return Ok(None);
        };
        let cache = cache().map_or_else(temporary_cache, Ok)?;
        let name = unpack::folder_name(embedded, config);
        let mut release = cache.join(&name);
        if !is_intact(&release) {
            // Commands that store no results also work with a read-only home.
            let parent = match unwritable(&cache) {
                None => cache.clone(),
                Some(_) => temporary_cache()?,
            };
            release = parent.join(&name);
            if !is_intact(&release) {
                let unpacked = unpack(embedded, config, &parent, &name);
                unpacked.with_context(|| parent.display().to_string())?;
            }
        }
        Ok(Some(Self {
            release,
            reports: here.join("reports"),
            cache,
        }))
    }

    /// Fails if results cannot be cached.
    pub(crate) fn require_writable(&self) -> Result<()> {
        unwritable(&self.store()).map_or(Ok(()), |reason| {
            usage_error(format!(
                "cannot write into {}: {reason}; set XDG_CACHE_HOME to a writable folder, or pass --store",
                self.cache.display()
            ))
        })
    }

    /// Returns the result cache, which all working folders share.
    pub(crate) fn store(&self) -> PathBuf {
        self.cache.join("runs")
    }

    /// Returns the folder of the website.
    pub(crate) fn site(&self) -> PathBuf {
        self.cache.join(SITE)
    }

    /// Describes where reports and results go. `out` and `store` are the folders that the user chose, if any.
    pub(crate) fn describe(&self, out: Option<&Path>, store: Option<&Path>) -> String {
        format!(
            "reports go to {}, cached results to {}",
            out.unwrap_or(&self.reports).display(),
            store.unwrap_or(&self.cache).display()
        )
    }

    /// Removes the releases of other versions. Unless `only_others`, also removes this one, the website
    /// and the tables.
    pub(crate) fn clean(&self, only_others: bool) -> Result<()> {
        for entry in fs::read_dir(&self.cache)?.flatten() {
            let path = entry.path();
            let name = entry.file_name();
            let is_release = name.to_string_lossy().starts_with(unpack::PREFIX);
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
        folder_size(&self.cache)
    }

    /// Links the release's pages and the user's reports into a temporary folder laid out like a clone.
    pub(crate) fn merged_tree(&self, observer: &dyn Observer) -> Result<(Scratch, PathBuf)> {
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

/// Links the entries of `folders` into `into`, except `excluded`. The first entry of each name wins.
fn link(folders: &[&Path], into: &Path, excluded: &[&str]) -> Result<()> {
    fs::create_dir_all(into).with_context(|| into.display().to_string())?;
    let mut seen: BTreeSet<OsString> = excluded.iter().map(OsString::from).collect();
    for folder in folders {
        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            if seen.insert(entry.file_name()) {
                symlink(entry.path(), into.join(entry.file_name()))?;
            }
        }
    }
    Ok(())
}

/// Returns this program's folder in the user's cache; `None` if there is no home.
fn cache() -> Option<PathBuf> {
    let folder = |name: &str| {
        let path = std::env::var_os(name).map(PathBuf::from);
        path.filter(|path| path.is_absolute())
    };
    let home = || Some(folder("HOME")?.join(".cache"));
    Some(folder("XDG_CACHE_HOME").or_else(home)?.join("reproduce"))
}

/// Returns a private folder of this user in the system's temporary folder.
fn temporary_cache() -> Result<PathBuf> {
    let private = || {
        let user = rustix::process::geteuid().as_raw();
        let folder = std::env::temp_dir().join(format!("reproduce-{user}"));
        // It may exist already, and then must not be another user's.
        drop(fs::DirBuilder::new().mode(0o700).create(&folder));
        let found = folder.symlink_metadata().ok()?;
        (found.is_dir() && found.uid() == user && found.mode() & 0o022 == 0).then_some(folder)
    };
    private().map_or_else(
        || usage_error("no writable cache folder; set XDG_CACHE_HOME to the absolute path of one"),
        Ok,
    )
}
