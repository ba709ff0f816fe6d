//! Decides whether one unit was built from the text on disk.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, BufRead as _, Read as _};
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use crate::inputs::{Inputs, Package};
use crate::unit::{HASH_LENGTH, Time, Unit, changed, modified};

/// The list of a library's dependencies comes first in its metadata, and is far shorter than this many bytes.
const DEPENDENCIES_LENGTH: u64 = 1 << 18;
/// A source file's MD5 digest follows its name in the metadata within this many bytes.
const DIGEST_DISTANCE: usize = 48;
/// A file that changed fewer seconds ago could change again without getting another time.
const CLOCK_RESOLUTION: i64 = 2;

/// The present state of a source file.
pub(crate) struct Source {
    pub(crate) path: PathBuf,
    /// `None` if the file cannot be read.
    digest: Option<md5::Digest>,
    /// The inode and the time of its last change. While they stay the same, so does the text.
    pub(crate) identity: (u64, Time),
}

impl Source {
    pub(crate) fn read(path: PathBuf) -> Self {
        let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
        let identity = match fs::metadata(&path) {
            Ok(file) if file.ctime() + CLOCK_RESOLUTION < now.as_secs() as i64 => {
                (file.ino(), changed(&file))
            }
            _ => Default::default(),
        };
        Self {
            digest: fs::read(&path).ok().map(md5::compute),
            path,
            identity,
        }
    }

    pub(crate) fn digest(&self) -> String {
        self.digest.map_or(String::new(), |it| format!("{it:x}"))
    }
}

/// Returns the hashes of all units that the program links.
pub(crate) fn linked_hashes(inputs: &Inputs) -> io::Result<BTreeSet<Vec<u8>>> {
    let mut hashes = BTreeSet::new();
    for library in inputs.paths_of("--extern") {
        // A library's metadata has the file suffixes of all its direct and indirect dependencies.
        let mut bytes = library.as_os_str().as_bytes().to_vec();
        let file = File::open(library.with_extension("rmeta")).or_else(|_| File::open(library))?;
        file.take(DEPENDENCIES_LENGTH).read_to_end(&mut bytes)?;
        for start in occurrences(&bytes, b"-") {
            let hash = bytes.get(start + 1..=start + HASH_LENGTH);
            hashes.extend(hash.filter(|hash| hash.is_ascii()).map(<[u8]>::to_vec));
        }
    }
    Ok(hashes)
}

/// Returns whether a library was compiled from `sources`, which the compiler called `names`.
pub(crate) fn is_library_current(
    inputs: &Inputs,
    package: &Package,
    unit: &Unit,
    names: &[String],
    sources: &[Source],
) -> io::Result<bool> {
    let Some(start) = unit.start() else {
        return Ok(false);
    };

    // An earlier program's check has established the digests, unless the library has been compiled since.
    let mut digests: Vec<String> = sources.iter().map(Source::digest).collect();
    let is_absolute = |name: &String| Path::new(name).is_absolute();
    let has_absolute_name = names.iter().any(is_absolute);
    if has_absolute_name {
        digests.push(package.folder.display().to_string());
    }
    let digests = digests.join("\n");
    if let Some(note) = unit.note("harness-sources") {
        return Ok(note == digests);
    }

    let file = unit.metadata_file(&package.library);
    let metadata = fs::read(&file)?;
    // An incremental build keeps the old metadata after an edit of a comment.
    let is_reused = modified(&fs::metadata(&file)?) < start;
    let folder = Path::new(&names[0]).parent().unwrap_or(Path::new(""));
    let starts = occurrences(&metadata, folder.as_os_str().as_bytes());
    let ends_of = |name: &String| -> Vec<usize> {
        let is_name = |start: &&usize| metadata[**start..].starts_with(name.as_bytes());
        let starts = starts.iter().filter(is_name);
        starts.map(|start| start + name.len()).collect()
    };

    let is_built_here = inputs.written_path(&sources[0].path).is_some_and(|path| {
        let (ends, name) = (ends_of(&names[0]), names[0].as_bytes());
        let has = |path: &[u8]| ends.iter().any(|end| metadata[..*end].ends_with(path));
        match path.as_os_str().as_bytes() {
            // The root was remapped to nothing, and every other checkout leaves a folder before the name.
            path if path == name && !is_absolute(&names[0]) => !has(&[b"/", name].concat()),
            path => has(path),
        }
    });
    let has_digest = |name: &String, source: &Source| {
        let Some(digest) = source.digest else {
            return false;
        };
        ends_of(name).into_iter().any(|end| {
            let next = &metadata[end..metadata.len().min(end + DIGEST_DISTANCE)];
            !occurrences(next, &digest.0).is_empty()
        })
    };

    // The compiler records the digest of every module, but not of every included file.
    let pairs = || names.iter().zip(sources);
    let has_digests = !is_reused && pairs().any(|(name, source)| has_digest(name, source));
    // Another checkout may have given it generated code, or files by their absolute paths.
    let may_be_foreign = has_absolute_name || inputs.packages.iter().any(|it| it.is_indirect);
    let is_current = (is_built_here || !may_be_foreign)
        && pairs().all(|(name, source)| {
            let is_recorded = has_digests && !ends_of(name).is_empty();
            has_digest(name, source)
                || !is_recorded && is_built_here && is_unchanged_since(&source.path, start)
        });
    if is_current {
        unit.write_note("harness-sources", &digests)?;
    }
    Ok(is_current)
}

/// Returns whether a unit, such as a build script's run, is current although nothing records which files it read.
pub(crate) fn is_indirect_current(
    inputs: &Inputs,
    package: &Package,
    unit: &Unit,
) -> io::Result<bool> {
    let Some(start) = unit.start() else {
        return Ok(true);
    };

    // Cargo has seen a newer file, and has decided whether the unit depends on it.
    let is_newer = |path: &Path| fs::metadata(path).is_ok_and(|file| modified(&file) >= start);
    let mut files = inputs.key_files.keys();
    let has_hidden_change = files.any(|path| {
        path.starts_with(&package.folder) && !is_newer(path) && !is_unchanged_since(path, start)
    });

    let checkout = package.folder.display().to_string();
    let noted = unit.note("harness-checkout");
    if noted.is_none() {
        unit.write_note("harness-checkout", &checkout)?;
    }
    Ok(!has_hidden_change && noted.is_none_or(|noted| noted == checkout))
}

/// Returns whether a path has led to the same text since `start`.
fn is_unchanged_since(path: &Path, start: Time) -> bool {
    let is_unchanged = |found: io::Result<fs::Metadata>| {
        // A new entry sets both times of a folder, but renaming the folder sets only one.
        found.is_ok_and(|it| changed(&it) < start || it.is_dir() && changed(&it) == modified(&it))
    };
    let mut ancestors = path.ancestors();
    is_unchanged(fs::metadata(path)) && ancestors.all(|it| is_unchanged(fs::symlink_metadata(it)))
}

/// Returns the offsets at which `pattern` starts.
fn occurrences(bytes: &[u8], pattern: &[u8]) -> Vec<usize> {
    let Some((&first, others)) = pattern.split_first() else {
        return (0..bytes.len()).collect();
    };
    let (mut rest, mut offsets) = (bytes, Vec::new());
    // Macros are compiled without optimisation, but `skip_until` calls the C library.
    while rest.skip_until(first).is_ok() && !rest.is_empty() {
        if rest.starts_with(others) {
            offsets.push(bytes.len() - rest.len() - 1);
        }
    }
    offsets
}
