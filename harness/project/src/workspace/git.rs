//! The one place that calls Git.

use std::ffi::OsStr;
use std::io::{self, Read, Seek as _, Write as _};
use std::os::unix::ffi::OsStrExt as _;
use std::path::{Component, Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::sync::mpsc::{self, Receiver};
use std::time::Duration;
use std::{fs, thread};

use anyhow::{Context as _, Result};

use crate::error::usage_error;

/// The time limit for a program, counted in polls so that a suspended process does not time out.
pub(super) const TIMEOUT: Duration = Duration::from_secs(10);
const POLL: Duration = Duration::from_millis(100);

/// The variables that redirect Git or change the meaning of paths.
const VARIABLES: [&str; 11] = [
    "GIT_DIR",
    "GIT_WORK_TREE",
    "GIT_INDEX_FILE",
    "GIT_COMMON_DIR",
    "GIT_OBJECT_DIRECTORY",
    "GIT_NAMESPACE",
    "GIT_PREFIX",
    "GIT_LITERAL_PATHSPECS",
    "GIT_GLOB_PATHSPECS",
    "GIT_NOGLOB_PATHSPECS",
    "GIT_ICASE_PATHSPECS",
];

/// Overrides of the settings that change Git's answers. Those that describe the checkout, such as `safe.directory`
/// and `core.autocrlf`, must stay in force.
const SETTINGS: [&str; 11] = [
    "color.ui=false",
    "core.fsmonitor=false",
    "core.quotePath=false",
    "diff.autoRefreshIndex=true",
    "diff.renames=false",
    "log.follow=false",
    "log.showRoot=true",
    "log.showSignature=false",
    "status.showUntrackedFiles=normal",
    "i18n.logOutputEncoding=UTF-8",
    "core.safecrlf=false",
];

/// Runs Git in `root` with space-separated `arguments`, then `verbatim`. Returns `None` outside a repository, and
/// if Git answers "no" by exit code 1. Any other failure is an error with Git's own message.
fn call(root: &Path, arguments: &str, verbatim: &[&str]) -> Result<Option<Vec<u8>>> {
    call_with_input(root, arguments, verbatim, Stdio::null())
}

fn call_with_input(
    root: &Path,
    arguments: &str,
    verbatim: &[impl AsRef<OsStr>],
    input: Stdio,
) -> Result<Option<Vec<u8>>> {
    if top(&root.canonicalize().unwrap_or_default()).is_none() {
        return Ok(None);
    }

    let mut command = Command::new("git");
    for variable in VARIABLES {
        command.env_remove(variable);
    }
    command
        .env("GIT_TERMINAL_PROMPT", "0")
        .args(SETTINGS.into_iter().flat_map(|setting| ["-c", setting]))
        .args(["--no-optional-locks", "-C"])
        .arg(root)
        .args(arguments.split(' '))
        .args(verbatim);

    // These commands answer by their exit code, whatever warnings they print.
    let is_question = arguments.starts_with("check-ignore") || arguments.contains("--quiet");
    let is_no = |output: &Output| {
        output.status.code() == Some(1) && (is_question || output.stderr.is_empty())
    };
    match wait_for_output(command.stdin(input), TIMEOUT) {
        Ok(output) if output.status.success() => Ok(Some(output.stdout)),
        Ok(output) if is_no(&output) => Ok(None),
        Ok(output) => {
            let reason = String::from_utf8_lossy(&output.stderr);
            usage_error(format!("git failed ({}): {}", output.status, reason.trim()))
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            usage_error("git failed to start; install it, or add it to PATH")
        }
        Err(error) => usage_error(format!("git failed: {error}")),
    }
}

/// Like [`call`], and returns the trimmed text.
pub(crate) fn text(root: &Path, arguments: &str, verbatim: &[&str]) -> Result<Option<String>> {
    let output = call(root, arguments, verbatim)?;
    Ok(output.map(|bytes| String::from_utf8_lossy(&bytes).trim().to_owned()))
}

/// Returns the top of the innermost repository that holds a canonical path, without starting Git.
pub(crate) fn top(path: &Path) -> Option<&Path> {
    path.ancestors().find(|folder| folder.join(".git").exists())
}

/// Runs a command such as `ls-files` on some literal paths, or on all, and returns the paths that it lists.
pub(crate) fn list(root: &Path, command: &str, paths: &[&Path]) -> Result<Vec<PathBuf>> {
    let arguments = format!("--literal-pathspecs {command} -z --");
    match call_with_input(root, &arguments, paths, Stdio::null())? {
        Some(output) => Ok(split_paths(&output)),
        None => usage_error("git failed without a message"),
    }
}

/// Returns the relative paths that match one of Git's ignore rules. They need not exist.
pub(crate) fn check_ignore(root: &Path, paths: &[&Path]) -> Result<Vec<PathBuf>> {
    let output = call_on_paths(root, "check-ignore --no-index -z --stdin", paths)?;
    Ok(split_paths(&output))
}

/// Returns the relative paths whose contents a filter changes before a commit, as by encrypting them. Git LFS does not
/// count, because it commits their digest.
pub(crate) fn filtered(root: &Path, paths: &[&Path]) -> Result<Vec<PathBuf>> {
    const NO_FILTER: [&[u8]; 4] = [b"unspecified", b"unset", b"", b"lfs"];
    let output = call_on_paths(root, "check-attr -z --stdin filter", paths)?;
    let fields: Vec<&[u8]> = output.split(|byte| *byte == 0).collect();
    let records = fields.as_chunks::<3>().0.iter();
    Ok(records
        .filter(|[_, _, filter]| !NO_FILTER.contains(filter))
        .map(|[path, ..]| OsStr::from_bytes(path).into())
        .collect())
}

/// Runs a command that reads relative paths from its input, unless there are none.
fn call_on_paths(root: &Path, command: &str, paths: &[&Path]) -> Result<Vec<u8>> {
    if paths.is_empty() {
        return Ok(Vec::new());
    }

    let mut input = tempfile::tempfile().context("cannot create a temporary file for git")?;
    for path in paths {
        // Without the prefix, a leading colon would have a special meaning.
        input.write_all(&[b"./", path.as_os_str().as_bytes(), b"\0"].concat())?;
    }
    input.rewind()?;

    let output = call_with_input(root, command, &[] as &[&str], input.into())?;
    Ok(output.unwrap_or_default())
}

fn split_paths(output: &[u8]) -> Vec<PathBuf> {
    output
        .split(|byte| *byte == 0)
        .filter(|name| !name.is_empty())
        .map(|name| OsStr::from_bytes(name).into())
        .collect()
}

/// Returns the commit that a revision names, if there is one.
pub(crate) fn commit(root: &Path, revision: &str) -> Result<Option<String>> {
    let verify = "rev-parse --verify --quiet --end-of-options";
    text(root, verify, &[&format!("{revision}^{{commit}}")])
}

/// Copies the wanted files below `folder` at a revision into `target`, and returns whether there were any. Paths are
/// relative to `root`, which may lie inside a repository.
pub(crate) fn export(
    root: &Path,
    revision: &str,
    folder: &str,
    is_wanted: impl Fn(&Path) -> bool,
    target: &Path,
) -> Result<bool> {
    let Some(commit) = commit(root, revision)? else {
        return Ok(false);
    };

    // `git archive` would obey `export-ignore`.
    let names = text(root, "ls-tree -r -z --name-only", &[&commit, "--", folder])?;
    let is_inside = |path: &Path| {
        let mut parts = path.components();
        parts.all(|part| matches!(part, Component::Normal(_)))
    };
    let names = names.iter().flat_map(|names| names.split_terminator('\0'));
    let names: Vec<&str> = names
        .filter(|name| is_inside(name.as_ref()) && is_wanted(name.as_ref()))
        .collect();

    for name in &names {
        // The filters resolve the pointers of Git LFS.
        let bytes = call(root, "cat-file --filters", &[&format!("{commit}:./{name}")])?;
        let path = target.join(name);
        fs::create_dir_all(path.parent().unwrap_or(target))
            .and_then(|()| fs::write(&path, bytes.unwrap_or_default()))
            .with_context(|| format!("cannot write {}", path.display()))?;
    }
    Ok(!names.is_empty())
}

/// Returns a command's output. Kills it on timeout.
pub(super) fn wait_for_output(command: &mut Command, timeout: Duration) -> io::Result<Output> {
    fn read(pipe: Option<impl Read + Send + 'static>) -> io::Result<Receiver<io::Result<Vec<u8>>>> {
        let (sender, receiver) = mpsc::channel();
        thread::Builder::new().spawn(move || {
            let mut bytes = Vec::new();
            let result = pipe.map_or(Ok(0), |mut pipe| pipe.read_to_end(&mut bytes));
            // The receiver may have timed out.
            drop(sender.send(result.map(|_| bytes)));
        })?;
        Ok(receiver)
    }

    let mut child = kit_process::spawn(command.stdout(Stdio::piped()).stderr(Stdio::piped()))?;
    let mut polls = 0..timeout.as_millis() / POLL.as_millis();
    let [stdout, stderr] = [read(child.stdout.take()), read(child.stderr.take())].map(|reader| {
        let reader = reader?;
        let bytes = polls.find_map(|_| reader.recv_timeout(POLL).ok());
        bytes.ok_or(io::ErrorKind::TimedOut)?
    });

    if stdout.is_err() || stderr.is_err() {
        child.kill()?;
    }
    Ok(Output {
        status: child.wait()?,
        stdout: stdout?,
        stderr: stderr?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_program_that_does_not_answer_is_ended() {
        let folder = tempfile::tempdir().expect("a folder");
        let number = folder.path().join("process");
        let mut command = Command::new("sh");
        command.args(["-c", "echo $$ >\"$0\"; exec sleep 600"]);
        let error = wait_for_output(command.arg(&number), 20 * POLL).expect_err("too slow");
        assert_eq!(error.kind(), io::ErrorKind::TimedOut);
        let number = fs::read_to_string(number).expect("written at its start");
        let process = number
            .trim()
            .parse()
            .ok()
            .and_then(rustix::process::Pid::from_raw);
        assert!(rustix::process::test_kill_process(process.expect("an id")).is_err());
    }
}
