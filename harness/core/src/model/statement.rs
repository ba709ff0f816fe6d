//! A paper's statements, and the text that explains its method.

use serde::{Deserialize, Serialize};

use super::sentence::parse_valid;
use super::{Block, FullSizeReport, Sentence};
use crate::verdict::Verdict;

/// One of the few statements that decide a paper's answer: `[[statement]]`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Statement {
    /// What the paper says.
    pub says: String,
    /// Whether the title and abstract present it as the contribution.
    pub is_central: bool,
    /// Whether its numbers represent the paper in lists.
    #[doc(hidden)]
    #[serde(default)]
    pub is_lead: bool,
    /// The ids of the claims that decide it, of any kind.
    pub claims: Vec<String>,
    /// The setting of those claims; `None` if there are no claims.
    pub setting: Option<Setting>,
    /// The ids of the claims that repeat the authors' own experiment, although the setting is ours.
    #[doc(hidden)]
    #[serde(default)]
    pub authors_claims: Vec<String>,
    /// The reason that it has no claims; otherwise empty.
    pub untested: String,
    /// The authors' number or rate; may be empty.
    pub published: String,
    /// Why sizes quick and full give different results; may be empty.
    #[serde(default)]
    pub size_note: String,
    /// Each phrase of [`Self::measured`] in the committed full-size report, if a smaller run may quote it.
    #[doc(hidden)]
    #[serde(default)]
    pub full_size_phrases: Vec<Option<String>>,
    pub(crate) measured: Vec<String>,
    #[serde(default)]
    pub(crate) full_size: Option<FullSize>,
}

/// A statement's row in the committed full-size report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct FullSize {
    pub(crate) verdict: Verdict,
    pub(crate) is_partial: bool,
    pub(crate) is_retest_open: bool,
    pub(crate) measured: String,
    pub(crate) runs: Option<[Verdict; 2]>,
}

impl Statement {
    /// Returns the phrases that give our numbers.
    pub fn measured(&self) -> Vec<Sentence> {
        sentences(&self.measured)
    }
}

/// Who chose the problem and the hyperparameters. Only a failure in the authors' setting is evidence against a paper.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Setting {
    /// The authors' own experiment or construction, in every test that decides the statement.
    Authors,
    /// A stand-in problem, or hyperparameters that the authors did not state.
    Ours,
}

impl Setting {
    /// Returns the name used in manifests and in `conclusion.json`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Authors => "authors",
            Self::Ours => "ours",
        }
    }

    /// Returns the words that follow a result.
    pub const fn phrase(self) -> &'static str {
        match self {
            Self::Authors => "in the authors’ setting",
            Self::Ours => "in our setting",
        }
    }
}

/// The keys of `[paper]` that explain the method and the limits of its test. Each may be empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Explanation {
    /// The method, in at most ten lines.
    pub pseudocode: String,
    /// The definitions of its symbols.
    pub symbols: String,
    /// The method's source file, relative to the project.
    #[doc(hidden)]
    #[serde(default)]
    pub algorithm: String,
    /// The figures after the lead figure: experiment and id.
    pub figures: Vec<(String, String)>,
    pub(crate) limits: Vec<String>,
    /// The paper's name in the README's table.
    #[doc(hidden)]
    #[serde(default)]
    pub short_title: String,
    /// What we measured, in one short sentence with references, for lists of papers.
    #[doc(hidden)]
    #[serde(default)]
    pub found: String,
    /// The finding beside the page's answer, with references.
    #[doc(hidden)]
    #[serde(default)]
    pub result: String,
    /// The heading above the pseudo-code.
    #[doc(hidden)]
    #[serde(default)]
    pub method_heading: String,
    /// The Markdown before "What we found", with references.
    #[doc(hidden)]
    #[serde(default)]
    pub why: String,
    /// The Markdown under that heading, with references.
    #[doc(hidden)]
    #[serde(default)]
    pub discussion: String,
    /// The Markdown of the page's last section, with references.
    #[doc(hidden)]
    #[serde(default)]
    pub try_it: String,
    /// The comparison with other methods, with references.
    #[doc(hidden)]
    #[serde(default)]
    pub against_baseline: String,
    /// The judgement that starts "How far to trust this", with references.
    #[doc(hidden)]
    #[serde(default)]
    pub trust: String,
    /// The committed full-size report, if a smaller run may quote it.
    #[doc(hidden)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub full_size: Option<FullSizeReport>,
}

impl Explanation {
    /// Returns the limits of the evidence.
    pub fn limits(&self) -> Vec<Sentence> {
        sentences(&self.limits)
    }

    /// Returns whether there is any text that only the short page shows, with which a page needs no `answers`.
    #[doc(hidden)]
    pub const fn has_prose(&self) -> bool {
        !(self.result.is_empty()
            && self.why.is_empty()
            && self.discussion.is_empty()
            && self.against_baseline.is_empty()
            && self.trust.is_empty())
    }

    /// Removes the text that only the paper's own page shows.
    #[doc(hidden)]
    pub fn clear_prose(&mut self) {
        for text in [
            &mut self.result,
            &mut self.why,
            &mut self.discussion,
            &mut self.against_baseline,
            &mut self.trust,
        ] {
            text.clear();
        }
    }

    /// Returns each passage that may have references, with its key.
    #[doc(hidden)]
    pub fn passages(&self) -> Vec<(&'static str, Sentence)> {
        let texts = [
            ("found", &self.found),
            ("result", &self.result),
            ("against-baseline", &self.against_baseline),
            ("trust", &self.trust),
            ("why", &self.why),
            ("discussion", &self.discussion),
            ("try", &self.try_it),
        ];
        let mut all = Vec::new();
        for (key, text) in texts {
            let parsed = Block::passages(text).filter_map(|passage| Sentence::parse(&passage));
            all.extend(parsed.map(|sentence| (key, sentence)));
        }
        all
    }
}

fn sentences(texts: &[String]) -> Vec<Sentence> {
    texts.iter().map(|text| parse_valid(text)).collect()
}
