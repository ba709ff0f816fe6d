//! Quotes the committed full-size report in a smaller run, provided that it is not stale.

use std::collections::BTreeSet;
use std::fs;
use std::sync::Arc;
use std::time::Duration;

use harness_core::Size;
use harness_core::claims::{Evidence, Holds};
use harness_core::manifest::Manifest;
use harness_report::{Context, Provenance, Report};
use harness_scheduler::Datasets;

use crate::execution::threads;
use crate::records::committed::{committed_claims, committed_folder};
use crate::records::evidence::held_out;
use crate::workspace::layout::COMMITTED;
use crate::workspace::{LoadedPaper, Project};

/// Returns a paper with the evidence for its own run at this size; see [`quote_full_size`].
pub(crate) fn with_full_size(project: &Project, paper: &LoadedPaper, size: Size) -> LoadedPaper {
    let mut paper = paper.clone();
    quote_full_size(project, &paper.manifest, &mut paper.evidence, size);
    paper
}

/// Adds the committed full-size report to the evidence of a quick run. A damaged or outdated report is ignored here, and
/// named by `check`.
pub(crate) fn quote_full_size(
    project: &Project,
    manifest: &Manifest,
    evidence: &mut Arc<Evidence>,
    size: Size,
) {
    let slug = &manifest.paper.slug;
    if size != Size::Quick || manifest.statements.is_empty() && evidence.held_out.is_empty() {
        return;
    }

    let evidence = Arc::make_mut(evidence);
    if project.is_full_size_outdated(slug) {
        // The present code has no full-size measurements to which a held-out run could belong.
        held_out::compare(manifest, &mut evidence.held_out, &[]);
        evidence.is_full_size_stale = true;
    } else if let Ok(report) = Report::read(&committed_folder(project, Size::Paper, slug))
        // A variant lacks the confirmation, which belongs to the full-size results.
        && let Ok(own) = project.load_one(slug)
    {
        let full = project.judge(
            &own.manifest,
            Size::Paper,
            report,
            &Context::from(&own.evidence),
        );
        evidence.full_size = Some(full.as_full_size());
    }
}

impl Project {
    /// Returns the answer of a paper's committed full-size report; `None` if there is no readable one, or if the
    /// present code may give other results.
    pub fn full_size_answer(&self, slug: &str) -> Option<Holds> {
        if self.is_full_size_outdated(slug) {
            return None;
        }
        let paper = self.load_one(slug).ok()?;
        let results =
            committed_claims(self, &paper, Size::Paper, &Context::from(&paper.evidence)).ok()?;
        Some(results.conclusion().answer)
    }

    /// Returns the time that the full size of these papers took, divided among this machine's cores, and the optional
    /// datasets that must be fetched for it.
    pub fn full_size_cost(&self, papers: &[&Manifest]) -> (Duration, BTreeSet<String>) {
        let folders = papers
            .iter()
            .map(|manifest| committed_folder(self, Size::Paper, &manifest.paper.slug));
        let recorded = folders.filter_map(|folder| Provenance::read(&folder).ok());
        let seconds: f64 = recorded
            .flat_map(|provenance| provenance.experiment_seconds.into_values())
            .sum();
        let time = Duration::try_from_secs_f64(seconds / threads(None) as f64);

        let datasets = Datasets::new(self.datasets());
        let is_absent = |name: &&String| datasets.absent(name).is_some();
        let experiments = papers.iter().flat_map(|manifest| &manifest.experiments);
        let names = experiments.flat_map(|spec| &spec.datasets);
        (
            time.unwrap_or_default(),
            names.filter(is_absent).cloned().collect(),
        )
    }

    /// Returns the answer of a paper's largest report, its reservations and whether its central statement held, as they
    /// were written, without judging it again.
    pub fn written_answer(&self, slug: &str) -> Option<(String, Vec<serde_json::Value>, bool)> {
        COMMITTED.into_iter().rev().find_map(|size| {
            let path = committed_folder(self, size, slug).join("conclusion.json");
            let json: serde_json::Value = serde_json::from_slice(&fs::read(path).ok()?).ok()?;
            let reservations = json["reservations"].as_array().cloned().unwrap_or_default();
            let mut statements = json["statements"].as_array().into_iter().flatten();
            let has_held = statements.any(|one| one["central"] == true && one["result"] == "held");
            Some((json["answer"].as_str()?.to_owned(), reservations, has_held))
        })
    }
}
