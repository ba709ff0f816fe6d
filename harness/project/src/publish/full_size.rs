//! Quotes the committed full-size report in a smaller run, provided that it is not stale.

use std::collections::BTreeSet;
use std::fs;
use std::time::Duration;

use harness_core::Size;
use harness_core::claims::Holds;
use harness_core::manifest::{Manifest, Model};
use harness_report::{Context, Provenance, Report, Results};
use harness_scheduler::Datasets;

use crate::publish::committed::{committed_claims, committed_folder};
use crate::records::evidence::held_out;
use crate::run::execution::{missing_data, threads};
use crate::workspace::Project;
use crate::workspace::layout::COMMITTED;

/// Returns the model with which a paper's own run is judged: at size quick, its statements know their results in
/// the committed full-size report. A damaged or outdated report is ignored here, and named by `check`.
pub(crate) fn with_full_size(project: &Project, model: &Model<'_>, size: Size) -> Model<'static> {
    let copy = model.clone().into_owned();
    let slug = &model.paper.slug;
    let quotes_nothing = model.annotations().statements.is_empty() && !held_out::has_runs(&copy);
    if size != Size::Quick || quotes_nothing {
        return copy;
    }
    if project.is_full_size_outdated(slug) {
        // The present code has no full-size measurements to which a held-out run could belong.
        let copy = held_out::compare(copy, &[]);
        return copy.annotate(|annotations| annotations.is_full_size_stale = true);
    }
    let Ok(report) = Report::read(&committed_folder(project, Size::Paper, slug)) else {
        return copy;
    };

    // A variant's model lacks the confirmation, which belongs to the full-size results.
    let own = project.parsed_one(slug);
    let model = own.as_ref().map_or(model, |own| &own.model);
    let full = Results::judge(model, Size::Paper, report, &Context::default());
    copy.annotate(|annotations| full.typed(model).quote_in(annotations))
}

impl Project {
    /// Returns the answer of a paper's committed full-size report; `None` if there is no readable one, or if the
    /// present code may give other results.
    pub fn full_size_answer(&self, manifest: &Manifest) -> Option<Holds> {
        if self.is_full_size_outdated(&manifest.paper.slug) {
            return None;
        }
        let model = &self.model_of(manifest);
        let results = committed_claims(self, model, Size::Paper, &Context::default()).ok()?;
        Some(results.typed(model).conclusion().answer)
    }

    /// Returns the time that the full size of these papers took, divided among this machine's cores, and the optional
    /// datasets that must be fetched for it.
    #[doc(hidden)]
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
        let is_absent = |name: &&String| missing_data::absent(&datasets, name).is_some();
        let experiments = papers.iter().flat_map(|manifest| &manifest.experiments);
        let names = experiments.flat_map(|spec| &spec.datasets);
        (
            time.unwrap_or_default(),
            names.filter(is_absent).cloned().collect(),
        )
    }

    /// Returns the answer of a paper's largest report, its reservations and whether its central statement held, as they
    /// were written, without judging it again.
    #[doc(hidden)]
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
