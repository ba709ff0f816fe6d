//! Builds the command for a worker, and explains failures to start it.

use std::env;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::process::Command;

/// The variables that set the thread count of numerical libraries. A library's own variable overrides
/// `OMP_NUM_THREADS`, and the thread count changes the order of sums, so all of them are set.
const THREAD_COUNTS: [&str; 17] = [
    "BLIS_NUM_THREADS",
    "GOTO_NUM_THREADS",
    "JULIA_NUM_THREADS",
    "MKL_NUM_THREADS",
    "NUMBA_NUM_THREADS",
    "NUMEXPR_MAX_THREADS",
    "NUMEXPR_NUM_THREADS",
    "OMP_NUM_THREADS",
    "OMP_THREAD_LIMIT",
    "OPENBLAS_DEFAULT_NUM_THREADS",
    "OPENBLAS_NUM_THREADS",
    "OPENCV_FOR_THREADS_NUM",
    "POLARS_MAX_THREADS",
    "RAYON_NUM_THREADS",
    "TF_NUM_INTEROP_THREADS",
    "TF_NUM_INTRAOP_THREADS",
    "VECLIB_MAXIMUM_THREADS",
];

/// Variables that would override those counts for parts of a library.
const THREAD_OVERRIDES: [&str; 7] = [
    "BLIS_IC_NT",
    "BLIS_IR_NT",
    "BLIS_JC_NT",
    "BLIS_JR_NT",
    "BLIS_PC_NT",
    "MKL_DOMAIN_NUM_THREADS",
    "MKL_NUM_STRIPES",
];

/// Returns the command, to be run in the paper's folder, in UTF-8 and with single-threaded numerical
/// libraries: every core already has a process.
pub fn prepared(command: &[String], folder: &Path) -> Command {
    let (program, arguments) = command
        .split_first()
        .map_or(("", command), |(first, rest)| (first.as_str(), rest));
    let mut prepared = match resolve_relative(program, folder) {
        Some(path) if path.exists() => Command::new(path),
        _ => Command::new(program),
    };

    prepared
        .args(arguments)
        .current_dir(folder)
        .envs(THREAD_COUNTS.map(|name| (name, "1")))
        // Otherwise Python iterates over a set of strings in a different order in every process.
        .env("PYTHONHASHSEED", "0")
        // Bytecode that is kept elsewhere would hide which source files Python uses.
        .env_remove("PYTHONPYCACHEPREFIX")
        .env("PYTHONUTF8", "1")
        .env("PYTHONIOENCODING", "utf-8:surrogateescape");
    for name in THREAD_OVERRIDES {
        prepared.env_remove(name);
    }
    if !is_utf8_locale() {
        prepared.env("LC_ALL", "C.UTF-8");
    }
    prepared
}

/// Resolves a program whose name contains a `/` against `folder`.
fn resolve_relative(program: &str, folder: &Path) -> Option<PathBuf> {
    if !program.contains('/') {
        return None;
    }
    let path = folder.join(program);
    Some(std::path::absolute(&path).unwrap_or(path))
}

/// Returns whether the name of the user's locale indicates UTF-8.
fn is_utf8_locale() -> bool {
    let locale = ["LC_ALL", "LC_CTYPE", "LANG"]
        .into_iter()
        .filter_map(env::var_os)
        .find(|value| !value.is_empty());
    let name = locale.unwrap_or_default().to_string_lossy().to_lowercase();
    name.contains("utf-8") || name.contains("utf8")
}

/// Explains why a command cannot be started. The operating system gives the same error for several different
/// causes.
pub fn cannot_start(command: &[String], folder: &Path, error: &io::Error) -> String {
    let program = command.first().map_or("", String::as_str);
    let reason = if folder.is_dir() {
        diagnose(program, folder, error)
    } else {
        Some(format!("its folder `{}` is not there", folder.display()))
    };
    let reason = reason.unwrap_or_else(|| error.to_string());
    format!("cannot start `{}`: {reason}", command.join(" "))
}

fn diagnose(program: &str, folder: &Path, error: &io::Error) -> Option<String> {
    let file = match resolve_relative(program, folder).or_else(|| on_path(program)) {
        Some(path) => path,
        None if error.kind() == ErrorKind::NotFound => {
            return Some(format!("no folder of `PATH` has a program `{program}`"));
        }
        None => return None,
    };

    let name = file.display();
    match error.kind() {
        ErrorKind::PermissionDenied => Some(format!("{error}; `chmod +x {name}` allows it")),
        ErrorKind::NotFound => Some(explain_not_found(&file)),
        _ => None,
    }
}

/// Says what is missing: the file's interpreter, its loader, its target or the file itself.
fn explain_not_found(file: &Path) -> String {
    let name = file.display();
    if let Some(interpreter) = interpreter(file) {
        format!("the first line of `{name}` asks for `{interpreter}`, which is not there")
    } else if file.exists() {
        format!("`{name}` needs a loader that this system does not have")
    } else if let Ok(target) = fs::read_link(file) {
        format!(
            "`{name}` is a link to `{}`, which is not there",
            target.display()
        )
    } else {
        format!("there is no `{name}`")
    }
}

/// Returns the first file with this name on `PATH`, even if it is a dangling symlink.
fn on_path(program: &str) -> Option<PathBuf> {
    let folders = env::var_os("PATH")?;
    env::split_paths(&folders)
        .map(|folder| folder.join(program))
        .find(|file| file.is_file() || file.is_symlink())
}

/// Returns the interpreter in a script's shebang line.
fn interpreter(file: &Path) -> Option<String> {
    let bytes = fs::read(file).ok()?;
    let line = bytes.split(|byte| *byte == b'\n').next()?;
    let line = String::from_utf8_lossy(line.strip_prefix(b"#!")?).into_owned();
    // A trailing carriage return is part of the name, so show it.
    let name = line
        .trim_start_matches([' ', '\t'])
        .split([' ', '\t'])
        .next()?;
    Some(name.escape_debug().to_string())
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{PermissionsExt as _, symlink};

    use harness_testkit::tempfile::tempdir;

    use super::*;

    #[test]
    fn what_is_missing_is_named() {
        let folder = tempdir().expect("a folder");
        let file = |name: &str, text: &str, mode: u32| {
            let path = folder.path().join(name);
            fs::write(&path, text).expect("written");
            fs::set_permissions(&path, fs::Permissions::from_mode(mode)).expect("own file");
        };
        file("script", "#!/no/such/shell -e\n", 0o755);
        file("windows", "#!/bin/sh\r\n", 0o755);
        file("text", "#!/bin/sh\n", 0o644);
        symlink("/no/such/python", folder.path().join("python")).expect("a link");
        let gone = folder.path().join("gone");
        for (program, directory, expected) in [
            (
                "./script",
                folder.path(),
                "asks for `/no/such/shell`, which",
            ),
            ("./windows", folder.path(), r"asks for `/bin/sh\r`, which"),
            ("./text", folder.path(), "chmod +x"),
            ("./python", folder.path(), "a link to `/no/such/python`"),
            ("./none", folder.path(), "there is no `"),
            ("no-such-program", folder.path(), "no folder of `PATH` has"),
            ("sh", &gone, "gone` is not there"),
        ] {
            let command = [program.to_owned()];
            let error = prepared(&command, directory).spawn().expect_err(program);
            let message = cannot_start(&command, directory, &error);
            assert!(message.contains(expected), "{program}: {message}");
        }
    }
}
