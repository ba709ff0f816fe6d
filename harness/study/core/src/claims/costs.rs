//! Refuses the cost of reaching a target if a run's steps are missing, or start again.

use harness_core::manifest::Target;
use harness_core::run::Records;
use harness_core::stored_names::{NUMBERED, RESTART, UNCOUNTED};
use harness_core::{Outcome, Run};

use crate::model::Study;

/// Like [`Target::derive`], for the steps of a script or a table.
pub(super) fn derive(
    target: &Target,
    outcome: &Outcome,
    records: &mut Records,
) -> Result<(), String> {
    records.scalars.remove(&target.name);
    if let Some(cost) = checked_cost(target, outcome, records, "step")? {
        records.scalars.insert(target.name.clone(), cost);
    }
    Ok(())
}

impl Study {
    /// Explains why a run has no scalar of a target. Such a run still serves the other metrics.
    pub fn explain_missing_cost(&self, target: &Target, run: &Run) -> Option<String> {
        if run.records.scalars.contains_key(&target.name) {
            return None;
        }
        let cost = checked_cost(target, &run.outcome, &run.records, &self.step_label());
        let setting = &run.cell.axes;
        let of = if setting.is_empty() { "" } else { " of " };
        Some(format!("in a run{of}{setting}, {}", cost.err()?))
    }
}

/// Returns the scalar, if a run has one. `counter` is the name of its steps.
fn checked_cost(
    target: &Target,
    outcome: &Outcome,
    records: &Records,
    counter: &str,
) -> Result<Option<f64>, String> {
    let Target { name, column, .. } = target;
    let prefix = format!("{RESTART}{}:", target.metric);
    let mut keys = records.scalars.keys();
    if let Some(restart) = keys.find_map(|key| key.strip_prefix(&prefix)) {
        return Err(format!(
            "{restart}, so `{column}` has several values at one step and `{name}` is unknown; continue the count of a resumed run and delete the rows that it replaces, or tell separate runs apart by `seed` or `axes`"
        ));
    }

    let cost = target.checked_cost(outcome, records, counter)?;
    let counts_steps = target.cost.is_none() && cost.is_some_and(|cost| !cost.is_nan());
    let numbered = format!("`{column}` {NUMBERED}");
    let is_numbered = |key: &String| key == UNCOUNTED || key.contains(&numbered);
    // Counting the logged values instead would favour the run that logs less often.
    if counts_steps && records.scalars.keys().any(is_numbered) {
        return Err(format!(
            "`{name}` needs the step of each value of `{column}`; log an increasing integer, and name it with `step` in [study]"
        ));
    }
    Ok(cost)
}
