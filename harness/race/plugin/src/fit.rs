//! Fits a race into a time budget.

use std::collections::BTreeMap;

use anyhow::Result;
use harness_project::execution::threads;
use harness_project::selection::select;
use harness_project::{ParsedRequest, Project, RunRequest, usage_error};
use harness_race::entries::Entrants;
use harness_race::entries::cost::{seconds, text};
use kit_race::names::RECIPE;

use crate::entries::{pack, warn};

/// Leaves out the speed-ups, and then the slowest baselines, until a race on a workload fits into `minutes`. The
/// recipe and the first other baseline stay. Cached cells count too, so that a resumed race has the same methods.
pub(crate) fn fit(
    project: &Project,
    request: &RunRequest,
    entrants: &mut Entrants,
    minutes: f64,
) -> Result<()> {
    let mut request = request.clone();
    let mut omitted = Vec::new();
    loop {
        request.entries = Some(pack(entrants)?);
        let race = select(project, &ParsedRequest::new(request.clone()))?
            .papers
            .swap_remove(0);

        // The cells without a method measure the speed-ups.
        let mut by_method = BTreeMap::<Option<&str>, f64>::new();
        let mut longest = 0.0;
        for cell in &race.cells {
            let minutes = seconds(entrants, true, cell).unwrap_or_default() / 60.0;
            *by_method.entry(text(cell, "method")).or_default() += minutes;
            longest = minutes.max(longest);
        }
        let needed = (by_method.values().sum::<f64>() / threads(request.jobs) as f64).max(longest);
        if needed <= minutes {
            break;
        }

        if by_method.contains_key(&None) && !entrants.skips_speedups {
            entrants.skips_speedups = true;
            omitted.push("the speed-ups".to_owned());
            continue;
        }

        let baselines = entrants.baselines.get_or_insert_default();
        let cost = |id: &str| by_method.get(&Some(id)).copied().unwrap_or_default();
        let optional = baselines.iter().filter(|id| *id != RECIPE).skip(1);
        let Some(slowest) = optional.max_by(|a, b| cost(a).total_cmp(&cost(b))).cloned() else {
            return usage_error(format!(
                "--minutes {minutes}: even the smallest race needs about {:.1} minutes; allow more, or lower `steps` or \
                 `--set trials=N`",
                (10.0 * needed).ceil() / 10.0
            ));
        };
        baselines.retain(|id| *id != slowest);
        omitted.push(slowest);
    }

    if !omitted.is_empty() {
        let omitted = omitted.join(", ");
        let warning = format!("Left out to fit into `--minutes {minutes}`: {omitted}.");
        warn(project, entrants, warning);
    }
    Ok(())
}
