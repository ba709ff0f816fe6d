//! Says how the result of `--until-decided`, which is a variant, can reach the paper's own page.

use harness_core::Size;

use harness_project::{Project, RunOutcome};

use crate::output;

/// Returns the advice after further looks at one paper; `None` if the run changed anything else.
pub(crate) fn advice(project: &Project, outcome: &RunOutcome) -> Option<String> {
    let (request, [paper]) = (&outcome.request, outcome.papers.as_slice()) else {
        return None;
    };
    let has_own_input = !request.data.is_empty() || request.with.is_some() || request.is_sweep();
    let has_own_seeds = request.seed.is_some() || request.replicates.is_some();
    let manifest = &paper.manifest;
    if !request.until_decided || has_own_input || has_own_seeds || manifest.has_leaderboard() {
        return None;
    }

    let original = project.load_whole(paper.paper.slug).ok()?.manifest;

    let mut edits = Vec::new();
    for spec in &manifest.experiments {
        let name = &spec.name;
        let before = |size| {
            original
                .experiment(name)
                .map_or(1, |spec| spec.looks_taken(size))
        };
        let taken = spec.looks_taken(paper.size);
        if taken > before(paper.size) {
            let mut keys = vec![looks_taken(|size| match size {
                _ if size == paper.size => taken,
                _ => before(size),
            })];
            if original.looks(name) == 1 {
                keys.insert(0, format!("`looks = {}`", manifest.looks(name)));
            }
            edits.push(format!("{} in the experiment `{name}`", keys.join(" and ")));
        }
    }

    let edits = (!edits.is_empty()).then(|| edits.join(", and "))?;
    let text = if manifest.has_external_runs() {
        "The study's own page keeps its earlier seeds. To publish this result, quote the report above.".to_owned()
    } else if manifest
        .experiments
        .iter()
        .all(|spec| original.looks(&spec.name) > 1)
    {
        format!("To show this result on the paper's page, write {edits}, and run the paper again.")
    } else {
        format!(
            "To add replicates on the paper's page, write {edits}, and run the paper again. That continues its own \
             random streams, so the result may differ from this one."
        )
    };
    Some(output::wrapped(&text))
}

/// Formats the key `looks-taken`. A size that is left out takes the value of the next smaller one.
fn looks_taken(count: impl Fn(Size) -> u32) -> String {
    let mut entries = Vec::from(Size::ALL.map(|size| (size.name(), count(size))));
    entries.dedup_by_key(|(_, count)| *count);
    let entries: Vec<String> = entries
        .iter()
        .map(|(size, count)| format!("{size} = {count}"))
        .collect();
    format!("`looks-taken = {{ {} }}`", entries.join(", "))
}
