//! Downloads through external programs, which already know the user's registry, proxy and certificates.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use super::{FetchError, read};
use crate::datasets::origin::is_loopback;
use crate::datasets::{Manager, Package};

/// The number of lines of a program's errors that a message quotes.
const QUOTED_LINES: usize = 4;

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
    let mut curl = start_curl(&clients.curl, url).map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => failed(format!(
            "`{}` is not installed: install it, or get the file in another way and run \
             `cargo reproduce data import {name} FILE`",
            clients.curl.display()
        )),
        _ => failed(error.to_string()),
    })?;

    let content = match curl.stdout.take() {
        Some(output) => read(output, limit).map_err(|error| failed(error.to_string()))?,
        None => Vec::new(),
    };
    if content.len() as u64 > limit {
        // Discard the rest. `curl` may have exited already.
        let _ = curl.kill();
        let _ = curl.wait();
        return Ok(content);
    }

    let finished = curl
        .wait_with_output()
        .map_err(|error| failed(error.to_string()))?;
    if finished.status.success() {
        Ok(content)
    } else {
        Err(failed(last_lines(&finished.stderr)))
    }
}

/// Starts a download to a pipe.
fn start_curl(curl: &Path, url: &str) -> io::Result<Child> {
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
        // Retry after errors such as HTTP 503. The limit excludes a stalled transfer, whose bytes are already in the pipe.
        .args(["--retry", "2", "--retry-max-time", "30"])
        .args(options.split(' '))
        .arg(url)
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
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
