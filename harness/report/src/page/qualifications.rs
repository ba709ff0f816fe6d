//! Everything that the pages say to qualify a verdict, for the exports.
//!
//! The templates mark these passages with `{% filter qualifies(TOPIC) %}`. An export renders the same templates and keeps
//! only what is marked, so it cannot say less than the pages do.

use harness_core::claims::Claim;
use harness_formats::claims::Warnings;
use harness_formats::error::ReportError;
use minijinja::{Value, context};

use super::plain::{Block, blocks, plain_text};
use super::{Origin, claim_view, claim_views, common_view, text};
use crate::results::{JudgedClaim, Results};
use crate::templates::{self, escape_markdown};

/// The topics that concern a paper's whole run, and that a variant's claims do not decide.
const WHOLE_RUN: [&str; 3] = ["answer", "statements", "limits"];

/// A marked passage of a page.
#[derive(Clone, Debug)]
pub(crate) struct Qualification {
    /// The id of the claim; `None` if it concerns the whole report.
    pub(crate) claim: Option<String>,
    /// The name that the template gives it, such as `answer` or `published`.
    pub(crate) topic: String,
    pub(crate) block: Block,
}

impl Results<'_> {
    /// Returns the qualifications of the whole report, and then those of each claim. Deviations are left to
    /// [`Self::deviations`].
    pub(crate) fn qualifications(
        &self,
        is_variant: bool,
    ) -> Result<Vec<Qualification>, ReportError> {
        let mut all = Vec::new();
        if self.claims.is_empty() && self.manifest.curves.is_empty() {
            return Ok(all);
        }
        let mut add = |claim: Option<&Claim>, passages: templates::Marked| {
            for (topic, markdown) in passages {
                all.extend(blocks(&markdown).into_iter().map(|block| Qualification {
                    claim: claim.map(|claim| claim.id.clone()),
                    topic: topic.clone(),
                    block,
                }));
            }
        };

        let seeds = self.other_seeds.as_deref();
        let claims = claim_views(self, seeds);
        let origin = Origin::committed(&self.manifest.paper.slug, self.size);
        let common = common_view(self, &origin, seeds, "", &claims, &[]);

        let data = context! { is_evidence => true, ..common.clone() };
        let mut passages = templates::marked("paper.md", data)?;
        if is_variant || self.manifest.has_leaderboard() {
            passages.retain(|(topic, _)| !WHOLE_RUN.contains(&topic.as_str()));
        }
        if self.claims.is_empty() {
            passages.retain(|(topic, _)| topic == "figures");
        }
        add(None, passages);

        // The figures and commands of a claim's page qualify nothing.
        let without_figures = context! {
            rerun => context! { fetch => "", size => "" },
            sources => (),
            figure => (),
            differences => Value::from(Vec::<Value>::new()),
            is_drawn => false,
            ..common
        };
        for (claim, view) in self.manifest.claims.iter().zip(&claims) {
            let data = context! { claim => view, ..without_figures.clone() };
            add(Some(claim), templates::marked("claim.md", data)?);
        }
        Ok(all)
    }

    /// Returns each deviation as a paragraph of plain text, with the ids of its claims; none means all.
    pub(crate) fn deviations(&self) -> impl Iterator<Item = (&[String], String)> {
        self.manifest.deviations.iter().map(|deviation| {
            let says = plain_text(&escape_markdown(deviation.says.trim()));
            (
                &deviation.claims[..],
                format!("Deviation {}: {says}", deviation.id),
            )
        })
    }

    /// Returns the short marks that belong beside each verdict, such as `withdrawn`, by claim id.
    pub(crate) fn marks(&self, warnings: &Warnings) -> Warnings {
        let marks = self.judged().map(|(claim, finding)| {
            let has_warning = warnings.contains_key(&claim.id);
            (claim.id.clone(), marks(self, claim, finding, has_warning))
        });
        marks.filter(|(_, marks)| !marks.is_empty()).collect()
    }
}

fn marks(
    results: &Results<'_>,
    claim: &Claim,
    finding: &JudgedClaim,
    has_warning: bool,
) -> Vec<String> {
    /// The keys of a claim's template data, and the mark that each gives.
    const KEYS: [(&str, &str); 8] = [
        ("is_misread", "misread"),
        ("withdrawn", "withdrawn"),
        ("successor", "superseded"),
        ("detached", "decides no statement"),
        ("reclassified", "reclassified"),
        ("is_revised", "revised"),
        ("earlier_failures", "failed on earlier seeds"),
        ("notes", "note"),
    ];
    let view = claim_view(results, claim, finding, results.other_seeds.as_deref());
    let is_set = |key: &str| view.get_attr(key).is_ok_and(|value: Value| value.is_true());
    let set = KEYS.into_iter().filter(|(key, _)| is_set(key));
    let mut marks: Vec<String> = set.map(|(_, mark)| mark.to_owned()).collect();

    if !claim.misread_tests.is_empty() {
        marks.push("has a misread test".to_owned());
    }
    if let Some(run) = results.differing_second_run(claim) {
        let verdict = text::verdict_word(claim.kind, run.verdict);
        marks.push(format!("{verdict} in the second run"));
    }
    if results.manifest.has_other_settings {
        marks.push("other settings".to_owned());
    }
    if has_warning {
        marks.push("warning".to_owned());
    }

    let deviations = results.manifest.deviations.iter();
    let own = deviations.filter(|it| it.claims.is_empty() || it.claims.contains(&claim.id));
    let ids: Vec<&str> = own.map(|deviation| deviation.id.as_str()).collect();
    if !ids.is_empty() {
        let noun = if ids.len() == 1 {
            "deviation"
        } else {
            "deviations"
        };
        marks.push(format!("{noun} {}", ids.join(", ")));
    }
    marks
}
