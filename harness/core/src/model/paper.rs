//! The table `[paper]`, and the numbers that the paper has published.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use super::{Answers, Explanation, Formula, NativeArithmetic, Sentence};

/// The paper's metadata: `[paper]`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct PaperInfo {
    /// The name of its folder, package and report.
    pub slug: String,
    /// The paper's title.
    pub title: String,
    /// Whether it compares methods, and reproduces no publication.
    pub is_benchmark: bool,
    /// The paper's authors.
    pub authors: Vec<String>,
    /// Year of publication; 0 if it is not given.
    pub year: i64,
    /// The publication venue, on one line.
    pub venue: String,
    /// Links by name, such as `arxiv = "1806.01796"`.
    pub links: BTreeMap<String, String>,
    /// The sources that were read; may be empty.
    pub basis: Vec<Basis>,
    /// The paper's result in about ten words, for lists of papers; may be empty.
    pub says: String,
    /// A summary of the paper, in a paragraph or two of Markdown.
    pub summary: String,
    /// The first lines of the page; `None` if they are not given or the grid was changed.
    pub answers: Option<Answers>,
    /// The figure that shows the answer: experiment and id.
    pub lead: Option<(String, String)>,
    /// The main result.
    pub formula: Option<Formula>,
    /// The heading under which the paper is listed; may be empty.
    pub topic: String,
    /// Search terms.
    pub keywords: Vec<String>,
    /// The paper's rank among the core papers, which are listed first.
    pub featured: Option<u32>,
    /// The races in which the paper's method takes part.
    pub races: Vec<String>,
    /// The idea of the method; may be empty.
    pub intro: String,
    /// The text of `EXAMPLE.md` beside the manifest; may be empty.
    pub example: String,
    /// The independent validations of the code, one sentence each.
    pub validated: Vec<String>,
    /// The pseudo-code, further figures and limits on the paper's page.
    pub explanation: Explanation,
    /// The relation of our experiments to the paper's own; read it with [`Manifest::scope`](super::Manifest::scope).
    pub scopes: Scopes,
    /// The index of the first root seed that `stability` uses.
    pub first_stability_seed: u32,
    /// The root seed of the run that confirms the statements.
    pub confirmation_seed: Option<u64>,
    /// The tolerance between processors; `None` if the results have the same bits on all.
    pub native_arithmetic: Option<NativeArithmetic>,
}

/// The source of a statement.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Basis {
    /// The paper itself was read.
    FullText,
    /// Its abstract was read.
    Abstract,
    /// The authors' code was read.
    AuthorsCode,
    /// Third-party code was read.
    ThirdPartyCode,
    /// It was derived here.
    Derived,
    /// It was recalled and not checked.
    Recalled,
}

impl Basis {
    /// All variants, strongest first.
    pub const ALL: [Self; 6] = [
        Self::FullText,
        Self::Abstract,
        Self::AuthorsCode,
        Self::ThirdPartyCode,
        Self::Derived,
        Self::Recalled,
    ];

    /// Returns the name used in manifests and reports.
    pub const fn name(self) -> &'static str {
        match self {
            Self::FullText => "full-text",
            Self::Abstract => "abstract",
            Self::AuthorsCode => "authors-code",
            Self::ThirdPartyCode => "third-party-code",
            Self::Derived => "derived",
            Self::Recalled => "recalled",
        }
    }
}

/// The key `scope`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Scopes {
    pub(crate) by_size: [Option<Scope>; 4],
    /// The number of claims that the scope describes. It does not apply to a subset of them.
    pub(crate) claims: usize,
}

/// The relation of our experiments to the paper's own, with the sentence that explains it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Scope {
    /// The paper's own experiments or constructions were run.
    AsPublished(String),
    /// Other problems stand in for the paper's.
    StandIns(String),
    /// The paper's central method or statement was not run.
    NotRun(String),
}

impl Scope {
    /// Returns the sentence that explains the scope.
    pub fn text(&self) -> &str {
        match self {
            Self::AsPublished(text) | Self::StandIns(text) | Self::NotRun(text) => text,
        }
    }
}

/// A number from the paper with the corresponding measurement: `[[published]]`.
#[derive(Clone, Debug, PartialEq)]
pub struct Published {
    /// The quantity.
    pub what: String,
    /// The location of the number in the paper.
    pub source: String,
    /// The number as printed.
    pub value: String,
    /// A remark; may be empty.
    pub note: String,
    /// The measurement, as a sentence with references to measured numbers.
    pub ours: Sentence,
    /// The values of the first number in `ours` that match the published one.
    pub within: Option<RangeInclusive<f64>>,
}
