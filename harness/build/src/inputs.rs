//! Lists the packages and files behind a program's keys, which `harness-compiled` compares with the compiled code.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use crate::error::{BuildError, path_error};
use crate::metadata::{Metadata, Package};

/// The lines of the file `inputs.txt`, except for the files' digests. Paths start at the workspace's root.
pub(crate) struct Inputs {
    root: PathBuf,
    lines: Vec<String>,
    files: BTreeSet<PathBuf>,
}

impl Inputs {
    /// Lists the local packages that a program depends on. `keyed` names those that enter a key.
    pub(crate) fn new(
        metadata: &Metadata,
        program: &Package,
        keyed: &[&str],
        files: BTreeSet<PathBuf>,
    ) -> Self {
        let root = metadata.workspace_root.clone();
        let depth = relative(program.folder(), &root).components().count();
        let mut lines = vec![format!("root\t{}", "../".repeat(depth))];

        // Each package comes with whether a build script or a macro runs its code.
        let mut visited = BTreeSet::new();
        let mut pending = vec![(program, false)];
        while let Some((package, is_tool)) = pending.pop() {
            for (edge, other) in metadata.dependencies(package) {
                let is_tool = is_tool || edge.is_for_build() || !other.has_plain_library();
                if other.is_local() && visited.insert((&other.name, is_tool)) {
                    pending.push((other, is_tool));
                }
            }
        }

        for package in metadata.packages.iter().filter(|it| it.is_local()) {
            let is_tool = visited.contains(&(&package.name, true));
            if is_tool || visited.contains(&(&package.name, false)) {
                let has_script = package.root_file("custom-build").is_some();
                let is_indirect = keyed.contains(&&*package.name) && (is_tool || has_script);
                let kind = if is_indirect { "indirect" } else { "library" };
                let (name, library) = (&package.name, package.library_name());
                let folder = relative(package.folder(), &root).display();
                lines.push(format!("{kind}\t{name}\t{library}\t{folder}"));
            }
        }
        Self { root, lines, files }
    }

    /// Writes the file. `start` is the time at which the build started, by the file system's clock.
    pub(crate) fn write(
        mut self,
        path: &Path,
        start: SystemTime,
        flags: &str,
    ) -> Result<(), BuildError> {
        self.lines.push(format!("flags\t{flags}"));
        let changed = |file: &fs::Metadata| {
            UNIX_EPOCH + Duration::new(file.ctime() as u64, file.ctime_nsec() as u32)
        };
        for file in &self.files {
            let bytes = fs::read(file).map_err(|error| path_error(file, error))?;
            // If a file was saved meanwhile, Cargo and this script may have read different texts.
            let digest = match fs::metadata(file) {
                Ok(now) if changed(&now) <= start => format!("{:x}", md5::compute(bytes)),
                _ => "unknown".to_owned(),
            };
            let name = relative(file, &self.root).display();
            self.lines.push(format!("file\t{digest}\t{name}"));
        }
        fs::write(path, self.lines.join("\n")).map_err(|error| path_error(path, error))
    }
}

fn relative<'a>(path: &'a Path, root: &Path) -> &'a Path {
    path.strip_prefix(root).unwrap_or(path)
}
