//! The warning about failed runs on a claim's page and in the list of claims.

use minijinja::{Value, context};

use crate::results::Results;
use crate::suspect::find_suspects;
use crate::templates::escape_markdown;

/// Adds `suspect` to the template data of each claim.
pub(super) fn annotate(results: &Results<'_>, views: Vec<Value>) -> Vec<Value> {
    let suspects = find_suspects(results.manifest, results.size, &results.report);
    let views = results.manifest.claims.iter().zip(views);
    let annotated = views.map(|(claim, view)| {
        let suspect = suspects.iter().find(|suspect| suspect.claim == claim.id);
        let suspect = suspect.map(|suspect| {
            let expected = suspect.expected.as_deref().map(escape_markdown);
            context! { runs => &suspect.runs, summary => suspect.summary(), expected }
        });
        context! { suspect, ..view }
    });
    annotated.collect()
}
