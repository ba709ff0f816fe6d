//! Reads what the build script and Cargo say about the program.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

/// A local package that the program depends on.
pub(crate) struct Package {
    pub(crate) name: String,
    /// The library's name, as in the names of its compiled files.
    pub(crate) library: String,
    pub(crate) folder: PathBuf,
    /// Whether it enters a key through more than an ordinary library, as a build script or a macro does.
    pub(crate) is_indirect: bool,
}

/// The program that is being compiled. All paths are absolute.
pub(crate) struct Inputs {
    /// The workspace's root.
    pub(crate) root: PathBuf,
    /// The folder of the program's package.
    pub(crate) program: PathBuf,
    /// The build script's output folder.
    pub(crate) out: PathBuf,
    pub(crate) packages: Vec<Package>,
    /// The files from which the build script computed the keys, with their digests at that time.
    pub(crate) key_files: BTreeMap<PathBuf, String>,
    /// The compiler's arguments.
    arguments: Vec<String>,
    /// The arguments from `RUSTFLAGS`. Cargo reuses only libraries that were compiled with the same ones.
    flags: Vec<String>,
}

impl Inputs {
    pub(crate) fn read() -> io::Result<Self> {
        let arguments = compiler_arguments(env::args_os())?;
        let is_link = |option: &String| option.starts_with("--emit=") && option.contains("link");
        if !arguments.iter().any(is_link) {
            // Clippy, rustdoc and editors produce no program, so their units are left alone.
            return Err(io::Error::other("the compiler was not asked to link"));
        }

        let folder = |name: &str| {
            let value = env::var_os(name).ok_or(io::Error::other(format!("{name} is not set")))?;
            fs::canonicalize(value)
        };
        let (program, out) = (folder("CARGO_MANIFEST_DIR")?, folder("OUT_DIR")?);
        let mut inputs = Self {
            root: program.clone(),
            program,
            out,
            packages: Vec::new(),
            key_files: BTreeMap::new(),
            arguments,
            flags: Vec::new(),
        };

        // The script may have run in another checkout, so its paths are relative.
        for line in fs::read_to_string(inputs.out.join("inputs.txt"))?.lines() {
            match line.split('\t').collect::<Vec<_>>()[..] {
                ["root", path] => inputs.root = inputs.program.join(path).canonicalize()?,
                ["flags", text] => inputs.flags = text.split('\u{1f}').map(str::to_owned).collect(),
                ["file", digest, path] => {
                    let path = inputs.root.join(path);
                    inputs.key_files.insert(path, digest.to_owned());
                }
                [kind, name, library, folder] => inputs.packages.push(Package {
                    name: name.to_owned(),
                    library: library.to_owned(),
                    folder: inputs.root.join(folder),
                    is_indirect: kind == "indirect",
                }),
                _ => return Err(io::Error::other(format!("unexpected line `{line}`"))),
            }
        }

        // Otherwise the libraries of two checkouts could look alike.
        if remappings(&inputs.arguments) != remappings(&inputs.flags) {
            return Err(io::Error::other(
                "pass --remap-path-prefix only in RUSTFLAGS",
            ));
        }
        Ok(inputs)
    }

    /// Returns the paths of an option such as `--extern NAME=PATH`.
    pub(crate) fn paths_of<'a>(&'a self, option: &'a str) -> impl Iterator<Item = &'a Path> {
        let pairs = self.arguments.windows(2);
        let values = pairs.filter(move |pair| pair[0] == option);
        values.filter_map(|pair| Some(Path::new(pair[1].split_once('=')?.1)))
    }

    /// Returns the path that the compiler writes into a library for this file; `None` if it writes the same path for a
    /// file of another checkout.
    pub(crate) fn written_path(&self, file: &Path) -> Option<PathBuf> {
        let remappings = remappings(&self.flags);
        let replace = |path: &Path, from, to: &Path| Some(to.join(path.strip_prefix(from).ok()?));

        // The compiler applies the last remapping that matches.
        let mut applied = remappings
            .iter()
            .filter_map(|&(from, to)| replace(file, from, to));
        let written = applied.next_back().unwrap_or(file.to_owned());
        let mut origins = remappings
            .iter()
            .filter_map(|&(from, to)| replace(&written, to, from));
        let is_ambiguous = origins.any(|origin| origin != file && origin.is_file());
        (!is_ambiguous).then_some(written)
    }

    /// Returns a path as any checkout of the workspace would name it.
    pub(crate) fn relative<'a>(&self, path: &'a Path) -> &'a Path {
        path.strip_prefix(&self.root).unwrap_or(path)
    }
}

/// Returns the compiler's arguments. Only glibc passes them to a loaded library, such as a macro, so with another C
/// library `passed` is empty.
fn compiler_arguments(passed: impl Iterator<Item = OsString>) -> io::Result<Vec<String>> {
    let passed: Vec<String> = passed.map(|word| word.display().to_string()).collect();
    if !passed.is_empty() {
        return Ok(passed);
    }
    let line = fs::read("/proc/self/cmdline")?;
    let line = String::from_utf8_lossy(&line);
    Ok(line.split_terminator('\0').map(str::to_owned).collect())
}

/// Returns both sides of each `--remap-path-prefix FROM=TO`.
fn remappings(arguments: &[String]) -> Vec<(&Path, &Path)> {
    let values = arguments.iter().enumerate().filter_map(|(index, word)| {
        match word.strip_prefix("--remap-path-prefix")? {
            "" => arguments.get(index + 1).map(String::as_str),
            rest => rest.strip_prefix('='),
        }
    });
    let sides = values.filter_map(|value| value.rsplit_once('='));
    sides
        .map(|(from, to)| (Path::new(from), Path::new(to)))
        .collect()
}

#[cfg(test)]
mod tests {
    use std::{env, iter};

    #[test]
    #[cfg(target_os = "linux")]
    fn the_arguments_are_found_without_the_help_of_the_c_library() {
        let found = super::compiler_arguments(iter::empty()).unwrap();
        assert_eq!(found, env::args().collect::<Vec<_>>());
    }
}
