//! The outline of a manifest, read without validation, for listing papers quickly.

use serde::{Deserialize, Serialize};

/// The parts of a manifest that are printed.
#[derive(Debug, Deserialize)]
pub struct Outline {
    /// The `[paper]` table.
    pub paper: About,
    /// The experiments.
    #[serde(default, rename = "experiment")]
    pub experiments: Vec<Experiment>,
    /// The claims.
    #[serde(default, rename = "claim")]
    pub claims: Vec<Claim>,
}

impl Outline {
    /// Adds the default ids and statements of one-line claims.
    pub(crate) fn completed(mut self) -> Self {
        for (number, claim) in (1..).zip(&mut self.claims) {
            if claim.id.is_empty() {
                claim.id = format!("C{number}");
            }
            if claim.says.is_empty() {
                claim.says.clone_from(&claim.test);
            }
        }
        self
    }
}

/// `[paper]`
#[derive(Debug, Deserialize)]
pub struct About {
    /// The title of the publication.
    pub title: String,
    /// The year of publication, if any.
    pub year: Option<u32>,
    /// The topic; may be empty.
    #[serde(default)]
    pub topic: String,
}

/// One `[[experiment]]`.
#[derive(Debug, Deserialize, Serialize)]
pub struct Experiment {
    name: String,
    #[serde(default)]
    question: String,
}

/// One `[[claim]]`.
#[derive(Debug, Deserialize, Serialize)]
pub struct Claim {
    #[serde(default)]
    id: String,
    #[serde(default = "default_kind", rename(serialize = "weight"))]
    kind: String,
    #[serde(default)]
    says: String,
    #[serde(default, skip_serializing)]
    test: String,
}

fn default_kind() -> String {
    harness_core::claims::Kind::default().name().to_owned()
}
