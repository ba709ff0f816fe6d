//! Downloads through external programs, which already know the user's registry, proxy and certificates.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::Duration;

use super::{FetchError, read};
use crate::datasets::origin::is_loopback;
use crate::datasets::{Manager, Package};

/// The number of lines of a program's errors that a message quotes.
const QUOTED_LINES: usize = 4;
/// The interval at which the size of a download is checked.
const POLL: Duration = Duration::from_millis(10);

/// The download programs. Package clients are tried in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Clients {
    /// Clients of npm packages.
    pub npm: Vec<PathBuf>,
    /// Clients of Python packages.
    pub pip: Vec<PathBuf>,
    /// The client for URLs.
    pub curl: PathBuf,
}

impl Default for Clients {
    /// Returns the usual program names, to be looked up on `PATH`.
    fn default() -> Self {
        Self {
            npm: vec!["npm".into()],
            pip: vec!["pip".into(), "pip3".into()],
            curl: "curl".into(),
        }
    }
}

/// Downloads a package into an empty folder and opens the resulting file.
pub(super) fn package(
    name: &str,
    package: &Package,
    clients: &Clients,
    folder: &Path,
) -> Result<File, FetchError> {
    let package_name = &package.name;
    let version = &package.version;
    let (programs, options, requirement) = match package.manager {
        Manager::Npm => (
            &clients.npm,
            "pack --loglevel=error --ignore-scripts",
            format!("{package_name}@{version}"),
        ),
        // Wheels only: downloading a source package would run its code.
        Manager::Pip => (
            &clients.pip,
            "download --no-deps --only-binary :all: --no-input --disable-pip-version-check --quiet \
             --dest .",
            format!("{package_name}=={version}"),
        ),
    };

    for program in programs {
        let failed = |message: String| {
            let command = format!("{} {options} {requirement}", program.display());
            FetchError::Refused(format!("dataset `{name}`: `{command}` failed: {message}"))
        };
        let output = Command::new(program)
            .args(options.split_whitespace())
            .arg(&requirement)
            .current_dir(folder)
            .stdin(Stdio::null())
            .output();
        let output = match output {
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            other => other.map_err(|error| failed(error.to_string()))?,
        };

        if !output.status.success() {
            let stderr = match package.manager {
                // npm ends with advice and the path of its log.
                Manager::Npm => first_lines(&output.stderr),
                Manager::Pip => last_lines(&output.stderr),
            };
            return Err(failed(format!("{}; {stderr}", output.status)));
        }
        return only_file(folder)
            .ok_or_else(|| failed("it did not produce exactly one file".to_owned()));
    }

    let names: Vec<String> = programs
        .iter()
        .map(|program| format!("`{}`", program.display()))
        .collect();
    Err(FetchError::Refused(format!(
        "dataset `{name}` is in the package `{package_name} {version}`, and {} is not installed: install it, or \
         get the package in another way and run `cargo reproduce data import {name} FILE`",
        names.join(" or ")
    )))
}

/// Downloads a URL, reading at most one byte more than `limit`.
pub(super) fn file(
    name: &str,
    url: &str,
    clients: &Clients,
    limit: u64,
) -> Result<Vec<u8>, FetchError> {
    let failed = |message: String| {
        FetchError::Refused(format!("dataset `{name}`: cannot fetch {url}: {message}"))
    };
    let io_failed = |error: io::Error| failed(error.to_string());
    let folder = kit_process::TemporaryFolder::new().map_err(io_failed)?;
    let [download, log] = ["download", "log"].map(|name| folder.path().join(name));
    let errors = File::create(&log).map_err(io_failed)?;

    let started = start_curl(&clients.curl, url, &download, errors);
    let mut curl = started.map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => failed(format!(
            "`{}` is not installed: install it, or get the file in another way and run \
             `cargo reproduce data import {name} FILE`",
            clients.curl.display()
        )),
        _ => failed(error.to_string()),
    })?;

    let status = wait_within_limit(&mut curl, &download, limit).map_err(io_failed)?;
    if status.is_some_and(|status| !status.success()) {
        return Err(failed(last_lines(&fs::read(&log).map_err(io_failed)?)));
    }
    let Ok(content) = File::open(&download) else {
        let problem = "curl saved it elsewhere; remove `output`, `output-dir` or `remote-name` from your `.curlrc`";
        return Err(failed(problem.to_owned()));
    };
    read(content, limit).map_err(io_failed)
}

/// Waits for a download. Ends it and returns `None` if it grows beyond `limit`.
fn wait_within_limit(curl: &mut Child, path: &Path, limit: u64) -> io::Result<Option<ExitStatus>> {
    loop {
        let status = curl.try_wait()?;
        if fs::metadata(path).is_ok_and(|file| file.len() > limit) {
            curl.kill()?;
            curl.wait()?;
            return Ok(None);
        }
        if status.is_some() {
            return Ok(status);
        }
        std::thread::sleep(POLL);
    }
}

/// Starts a download to a file. The user's `.curlrc` supplies proxies, but can also add text to standard output.
fn start_curl(curl: &Path, url: &str, download: &Path, errors: File) -> io::Result<Child> {
    let options = if url.parse().is_ok_and(|uri| is_loopback(&uri)) {
        // Plain HTTP must stay on this machine, so allow neither redirects nor a proxy.
        "--proto =http --max-redirs 0 --noproxy *"
    } else {
        "--proto =https --max-redirs 5"
    };

    Command::new(curl)
        .args(["--silent", "--show-error", "--fail", "--location"])
        // Do not expand brackets in the URL.
        .arg("--globoff")
        // Time out if the connection is not established, or stalls.
        .args(["--connect-timeout", "60", "--speed-time", "60"])
        // Retry after errors such as HTTP 503.
        .args(["--retry", "2", "--retry-max-time", "30"])
        .args(options.split(' '))
        .args(["--no-include", "--output"])
        .arg(download)
        .arg(url)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(errors)
        .spawn()
}

fn only_file(folder: &Path) -> Option<File> {
    let entries: Vec<_> = fs::read_dir(folder).ok()?.flatten().collect();
    match entries.as_slice() {
        [entry] if entry.file_type().ok()?.is_file() => File::open(entry.path()).ok(),
        _ => None,
    }
}

fn first_lines(output: &[u8]) -> String {
    let mut lines = distinct_lines(output);
    lines.truncate(QUOTED_LINES);
    lines.join(" | ")
}

fn last_lines(output: &[u8]) -> String {
    let lines = distinct_lines(output);
    lines[lines.len().saturating_sub(QUOTED_LINES)..].join(" | ")
}

/// Returns the non-empty lines, without those that a retry repeats.
fn distinct_lines(output: &[u8]) -> Vec<String> {
    let mut lines: Vec<String> = String::from_utf8_lossy(output)
        .lines()
        .map(|line| line.trim().to_owned())
        .filter(|line| !line.is_empty())
        .collect();
    lines.dedup();
    lines
}
