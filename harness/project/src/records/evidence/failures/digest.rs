//! Identifies a test by what it asks, whatever its name, its claim and its position.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::Size;
use harness_core::claims::{Claim, Test};
use harness_core::encoding::Encode as _;
use harness_core::manifest::{Manifest, Target};

use crate::records::digest::only_claims;

/// The number of hexadecimal digits in a digest.
const DIGITS: usize = 10;

/// The digests of some claims' tests at full size, by the claim's id and the test's name.
pub(super) struct TestDigests(BTreeMap<(String, String), String>);

impl TestDigests {
    /// Digests the tests of the wanted claims. Users commit the result, so its text is a stored format.
    pub(super) fn new(manifest: &Manifest, is_wanted: impl Fn(&str) -> bool) -> Self {
        let manifest = only_claims(manifest, is_wanted);
        let mut lines: BTreeMap<(String, String), BTreeSet<String>> = BTreeMap::new();
        for claim in &manifest.claims {
            for test in &claim.tests {
                let key = (claim.id.clone(), test.name.clone());
                lines.insert(key, definition(&manifest, test));
            }
        }
        for inputs in manifest.inputs(Size::Paper) {
            if inputs.control.is_none() {
                let own = lines.entry((inputs.claim, inputs.test)).or_default();
                own.insert((inputs.reduction, inputs.points).encoded());
            }
        }

        let digests = lines.into_iter().map(|(key, lines)| {
            let digest = blake3::hash(lines.encoded().as_bytes());
            (key, digest.to_hex()[..DIGITS].to_owned())
        });
        Self(digests.collect())
    }

    /// Returns the digest of one test; `None` if its claim was not wanted.
    pub(super) fn get(&self, claim: &Claim, test: &Test) -> Option<&String> {
        self.0.get(&(claim.id.clone(), test.name.clone()))
    }

    /// Returns the claim's id and the name of each test that has this digest.
    pub(super) fn find(&self, digest: &str) -> impl Iterator<Item = &(String, String)> {
        let found = self.0.iter().filter(move |(_, own)| *own == digest);
        found.map(|(names, _)| names)
    }
}

/// Describes a test's criterion, and how its cells run. The experiment's name is part of that, since it seeds streams.
fn definition(manifest: &Manifest, test: &Test) -> BTreeSet<String> {
    let limits = (test.criterion.low, test.criterion.high, test.criterion.open);
    let mut lines = BTreeSet::from([(limits, test.estimand).encoded()]);
    let Some(spec) = manifest.experiment(&test.experiment) else {
        return lines;
    };

    let metric = test.statistic.metric();
    let read = [metric, spec.tuning.as_ref().map(|it| it.metric.as_str())];
    let targets = spec.targets.iter();
    let targets = targets.filter(|target| read.contains(&Some(&target.name)));
    lines.extend(targets.map(Target::digest_text));

    // Taking a declared look changes no test.
    let replicates = (
        spec.most_replicates(Size::Paper),
        manifest.looks(&spec.name),
    );
    let command = manifest.worker.iter().flat_map(|worker| &worker.command);
    let arguments: Vec<&String> = command.skip(1).collect();
    lines.extend([
        (&spec.name, &spec.runs, &spec.streams, &spec.record).encoded(),
        (replicates, arguments, metric.and_then(|it| spec.chance(it))).encoded(),
    ]);
    lines
}
