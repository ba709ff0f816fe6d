//! The warnings that qualify a report's verdicts, for the results that programs read.

use harness_core::Size;
use harness_formats::claims::Warnings;

use crate::results::Results;
use crate::suspect::find_suspects;
use crate::tuning::Check;

impl Results<'_> {
    /// Returns the warnings about tuning and failed runs, by claim id. Those that concern no claim have an empty id.
    pub fn warnings(&self) -> Warnings {
        let mut all = Warnings::new();
        let check = Check::of(self);
        let general = check.all().into_iter().filter(|it| it.claim.is_none());
        for warning in check.of_claims().into_iter().chain(general) {
            let claim = warning.claim.unwrap_or_default();
            all.entry(claim).or_default().push(warning.text);
        }

        // A smoke test is too short to leave chance level.
        let suspects = (self.size != Size::Smoke)
            .then(|| find_suspects(self.manifest, self.size, &self.report));
        for suspect in suspects.iter().flatten().filter(|it| it.expected.is_none()) {
            let text = format!(
                "{} includes failed runs in {}.",
                suspect.claim,
                suspect.summary()
            );
            all.entry(suspect.claim.clone()).or_default().push(text);
        }
        all
    }
}
