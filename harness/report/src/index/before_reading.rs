//! The effect of reading the texts of papers that were first tested without them.

use std::collections::BTreeMap;
use std::path::Path;

use harness_formats::csv;
use harness_formats::error::ReportError;
use minijinja::{Value, context};

use super::counts::{answer_name, has_full_text};
use crate::results::Results;

const COLUMNS: [&str; 4] = ["paper", "answer", "passed", "failed"];

/// The results that papers had before we read their texts, by slug.
#[derive(Clone, Debug, Default)]
pub struct BeforeReading(BTreeMap<String, EarlierResult>);

#[derive(Clone, Debug)]
struct EarlierResult {
    /// The answer as the index's legend names it.
    answer: String,
    /// The ids of the main claims that passed.
    passed: Vec<String>,
    /// The ids of those that failed, even if they were then reclassified.
    failed: Vec<String>,
}

impl BeforeReading {
    /// Parses a table with the columns `paper`, `answer`, `passed` and `failed`. Spaces separate the claims' ids.
    pub fn parse(path: &Path, bytes: &[u8]) -> Result<Self, ReportError> {
        let mut papers = BTreeMap::new();
        for row in csv::rows(path, bytes, &COLUMNS)? {
            let ids = |list: &str| list.split_whitespace().map(str::to_owned).collect();
            let earlier = EarlierResult {
                answer: row.text("answer")?.to_owned(),
                passed: ids(row.text("passed")?),
                failed: ids(row.text("failed")?),
            };
            papers.insert(row.text("paper")?.to_owned(), earlier);
        }
        Ok(Self(papers))
    }

    /// Counts the papers that we have since read, their changed answers, and their claims with a misread test.
    pub(super) fn counts(&self, papers: &[&Results<'_>]) -> Value {
        let mut pairs = Vec::new();
        for results in papers.iter().filter(|it| has_full_text(it.manifest)) {
            let earlier = self.0.get(&results.manifest.paper.slug);
            pairs.extend(earlier.map(|earlier| (earlier, *results)));
        }

        let count_claims = |ids: fn(&EarlierResult) -> &Vec<String>| {
            let (mut total, mut misread) = (0, 0);
            for (earlier, results) in &pairs {
                total += ids(earlier).len();
                let claims = ids(earlier).iter();
                misread += claims
                    .filter_map(|id| results.manifest.claim(id))
                    .filter(|claim| claim.misread.is_some() || !claim.misread_tests.is_empty())
                    .count();
            }
            context! { total, misread }
        };
        let changed = pairs.iter().filter(|(earlier, results)| {
            let is_plain = results.reservations().is_empty();
            earlier.answer != answer_name(results.conclusion().answer, is_plain)
        });
        context! {
            papers => pairs.len(),
            passed => count_claims(|earlier| &earlier.passed),
            failed => count_claims(|earlier| &earlier.failed),
            changed => changed.count(),
        }
    }
}
