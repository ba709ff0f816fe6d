//! The typed model of a paper, a race or a study, on which the harness works.

use std::borrow::Cow;
use std::ops::Deref;
use std::sync::OnceLock;

use super::{Annotations, Claim, Manifest, Race, Replicates, Rules, Scope, Study};
use crate::size::Size;

/// A manifest with everything that it declares. The parser creates it, and it dereferences to the plain fields.
#[derive(Clone, Debug)]
pub struct Model<'a> {
    pub(super) manifest: Cow<'a, Manifest>,
    pub(super) kind: ManifestKind,
    pub(super) annotations: Annotations,
    /// The race and the study as declared, even if the selected experiments leave only a paper.
    pub(super) subject: (Option<Race>, Option<Study>),
    /// The runs of a study's table. They can be many, so they are read on first use.
    pub(super) replicates: OnceLock<Replicates>,
    pub(super) default_rules: Rules,
}

/// The subject of a manifest.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ManifestKind {
    /// A paper's experiments and claims.
    Paper,
    /// A leaderboard of methods.
    Race(Box<Race>),
    /// A user's script or table.
    Study(Box<Study>),
}

/// A claim with the rules by which it is judged.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TypedClaim<'a> {
    pub(crate) claim: &'a Claim,
    pub(crate) rules: &'a Rules,
    /// Whether it is written as one line, `test = "…"`.
    pub(crate) is_one_line: bool,
}

impl Model<'_> {
    /// Returns whether this is a paper, a race or a study.
    pub const fn kind(&self) -> &ManifestKind {
        &self.kind
    }

    /// Returns the optional data, apart from the race and the study, which are in [`Self::kind`].
    pub const fn annotations(&self) -> &Annotations {
        &self.annotations
    }

    /// Returns the settings of a race; `None` for a paper, or if the leaderboard is not selected.
    pub fn race(&self) -> Option<&Race> {
        match &self.kind {
            ManifestKind::Race(race) => Some(race),
            _ => None,
        }
    }

    /// Returns whether this is a paper without claims. A study or a race has a page of its own even then.
    #[doc(hidden)]
    pub fn is_draft(&self) -> bool {
        self.claims.is_empty() && self.is_paper()
    }

    /// Returns the `[study]`, if there is one.
    pub fn study(&self) -> Option<&Study> {
        match &self.kind {
            ManifestKind::Study(study) => Some(study),
            _ => None,
        }
    }

    /// Returns the scope at one size; `None` if the manifest states none or has lost claims since.
    pub fn scope(&self, size: Size) -> Option<&Scope> {
        let is_complete = self.annotations.scoped_claims == self.claims.len();
        let scope = self.annotations.scopes[size as usize].as_ref();
        scope.filter(|scope| is_complete || matches!(scope, Scope::NotRun(_)))
    }

    /// Returns whether a claim's statement is plain text with the user's names, rather than Markdown.
    pub fn has_literal_statement(&self, claim: &Claim) -> bool {
        self.typed(claim).rules.is_literal
    }

    /// Joins a claim with its rules.
    pub(crate) fn typed<'m>(&'m self, claim: &'m Claim) -> TypedClaim<'m> {
        let rules = self.annotations.rules.get(&claim.id);
        TypedClaim {
            claim,
            rules: rules.unwrap_or(&self.default_rules),
            is_one_line: self.annotations.one_line_claims.contains(&claim.id),
        }
    }

    /// Returns the claims with their rules, in the order of the file.
    pub(crate) fn typed_claims(&self) -> impl Iterator<Item = TypedClaim<'_>> {
        self.manifest.claims.iter().map(|claim| self.typed(claim))
    }
}

impl Deref for Model<'_> {
    type Target = Manifest;

    fn deref(&self) -> &Manifest {
        &self.manifest
    }
}

impl Deref for TypedClaim<'_> {
    type Target = Claim;

    fn deref(&self) -> &Claim {
        self.claim
    }
}
