//! Starts one run of a script, waits for it and keeps what it wrote.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use harness_core::CellError;
use harness_scheduler::source::now;
use kit_process::{Group, cannot_start, prepared};

use super::Script;
use crate::kept::{Call, Kept, POLL_INTERVAL, Receipt, Stop, glob, is_outside, lock};
use crate::workspace::{Inputs, is_current, stamp};

/// The folder of a run that holds its copy of the script's folder.
pub(super) const COPY: &str = "files";

/// Returns the complete command of a run.
pub(super) fn command(kept: &Kept, call: &Call) -> Vec<String> {
    let out = kept.out();
    call.arguments
        .iter()
        .map(|word| word.replace("{out}", &out.to_string_lossy()))
        .collect()
}

impl Script {
    /// Returns whether all runs write their results to the same place, outside their copies.
    pub(super) fn is_shared(&self, results: &str) -> bool {
        let folder = Path::new(results.trim_start_matches("./"))
            .parent()
            .unwrap_or(Path::new(""));
        is_outside(results)
            || self
                .listing
                .linked
                .iter()
                .any(|link| folder.starts_with(link))
    }

    /// Runs the script from scratch, and leaves a receipt if it succeeds.
    pub(super) fn launch(&self, kept: &Kept, call: &Call, stop: Stop<'_>) -> Result<(), CellError> {
        let fail =
            |error: io::Error| CellError::Bug(format!("cannot write the run's folder: {error}"));
        let is_shared = self.is_shared(&call.results);
        let all_studies = kept.0.ancestors().nth(2).unwrap_or(&kept.0);
        let _turn = is_shared
            .then(|| lock(all_studies, "shared", stop))
            .transpose()?;
        if kept.0.exists() {
            kept.revoke();
            fs::remove_dir_all(&kept.0).map_err(fail)?;
        }
        fs::create_dir_all(kept.out()).map_err(fail)?;
        let workspace = self
            .listing
            .copy(&kept.0.join(COPY), Path::new(&call.results))
            .map_err(fail)?;
        if self.listing.code_digest() != self.code_digest {
            return Err(CellError::Bug(
                "the code has changed since this command began; run it again".to_owned(),
            ));
        }
        let relative = self.listing.directory(Path::new(COPY));
        let directory = kept.0.join(&relative);
        let shared = || {
            if is_shared {
                glob(&directory, &call.results)
            } else {
                Vec::new()
            }
        };
        let snapshot = |file: PathBuf| {
            (
                file.clone(),
                (stamp(&file), fs::read(file).unwrap_or_default()),
            )
        };
        let earlier: BTreeMap<_, _> = shared().into_iter().map(snapshot).collect();
        let mut inputs = self.files_in_arguments(call);

        let begin = now();
        self.wait(
            &command(kept, call),
            &directory,
            File::create(kept.log()).map_err(fail)?,
            stop,
        )?;
        let duration = begin.elapsed();

        let is_unchanged = |name: &Path, old: &str| is_current(&self.listing.root.join(name), old);
        if let Some((name, _)) = workspace
            .links
            .iter()
            .find(|(name, old)| !is_unchanged(name, old))
        {
            return Err(CellError::Bug(format!(
                "`{}` changed during the run, but all runs share it, because it is large or a link; if it is an output, move it away",
                name.display()
            )));
        }
        for (index, file) in shared().iter().enumerate() {
            let (old_stamp, old) = earlier.get(file).cloned().unwrap_or_default();
            if stamp(file) != old_stamp {
                collect(file, &old, &kept.collected().join(index.to_string())).map_err(fail)?;
            }
        }
        inputs.retain(|name, old| is_unchanged(name, old));
        inputs.extend(workspace.inputs());
        drop(workspace);
        kept.finish(&Receipt {
            call: call.clone(),
            duration,
            inputs,
            directory: relative,
        })
        .map_err(fail)
    }

    /// Fingerprints the files outside the script's folder that the command names.
    fn files_in_arguments(&self, call: &Call) -> Inputs {
        let names = call
            .arguments
            .iter()
            .filter_map(|word| word.rsplit('=').next())
            .filter(|name| is_outside(name));
        let files = names.map(|name| (name, self.listing.root.join(name)));
        // An installed interpreter has another timestamp on every node, and `version` covers it.
        let files = files.filter(|(name, file)| {
            file.is_file()
                && self
                    .worker
                    .version
                    .first()
                    .is_none_or(|program| program != name)
        });
        files
            .map(|(name, file)| (name.into(), stamp(&file)))
            .collect()
    }

    fn wait(
        &self,
        command: &[String],
        directory: &Path,
        log: File,
        stop: Stop<'_>,
    ) -> Result<(), CellError> {
        let fail = |error| CellError::Bug(cannot_start(command, &self.listing.root, &error));
        let mut prepared = prepared(command, directory);
        prepared
            .env("PYTHONUNBUFFERED", "1")
            .env("PWD", directory)
            .stdin(Stdio::null());
        prepared.stdout(log.try_clone().map_err(fail)?).stderr(log);
        let mut group = loop {
            match Group::start(&mut prepared) {
                // A process that another thread is starting may briefly hold the fresh copy open.
                Err(error) if error.kind() == io::ErrorKind::ExecutableFileBusy => stop()?,
                started => break started.map_err(fail)?,
            }
            std::thread::sleep(POLL_INTERVAL);
        };
        // Counting polls excludes the time in which a job is suspended.
        let mut remaining = Duration::from_secs(self.worker.timeout);
        while !remaining.is_zero() {
            let status = group.wait(POLL_INTERVAL);
            // A script that is told to stop may exit with 0 after only some of its steps.
            stop()?;
            match status {
                Some(status) if status.success() => return Ok(()),
                Some(status) => {
                    return Err(CellError::Bug(format!("the script failed ({status})")));
                }
                None => remaining = remaining.saturating_sub(POLL_INTERVAL),
            }
        }
        Err(CellError::Bug(format!(
            "the script did not end within {} s; raise `timeout`",
            self.worker.timeout
        )))
    }
}

/// Copies a shared file into a folder. If the run appended to it, only the header and the new rows are its own.
fn collect(file: &Path, old: &[u8], folder: &Path) -> io::Result<()> {
    let mut bytes = fs::read(file)?;
    if bytes.len() > old.len() && bytes.starts_with(old) && old.ends_with(b"\n") {
        let header = old
            .split_inclusive(|byte| *byte == b'\n')
            .next()
            .filter(|line| !line.starts_with(b"{"));
        bytes.drain(header.map_or(0, <[u8]>::len)..old.len());
    }
    fs::create_dir_all(folder)?;
    fs::write(folder.join(file.file_name().unwrap_or_default()), bytes)
}
