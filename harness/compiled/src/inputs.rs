//! Reads what the build script and Cargo say about the program.

use std::collections::BTreeMap;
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
}

impl Inputs {
    pub(crate) fn read() -> io::Result<Self> {
        let arguments: Vec<String> = env::args().collect();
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
        };

        // The script may have run in another checkout, so its paths are relative.
        for line in fs::read_to_string(inputs.out.join("inputs.txt"))?.lines() {
            match line.split('\t').collect::<Vec<_>>()[..] {
                ["root", path] => inputs.root = inputs.program.join(path).canonicalize()?,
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
        Ok(inputs)
    }

    /// Returns the paths of an option such as `--extern NAME=PATH`.
    pub(crate) fn paths_of<'a>(&'a self, option: &'a str) -> impl Iterator<Item = &'a Path> {
        let pairs = self.arguments.windows(2);
        let values = pairs.filter(move |pair| pair[0] == option);
        values.filter_map(|pair| Some(Path::new(pair[1].split_once('=')?.1)))
    }

    /// Returns whether the compiler writes other paths into its output than the real ones.
    pub(crate) fn remaps_paths(&self) -> bool {
        let mut arguments = self.arguments.iter();
        arguments.any(|argument| argument.starts_with("--remap-path-prefix"))
    }

    /// Returns a path as any checkout of the workspace would name it.
    pub(crate) fn relative<'a>(&self, path: &'a Path) -> &'a Path {
        path.strip_prefix(&self.root).unwrap_or(path)
    }
}
