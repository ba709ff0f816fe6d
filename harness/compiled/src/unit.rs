//! Finds Cargo's units: the compiled libraries and build scripts of a package, and the runs of those scripts.

use std::collections::BTreeSet;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// The number of digits in the hash that distinguishes a package's units.
pub(crate) const HASH_LENGTH: usize = 16;

/// Seconds and nanoseconds, by the file system's clock.
pub(crate) type Time = (i64, i64);

/// Returns the time that Cargo compares, which a program can set freely.
pub(crate) fn modified(file: &fs::Metadata) -> Time {
    (file.mtime(), file.mtime_nsec())
}

/// Returns the time of the last change of any kind, which no program can set back.
pub(crate) fn changed(file: &fs::Metadata) -> Time {
    (file.ctime(), file.ctime_nsec())
}

/// Lists a folder, which need not exist.
pub(crate) fn entries(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries.map(|entry| entry.path()).collect()
}

pub(crate) struct Unit {
    pub(crate) package: String,
    pub(crate) hash: String,
    /// The folder in which Cargo remembers that the unit is current.
    pub(crate) fingerprint: PathBuf,
    /// The folder of a library's compiled files.
    pub(crate) outputs: PathBuf,
    /// The folder of a build script's run.
    pub(crate) run: PathBuf,
}

impl Unit {
    /// Returns all units of the profiles, such as `target/release`, in which these folders lie.
    pub(crate) fn all<'a>(folders: impl Iterator<Item = &'a Path>) -> Vec<Self> {
        let is_profile = |folder: &&Path| folder.join("build").is_dir();
        let profiles: BTreeSet<PathBuf> = folders
            .filter_map(|folder| folder.ancestors().find(is_profile)?.canonicalize().ok())
            .collect();
        let name_of = |path: &Path| path.file_name().unwrap_or_default().display().to_string();

        let mut units = Vec::new();
        for profile in profiles {
            for fingerprint in entries(&profile.join(".fingerprint")) {
                let name = name_of(&fingerprint);
                if let Some((package, hash)) = name.rsplit_once('-') {
                    units.push(Self {
                        package: package.to_owned(),
                        hash: hash.to_owned(),
                        fingerprint,
                        outputs: profile.join("deps"),
                        run: profile.join("build").join(&name),
                    });
                }
            }

            // Cargo's newer layout has one folder for each unit.
            for package in entries(&profile.join("build")) {
                for folder in entries(&package) {
                    if folder.join("fingerprint").is_dir() {
                        units.push(Self {
                            package: name_of(&package),
                            hash: name_of(&folder),
                            fingerprint: folder.join("fingerprint"),
                            outputs: folder.join("out"),
                            run: folder.join("run"),
                        });
                    }
                }
            }
        }
        units
    }

    /// Returns whether this is the run of a build script that wrote to `out`.
    pub(crate) fn has_written(&self, out: &Path) -> bool {
        out == self.outputs || out == self.run.join("out")
    }

    /// Returns when Cargo last started the unit; `None` if it has not finished since it was discarded.
    pub(crate) fn start(&self) -> Option<Time> {
        entries(&self.fingerprint).first()?;
        let stamp = |folder: &Path| fs::metadata(folder.join("invoked.timestamp")).ok();
        Some(modified(&stamp(&self.fingerprint).or(stamp(&self.run))?))
    }

    /// Returns the files that the compiler read for a library, as it named them, starting with the root file.
    pub(crate) fn sources(&self, library: &str) -> Option<Vec<String>> {
        let list = self.outputs.join(format!("{library}-{}.d", self.hash));
        let text = fs::read_to_string(list).ok()?;
        let (_, files) = text.lines().next()?.split_once(": ")?;
        let files = files.replace("\\ ", "\0");
        Some(files.split(' ').map(|it| it.replace('\0', " ")).collect())
    }

    /// Returns whether the unit is a library that a program can link, and not a macro or a build script.
    pub(crate) fn is_library(&self, library: &str) -> bool {
        self.output(library, "rlib").is_file()
    }

    /// Returns the file in which the compiler describes a library. The archive holds a copy of that description.
    pub(crate) fn metadata_file(&self, library: &str) -> PathBuf {
        let separate = Some(self.output(library, "rmeta")).filter(|file| file.is_file());
        separate.unwrap_or_else(|| self.output(library, "rlib"))
    }

    fn output(&self, library: &str, extension: &str) -> PathBuf {
        let name = format!("lib{library}-{}.{extension}", self.hash);
        self.outputs.join(name)
    }

    /// Returns a note, if it was written after Cargo last started the unit.
    pub(crate) fn note(&self, name: &str) -> Option<String> {
        let text = fs::read_to_string(self.fingerprint.join(name)).ok()?;
        let start = format!("{:?}\n", self.start()?);
        Some(text.strip_prefix(&start)?.strip_suffix("\nend")?.to_owned())
    }

    /// Writes a note. Its last line shows that a killed build has not cut it short.
    pub(crate) fn write_note(&self, name: &str, text: &str) -> io::Result<()> {
        let start = self.start().unwrap_or_default();
        let text = format!("{start:?}\n{text}\nend");
        fs::write(self.fingerprint.join(name), text)
    }

    /// Makes the next build repeat the unit. Its outputs stay, because this build still links them.
    pub(crate) fn discard(&self) -> io::Result<()> {
        let files = entries(&self.fingerprint);
        files.iter().try_for_each(fs::remove_file)
    }
}
