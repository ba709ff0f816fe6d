//! The numbers by which another processor can check a result whose digest it does not reproduce.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::{fs, io};

use anyhow::{Context as _, Result};
use harness_core::Run;
use harness_core::manifest::NativeArithmetic;
use harness_report::write_atomically;
use serde::{Deserialize, Serialize};

use super::gap::{Gap, Numbers, of_run};
use crate::workspace::processor::processor;

/// The name of the file, in the report of a paper with native arithmetic.
pub(crate) const NATIVE_FILE: &str = "native.json";

/// Replaces the processor's name if results were merged.
const MIXED: &str = "several processors";

/// Some numbers of each result, and the processor that computed them.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Samples {
    processor: String,
    /// Numbers by the digest of their result. They are text, because JSON has neither NaN nor infinity.
    results: BTreeMap<String, BTreeMap<String, String>>,
}

impl Samples {
    /// Samples runs that this processor computed or, if `is_mixed`, that may come from others.
    pub(crate) fn of<'a>(runs: impl IntoIterator<Item = &'a Run>, is_mixed: bool) -> Self {
        let sample = |run: &Run| {
            let numbers = of_run(run).into_iter();
            let texts = numbers.map(|(name, value)| (name, format!("{value:?}")));
            (run.records.digest(&run.outcome), texts.collect())
        };
        Self {
            processor: if is_mixed {
                MIXED.to_owned()
            } else {
                processor()
            },
            results: runs.into_iter().map(sample).collect(),
        }
    }

    /// Reads the samples of the report in a folder; `None` if it has none.
    pub(crate) fn read(folder: &Path) -> Result<Option<Self>> {
        let path = folder.join(NATIVE_FILE);
        let context = || format!("cannot read {}; restore or delete it", path.display());
        match fs::read(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            bytes => serde_json::from_slice(&bytes.with_context(context)?).with_context(context),
        }
    }

    pub(crate) fn write(&self, folder: &Path) -> Result<()> {
        let text = serde_json::to_string_pretty(self)? + "\n";
        write_atomically(&folder.join(NATIVE_FILE), text.as_bytes())?;
        Ok(())
    }

    pub(crate) fn processor(&self) -> &str {
        &self.processor
    }

    /// Returns whether another processor computed some of the results, so that the tolerance applies.
    pub(crate) fn is_foreign(&self) -> bool {
        self.processor != processor()
    }

    /// Compares a fresh run with the result that has this digest.
    pub(crate) fn gap(&self, digest: &str, run: &Run, tolerance: NativeArithmetic) -> Gap {
        compare(self.numbers(digest), Some(of_run(run)), tolerance)
    }

    /// Compares the result that has this digest with one of other samples.
    pub(crate) fn gap_to(
        &self,
        digest: &str,
        fresh: &Self,
        fresh_digest: &str,
        tolerance: NativeArithmetic,
    ) -> Gap {
        compare(self.numbers(digest), fresh.numbers(fresh_digest), tolerance)
    }

    /// Keeps exactly the results with these digests, taking missing ones from earlier samples.
    pub(crate) fn complete(&mut self, digests: &BTreeSet<&str>, earlier: Self) {
        self.results.retain(|digest, _| digests.contains(&**digest));
        let before = self.results.len();
        let kept = earlier.results.into_iter();
        self.results
            .extend(kept.filter(|(digest, _)| digests.contains(&**digest)));
        if self.results.len() > before && earlier.processor != self.processor {
            self.processor = if before == 0 {
                earlier.processor
            } else {
                MIXED.to_owned()
            };
        }
    }

    fn numbers(&self, digest: &str) -> Option<Numbers> {
        let texts = self.results.get(digest)?.iter();
        texts
            .map(|(name, text)| Some((name.clone(), text.parse().ok()?)))
            .collect()
    }
}

fn compare(committed: Option<Numbers>, fresh: Option<Numbers>, tolerance: NativeArithmetic) -> Gap {
    match committed.zip(fresh) {
        Some((committed, fresh)) => Gap::between(&committed, &fresh, Some(tolerance)),
        None => Gap::intolerable(format!("{NATIVE_FILE} has no numbers to compare with")),
    }
}
