//! Facts about the checkout and the machine, for provenance.

use std::io::Read;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::mpsc;
use std::time::{Duration, SystemTime};

/// The time limit for git, counted in polls so that a suspended process does not time out.
const TIMEOUT: Duration = Duration::from_secs(10);
const POLL: Duration = Duration::from_millis(100);

/// Pathspecs that exclude what a run writes, which does not make a tree dirty.
const OUTPUTS: [&str; 6] = [
    ":!reports",
    ":!runs",
    ":!scratch",
    ":!README.md",
    ":!docs/artifact.md",
    ":!ARTIFACT.md",
];

/// Returns the commit checked out in `root` and whether the tree is dirty. The commit is empty, and the
/// tree counts as dirty, if `root` is not a repository.
pub(crate) fn revision(root: &Path) -> (String, bool) {
    if !is_repository(root) {
        return (String::new(), true);
    }
    let revision = git(root, "rev-parse HEAD", &[]).unwrap_or_default();
    let changes = git(root, "status --porcelain -- .", &OUTPUTS);
    (revision, changes.is_none_or(|text| !text.is_empty()))
}

/// Returns whether the output of `git status --porcelain` names anything that a run does not write.
pub(crate) fn is_dirty(status: &str) -> bool {
    let mut paths = status.lines().filter_map(|line| line.get(3..));
    paths.any(|path| {
        let mut outputs = OUTPUTS.iter().map(|output| output.trim_start_matches(":!"));
        !outputs.any(|output| Path::new(path.trim_matches('"')).starts_with(output))
    })
}

/// Returns the time of the last commit or of the last edit to a source file, whichever is later; `None` outside a
/// repository.
pub(crate) fn last_change(root: &Path) -> Option<SystemTime> {
    let files = git(
        root,
        "ls-files -z --cached --others --exclude-standard -- . :!target",
        &OUTPUTS,
    )?;
    let files = files.split('\0').filter(|file| !file.is_empty());
    let edits = files.filter_map(|file| root.join(file).metadata().ok()?.modified().ok());
    let commit = git(root, "log -1 --format=%ct -- .", &OUTPUTS).and_then(|text| text.parse().ok());
    let commit = commit.map(|seconds| SystemTime::UNIX_EPOCH + Duration::from_secs(seconds));
    // A time in the future would reject every timing.
    edits
        .chain(commit)
        .filter(|time| time.elapsed().is_ok())
        .max()
}

/// Returns whether `root` is the top level of a repository.
fn is_repository(root: &Path) -> bool {
    let top = git(root, "rev-parse --show-toplevel", &[]);
    let real = |path: &Path| path.canonicalize().ok();
    top.is_some_and(|top| real(Path::new(&top)).is_some_and(|top| Some(top) == real(root)))
}

/// Returns the date of `HEAD`, as `2026-01-31`; empty outside a repository.
pub(crate) fn commit_date(root: &Path) -> String {
    if !is_repository(root) {
        return String::new();
    }
    git(root, "show --no-patch --format=%cs HEAD", &[]).unwrap_or_default()
}

/// Returns the files in `folders` that changed since a revision or, if it is unknown, since a date.
pub(crate) fn changed_since(
    root: &Path,
    revision: &str,
    date: &str,
    folders: &[&str],
) -> Vec<String> {
    if !is_repository(root) {
        return Vec::new();
    }
    let since = format!("--since={date}T23:59:59");
    let named =
        |arguments: &str, first: &str| git(root, arguments, &[&[first, "--"], folders].concat());
    let names = named("diff --name-only --end-of-options", revision)
        .or_else(|| named("log --format= --name-only", &since))
        .unwrap_or_default();
    names.lines().map(str::to_owned).collect()
}

/// Returns the claims and cells committed at a revision as a tar archive; `None` if there are none.
pub(crate) fn committed_reports(root: &Path, revision: &str) -> Option<Vec<u8>> {
    if !is_repository(root) {
        return None;
    }
    let verify = "rev-parse --verify --quiet --end-of-options";
    let commit = git(root, verify, &[&format!("{revision}^{{commit}}")])?;
    let files = ":(glob)reports/*/*/claims.* :(glob)reports/*/*/cells.csv";
    let archive = format!("archive --format=tar {commit} -- {files}");
    output(root, &archive, &[])
}

/// Returns the text of a file at `HEAD`. The path is relative to `root`, which may lie inside a repository.
pub(crate) fn committed_text(root: &Path, path: &str) -> Option<String> {
    git(root, "cat-file blob", &[&format!("HEAD:./{path}")])
}

/// Returns whether a committed file differs from its version at `HEAD`.
pub(crate) fn is_modified(root: &Path, path: &str) -> bool {
    git(root, "diff --name-only HEAD --", &[path]).is_some_and(|names| !names.is_empty())
}

/// Returns Git's hash of a folder at `HEAD`; empty if the folder is not committed.
pub(crate) fn committed_hash(root: &Path, path: &str) -> String {
    let object = format!("HEAD:./{path}");
    git(root, "rev-parse --verify --quiet", &[&object]).unwrap_or_default()
}

/// Returns a report's data and provenance at `HEAD` as a tar archive, and the text of `manifest` in the
/// last commit that changed the data. Both paths are relative to `root`.
pub(crate) fn report_with_manifest(
    root: &Path,
    report: &str,
    manifest: &str,
) -> Option<(Vec<u8>, String)> {
    if !is_repository(root) {
        return None;
    }
    let data = format!(":(glob){report}/**/*.csv");
    let commit = git(root, "log -1 --format=%H --", &[&data])?;
    let read = |path: &Path| {
        git(
            root,
            "cat-file blob",
            &[&format!("{commit}:{}", path.display())],
        )
    };
    let manifest = Path::new(manifest);
    let included = |name: &str| read(&manifest.with_file_name(name)).ok_or(());
    let text = harness_core::manifest::join_files(read(manifest)?, included).ok()?;
    let archive = output(root, "archive --format=tar HEAD --", &[report])?;
    Some((archive, text))
}

