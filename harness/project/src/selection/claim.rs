//! Selects the claim that `--claim` names, or says why it cannot run.

use std::collections::BTreeSet;

use anyhow::Result;
use harness_core::manifest::Manifest;

use crate::error::{unknown, usage_error};
use crate::request::ParsedRequest;
use crate::workspace::LoadedPaper;

/// The claim of a request, as it was before the other options changed the manifest.
pub(super) struct RequestedClaim<'a> {
    id: &'a str,
    /// The experiments that it reads.
    experiments: BTreeSet<String>,
    /// Whether a single paper is selected, which must then be able to test it.
    is_required: bool,
}

impl<'a> RequestedClaim<'a> {
    /// Returns `None` unless the request names a claim.
    pub(super) fn new(request: &'a ParsedRequest, papers: &[LoadedPaper]) -> Option<Self> {
        let id = request.claim.as_deref()?;
        let manifests = papers.iter().map(|paper| &paper.manifest);
        Some(Self {
            id,
            experiments: manifests
                .flat_map(|manifest| experiments_of(manifest, id))
                .collect(),
            is_required: papers.len() == 1,
        })
    }

    /// Keeps this claim and the experiments that it reads.
    pub(super) fn restrict(&self, manifest: &mut Manifest) -> Result<()> {
        if self.is_required
            && let Some(problem) = self.problem(manifest)
        {
            return usage_error(problem);
        }

        let names = experiments_of(manifest, self.id);
        manifest.claims.retain(|claim| claim.id == self.id);
        manifest
            .experiments
            .retain(|spec| names.contains(&spec.name));
        Ok(())
    }

    fn problem(&self, manifest: &Manifest) -> Option<String> {
        let id = self.id;
        let claim = manifest.claim(id);
        if claim.is_some_and(|claim| !claim.tests.is_empty()) {
            return None;
        }

        let mut experiments = self.experiments.iter();
        if let Some(name) = experiments.find(|name| manifest.experiment(name).is_none()) {
            return Some(format!(
                "claim `{id}` needs the experiment `{name}`, which the other options neither select nor change; \
                 leave out `--claim` to run those that they do"
            ));
        }
        let Some(claim) = claim else {
            let known: Vec<&str> = manifest.claims.iter().map(|claim| &*claim.id).collect();
            return Some(unknown("claim", id, &known));
        };
        let reason = claim.untested.as_ref()?;
        Some(format!("claim `{id}` cannot be tested: {reason}"))
    }
}

fn experiments_of(manifest: &Manifest, id: &str) -> BTreeSet<String> {
    let claims = manifest.claims.iter().filter(|claim| claim.id == id);
    let tests = claims.flat_map(|claim| &claim.tests);
    tests.map(|test| test.experiment.clone()).collect()
}
