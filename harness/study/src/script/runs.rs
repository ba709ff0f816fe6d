//! Chooses between a saved run and a new one.

use std::path::Path;
use std::time::Duration;

use harness_scheduler::source::budget;

use super::launch::CROWDED;
use super::{Callbacks, Script};
use crate::failure::Failure;
use crate::reading::{Reader, Reading};
use crate::run_folder::{Call, RunFolder, RunRecord, lock};

impl Script {
    pub(super) fn read(
        &self,
        run: &RunFolder,
        record: &RunRecord,
        call: &Call,
    ) -> Result<Reading, Failure> {
        self.read_with(run, record, call, Reader::read)
    }

    /// Reads a saved run in the given way, and adds the notes of its record.
    pub(super) fn read_with<'a>(
        &'a self,
        run: &'a RunFolder,
        record: &'a RunRecord,
        call: &'a Call,
        read: impl FnOnce(&Reader<'a>) -> Result<Reading, Failure>,
    ) -> Result<Reading, Failure> {
        let reader = Reader {
            study: &self.study,
            patterns: &self.patterns,
            run,
            record,
            call,
        };
        let mut reading = read(&reader)?;

        match &record.notes {
            Some(notes) => reading.notes.extend_from_slice(notes),
            None => reading.notes.extend(self.former_notes(run, record)),
        }
        Ok(reading)
    }

    /// Reads a saved run, or else makes it. A fatal failure stops the study.
    pub(super) fn obtain(
        &self,
        folder: &Path,
        name: &str,
        call: &Call,
        callbacks: Callbacks<'_>,
    ) -> Result<Reading, Failure> {
        let result = lock(folder, name, callbacks.stop)
            .and_then(|_lock| self.saved_or_new(&RunFolder(folder.join(name)), call, callbacks));
        if let Err(Failure::Fatal(_)) = result {
            self.state()
                .halt
                .get_or_insert_with(|| "another run's error stopped the study".to_owned());
        }
        result
    }

    fn saved_or_new(
        &self,
        run: &RunFolder,
        call: &Call,
        callbacks: Callbacks<'_>,
    ) -> Result<Reading, Failure> {
        let is_fresh = self.state().started.contains(&run.0);
        let saved = match run.record() {
            Some(record) if is_fresh && !record.is_revoked => Some(record),
            _ => self.restore(run)?,
        };
        let Some(record) = saved else {
            return self.new_run(run, call, callbacks);
        };

        // A misspelt metric must not cost a run its output. If the study is unchanged, the script's environment may
        // have been fixed instead, which a cheap run finds out.
        let is_cheap_retry = record.rejected_by == Some(self.reading_keys())
            && record.duration <= budget(Duration::ZERO);
        let is_uncollected = record.call.results != call.results && self.is_shared(&call.results);
        let may_retry_crash = !is_fresh && record.crash.is_none() && !self.study.failures_diverge;
        let result = self.outcome(run, record, call);
        let is_retried = match &result {
            Err(Failure::Unreadable(_)) => !is_fresh && is_cheap_retry || is_uncollected,
            // A crash that a wrapper has hidden runs again, like any other.
            Err(failure) if failure.traceback().is_some() => may_retry_crash,
            Err(Failure::Crash(_)) => may_retry_crash && is_cheap_retry,
            _ => false,
        };
        if !is_retried {
            return result;
        }
        run.amend(|record| record.is_revoked = true)?;
        self.saved_or_new(run, call, callbacks)
    }

    /// Makes a run and reads it. A script may catch its own lack of memory and end without results, so such a run is
    /// repeated alone, as a crashed one is.
    fn new_run(
        &self,
        run: &RunFolder,
        call: &Call,
        callbacks: Callbacks<'_>,
    ) -> Result<Reading, Failure> {
        let launch = |alone| {
            self.launch(run, call, alone, callbacks)?;
            run.record()
                .ok_or_else(|| Failure::broken("the run's record is gone", String::new()))
        };

        let record = launch(false)?;
        let had_company = record.had_company;
        match self.outcome(run, record, call) {
            // Until some run has been read, the study's names are the likelier cause.
            Err(Failure::Unreadable(_) | Failure::Crash(_))
                if had_company && self.first.has_succeeded() =>
            {
                run.discard();
                let result = self.outcome(run, launch(true)?, call);
                result.inspect(|_| self.warn_once(CROWDED, callbacks))
            }
            result => result,
        }
    }

    /// Reads a run that has ended, and notes in its record how it was read.
    fn outcome(
        &self,
        run: &RunFolder,
        mut record: RunRecord,
        call: &Call,
    ) -> Result<Reading, Failure> {
        if let Some(crash) = &record.crash {
            return Err(self.diagnose(crash, run, call));
        }

        let result = self.read(run, &record, call);
        match &result {
            Ok(_)
                if record.call.results == call.results
                    && record.call.selection == call.selection =>
            {
                return result;
            }
            // The next check for stale results repeats this call.
            Ok(_) => record.call = call.clone(),
            Err(_) => record.rejected_by = Some(self.reading_keys()),
        }
        // If the record cannot be updated, that check or a retry is skipped.
        drop(run.finish(&record));

        result.map_err(|failure| match failure.traceback() {
            Some(cause) => self.diagnose(cause, run, call),
            None => self.with_details(failure, run, call),
        })
    }
}
