//! A paper's statements, and the text that explains its method.

use super::{Block, Claim, Sentence, lineage};

/// One of the few statements that decide a paper's answer: `[[statement]]`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Statement {
    /// The paper's assertion.
    pub says: String,
    /// Whether the title and abstract present it as the contribution.
    pub is_central: bool,
    /// Whether its numbers represent the paper in lists.
    pub is_lead: bool,
    /// The ids of the claims that decide it, of any kind.
    pub claims: Vec<String>,
    /// The setting of those claims; `None` if there are no claims.
    pub setting: Option<Setting>,
    /// The ids of the claims that repeat the authors' own experiment, although the setting is ours.
    pub authors_claims: Vec<String>,
    /// The reason that it has no claims; otherwise empty.
    pub untested: String,
    /// The authors' number or rate; may be empty.
    pub published: String,
    /// Why sizes quick and full give different results; may be empty.
    pub size_note: String,
    /// The phrases that give our numbers.
    pub measured: Vec<Sentence>,
    /// See [`Self::lineages`]. They outlast the claims of a manifest that is restricted to a part of the paper.
    pub(crate) lineages: Vec<Vec<String>>,
}

impl Statement {
    /// Returns the ids of each claim that decides it and of that claim's successors, without detached and misread claims.
    pub fn lineages(&self) -> Vec<Vec<&str>> {
        let lineages = self.lineages.iter();
        lineages
            .map(|ids| ids.iter().map(String::as_str).collect())
            .collect()
    }

    /// Finds the lineages among all claims. A superseded claim counts even if only its successor is listed.
    pub(crate) fn trace(&mut self, all: &[&Claim]) {
        let find = |id: &str| all.iter().copied().find(|claim| claim.id == id);
        let is_listed = |id: &&str| self.claims.iter().any(|listed| listed == id);
        let superseded = all.iter().filter(|claim| claim.superseded_by.is_some());
        let mut predecessors: Vec<&String> = superseded.map(|claim| &claim.id).collect();
        predecessors.retain(|id| lineage(id, find).iter().any(is_listed));
        predecessors.sort();

        let decides = |claim: &Claim| claim.detached.is_none() && claim.misread.is_none();
        let is_attached = |id: &&str| find(id).is_none_or(decides);
        let lineages = self.claims.iter().chain(predecessors).map(|id| {
            let ids = lineage(id, find).into_iter().filter(is_attached);
            ids.map(str::to_owned).collect()
        });
        self.lineages = lineages.collect();
    }

    /// Lists the successor of each misread claim in its place.
    pub(crate) fn replace_misread(&mut self, all: &[Claim]) {
        let find = |id: &str| all.iter().find(|claim| claim.id == id);
        let is_misread = |id: &str| find(id).is_some_and(|claim| claim.misread.is_some());
        let mut ids: Vec<String> = Vec::new();
        for id in &self.claims {
            let successor = lineage(id, find).into_iter().find(|id| !is_misread(id));
            let successor = successor.map(str::to_owned);
            ids.extend(successor.filter(|successor| !ids.contains(successor)));
        }
        self.claims = ids;
    }
}

/// The origin of the problem and the hyperparameters. Only a failure in the authors' setting is evidence against a paper.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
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
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Explanation {
    /// The method, in at most ten lines.
    pub pseudocode: String,
    /// The definitions of its symbols.
    pub symbols: String,
    /// The method's source file, relative to the project.
    pub algorithm: String,
    /// The figures after the lead figure: experiment and id.
    pub figures: Vec<(String, String)>,
    /// The limits of the evidence.
    pub limits: Vec<Sentence>,
    /// The paper's name in the README's table.
    pub short_title: String,
    /// Our result, in one short sentence with references, for lists of papers.
    pub found: String,
    /// The finding beside the page's answer, with references.
    pub result: String,
    /// The heading above the pseudo-code.
    pub method_heading: String,
    /// The Markdown before "What we found", with references.
    pub why: String,
    /// The Markdown under that heading, with references.
    pub discussion: String,
    /// The Markdown of the page's last section, with references.
    pub try_it: String,
    /// The comparison with other methods, with references.
    pub against_baseline: String,
    /// The judgement that starts "How far to trust this", with references.
    pub trust: String,
}

impl Explanation {
    /// Returns whether there is any text that only the short page shows, with which a page needs no `answers`.
    pub const fn has_prose(&self) -> bool {
        !(self.result.is_empty()
            && self.why.is_empty()
            && self.discussion.is_empty()
            && self.against_baseline.is_empty()
            && self.trust.is_empty())
    }

    /// Removes the text that only the paper's own page shows.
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
