//! Facts about the checkout and the machine, for provenance.

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, SystemTime};

use super::git::{self, TIMEOUT, wait_for_output};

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
/// tree counts as dirty, if `root` is not in a repository.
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

/// Returns whether `root` is committed in a repository, at its top or in a subfolder.
fn is_repository(root: &Path) -> bool {
    git(root, "rev-parse --verify --quiet HEAD:./", &[]).is_some()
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
    let names = named("diff --relative --name-only --end-of-options", revision)
        .or_else(|| named("log --relative --format= --name-only", &since))
        .unwrap_or_default();
    names.lines().map(str::to_owned).collect()
}

/// Returns the text of a file at `HEAD`. The path is relative to `root`, which may lie inside a repository.
pub(crate) fn committed_text(root: &Path, path: &str) -> Option<String> {
    text_at(root, "HEAD", path)
}

/// Returns the text of a file at a commit, if the repository has both.
pub(crate) fn text_at(root: &Path, commit: &str, path: &str) -> Option<String> {
    git(root, "cat-file blob --", &[&format!("{commit}:./{path}")])
}

/// Returns whether a committed file differs from its version at `HEAD`.
pub(crate) fn is_modified(root: &Path, path: &str) -> bool {
    git(root, "diff --name-only HEAD --", &[path]).is_some_and(|names| !names.is_empty())
}

/// Returns whether a file has other contents than at a commit; `false` if the repository lacks either.
pub(crate) fn is_modified_since(root: &Path, commit: &str, path: &str) -> bool {
    let arguments = "diff --name-only --diff-filter=M --end-of-options";
    git(root, arguments, &[commit, "--", path]).is_some_and(|names| !names.is_empty())
}

/// Returns Git's hash of a folder at `HEAD`; empty if the folder is not committed.
pub(crate) fn committed_hash(root: &Path, path: &str) -> String {
    let object = format!("HEAD:./{path}");
    git(root, "rev-parse --verify --quiet", &[&object]).unwrap_or_default()
}

/// Asks Git for a fact that may stay unknown.
fn git(root: &Path, arguments: &str, verbatim: &[&str]) -> Option<String> {
    git::text(root, arguments, verbatim).ok()?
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
///
/// Virtual machines give several generations one name, such as `AMD EPYC`, so the family and model follow it.
pub(crate) fn cpu_in(text: &str) -> Option<String> {
    let field = |name: &str| {
        let mut pairs = text.lines().filter_map(|line| line.split_once(':'));
        pairs.find_map(|(key, value)| (key.trim() == name).then(|| value.trim()))
    };
    if let Some((implementer, part)) = field("CPU implementer").zip(field("CPU part")) {
        return Some(format!("Arm implementer {implementer} part {part}"));
    }
    let name = field("model name")?;
    Some(match field("cpu family").zip(field("model")) {
        Some((family, model)) => format!("{name} (family {family} model {model})"),
        None => name.to_owned(),
    })
}

/// Asks macOS for the processor's name.
fn cpu_from_sysctl() -> Option<String> {
    let mut command = Command::new("/usr/sbin/sysctl");
    command.args(["-n", "machdep.cpu.brand_string"]);
    let output = wait_for_output(command.stdin(Stdio::null()), TIMEOUT).ok()?;
    let name = String::from_utf8(output.stdout).ok()?;
    output.status.success().then(|| name.trim().to_owned())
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
    fn processors_are_told_apart_on_both_architectures() {
        let x86 = "model\t\t: 1\nmodel name\t: AMD EPYC 7B13\n";
        assert_eq!(cpu_in(x86).as_deref(), Some("AMD EPYC 7B13"));
        let virtual_machine = "cpu family\t: 26\nmodel\t\t: 2\nmodel name\t: AMD EPYC\n";
        assert_eq!(
            cpu_in(virtual_machine).as_deref(),
            Some("AMD EPYC (family 26 model 2)")
        );
        let arm = "CPU implementer\t: 0x41\nCPU variant\t: 0x1\nCPU part\t: 0xd40\n";
        assert_eq!(
            cpu_in(arm).as_deref(),
            Some("Arm implementer 0x41 part 0xd40")
        );
        assert_eq!(cpu_in("processor\t: 0\n"), None);
    }
}
