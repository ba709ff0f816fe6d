//! Chooses between a kept run and a new one.

use std::path::Path;
use std::time::Duration;

use harness_scheduler::source::budget;

use super::{Control, Script};
use crate::failure::Failure;
use crate::kept::{Call, Kept, Receipt, lock};
use crate::reading::{Reader, Reading};
use crate::workspace::is_current;

impl Script {
    pub(super) fn read(
        &self,
        kept: &Kept,
        receipt: &Receipt,
        call: &Call,
    ) -> Result<Reading, Failure> {
        let (study, patterns) = (&self.study, &self.patterns);
        let mut reading = Reader {
            study,
            patterns,
            kept,
            receipt,
            call,
        }
        .read()?;
        reading.notes.extend(
            receipt
                .notes
                .clone()
                .unwrap_or_else(|| self.former_notes(kept, receipt)),
        );
        Ok(reading)
    }

    /// Reads a kept run, or else makes it. A fatal failure stops the study.
    pub(super) fn obtain(
        &self,
        folder: &Path,
        name: &str,
        call: &Call,
        control: Control<'_>,
    ) -> Result<Reading, Failure> {
        let result = lock(folder, name, control.stop)
            .and_then(|_lock| self.kept_or_new(&Kept(folder.join(name)), call, control));
        if let Err(Failure::Fatal(_)) = result {
            self.state()
                .halt
                .get_or_insert_with(|| "another run's error stopped the study".to_owned());
        }
        result
    }

    fn kept_or_new(
        &self,
        kept: &Kept,
        call: &Call,
        control: Control<'_>,
    ) -> Result<Reading, Failure> {
        let is_fresh = self.state().started.contains(&kept.0);
        // The cause of an earlier command's crash may have been fixed.
        let is_valid = |receipt: &Receipt| {
            let mut inputs = receipt.inputs.iter();
            is_fresh
                || receipt.crash.is_none()
                    && inputs.all(|(name, old)| is_current(&self.listing.root.join(name), old))
        };
        let Some(receipt) = kept.receipt().filter(is_valid) else {
            self.launch(kept, call, control)?;
            let receipt = kept
                .receipt()
                .ok_or_else(|| Failure::Broken("the run's receipt is gone".to_owned()))?;
            return self.outcome(kept, receipt, call);
        };
        // A misspelt metric must not cost a run its output. If the study is unchanged, the script's environment may
        // have been fixed instead, which a cheap run finds out.
        let is_cheap_retry = receipt.rejected_by == Some(self.reading_keys())
            && receipt.duration <= budget(Duration::ZERO);
        let is_uncollected = receipt.call.results != call.results && self.is_shared(&call.results);
        match self.outcome(kept, receipt, call) {
            Err(Failure::Unreadable(_)) if !is_fresh && is_cheap_retry || is_uncollected => {
                kept.revoke();
                self.kept_or_new(kept, call, control)
            }
            result => result,
        }
    }

    /// Reads a run that has ended, and notes in its receipt how it was read.
    fn outcome(&self, kept: &Kept, mut receipt: Receipt, call: &Call) -> Result<Reading, Failure> {
        if let Some(crash) = &receipt.crash {
            return Err(self.diagnosed(crash, kept, call));
        }
        let result = self.read(kept, &receipt, call);
        match &result {
            Ok(_)
                if receipt.call.results == call.results
                    && receipt.call.selection == call.selection =>
            {
                return result;
            }
            // The next check for stale results repeats this call.
            Ok(_) => receipt.call = call.clone(),
            Err(_) => receipt.rejected_by = Some(self.reading_keys()),
        }
        // If the receipt cannot be updated, that check or a retry is skipped.
        drop(kept.finish(&receipt));
        result.map_err(|failure| {
            let shows_log = matches!(failure, Failure::Unreadable(_));
            failure.with(&self.details(kept, call, shows_log))
        })
    }
}