/// Runs git and returns its trimmed output.
fn git(root: &Path, arguments: &str, verbatim: &[&str]) -> Option<String> {
    let text = String::from_utf8(output(root, arguments, verbatim)?).ok()?;
    Some(text.trim().to_owned())
}

/// Runs git in `root` with space-separated `arguments`, then `verbatim`. Variables that redirect git,
/// the file system monitor and optional locks are disabled. Returns `None` on failure or timeout.
fn output(root: &Path, arguments: &str, verbatim: &[&str]) -> Option<Vec<u8>> {
    let mut command = Command::new("git");
    for variable in [
        "GIT_DIR",
        "GIT_WORK_TREE",
        "GIT_INDEX_FILE",
        "GIT_COMMON_DIR",
        "GIT_OBJECT_DIRECTORY",
        "GIT_NAMESPACE",
        "GIT_PREFIX",
    ] {
        command.env_remove(variable);
    }
    command
        .args(["--no-optional-locks", "-c", "core.fsmonitor=false", "-C"])
        .arg(root)
        .args(arguments.split(' '))
        .args(verbatim)
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::null());
    output_with_timeout(&mut command, TIMEOUT)
}

/// Returns a command's output if it succeeds. Kills it on timeout.
fn output_with_timeout(command: &mut Command, timeout: Duration) -> Option<Vec<u8>> {
    let mut child = kit_process::spawn(command).ok()?;
    let mut pipe = child.stdout.take()?;
    let (sender, receiver) = mpsc::channel();
    let read = move || {
        let mut bytes = Vec::new();
        // The receiver may have timed out.
        drop(sender.send(pipe.read_to_end(&mut bytes).map(|_| bytes)));
    };
    let mut polls = 0..timeout.as_millis() / POLL.as_millis();
    let reader = std::thread::Builder::new().spawn(read).ok();
    let output = reader.and_then(|_| polls.find_map(|_| receiver.recv_timeout(POLL).ok()));
    if output.is_none() {
        child.kill().ok()?;
    }
    let has_succeeded = child.wait().ok()?.success();
    output?.ok().filter(|_| has_succeeded)
}

/// Returns the processor's model name, or else the architecture.
pub(crate) fn cpu() -> String {
    let name = match std::fs::read_to_string("/proc/cpuinfo") {
        Ok(text) => cpu_in(&text),
        Err(_) => cpu_from_sysctl(),
    };
    name.unwrap_or_else(|| std::env::consts::ARCH.to_owned())
}

/// Names the first processor in the text of `/proc/cpuinfo`. Arm processors have only numeric codes.
pub(crate) fn cpu_in(text: &str) -> Option<String> {
    let field = |name: &str| {
        let value = text.lines().find_map(|line| line.strip_prefix(name))?;
        Some(value.trim_start_matches([' ', '\t', ':']))
    };
    match (field("CPU implementer"), field("CPU part")) {
        (Some(implementer), Some(part)) => {
            Some(format!("Arm implementer {implementer} part {part}"))
        }
        _ => field("model name").map(str::to_owned),
    }
}

/// Asks macOS for the processor's name.
fn cpu_from_sysctl() -> Option<String> {
    let mut command = Command::new("/usr/sbin/sysctl");
    command.args(["-n", "machdep.cpu.brand_string"]);
    command.stdout(Stdio::piped()).stderr(Stdio::null());
    let name = String::from_utf8(output_with_timeout(&mut command, TIMEOUT)?).ok()?;
    Some(name.trim().to_owned())
}

/// Returns the instruction set level, such as `x86-64-v3`.
pub(crate) fn cpu_level() -> String {
    #[cfg(target_arch = "x86_64")]
    {
        let has = [
            is_x86_feature_detected!("sse4.2") && is_x86_feature_detected!("popcnt"),
            is_x86_feature_detected!("avx2") && is_x86_feature_detected!("fma"),
            is_x86_feature_detected!("avx512f") && is_x86_feature_detected!("avx512vl"),
        ];
        let above = has.iter().take_while(|has| **has).count();
        format!("x86-64-v{}", 1 + above)
    }
    #[cfg(not(target_arch = "x86_64"))]
    {
        std::env::consts::ARCH.to_owned()
    }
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
        command.arg(&number).stdout(Stdio::piped());
        assert_eq!(output_with_timeout(&mut command, 20 * POLL), None);
        let number = std::fs::read_to_string(number).expect("written at its start");
        let process = number
            .trim()
            .parse()
            .ok()
            .and_then(rustix::process::Pid::from_raw);
        assert!(rustix::process::test_kill_process(process.expect("an id")).is_err());
    }

    #[test]
    fn processors_are_told_apart_on_both_architectures() {
        let x86 = "model\t\t: 1\nmodel name\t: AMD EPYC 7B13\n";
        assert_eq!(cpu_in(x86).as_deref(), Some("AMD EPYC 7B13"));
        let arm = "CPU implementer\t: 0x41\nCPU variant\t: 0x1\nCPU part\t: 0xd40\n";
        assert_eq!(
            cpu_in(arm).as_deref(),
            Some("Arm implementer 0x41 part 0xd40")
        );
        assert_eq!(cpu_in("processor\t: 0\n"), None);
    }
}
